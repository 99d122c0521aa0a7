"""Which metrics differ between two sets of runs? A permutation test with one error rate for all metrics together.

The method is Westfall and Young's step-down maxT ("Resampling-Based Multiple Testing", 1993, algorithm 4.1, in the form
of Ge, Dudoit and Speed, Test 12, 2003). It is exact for any distribution:

1. Split the runs into two sides in every possible way. Whole runs move, which preserves the metrics' correlations.
2. For each split, compute each metric's statistic: how far the two sides are apart.
3. A metric's p-value is the share of the splits whose largest statistic reaches the metric's observed one. Metrics
   with a larger observed statistic are left out of that maximum: this is the step-down.

Why not a test for each metric? With 15 metrics at 5 %, over half of all comparisons would give a false alarm.
Bonferroni or Holm would find nothing: with five runs a side, a rank test's smallest p is 2/252, which exceeds 5 % once
corrected for seven metrics.

The statistic is Student's t of the logarithms, with three changes that treat all splits alike and so keep the error
rate:

- Variances are shrunk towards a common one, since with few runs some metric's is always small by chance (Smyth's
  moderated t, Statistical Applications in Genetics and Molecular Biology 3, 2004, section 6.2).
- Differences too small to matter count as zero, so that they don't weaken the test of other metrics.
- Each metric's statistic is multiplied by its ``weight``.
"""

import math
from collections.abc import Callable, Sequence
from functools import lru_cache
from itertools import chain, combinations, islice
from operator import itemgetter
from random import Random
from typing import NamedTuple

import msgspec

ERROR_RATE = 0.05
_MAX_EXHAUSTIVE_SPLITS = 6_500
"""Up to this many splits of the runs into two sets (eight runs a side), all are tried; above, a random sample."""
_RANDOM_SPLIT_COUNT = 4_999
_TARGET_GROUPS_PER_SIDE = 100
"""For speed, very many runs are permuted in groups, sized so that the smaller side has at least this many groups."""
_MIN_METRICS_TO_POOL_VARIANCE = 3
_ROUNDING_TOLERANCE = 1e-9
"""Sums of the same numbers in another order differ in their last digits."""

_Group = tuple[int, ...]
"""The indexes of runs that are permuted together."""
_SideSelector = Callable[[Sequence[float]], tuple[float, ...]]


class MetricSamples(msgspec.Struct, frozen=True):
    values: tuple[float | None, ...]
    """One value per run, the old runs first; None if a run lacks the metric."""
    min_change: float
    """The smallest difference that matters: a share (0.05 is 5 %) or, if not ``relative``, in the values' unit."""
    relative: bool = True
    weight: float = 1.0


class _CentredMetric(msgspec.Struct, frozen=True):
    """A metric's values minus their mean (of logarithms if all are positive), summed per permutation group."""

    sum_per_group: list[float]
    """The sum for each group of runs (see `_permutation_groups`); 0 if no run of the group has a value."""
    runs_per_group: list[int] | None
    """How many runs of each group have a value; None if all runs have one."""
    value_count: int
    sum_of_squares: float
    """The sum of the squared values; 0 if all are equal or there are too few."""
    min_change: float
    weight: float
    is_log: bool

    @property
    def degrees_of_freedom(self) -> int:
        return self.value_count - 2


class _Contrast(NamedTuple):
    """How the two sides of one split differ in one metric."""

    difference: float
    """The selected side's mean minus the other's."""
    variance: float
    """The variance of a run within its side, pooled over both sides."""
    variance_factor: float
    """1/n + 1/m for sides of n and m runs: the difference's variance is ``variance`` times this."""


class _VariancePrior(NamedTuple):
    """The variance that the metrics have in common. Infinite degrees of freedom mean that their variances differ only
    by chance, and 0 that they have nothing in common."""

    degrees_of_freedom: float
    variance: float

    def shrink(self, variance: float, degrees_of_freedom: int) -> float:
        """Return the mean of a metric's own variance and the common one, weighted by their degrees of freedom."""
        if math.isinf(self.degrees_of_freedom):
            return self.variance
        weighted_sum = self.degrees_of_freedom * self.variance + degrees_of_freedom * variance
        return weighted_sum / (self.degrees_of_freedom + degrees_of_freedom)


