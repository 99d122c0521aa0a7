"""The graphs of watches and leases on the dashboard."""

import pytest

from confman_tui.history.stream_records import StreamSample
from confman_tui.session.events import StreamsSampled
from tests.support.screen import open_screen
from tests.support.screen_story import NODES


@pytest.mark.heavy
@pytest.mark.parametrize("size", [(80, 24), (200, 50)])
async def test_the_watch_graph_appears_by_itself_and_t_shows_the_leases(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        await board.press("8")
        assert "write-to-event" not in board.text()
        board.clock.now += 3
        now, latencies = board.clock.now, dict.fromkeys(NODES, 5.0)
        await board.emit(StreamsSampled(StreamSample(now - 2, now - 1, latencies, 1.5, latencies, alive=3, revoked=7)))
        await board.drawn()
        assert "write-to-event (max, ms) · longest silence 1.50 s" in board.text()
        await board.press("t")
        await board.drawn()
        assert "7 revoked early, 3 alive" in board.text()
