"""The brightest numbers are the rate and the p99, amber is only for what is wrong now, and legends are short."""

from dataclasses import replace

import pytest

from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import Fact, FactKind, NodeState
from confman_tui.measurement.sample import UNKNOWN_NODE, NodeSample
from confman_tui.results.slow_nodes import is_outlier
from confman_tui.session import events
from confman_tui.settings.faults.kinds import UNDONE_BY, FaultKind
from confman_tui.tui.colours import ThemeStyles
from tests.support import screen_story as story
from tests.support.screen import open_screen

A, B, C = story.NODES
LOOK = ThemeStyles(dark=True)
SIZES = pytest.mark.parametrize("size", [(80, 24), (120, 40), (200, 50)], ids=str)
pytestmark = pytest.mark.heavy


def segments(board, pane=None):
    strips = board.app.screen._compositor.render_strips()
    if pane is not None:
        box = pane.region
        strips = [strip.crop(box.x, box.right) for strip in strips[box.y : box.bottom]]
    return [segment for strip in strips for segment in strip if segment.text.strip()]


def amber_texts(board, pane):
    return [part.text.strip() for part in segments(board, pane) if part.style.color.name == LOOK.warn]


def titles(board):
    """The graphs' titles, each with its bold part."""
    bold = "".join(part.text for part in segments(board, board.app.dashboard.timeline) if part.style.bold)
    lines = [line[1:].split(" ─")[0] for line in board.lines() if line.startswith(("│throughput", "│latency"))]
    return [(line, line.split(" ", 1)[1] in bold) for line in lines]


def second_with_p99s(*p99s_ms, at=0.0, nodes=story.NODES):
    by_node = {
        node: NodeSample(50, 0, p50_us=1000, p99_us=None if p99_ms is None else p99_ms * 1000)
        for node, p99_ms in zip(nodes, p99s_ms, strict=False)
    }
    return replace(story.sample(at, 150), by_node=by_node)


@SIZES
async def test_the_titles_have_the_rate_and_the_p99_of_the_run_in_view(tmp_path, size):
    async with open_screen(tmp_path, size, found=False) as board:
        await board.play(story.election_run(story.START))
        await board.drawn()
        last = story.sample(story.START + 56, 200)
        assert titles(board) == [
            (f"throughput {last.ok}.0 req/s", True),
            (f"latency p99 {last.p99_us / 1000:.0f} ms", True),
        ]

        await board.press("left")
        await board.drawn()
        assert [title for title, _ in titles(board)] == ["throughput · requests/s", "latency · ms, log"]

        await board.press("escape")
        ended = board.clock.now = story.START + 61
        result = story.result("write-10u", 10, ended - 15, ended, requests=1500)
        await board.emit(events.ScenarioEnded(result), events.PhaseChanged(events.Phase.IDLE, ended))
        await board.drawn()
        assert titles(board)[0] == ("throughput 100.0 req/s", True)

        await board.press("up")
        await board.drawn()
        assert titles(board)[0] == ("throughput 40.8 req/s", True), "the selected run's"


@SIZES
async def test_no_band_or_line_runs_through_a_title_and_the_legends_leave_out_the_obvious(tmp_path, size):
    async with open_screen(tmp_path, size, found=False) as board:
        await board.play(story.election_run(story.START))
        await board.drawn()
        box = board.app.dashboard.timeline.content_region
        strips = board.app.screen._compositor.render_strips()[box.y : box.bottom]
        title_rows = [strip.crop(box.x, box.right) for strip in strips if strip.text.startswith(("│thr", "│lat"))]
        assert len(title_rows) == 2
        for row in title_rows:
            assert not set(row.text) & set("░▒┆│")
            assert len({part.style.bgcolor for part in row}) == 1
        assert "░ write downtime" in board.lines()[box.bottom]
        assert "× refused" in title_rows[0].text
        for obvious in ("■ writes", "━ leader", "─ follower", "╳ down", "new leader", "adds p95", "no load", "unresp"):
            assert obvious not in "".join((*(row.text for row in title_rows), board.lines()[box.bottom]))


