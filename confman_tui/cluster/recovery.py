"""Finds when throughput has recovered after an election: the first moment from which it is 90 % of the rate before.
Pure.

From the first acknowledged write on, in steps of 100 ms, the acknowledgements of the next second must reach at least 90
% of the mean rate before. At rates below 10/s, the time for 10 writes is used instead of a second, but at most 5 s:
over a shorter time, chance would decide.
"""

from __future__ import annotations

from math import ceil

from confman_tui.cluster.downtime.ack_history import BINS_PER_SECOND, AckHistory

RECOVERED_SHARE = 0.9
"""Share of the previous throughput that counts as recovered."""
BEFORE_S = 5.0
"""The previous throughput is the mean over this many seconds before the outage, or fewer if the load or an earlier
election began within them."""
LEAST_BEFORE_S = 1.0
"""Least seconds of comparable throughput before the outage; with fewer, no recovery is computed."""
EXPECTED_WRITES = 10
"""Throughput is measured over 1 s, or over the time in which this many writes are expected …"""
MOST_SPAN_S = 5.0
"""… at most this long."""


def rate_before(history: AckHistory, outage: float, known_from: float) -> float | None:
    """Acknowledgements per second before ``outage``; None if too little is known.

    Args:
        history: of the acknowledgements.
        outage: when it began.
        known_from: since when the load has been unchanged.
    """
    until = int(outage * BINS_PER_SECOND) / BINS_PER_SECOND
    start = ceil(max(until - BEFORE_S, known_from) * BINS_PER_SECOND) / BINS_PER_SECOND
    if until - start < LEAST_BEFORE_S - 1e-6:
        return None
    count = history.between(start, until)
    return count / (until - start) if count else None


def span_of(rate: float) -> float:
    """Over how many seconds throughput is measured at this rate of writes per second."""
    return min(max(1.0, EXPECTED_WRITES / rate), MOST_SPAN_S)


def back_at(history: AckHistory, first_write: float, rate: float, known_until: float) -> float | None:
    """When throughput had recovered; None if it has not yet.

    Args:
        history: of the acknowledgements.
        first_write: the first one after the outage.
        rate: from `rate_before`.
        known_until: until when all acknowledgements are known.
    """
    span = span_of(rate)
    step = ceil(first_write * BINS_PER_SECOND) - 1
    while (at := step / BINS_PER_SECOND) + span <= known_until:
        if history.between(at, at + span) >= RECOVERED_SHARE * rate * span:
            return max(at, first_write)
        step += 1
    return None
