"""Chooses the request rate of a capacity search's next trial: doubles it until a trial fails, bisects, then repeats the
highest passing and the lowest failing rate to confirm them."""

from __future__ import annotations

from math import sqrt

from confman_tui.results.capacity import Capacity

START_RATE = 100
RESOLUTION = 1.05
"""The search ends when the lowest failing rate is at most this many times the highest passing rate."""


def next_rate(results_so_far: Capacity, start_rate: int, max_new_rate: int) -> int | None:
    """Return the next rate to try in requests/s, or None when the search is complete. If two trials at one rate
    disagree, a third decides, so that one outlier does not change the result."""
    low, failing = results_so_far.rps, results_so_far.lowest_failed_trial
    if (
        results_so_far.trials
        and results_so_far.pass_margin(last := results_so_far.trials[-1].rate) == 0
        and last <= results_so_far.max_allowed_rate
    ):
        return last
    max_new_rate = int(min(max_new_rate, results_so_far.max_allowed_rate))
    if low is None:
        if failing is None:
            return max(1, min(start_rate, max_new_rate))
        return max(1, failing.rate // 4) if failing.rate > 1 else None
    if failing is None:
        if max_new_rate > low:
            return min(2 * low, max_new_rate)
    elif min(failing.rate, max_new_rate) > low * RESOLUTION:
        middle = min(_round_to_3_digits(sqrt(low * failing.rate)), max_new_rate)
        if low < middle < failing.rate:
            return middle
    if not results_so_far.confirmed:
        return low
    if (
        failing is not None
        and failing.rate <= max_new_rate
        and results_so_far.pass_and_fail_counts(failing.rate)[1] < 2
    ):
        return failing.rate
    return None


def _round_to_3_digits(rate: float) -> int:
    return round(float(f"{rate:.3g}"))
