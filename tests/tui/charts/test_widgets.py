"""The graphs and the timeline in a running app, drawn by the real renderer."""

import math
import re
from dataclasses import replace

import pytest
from rich.cells import cell_len
from textual.app import App
from textual.geometry import Region
from textual.widget import Widget
from textual.widgets import Static

from confman_tui.cluster.states import ClusterView, NodeState, NodeView
from confman_tui.presentation.graphs.graph import Axis, Graph, Line
from confman_tui.session import events
from confman_tui.tui.base_app import STYLESHEET_DIR
from confman_tui.tui.charts.axis import TimeWindow, format_clock
from confman_tui.tui.charts.graphs import LatencyPlot, ThroughputPlot
from confman_tui.tui.charts.rendering.drawing import draw
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.time_series.store import History
from confman_tui.tui.widgets.graphs import base
from confman_tui.tui.widgets.graphs.base import ChartWidget
from confman_tui.tui.widgets.graphs.graph import ResultGraph
from confman_tui.tui.widgets.graphs.timeline import ClusterTimeline
from tests.support.chart_history import Feed
from tests.support.screen import draw_in_process
from tests.support.waiting import until

T0 = 1_800_000_000.0
GRAPH = Graph("Bars", "", Axis(0, 10), Axis(0, 10), (Line("bar", "", [(0, 0), (5, 9)], "bars"),))


class Board(App[None]):
    """A timeline with two graphs, over a graph of results."""

    CSS_PATH = STYLESHEET_DIR / "dashboard.tcss"
    CSS = """
    ClusterTimeline, ResultGraph { border: round $primary; }
    ClusterTimeline { height: 2fr; }
    .hidden { display: none; }
    """

    def __init__(self, *, process=False):
        super().__init__()
        self.time = T0
        self.feed = Feed(T0)
        self.history = History()
        self.window = TimeWindow()
        self.notices: list[str] = []
        self.renderer = ChartRenderer(self.notices.append, restart_gap_s=0.2)
        if not process:
            draw_in_process(self.renderer)
        self.timeline = ClusterTimeline(self.window, self.renderer)
        self.timeline.plots = ThroughputPlot(), LatencyPlot()
        self.graph = ResultGraph(self.renderer, empty_text="no result yet")

    def compose(self):
        yield self.timeline
        yield self.graph
        yield Static("below")

    def on_unmount(self):
        self.renderer.close()

    def advance(self, seconds):
        self.time += seconds
        for event in self.feed.until(self.time):
            self.history.apply(event)
        self.show()

    def show(self):
        self.timeline.show(self.window.axis(self.time), self.history)

    def on_cluster_timeline_view_changed(self):
        self.show()


def cursor_clock(timeline):
    """Return the time of day that the timeline shows for its cursor; None without a cursor."""
    found = re.search(r"(\d\d:\d\d:\d\d)\.\d", str(timeline.border_subtitle))
    return found and found[1]


def lines(widget):
    return [widget.render_line(y).text for y in range(widget.size.height)]


def drawn(widget):
    return any("█" in line for line in lines(widget))


@pytest.mark.heavy
async def test_a_change_of_size_at_any_moment_ends_with_the_right_picture():
    app = Board(process=True)
    async with app.run_test(size=(120, 40)) as pilot:
        await pilot.pause()
        assert any("no result yet" in line for line in lines(app.graph))
        app.graph.show_graph(GRAPH)
        for width, height in ((80, 24), (61, 20), (200, 50), (90, 30)):
            await pilot.resize_terminal(width, height)
            app.advance(20)
        await until(lambda: drawn(app.graph) and app.renderer.idle)
        for widget in app.query(ChartWidget):
            assert {len(line) for line in lines(widget)} == {widget.size.width}
        assert lines(app.timeline)[-1].endswith("now╵")
        assert lines(app.graph)[-2].startswith("   0 _█")
        assert app.notices == []


@pytest.mark.heavy
async def test_a_hidden_graph_asks_for_nothing_and_is_drawn_when_shown():
    app = Board(process=True)
    async with app.run_test(size=(120, 40)) as pilot:
        app.graph.add_class("hidden")
        await pilot.pause()
        app.graph.show_graph(GRAPH)
        assert app.renderer.pid is None
        app.graph.remove_class("hidden")
        await until(lambda: drawn(app.graph))


async def test_only_what_changed_is_written(monkeypatch):
    app = Board()
    async with app.run_test(size=(120, 40)) as pilot:
        app.advance(50.1)
        await pilot.pause()
        written: list[Region] = []
        change = Widget._set_dirty

        def note(self, *regions):
            if self is app.timeline:
                written.extend(regions or [self.size.region])
            change(self, *regions)

        monkeypatch.setattr(Widget, "_set_dirty", note)
        app.show()
        await pilot.pause()
        assert written == [], "the same picture again"
        app.advance(1.0)
        cells = sum(region.width * region.height for region in written)
        assert 0 < cells < app.timeline.size.area / 10, "a second more grows at the right edge only"


async def test_the_picture_follows_the_theme():
    app = Board()
    async with app.run_test(size=(100, 30)) as pilot:
        app.advance(50)
        timeline = app.timeline
        dark, legend = {str(segment.style) for segment in timeline.render_line(8)}, str(timeline.border_subtitle)
        app.theme = "textual-light"
        await pilot.pause()
        await until(lambda: not dark & {str(segment.style) for segment in timeline.render_line(8)})
        assert str(timeline.border_subtitle) != legend, "the legend in the border has the new theme's colours"


