"""Compares the two sides of an experiment, pair by pair."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace
from statistics import fmean, geometric_mean

import msgspec

from confman_tui.ab.model import SIDES, Experiment, ExperimentSample, SideName
from confman_tui.results.comparison.metrics import metrics_to_compare
from confman_tui.results.comparison.model import (
    ComparedMetric,
    ComparisonVerdict,
    MetricComparison,
    RunComparison,
    Side,
    SignificanceTest,
)
from confman_tui.results.comparison.withheld import without_unproven_verdicts
from confman_tui.results.statistics.joint_test import ERROR_RATE
from confman_tui.results.statistics.paired_test import MIN_PAIRS, PairedDifferences, PairedResult, paired_results

_MIN_PAIRS_TO_SHOW = 3


class _PairedValues(msgspec.Struct, frozen=True):
    """One metric of one load, with (A, B) for each pair; None where a side lacks it."""

    load: str
    metric: ComparedMetric
    pairs: tuple[tuple[float, float] | None, ...]

    @property
    def known(self) -> list[tuple[float, float]]:
        return list(filter(None, self.pairs))

    @property
    def is_ratio(self) -> bool:
        """Whether logarithms are compared, since drift scales both sides of a pair alike."""
        return self.metric.is_relative and all(min(pair) > 0 for pair in self.known)

    def differences(self) -> PairedDifferences:
        scale = math.log if self.is_ratio else float
        values = tuple(None if pair is None else scale(pair[1]) - scale(pair[0]) for pair in self.pairs)
        return PairedDifferences(values, self.metric.weight)


def compare_experiment(experiment: Experiment) -> list[RunComparison]:
    """Return a comparison for each load, corrected over all of them together; none before the first pair."""
    pairs = experiment.pairs
    if not pairs:
        return []
    rows = [row for load in experiment.loads for row in _paired_values(load.name, pairs)]
    results = paired_results([row.differences() for row in rows])
    compared = [(row.load, _compare(row, result)) for row, result in zip(rows, results, strict=True)]
    return [
        RunComparison(
            load.name,
            _side(experiment, "A", load.name, [a for a, _ in pairs]),
            _side(experiment, "B", load.name, [b for _, b in pairs]),
            without_unproven_verdicts(
                [metric for name, metric in compared if name == load.name],
                _lower_bounds(load.name, [a for a, _ in pairs]),
                _lower_bounds(load.name, [b for _, b in pairs]),
            ),
            side_names=SIDES,
        )
        for load in experiment.loads
    ]


def _lower_bounds(load: str, samples: Sequence[ExperimentSample]) -> set[str]:
    measurements = (measurement for sample in samples for measurement in sample.measurements)
    return {name for measurement in measurements if measurement.load == load for name in measurement.lower_bounds}


def _paired_values(load: str, pairs: Sequence[tuple[ExperimentSample, ExperimentSample]]) -> list[_PairedValues]:
    """Return the load's metrics, without those that only a few pairs happen to have, such as a stray election's."""
    values = [(a.values_of(load), b.values_of(load)) for a, b in pairs]
    rows = [
        _PairedValues(
            load,
            replace(metric, method=SignificanceTest.PAIRED),
            tuple((a[metric.name], b[metric.name]) if metric.name in a.keys() & b.keys() else None for a, b in values),
        )
        for metric in metrics_to_compare([side for pair in values for side in pair if side])
    ]
    needed = min(_MIN_PAIRS_TO_SHOW, sum(map(all, values)))
    return [row for row in rows if len(row.known) >= max(1, needed)]


def _compare(row: _PairedValues, result: PairedResult | None) -> MetricComparison:
    metric, (a_values, b_values) = row.metric, zip(*row.known, strict=True)
    a, b = map(geometric_mean if row.is_ratio else fmean, (a_values, b_values))
    compared = MetricComparison(metric, a_values, b_values, a, b, shift=b - a)
    if result is None:
        return compared

    def as_shift(difference: float) -> float:
        return a * math.expm1(min(difference, 20.0)) if row.is_ratio else difference

    low, high = as_shift(result.mean - result.margin), as_shift(result.mean + result.margin)
    # a change from zero can't be given as a share, so any change counts
    matters = (compared.change is None or abs(compared.change) >= metric.min_change) and max(a, b) >= metric.floor
    if matters and result.adjusted_p <= ERROR_RATE and low * high > 0:
        verdict = metric.verdict_on(b - a)
    else:
        verdict, low, high = ComparisonVerdict.NO_DIFFERENCE, min(low, 0.0), max(high, 0.0)
    compared = replace(
        compared, shift_low=low, shift_high=high, p=result.p, adjusted_p=result.adjusted_p, verdict=verdict
    )
    if not (metric.is_relative and a > 0 and result.deviation and math.isfinite(result.needed_t)):
        return compared

    def as_difference(change: float) -> float:
        return math.log1p(change) if row.is_ratio else change * a

    least, small = map(as_difference, (max(metric.min_change, metric.floor / a - 1), metric.small_change))
    return replace(
        compared,
        detectable=as_shift(result.detectable_above(least)) / a,
        pairs_needed=result.pairs_to_detect(small, least) if small > least else None,
    )


def _side(experiment: Experiment, side: SideName, load: str, samples: Sequence[ExperimentSample]) -> Side:
    ids = tuple(one.run_id for sample in samples for one in sample.measurements if one.load == load)
    title, count = experiment.title_of(side) or side, len(samples)
    return Side(ids, title, count, samples[0].started, None, "sample", samples=count)


def earlier_comparisons(experiment: Experiment, count: int) -> list[list[RunComparison]]:
    """Return the comparisons after up to ``count`` evenly spread pairs, from the first with an interval to the last."""
    last = len(experiment.pairs)
    numbers = {round(MIN_PAIRS + (last - MIN_PAIRS) * step / (count - 1)) for step in range(count)}
    return (
        [compare_experiment(experiment.until_pair(number)) for number in sorted(numbers)] if last >= MIN_PAIRS else []
    )
