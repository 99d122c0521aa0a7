"""Compares the two sides of an experiment, pair by pair.

Each metric of each load gives one difference for each pair: B minus A. `paired_test` tests all of these together, and
this module turns its results into the rows of a comparison. A change is given in three units here:

- a *difference* is what the test works on: log(B) - log(A) if the metric is compared as a ratio, otherwise B - A;
- a *shift* is B - A in the metric's own unit;
- a *change* is the shift as a share of A.

Example: from 1,000 to 1,100 requests a second is a difference of 0.095, a shift of 100 and a change of 0.1.
"""

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import chain
from statistics import fmean, geometric_mean
from typing import NamedTuple

import msgspec

from confman_tui.features.ab.model import SIDES, Experiment, ExperimentSample, Measurement, SideName
from confman_tui.results.comparison.metrics import including_zero, is_large_enough, metrics_to_compare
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
_MAX_LOG_RATIO = 20.0
"""Keeps the exponential function from overflowing."""


class _ValuePair(NamedTuple):
    a: float
    b: float


class _PairedValues(msgspec.Struct, frozen=True):
    """The values of one metric of one load."""

    load: str
    metric: ComparedMetric
    pairs: tuple[_ValuePair | None, ...]
    """None for a pair in which a side lacks the metric."""

    @property
    def known(self) -> list[_ValuePair]:
        return [pair for pair in self.pairs if pair is not None]

    @property
    def is_ratio(self) -> bool:
        """Whether logarithms are compared, since drift scales both sides of a pair alike."""
        return self.metric.is_relative and all(min(pair) > 0 for pair in self.known)

    def differences(self) -> PairedDifferences:
        is_ratio = self.is_ratio
        differences: list[float | None] = []
        for pair in self.pairs:
            if pair is None:
                differences.append(None)
            elif is_ratio:
                differences.append(math.log(pair.b) - math.log(pair.a))
            else:
                differences.append(float(pair.b) - float(pair.a))
        return PairedDifferences(tuple(differences), self.metric.weight)

    def shift_of(self, difference: float, mean_of_a: float) -> float:
        if self.is_ratio:
            return mean_of_a * math.expm1(min(difference, _MAX_LOG_RATIO))
        return difference

    def difference_of(self, change: float, mean_of_a: float) -> float:
        if self.is_ratio:
            return math.log1p(change)
        return change * mean_of_a


def compare_experiment(experiment: Experiment) -> list[RunComparison]:
    """Return a comparison for each load, corrected over all of them together; none before the first pair."""
    pairs = experiment.pairs
    if not pairs:
        return []
    rows: list[_PairedValues] = []
    for load in experiment.loads:
        rows += _paired_values(load.name, pairs)
    results = paired_results([row.differences() for row in rows])

    a_samples = [a for a, _ in pairs]
    b_samples = [b for _, b in pairs]
    comparisons = []
    for load in experiment.loads:
        name = load.name
        metrics = [_compare(row, result) for row, result in zip(rows, results, strict=True) if row.load == name]
        proven = without_unproven_verdicts(
            metrics, [*_measurements(name, a_samples)], [*_measurements(name, b_samples)]
        )
        side_a = _side(experiment, "A", name, a_samples)
        side_b = _side(experiment, "B", name, b_samples)
        comparisons.append(RunComparison(name, side_a, side_b, proven, side_names=SIDES))
    return comparisons


def _measurements(load: str, samples: Sequence[ExperimentSample]) -> Iterator[Measurement]:
    for sample in samples:
        for measurement in sample.measurements:
            if measurement.load == load:
                yield measurement


