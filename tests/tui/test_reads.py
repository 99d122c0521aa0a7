"""What the screen says of where reads go, and of each node."""

from dataclasses import replace

import pytest

from confman_tui.session.events import Phase, PhaseChanged, ScenarioEnded, ScenarioStarted
from confman_tui.settings.scenarios import ReadRouting
from tests.support import result_samples, screen_story
from tests.support.screen import open_screen
from tests.support.waiting import until


async def test_the_header_names_where_reads_go_when_it_is_not_everywhere(tmp_path):
    async with open_screen(tmp_path, (200, 50)) as board:
        now = board.clock.now
        begun = ScenarioStarted("read-10u", now, 10, 15.0, 100, 1024, reads=ReadRouting.ALL)
        await board.emit(screen_story.configuration(), PhaseChanged(Phase.RUNNING, now), begun)
        assert "reads from" not in board.text()
        await board.emit(
            replace(screen_story.configuration(), reads=ReadRouting.ENTRY),
            replace(begun, at=now + 1, reads=ReadRouting.FOLLOWERS),
        )
        assert "reads from the followers" in board.text()
        assert "next runs: reads from the --host endpoint" in board.text()


@pytest.mark.heavy
async def test_the_details_show_each_node_s_rate_and_percentiles(tmp_path):
    async with open_screen(tmp_path, (120, 60)) as board:
        now = board.clock.now
        result = result_samples.result(
            "read-10u", outcome=replace(result_samples.read_by_node(), histogram=""), reads=ReadRouting.FOLLOWERS
        )
        begun = ScenarioStarted("read-10u", now, 10, 15.0, 100, 1024, reads=ReadRouting.FOLLOWERS)
        await board.emit(PhaseChanged(Phase.RUNNING, now), begun, ScenarioEnded(result))
        board.app.open_row(board.app.state.row("read-10u"))
        await until(lambda: "the other tables" in board.text(), "the dialog")
        await board.press("enter")
        await until(lambda: "Requests per node" in board.text(), "the other tables")
        await board.pilot.pause()
        text = board.text()
        assert "reads from" in text
        assert "the followers" in text
        for words in ("0 60.0 2.00 9.00", "10 19.3 4.00 12.0"):
            assert words in " ".join(text.split()), words
