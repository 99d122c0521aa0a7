"""Turns the bytes of a log into lines, however fast they come."""

import re
from collections.abc import Iterator, Sequence

import msgspec

from confman_tui.core.node_log import LogLevel
from confman_tui.core.secret import hide
from confman_tui.core.text.log_lines import (
    continues_message,
    is_exception,
    is_part_of_trace,
    level_of,
    printable,
    without_collector_prefix,
)

MAX_LINE_CHARS = 2000
_MAX_DECODED_BYTES = 8 * MAX_LINE_CHARS
"""Leaves room for colour codes, and for a secret that begins in the part that is kept."""
_MAX_UNFINISHED_BYTES = 64 * 1024


class UndatedLine(msgspec.Struct, frozen=True):
    text: str
    """Printable, without our secrets, and without a collector's prefix."""
    as_collected: str
    """With that prefix, which may have the line's only time."""
    level: LogLevel
    marked: bool

    @property
    def begins_message(self) -> bool:
        """Whether it is certain not to belong to the line before."""
        return not continues_message(self.text) and level_of(self.text) is not None


class LineSplitter:
    def __init__(self, marks: Sequence[str], keywords: Sequence[str], max_lines_per_keyword: int) -> None:
        """Of what is too much to parse, that many lines with each of the ``keywords`` are still returned at a time."""
        self.skipped = 0
        """An estimate of the lines that were left out, because the log grew too fast."""
        self._marks = [re.compile(mark) for mark in marks]
        self._keywords = [keyword.encode() for keyword in keywords]
        self._max_lines_per_keyword = max_lines_per_keyword
        self._unfinished = b""
        self._level = LogLevel.INFO

    def forget_unfinished_line(self) -> None:
        self._unfinished = b""

    def split(self, data: bytes, max_bytes: int) -> list[UndatedLine]:
        """Return the lines that ``data`` completes. Before its last ``max_bytes``, only those with keywords count."""
        *complete, self._unfinished = self._without_excess(self._unfinished + data, max_bytes).split(b"\n")
        if len(self._unfinished) > _MAX_UNFINISHED_BYTES:
            complete.append(self._unfinished)
            self._unfinished = b""
        return list(self._parse(complete))

    def _without_excess(self, data: bytes, max_bytes: int) -> bytes:
        if len(data) <= max_bytes:
            return data
        cut = data.find(b"\n", len(data) - max_bytes) + 1 or data.rfind(b"\n") + 1
        starts = {start for keyword in self._keywords for start in self._line_starts(data, keyword, cut)}
        kept = [data[start : data.find(b"\n", start) + 1] for start in sorted(starts)]
        self.skipped += max(0, data.count(b"\n", 0, cut) - len(kept))
        return b"".join(kept) + data[cut:]

    def _line_starts(self, data: bytes, keyword: bytes, end: int) -> Iterator[int]:
        """Yield the offsets of the last lines before ``end`` that have the keyword, and of the line before each, in
        which its message may begin."""
        for _ in range(self._max_lines_per_keyword):
            found_at = data.rfind(keyword, 0, end)
            if found_at < 0:
                return
            end = data.rfind(b"\n", 0, found_at) + 1
            yield end
            if end:
                yield data.rfind(b"\n", 0, end - 1) + 1

    def _parse(self, raw_lines: list[bytes]) -> Iterator[UndatedLine]:
        for raw in raw_lines:
            collected = hide(printable(raw[:_MAX_DECODED_BYTES].decode(errors="replace")))
            if text := without_collector_prefix(collected).rstrip()[:MAX_LINE_CHARS]:
                self._level = self._level_of(text)
                marked = any(mark.search(text) for mark in self._marks)
                yield UndatedLine(text, collected.rstrip()[:MAX_LINE_CHARS], self._level, marked)

    def _level_of(self, text: str) -> LogLevel:
        if is_part_of_trace(text):
            return max(self._level, LogLevel.WARNING) if is_exception(text) else self._level
        if (stated := level_of(text)) is not None:
            return stated
        if is_exception(text):
            return max(self._level, LogLevel.WARNING)
        return self._level if text[0].isspace() or text.startswith("Caused by: ") else LogLevel.INFO
