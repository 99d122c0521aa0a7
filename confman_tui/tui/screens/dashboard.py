"""The main screen: composes and arranges the panes, and passes each `Frame` (the state to draw) to the visible ones."""

from __future__ import annotations

from typing import ClassVar

from rich.cells import cell_len
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container
from textual.events import Resize
from textual.message import Message
from textual.widget import Widget

from confman_tui.tui.charts.axis import TimeAxis, TimeWindow
from confman_tui.tui.charts.lanes import Lanes
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.keys import hints
from confman_tui.tui.keys.hints import KeyHint
from confman_tui.tui.layout import (
    LIVE_STEP_ROWS,
    READABLE_GRAPH_ROWS,
    RESULT_ROWS,
    SEARCH_GRAPH_ROWS,
    Contents,
    LayoutPlan,
    Pane,
    before_first_run,
    plan_layout,
    with_borrowed_threshold_row,
    with_maximised_pane,
    with_menu,
    with_room_for_results,
    with_search_graph,
    with_table,
)
from confman_tui.tui.pane_focus import ScreenWithPanes
from confman_tui.tui.start_options import UiOptions
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row, RowStatus, row_of_result
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.table.selection import TableEntry, TableSelection
from confman_tui.tui.widgets import offline
from confman_tui.tui.widgets.cards import NodeCards
from confman_tui.tui.widgets.graphs.graph import LiveHistogram, LiveSearchGraph
from confman_tui.tui.widgets.graphs.pages import GraphPages
from confman_tui.tui.widgets.graphs.timeline import ClusterTimeline
from confman_tui.tui.widgets.header import Header
from confman_tui.tui.widgets.keybar import KeyBar
from confman_tui.tui.widgets.log_pane import EventLogPane, LastEvent
from confman_tui.tui.widgets.members_pane import MembersPane
from confman_tui.tui.widgets.node_selector import NodeSelector, node_of
from confman_tui.tui.widgets.running_row import RunningRow
from confman_tui.tui.widgets.scenario_menu import ScenarioMenu
from confman_tui.tui.widgets.scenario_table import ScenarioTable
from confman_tui.tui.widgets.threshold_row import ThresholdRow
from confman_tui.tui.widgets.verdict_line import VerdictLine

_OFFLINE_ACTIONS = ("details", "demo", "retry", "stop", "quit")