@pytest.mark.heavy
async def test_a_dead_renderer_comes_back_by_itself():
    app = Board(process=True)
    async with app.run_test(size=(120, 40)):
        app.graph.show_graph(GRAPH)
        await until(lambda: drawn(app.graph))
        first = app.renderer.pid
        assert app.renderer._child is not None
        app.renderer._child.process.kill()
        await until(lambda: app.notices == ["graph renderer restarted"])
        app.graph.show_graph(replace(GRAPH, x=Axis(0, 20)))
        await until(lambda: app.renderer.idle and app.renderer.pid not in (None, first))
        assert drawn(app.graph)
    assert app.renderer.pid is None


async def test_lanes_wait_for_their_series_but_go_on_without_a_renderer(monkeypatch):
    app, requests = Board(), []
    async with app.run_test(size=(120, 40)) as pilot:
        app.advance(8)
        await pilot.pause()
        before = lines(app.timeline)
        app.renderer.request = lambda key, spec, on_drawn: requests.append((spec, on_drawn))
        app.timeline.action_move(-1)
        assert not requests, "the cursor needs no new series"
        app.timeline.action_drop_cursor()
        monkeypatch.setattr(base, "MAX_SERIES_WAIT_S", math.inf)
        app.advance(10)
        assert lines(app.timeline) == before, "new lanes would not line up with the old series"
        monkeypatch.setattr(base, "MAX_SERIES_WAIT_S", -1.0)
        app.show()
        assert "╳" in lines(app.timeline)[0]
        assert "drawing …" in lines(app.timeline)[-2]
        ((spec, on_drawn),) = requests
        on_drawn(draw(spec))
        assert "█" in lines(app.timeline)[-2]
        assert "drawing" not in lines(app.timeline)[-2]


async def test_keys_move_a_cursor_that_shows_past_metrics():
    app = Board()
    async with app.run_test(size=(120, 30)) as pilot:
        app.advance(30)
        timeline = app.query_one(ClusterTimeline)
        timeline.focus()
        await pilot.press("left")
        await pilot.pause()
        assert cursor_clock(timeline) in [format_clock(app.time + seconds) for seconds in (-1, 0, 1)]
        assert "★ :6200 leads, term 7" in str(timeline.border_subtitle)
        for _ in range(5):
            await pilot.press("shift+left")
        await pilot.pause()
        assert cursor_clock(timeline) is not None
        assert "term 6" in str(timeline.border_subtitle)
        assert "writes/s" in str(timeline.border_subtitle)
        await pilot.press("escape")
        await pilot.pause()
        assert cursor_clock(timeline) is None
        assert "write downtime" in str(timeline.border_subtitle)


async def test_the_mouse_is_a_cursor_too():
    app = Board()
    async with app.run_test(size=(120, 30)) as pilot:
        app.advance(30)
        timeline = app.query_one(ClusterTimeline)
        await pilot.hover(timeline, offset=(100, 2))
        await pilot.pause()
        assert cursor_clock(timeline) is not None
        assert "leads" in str(timeline.border_subtitle)
        await pilot.hover("Static", offset=(2, 0))
        await pilot.pause()
        assert cursor_clock(timeline) is None


@pytest.mark.heavy
async def test_zoom_and_scroll_change_all_panes():
    app = Board()
    async with app.run_test(size=(120, 30)) as pilot:
        app.advance(150)
        timeline = app.timeline
        timeline.focus()
        await pilot.press("minus")
        await pilot.pause()
        assert "last 2 min" in str(timeline.border_title)
        await until(lambda: any("-60s" in line or "-1m" in line for line in lines(timeline)[-1:]))
        await pilot.press("plus", "plus", "pageup")
        await pilot.pause()
        assert "scrolled back" in str(timeline.border_title)
        await until(lambda: lines(timeline)[-1].count(":") >= 2)
        await pilot.press("end")
        await pilot.pause()
        assert str(timeline.border_title) == "cluster · last 30 s · 1 leader change"
        assert app.window.live


async def test_names_of_nodes_are_text_and_never_markup():
    app = Board()
    async with app.run_test(size=(100, 30)) as pilot:
        nodes = ("http://a\u202eb:1", "http://日本:2", "http://" + "x" * 300 + ":3")
        views = tuple(NodeView(node, NodeState.FOLLOWER, T0, 1) for node in nodes)
        leader = "http://[red]boom[/red]\x1b[2J"
        app.history.apply(events.ClusterChanged(ClusterView(T0 + 1, views, leader, 1, T0), 0.0))
        app.time = T0 + 1
        app.show()
        await pilot.pause()
        timeline = app.query_one(ClusterTimeline)
        timeline.focus()
        await pilot.press("left")
        await pilot.pause()
        border = "".join(strip.text for strip in timeline.render_lines(Region(0, 0, 100, timeline.outer_size.height)))
        assert "[red]boom" in border
        assert "\x1b" not in border
        assert "\u202e" not in border
        assert {cell_len(line) for line in lines(timeline)} == {timeline.size.width}


async def test_up_to_nine_nodes_have_a_lane_each():
    app = Board()
    async with app.run_test(size=(100, 40)) as pilot:
        views = tuple(NodeView(f"http://host{i}:6100", NodeState.FOLLOWER, T0, 1) for i in range(9))
        app.history.apply(events.ClusterChanged(ClusterView(T0 + 1, views, None, 1), 0.0))
        app.time = T0 + 5
        app.show()
        await pilot.pause()
        timeline = app.query_one(ClusterTimeline)
        assert [line.split()[0] for line in lines(timeline)[:9]] == [f"host{i}:6100" for i in range(9)]


@pytest.mark.heavy
async def test_styles_do_not_grow_with_the_terms_that_pass():
    app = Board()
    app.feed = Feed(T0, election_every=10.0)
    async with app.run_test(size=(100, 30)):
        for _ in range(40):
            app.advance(40)
        assert len(app.history.timeline.roles.leader_changes(T0, app.time)) > 100
        assert len(app.timeline._role_numbers) < 100
