"""The lines of the local nodes' logs, and a store of bounded size in which important lines outlast the others."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass
from heapq import merge

from confman_tui.core.text.log_lines import LogLevel

LOG_POLL_INTERVAL_S = 0.1
_LINE_OVERHEAD_CHARS = 32
"""What a line takes besides its text, so that empty lines count too."""
_MARKED_RANK, _ERROR_RANK = 3, 4


@dataclass(frozen=True, slots=True)
class NodeLogLine:
    at: float
    """Seconds since the epoch on the program's clock: the line's own time if it states one, else when it was read."""
    node: str
    level: LogLevel
    """A line that states no level has that of the message which it continues."""
    text: str
    """Printable, and without our secrets."""
    marked: bool = False
    """Whether the line matches one of the launch's ``marks``."""
    uncertainty_s: float = 0.0
    """How much earlier the line may have been logged, if ``at`` is not its own time."""

    @property
    def rank(self) -> int:
        """Lines of a lower rank are dropped first: debug, info, warnings, marked lines, errors."""
        if self.level >= LogLevel.ERROR:
            return _ERROR_RANK
        return _MARKED_RANK if self.marked else int(self.level)


class BoundedLog:
    """Holds lines of up to ``max_chars`` characters in all, and drops the oldest of the lowest rank to stay within."""

    def __init__(self, max_chars: int) -> None:
        self.dropped = 0
        self.added = 0
        self._free_chars = max_chars
        self._by_rank: list[deque[tuple[int, NodeLogLine]]] = [deque() for _ in range(_ERROR_RANK + 1)]

    def extend(self, lines: Iterable[NodeLogLine]) -> None:
        for line in lines:
            self._by_rank[line.rank].append((self.added, line))
            self.added += 1
            self._free_chars -= len(line.text) + _LINE_OVERHEAD_CHARS
        for held in self._by_rank:
            while self._free_chars < 0 and held:
                self._free_chars += len(held.popleft()[1].text) + _LINE_OVERHEAD_CHARS
                self.dropped += 1

    def lines(self, min_rank: int = 0) -> list[NodeLogLine]:
        """Return the lines in order of time; those of the same time in the order in which they were added."""
        return sorted((line for _, line in merge(*self._by_rank[min_rank:])), key=lambda line: line.at)

    def copy(self) -> BoundedLog:
        other = BoundedLog(self._free_chars)
        other.dropped, other.added, other._by_rank = self.dropped, self.added, [held.copy() for held in self._by_rank]
        return other


def most_important(lines: Iterable[NodeLogLine], max_chars: int) -> tuple[NodeLogLine, ...]:
    """Return the lines that a `BoundedLog` of this size keeps."""
    log = BoundedLog(max_chars)
    log.extend(lines)
    return tuple(log.lines())
