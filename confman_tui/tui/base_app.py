"""The base of the app: holds the state and draws it. Actions and event handling build on it.

Events change two things: the `UiState` (the present, for the text panes) and the `History` (the past, for the graphs).
`BaseApp.draw` wraps both in a `Frame`, and hands that to the screen that is visible. While the user has frozen the
view, the panes get `frozen_frame`, an earlier copy, and the live state goes on being updated.
"""

import asyncio
import os
from collections.abc import Callable
from dataclasses import replace
from enum import Flag, auto
from pathlib import Path
from typing import ClassVar

from textual.notifications import SeverityLevel
from textual.screen import Screen
from textual.types import CSSPathType

from confman_tui.results.timeline.watch_summary import WatchSummary
from confman_tui.session.commands import SessionCommands
from confman_tui.session.events import Level, NoticeGiven
from confman_tui.settings.scenarios import CATALOGUE
from confman_tui.tui.charts.axis import TimeAxis, TimeWindow
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.election.screen import ElectionScreen
from confman_tui.tui.guards.app import GuardedApp
from confman_tui.tui.keys.availability import KeyContext, why_unavailable
from confman_tui.tui.keys.hints import KeyHint, available_key_hints
from confman_tui.tui.keys.keymap import check_keymap, leaving_keys_to
from confman_tui.tui.keys.places import with_fixed_places
from confman_tui.tui.keys.table import RUN_ACTION_PREFIX, KeyTable, with_own_scenarios
from confman_tui.tui.lag import LagMeter
from confman_tui.tui.mailbox import Mailbox
from confman_tui.tui.nodes.screen import NodeScreen
from confman_tui.tui.screens.dashboard import Dashboard
from confman_tui.tui.screens.dialog import Dialog
from confman_tui.tui.start_options import UiOptions
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.ui_state import UiState, initial_state
from confman_tui.tui.terminal import capabilities
from confman_tui.tui.text import clean
from confman_tui.tui.textual_hacks import write_only_changes
from confman_tui.tui.time_series.store import History
from confman_tui.tui.widgets.search_field import SearchField

MIN_REDRAW_GAP_S = 0.05
GRAPH_WAIT_S = 0.1
"""Longest delay of the text panes' redraw after a new sample, so that they update together with the graphs."""

STYLESHEET_DIR = Path(__file__).parent / "styles"


class Panes(Flag):
    """The parts of the dashboard that a redraw covers. `TIMELINE` has the nodes' lanes and the graphs over time."""

    TEXT = auto()
    TIMELINE = auto()
    HISTOGRAM = auto()
    CHARTS = TIMELINE | HISTOGRAM
    ALL = TEXT | TIMELINE | HISTOGRAM


