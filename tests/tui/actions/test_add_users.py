"""Changing the users of a running closed loop."""

from dataclasses import replace

import pytest

from confman_tui.results.model import UserChange
from confman_tui.session.events import Phase, PhaseChanged, SampleRecorded, ScenarioEnded, ScenarioStarted, UsersChanged
from tests.support import screen_story
from tests.support.screen import open_screen

pytestmark = pytest.mark.heavy


async def run_for_five_seconds(board, **fields):
    at = board.clock.now
    await board.emit(PhaseChanged(Phase.RUNNING, at), ScenarioStarted("write-10u", at, 10, 15.0, 100, 1024, **fields))
    board.clock.now += 5
    samples = (screen_story.sample(at + second, 100) for second in range(5))
    await board.emit(*(SampleRecorded("write-10u", sample, screen_story.NODES[0], 6) for sample in samples))
    return at


@pytest.mark.parametrize("size", [(80, 24), (120, 40)])
async def test_keys_and_clicks_change_the_users_and_the_graph_marks_it(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        started = await run_for_five_seconds(board)
        await board.press("greater_than_sign", "less_than_sign")
        await board.click_on("> users")
        await board.click_on("< > users")
        assert [factor for _, factor in board.asked("change_users")] == [1.1, 1 / 1.1] * 2
        await board.emit(UsersChanged("write-10u", started + 3, 11, 10))
        await board.drawn()
        assert "⇅11 users" in board.text()


@pytest.mark.parametrize(("users", "cell"), [(11, " 10–11 "), (110, " 10–110 ")])
async def test_the_result_says_that_the_users_were_changed(tmp_path, users, cell):
    async with open_screen(tmp_path) as board:
        started = await run_for_five_seconds(board)
        result = screen_story.result("write-10u", 10, started, started + 5)
        result = replace(result, user_changes=(UserChange(3.0, users),))
        await board.emit(UsersChanged("write-10u", started + 3, users, 10))
        await board.emit(ScenarioEnded(result), PhaseChanged(Phase.IDLE, started + 5))
        assert any(cell in line and "5.0 s" in line for line in board.lines())
        assert "users changed: not comparable" in board.text()
        await board.press("enter")
        assert "not comparable" in board.text()


async def test_a_run_that_keeps_its_users_says_why(tmp_path):
    async with open_screen(tmp_path) as board:
        await run_for_five_seconds(board, why_load_is_fixed="A drill keeps its users.")
        assert "< >" not in board.text()
        await board.press("greater_than_sign")
        assert board.toasts() == ["A drill keeps its users."]
        assert not board.asked("change_users")
