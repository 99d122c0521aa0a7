"""The main screen: composes and arranges the panes, and passes each `Frame` (the state to draw) to the visible ones."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import compress
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container
from textual.events import Resize
from textual.message import Message

from confman_tui.tui.charts.axis import TimeAxis, TimeWindow
from confman_tui.tui.charts.health import HEALTH_METRICS
from confman_tui.tui.charts.renderer_client import ChartRenderer
from confman_tui.tui.keys import hints
from confman_tui.tui.keys.hints import KeyHint
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.layout import (
    LayoutPlan,
    plan_layout,
    watch_plan,
    with_metrics,
    with_readable_graphs,
    with_reads,
    with_table,
    with_thresholds,
)
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.textual_hacks import ScreenUnderDialogs
from confman_tui.tui.widgets import offline
from confman_tui.tui.widgets.cards import NodeCards
from confman_tui.tui.widgets.elections_pane import ElectionsPane
from confman_tui.tui.widgets.graphs.graph import (
    HealthMetricGraph,
    HeartbeatGraph,
    LatencyGraph,
    LeaseGraph,
    LiveHistogram,
    ThroughputGraph,
    TimeGraph,
    WatchGraph,
)
from confman_tui.tui.widgets.graphs.timeline import ClusterTimeline
from confman_tui.tui.widgets.header import Header
from confman_tui.tui.widgets.keybar import KeyBar
from confman_tui.tui.widgets.last_run import LastRun
from confman_tui.tui.widgets.log_pane import EventLogPane, LastEvent
from confman_tui.tui.widgets.members_pane import MembersPane
from confman_tui.tui.widgets.running_row import RunningRow, running_or_last_row
from confman_tui.tui.widgets.scenario_menu import long_menu, short_menu
from confman_tui.tui.widgets.scenario_table import ScenarioTable
from confman_tui.tui.widgets.threshold_row import ThresholdRow

TABLE_SHARE = (0.57, 76, 124)
"""Width of the table beside the log: its share of the terminal, and its minimum and maximum in cells."""
MIN_HEIGHT_FOR_OFFLINE_TIMELINE = 32
_OFFLINE_ACTIONS = ("demo", "retry", "stop", "quit")


class Dashboard(ScreenUnderDialogs[None]):
    """The main screen: header, node cards, timeline, graphs, scenario table, event log and key bar."""

    AUTO_FOCUS = ""
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "app.present", "Back to live", show=False),
        Binding("up", "move(-1)", "Row up", show=False),
        Binding("down", "move(1)", "Row down", show=False),
    ]

    class LayoutChanged(Message):
        """Posted when the layout changed or a dialog closed, so that the app redraws all panes."""

    def __init__(self, window: TimeWindow, renderer: ChartRenderer, state: UiState, scenario_keys: str) -> None:
        """``scenario_keys`` is a text that names the hotkeys that start scenarios."""
        super().__init__()
        self._scenario_count = len(state.rows)
        self._unsupported: tuple[str, ...] = ()
        self._read_only = state.watch_summary is not None
        self.header = Header(id="header")
        self.cards = NodeCards(id="cards")
        self.timeline = ClusterTimeline(window, show_writes=not self._read_only, id="timeline")
        self.members = MembersPane(id="members")
        self.threshold_row = ThresholdRow(id="thresholds")
        self.last_run = LastRun(id="last-run")
        empty, more = short_menu(state, scenario_keys), long_menu(state)
        if state.is_replay:
            empty, more = "no request yet", ""
        self.throughput = ThroughputGraph(renderer, empty_text=empty, long_text=more, id="throughput")
        self.latency = LatencyGraph(renderer, empty_text="no request yet", id="latency")
        self.latency.percentiles_key = shown_key("percentiles", state.keymap)
        self.heartbeats = HeartbeatGraph(
            renderer, empty_text="no heartbeat round or WAL fsync reported", id="heartbeats"
        )
        self._stream_graphs = (WatchGraph(renderer, id="watches"), LeaseGraph(renderer, id="leases"))
        self._has_watchers_and_leases = (False, False)
        self.table = ScenarioTable(id="table")
        self.log_pane = EventLogPane(id="log")
        self.running_row = RunningRow(scenario_keys, id="running")
        self.last_event = LastEvent(id="last-event")
        self.offline = offline.OfflinePanel(id="offline")
        """The panel that is shown while the program has no cluster to use."""
        self.key_bar = KeyBar(id="keys")
        self.histogram = LiveHistogram(renderer, empty_text="no request yet", id="histogram")
        self.elections = ElectionsPane(id="elections")
        self.health_graphs = (
            tuple(HealthMetricGraph(renderer, vital) for vital in HEALTH_METRICS) if self._read_only else ()
        )
        self._reported_health_graphs: tuple[HealthMetricGraph, ...] = ()
        self._member_rows = 0
        self._time_graphs = (*self.health_graphs, self.throughput, self.latency, self.heartbeats, *self._stream_graphs)
        self._graphs = Container(*self._time_graphs, self.histogram, id="graphs")
        self._table_and_log = Container(self.table, self.log_pane, id="bottom")
        self.plan: LayoutPlan | None = None
        self._shown_nodes: tuple[str, ...] = ()
        self._is_offline = False
        self._chosen_page: tuple[TimeGraph, ...] | None = None
        """The page of graphs that the user chose; None for the first page."""
        self._has_drill_row = False
        self._has_reads_lane = False
        self._has_node_metrics = False
        self._has_thresholds = False
        self._run_is_over = False
        self._layout_inputs: object = None

    def compose(self) -> ComposeResult:
        yield self.header
        yield self.last_run
        yield self.cards
        yield self.members
        yield self.timeline
        yield self.threshold_row
        yield self._graphs
        yield self.elections
        yield self._table_and_log
        yield self.offline
        yield self.running_row
        yield self.last_event
        yield self.key_bar

    def on_mount(self) -> None:
        self.update_layout(force=True)

    def on_resize(self, event: Resize) -> None:
        self.update_layout(event.size.width, event.size.height)

    def on_screen_resume(self) -> None:
        if self.plan is not None:
            self.post_message(self.LayoutChanged())

    @property
    def has_hidden_graph(self) -> bool:
        """Whether graphs are shown and `switch_graph` has another page to switch to."""
        return self.graphs_shown and len(self._graph_pages) > 1

    @property
    def graphs_shown(self) -> bool:
        return self.plan is not None and self.plan.graph_count > 0 and not self._is_offline

    @property
    def _graph_pages(self) -> tuple[tuple[TimeGraph, ...], ...]:
        """The groups of graphs that the user cycles through. An empty group stands for the scenario table."""
        count = self.plan.graph_count if self.plan is not None else 0
        others = (self.latency, self.heartbeats) if self._has_node_metrics else (self.latency,)
        if self._read_only:
            graphs, size = (*self._reported_health_graphs, *others), max(count, 1)
            return tuple(graphs[first : first + size] for first in range(0, len(graphs), size))
        streams = tuple(compress(self._stream_graphs, self._has_watchers_and_leases))
        pages: list[tuple[TimeGraph, ...]] = [(self.throughput, graph) for graph in (*streams, *others)]
        if count < 2:
            pages = [(graph,) for graph in (*streams, self.throughput, *others)]
        return (*pages, ()) if self.table_is_a_page else tuple(pages)

    @property
    def _current_page(self) -> tuple[TimeGraph, ...]:
        """The graphs to show: the group that contains the last graph of the user's chosen group, else the first."""
        pages, wanted = self._graph_pages, self._chosen_page
        if wanted is None:
            return pages[0]
        return next((page for page in pages if (wanted[-1] in page if wanted else not page)), pages[0])

    @property
    def table_is_a_page(self) -> bool:
        """Whether the terminal is so small that it shows either the scenario table or the graphs."""
        return self.plan is not None and self.plan.graph_count > 0 and not self.plan.table and not self._read_only

    def selected_row(self, state: UiState) -> Row | None:
        if self.table.display and self._table_and_log.display:
            return self.table.selected_row
        return running_or_last_row(state) if self.running_row.display else None

    def switch_graph(self) -> None:
        pages = self._graph_pages
        self._chosen_page = pages[(pages.index(self._current_page) + 1) % len(pages)]
        self.update_layout(force=True)

    def action_move(self, rows: int) -> None:
        if self.table.display:
            self.table.action_move(rows)

    def toggle_percentiles(self) -> None:
        self.latency.plot.all_percentiles ^= True
        self.latency.plot.reset_scale()
        self._chosen_page = (self.latency,)
        self.update_layout(force=True)

    def update_layout(self, width: int | None = None, height: int | None = None, *, force: bool = False) -> None:
        size = self.app.size
        width, height = width or size.width, height or size.height
        wanted = plan_layout(width, height, len(self._shown_nodes), self._scenario_count)
        if self._read_only:
            wanted = watch_plan(width, height, len(self._shown_nodes), self._member_rows)
        if self._has_drill_row:
            larger = plan_layout(width, height, len(self._shown_nodes), self._scenario_count + 1)
            # without room for another row, the drill's replaces the last one
            wanted = larger if larger.table else wanted
        if self._has_reads_lane:
            wanted = with_reads(wanted)
        if self._has_thresholds:
            wanted = with_thresholds(wanted)
        if self._has_node_metrics and not self._read_only:
            wanted = with_metrics(wanted, width)
        wanted = with_readable_graphs(wanted, taken_rows=self._run_is_over)
        if wanted == self.plan and not force and self._layout_width == width:
            return
        self.plan, self._layout_width = wanted, width
        with self.app.batch_update():
            self._apply_plan(wanted, width)
        self.post_message(self.LayoutChanged())

    _layout_width = 0

    def _apply_plan(self, layout: LayoutPlan, width: int) -> None:
        away, chosen = self._is_offline, self._current_page
        if not chosen:
            layout = with_table(layout)
        rows = {
            self.header: layout.header,
            self.cards: 0 if self._member_rows else layout.cards,
            self.members: layout.cards if self._member_rows else 0,
            self.timeline: layout.timeline,
            self.elections: 0 if away else layout.elections,
            self.running_row: 0 if away else layout.running_row,
            self.last_event: layout.last_event,
            self.key_bar: layout.key_bar,
        }
        for pane, height in rows.items():
            pane.display = height > 0
            pane.styles.height = height
        self.cards.styles.grid_size_columns = layout.card_columns
        self.cards.styles.grid_rows = f"{layout.card_lines}" if layout.card_lines else None
        self.timeline.set_class(layout.framed, "framed")
        # The panel with the attempts and their errors needs the rows more than empty lanes do.
        self.timeline.display = layout.timeline > 0 and not (
            away and self.app.size.height < MIN_HEIGHT_FOR_OFFLINE_TIMELINE
        )
        self._graphs.display = layout.graph_count > 0 and not away
        self.threshold_row.display = layout.thresholds > 0 and not away
        # in a small terminal the running row shows it
        self.last_run.display = self._run_is_over and self._graphs.display and layout.table > 0
        self._graphs.styles.height = layout.graphs - self.last_run.display
        self._place_graphs(layout, chosen)
        beside = layout.log_beside
        self._table_and_log.display = (layout.table > 0 or layout.log > 0) and not away
        self._table_and_log.styles.height = layout.table_and_log_rows
        # Toasts may cover old data on the left of lanes and graphs, but not the present, nor the log's line with the
        # same text.
        self.set_class(self._graphs.display or self._table_and_log.display, "notes-left")
        self.set_class(layout.graphs_side_by_side, "notes-narrow")
        under = layout.key_bar + layout.last_event + layout.running_row
        if self._table_and_log.display:
            under += layout.table_and_log_rows
        for rack in self.query("ToastRack"):
            rack.styles.margin = (0, 0, under, 0)
        self._table_and_log.set_class(beside, "beside")
        self.table.display = layout.table > 0
        self.log_pane.display = layout.log > 0
        share, low, high = TABLE_SHARE
        self.table.styles.width = max(low, min(high, int(width * share))) if beside else width
        self.table.styles.height = layout.table
        self.log_pane.styles.height = layout.log
        self.running_row.lists_scenarios = not (self._graphs.display and self.throughput.display)
        self.offline.display = away

    def _place_graphs(self, layout: LayoutPlan, page: tuple[TimeGraph, ...]) -> None:
        self._graphs.set_class(layout.graphs_side_by_side, "beside")
        self._graphs.set_class(len(page) > 2, "grid")
        for time_graph in self._time_graphs:
            time_graph.display = time_graph in page
            time_graph.set_class(len(page) == 3 and time_graph is page[0], "whole-row")
        self.histogram.display = layout.histogram
        for graph in (*self._time_graphs, self.histogram):
            # only its title tells one graph of a watch from the others
            graph.set_class(layout.framed or self._read_only, "framed")

    def show(self, frame: Frame, live: Frame, key_hints: tuple[KeyHint, ...]) -> None:
        """Update the text panes from ``frame``, which may be frozen. The header and offline panel show ``live``."""
        nodes, away = live.history.nodes, offline.is_offline(frame.state)
        drills, run_is_over = frame.state.drill_row.start_event is not None, frame.state.last_result is not None
        thresholds = bool(frame.state.thresholds)
        reads, metrics = live.history.reads.has_reads, live.history.metrics.has_activity
        if self._read_only and (health := frame.state.health) is not None:
            self._member_rows = len(health.members)
            self._reported_health_graphs = tuple(
                one
                for one in self.health_graphs
                if one in self._reported_health_graphs or one.metric.is_reported(health)
            )
        self._scenario_count = len(frame.state.supported_rows)
        if frame.state.unsupported != self._unsupported and not frame.state.is_replay:
            self._unsupported = frame.state.unsupported
            keys = self.running_row.scenario_keys = hints.scenario_keys_text(frame.state.keymap, self._unsupported)
            self.throughput.idle_texts = short_menu(frame.state, keys), long_menu(frame.state)
        contents = (self._member_rows, self._reported_health_graphs, self._scenario_count)
        shape = (nodes, away, drills, run_is_over, thresholds, reads, metrics, *contents)
        if (streams := frame.history.has_watchers_and_leases) != self._has_watchers_and_leases:
            self._has_watchers_and_leases = streams
            self._chosen_page = self._layout_inputs = None  # show their graph without a key press
        if shape != self._layout_inputs:
            self._layout_inputs = shape
            self._shown_nodes, self._is_offline, self._has_drill_row = nodes, away, drills
            self._run_is_over, self._has_thresholds = run_is_over, thresholds
            self._has_reads_lane, self._has_node_metrics = reads, metrics
            self.update_layout(force=True)
        assert self.plan is not None
        self.header.show(live)
        self.key_bar.show(key_hints)
        if self.cards.display:
            self.cards.show(frame, nodes, self.plan.card_style)
        panes = (self.members, self.elections, self.threshold_row, self.last_run, self.running_row, self.last_event)
        for pane in panes:
            if pane.display:
                pane.show(frame)
        for inner_pane in (self.table, self.log_pane):
            if self._table_and_log.display and inner_pane.display:
                inner_pane.show(frame)
        if self.offline.display:
            offered = (hint for hint in key_hints if hint.action in _OFFLINE_ACTIONS)
            self.offline.keys_and_labels = tuple((hint.key, hint.label) for hint in offered)
            self.offline.show(live)

    def reset_scales(self) -> None:
        """Make the timeline and the graphs forget their value scales, so that they fit the next data anew."""
        self.timeline.reset_scale()
        for graph in self._time_graphs:
            graph.plot.reset_scale()

    def show_timeline(self, frame: Frame, axis: TimeAxis) -> None:
        if self.timeline.display:
            self.timeline.show(axis, frame.history)

    def show_histogram(self, frame: Frame) -> None:
        if self._graphs.display and self.histogram.display:
            self.histogram.show_latest_run(frame.state)

    def visible_graphs(self) -> Iterator[TimeGraph]:
        if self._graphs.display:
            yield from (graph for graph in self._time_graphs if graph.display)
