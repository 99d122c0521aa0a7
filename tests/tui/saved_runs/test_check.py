"""The evidence of lost writes: in a saved run's details, and when it is checked again."""

import pytest

from tests.support.saved_history import saved_run
from tests.support.screen import open_screen
from tests.support.waiting import until


@pytest.mark.heavy
async def test_v_checks_the_run_again_and_its_details_show_the_same_evidence(tmp_path):
    await saved_run(tmp_path, range(40, 48))
    async with open_screen(tmp_path) as board:

        def shown():
            return " ".join(str(text.content) for text in board.app.screen.query("#findings, #verdict"))

        await board.press("h")
        await until(lambda: board.app.screen.table.listed_rows, "the runs")
        for key in ("v", "enter"):
            await board.press(key)
            await until(lambda: "8 lost: acknowledged by" in shown(), "the evidence")
            assert "Key space/key-000000000028" in shown()
            assert "end ✗ " in shown()
            await board.press("escape")
            await until(lambda: not shown(), "the list")
