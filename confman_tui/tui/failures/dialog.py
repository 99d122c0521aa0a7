"""The dialogs with a run's failed requests, and with one group's whole reply."""

from typing import ClassVar, cast

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.content import Content
from textual.widgets import Static

from confman_tui.clients.failure_causes import CAUSE_TEXT
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import counted
from confman_tui.measurement.failure_groups import FailureGroup
from confman_tui.tui.failures.pane import FailureList, node_text, reply_text, time_text
from confman_tui.tui.keys.border import CLOSE, BorderKeys, border_line
from confman_tui.tui.screens.dialog import Box, Dialog, DialogHost
from confman_tui.tui.state.rows import Row
from confman_tui.tui.text import clean
from confman_tui.tui.widgets.search_field import SearchField

UPDATE_EVERY_S = 0.5


class FailuresDialog(Dialog[None]):
    """Lists the failures of a row's run as they happen. The dashboard's lanes stay visible above it."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "back", "Back", show=False),
        Binding("q", "dismiss_dialog", "Close", show=False),
        Binding("F", "dismiss_dialog", "Close", show=False, id="failures"),
        Binding("slash", "search", "Search", show=False, id="search"),
    ]

    def __init__(self, row: Row, names: NodeNames) -> None:
        super().__init__()
        self._row = row
        self._names = names
        self.pane = FailureList()
        self._search = SearchField()
        self._frame = Vertical(self.pane, self._search, id="failures")
        self._shown_inputs: object = None

    def compose(self) -> ComposeResult:
        yield self._frame

    def on_mount(self) -> None:
        self.update_content()
        self.set_interval(UPDATE_EVERY_S, self.update_content)

    @property
    def border_keys(self) -> BorderKeys:
        key = cast(DialogHost, self.app).shown_key
        back = ("esc", "end search") if self._search.value else CLOSE
        if not self.pane.groups:
            return (back,)
        return ("↑ ↓", "select"), ("enter", "whole reply"), (key("search"), "search"), (key("copy"), "copy"), back

    def update_content(self) -> None:
        groups = self._row.failure_groups
        inputs = (groups, self._search.value, self._scope_text)
        if inputs == self._shown_inputs:
            return
        self._shown_inputs = inputs
        matching = [group for group in groups if self._matches(group)]
        self.pane.show(matching, self._names, " No failure matches." if groups else " No request has failed.")
        total = counted(self._row.failures, "failed request", grouped=False)
        if self._search.value:
            total = f"{sum(group.count for group in matching):,} of {total} · {self._search.title_text}"
        self._frame.border_title = Content(clean(f"{self._scope_text} · {total}"))
        self._frame.border_subtitle = border_line(self.border_keys)

    @property
    def _scope_text(self) -> str:
        """Names the run, and which part of it the list covers."""
        row = self._row
        parts = [row.name]
        if row.start_event is not None and row.start_event.runs > 1:
            parts.append(f"run {row.start_event.run} of {row.start_event.runs}")
        if row.result is not None and row.result.warmup_s:
            parts.append("after the warm-up")
        return ", ".join(parts)

    def _matches(self, group: FailureGroup) -> bool:
        return self._search.matches(f"{CAUSE_TEXT[group.cause]} {node_text(group, self._names)} {group.reply}")

    def on_input_changed(self) -> None:
        self.update_content()

    def on_failure_list_opened(self, message: FailureList.Opened) -> None:
        self.app.push_screen(ReplyDialog(message.group, self._names))

    def action_search(self) -> None:
        self._search.open()

    def action_back(self) -> None:
        if self._search.value:
            self._search.action_end_search()
        else:
            self.dismiss(None)

    def action_copy_text(self) -> None:
        cast(DialogHost, self.app).copy(self.pane.plain_text, counted(len(self.pane.groups), "row", grouped=False))


class ReplyDialog(Dialog[None]):
    BINDINGS: ClassVar[list[BindingType]] = [Binding("q,enter", "dismiss_dialog", "Close", show=False)]

    def __init__(self, group: FailureGroup, names: NodeNames) -> None:
        super().__init__()
        self._group = group
        self._names = names

    def compose(self) -> ComposeResult:
        group = self._group
        requests = counted(group.count, "request", grouped=False)
        if group.first_at is not None:
            requests += f", first seen {time_text(group.first_at)}, last seen {time_text(group.last_at)}"
        keys = ((cast(DialogHost, self.app).shown_key("copy"), "copy"), CLOSE)
        with Box(f"{CAUSE_TEXT[group.cause]} · {node_text(group, self._names)}", keys):
            yield Static(Content.assemble(reply_text(group), "\n\n", (requests, self.theme_styles.dim)))
