"""The node view's own graphs: memory, CPU, apply and fsync time, and snapshots."""

from dataclasses import replace

import pytest

from confman_tui.clients.metrics.activity import Durations, NodeActivity, NodeScrape
from confman_tui.cluster.node_usage import LoggedSnapshot, NodeUsage
from confman_tui.cluster.states import NodeState
from confman_tui.core.sizes import MB
from confman_tui.core.text.numbers import time_of_day
from confman_tui.measurement.saturation import GeneratorSample
from confman_tui.session.events import ClusterChanged, CpuUseSampled, MetricsScraped, NodesSampled
from confman_tui.tui.charts.stack import MIN_GRAPH_ROWS
from confman_tui.tui.charts.ticks import RowScale
from confman_tui.tui.time_series.nodes import NodeStore
from confman_tui.tui.time_series.snapshots import MAX_SNAPSHOTS_PER_NODE, SnapshotStore
from confman_tui.tui.time_series.store import History
from tests.support import chart_history, screen_story
from tests.support.screen import open_screen

A, B, _ = screen_story.NODES


async def use_for_two_seconds(board, memory_mb, *snapshots):
    for _ in range(2):
        board.clock.now += 1
        now = board.clock.now
        cpu = GeneratorSample(
            at=now,
            seconds=1.0,
            machine_cpu=0.5,
            program_cpu=0.1,
            conductor_lag_s=0.0,
            screen_lag_s=None,
            node_cpu={A: 0.37},
        )
        board.session.emit(NodesSampled(now, (NodeUsage(A, memory_mb * MB, None),)), CpuUseSampled(cpu))
    timings = NodeActivity(now - 2, now, applies=Durations(10, 25.0, 5.0, 10.0), flushes=Durations(2, 14.0, 5.0, 10.0))
    usage = (NodeUsage(A, memory_mb * MB, None),)
    await board.emit(
        MetricsScraped(NodeScrape(A, now, activity=timings)), NodesSampled(now, usage, snapshots=snapshots)
    )


def words_of(board):
    return " ".join(board.text().replace("─", "").replace("⠒", "").split())


