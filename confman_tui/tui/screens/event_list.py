"""The dialog with all events, newest first and in full: replaces the log pane in small terminals."""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.events import Resize
from textual.widgets import Static

from confman_tui.tui.screens.dialog import Box, Dialog
from confman_tui.tui.state.event_log import Topic, next_topic
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.widgets.log_pane import entry_or_card_lines

MAX_EVENTS = 300
"""Showing more events would slow the TUI."""
MAX_INDENTED_ROWS = 8
"""An event that needs more rows than this is wrapped with almost no indent, to save rows."""


class EventsDialog(Dialog[None]):
    """Lists the events. ``filter_key`` is the keyboard key shown for cycling through the filters by topic."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("q,enter", "dismiss_dialog", "Close", show=False),
        Binding("l", "next_topic", "Filter", show=False, id="filter"),
    ]

    def __init__(self, state: UiState, clock: Callable[[], float], filter_key: str) -> None:
        super().__init__()
        self._state = state
        self._clock = clock
        self._filter_key = filter_key
        self._topic: Topic | None = None
        self._last_drawn_inputs: tuple[int, Topic | None, int] | None = None

    def compose(self) -> ComposeResult:
        with Box("events", f"{self._filter_key} filter · {self.border_keys}", wide=True, id="events-box"):
            yield Static(id="events", markup=False)

    def on_mount(self) -> None:
        self.query_one(Box).focus()
        self.call_after_refresh(self._render_events)
        self.set_interval(0.5, self._render_events)

    def on_resize(self, event: Resize) -> None:
        self.call_after_refresh(self._render_events)

    def action_next_topic(self) -> None:
        self._topic = next_topic(self._topic)
        box = self.query_one(Box)
        box.border_title = "events" if self._topic is None else f"events · {self._topic.value} only"
        box.scroll_home(animate=False)
        self._render_events()

    def _render_events(self) -> None:
        box, text = self.query_one(Box), self.query_one("#events", Static)
        width = text.content_size.width
        stamp = (self._state.log.revision, self._topic, width)
        reads_on = self._last_drawn_inputs is not None and self._last_drawn_inputs[1:] == stamp[1:] and box.scroll_y > 0
        if width < 1 or stamp == self._last_drawn_inputs or reads_on:
            return
        self._last_drawn_inputs = stamp
        entries = self._state.log.newest_first(self._topic)[:MAX_EVENTS]
        now, names = self._clock(), self._state.names
        lines = [
            line
            for one in entries
            for line in entry_or_card_lines(one, width, self.look, names, pane_height=MAX_INDENTED_ROWS, now=now)
        ]
        text.update(Content("\n").join(lines) if lines else Content.assemble(("nothing yet", self.look.dim)))
