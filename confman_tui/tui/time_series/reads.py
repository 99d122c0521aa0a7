"""Results of the read check (``--check-reads``) over time. Old counts are merged, so memory is bounded."""

from collections import deque
from dataclasses import dataclass

from confman_tui.checks.reads.analysis import StaleRead
from confman_tui.session.events import RegistersRead
from confman_tui.tui.time_series.acks import AckStore

MAX_STALE_READS = 2_000


@dataclass(frozen=True, slots=True)
class ReadCounts:
    """Read counts of one period. ``refused`` reads got no response, or went to a node that was not serving."""

    fresh: float = 0.0
    stale: float = 0.0
    refused: float = 0.0


class ReadStore:
    def __init__(self) -> None:
        self.has_reads = False
        self._stores = tuple(AckStore() for _ in range(3))
        self._stale: deque[StaleRead] = deque(maxlen=MAX_STALE_READS)

    def add(self, event: RegistersRead) -> None:
        self.has_reads = True
        for start, *counts in event.counts:
            for store, count in zip(self._stores, counts, strict=True):
                if count:
                    store.add(start, count)
        if event.oldest is not None:
            self._stale.append(event.oldest)

    def merge_before(self, at: float) -> None:
        for store in self._stores:
            store.merge_before(at)

    def copy(self) -> ReadStore:
        clone = ReadStore()
        clone.has_reads = self.has_reads
        clone._stores = tuple(store.copy() for store in self._stores)
        clone._stale = self._stale.copy()
        return clone

    def per_cell(self, start: float, width: float, cells: int) -> list[ReadCounts]:
        """Return the counts in each of ``cells`` intervals of ``width`` seconds from ``start`` (epoch seconds)."""
        found = [store.per_cell(start, width, cells) for store in self._stores]
        return [ReadCounts(*counts) for counts in zip(*found, strict=True)]

    def stale_reads(self, start: float, end: float) -> list[StaleRead]:
        """Return this period's stored stale reads. Of each half second, only the most outdated read is stored."""
        return [one for one in self._stale if start <= one.at < end]

    def stalest_read(self, start: float, end: float) -> StaleRead | None:
        return max(self.stale_reads(start, end), key=lambda stale: stale.age_s or 0.0, default=None)
