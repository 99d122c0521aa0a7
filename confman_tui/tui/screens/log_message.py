"""The dialog that shows one message of a node's log in full."""

from collections.abc import Sequence
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets import Static

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.text import numbers
from confman_tui.core.text.stack_traces import find_frames
from confman_tui.tui.screens.dialog import Box, Dialog
from confman_tui.tui.state.log_rows import LogRow
from confman_tui.tui.text import clean

_MAX_CHARS = 10_000
"""More than the log's reader keeps of a line."""


class LogMessageDialog(Dialog[None]):
    """Shows the ``message`` of a row as it was logged, with its stack frames, and how often it was repeated."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("q,enter", "dismiss_dialog", "Close", show=False)]

    def __init__(self, row: LogRow, message: Sequence[NodeLogLine], node_name: str) -> None:
        super().__init__()
        self._row = row
        self._message = message
        self._node_name = node_name

    def compose(self) -> ComposeResult:
        row = self._row
        theme = self.theme_styles
        title = " · ".join(filter(None, (self._node_name, numbers.time_of_day(row.line.at, 2), row.repeats_text)))
        texts = [line.text for line in self._message]
        lines = [
            Content.assemble((_shown(text), theme.dim if is_frame else theme.text))
            for text, is_frame in zip(texts, find_frames(texts), strict=True)
        ]
        if row.text != row.line.text:
            lines += [Content(""), Content.assemble(("Its repeats differ in their durations:", theme.strong))]
            lines += [Content(_shown(line.text)) for line in row.lines[1:]]
        with Box(title, self.border_keys, wide=True):
            yield Static(Content("\n").join(lines))


def _shown(text: str) -> str:
    return clean(text.expandtabs(4), _MAX_CHARS)
