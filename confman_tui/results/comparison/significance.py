"""Decides for each metric whether two sets of samples differ significantly."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from statistics import fmean, median

from confman_tui.results.comparison.metrics import MetricValues
from confman_tui.results.comparison.model import ComparedMetric, ComparisonVerdict, MetricComparison, SignificanceTest
from confman_tui.results.statistics.joint_test import ERROR_RATE, MetricSamples, adjusted_p_values, has_enough_runs
from confman_tui.results.statistics.two_samples import Shift, mann_whitney, welch


def compare_metrics(
    metrics: Sequence[ComparedMetric], old: Sequence[MetricValues], new: Sequence[MetricValues]
) -> tuple[MetricComparison, ...]:
    """Compare the old and new samples metric by metric.

    A metric is better or worse if its own test and interval show a change, the joint test of all metrics confirms it
    (so that at most 5 % of equal pairs differ in any metric), and it reaches `ComparedMetric.min_change`. With too few
    samples for the joint test, only means are checked, by Welch's test, at the same error rate.
    """
    shifts = [_estimate_shift(metric, _known_values(metric, old), _known_values(metric, new)) for metric in metrics]
    if has_enough_runs(len(old), len(new)):
        measured = [
            MetricSamples(
                tuple(row.get(metric.name) for row in (*old, *new)),
                metric.min_change,
                metric.is_relative,
                metric.weight,
            )
            for metric in metrics
        ]
        together: list[float | None] = [*adjusted_p_values(measured, len(old))]
    else:
        together = _holm_corrected_p(metrics, shifts)
    return tuple(
        _compare_metric(metric, _known_values(metric, old), _known_values(metric, new), shift, chance)
        for metric, shift, chance in zip(metrics, shifts, together, strict=True)
    )


def _known_values(metric: ComparedMetric, samples: Sequence[MetricValues]) -> tuple[float, ...]:
    return tuple(value for row in samples if (value := row.get(metric.name)) is not None)


def _estimate_shift(metric: ComparedMetric, old: Sequence[float], new: Sequence[float]) -> Shift | None:
    if not old or not new:
        return None
    return welch(old, new) if metric.method is SignificanceTest.WELCH else mann_whitney(old, new)


def _holm_corrected_p(metrics: Sequence[ComparedMetric], shifts: Sequence[Shift | None]) -> list[float | None]:
    """Correct the p-values of the means for multiple tests (S. Holm, Scandinavian Journal of Statistics 6, 1979)."""
    known = sorted(
        (shift.p, at)
        for at, (metric, shift) in enumerate(zip(metrics, shifts, strict=True))
        if metric.method is SignificanceTest.WELCH and shift is not None and shift.p is not None
    )
    found: list[float | None] = [None] * len(metrics)
    highest = 0.0
    for place, (p, at) in enumerate(known):
        found[at] = highest = min(1.0, max(highest, p * (len(known) - place)))
    return found


def _compare_metric(
    metric: ComparedMetric, old: tuple[float, ...], new: tuple[float, ...], shift: Shift | None, joint_p: float | None
) -> MetricComparison:
    middle = fmean if metric.method is SignificanceTest.WELCH else median
    if metric.method is SignificanceTest.MANN_WHITNEY and not has_enough_runs(len(old), len(new)):
        # there may be few samples in total, or few with this metric
        joint_p = None
    compared = MetricComparison(
        metric=metric,
        old_values=old,
        new_values=new,
        old=middle(old) if old else None,
        new=middle(new) if new else None,
        shift=shift.size if shift else None,
        shift_low=shift.low if shift else None,
        shift_high=shift.high if shift else None,
        p=shift.p if shift else None,
        adjusted_p=joint_p,
        verdict=ComparisonVerdict.TOO_FEW,
    )
    return _with_verdict(compared, shift)


def _including_zero(compared: MetricComparison) -> MetricComparison:
    """Extend the confidence interval to include 0, so that it agrees with a verdict of no difference."""
    low, high = compared.shift_low, compared.shift_high
    if low is None or high is None:
        return compared
    return replace(compared, shift_low=min(low, 0.0), shift_high=max(high, 0.0))


def _with_verdict(compared: MetricComparison, shift: Shift | None) -> MetricComparison:
    together, change = compared.adjusted_p, compared.change
    if shift is None or shift.p is None or together is None:
        return _including_zero(compared)
    # a change from zero can't be given as a share, so any change counts
    matters = change is None or abs(change) >= compared.metric.min_change
    matters &= max(compared.old or 0.0, compared.new or 0.0) >= compared.metric.floor
    if not (shift.is_significant and together <= ERROR_RATE and matters):
        return replace(_including_zero(compared), verdict=ComparisonVerdict.NO_DIFFERENCE)
    better = (shift.size > 0) == compared.metric.more_is_better
    return replace(compared, verdict=ComparisonVerdict.BETTER if better else ComparisonVerdict.WORSE)