class BaseApp(GuardedApp):
    """Holds the UI state, the chart history and the dashboard showing both. Raises `UsageError` for a bad keymap."""

    TITLE = "confman-tui"
    CSS_PATH: ClassVar[CSSPathType | None] = [STYLESHEET_DIR / "dashboard.tcss", STYLESHEET_DIR / "dialogs.tcss"]
    ALLOW_SELECT = False

    def __init__(self, session: SessionCommands, options: UiOptions, *, lag: LagMeter | None = None) -> None:
        checked_keymap = check_keymap(options.keymap)
        options = replace(options, keymap=leaving_keys_to(options.own_scenarios, checked_keymap))
        capabilities.drop_misleading_variables(os.environ)
        super().__init__()
        self.session = session
        self.options = options
        self.traceback_folder = options.output_dir
        self.key_table = self.initial_key_table()
        self.state = self.initial_state()
        self.css_path += [feature.stylesheet for feature in self.state.features.values() if feature.stylesheet]
        self.history = History()
        self.window = TimeWindow(span=60.0)
        self.mailbox = Mailbox(self.post_message, options.clock)
        """Passes events from the session's thread to the TUI's thread."""
        self.renderer = ChartRenderer(
            on_notice=lambda text: self.mailbox.put(NoticeGiven(Level.INFO, text, options.clock()))
        )
        self.dashboard = Dashboard(self.window, self.renderer, self.state, options)
        self.frozen_frame: Frame | None = None
        self.quit_started_at: float | None = None
        self._lag = lag or LagMeter()
        self._text_drawn_at = 0.0
        self._draw_scheduled = False
        self.set_keymap(options.keymap)
        write_only_changes()
        if options.theme in self.available_themes:
            self.theme = options.theme

    def get_default_screen(self) -> Screen[None]:
        return self.dashboard

    def initial_key_table(self) -> KeyTable:
        return with_own_scenarios(self.options.own_scenarios, self.options.keymap)

    def initial_state(self) -> UiState:
        scenarios = (*self.options.own_scenarios, *CATALOGUE)
        catalogue = [
            replace(scenario, key=self.shown_key(f"{RUN_ACTION_PREFIX}{scenario.name}")) for scenario in scenarios
        ]
        if self.options.workload is not None:
            # first, so that it is selected, and visible in a table that scrolls
            catalogue.insert(0, replace(self.options.workload, key=self.shown_key("workload")))
        state = initial_state(catalogue)
        if self.options.first_phase is not None:
            state.phase = self.options.first_phase
            state.phase_since = self.options.clock()
        state.keymap = self.options.keymap
        state.launches = self.options.launches
        state.takes_endpoints = self.options.cluster_settings is not None
        state.verbose = self.options.verbose
        state.command = self.options.command
        state.watch_summary = WatchSummary() if self.options.read_only else None
        for feature in state.features.values():
            feature.prepare(self)
        return state

    @property
    def is_verbose(self) -> bool:
        return self.options.verbose

    @property
    def election_view(self) -> ElectionScreen | None:
        """The election view while it is open, even below a dialog."""
        return next((screen for screen in self.screen_stack if isinstance(screen, ElectionScreen)), None)

    @property
    def node_view(self) -> NodeScreen | None:
        """The node view while it is open, even below a dialog."""
        return next((screen for screen in self.screen_stack if isinstance(screen, NodeScreen)), None)

    @property
    def selected_node(self) -> str | None:
        """The node that keys act on. The election view hides the selection, so it has none."""
        if self.election_view is not None:
            return None
        node_view = self.node_view
        return self.dashboard.selected_node if node_view is None else node_view.node

    def shown_key(self, action: str) -> str:
        """Return an action's key as it is displayed; empty if this app lacks the action."""
        return self.key_table.shown_key(action, self.options.keymap)

    def key_hints(self) -> tuple[KeyHint, ...]:
        return available_key_hints(self.key_context(), self.options.keymap, self.key_table, self.why_unavailable_in)

    def why_unavailable(self, action: str) -> str | None:
        """Return why the action with this ID is not possible now, or None if it is."""
        return self.why_unavailable_in(action, self.key_context())

    def why_unavailable_in(self, action: str, context: KeyContext) -> str | None:
        return why_unavailable(action, context)

    def ask[Result](self, dialog: Dialog[Result], on_answer: Callable[[Result], object]) -> None:
        """Open a form or a list of choices, and call ``on_answer`` unless the user cancels it."""
        self.push_screen(dialog, lambda answer: None if answer is None else on_answer(answer))

    def toast(self, text: str, severity: SeverityLevel = "information") -> None:
        self.notify(clean(text, 300), severity=severity, timeout=5, markup=False)

    def copy(self, text: str, label: str) -> None:
        """Copy ``text`` to the clipboard, and report the outcome in a toast, where ``label`` describes the text."""
        is_in_tmux_buffer = capabilities.copy_via_tmux(text)
        if capabilities.copy_via_pbcopy(text) or is_in_tmux_buffer:
            self.toast(f"Copied: {label}")
        elif capabilities.has_no_clipboard():
            self.toast("This terminal has no clipboard for programs.", "warning")
        else:
            self.copy_to_clipboard(text)
            self.toast(f"Sent to the terminal's clipboard: {label}")

    async def action_simulate_key(self, key: str) -> None:
        """Press a key that was clicked in a border. A search field would take it as text."""
        if isinstance(self.focused, SearchField):
            await self.focused.action_submit()
        self.simulate_key(key)

    def action_repaint(self) -> None:
        """Repaint the whole terminal, after another program has written over it."""
        self.refresh(layout=True)

    def key_context(self) -> KeyContext:
        dashboard = self.dashboard
        return KeyContext(
            self.state,
            frozen=self.frozen_frame is not None,
            has_hidden_graph=dashboard.has_hidden_graph,
            table_is_a_page=dashboard.table_is_a_page,
            graphs_shown=dashboard.graphs_shown,
            log_shown=dashboard.plan is None or dashboard.log_pane.display,
            live=self.window.live,
            quitting=self.quit_started_at is not None,
            event_selected=dashboard.log_pane.opens_selection,
            menu_shown=dashboard.menu.shows_all_entries,
            selected_node=self.selected_node,
            focused_pane=dashboard.focused_pane,
            next_pane=dashboard.adjacent_pane(1),
            is_maximised=dashboard.maximised is not None,
            selected_row=dashboard.selected_row(self.state),
        )

    def current_frame(self) -> Frame:
        """Return what the panes are drawn from: the live state, even while the view is frozen at `frozen_frame`."""
        events_since_freeze = None
        if self.frozen_frame is not None:
            events_since_freeze = self.state.event_count - self.frozen_frame.state.event_count
        now = self.options.clock()
        return Frame(self.state, self.history, now, events_since_freeze, self._lag.worst(), self.quit_started_at)

    def draw_soon(self) -> None:
        """Draw all panes now, or as soon as `MIN_REDRAW_GAP_S` has passed since the text panes were last drawn."""
        since_drawn_s = self.event_loop_time() - self._text_drawn_at
        if since_drawn_s >= MIN_REDRAW_GAP_S:
            self.draw(Panes.ALL)
        elif not self._draw_scheduled:
            self._draw_scheduled = True
            self.set_timer(MIN_REDRAW_GAP_S - since_drawn_s, lambda: self.draw(Panes.ALL))

    def draw(self, panes: Panes = Panes.TEXT) -> None:
        """Draw these panes, even below a dialog, so that the cluster's state stays current. The election view and the
        node view cover the whole dashboard, so an open one is drawn in its place."""
        if Panes.TEXT in panes:
            self._draw_scheduled = False
        if not (self.is_running and self.dashboard.is_attached):
            return
        election_view = self.election_view
        if election_view is not None:
            self._draw_election_view(election_view, panes)
            return

        live = self.current_frame()
        shown = self.frozen_frame or live
        selected = self.dashboard.selection.update(shown.state)
        if selected is not None:
            shown = replace(shown, selected=selected)
        self.window.data_start = shown.history.earliest_time
        axis = self.window.axis(shown.now)

        node_view = self.node_view
        if node_view is not None:
            self._draw_node_view(node_view, panes, shown, live)
        else:
            self._draw_dashboard(panes, shown, live, axis)

    def _draw_election_view(self, view: ElectionScreen, panes: Panes) -> None:
        if Panes.TEXT in panes and view.is_mounted:
            self._text_drawn_at = self.event_loop_time()
            with self.batch_update():
                view.update_content()

    def _draw_node_view(self, view: NodeScreen, panes: Panes, shown: Frame, live: Frame) -> None:
        if Panes.TEXT in panes:
            self._text_drawn_at = self.event_loop_time()
            self.dashboard.list_nodes(shown, live)
            view.show(shown, live)
        if Panes.TIMELINE in panes:
            view.show_timeline(shown)

    def _draw_dashboard(self, panes: Panes, shown: Frame, live: Frame, axis: TimeAxis) -> None:
        with self.batch_update():
            if Panes.TEXT in panes:
                self._text_drawn_at = self.event_loop_time()
                context = self.key_context()
                hints = with_fixed_places(self.key_hints(), context, self.options.keymap, self.why_unavailable_in)
                self.dashboard.show(shown, live, hints)
            if Panes.TIMELINE in panes:
                self.dashboard.show_timeline(shown, axis)
            if Panes.HISTOGRAM in panes:
                self.dashboard.show_histogram(shown)

    @staticmethod
    def event_loop_time() -> float:
        return asyncio.get_running_loop().time()
