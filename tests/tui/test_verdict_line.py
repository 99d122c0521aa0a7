"""The verdict line has the numbers of one election, or totals without any election."""

from dataclasses import replace

import pytest

from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.injected_fault import Fault
from confman_tui.session import events
from confman_tui.settings.faults.kinds import FaultKind
from tests.support import screen_story as story
from tests.support.screen import open_screen

pytestmark = pytest.mark.heavy


async def line_after(board, *happenings):
    await board.emit(*happenings)
    await board.drawn()
    return board.lines()[board.app.dashboard.verdict.region.y].strip()


async def test_the_line_follows_the_latest_incident(tmp_path):
    async with open_screen(tmp_path, (120, 40)) as board:
        start = board.clock.now
        await board.emit(events.ScenarioStarted("write-10u", start, 10, 60.0, 100, 1024))
        board.clock.now = start + 40
        kill = story.election(Fault(FaultKind.KILL, story.NODES[0], start + 2), start)
        kill = replace(kill, origin=start + 2, client_stall_s=7.23, stalled_users=10)
        outage = events.WindowClosed(WriteWindow(start + 2, start + 3.62, 0.02))
        line = await line_after(board, outage, events.ElectionMeasured(kill))
        assert line.startswith("client stall 7.23 s · ")
        assert "write downtime 1.62 s" in line

        steps = dict.fromkeys(("lost_s", "claim_s", "serving_s", "agree_s", "first_write_s"), 0.05)
        handover = replace(kill, origin=start + 6, events=(), without_writes_s=None, has_others_stall=True, **steps)
        line = await line_after(board, events.ElectionMeasured(handover))
        assert line.startswith("last election · ")
        assert "elected 0.05 s · no write downtime · lost" in line

        line = await line_after(board, events.WindowClosed(WriteWindow(start + 30, start + 30.8, 0.02)))
        assert line.startswith("so far · client stall max 7.23 s · write downtime max 1.62 s")
