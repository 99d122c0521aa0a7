"""Finds when throughput is back at 90 % of the rate before an election. No I/O.

A one-second window slides forward from the first acknowledged write, in steps of 100 ms, until it holds enough writes
from its start on, and so does the window after it. One window alone would be filled by the burst of writes that waited
for the new leader. Below 10 writes/s, a window is as long as 10 writes take (at most 5 s), because chance would
dominate a shorter one."""

from math import ceil, sqrt

from confman_tui.cluster.downtime.ack_history import BINS_PER_SECOND, AckHistory

RECOVERED_SHARE = 0.9
BASELINE_S = 5.0
"""The rate before an outage is the mean over this time, or since the last load change or election."""
MIN_BASELINE_S = 1.0
MIN_WRITES_PER_MEASUREMENT = 10
MAX_MEASURING_SPAN_S = 5.0
_CHANCE_DEVIATIONS = 2.0
"""How many standard deviations of a Poisson count are put down to chance."""


def rate_before(history: AckHistory, outage_start: float, steady_since: float) -> float | None:
    """Return the acknowledgements per second before time ``outage_start``; None without enough steady load."""
    until = int(outage_start * BINS_PER_SECOND) / BINS_PER_SECOND
    start = ceil(max(until - BASELINE_S, steady_since) * BINS_PER_SECOND) / BINS_PER_SECOND
    if until - start < MIN_BASELINE_S - 1e-6:
        return None
    count = history.count_between(start, until)
    return count / (until - start) if count else None


def measuring_span_s(rate: float) -> float:
    """Return the seconds over which throughput is measured at this write rate."""
    return min(max(1.0, MIN_WRITES_PER_MEASUREMENT / rate), MAX_MEASURING_SPAN_S)


def recovered_at(history: AckHistory, first_write_at: float, baseline_rate: float, known_until: float) -> float | None:
    """Return when throughput had recovered from an outage; None if not by ``known_until``."""
    span, wanted_rate = measuring_span_s(baseline_rate), RECOVERED_SHARE * baseline_rate
    step = ceil(first_write_at * BINS_PER_SECOND) - 1
    while (at := step / BINS_PER_SECOND) + 2 * span <= known_until:
        counts = (history.count_between(start, start + span) for start in (at, at + span))
        if min(counts) >= wanted_rate * span and _keeps_pace(history, at, span, wanted_rate):
            return max(at, first_write_at)
        step += 1
    return None


def _keeps_pace(history: AckHistory, start: float, span_s: float, rate: float) -> bool:
    """Return whether the writes of a window never fall further behind ``rate`` than chance explains, as they do if the
    window begins with a lull and ends with a burst. The first bin is left out: the first write may be at its end."""
    for bins in range(1, round(span_s * BINS_PER_SECOND)):
        expected, since = rate * bins / BINS_PER_SECOND, start + 1 / BINS_PER_SECOND
        behind = expected - history.count_between(start, since + bins / BINS_PER_SECOND)
        if behind > _CHANCE_DEVIATIONS * sqrt(expected):
            return False
    return True
