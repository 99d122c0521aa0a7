"""Running a scenario again, and comparing its runs. `tests/session/test_rerun.py` has what happens to the data."""

from dataclasses import replace

import pytest

from tests.support import screen_runs
from tests.support.screen import open_screen
from tests.support.screen_story import START
from tests.support.waiting import until

pytestmark = pytest.mark.heavy


async def test_a_key_and_a_click_request_the_scenario_alone(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.press("2")
        await board.click_on("1–")
        await board.click_on("Run write-10u")
        assert board.asked("run_scenarios") == [("run_scenarios", ("write-10u",))] * 2


@pytest.mark.parametrize(
    ("keys", "settings", "helps"), [(603, {}, True), (100, {"users": 30}, False), (10_000, {"tier": "large"}, False)]
)
async def test_the_message_names_the_key_that_resets_the_data_if_that_helps(tmp_path, keys, settings, helps):
    screen_runs.keep(tmp_path, replace(screen_runs.result(), entries_before=100))
    screen_runs.keep(tmp_path, replace(screen_runs.result(started=START + 60), entries_before=keys), **settings)
    async with open_screen(tmp_path, keymap={"put_back": "f7"}) as board:
        await board.press("h")
        await until(lambda: len(board.app.screen.table.listed_rows) == 2, "the runs")
        await board.press("space", "space", "c")
        await until(lambda: "NOT COMPARABLE" in board.text(), "the comparison")
        assert ("F7" in board.text()) == helps
