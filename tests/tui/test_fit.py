"""The run fills the graphs, and the table fits a small screen."""

import re

import pytest
from textual.widgets import Input

from confman_tui.settings.scenarios import CATALOGUE
from confman_tui.tui.charts.axis import CurrentRun, TimeWindow
from tests.support import screen_story
from tests.support.screen import open_screen


@pytest.mark.parametrize("planned_s", [None, 3600.0])
def test_the_axis_of_a_long_run_grows_with_it(planned_s):
    for elapsed in range(15, 900):
        axis = CurrentRun("drill", 1000.0, planned_s).axis(1000.0 + elapsed)
        assert axis.start <= 1000 or elapsed > 600
        assert 0.75 <= (axis.now - axis.start) / axis.span <= 1


def test_a_held_view_keeps_its_run_when_the_next_one_starts():
    window = TimeWindow()
    window.current_run = CurrentRun("write-1u", 1000.0, 15.0)
    window.freeze(1010.0)
    window.current_run = CurrentRun("write-10u", 1020.0, 15.0)
    assert window.axis(1030.0).origin == 1000
    window.unfreeze()
    assert window.axis(1030.0).origin == 1020


@pytest.mark.heavy
async def test_zooming_leaves_the_fitted_axis_and_escape_returns(tmp_path):
    async with open_screen(tmp_path, found=False) as board:
        await board.play(screen_story.election_run(screen_story.START))
        for key, span in (("minus", 30), ("escape", 15.6)):
            await board.drawn()
            await board.press(key)
            assert board.app.window.axis(board.clock.now).span == pytest.approx(span)
        for expected in (["p50", "p95", "p99", "max"], ["p50", "p99"]):
            await board.press("j")
            await board.drawn()
            (title,) = [line for line in board.lines() if "│latency p99" in line]
            assert re.findall(r"[■⠒] (\w+)", title) == expected


@pytest.mark.heavy
async def test_every_scenario_and_placeholder_can_be_read_at_80_by_24(tmp_path):
    with_key = [scenario for scenario in CATALOGUE if scenario.key]
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.press(*(scenario.key for scenario in with_key), "t")
        for scenario in with_key:
            assert f"›{scenario.key}    {scenario.name}" in board.text()
            await board.press("down")
        await board.press("u")
        assert all(len(field.placeholder) < field.size.width for field in board.app.screen.query(Input))
        assert "per scenario" in board.text()
