"""Finds when throughput is back at 90 % of the rate before an election. No I/O. A one-second window slides forward from
the first acknowledged write, in steps of 100 ms, until it holds enough writes. Below 10 writes/s, the window is as long
as 10 writes take (at most 5 s), because chance would dominate a shorter one."""

from __future__ import annotations

from math import ceil

from confman_tui.cluster.downtime.ack_history import BINS_PER_SECOND, AckHistory

RECOVERED_SHARE = 0.9
BASELINE_S = 5.0
"""The rate before an outage is the mean over this time, or since the last load change or election."""
MIN_BASELINE_S = 1.0
MIN_WRITES_PER_MEASUREMENT = 10
MAX_MEASURING_SPAN_S = 5.0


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
    span = measuring_span_s(baseline_rate)
    step = ceil(first_write_at * BINS_PER_SECOND) - 1
    while (at := step / BINS_PER_SECOND) + span <= known_until:
        if history.count_between(at, at + span) >= RECOVERED_SHARE * baseline_rate * span:
            return max(at, first_write_at)
        step += 1
    return None
