"""Follows one node's log file, and turns what is appended into `NodeLogLine` objects."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.secret import hide
from confman_tui.core.text.log_lines import (
    LogLevel,
    continues_message,
    is_exception,
    is_stack_frame,
    level_of,
    printable,
    time_of,
)

MAX_LINE_CHARS = 2000
MAX_READ_BYTES = 1024 * 1024
"""Of a log that has grown by more since the last read, only this much of its end is parsed. The part before it is
searched for keywords."""
_MAX_SEARCHED_BYTES = 64 * 1024 * 1024
_MAX_LINES_PER_KEYWORD = 200
_ZONE_STEP_S = 900.0
"""Time zones differ by multiples of this."""
_MAX_UNFINISHED_BYTES = 64 * 1024
_MAX_WRITE_DELAY_S = 5.0
"""A line's own time is believed if it is at most this long before the previous read; it may be in another zone."""


class LogTail:
    def __init__(self, node: str, path: Path, marks: Sequence[str], keywords: Sequence[str] = ()) -> None:
        """Lines with one of the ``keywords`` are read even if the log grows too fast."""
        self.skipped = 0
        """An estimate of the lines that were not read, because the log grew too fast."""
        self._node = node
        self._path = path
        self._marks = [re.compile(mark) for mark in marks]
        self._keywords = [keyword.encode() for keyword in keywords]
        self._inode = -1
        self._offset = 0
        self._marked_end: int | None = None
        self._unfinished = b""
        self._level = LogLevel.INFO
        self._read_at: float | None = None

    def mark_end(self) -> None:
        """Make the next `read` stop at the log's present end, so that several logs can be read up to one moment."""
        with suppress(OSError):
            self._marked_end = self._path.stat().st_size

    def read(self, now: float, wall_clock_lead_s: float = 0.0) -> list[NodeLogLine]:
        """Return the lines that were completed since the last call. ``wall_clock_lead_s`` is how far the system's clock
        is ahead of ``now``."""
        data = self._new_bytes()
        self._marked_end = None
        *complete, self._unfinished = self._without_excess(data).split(b"\n")
        if len(self._unfinished) > _MAX_UNFINISHED_BYTES:
            complete.append(self._unfinished)
            self._unfinished = b""
        lines = list(self._parse(complete, now, wall_clock_lead_s))
        self._read_at = now
        return lines

    def _new_bytes(self) -> bytes:
        """Return what was not parsed yet, from the beginning of a line."""
        with suppress(OSError), open(os.open(self._path, os.O_RDONLY | os.O_NONBLOCK), "rb") as file:  # noqa: PTH123
            found = os.fstat(file.fileno())
            if found.st_ino != self._inode or found.st_size < self._offset:
                self._inode = found.st_ino
                self._offset = 0
            end = found.st_size if self._marked_end is None else min(found.st_size, self._marked_end)
            size = max(0, end - self._offset)
            unread = max(0, size - _MAX_SEARCHED_BYTES)
            file.seek(self._offset + unread)
            data = file.read(size - unread)
            self._offset += unread + len(data)
            if not unread:
                return self._unfinished + data
            self.skipped += 1 + unread * data.count(b"\n") // _MAX_SEARCHED_BYTES
            return data.partition(b"\n")[2]
        return self._unfinished

    def _without_excess(self, data: bytes) -> bytes:
        if len(data) <= MAX_READ_BYTES:
            return data
        cut = data.find(b"\n", len(data) - MAX_READ_BYTES) + 1 or len(data)
        starts = {start for keyword in self._keywords for start in _line_starts(data, keyword, cut)}
        kept = [data[start : data.find(b"\n", start) + 1] for start in sorted(starts)]
        self.skipped += max(0, data.count(b"\n", 0, cut) - len(kept))
        return b"".join(kept) + data[cut:]

    def _parse(self, raw_lines: list[bytes], now: float, wall_clock_lead_s: float) -> Iterator[NodeLogLine]:
        at, uncertainty_s = self._time_and_uncertainty(None, now)
        for raw in raw_lines:
            text = hide(printable(raw.decode(errors="replace"))).rstrip()
            if not (text := text[:MAX_LINE_CHARS]):
                continue
            if (stated := time_of(text)) is not None:
                at, uncertainty_s = self._time_and_uncertainty(stated - wall_clock_lead_s, now)
            elif not continues_message(text) and level_of(text) is not None:
                at, uncertainty_s = self._time_and_uncertainty(None, now)
            self._level = self._level_of(text)
            marked = any(mark.search(text) for mark in self._marks)
            yield NodeLogLine(at, self._node, self._level, text, marked, uncertainty_s)

    def _time_and_uncertainty(self, stated: float | None, now: float) -> tuple[float, float]:
        earliest = 0.0
        since_read_s = 0.0
        if self._read_at is not None:
            earliest = self._read_at - _MAX_WRITE_DELAY_S
            since_read_s = now - self._read_at
        if stated is not None and earliest <= stated <= now + 1:
            return min(now, stated), 0.0
        if stated is not None and 0 < now - stated < _ZONE_STEP_S - 1:  # the line waited in a buffer
            return now, round(now - stated, 3)
        return now, round(since_read_s, 3)

    def _level_of(self, text: str) -> LogLevel:
        if is_stack_frame(text):
            return self._level
        if (stated := level_of(text)) is not None:
            return stated
        if is_exception(text):
            return max(self._level, LogLevel.WARNING)
        return self._level if text[0].isspace() else LogLevel.INFO


def _line_starts(data: bytes, keyword: bytes, end: int) -> Iterator[int]:
    """Yield the offsets of the last lines before ``end`` that have the keyword, and of the line before each, in which
    its message may begin."""
    for _ in range(_MAX_LINES_PER_KEYWORD):
        found_at = data.rfind(keyword, 0, end)
        if found_at < 0:
            return
        end = data.rfind(b"\n", 0, found_at) + 1
        yield end
        if end:
            yield data.rfind(b"\n", 0, end - 1) + 1