def has_enough_runs(old_count: int, new_count: int) -> bool:
    """Return whether these run counts can give a p-value of 5 % or less: at least 4 against 4, or 3 against 5."""
    return old_count > 0 and new_count > 0 and 2 / math.comb(old_count + new_count, old_count) <= ERROR_RATE


def adjusted_p_values(metrics: Sequence[MetricSamples], old_count: int) -> list[float]:
    """Return each metric's p-value, adjusted for testing all metrics. The first ``old_count`` values are old runs."""
    if not metrics:
        return []
    smaller_side, larger_side = _permutation_groups(len(metrics[0].values), old_count)
    groups = [*smaller_side, *larger_side]
    centred = [_centre(metric, groups) for metric in metrics]
    runs_on_smaller_side = len(smaller_side) * len(smaller_side[0])
    statistics_by_split = [
        _squared_t_statistics(centred, select_side, runs_on_smaller_side)
        for select_side in _splits(len(groups), len(smaller_side))
    ]
    return _step_down_p_values(statistics_by_split)


def _step_down_p_values(statistics_by_split: Sequence[Sequence[float]]) -> list[float]:
    """Return each metric's p-value, from all metrics' statistics in each split. The first split is the observed one."""
    observed = statistics_by_split[0]
    largest_first = sorted(range(len(observed)), key=lambda metric: -observed[metric])
    to_reach = [statistic * (1 - _ROUNDING_TOLERANCE) for statistic in observed]
    splits_reaching = [0] * len(observed)
    for statistics in statistics_by_split:
        largest_so_far = 0.0
        for metric in reversed(largest_first):
            largest_so_far = max(largest_so_far, statistics[metric])
            if largest_so_far >= to_reach[metric]:
                splits_reaching[metric] += 1
    p_values = [1.0] * len(observed)
    p_value = 0.0
    for metric in largest_first:
        # A smaller statistic never gets a smaller p-value.
        p_value = max(p_value, splits_reaching[metric] / len(statistics_by_split))
        if observed[metric] > 0:
            p_values[metric] = p_value
    return p_values


