"""Measures how long and how far write throughput fell after an event. No I/O. There is a dip if a one-second window
(longer at low rates) has under 90 % of the acknowledged writes that the baseline rate predicts, and fewer than every
baseline window. The dip is the period with the largest total shortfall against that 90 % (Kadane's maximum subarray),
so a pause of 300 ms is a dip of 300 ms, not of whole seconds. A shortfall of less than three standard deviations of a
Poisson process is ignored as chance."""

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
    """The write rate during the dip, as a fraction of the baseline rate."""
    missed: float
    """How many fewer writes were acknowledged during the dip than at the baseline rate."""


def dip_between(history: AckHistory, since: float, until: float, rate: float, before_s: float) -> Dip | None:
    """Return the dip between two times, if any; all acknowledgements before ``until`` must be known. ``rate`` is the
    baseline: the writes per second during the ``before_s`` seconds that precede ``since``."""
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
    """Return the (start, end) indexes of the slice of ``counts`` that falls furthest below ``expected`` per item."""
    best, found, missing, first = 0.0, (0, 1), 0.0, 0
    for at, count in enumerate(counts):
        if missing <= 0:
            missing, first = 0.0, at
        missing += expected - count
        if missing > best:
            best, found = missing, (first, at + 1)
    return found
