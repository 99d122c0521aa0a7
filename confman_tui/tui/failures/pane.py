"""The table of failure groups, with a cursor that stays on its group while counts and order change."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import ClassVar

from rich.cells import cell_len
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.events import Click
from textual.message import Message

from confman_tui.clients.failure_causes import CAUSE_TEXT
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text import numbers
from confman_tui.measurement.failure_groups import FailureGroup
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.text import clean, fit, keep_end, pad
from confman_tui.tui.widgets.lines import Lines

UNKNOWN = "unknown"
_HEADING = ("requests", "cause", "node", "last seen", "reply")
_MAX_NODE_WIDTH = 21


def node_text(group: FailureGroup, names: NodeNames) -> str:
    return names(group.node) if group.node else UNKNOWN


def time_text(at: float | None) -> str:
    return UNKNOWN if at is None else numbers.time_of_day(at, 0)


def reply_text(group: FailureGroup) -> str:
    return clean(group.reply, 300)


class FailureList(Lines, can_focus=True):
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "move(-1)", "Row up", show=False),
        Binding("down", "move(1)", "Row down", show=False),
        Binding("pageup", "page(-1)", "Page up", show=False),
        Binding("pagedown", "page(1)", "Page down", show=False),
        Binding("home", "select(0)", "First row", show=False),
        Binding("end", "select(-1)", "Last row", show=False),
        Binding("enter", "open", "Whole reply", show=False),
    ]

    @dataclass
    class Opened(Message):
        group: FailureGroup

    def __init__(self) -> None:
        super().__init__()
        self.groups: Sequence[FailureGroup] = ()
        self._lines: list[str] = []
        """The heading and a line for each group, not cut to the pane's width."""
        self._empty_text = ""
        self._cursor = 0
        self._first_visible = 0

    @property
    def selected(self) -> FailureGroup | None:
        return self.groups[self._cursor] if self.groups else None

    @property
    def plain_text(self) -> str:
        return "\n".join(self._lines)

    @property
    def _visible_count(self) -> int:
        """The rows for groups: below the heading and, if they don't all fit, above the line that says so."""
        rows = self.content_size.height - 1
        return max(rows if len(self.groups) <= rows else rows - 1, 1)

    def show(self, groups: Sequence[FailureGroup], names: NodeNames, empty_text: str) -> None:
        places = {group.identity: place for place, group in enumerate(groups)}
        if self.selected is not None:
            self._cursor = places.get(self.selected.identity, 0)
        self.groups = groups
        self._lines = _table_lines(groups, names)
        self._empty_text = empty_text
        self.redraw()

    def build_lines(self, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        if not self.groups:
            return [Content.styled(self._empty_text, theme.dim)]
        count = self._visible_count
        first = min(self._first_visible, self._cursor, len(self.groups) - count)
        first = self._first_visible = max(first, self._cursor - count + 1, 0)
        heading, *rows = self._lines
        lines = [Content.styled(f"  {heading}", theme.dim)]
        for place, row in enumerate(rows[first : first + count], first):
            text = pad(fit(row, width - 2), width - 2)
            lines.append(Content.styled(f"› {text}", "reverse") if place == self._cursor else Content(f"  {text}"))
        if len(rows) > count:
            lines.append(Content.styled(f"  rows {first + 1}–{first + count} of {len(rows)}", theme.dim))
        return lines

    def action_select(self, place: int) -> None:
        if self.groups:
            self._cursor = place % len(self.groups)
            self.redraw()

    def action_move(self, rows: int) -> None:
        self.action_select(min(max(self._cursor + rows, 0), len(self.groups) - 1))

    def action_page(self, pages: int) -> None:
        self.action_move(pages * self._visible_count)

    def action_open(self) -> None:
        if self.selected is not None:
            self.post_message(self.Opened(self.selected))

    def on_click(self, event: Click) -> None:
        if 1 <= event.y <= min(self._visible_count, len(self.groups)):
            self.action_select(self._first_visible + event.y - 1)
            self.action_open()

    def on_mouse_scroll_down(self) -> None:
        self.action_move(1)

    def on_mouse_scroll_up(self) -> None:
        self.action_move(-1)


def _table_lines(groups: Sequence[FailureGroup], names: NodeNames) -> list[str]:
    rows = [_HEADING]
    for group in groups:
        node = keep_end(node_text(group, names), _MAX_NODE_WIDTH)
        rows.append((f"{group.count:,}", CAUSE_TEXT[group.cause], node, time_text(group.last_at), reply_text(group)))
    count_width, *widths = (max(map(cell_len, column)) for column in zip(*rows, strict=True))
    return [
        "  ".join([count.rjust(count_width), *map(pad, texts, widths, strict=False)]).rstrip() for count, *texts in rows
    ]
