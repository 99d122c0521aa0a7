"""Summaries of writes in slots of 20 ms. A summary holds only counts, minima and maxima, so it does not depend on the
order in which the writes are reported, and its size does not depend on their rate. No I/O."""

from bisect import bisect_left, bisect_right, insort
from collections.abc import Iterator, Sequence
from math import floor, isinf
from typing import NamedTuple

SLOT_S = 0.02
"""The length of a slot, and so the shortest gap between acknowledgements that is certain to be recorded."""
Ack = tuple[float, float, float, str]
"""An acknowledged write: (acknowledged at, sent at, scheduled for, node)."""


class AckSummary(NamedTuple):
    """The writes that were acknowledged within one slot."""

    first: Ack
    last_at: float
    writes: int
    longest_latency_s: float
    longest_wait_s: float
    """Like the latency, but counted from the time for which the write was scheduled."""

    @property
    def first_at(self) -> float:
        return self.first[0]

    def joined(self, other: AckSummary) -> AckSummary:
        return AckSummary(
            min(self.first, other.first),
            max(self.last_at, other.last_at),
            self.writes + other.writes,
            max(self.longest_latency_s, other.longest_latency_s),
            max(self.longest_wait_s, other.longest_wait_s),
        )


class AttemptSummary(NamedTuple):
    """Writes that were sent from ``first_at`` to ``last_at``, and of which the last had ended by ``ended_at``."""

    first_at: float
    last_at: float
    writes: int
    ended_at: float

    @classmethod
    def of_write(cls, sent_at: float, ended_at: float) -> AttemptSummary:
        return cls(sent_at, sent_at, 1, ended_at)

    def joined(self, other: AttemptSummary) -> AttemptSummary:
        return AttemptSummary(
            min(self.first_at, other.first_at),
            max(self.last_at, other.last_at),
            self.writes + other.writes,
            max(self.ended_at, other.ended_at),
        )


def slot_of(at: float) -> float:
    """Return the number of the slot that holds this time; an infinite time stays as it is."""
    return at if isinf(at) else floor(at / SLOT_S)


def split_by_slot(times: Sequence[float]) -> Iterator[slice]:
    """Yield a slice of the sorted ``times`` for each slot that holds any of them."""
    first = 0
    while first < len(times):
        end = bisect_right(times, slot_of(times[first]), first, key=slot_of)
        yield slice(first, end)
        first = end


class Slots[S: (AckSummary, AttemptSummary)]:
    """The summaries of the slots that hold any write, in the order of time."""

    def __init__(self) -> None:
        self._numbers: list[float] = []
        self._summaries: dict[float, S] = {}

    def __len__(self) -> int:
        return len(self._numbers)

    def add(self, summary: S) -> None:
        """Add the summary of writes that lie in one slot."""
        number = slot_of(summary.first_at)
        if (known := self._summaries.get(number)) is None:
            insort(self._numbers, number)
        self._summaries[number] = summary if known is None else known.joined(summary)

    def between(self, since: float, until: float) -> list[S]:
        """Return the summaries that overlap the period. Those at its edges may hold writes outside it."""
        first = max(bisect_left(self._numbers, slot_of(since)) - 1, 0)
        end = bisect_right(self._numbers, slot_of(until))
        found = (self._summaries[number] for number in self._numbers[first:end])
        return [summary for summary in found if summary.last_at >= since and summary.first_at <= until]

    def back_from(self, at: float) -> Iterator[S]:
        """Yield the summaries that end by this time, the latest first."""
        for position in reversed(range(bisect_right(self._numbers, slot_of(at)))):
            summary = self._summaries[self._numbers[position]]
            if summary.last_at <= at:
                yield summary

    def forget_before(self, at: float) -> None:
        end = bisect_left(self._numbers, slot_of(at))
        for number in self._numbers[:end]:
            del self._summaries[number]
        del self._numbers[:end]

    def join_between(self, since: float, until: float, max_pause_s: float) -> None:
        """Free memory: join the summaries inside this period, unless a longer pause than this separates them."""
        first = bisect_right(self._numbers, slot_of(since))
        end = bisect_left(self._numbers, slot_of(until))
        kept: list[float] = []
        for number in self._numbers[first:end]:
            if kept and self._summaries[number].first_at - self._summaries[kept[-1]].last_at <= max_pause_s:
                self._summaries[kept[-1]] = self._summaries[kept[-1]].joined(self._summaries.pop(number))
            else:
                kept.append(number)
        self._numbers[first:end] = kept
