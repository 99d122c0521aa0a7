"""Nothing on the dashboard jumps, and what it says of the present goes when it is over."""

import pytest

from confman_tui.session import events
from confman_tui.tui.charts.axis import TimeWindow
from tests.support import screen_story as story
from tests.support.screen import open_screen


def killed_run():
    yield from story.election_run(story.START)
    ended = story.START + 60
    for stale in (0, 1):  # as in a drill, which checks reads although the session does not
        yield ended, events.RegistersRead(((ended - 35, 1, stale, 0),), ended)
    yield ended, events.NoticeGiven(events.Level.WARNING, "the generator was at its limit", ended)
    for name in ("write-10u", "read-1u", "read-10u", "mixed-10u"):
        yield ended, events.ScenarioEnded(story.result(name, 10, ended - 30, ended))
    yield ended, events.PhaseChanged(events.Phase.IDLE, ended)


def places(board):
    """The region of each pane, and the lines of the graphs' titles and of the time axis."""
    dashboard = board.app.dashboard
    panes = {
        pane.id: pane.region for pane in dashboard.query("*") if pane.id and pane.region and "toast" not in pane.id
    }
    box = dashboard.timeline.content_region
    lines = [dashboard.timeline.render_line(y).text for y in range(box.height)]
    return panes, [
        y for y, line in enumerate(lines) if line.startswith(("throughput", "latency", "ping")) or "╵" in line
    ]


@pytest.mark.heavy
@pytest.mark.parametrize("size", [(80, 24), (120, 40), (200, 50)], ids=str)
async def test_no_pane_moves_when_a_run_follows_another_loses_its_leader_and_ends(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        await board.drawn()
        lanes = board.app.dashboard.timeline.region.offset
        *running, idle = killed_run()
        start = next(at for at, event in running if isinstance(event, events.ScenarioStarted))
        await board.play(running, until=start)
        await board.drawn()
        assert board.app.dashboard.timeline.region.offset == lanes
        first = places(board)
        assert len(first[1]) == 3
        running = [(at, event) for at, event in running if at > start]
        for at, event in running:
            await board.play([(at, event)])
            if not isinstance(event, events.SampleRecorded | events.WritesAcknowledged | events.ClusterChanged):
                await board.drawn()
                assert places(board) == first, event
        assert board.app.state.last_result is not None
        assert board.app.state.elections
        await board.play([idle])
        await board.drawn()
        assert (places(board) == first) == (size != (80, 24)), "only a small screen must make room for the results"


def test_a_new_session_fills_its_axis_from_the_left():
    window = TimeWindow()
    window.data_start = 1000.0
    axes = [window.axis(1000 + tenth / 10) for tenth in range(600)]
    assert {axis.start for axis in axes} == {1000.0}
    assert all(0.66 <= (axis.now - axis.start) / axis.span <= 1 for axis in axes[40:])
    assert len({axis.span for axis in axes}) <= 7
    assert window.title.startswith("since ")
    assert window.axis(1100.0).span == 60
    assert window.title == "last 60 s"


async def test_the_line_of_scenarios_has_names_and_then_more(tmp_path):
    async with open_screen(tmp_path, (120, 40)) as board:
        await board.after_a_run()
        y, line = next((y, line) for y, line in enumerate(board.lines()) if "… more" in line)
        assert "a all defaults  2 write-10u  3 read-1u  4 read-10u  5 mixed-10u  … more" in line
        await board.pilot.click(offset=(line.index("more"), y))
        await board.pilot.pause()
        assert not board.at_home()
        assert "write-stress-10u" in board.text()


async def test_the_header_names_a_node_for_as_long_as_it_is_down(tmp_path):
    async with open_screen(tmp_path, (80, 24)) as board:
        down = story.view(board.clock.now, states={2: story.NodeState.REFUSED})
        await board.emit(events.ClusterChanged(down, 0.0))
        assert "✕ :6300 down" in board.lines()[1]
        await board.emit(events.ClusterChanged(story.view(board.clock.now + 1), 0.0))
        assert "down" not in board.lines()[1]
