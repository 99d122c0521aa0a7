"""Writes a terminal recording as asciicast v3 (docs.asciinema.org/manual/asciicast/v3): a JSON header, then a line
``[seconds since the last line, code, text]`` per output (``o``), marker (``m``) or exit (``x``)."""

from collections.abc import Sequence

import msgspec
from rich.color import ColorSystem
from rich.control import Control
from textual.strip import Strip

from confman_tui.tui.terminal.escape_codes import SegmentWriter

_SETUP_TERMINAL = "\x1b[?25l\x1b[0m\x1b[2J\x1b[H"
_RESTORE_TERMINAL = "\x1b[0m\x1b[?25h"


class Asciicast:
    """Builds an asciicast file in memory. Times are seconds from the beginning, and never decrease."""

    def __init__(self, size: tuple[int, int], started: float, title: str, command: str) -> None:
        """Start a recording of ``size`` (columns, rows) that began at ``started``, in seconds since the epoch."""
        columns, rows = size
        header = {
            "version": 3,
            "term": {"cols": columns, "rows": rows, "type": "xterm-256color"},
            "timestamp": int(started),
            "command": command,
            "title": title,
        }
        self._lines = [msgspec.json.encode(header)]
        self._now_ms = 0
        self._rows: list[Strip] = []
        self.byte_count = len(self._lines[0]) + 1

    def add_frame(self, at: float, rows: Sequence[Strip]) -> None:
        text = _encode_changed_rows(self._rows, rows)
        if not self._rows:
            text = _SETUP_TERMINAL + text
        self._rows = list(rows)
        if text:
            self._add_event(at, "o", text)

    def add_marker(self, at: float, label: str) -> None:
        self._add_event(at, "m", label)

    def finish(self, at: float) -> bytes:
        self._add_event(at, "o", _RESTORE_TERMINAL)
        self._add_event(at, "x", "0")
        return b"".join(line + b"\n" for line in self._lines)

    def _add_event(self, at: float, code: str, text: str) -> None:
        # differences between whole milliseconds, so that rounding errors don't add up
        now_ms = max(self._now_ms, round(at * 1000))
        line = msgspec.json.encode(((now_ms - self._now_ms) / 1000, code, text))
        self._now_ms = now_ms
        self._lines.append(line)
        self.byte_count += len(line) + 1


def _encode_changed_rows(before: Sequence[Strip], rows: Sequence[Strip]) -> str:
    writer = SegmentWriter(ColorSystem.TRUECOLOR)
    for number, row in enumerate(rows):
        if number >= len(before) or list(before[number]) != list(row):
            writer.parts.append(Control.move_to(0, number).segment.text)
            writer.write(row)
    return writer.finish()