async def test_a_time_without_a_leader_is_not_called_write_downtime_where_nothing_writes(tmp_path):
    async with open_screen(tmp_path) as board:
        start = board.clock.now
        for second, leader in enumerate((0, None, None, 1, 1)):
            now = board.clock.now = start + second
            await board.emit(events.ClusterChanged(story.view(now, leader=leader, since=now), 0.0))
        await board.drawn()
        assert "░ no leader" in board.text()
        assert "write downtime" not in board.text()


@pytest.mark.parametrize(
    ("p99s_ms", "outliers"),
    [
        ((13, 210, 12), [B]),
        ((13, 210, 190), [B, C]),
        ((13, 210), [B]),
        ((13, 30, 12), []),
        ((0.5, 9, 0.4), []),
        ((200, 210, 190), []),
        ((210,), []),
        ((None, 210, None), []),
    ],
)
def test_an_outlier_is_far_slower_than_the_other_nodes(p99s_ms, outliers):
    assert [node for node in story.NODES if is_outlier(second_with_p99s(*p99s_ms), node)] == outliers


def test_requests_that_went_to_no_known_node_make_no_outlier():
    assert not is_outlier(second_with_p99s(210, 2, nodes=(A, UNKNOWN_NODE)), A)


@SIZES
async def test_a_slow_nodes_card_is_marked_by_a_glyph_and_starts_with_its_load(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        now = board.clock.now
        await board.emit(
            *(events.ClusterChanged(story.view(now - ago), 0.0) for ago in (0.9, 0.0, -1.0)),
            events.PhaseChanged(events.Phase.RUNNING, now),
            events.ScenarioStarted("read-10u", now, 10, 15.0, 100, 1024),
            events.SampleRecorded("read-10u", second_with_p99s(13, 210, 12, at=now - 1), A, 6),
        )
        await board.drawn()
        (marked,) = amber_texts(board, board.app.dashboard.cards)
        assert marked.replace(" ", "") == "▲p99210ms"
        if size != (80, 24):
            assert board.lines()[3].startswith("│ 50.0 req/s · p99 13.0 ms")
            bars = [part for part in segments(board, board.app.dashboard.cards) if set(part.text) & set("▁▂▃▄")]
            assert {part.style.color.name for part in bars} == {LOOK.faint}


@pytest.mark.parametrize(
    ("kind", "size"),
    [(FaultKind.KILL, (120, 40)), (FaultKind.PAUSE, (200, 30)), (FaultKind.ISOLATE, (120, 40))],
    ids=str,
)
async def test_a_fault_is_amber_only_until_it_is_undone(tmp_path, kind, size):
    async with open_screen(tmp_path, size) as board:
        dashboard = board.app.dashboard
        now = board.clock.now
        await board.emit(
            events.FaultCaused(Fault(kind, C, now)),
            events.ClusterChanged(story.view(now, states={2: NodeState.SILENT}, since=now), 0.0),
            events.FactObserved(Fact(FactKind.NOT_ANSWERING, now, C)),
        )
        await board.drawn()
        assert any("⚑" in text for text in amber_texts(board, dashboard.cards))
        assert {f"{kind} :6300 (you)", ":6300 unresponsive"} <= set(amber_texts(board, dashboard.log_pane))

        now = board.clock.now = now + 5
        await board.emit(events.FaultCaused(Fault(UNDONE_BY[kind], C, now)))
        await board.drawn()
        assert amber_texts(board, dashboard.log_pane) == ["…", ":6300 unresponsive"], "it has not responded yet"

        await board.emit(events.ClusterChanged(story.view(now, since=now), 0.0))
        await board.drawn()
        assert any("⚐" in part.text for part in segments(board, dashboard.cards))
        for pane in (dashboard.header, dashboard.cards, dashboard.log_pane):
            assert not amber_texts(board, pane)
