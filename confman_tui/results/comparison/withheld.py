"""Takes back the verdicts that something other than the cluster's speed can explain, in ``compare`` and in ``ab``.

- Failing is no speed-up. A side that answers its slowest requests with an error, or lets them time out, has lower
  latencies, and its users get to send more.
- A lower bound can show that its side has the higher value, but not the lower one.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace
from statistics import median

from confman_tui.results.comparison.metrics import FAILURE_RATE, including_zero, is_of_speed
from confman_tui.results.comparison.model import ComparisonVerdict, MetricComparison, OldOrNew

_CLEAR_FACTOR = 2.0
_CLEAR_DIFFERENCE = 0.05
"""Failure rates differ clearly by `_CLEAR_FACTOR`, or by this share of the requests."""


def side_with_more_failures(old_rates: Sequence[float], new_rates: Sequence[float]) -> OldOrNew | None:
    """Decide from the failure rate of each run, even if the runs are too few for a test."""
    if not (old_rates and new_rates):
        return None
    if _is_clearly_higher(new_rates, old_rates):
        return "new"
    return "old" if _is_clearly_higher(old_rates, new_rates) else None


def _is_clearly_higher(rates: Sequence[float], others: Sequence[float]) -> bool:
    high = median(rates)
    low = median(others)
    return high - low >= _CLEAR_DIFFERENCE or (high - low >= FAILURE_RATE.min_change and high > _CLEAR_FACTOR * low)


def failing_side(rows: Sequence[MetricComparison]) -> OldOrNew | None:
    """Return the side of a comparison that had clearly more failed requests, if any."""
    failed = next((row for row in rows if row.metric.name == FAILURE_RATE.name), None)
    if failed is None:
        return None
    if failed.better_side is not None:
        return "old" if failed.better_side == "new" else "new"
    return side_with_more_failures(failed.old_values, failed.new_values)


def without_unproven_verdicts(
    rows: Sequence[MetricComparison], old_lower_bounds: Collection[str], new_lower_bounds: Collection[str]
) -> tuple[MetricComparison, ...]:
    """The lower bounds are the names of the metrics that are one in any run of that side."""
    failing = failing_side(rows)
    checked = []
    for row in rows:
        name = row.metric.name
        row = replace(row, old_is_lower_bound=name in old_lower_bounds, new_is_lower_bound=name in new_lower_bounds)
        lower_value_is_bound = row.old_is_lower_bound if (row.shift or 0.0) > 0 else row.new_is_lower_bound
        if is_of_speed(row.metric) and failing is not None and row.better_side == failing:
            row = withheld(row, ComparisonVerdict.FAILURES_DIFFER)
        elif lower_value_is_bound and row.better_side is not None:
            row = withheld(row, ComparisonVerdict.LOWER_BOUND)
        checked.append(row)
    return tuple(checked)


def withheld(row: MetricComparison, why: ComparisonVerdict) -> MetricComparison:
    return replace(including_zero(row), verdict=why)