@pytest.mark.heavy
@pytest.mark.parametrize("size", [(80, 24), (120, 40), (200, 50)])
async def test_two_keys_show_whether_memory_came_back_and_the_longest_snapshot(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        await board.emit(replace(screen_story.configuration(), election_timeout_ms=(1000, 3000)))
        await use_for_two_seconds(board, 140)
        before_load = time_of_day(board.clock.now, decimals=0)
        await board.after_a_run()
        now = board.clock.now
        await use_for_two_seconds(board, 310, LoggedSnapshot(A, now, 4.33, 127 * MB), LoggedSnapshot(A, now + 2, 0.1))
        board.clock.now += 20
        await use_for_two_seconds(board, 150)
        board.clock.now += 0.9  # the next reading is due
        await board.press("tab", "enter")
        await board.drawn()
        wanted = (
            f"memory · MB +10.0 since {before_load} (before load), peak 310 in use 150",
            "CPU · % of a core in use 37",
            "snapshots 2 · longest 4.33 s, 127 MB · election timeout from 1 s",
            "snapshot time",
            *(("apply 2.5 fsync 7",) if size != (200, 50) else ("mean 2.5 max ≤ 10", "mean 7 max ≤ 10")),
        )
        assert [text for text in wanted if text not in words_of(board)] == [], board.text()
        assert [text for text in ("150 MB", "37 %", "2.5 ms") if text in board.text()] == [], "the legends have these"
        assert "•" in board.text()
        assert "throughput" not in board.text()


@pytest.mark.heavy
async def test_the_border_names_the_marks_over_the_graphs(tmp_path):
    async with open_screen(tmp_path, found=False) as board:
        await board.play(screen_story.election_run(screen_story.START))
        await board.press("tab", "enter")
        await board.drawn()
        assert "░ write downtime" in board.lines()[1]
        assert "│ new leader" in board.lines()[1]


@pytest.mark.heavy
async def test_what_a_node_has_not_reported_is_left_out(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.emit(replace(screen_story.configuration(demo=False), election_timeout_ms=None))
        await use_for_two_seconds(board, 140, LoggedSnapshot(A, board.clock.now, 0.02), LoggedSnapshot(B, 0.0))
        await board.press("tab", "enter")
        await board.drawn()
        assert "memory · MB in use 140" in words_of(board)
        assert "longest 20 ms" in board.text()
        assert "election timeout" not in board.text()
        board.clock.now += 10
        await board.emit(NodesSampled(board.clock.now, (NodeUsage(A, None, None),)))
        await board.drawn()
        assert "memory · MB last seen 140" in words_of(board)
        assert "only known" not in board.text()
        await board.press("right")
        assert "1 · duration unknown" in board.text()
        assert [
            title for title in ("memory ·", "CPU ·", "apply", "fsync", "snapshot time") if title in board.text()
        ] == []
        assert "ping: " in board.text()


@pytest.mark.parametrize(
    "restart",
    [[NodeUsage(A, 50, None, pid=2)], [NodeUsage(A, None, None), NodeUsage(A, 50, None, pid=1)]],
    ids=["between two readings", "seen down"],
)
def test_memory_is_compared_only_within_one_process(restart):
    store = NodeStore()
    for memory_bytes in (40, 47):
        store.add(NodesSampled(0.0, (NodeUsage(A, memory_bytes, None, pid=1),)))
        store.begin_run()
    assert store.memory_growth_bytes(A) == 7
    for usage in restart:
        store.add(NodesSampled(1.0, (usage,)))
    assert store.memory_growth_bytes(A) is None
    store.begin_run()
    store.add(NodesSampled(2.0, (NodeUsage(A, 48, None, pid=restart[-1].pid),)))
    assert store.memory_growth_bytes(A) == -2


@pytest.mark.parametrize("rows", [MIN_GRAPH_ROWS - 1, 3, 6, 12])
@pytest.mark.parametrize(("lowest", "highest"), [(34.7, 43.0), (52.1, 52.1), (1999.5, 2003.0)])
def test_the_memory_axis_covers_its_values_and_starts_near_them(lowest, highest, rows):
    scale = RowScale.linear_between(lowest, highest, rows)
    assert lowest / 2 < scale.bottom <= lowest
    assert scale.height(highest) <= rows
    assert all(scale.height(float(label)) == pytest.approx(row) for row, label in scale.labels.items())


def test_the_longest_snapshot_outlasts_the_bounded_history():
    store = SnapshotStore()
    store.add([LoggedSnapshot(A, 10.0, 4.0)])
    store.add(LoggedSnapshot(A, 20.0 + second, 0.1) for second in range(MAX_SNAPSHOTS_PER_NODE))
    assert store.between(A, 0.0, 15.0) == []
    assert (store.counts[A], store.longest[A].seconds) == (MAX_SNAPSHOTS_PER_NODE + 1, 4.0)


@pytest.mark.parametrize(
    ("state", "restarts", "expected"),
    [
        (NodeState.REFUSED, 1, [(8, 10)]),
        (NodeState.SILENT, 0, [(0, 2), (8, 10)]),
        (NodeState.NOT_READY, 0, [(0, 10)]),
    ],
)
def test_timings_are_not_drawn_for_the_time_in_which_the_node_was_away(state, restarts, expected):
    start = chart_history.T0
    node = chart_history.NODES[0]
    history = History()
    for at, now in ((0, NodeState.FOLLOWER), (2, state), (8, NodeState.FOLLOWER), (11, NodeState.FOLLOWER)):
        history.apply(ClusterChanged(chart_history.view(start + at, now, since=start + at), 0.0))
    activity = NodeActivity(start, start + 10, applies=Durations(10, 25.0, 5.0, 10.0), restarts=restarts)
    history.apply(MetricsScraped(NodeScrape(node, start + 10, activity=activity)))
    periods = history.activity_periods(node, start, start + 11)
    assert [(since - start, until - start) for since, until, _ in periods] == expected
