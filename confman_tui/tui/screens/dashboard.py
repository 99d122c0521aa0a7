"""The main screen: composes and arranges the panes, and passes each `Frame` (the state to draw) to the visible ones.

All panes always exist, and the layout only sets their heights; a pane with no rows is hidden. That takes three steps:

1. `_update_contents` sums up what there is to show, such as the number of nodes, as `Contents`.
2. `update_layout` has `tui.layout` turn that and the terminal's size into a `LayoutPlan`: the rows of each pane.
3. `_apply_plan` gives the widgets those sizes.

The graphs that don't fit at once are divided into *pages*, which a key turns. On a small screen, the scenario table (or
the menu, before the first run) is one more page, which takes the graphs' place.
"""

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
    with_last_results,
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
        """Whether the thresholds need their row for now, although the session was started without any."""
        self._is_searching = False
        """Whether a capacity search is running, which has a graph of its own."""
        self._hides_search_graph = False
        """Whether the user has turned from the graph of a capacity search to the others."""
        self._is_offline = False
        self._results_to_show = 0
        self._is_before_first_run = False
        self._layout_inputs: object = None
        """What the layout was last computed from, other than the terminal's size."""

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
        if plan is None or not plan.graph_count or plan.side_column:
            return False
        if self._read_only or self.maximised or self._is_before_first_run:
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
        if self._read_only or (self._is_before_first_run and not self._table_rows):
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
        latency.all_percentiles = not latency.all_percentiles
        self.timeline.reset_scales()
        self.graphs.chosen = (latency,)
        self._hides_search_graph = self._is_searching
        self.update_layout(force=True)

    def update_layout(self, width: int | None = None, height: int | None = None, *, force: bool = False) -> None:
        """Arrange the panes for this size, by default the terminal's. Only ``force`` applies an unchanged plan."""
        width = width or self.app.size.width
        height = height or self.app.size.height
        plan = plan_layout(width, height, self._contents)
        if self._borrows_threshold_row:
            plan = with_borrowed_threshold_row(plan)
        shows_search = self._shows_search_graph(plan)
        if self.maximised is not None:
            plan = with_maximised_pane(plan, self.maximised, width, height, self._contents)
        elif self._is_before_first_run:
            plan = before_first_run(plan)
        else:
            with_results = with_room_for_results(plan, self._results_to_show, height)
            # The table may take rows from the graphs, unless too few would remain for a capacity search's graph.
            if not shows_search or with_results.graphs >= SEARCH_GRAPH_ROWS:
                plan = with_results
        if plan == self.plan and not force:
            return
        self.plan = plan
        self.graphs.graphs_per_page = max(plan.graph_count, 1)
        self.graphs.has_table_page = self.table_is_a_page
        with self.app.batch_update():
            self._apply_plan(self._for_present_page(plan, shows_search=shows_search))
        self.post_message(self.LayoutChanged())

    def _for_present_page(self, plan: LayoutPlan, *, shows_search: bool) -> LayoutPlan:
        """Give the graphs' rows to what the present page shows: the menu, the table, or a capacity search's graph."""
        if self._is_before_first_run and self.maximised is None:
            return with_last_results(plan if self.graphs.current else with_menu(plan), self._table_rows)
        if not self.graphs.current:  # the page without graphs
            return with_menu(plan) if self._is_before_first_run else with_table(plan)
        if shows_search:
            return with_search_graph(plan)
        return plan

    def _shows_search_graph(self, plan: LayoutPlan) -> bool:
        is_wanted = self._is_searching and not self._hides_search_graph and self.maximised is None
        return is_wanted and plan.graphs > READABLE_GRAPH_ROWS

    def _rows_by_pane(self, layout: LayoutPlan) -> dict[Widget, int]:
        """Return the height of each pane and container. Without a cluster, only header and key bar have one."""
        rows: dict[Widget, int] = {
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
        rows[self._body] = rows[self._picture]
        if not layout.side_column:  # the table and the log are below the picture, not beside it
            rows[self._body] += layout.table_and_log_rows
        if self._is_offline:
            rows = dict.fromkeys(rows, 0)
        rows[self.header] = layout.header
        rows[self.key_bar] = layout.key_bar
        return rows

    def _apply_plan(self, layout: LayoutPlan) -> None:
        for pane, height in self._rows_by_pane(layout).items():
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
        rows_below = layout.key_bar
        if not self._is_offline:
            rows_below += layout.last_event + layout.running_row + layout.verdict + layout.thresholds
            if layout.graphs:
                rows_below += layout.search_graph
            if not layout.side_column:
                rows_below += layout.table_and_log_rows
            rows_below += max(self.app.size.height - layout.rows, 0)  # left over, because they are too few for a graph
        for rack in self.query("ToastRack"):
            rack.styles.margin = (0, 0, rows_below, 0)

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
        self.table.show(frame)
        one_line_panes = (self.verdict, self.threshold_row, self.running_row, self.last_event)
        for pane in (self.members, self.menu, self.log_pane, *one_line_panes):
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
        member_count = self._contents.members
        if self._read_only and state.health is not None:  # read-only monitoring lists the members in place of the cards
            member_count = len(state.health.members)
        if self._is_before_first_run != live.is_before_first_run:
            self._is_before_first_run = live.is_before_first_run
            self.graphs.has_menu_page = live.is_before_first_run
            self.graphs.chosen = None
        self.graphs.find_data(frame, live)
        self._is_offline = offline.is_offline(state)
        if self._is_offline:
            self.maximised = None
        if state.is_replay and history.reads.has_reads:
            self._lanes.expects_reads = True
        self._table_rows = state.table_row_count
        self._results_to_show = _results_to_show(state)
        # A "runner" (a bug hunt or an A/B experiment) starts a new cluster for each step. The panes must not move
        # meanwhile, so what is not known yet is taken from the earlier step.
        earlier = self._contents if state.is_step_of_runner else Contents(0)
        self._contents = Contents(
            nodes=len(history.nodes) or earlier.nodes,
            step_line=state.is_step_of_runner,
            name_width=max(map(cell_len, state.names.by_url.values()), default=earlier.name_width),
            reads_lane=self._lanes.expects_reads,
            node_metrics=history.metrics.has_metrics or earlier.node_metrics,
            thresholds=self._contents.thresholds or (state.is_replay and bool(state.thresholds)),
            read_only=self._read_only,
            members=member_count,
        )
        if self._is_searching != state.is_searching:
            self._is_searching = state.is_searching
            self._hides_search_graph = False
            self.graphs.chosen = None
        self._borrows_threshold_row = bool(state.thresholds) or state.is_searching
        inputs = (
            self._contents,
            self._is_offline,
            self._is_before_first_run,
            self.graphs.plots,
            self._results_to_show,
            self._table_rows if self._is_before_first_run else 0,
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
    fitted_span = window.fitted_run[1:]  # (start, end)
    return row if row is not None and row.span == fitted_span else None


def _results_to_show(state: UiState) -> int:
    """Return how many rows of the table should be visible, even if the graphs get lower for them.

    That is none during a run, when the graphs matter most, and none for a single result, which fits in one line.
    """
    if state.steps is not None and not state.steps.has_ended:
        return LIVE_STEP_ROWS
    is_queued = any(row.status is RowStatus.QUEUED for row in state.rows.values())
    if state.busy or is_queued or state.table_row_count < 2:
        return 0
    return min(state.table_row_count, RESULT_ROWS)