def _paired_values(load: str, pairs: Sequence[tuple[ExperimentSample, ExperimentSample]]) -> list[_PairedValues]:
    """Return the load's metrics, without those that only a few pairs happen to have, such as a stray election's."""
    values_by_pair = [(a.values_of(load), b.values_of(load)) for a, b in pairs]
    measured_samples = [values for values in chain.from_iterable(values_by_pair) if values]
    measured_pairs = sum(1 for a, b in values_by_pair if a and b)
    min_pairs = max(1, min(_MIN_PAIRS_TO_SHOW, measured_pairs))

    rows = []
    for metric in metrics_to_compare(measured_samples):
        value_pairs = tuple(_value_pair(metric.name, a, b) for a, b in values_by_pair)
        row = _PairedValues(load, replace(metric, method=SignificanceTest.PAIRED), value_pairs)
        if len(row.known) >= min_pairs:
            rows.append(row)
    return rows


def _value_pair(metric_name: str, a: Mapping[str, float], b: Mapping[str, float]) -> _ValuePair | None:
    if metric_name in a and metric_name in b:
        return _ValuePair(a[metric_name], b[metric_name])
    return None


def _compare(row: _PairedValues, result: PairedResult | None) -> MetricComparison:
    """Return the metric's row in the comparison. Without a test's ``result`` it has values, but no verdict."""
    a_values = tuple(pair.a for pair in row.known)
    b_values = tuple(pair.b for pair in row.known)
    mean = geometric_mean if row.is_ratio else fmean
    a = mean(a_values)
    b = mean(b_values)
    compared = MetricComparison(row.metric, a_values, b_values, a, b, shift=b - a)
    if result is None:
        return compared

    low = row.shift_of(result.mean - result.margin, a)
    high = row.shift_of(result.mean + result.margin, a)
    compared = replace(compared, shift_low=low, shift_high=high, p=result.p, adjusted_p=result.adjusted_p)
    interval_excludes_zero = low * high > 0
    if is_large_enough(compared) and result.adjusted_p <= ERROR_RATE and interval_excludes_zero:
        compared = replace(compared, verdict=row.metric.verdict_on(b - a))
    else:
        compared = replace(including_zero(compared), verdict=ComparisonVerdict.NO_DIFFERENCE)
    return _with_sensitivity(compared, row, result, a)


def _with_sensitivity(
    compared: MetricComparison, row: _PairedValues, result: PairedResult, mean_of_a: float
) -> MetricComparison:
    """Add the smallest change that the experiment would have found, and the pairs that a small change needs.

    A change counts only if it is at least the metric's ``min_change``, and takes the value to the metric's ``floor``,
    below which all values count as equal. The metric's ``small_change`` says how large a "small" change is.
    """
    metric = row.metric
    can_estimate = metric.is_relative and mean_of_a > 0 and result.deviation and math.isfinite(result.needed_t)
    if not can_estimate:
        return compared
    change_to_reach_floor = metric.floor / mean_of_a - 1
    min_difference = row.difference_of(max(metric.min_change, change_to_reach_floor), mean_of_a)
    small_difference = row.difference_of(metric.small_change, mean_of_a)

    detectable_shift = row.shift_of(result.detectable_above(min_difference), mean_of_a)
    pairs_needed = None
    if small_difference > min_difference:
        pairs_needed = result.pairs_to_detect(small_difference, min_difference)
    return replace(compared, detectable=detectable_shift / mean_of_a, pairs_needed=pairs_needed)


def _side(experiment: Experiment, side: SideName, load: str, samples: Sequence[ExperimentSample]) -> Side:
    return Side(
        ids=tuple(measurement.run_id for measurement in _measurements(load, samples)),
        label=experiment.title_of(side) or side,
        runs=len(samples),
        started=samples[0].started,
        entries_before=None,
        sample_kind="sample",
        samples=len(samples),
    )


def earlier_comparisons(experiment: Experiment, count: int) -> list[list[RunComparison]]:
    """Return the comparisons as they were at up to ``count`` evenly spread points of the experiment: from the first
    pair after which there was an interval, to the last pair."""
    last_pair = len(experiment.pairs)
    if last_pair < MIN_PAIRS:
        return []
    pair_numbers = {round(MIN_PAIRS + (last_pair - MIN_PAIRS) * step / (count - 1)) for step in range(count)}
    return [compare_experiment(experiment.until_pair(number)) for number in sorted(pair_numbers)]
