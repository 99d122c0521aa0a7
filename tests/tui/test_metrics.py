"""What nodes report of themselves: a line on their cards, and a graph."""

from dataclasses import replace

import pytest

from confman_tui.clients.metrics.activity import Durations, NodeActivity, NodeScrape
from confman_tui.clients.shown_names import NodeNames
from confman_tui.session.events import ClusterChanged, MetricsScraped
from confman_tui.tui.charts.axis import TimeWindow
from confman_tui.tui.charts.health import HeartbeatPlot
from confman_tui.tui.time_series.store import History
from tests.support.screen import open_screen
from tests.support.screen_story import NODES, START, view
from tests.support.stacked import plot_of

LEADER, OTHER, OLD = NODES


def scraped(node, since, **did):
    """A scrape five seconds after the one before."""
    activity = replace(NodeActivity(since, since + 5), **did)  # type: ignore[arg-type]
    return MetricsScraped(NodeScrape(node, since + 5, activity=activity))


def reports(at):
    """A leader with a slow heartbeat round, a follower that stood for election, and a node without metrics."""
    return [
        scraped(LEADER, at - 5, heartbeats=Durations(50, 160.0, 5.0, 10.0), flushes=Durations(9, 108.0, 25.0, 50.0)),
        scraped(LEADER, at, heartbeats=Durations(50, 800.0, 500.0, 750.0), flushes=Durations(9, 108.0, 25.0, 50.0)),
        scraped(OTHER, at, to_candidate=1, pre_votes=3, deleted_bytes=4096, flushes=Durations(1, 7.0, 7.0, 7.0)),
        MetricsScraped(NodeScrape(OLD, at + 5, "answers 404 at /metrics")),
    ]


@pytest.mark.heavy
async def test_a_card_shows_what_its_node_reports_and_t_the_graph(tmp_path):
    async with open_screen(tmp_path, (120, 40)) as board:
        await board.after_a_run()
        await board.press("t")
        assert board.toasts() == ["All graphs are shown."]
        rows = board.app.dashboard.cards.size.height
        board.clock.now += 6
        await board.emit(*reports(board.clock.now - 5))
        assert board.app.dashboard.cards.size.height == rows + 1
        text = board.text()
        assert "▲ heartbeat over 500 ms" in text, "how slow the slowest was, not the mean"
        assert "fsync 7.0 ms · 1 campaign" in text
        assert "no metrics: answers 404" in text
        await board.press("t")
        assert "slowest heartbeat and WAL fsync" in board.text()
        assert "throughput" in board.text()
        assert "health check latency" not in board.text()
        await board.press("t")
        assert "slowest heartbeat" not in board.text()
        board.clock.now += 20
        await board.drawn()
        assert "heartbeat" not in board.text(), "too long ago"


def test_the_graph_has_a_level_for_each_span():
    history = History()
    history.apply(ClusterChanged(view(START), 0.0))
    for event in reports(START + 10):
        history.apply(event)
    names, axis = dict(zip(NODES, (":1", ":2", ":3"), strict=True)), TimeWindow(60.0).axis(START + 20)
    lines = {one.name: one.values for one in plot_of(HeartbeatPlot(), axis, history, 60, NodeNames(names)).series}
    assert list(lines) == ["fsync :1", "fsync :2", "heartbeat"]
    first = round(START + 5 - axis.start)
    assert lines["heartbeat"][first - 1 : first + 11] == [None, *[10.0] * 5, *[750.0] * 5, None]
    assert lines["fsync :1"][first : first + 10] == [50.0] * 10
    assert not plot_of(HeartbeatPlot(), TimeWindow(15.0).axis(START + 200), history).series


def test_a_quick_fsync_is_drawn_at_the_bound_of_its_own_bucket():
    history = History()
    history.apply(ClusterChanged(view(START), 0.0))
    activity = NodeActivity(START, START + 5, flushes=Durations(100, 30.0, 0.3, 1.0))
    history.apply(MetricsScraped(NodeScrape(NODES[0], START + 5, activity=activity)))
    plot = plot_of(HeartbeatPlot(), TimeWindow(60.0).axis(START + 5), history)
    assert "at most" in plot.title
    (line,) = plot.series
    assert set(line.values) == {None, 1.0}


@pytest.mark.heavy
async def test_the_chosen_page_stays_when_pages_are_added_or_the_size_changes(tmp_path):
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.after_a_run()
        await board.press("t")
        assert "scenarios · latency in ms" in board.text()
        board.clock.now += 6
        await board.emit(*reports(board.clock.now - 5))
        assert "scenarios · latency in ms" in board.text()
        await board.pilot.resize_terminal(120, 40)
        await board.pilot.pause()
        assert list(board.app.dashboard.timeline.plots) == [
            board.app.dashboard.graphs.throughput,
            board.app.dashboard.graphs.latency,
        ]
