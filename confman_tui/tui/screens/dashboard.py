"""The main screen: composes and arranges the panes, and passes each `Frame` (the state to draw) to the visible ones."""

from __future__ import annotations

from itertools import compress
from typing import ClassVar

from rich.cells import cell_len
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container
from textual.events import Resize
from textual.message import Message

from confman_tui.tui.charts.axis import TimeAxis, TimeWindow
from confman_tui.tui.charts.graphs import LatencyPlot, ThroughputPlot, TimePlot, stream_plots
from confman_tui.tui.charts.health import HEALTH_METRICS, HealthMetricPlot, HealthPlot, HeartbeatPlot
from confman_tui.tui.charts.inside_nodes import usage_plots
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.keys import hints
from confman_tui.tui.keys.hints import KeyHint
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.layout import Contents, LayoutPlan, plan_layout, with_borrowed_threshold_row, with_table
from confman_tui.tui.nodes.selection import NodeSelector
from confman_tui.tui.start_options import UiOptions
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.textual_hacks import ScreenUnderDialogs
from confman_tui.tui.widgets import offline
from confman_tui.tui.widgets.cards import NodeCards
from confman_tui.tui.widgets.graphs.graph import LiveHistogram
from confman_tui.tui.widgets.graphs.timeline import ClusterTimeline
from confman_tui.tui.widgets.header import Header
from confman_tui.tui.widgets.keybar import KeyBar
from confman_tui.tui.widgets.log_pane import EventLogPane, LastEvent
from confman_tui.tui.widgets.members_pane import MembersPane
from confman_tui.tui.widgets.running_row import RunningRow, running_or_last_row
from confman_tui.tui.widgets.scenario_menu import menus
from confman_tui.tui.widgets.scenario_table import ScenarioTable
from confman_tui.tui.widgets.threshold_row import ThresholdRow
from confman_tui.tui.widgets.verdict_line import VerdictLine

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

    def __init__(self, window: TimeWindow, renderer: ChartRenderer, state: UiState, options: UiOptions) -> None:
        super().__init__()
        scenario_keys = hints.scenario_keys_text(options.keymap)
        self._unsupported: tuple[str, ...] = ()
        self._read_only = state.watch_summary is not None
        self.header = Header(id="header")
        self.cards = NodeCards(id="cards")
        self.timeline = ClusterTimeline(window, renderer, show_writes=not self._read_only, id="timeline")
        self.members = MembersPane(id="members")
        self.threshold_row = ThresholdRow(id="thresholds")
        self._ping = HealthPlot()
        self.throughput = ThroughputPlot()
        self.latency = LatencyPlot(self._ping)
        self.heartbeats = HeartbeatPlot()
        if not (state.is_replay or state.command):
            self.throughput.placeholders = menus(state, scenario_keys)
        self.latency.percentiles_key = shown_key("percentiles", state.keymap)
        self._stream_plots = stream_plots()
        self._usage_plots = usage_plots()
        self._has_node_usage = False
        self._has_watchers_and_leases = (False, False)
        self._health_plots = tuple(map(HealthMetricPlot, HEALTH_METRICS))
        self._reported_health_plots: tuple[HealthMetricPlot, ...] = ()
        self.table = ScenarioTable(id="table")
        self.log_pane = EventLogPane(id="log")
        self.running_row = RunningRow(scenario_keys, id="running")
        self.last_event = LastEvent(id="last-event")
        self.offline = offline.OfflinePanel(id="offline")
        """The panel that is shown while the program has no cluster to use."""
        self.key_bar = KeyBar(id="keys")
        self.histogram = LiveHistogram(renderer, empty_text="no request yet", id="histogram")
        self.verdict = VerdictLine(id="verdict-line")
        self._table_and_log = Container(self.table, self.histogram, self.log_pane, id="bottom")
        self._picture = Container(self.timeline, self.verdict, self.threshold_row, id="picture")
        self._body = Container(self._picture, self._table_and_log, id="body")
        self.plan: LayoutPlan | None = None
        self._contents = Contents(0, thresholds=bool(options.thresholds), read_only=self._read_only)
        self.timeline.lanes.expects_reads = options.checks_reads and not self._read_only
        self.timeline.lanes.reads_borrow_lane = True
        self._table_rows = 0
        self._borrows_threshold_row = False
        self._is_offline = False
        self._chosen_page: tuple[TimePlot, ...] | None = None
        """The page of graphs that the user chose; None for the first page."""
        self._layout_inputs: object = None

    def compose(self) -> ComposeResult:
        yield self.header
        yield self.cards
        yield self.members
        yield self._body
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
    def _plots(self) -> tuple[TimePlot, ...]:
        """All graphs that have something to show, the most important first."""
        usage = self._usage_plots if self._has_node_usage else ()
        others = (*([self.heartbeats] if self._contents.node_metrics else []), *usage)
        if self._read_only:
            reported = self._reported_health_plots
            first = [plot for plot in reported if plot.metric.precedes_ping]
            return (*first, self._ping, *(plot for plot in reported if plot not in first), *others)
        return (self.throughput, *self._active_stream_plots, self.latency, *others)

    @property
    def _active_stream_plots(self) -> tuple[TimePlot, ...]:
        return tuple(compress(self._stream_plots, self._has_watchers_and_leases))

    @property
    def _graph_pages(self) -> tuple[tuple[TimePlot, ...], ...]:
        """The groups of graphs that the user cycles through; the throughput is in each if there is room for two. An
        empty group stands for the scenario table."""
        count = max(self.plan.graph_count if self.plan is not None else 0, 1)
        plots = self._plots
        count = min(count, len(plots) - len(self._active_stream_plots))  # a run adds pages, but no pane
        pinned = plots[:1] if count > 1 and not self._read_only else ()
        size = count - len(pinned)
        pages = [(*pinned, *plots[first : first + size]) for first in range(len(pinned), len(plots), size)]
        return (*pages, ()) if self.table_is_a_page else tuple(pages)

    @property
    def _current_page(self) -> tuple[TimePlot, ...]:
        """The graphs to show: the group that contains the last graph of the user's chosen group, else the first."""
        pages = self._graph_pages
        wanted = self._chosen_page
        if wanted is None:
            return pages[0]
        return next((page for page in pages if (wanted[-1] in page if wanted else not page)), pages[0])

    @property
    def table_is_a_page(self) -> bool:
        """Whether the scenario table can take the graphs' place: it is hidden, or too low for its rows."""
        plan = self.plan
        if plan is None or not plan.graph_count or plan.side_column or self._read_only:
            return False
        return not plan.table or self._table_rows > plan.visible_scenarios

    @property
    def node_pane(self) -> NodeSelector:
        return self.members if self._contents.members else self.cards

    @property
    def selected_node(self) -> str | None:
        return self.node_pane.selected_node

    def selected_row(self, state: UiState) -> Row | None:
        if self.table.display and self._body.display:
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
        self.latency.all_percentiles ^= True
        self.timeline.reset_scales()
        self._chosen_page = (self.latency,)
        self.update_layout(force=True)

    def update_layout(self, width: int | None = None, height: int | None = None, *, force: bool = False) -> None:
        size = self.app.size
        wanted = plan_layout(width or size.width, height or size.height, self._contents)
        if self._borrows_threshold_row:
            wanted = with_borrowed_threshold_row(wanted)
        if wanted == self.plan and not force:
            return
        self.plan = wanted
        with self.app.batch_update():
            self._apply_plan(wanted if self._current_page else with_table(wanted))
        self.post_message(self.LayoutChanged())

    def _apply_plan(self, layout: LayoutPlan) -> None:
        rows = {
            self.cards: 0 if self._contents.members else layout.cards,
            self.members: layout.cards if self._contents.members else 0,
            self.timeline: layout.timeline + layout.graphs,
            self.verdict: layout.verdict,
            self.threshold_row: layout.thresholds,
            self.table: layout.table,
            self.histogram: layout.histogram,
            self.log_pane: layout.log,
            self._table_and_log: layout.table_and_log_rows,
            self.running_row: layout.running_row,
            self.last_event: layout.last_event,
        }
        rows[self._picture] = rows[self.timeline] + layout.verdict + layout.thresholds
        rows[self._body] = rows[self._picture] + (0 if layout.side_column else layout.table_and_log_rows)
        if self._is_offline:
            rows = dict.fromkeys(rows, 0)
        for pane, height in {**rows, self.header: layout.header, self.key_bar: layout.key_bar}.items():
            pane.display = height > 0
            pane.styles.height = height
        self.offline.display = self._is_offline
        self.cards.styles.grid_size_columns = layout.card_columns
        self.cards.styles.grid_rows = f"{layout.card_lines}" if layout.card_lines else None
        self.timeline.set_class(layout.framed, "framed")
        self.timeline.plots = self._current_page if layout.graph_count else ()
        self.timeline.lanes.terms = layout.term_lane
        self.timeline.lanes.reads = layout.graph_count > 0
        self._body.set_class(layout.side_column > 0, "beside")
        self._table_and_log.set_class(layout.table_width > 0, "beside")
        self._table_and_log.styles.width = layout.side_column or "1fr"
        self.table.styles.width = layout.table_width or "1fr"
        self.running_row.lists_scenarios = self.throughput not in self.timeline.plots
        self._place_toasts(layout)

    def _place_toasts(self, layout: LayoutPlan) -> None:
        """Let toasts cover old data on the left of the graphs, but neither the present nor the log."""
        self.set_class(self._body.display, "notes-left")
        under = layout.key_bar + layout.last_event + layout.running_row + layout.verdict + layout.thresholds
        under += 0 if layout.side_column else layout.table_and_log_rows
        under += max(self.app.size.height - layout.rows, 0)  # rows that are too few for a graph
        for rack in self.query("ToastRack"):
            rack.styles.margin = (0, 0, layout.key_bar if self._is_offline else under, 0)

    def show(self, frame: Frame, live: Frame, key_hints: tuple[KeyHint, ...]) -> None:
        """Update the text panes from ``frame``, which may be frozen. The header and offline panel show ``live``."""
        self._update_contents(frame, live)
        assert self.plan is not None
        self.header.show(live)
        self.key_bar.show(key_hints)
        if self.cards.display:
            self.cards.show(frame, live.history.nodes, self.plan.card_style)
        lines = (self.verdict, self.threshold_row, self.running_row, self.last_event)
        for pane in (self.members, self.table, self.log_pane, *lines):
            if pane.display:
                pane.show(frame)
        if self.offline.display:
            offered = (hint for hint in key_hints if hint.action in _OFFLINE_ACTIONS)
            self.offline.keys_and_labels = tuple((hint.key, hint.label) for hint in offered)
            self.offline.show(live)

    def _update_contents(self, frame: Frame, live: Frame) -> None:
        """Find out what there is to show, and arrange the panes anew if that has changed."""
        state = frame.state
        history = live.history
        members = self._contents.members
        if self._read_only and (health := state.health) is not None:
            members = len(health.members)
            known = self._reported_health_plots
            self._reported_health_plots = tuple(
                plot for plot in self._health_plots if plot in known or plot.metric.is_reported(health)
            )
        if state.unsupported != self._unsupported and not (state.is_replay or state.command):
            self._unsupported = state.unsupported
            keys = self.running_row.scenario_keys = hints.scenario_keys_text(state.keymap, self._unsupported)
            self.throughput.placeholders = menus(state, keys)
        if (streams := frame.history.has_watchers_and_leases) != self._has_watchers_and_leases:
            self._has_watchers_and_leases = streams
            self._chosen_page = None  # show their graph without a key press
        self._is_offline = offline.is_offline(state)
        self._has_node_usage = history.inside_nodes.has_readings
        self.timeline.lanes.expects_reads |= state.is_replay and history.reads.has_reads
        self._table_rows = len(state.shown_rows)
        self._contents = Contents(
            nodes=len(history.nodes),
            name_width=max(map(cell_len, state.names.values()), default=0),
            reads_lane=self.timeline.lanes.expects_reads,
            node_metrics=history.metrics.has_metrics,
            thresholds=self._contents.thresholds or (state.is_replay and bool(state.thresholds)),
            read_only=self._read_only,
            members=members,
        )
        self._borrows_threshold_row = bool(state.thresholds) or state.searching_capacity
        inputs = self._contents, self._is_offline, self._plots, self.table_is_a_page, self._borrows_threshold_row
        if inputs != self._layout_inputs:
            self._layout_inputs = inputs
            self.update_layout(force=True)

    def show_timeline(self, frame: Frame, axis: TimeAxis) -> None:
        if self.timeline.display:
            self.timeline.show(axis, frame.history)

    def show_histogram(self, frame: Frame) -> None:
        if self.histogram.display:
            self.histogram.show_latest_run(frame.state)
