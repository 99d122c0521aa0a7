"""Follows one log file of a node on this machine, and turns what is appended into `NodeLogLine` objects."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.text.log_lines import ZONE_STEP_S, time_of, whole_zones_s
from confman_tui.observer.logs.growing_file import FileIdentity, GrowingFile, regular_file_at
from confman_tui.observer.logs.lines import LineSplitter, UndatedLine

MAX_READ_BYTES = 1024 * 1024
"""Of a log that has grown by more since the last read, only this much of its end is parsed. The part before it is
searched for keywords."""
_MAX_SEARCHED_BYTES = 64 * 1024 * 1024
_MAX_LINES_PER_KEYWORD = 200
_MAX_WRITE_DELAY_S = 5.0
"""A line's own time is believed if it is at most this long before the previous read."""
_MAX_ZONE_DIFFERENCE_S = 26 * 3600


class LogTail:
    def __init__(self, node: str, path: Path | None, marks: Sequence[str], keywords: Sequence[str] = ()) -> None:
        """Lines with one of the ``keywords`` are read even if the log grows too fast."""
        self.path = path
        """A new file that appears here is followed from its start. With None, the open file is followed wherever it
        is moved."""
        self._node = node
        self._splitter = LineSplitter(marks, keywords, _MAX_LINES_PER_KEYWORD)
        self._file: GrowingFile | None = None
        self._marked_end: int | None = None
        self._is_within_skipped_line = False
        self._read_at: float | None = None

    @property
    def skipped(self) -> int:
        """An estimate of the lines that were not read, because the log grew too fast."""
        return self._splitter.skipped

    @property
    def identity(self) -> FileIdentity | None:
        """That of the open file."""
        return None if self._file is None else self._file.identity

    def open_at_end(self, path: Path, identity: FileIdentity, now: float) -> None:
        """Follow this file from its present end. Raises OSError."""
        self.close()
        self._file = GrowingFile(path, identity)
        self._file.skip_to(self._file.size)
        self._is_within_skipped_line = self._file.is_within_line
        self._read_at = now

    def close(self) -> None:
        if self._file is not None:
            self._file.close()
        self._file = None
        self._is_within_skipped_line = False
        self._splitter.forget_unfinished_line()

    def mark_end(self) -> None:
        """Make the next `read` stop at the log's present end, so that several logs can be read up to one moment."""
        with suppress(OSError):
            self._marked_end = None if self._file is None else self._file.size

    def read(self, now: float, wall_clock_lead_s: float = 0.0) -> list[NodeLogLine]:
        """Return the lines that were completed since the last call. ``wall_clock_lead_s`` is how far the system's clock
        is ahead of ``now``."""
        undated: list[UndatedLine] = []
        with suppress(OSError):
            undated += self._new_lines(self._marked_end)
            if self._open_new_file():
                undated += self._new_lines(None)
        self._marked_end = None
        lines = list(self._dated(undated, now, wall_clock_lead_s))
        self._read_at = now
        return lines

    def _open_new_file(self) -> bool:
        if self.path is None or (found := regular_file_at(self.path)) == self.identity:
            return False
        if found is None:
            if self._file is not None and self._file.is_deleted:
                self.close()  # or its space would stay in use
            return False
        self.close()
        self._file = GrowingFile(self.path, found)
        return True

    def _new_lines(self, end: int | None) -> list[UndatedLine]:
        file = self._file
        if file is None:
            return []
        if file.rewind_if_truncated():
            self._splitter.forget_unfinished_line()
            self._is_within_skipped_line = False
        data, passed_over = file.read(file.size if end is None else end, _MAX_SEARCHED_BYTES)
        if passed_over:
            self._splitter.skipped += 1 + passed_over * data.count(b"\n") // _MAX_SEARCHED_BYTES
            self._splitter.forget_unfinished_line()
        if passed_over or self._is_within_skipped_line:
            _, line_end, data = data.partition(b"\n")
            self._is_within_skipped_line = not line_end
        return self._splitter.split(data, MAX_READ_BYTES)

    def _dated(self, lines: list[UndatedLine], now: float, wall_clock_lead_s: float) -> Iterator[NodeLogLine]:
        at, uncertainty_s = self._time_and_uncertainty(None, now)
        for line in lines:
            if (stated := time_of(line.text)) is not None:
                at, uncertainty_s = self._time_and_uncertainty(stated - wall_clock_lead_s, now)
            elif line.begins_message:
                at, uncertainty_s = self._time_and_uncertainty(None, now)
            yield NodeLogLine(at, self._node, line.level, line.text, line.marked, uncertainty_s)

    def _time_and_uncertainty(self, stated: float | None, now: float) -> tuple[float, float]:
        earliest = 0.0
        since_read_s = 0.0
        if self._read_at is not None:
            earliest = self._read_at - _MAX_WRITE_DELAY_S
            since_read_s = now - self._read_at
        if stated is None:
            return now, round(since_read_s, 3)
        # Confman logs local time, whatever its Z says.
        in_our_zone = stated - whole_zones_s(stated - now) if abs(stated - now) <= _MAX_ZONE_DIFFERENCE_S else stated
        for reading in (stated, in_our_zone):
            if earliest <= reading <= now + 1:
                return min(now, reading), 0.0
        if 0 < now - stated < ZONE_STEP_S:  # the line waited in a buffer
            return now, round(now - stated, 3)
        return now, round(since_read_s, 3)
