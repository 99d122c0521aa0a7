"""Counts the write acknowledgements of the last 180 s in bins of 100 ms. No I/O."""

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Mapping
from math import floor, inf

BINS_PER_SECOND = 10
HISTORY_S = 180.0


def count_by_bin(times: Iterable[float], bins_per_second: int) -> dict[int, int]:
    """Return how many of the times fall into each bin, by its number since the epoch and in order."""
    counts = {}
    first = 0
    times = sorted(times)
    while first < len(times):
        index = floor(times[first] * bins_per_second)
        end = bisect_right(times, index, first, key=lambda at: floor(at * bins_per_second))
        counts[index] = end - first
        first = end
    return counts


class AckHistory:
    """Acknowledgement counts per bin. Call `forget_old` regularly to bound its memory."""

    def __init__(self) -> None:
        self._counts: Counter[int] = Counter()
        self.known_until = inf
        """How far the writes of `add_counts` have been reported, which happens once a second. Others come at once."""

    def add(self, times: Iterable[float]) -> None:
        if counts := count_by_bin(times, BINS_PER_SECOND):
            self._counts.update(counts)
            self.known_until = inf

    def add_counts(self, counts_by_bin: Mapping[int, int], until: float) -> None:
        """Add the writes of a load that only counts them, as far as it has reported."""
        self._counts.update(counts_by_bin)
        self.known_until = until

    def forget_old(self, now: float) -> None:
        oldest = floor((now - HISTORY_S) * BINS_PER_SECOND)
        while self._counts and (index := next(iter(self._counts))) < oldest:
            del self._counts[index]

    def count_between(self, since: float, until: float) -> int:
        """Count the acknowledgements in [since, until), both rounded to 100 ms."""
        first = round(since * BINS_PER_SECOND)
        last = round(until * BINS_PER_SECOND)
        counts = self._counts
        return sum(counts[index] for index in range(first, last))

    def counts_per_bin(self, since: float, until: float) -> tuple[tuple[float, int], ...]:
        """Return (bin start time, acknowledgements) for each bin of the period, as far as it is known."""
        until = min(until, self.known_until)
        counts = self._counts
        return tuple(
            (index / BINS_PER_SECOND, counts[index])
            for index in range(floor(since * BINS_PER_SECOND), floor(until * BINS_PER_SECOND))
        )
