"""Memory, disk space and logs of demo and launched nodes in the dashboard."""

import pytest

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.core.text.log_lines import LogLevel
from confman_tui.session.events import NodesSampled, Phase, PhaseChanged
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.inside_nodes import lane_marks
from confman_tui.tui.charts.node_metrics import NodeMetricPlot
from tests.support import screen_story
from tests.support.screen import open_screen
from tests.support.stacked import plot_of

pytestmark = pytest.mark.heavy
START, NODES, MB = screen_story.START, screen_story.NODES, 2**20


def sampled(second, *lines):
    usage = tuple(NodeUsage(node, (140 + number) * MB, 64 * MB) for number, node in enumerate(NODES))
    return NodesSampled(START + second, usage, lines)


def line(second, text, level=LogLevel.INFO, *, marked=False):
    return NodeLogLine(START + second, NODES[1], level, text, marked)


@pytest.mark.parametrize(("size", "text"), [((80, 24), "follower 141 MB"), ((120, 40), "mem 141 MB · disk 64 MB")])
async def test_cards_show_memory_and_disk(tmp_path, size, text):
    async with open_screen(tmp_path, size) as screen:
        await screen.drawn()
        assert " MB" not in screen.text()
        await screen.emit(sampled(3))
        await screen.drawn()
        assert text in screen.text()


async def test_the_graphs_show_memory_and_disk_and_a_gap_while_a_node_is_down(tmp_path):
    async with open_screen(tmp_path) as screen:
        down = NodesSampled(START + 2, (NodeUsage(NODES[0], None, MB),))
        await screen.emit(sampled(0), sampled(1), down, sampled(3))
        shown = ""
        for _ in range(4):
            await screen.drawn()
            shown += screen.text()
            await screen.press("t")
        assert "node memory · MB" in shown
        assert "node disk space · MB" in shown
        graph = next(plot for plot in screen.app.dashboard.graphs.plots if isinstance(plot, NodeMetricPlot))
        memory = plot_of(graph, TimeAxis(START, START + 3, START + 3), screen.app.history, 3)
        assert [list(one.values) for one in memory.lines[:2]] == [[140, None, 140], [141, None, 141]]


def test_constant_marks_leave_room_for_the_lane_and_an_error_among_them_is_seen():
    lines = [line(tenth / 10, "snapshot", marked=True) for tenth in range(300)]
    marks = lane_marks([*lines, line(7.77, "failed", LogLevel.ERROR, marked=True)], 1.0)
    assert len(marks) <= 11
    assert marks[-1] == (START + 7.77, "!", "alarm")


async def test_a_marked_line_is_on_its_nodes_lane_and_the_logs_follow_the_cursor(tmp_path):
    async with open_screen(tmp_path) as screen:
        screen.clock.now = START + 50
        lines = [line(second, f"line {second}.", marked=second == 20) for second in range(50)]
        await screen.emit(sampled(50, *lines))
        await screen.drawn()
        (lane,) = (row for row in screen.lines() if "▸" in row and "▸ line" not in row)
        assert NODES[1][-4:] in lane
        await screen.press("L")
        assert "line 49." in screen.text()
        await screen.press("left", *5 * ["shift+left"])
        second = int(screen.app.dashboard.timeline.cursor_time - START)
        assert second < 30
        (chosen,) = (row for row in screen.lines() if "›" in row and "line " in row)
        assert f"line {second}." in chosen
        assert "line 49." not in screen.text()
        await screen.press("escape")
        assert screen.app.dashboard.timeline.cursor_time is None


@pytest.mark.parametrize(
    ("text", "legend"),
    [
        ("[10:00:00 INF] Creating snapshot at index 1000", "• snapshot"),
        ('{"level":"info","msg":"finished scheduled compaction"}', "▾ compaction"),
        ("Flushed memtable 17 to disk in 3 ms", "▸ flushed memtable to"),
    ],
)
async def test_the_legend_says_what_a_mark_is(tmp_path, text, legend):
    async with open_screen(tmp_path, (80, 24)) as screen:
        await screen.emit(sampled(3, line(2.5, text, marked=True)))
        await screen.drawn()
        assert legend in screen.text()


async def test_a_launch_that_failed_is_not_offered_as_the_demo_cluster(tmp_path):
    async with open_screen(tmp_path, found=False, launches=True) as screen:
        await screen.emit(PhaseChanged(Phase.OFFLINE, START, "its node ended at once"))
        await screen.drawn()
        assert "try again" in screen.text()
        assert "demo cluster" not in screen.text()
        await screen.press("d")
        assert screen.asked("start_local_cluster") == []


async def test_the_logs_need_a_source_and_are_text_that_can_be_filtered(tmp_path):
    async with open_screen(tmp_path) as screen:
        await screen.press("L")
        assert screen.at_home()
        assert "--log-cmd" in screen.toasts()[-1]
        error = line(2.5, "[bold]disk[/] full", LogLevel.ERROR, marked=True)
        await screen.emit(sampled(3, line(2, "one write", LogLevel.DEBUG), error))
        await screen.press("L")
        assert "one write" not in screen.text()
        assert "! error   [bold]disk[/] full" in screen.text()
        await screen.press("l", "l", "l")
        assert "one write" in screen.text()
        assert "disk[/] full" in screen.text()
        await screen.press("L")
        assert screen.at_home()
