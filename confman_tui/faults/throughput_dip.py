"""How long and how far the rate of acknowledged writes fell after an event. Pure.

There is a dip when some second has less than 90 % of the acknowledgements expected from the rate before, and fewer than
every second before (`recovery` uses longer windows if writes are few). The dip is the period with the most missing
acknowledgements compared with that share (the maximum subarray, Kadane), so a pause of 300 ms is a dip of 300 ms, not
of all the seconds that it touches. Differences that chance explains are ignored: less than three standard deviations of
as many independent writes (Poisson).
"""

from __future__ import annotations

from dataclasses import dataclass
from math import sqrt

from confman_tui.cluster.downtime.ack_history import BINS_PER_SECOND, AckHistory
from confman_tui.cluster.recovery import RECOVERED_SHARE, measuring_span_s

MIN_STANDARD_DEVIATIONS = 3.0


@dataclass(frozen=True, slots=True)
class Dip:
    start: float
    end: float
    share: float
    """The write rate in the dip, as a share of the rate before."""
    missed: float
    """Writes missing in it compared with the rate before."""


def dip_between(history: AckHistory, since: float, until: float, rate: float, before_s: float) -> Dip | None:
    """Return the dip between two times, if any; all acknowledgements before ``until`` must be known. ``rate`` is the
    writes per second over the ``before_s`` before ``since``."""
    width = round(measuring_span_s(rate) * BINS_PER_SECOND)
    counts = [count for _, count in history.counts_per_bin(since, until)]
    earlier = [count for _, count in history.counts_per_bin(since - before_s, since)]
    expected = RECOVERED_SHARE * rate * width / BINS_PER_SECOND
    weakest = min([expected, *_sliding_sums(earlier, width)])
    if min(_sliding_sums(counts, width), default=weakest) >= weakest:
        return None
    first, last = _largest_shortfall(counts, RECOVERED_SHARE * rate / BINS_PER_SECOND)
    seconds = (last - first) / BINS_PER_SECOND
    count = sum(counts[first:last])
    if rate * seconds - count < MIN_STANDARD_DEVIATIONS * sqrt(rate * seconds):
        return None
    start = max(since, int(since * BINS_PER_SECOND + first) / BINS_PER_SECOND)
    return Dip(start, start + seconds, count / (rate * seconds), rate * seconds - count)


def _sliding_sums(counts: list[int], width: int) -> list[int]:
    return [sum(counts[at : at + width]) for at in range(len(counts) - width + 1)]


def _largest_shortfall(counts: list[int], expected: float) -> tuple[int, int]:
    best, found, missing, first = 0.0, (0, 1), 0.0, 0
    for at, count in enumerate(counts):
        if missing <= 0:
            missing, first = 0.0, at
        missing += expected - count
        if missing > best:
            best, found = missing, (first, at + 1)
    return found