class Dashboard(ScreenWithPanes):
    """The main screen: header, node cards, timeline, graphs, scenario table, event log and key bar."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "move(-1)", "Row up", show=False),
        Binding("down", "move(1)", "Row down", show=False),
    ]

    class LayoutChanged(Message):
        """Posted when the layout or the focus changed or a dialog closed, so that the app redraws all panes."""

    def __init__(self, window: TimeWindow, renderer: ChartRenderer, state: UiState, options: UiOptions) -> None:
        super().__init__()
        self._read_only = state.watch_summary is not None
        self.header = Header(id="header")
        self.cards = NodeCards(id="cards")
        expects_reads = options.checks_reads and not self._read_only
        self._lanes = Lanes(writes=not self._read_only, expects_reads=expects_reads, reads_borrow_lane=True)
        self.timeline = ClusterTimeline(window, renderer, lanes=self._lanes, id="timeline")
        self.members = MembersPane(id="members")
        self.threshold_row = ThresholdRow(id="thresholds")
        self.graphs = GraphPages(read_only=self._read_only)
        self.menu = ScenarioMenu(id="menu")
        self._window = window
        self.selection = TableSelection(window)
        self.table = ScenarioTable(self.selection, id="table")
        self.log_pane = EventLogPane(id="log")
        self.running_row = RunningRow(id="running")
        self.last_event = LastEvent(id="last-event")
        self.offline = offline.OfflinePanel(id="offline")
        """The panel that is shown while the program has no cluster to use."""
        self.key_bar = KeyBar(id="keys")
        self.histogram = LiveHistogram(renderer, empty_text="no request yet", id="histogram")
        self.search_graph = LiveSearchGraph(renderer, empty_text="no trial yet", id="search")
        self.verdict = VerdictLine(id="verdict-line")
        self._table_and_log = Container(self.table, self.histogram, self.log_pane, id="bottom")
        self._picture = Container(
            self.timeline, self.search_graph, self.verdict, self.threshold_row, self.menu, id="picture"
        )
        self._body = Container(self._picture, self._table_and_log, id="body")
        self.plan: LayoutPlan | None = None
        self._contents = Contents(0, thresholds=bool(options.thresholds), read_only=self._read_only)
        self._table_rows = 0
        self._borrows_threshold_row = False
        self._is_searching = False
        self._hides_search_graph = False
        """Whether the user has turned from the graph of a capacity search to the others."""
        self._is_offline = False
        self._results_to_show = 0
        self._is_before_first_run = False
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
        self.watch(self, "focused", self._ask_for_redraw, init=False)
        self.update_layout(force=True)

    def on_resize(self, event: Resize) -> None:
        self.update_layout(event.size.width, event.size.height)

    def on_screen_resume(self) -> None:
        self._ask_for_redraw()

    def _ask_for_redraw(self) -> None:
        if self.plan is not None:
            self.post_message(self.LayoutChanged())

    @property
    def has_hidden_graph(self) -> bool:
        """Whether graphs are shown and `switch_graph` has another page to switch to."""
        return self.graphs_shown and (len(self.graphs.pages) > 1 or self._is_searching)

    @property
    def graphs_shown(self) -> bool:
        return self.plan is not None and self.plan.graph_count > 0 and not self._is_offline

    @property
    def table_is_a_page(self) -> bool:
        """Whether the scenario table can take the graphs' place: it is hidden, or too low for its rows."""
        plan = self.plan
        if plan is None or not plan.graph_count or plan.side_column or self._read_only or self.maximised:
            return False
        if self._is_before_first_run:
            return False
        return not plan.table or self._table_rows > plan.visible_scenarios

    @property
    def node_pane(self) -> NodeSelector:
        return self.members if self._contents.members else self.cards

    @property
    def selected_node(self) -> str | None:
        return self.node_pane.selected_node

    def selected_row(self, state: UiState) -> TableEntry | None:
        return None if self._is_offline else self.selection.at_cursor(state)

    @property
    def panes(self) -> dict[Pane, Widget]:
        if self._is_offline:
            return {}
        panes = {
            Pane.NODES: self.node_pane,
            Pane.TIMELINE: self.timeline,
            Pane.TABLE: self.table,
            Pane.EVENTS: self.log_pane,
        }
        if self._read_only or self._is_before_first_run:
            del panes[Pane.TABLE]
        return panes

    def switch_graph(self) -> None:
        if self.search_graph.display:
            self._hides_search_graph = True
        else:
            self.graphs.turn()
            self._hides_search_graph = self._is_searching and self.graphs.current != self.graphs.pages[0]
        self.update_layout(force=True)

    def action_move(self, rows: int) -> None:
        if not self._is_offline:
            self.table.action_move(rows)

    def toggle_percentiles(self) -> None:
        latency = self.graphs.latency
        latency.all_percentiles ^= True
        self.timeline.reset_scales()
        self.graphs.chosen = (latency,)
        self._hides_search_graph = self._is_searching
        self.update_layout(force=True)

    def update_layout(self, width: int | None = None, height: int | None = None, *, force: bool = False) -> None:
        width = width or self.app.size.width
        height = height or self.app.size.height
        wanted = plan_layout(width, height, self._contents)
        if self._borrows_threshold_row:
            wanted = with_borrowed_threshold_row(wanted)
        shows_search = self._shows_search_graph(wanted)
        if self._is_before_first_run and self.maximised is None:
            wanted = before_first_run(wanted)
        elif self.maximised is None:
            with_results = with_room_for_results(wanted, self._results_to_show, height)
            if not shows_search or with_results.graphs >= SEARCH_GRAPH_ROWS:
                wanted = with_results
        else:
            wanted = with_maximised_pane(wanted, self.maximised, width, height, self._contents)
        if wanted == self.plan and not force:
            return
        self.plan = wanted
        self.graphs.graphs_per_page = max(wanted.graph_count, 1)
        self.graphs.has_table_page = self.table_is_a_page
        without_graphs = with_menu if self._is_before_first_run else with_table
        if not self.graphs.current:
            wanted = without_graphs(wanted)
        elif shows_search:
            wanted = with_search_graph(wanted)
        with self.app.batch_update():
            self._apply_plan(wanted)
        self.post_message(self.LayoutChanged())

    def _shows_search_graph(self, plan: LayoutPlan) -> bool:
        is_wanted = self._is_searching and not self._hides_search_graph and self.maximised is None
        return is_wanted and plan.graphs > READABLE_GRAPH_ROWS

    def _apply_plan(self, layout: LayoutPlan) -> None:
        rows = {
            self.cards: 0 if self._contents.members else layout.cards,
            self.members: layout.cards if self._contents.members else 0,
            self.timeline: layout.timeline + layout.graphs,
            self.search_graph: layout.search_graph,
            self.verdict: layout.verdict,
            self.threshold_row: layout.thresholds,
            self.menu: layout.menu,
            self.table: layout.table,
            self.histogram: layout.histogram,
            self.log_pane: layout.log,
            self._table_and_log: layout.table_and_log_rows,
            self.running_row: layout.running_row,
            self.last_event: layout.last_event,
        }
        rows[self._picture] = (
            rows[self.timeline] + layout.search_graph + layout.verdict + layout.thresholds + layout.menu
        )
        rows[self._body] = rows[self._picture] + (0 if layout.side_column else layout.table_and_log_rows)
        if self._is_offline:
            rows = dict.fromkeys(rows, 0)
        for pane, height in {**rows, self.header: layout.header, self.key_bar: layout.key_bar}.items():
            if pane is self.focused and not height:
                self.set_focus(None)  # or Textual would select something else
            pane.display = height > 0
            pane.styles.height = height
        self.offline.display = self._is_offline
        self.cards.styles.grid_size_columns = layout.card_columns
        self.cards.styles.grid_rows = f"{layout.card_lines}" if layout.card_lines else None
        self.timeline.set_class(layout.framed, "framed")
        self.timeline.plots = self.graphs.current if layout.graph_count else ()
        self._lanes.terms = layout.term_lane
        self._lanes.reads = layout.graph_count > 0
        self._body.set_class(layout.side_column > 0, "beside")
        self._table_and_log.set_class(layout.table_width > 0, "beside")
        self._table_and_log.styles.width = layout.side_column or "1fr"
        self.table.styles.width = layout.table_width or "1fr"
        self.log_pane.is_maximised = self.maximised is Pane.EVENTS
        self._place_toasts(layout)

    def _place_toasts(self, layout: LayoutPlan) -> None:
        """Let toasts cover old data on the left of the graphs, but neither the present nor the log."""
        self.set_class(self._body.display and not layout.menu, "notes-left")
        under = layout.key_bar + layout.last_event + layout.running_row + layout.verdict + layout.thresholds
        under += layout.search_graph if layout.graphs else 0
        under += 0 if layout.side_column else layout.table_and_log_rows
        under += max(self.app.size.height - layout.rows, 0)  # rows that are too few for a graph
        for rack in self.query("ToastRack"):
            rack.styles.margin = (0, 0, layout.key_bar if self._is_offline else under, 0)

    def show(self, frame: Frame, live: Frame, key_hints: tuple[KeyHint, ...]) -> None:
        """Update the text panes from ``frame``, which may be frozen. The header and offline panel show ``live``."""
        self._update_contents(frame, live)
        assert self.plan is not None
        self.list_nodes(frame, live)
        self.header.show(live)
        self.key_bar.show(key_hints)
        self.log_pane.offer_keys(hints.event_pane_keys(frame.state, self.focused_pane))
        if self.cards.display:
            self.cards.show(frame, self.plan.card_style)
        lines = (self.verdict, self.threshold_row, self.running_row, self.last_event)
        self.table.show(frame)
        for pane in (self.members, self.menu, self.log_pane, *lines):
            if pane.display:
                pane.show(frame)
        if self.offline.display:
            offered = (hint for hint in key_hints if hint.action in _OFFLINE_ACTIONS)
            self.offline.keys_and_labels = tuple((hint.key, hint.label) for hint in offered)
            self.offline.show(live)

    def list_nodes(self, frame: Frame, live: Frame) -> None:
        """Update the nodes that can be selected, even while their pane is hidden."""
        self.cards.list_nodes(live.history.nodes)
        if self._contents.members and frame.state.health is not None:
            self.members.list_nodes(tuple(map(node_of, frame.state.health.members)))

    def _update_contents(self, frame: Frame, live: Frame) -> None:
        """Find out what there is to show, and arrange the panes anew if that has changed."""
        state = frame.state
        history = live.history
        members = self._contents.members
        if self._read_only and (health := state.health) is not None:
            members = len(health.members)
        if self._is_before_first_run != live.is_before_first_run:
            self._is_before_first_run = self.graphs.has_menu_page = live.is_before_first_run
            self.graphs.chosen = None
        self.graphs.find_data(frame, live)
        self._is_offline = offline.is_offline(state)
        if self._is_offline:
            self.maximised = None
        self._lanes.expects_reads |= state.is_replay and history.reads.has_reads
        self._table_rows = state.table_row_count
        self._results_to_show = _results_to_show(state)
        # no pane moves while the cluster of the next trial or sample starts
        earlier = self._contents if state.is_step_of_runner else Contents(0)
        self._contents = Contents(
            nodes=len(history.nodes) or earlier.nodes,
            step_line=state.is_step_of_runner,
            name_width=max(map(cell_len, state.names.by_url.values()), default=earlier.name_width),
            reads_lane=self._lanes.expects_reads,
            node_metrics=history.metrics.has_metrics or earlier.node_metrics,
            thresholds=self._contents.thresholds or (state.is_replay and bool(state.thresholds)),
            read_only=self._read_only,
            members=members,
        )
        if self._is_searching != state.searching_capacity:
            self._is_searching = state.searching_capacity
            self._hides_search_graph = False
            self.graphs.chosen = None
        self._borrows_threshold_row = bool(state.thresholds) or state.searching_capacity
        inputs = (
            self._contents,
            self._is_offline,
            self._is_before_first_run,
            self.graphs.plots,
            self._results_to_show,
            self.table_is_a_page,
            self._borrows_threshold_row,
            self._is_searching,
        )
        if inputs != self._layout_inputs:
            self._layout_inputs = inputs
            self.update_layout(force=True)

    def show_timeline(self, frame: Frame, axis: TimeAxis) -> None:
        if self.timeline.display:
            own_history = None if frame.selected is None else frame.selected.history
            self.graphs.show_run(frame, _run_in_view(frame, self._window))
            self.timeline.show(axis, own_history or frame.history)
        if self.search_graph.display:
            self.search_graph.show_search(frame)

    def show_histogram(self, frame: Frame) -> None:
        if self.histogram.display:
            self.histogram.show_run(frame)


def _run_in_view(frame: Frame, window: TimeWindow) -> Row | None:
    """Return the run that the graphs show up to its present or its end, or None if they show another period."""
    if window.fitted_run is None:
        return None if window.is_scrolled else frame.state.running_row
    if frame.selected is not None:
        result = frame.selected_result
        return None if result is None else row_of_result(result)
    row = frame.state.last_ended_row
    return row if row is not None and row.span == window.fitted_run[1:] else None


def _results_to_show(state: UiState) -> int:
    """Return the table's rows that matter more than the graphs' height. During a run the graphs matter most, and a
    single result fits in one line."""
    if state.steps is not None and not state.steps.has_ended:
        return LIVE_STEP_ROWS
    is_queued = any(row.status is RowStatus.QUEUED for row in state.rows.values())
    if state.busy or is_queued or state.table_row_count < 2:
        return 0
    return min(state.table_row_count, RESULT_ROWS)
