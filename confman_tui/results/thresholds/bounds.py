"""Aggregates values, and checks a threshold against a value that is exact, a lower bound or unknown."""

from collections.abc import Sequence
from dataclasses import replace
from math import inf

from confman_tui.core.percentiles import percentile
from confman_tui.results.model import ThresholdOutcome, ThresholdState
from confman_tui.results.thresholds.grammar import Threshold


def aggregate(values: Sequence[float], aggregation: str, percent: float | None) -> float | None:
    """Return the count, total, mean (``percent`` is None) or percentile; the last two are None without values."""
    if aggregation == "count":
        return float(len(values))
    if aggregation == "total":
        return sum(values)
    if not values:
        return None
    if percent is None:
        return sum(values) / len(values)
    return min(values) if percent == 0 else percentile(values, percent)


def threshold_result(
    threshold: Threshold, state: ThresholdState, value: float | None = None, why: str = ""
) -> ThresholdOutcome:
    return ThresholdOutcome(str(threshold), state, threshold.measured_in, threshold.limit, value, why)


def check_value(threshold: Threshold, value: float | None, why: str = "") -> ThresholdOutcome:
    """Check a value against the threshold. If the value is None, the result is unknown, with the reason ``why``."""
    if value is None:
        return threshold_result(threshold, ThresholdState.UNKNOWN, None, why)
    return threshold_result(
        threshold, ThresholdState.PASSED if threshold.passes(value) else ThresholdState.FAILED, value
    )


def as_lower_bound(threshold: Threshold, checked: ThresholdOutcome, why: str, highest: float = inf) -> ThresholdOutcome:
    """Recheck a result whose true value may be anywhere from the measured value up to ``highest``.

    ``why`` is the reason for that doubt; if it is empty, the value is exact. The result stands if all values in the
    range give the same result. For example, at least 4 s fails ``<3s``, passes ``>3s``, and leaves ``<5s``
    inconclusive.
    """
    lowest = checked.value
    if not why or lowest is None or highest <= lowest:
        return checked
    # The two ends are not enough: a count of at least 2 fails ``==5`` at both, and may still be 5.
    nearest_to_limit = min(max(threshold.limit, lowest), highest)
    if threshold.passes(lowest) == threshold.passes(nearest_to_limit) == threshold.passes(highest):
        return replace(checked, is_lower_bound=True)
    return replace(checked, state=ThresholdState.INCONCLUSIVE, why=why, is_lower_bound=True)