def _permutation_groups(run_count: int, old_count: int) -> tuple[list[_Group], list[_Group]]:
    """Return each side's runs in groups that are permuted as a whole, the smaller side first. Below 200 runs a side,
    each group is one run. From there on, larger random groups keep the test fast and drop under 1 % of the runs."""
    smaller_side, larger_side = sorted((range(old_count), range(old_count, run_count)), key=len)
    group_size = max(1, len(smaller_side) // _TARGET_GROUPS_PER_SIDE)
    random = Random(f"{run_count} {old_count}")

    def in_groups(side: range) -> list[_Group]:
        runs = side if group_size == 1 else random.sample(side, len(side))
        starts = range(0, len(runs) - group_size + 1, group_size)
        return [tuple(runs[start : start + group_size]) for start in starts]

    return in_groups(smaller_side), in_groups(larger_side)


@lru_cache(maxsize=32)
def _splits(group_count: int, side_size: int) -> tuple[_SideSelector, ...]:
    """Return a function per split of the groups that picks one side's values. The observed split comes first, and
    splits that only swap the two sides are skipped."""
    has_equal_sides = 2 * side_size == group_count
    if math.comb(group_count, side_size) <= _MAX_EXHAUSTIVE_SPLITS * (2 if has_equal_sides else 1):
        all_sides = combinations(range(group_count), side_size)
        return tuple(_selector(side) for side in all_sides if not has_equal_sides or side[0] == 0)
    random = Random(f"{group_count} {side_size}")
    random_sides = [random.sample(range(group_count), side_size) for _ in range(_RANDOM_SPLIT_COUNT)]
    return (_selector(range(side_size)), *map(_selector, random_sides))


def _selector(indexes: Sequence[int]) -> _SideSelector:
    if len(indexes) == 1:  # itemgetter would return the value itself, not a tuple
        (index,) = indexes
        return lambda values: (values[index],)
    return itemgetter(*indexes)


def _centre(metric: MetricSamples, groups: Sequence[_Group]) -> _CentredMetric:
    values_by_group = [[value for run in group if (value := metric.values[run]) is not None] for group in groups]
    values = list(chain.from_iterable(values_by_group))
    is_log = metric.relative and min(values, default=0.0) > 0
    if is_log:
        values = [math.log(value) for value in values]
    mean = math.fsum(values) / len(values) if values else 0.0
    deviations = [value - mean for value in values]
    sum_of_squares = math.fsum(deviation**2 for deviation in deviations)
    # A smaller sum is only the rounding of equal values.
    has_spread = len(values) > 2 and sum_of_squares > 1e-24 * (1 + mean * mean)
    if is_log:
        min_change = math.log1p(metric.min_change)
    elif metric.relative:
        min_change = metric.min_change * abs(mean)
    else:
        min_change = metric.min_change
    runs_per_group = [len(group_values) for group_values in values_by_group]
    remaining_deviations = iter(deviations)
    return _CentredMetric(
        sum_per_group=[sum(islice(remaining_deviations, runs)) for runs in runs_per_group],
        runs_per_group=None if min(runs_per_group) == len(groups[0]) else runs_per_group,
        value_count=len(values),
        sum_of_squares=sum_of_squares if has_spread else 0.0,
        min_change=min_change,
        weight=metric.weight,
        is_log=is_log,
    )


def _squared_t_statistics(metrics: Sequence[_CentredMetric], select_side: _SideSelector, side_size: int) -> list[float]:
    """Return each metric's squared statistic in one split; 0 if the difference is unknown or too small to matter."""
    contrasts = [_contrast(metric, select_side, side_size) for metric in metrics]
    prior = _estimate_prior(metrics, contrasts)
    statistics = []
    for metric, contrast in zip(metrics, contrasts, strict=True):
        if contrast is None or abs(contrast.difference) < metric.min_change:
            statistics.append(0.0)
            continue
        variance = contrast.variance
        if metric.is_log:
            variance = prior.shrink(variance, metric.degrees_of_freedom)
        statistics.append((metric.weight * contrast.difference) ** 2 / (variance * contrast.variance_factor))
    return statistics


def _contrast(metric: _CentredMetric, select_side: _SideSelector, side_size: int) -> _Contrast | None:
    """Compare the selected side of ``side_size`` runs with the other; None if a side is empty or no value differs."""
    count = side_size if metric.runs_per_group is None else sum(select_side(metric.runs_per_group))
    other_count = metric.value_count - count
    if count < 1 or other_count < 1 or not metric.sum_of_squares:
        return None
    variance_factor = 1 / count + 1 / other_count
    # The centred values add up to zero, so the other side's sum is this side's, negated.
    side_sum = sum(select_side(metric.sum_per_group))
    squares_within_sides = metric.sum_of_squares - side_sum * side_sum * variance_factor
    variance = max(squares_within_sides, 1e-12 * metric.sum_of_squares) / metric.degrees_of_freedom
    return _Contrast(side_sum * variance_factor, variance, variance_factor)


def _estimate_prior(metrics: Sequence[_CentredMetric], contrasts: Sequence[_Contrast | None]) -> _VariancePrior:
    """Estimate Smyth's prior from the mean and the spread of the logarithms of the metrics' variances."""
    log_variances = []
    chance_spreads = []
    for metric, contrast in zip(metrics, contrasts, strict=True):
        if metric.is_log and contrast is not None:
            half_degrees = metric.degrees_of_freedom / 2
            log_variances.append(math.log(contrast.variance) + _log_minus_digamma(half_degrees))
            chance_spreads.append(_trigamma(half_degrees))
    count = len(log_variances)
    if count < _MIN_METRICS_TO_POOL_VARIANCE:
        return _VariancePrior(degrees_of_freedom=0.0, variance=0.0)
    mean = sum(log_variances) / count
    spread = sum((log_variance - mean) ** 2 for log_variance in log_variances) / (count - 1)
    spread_beyond_chance = spread - sum(chance_spreads) / count
    if spread_beyond_chance <= 1e-6:
        return _VariancePrior(degrees_of_freedom=math.inf, variance=math.exp(mean))
    half_degrees = _inverse_trigamma(spread_beyond_chance)
    return _VariancePrior(2 * half_degrees, math.exp(mean - _log_minus_digamma(half_degrees)))


def _log_minus_digamma(x: float) -> float:
    """Approximate log(x) - digamma(x) by the first two terms of its series."""
    return 0.5 / x + 1 / (12 * x * x)


def _trigamma(x: float) -> float:
    """Approximate trigamma(x) by the first three terms of its series."""
    return 1 / x + 0.5 / x**2 + 1 / (6 * x**3)


def _inverse_trigamma(y: float) -> float:
    """Solve trigamma(x) = y for x, with the first two terms of the series."""
    return (1 + math.sqrt(1 + 2 * y)) / (2 * y)
