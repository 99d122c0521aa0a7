"""Takes back the verdicts that something other than the cluster's speed can explain, in ``compare`` and in ``ab``.

- Failing is no speed-up. A side that answers its slowest requests with an error, or lets them time out, has lower
  latencies, and its users get to send more.
- Even without more failures, a side's latencies may be lower only because its slowest requests timed out or hung.
- A lower bound can show that its side has the higher value, but not the lower one.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace
from statistics import median
from typing import Protocol

from confman_tui.results.comparison.metrics import FAILURE_RATE, including_zero, is_of_speed
from confman_tui.results.comparison.model import ComparisonVerdict, MetricComparison, OldOrNew
from confman_tui.results.comparison.unanswered import Understatements, usual_factor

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


class MeasuredRun(Protocol):
    """What one run of a side says about the limits of its own values."""

    @property
    def lower_bounds(self) -> Collection[str]:
        """The names of the metrics whose true value may be higher."""

    @property
    def understatements(self) -> Understatements: ...


def without_unproven_verdicts(
    rows: Sequence[MetricComparison], old: Sequence[MeasuredRun], new: Sequence[MeasuredRun]
) -> tuple[MetricComparison, ...]:
    failing = failing_side(rows)
    checked = []
    for row in rows:
        name = row.metric.name
        row = replace(
            row,
            old_is_lower_bound=any(name in run.lower_bounds for run in old),
            new_is_lower_bound=any(name in run.lower_bounds for run in new),
        )
        lower_value_is_bound = row.old_is_lower_bound if (row.shift or 0.0) > 0 else row.new_is_lower_bound
        if is_of_speed(row.metric) and failing is not None and row.better_side == failing:
            row = withheld(row, ComparisonVerdict.FAILURES_DIFFER)
        elif lower_value_is_bound and row.better_side is not None:
            row = withheld(row, ComparisonVerdict.LOWER_BOUND)
        elif row.better_side == "old" and _gains_by_unanswered(row, faster=old, slower=new):
            row = withheld(replace(row, old_is_lower_bound=True), ComparisonVerdict.LOWER_BOUND)
        elif row.better_side == "new" and _gains_by_unanswered(row, faster=new, slower=old):
            row = withheld(replace(row, new_is_lower_bound=True), ComparisonVerdict.LOWER_BOUND)
        checked.append(row)
    return tuple(checked)


def _gains_by_unanswered(row: MetricComparison, faster: Sequence[MeasuredRun], slower: Sequence[MeasuredRun]) -> bool:
    """Return whether half or more of a side's lead in a latency goes once both sides' unanswered requests count. Half
    of a lead by a factor of 9 is a factor of 3."""
    name = row.metric.name
    of_faster = usual_factor([run.understatements for run in faster], name)
    of_slower = usual_factor([run.understatements for run in slower], name)
    if of_faster <= of_slower:
        return False
    low, high = sorted((median(row.old_values), median(row.new_values)))
    return low * (of_faster / of_slower) ** 2 >= high


def withheld(row: MetricComparison, why: ComparisonVerdict) -> MetricComparison:
    return replace(including_zero(row), verdict=why)
