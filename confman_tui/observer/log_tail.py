"""Follows one node's log file, and turns what is appended into `NodeLogLine` objects."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.secret import hide
from confman_tui.core.text.log_lines import LogLevel, is_exception, is_stack_frame, level_of, printable, time_of

MAX_LINE_CHARS = 2000
MAX_READ_BYTES = 1024 * 1024
"""Of a log that has grown by more since the last read, only this much of its end is read."""
_MAX_UNFINISHED_BYTES = 64 * 1024
_MAX_WRITE_DELAY_S = 5.0
"""A line's own time is believed if it is at most this long before the previous read; it may be in another zone."""


class LogTail:
    def __init__(self, node: str, path: Path, marks: Sequence[str]) -> None:
        self.skipped = 0
        """An estimate of the lines that were not read, because the log grew too fast."""
        self._node, self._path = node, path
        self._marks = [re.compile(mark) for mark in marks]
        self._inode, self._offset, self._unfinished = -1, 0, b""
        self._level = LogLevel.INFO
        self._earliest = 0.0

    def read(self, now: float, wall_clock_lead_s: float = 0.0) -> list[NodeLogLine]:
        """Return the lines that were completed since the last call. ``wall_clock_lead_s`` is how far the system's clock
        is ahead of ``now``."""
        data = self._new_bytes()
        *complete, self._unfinished = (self._unfinished + data).split(b"\n")
        if len(self._unfinished) > _MAX_UNFINISHED_BYTES:
            complete, self._unfinished = [*complete, self._unfinished], b""
        lines = list(self._parse(complete, now, wall_clock_lead_s))
        self._earliest = now - _MAX_WRITE_DELAY_S
        return lines

    def _new_bytes(self) -> bytes:
        with suppress(OSError), open(os.open(self._path, os.O_RDONLY | os.O_NONBLOCK), "rb") as file:  # noqa: PTH123
            found = os.fstat(file.fileno())
            if found.st_ino != self._inode or found.st_size < self._offset:
                self._inode, self._offset = found.st_ino, 0
            unread = max(0, found.st_size - self._offset - MAX_READ_BYTES)
            file.seek(self._offset + unread)
            data = file.read(MAX_READ_BYTES)
            self._offset += unread + len(data)
            if not unread:
                return data
            self.skipped += 1 + unread * data.count(b"\n") // MAX_READ_BYTES
            self._unfinished = b""
            return data.partition(b"\n")[2]
        return b""

    def _parse(self, raw_lines: list[bytes], now: float, wall_clock_lead_s: float) -> Iterator[NodeLogLine]:
        at = now
        for raw in raw_lines:
            text = hide(printable(raw.decode(errors="replace"))).rstrip()
            if not (text := text[:MAX_LINE_CHARS]):
                continue
            if (stated := time_of(text)) is not None:  # other lines continue the message before them
                stated -= wall_clock_lead_s
                at = min(now, stated) if self._earliest <= stated <= now + 1 else now
            self._level = self._level_of(text)
            marked = any(mark.search(text) for mark in self._marks)
            yield NodeLogLine(at, self._node, self._level, text, marked)

    def _level_of(self, text: str) -> LogLevel:
        if is_stack_frame(text):
            return self._level
        if (stated := level_of(text)) is not None:
            return stated
        if is_exception(text):
            return max(self._level, LogLevel.WARNING)
        return self._level if text[0].isspace() else LogLevel.INFO
