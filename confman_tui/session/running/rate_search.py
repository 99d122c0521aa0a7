"""Chooses the request rate of a capacity search's next trial: doubles it until a trial fails, bisects, then repeats the
highest passing and the lowest failing rate to confirm them."""

from __future__ import annotations

from math import sqrt

from confman_tui.results.capacity import Capacity

START_RATE = 100
RESOLUTION = 1.05
"""The search ends when the lowest failing rate is at most this many times the highest passing rate."""


def next_rate(found: Capacity, start: int, ceiling: int) -> int | None:
    """Return the next rate to try in requests/s, or None when the search is complete. If two trials at one rate
    disagree, a third decides, so that one outlier does not change the result."""
    low, failing = found.rps, found.failing
    if found.trials and found.pass_margin(last := found.trials[-1].rate) == 0 and last <= found.safe_rate:
        return last
    ceiling = int(min(ceiling, found.safe_rate))
    if low is None:
        if failing is None:
            return max(1, min(start, ceiling))
        return max(1, failing.rate // 4) if failing.rate > 1 else None
    if failing is None:
        if ceiling > low:
            return min(2 * low, ceiling)
    elif min(failing.rate, ceiling) > low * RESOLUTION:
        middle = min(_round_to_3_digits(sqrt(low * failing.rate)), ceiling)
        if low < middle < failing.rate:
            return middle
    if not found.confirmed:
        return low
    if failing is not None and failing.rate <= ceiling and found.passed_and_failed(failing.rate)[1] < 2:
        return failing.rate
    return None


def _round_to_3_digits(rate: float) -> int:
    return round(float(f"{rate:.3g}"))
