"""The dialog with all events, newest first and in full: replaces the log pane in small terminals."""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar, cast

from textual.app import ComposeResult
from textual.binding import Binding, BindingType

from confman_tui.tui.numbers import counted
from confman_tui.tui.screens.dialog import Dialog, DialogHost
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.widgets.log_pane import EventLogPane

MAX_EVENTS = 300
"""The most events that are copied: terminals limit what a program may put on the clipboard."""


class EventsDialog(Dialog[None]):
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "dismiss_dialog", "Close", show=False, priority=True),
        Binding("q,enter", "dismiss_dialog", "Close", show=False),
        Binding("l", "next_topic", "Filter", show=False, id="filter"),
        Binding("W", "app.election", "Last election", show=False, id="election"),
    ]

    def __init__(self, current_frame: Callable[[], Frame]) -> None:
        super().__init__()
        self._current_frame = current_frame
        self.pane = EventLogPane(in_full=True, id="events")

    def compose(self) -> ComposeResult:
        yield self.pane

    def on_mount(self) -> None:
        key = cast(DialogHost, self.app).shown_key
        self.pane.key_hints = f"{key('filter')} filter · ↑ ↓ · {key('copy')} copy · esc close"
        self.pane.focus()
        self._show_events()
        self.set_interval(0.5, self._show_events)

    def _show_events(self) -> None:
        self.pane.show(self._current_frame())

    def action_next_topic(self) -> None:
        self.pane.next_topic()
        self._show_events()

    def action_copy_text(self) -> None:
        lines = [entry.plain_text for entry in self.pane.entries[:MAX_EVENTS]]
        cast(DialogHost, self.app).copy("\n".join(lines), counted(len(lines), "line"))
