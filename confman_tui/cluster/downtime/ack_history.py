"""Write acknowledgements of the last 180 s in bins of 100 ms, with the longest gap that ended in each bin. No I/O."""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from math import floor

from confman_tui.cluster.downtime.outage_bounds import DowntimeEstimate
from confman_tui.cluster.elections import WriteWindow

BINS_PER_SECOND = 10
_HISTORY_S = 180.0


def count_by_bin(times: Iterable[float], bins_per_second: int) -> dict[int, int]:
    """Return how many of the times fall into each bin, by its number since the epoch and in order."""
    counts, first, times = {}, 0, sorted(times)
    while first < len(times):
        index = floor(times[first] * bins_per_second)
        end = bisect_right(times, index, first, key=lambda at: floor(at * bins_per_second))
        counts[index], first = end - first, end
    return counts


@dataclass(slots=True, eq=False)
class Gap:
    """A period between two write acknowledgements. Late acknowledgements can still increase ``longest_wait``, the
    longest time in seconds that a successful write waited because of the gap."""

    start: float
    end: float | None
    bounds: DowntimeEstimate
    """The estimated time in which the cluster accepted no writes, with its uncertainty."""
    intended: int
    """The number of writes started within the gap."""
    is_downtime: bool
    """Whether the cluster accepted no writes, either provably for unusually long or after losing its leader."""
    longest_wait: float = 0.0

    @property
    def duration_s(self) -> float:
        return 0.0 if self.end is None else self.end - self.start

    def to_write_window(self) -> WriteWindow:
        bounds = self.bounds
        return WriteWindow(
            self.start,
            self.end,
            bounds.uncertainty_s,
            self.intended,
            self.longest_wait,
            None if self.end is None else bounds.likely_s,
            bounds.from_poll,
        )


class AckHistory:
    """Acknowledgement counts and longest gaps per bin. Call `forget_old` regularly to bound its memory."""

    def __init__(self) -> None:
        self._counts: Counter[int] = Counter()
        self._longest_gap_by_bin: dict[int, Gap] = {}

    def add(self, times: Iterable[float]) -> None:
        self._counts.update(count_by_bin(times, BINS_PER_SECOND))

    def add_gap(self, gap: Gap) -> None:
        """Record a gap, unless a longer gap ended in the same bin."""
        assert gap.end is not None
        index = floor(gap.end * BINS_PER_SECOND)
        longest = self._longest_gap_by_bin.get(index)
        if longest is None or gap.duration_s > longest.duration_s:
            self._longest_gap_by_bin[index] = gap

    def forget_old(self, now: float) -> None:
        oldest = floor((now - _HISTORY_S) * BINS_PER_SECOND)
        for bins in (self._counts, self._longest_gap_by_bin):
            while bins and (index := next(iter(bins))) < oldest:
                del bins[index]

    def count_between(self, since: float, until: float) -> int:
        """Count the acknowledgements in [since, until), both rounded to 100 ms."""
        first, last = round(since * BINS_PER_SECOND), round(until * BINS_PER_SECOND)
        counts = self._counts
        return sum(counts[index] for index in range(first, last))

    def counts_per_bin(self, since: float, until: float) -> tuple[tuple[float, int], ...]:
        """Return (bin start time, acknowledgements) for each bin of the period."""
        counts = self._counts
        return tuple(
            (index / BINS_PER_SECOND, counts[index])
            for index in range(floor(since * BINS_PER_SECOND), floor(until * BINS_PER_SECOND))
        )

    def longest_gap(self, since: float, until: float) -> tuple[WriteWindow, bool] | None:
        """Return the longest finished gap (20 ms or more) that overlaps the period, and whether it is downtime."""
        found: Gap | None = None
        for gap in self._longest_gap_by_bin.values():
            if gap.end is None or not (gap.end > since and gap.start < until):
                continue
            if found is None or gap.duration_s > found.duration_s:
                found = gap
        return None if found is None else (found.to_write_window(), found.is_downtime)
