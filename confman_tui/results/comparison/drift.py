"""Compares runs that may not have been interleaved. A machine's speed drifts over minutes, and runs on one cluster
depend on each other, so runs that follow one another on the same side count as one sample."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import groupby
from operator import itemgetter

from confman_tui.results.comparison.metrics import MetricValues, Sample, centre_of, compare_metrics, known_values
from confman_tui.results.comparison.model import (
    ComparedMetric,
    ComparisonUnit,
    ComparisonVerdict,
    MetricComparison,
    SignificanceTest,
)
from confman_tui.results.model import TAIL_DRIFT_FACTOR as TAIL_DRIFT_FACTOR
from confman_tui.results.model import drift_factor_of
from confman_tui.results.statistics.joint_test import has_enough_runs

_MIN_DIFFERENCES = {ComparisonUnit.SECONDS: 0.1, ComparisonUnit.SHARE: 0.01}
"""Values near zero change by any factor, so these units must also differ by this much."""

RunsBySample = list[list[Sample]]
"""The runs or drill rounds of each independent sample of one side."""


def independent_samples(old: Sequence[Sample], new: Sequence[Sample]) -> tuple[RunsBySample, RunsBySample]:
    """Group each side's runs into samples that were taken next to a sample of the other side. One invocation is never
    split. A stretch of invocations between two of the other side gives two samples, so that ABBA is two pairs."""
    invocations: dict[tuple[int, str], list[Sample]] = {}
    for side, runs in enumerate((old, new)):
        for run in runs:
            invocations.setdefault((side, run.invocation), []).append(run)
    in_order = sorted(((side, runs) for (side, _), runs in invocations.items()), key=lambda one: one[1][0].started)
    stretches = [(side, [runs for _, runs in stretch]) for side, stretch in groupby(in_order, itemgetter(0))]
    samples: tuple[RunsBySample, RunsBySample] = ([], [])
    for place, (side, stretch) in enumerate(stretches):
        half = len(stretch) // 2 if 0 < place < len(stretches) - 1 else 0
        samples[side].extend(
            [run for runs in part for run in runs] for part in (stretch[:half], stretch[half:]) if part
        )
    return samples


def compare_samples(
    metrics: Sequence[ComparedMetric], old: RunsBySample, new: RunsBySample
) -> tuple[MetricComparison, ...]:
    """Test the samples. If grouping the runs has left too few, only changes beyond any usual drift get a verdict."""
    if has_enough_runs(len(old), len(new)) or all(len(runs) == 1 for runs in (*old, *new)):
        return compare_metrics(metrics, *([_centres(metrics, runs) for runs in side] for side in (old, new)))
    before, after = ([run.values for runs in side for run in runs] for side in (old, new))
    return tuple(_untested(metric, known_values(metric, before), known_values(metric, after)) for metric in metrics)


def _centres(metrics: Sequence[ComparedMetric], runs: Sequence[Sample]) -> MetricValues:
    values = [run.values for run in runs]
    return {metric.name: centre_of(metric, known_values(metric, values)) for metric in metrics}


def _untested(metric: ComparedMetric, old: tuple[float, ...], new: tuple[float, ...]) -> MetricComparison:
    before, after = centre_of(metric, old), centre_of(metric, new)
    compared = MetricComparison(metric, old, new, before, after, verdict=ComparisonVerdict.NOT_SEPARATED)
    if before is None or after is None:
        return compared
    compared = replace(compared, shift=after - before)
    if not (have_ranges(metric, old, new) and are_apart(old, new) and _exceeds_drift(metric, *sorted((before, after)))):
        return compared
    return replace(compared, verdict=metric.verdict_on(after - before))


def have_ranges(metric: ComparedMetric, old: Sequence[float], new: Sequence[float]) -> bool:
    """Two runs a side make a range of means; other metrics scatter more."""
    return min(len(old), len(new)) >= (2 if metric.method is SignificanceTest.WELCH else 3)


def are_apart(old: Sequence[float], new: Sequence[float]) -> bool:
    return max(old) < min(new) or max(new) < min(old)


def _exceeds_drift(metric: ComparedMetric, low: float, high: float) -> bool:
    factor = TAIL_DRIFT_FACTOR if metric.unit is ComparisonUnit.RATIO else drift_factor_of(metric.name)
    return high > factor * low and high >= metric.floor and high - low >= _MIN_DIFFERENCES.get(metric.unit, 0.0)
