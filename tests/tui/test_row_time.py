"""A finished row's time is the one that its throughput is of."""

from dataclasses import replace

from confman_tui.session.events import ScenarioEnded, ScenarioStarted
from tests.support import screen_runs, screen_story
from tests.support.screen import open_screen


async def test_the_wait_for_the_last_responses_is_not_in_it(tmp_path):
    result = screen_runs.result("write-10u", screen_story.START, election=False)
    result = replace(result, duration_s=18.3, outcome=replace(result.outcome, window_s=15.0))
    async with open_screen(tmp_path) as board:
        await board.emit(ScenarioStarted(result.name, screen_story.START, 10, 15.0, 100, 1024), ScenarioEnded(result))
        await board.drawn()
        assert "write-10u 15.0 s" in " ".join(board.text().split())
