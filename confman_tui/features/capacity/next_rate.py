"""Chooses the rate of a search's next trial, from the trials so far."""

from math import sqrt

from confman_tui.features.capacity.trials import RESOLUTION, Capacity


def next_rate(results_so_far: Capacity, start_rate: int, max_new_rate: int) -> int | None:
    """Return the next rate to try in requests/s, or None when the search is complete. The rate is doubled, up to
    ``max_new_rate``, until a trial fails, then bisected; then the highest passing and the lowest failing rate are
    repeated to confirm them. If two trials at one rate disagree, a third decides, so that one outlier has no effect.

    Example: a cluster sustains 500 requests/s. 100, 200 and 400 pass, and 800 fails. Bisecting by the geometric mean,
    566 fails, 476 passes, 519 fails and 497 passes. 497 and 519 are less than 5 % apart, so each is tried once more,
    and the search is complete.

    If no rate has passed yet, the lowest failing rate is divided by 4. After an election, no rate above
    `Capacity.max_allowed_rate` is tried, not even to confirm a result.
    """
    low = results_so_far.rps
    failing = results_so_far.lowest_failed_trial
    # The last rate is undecided if it has passed as often as it has failed, or if its only trial was void.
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
