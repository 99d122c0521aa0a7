"""The width and colours of the stream that a command prints to, and what renderers need to fit text into it."""

import os
from collections.abc import Iterable
from typing import Literal, TextIO

import msgspec

from confman_tui.core.text.cell_width import COMMAND as COMMAND
from confman_tui.core.text.cell_width import cell_width as cell_width
from confman_tui.core.text.cell_width import packed as packed
from confman_tui.core.text.cell_width import padded as padded
from confman_tui.core.text.cell_width import wrapped as wrapped

Tone = Literal["good", "bad", "warn", "plain"]
Style = Tone | Literal["faint", "dim", "strong", "title"]
StyledLine = list[tuple[str, Style]]
"""The parts of one line, each with its style. The TUI and a terminal map the styles to their own colours."""

MAX_TABLE_WIDTH = 100
"""In terminal columns."""
_MIN_WIDTH = 40
_SGR_CODES: dict[Style, str] = {
    "good": "32",
    "bad": "1;31",
    "warn": "33",
    "faint": "2",
    "dim": "2",
    "strong": "1",
    "title": "1;36",
}
"""Only the basic colours, which a terminal's theme adapts to its background."""


class Terminal(msgspec.Struct, frozen=True):
    width: int = MAX_TABLE_WIDTH
    colour: bool = False

    def paint(self, text: str, style: Style) -> str:
        """Colour each line of ``text`` on its own, so that a pager can show any part of it."""
        if not self.colour or style not in _SGR_CODES:
            return text
        return "\n".join(line and f"\x1b[{_SGR_CODES[style]}m{line}\x1b[0m" for line in text.split("\n"))

    def render(self, lines: Iterable[StyledLine]) -> str:
        return "\n".join("".join(self.paint(text, style) for text, style in line) for line in lines)


PLAIN = Terminal()
"""A pipe, a file or a log."""


def terminal_of(stream: TextIO) -> Terminal | None:
    """Return None unless ``stream`` is a terminal that understands escape codes. ``NO_COLOR`` turns colours off."""
    try:
        if not stream.isatty() or os.environ.get("TERM") == "dumb":
            return None
    except ValueError:  # closed
        return None
    try:
        columns = os.get_terminal_size(stream.fileno()).columns
    except OSError, ValueError:
        columns = 0
    return Terminal(max(_MIN_WIDTH, columns or MAX_TABLE_WIDTH), not os.environ.get("NO_COLOR"))
