"""Moving through a form, and correcting what it refuses."""

import pytest
from textual.widgets import OptionList

from confman_tui.settings.options.run_parameters import NextRuns
from tests.support.screen import open_screen

pytestmark = pytest.mark.heavy

UP = "\x1b[A"
DOWN = "\x1b[B"


@pytest.mark.parametrize("size", [(80, 24), (60, 12)], ids=["fits", "scrolls"])
async def test_the_arrows_move_between_the_fields_also_in_one_packet(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        await board.send(f"u5{DOWN}{DOWN}9{UP}70{UP * 5}100\r")
        assert board.asked("configure") == [("configure", NextRuns(users=5, rate=70.0, duration_s=9.0, count=100))]


async def test_the_arrows_lead_back_from_the_buttons_and_stay_with_a_list(tmp_path):
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.press("u", "up", "tab")
        assert board.app.focused.id == "yes"
        await board.press("up")
        assert board.app.focused.id == "label"

        await board.press("escape", "z")
        scenarios = board.app.screen.query_one(OptionList)
        before = scenarios.highlighted
        await board.press("down")
        assert scenarios.has_focus
        assert scenarios.highlighted == before + 1


async def test_a_refused_setting_gets_the_focus_and_its_error_goes_when_it_is_edited(tmp_path):
    async with open_screen(tmp_path, (60, 20)) as board:
        await board.press("u", "down", "x", "down", "down", "enter")
        assert "▲ rate: 'x'" in board.text()
        await board.press("5")
        assert "▲" not in board.text()
        await board.press("enter")
        assert board.asked("configure") == [("configure", NextRuns(rate=5.0))]
