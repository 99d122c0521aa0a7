"""The dialog with all events, newest first and in full. It opens an event, and replaces the log in small terminals."""

from collections.abc import Callable
from typing import ClassVar, cast

from textual.app import ComposeResult
from textual.binding import Binding, BindingType

from confman_tui.core.text.numbers import counted
from confman_tui.tui.keys.border import CLOSE
from confman_tui.tui.screens.dialog import Dialog, DialogHost
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.widgets.log_pane import EventLogPane
from confman_tui.tui.widgets.search_field import SearchField

MAX_EVENTS = 300
"""The most events that are copied: terminals limit what a program may put on the clipboard."""


class EventsDialog(Dialog[None]):
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "go_back", "Back", show=False, priority=True),
        Binding("slash", "search", "Search", show=False, id="search"),
        Binding("q,enter", "dismiss_dialog", "Close", show=False),
        Binding("l", "next_topic", "Filter", show=False, id="filter"),
        Binding("W", "app.election", "Last election", show=False, id="election"),
    ]

    def __init__(
        self,
        current_frame: Callable[[], Frame],
        *,
        searching: bool = False,
        chosen: EventLogPane.EventChosen | None = None,
    ) -> None:
        super().__init__()
        self._chosen = chosen
        self._current_frame = current_frame
        self.pane = EventLogPane(in_full=True, id="events")
        self._search = SearchField(opened=searching)

    def compose(self) -> ComposeResult:
        yield self.pane
        yield self._search

    def on_mount(self) -> None:
        key = cast(DialogHost, self.app).shown_key
        self.pane.border_keys = (
            (key("search"), "search"),
            (key("filter"), "filter"),
            ("↑ ↓", ""),
            (key("copy"), "copy"),
            CLOSE,
        )
        if self._chosen is not None:
            self.pane.topic = self._chosen.topic
        self._show_events()
        if self._chosen is not None:
            self.pane.select(self._chosen.line)
        self.set_interval(0.5, self._show_events)

    def _show_events(self) -> None:
        self.pane.show(self._current_frame())

    def action_search(self) -> None:
        self._search.open()

    def on_input_changed(self) -> None:
        self.pane.searched_words = self._search.value
        self._show_events()

    def action_go_back(self) -> None:
        if self._search.value or self._search.has_focus:
            self._search.action_end_search()
        else:
            self.action_dismiss_dialog()

    def action_next_topic(self) -> None:
        self.pane.next_topic()
        self._show_events()

    def action_copy_text(self) -> None:
        lines = [entry.plain_text for entry in self.pane.entries[:MAX_EVENTS]]
        cast(DialogHost, self.app).copy("\n".join(lines), counted(len(lines), "line", grouped=False))
