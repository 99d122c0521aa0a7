"""Tests which metrics differ between the sides A and B of an experiment, with one error rate for all metrics.

An experiment runs pairs: one run of A and one of B, in random order. For each metric, the input is B minus A in each
pair. If A and B are the same, swapping a pair's two runs gives an equally likely experiment, however the machine
drifts. A swap only flips the sign of that pair's differences.

A *pattern* says which pairs are swapped. Pattern 0 swaps none, so it is the experiment as it was observed. Example: the
differences (3, 1, 2) become (3, -1, 2) under the pattern that swaps the second pair, and their t falls from 3.5 to 1.1.

The test is Westfall and Young's step-down maxT, as in `joint_test`, but for pairs:

1. Compute each metric's Student's t under each pattern, and multiply it by the metric's weight.
2. For each pattern, take the largest t of all metrics. These maxima show how large a t gets by chance.
3. A metric's adjusted p is the share of the patterns whose maximum reaches its observed t. Metrics with a larger
   observed t are left out of that maximum: this is the step-down.

A result also says how large a change the experiment could have found. That follows from the t that a real change
would need. With few pairs we find that t by *planting*: we add a constant to the metric's differences, and search for
the smallest constant with which the test reports the metric.
"""

import math
from collections.abc import Sequence
from functools import lru_cache
from itertools import compress, product
from random import Random
from statistics import NormalDist, fmean, stdev
from typing import NamedTuple

import msgspec

from confman_tui.results.statistics.joint_test import ERROR_RATE
from confman_tui.results.statistics.two_samples import t_quantile, t_two_sided_p

MIN_PAIRS = 6
"""Fewer pairs have too few patterns of swaps to reach 5 %, and Student's distribution does not hold under drift."""
POWER = 0.8
"""A change counts as detectable if an experiment finds it with this probability."""
_MAX_PAIRS_TO_SWAP_EXHAUSTIVELY = 12
_RANDOM_PATTERN_COUNT = 1_999
_MAX_PAIRS_TO_PLANT = 9
"""Up to here, patterns are so few that only planting a difference shows which t the test takes."""
_PLANTED_T_RANGE = 32.0
"""The search for that t ends at this multiple of Student's critical t."""
_PLANTING_STEPS = 10
"""So many bisections of that range make the search exact to 0.4 %."""
_MAX_PAIRS_TO_SEARCH = 50
"""Beyond this, the number of pairs that a change needs comes from the normal distribution."""
_ROUNDING_TOLERANCE = 1e-9
"""Sums of the same numbers in another order differ in their last digits."""

_ByPattern = list[float]
"""One value for each pattern of swaps. The first is that of the observed experiment."""


class PairedDifferences(msgspec.Struct, frozen=True):
    values: tuple[float | None, ...]
    """B minus A in each pair; None if a side lacks the metric."""
    weight: float = 1.0
    """The factor of the metric's t in the test over all metrics."""

    @property
    def known(self) -> list[float]:
        return [value for value in self.values if value is not None]


class PairedResult(msgspec.Struct, frozen=True):
    """The test of one metric, in the unit of its differences."""

    mean: float
    deviation: float
    """The standard deviation of the differences."""
    pairs: int
    p: float
    """The p-value of this metric by itself."""
    adjusted_p: float
    """``p`` corrected for all metrics."""
    critical_t: float
    """The t that the metric must exceed, given the other metrics and its own differences."""
    needed_t: float
    """The t that a real change of this metric alone must reach; infinite if none would be found."""
    metric_count: int
    """How many metrics were tested together."""

    @property
    def margin(self) -> float:
        """Half the width of the mean's 95 % interval, corrected for all metrics."""
        return self.critical_t * self.deviation / math.sqrt(self.pairs)

    def detectable_above(self, min_difference: float) -> float:
        """Return the smallest true difference that another such experiment finds with `POWER`, if its test ignores
        measured differences below ``min_difference``."""
        return _detectable(self.deviation, self.pairs, self.needed_t, min_difference)

    def pairs_to_detect(self, difference: float, min_difference: float) -> int:
        """Estimate how many pairs would find this true difference with `POWER`, if their scatter stays the same.

        ``difference`` must exceed ``min_difference``. The estimate is never below the present number of pairs.
        """
        if self.detectable_above(min_difference) <= difference:
            return self.pairs
        # the p-value that the metric must reach: that of its needed t, but no stricter than Bonferroni's correction
        level = max(t_two_sided_p(self.needed_t, self.pairs - 1), ERROR_RATE / self.metric_count)
        # the median deviation of a few pairs is below the true one (Wilson and Hilferty's approximation)
        deviation = self.deviation / (1 - 2 / (9 * (self.pairs - 1))) ** 1.5

        first_estimate = _pairs_by_normal_distribution(deviation, level, difference, min_difference)
        pairs = max(first_estimate, self.pairs + 1)
        if first_estimate > _MAX_PAIRS_TO_SEARCH:
            return pairs
        while True:
            needed_t = t_quantile(pairs - 1, 1 - level)
            if _detectable(deviation, pairs, needed_t, min_difference) <= difference:
                return pairs
            pairs += 1


class _JointResult(NamedTuple):
    """What the test over all metrics says about one of them."""

    adjusted_p: float
    critical_weighted_t: float


def _pairs_by_normal_distribution(deviation: float, level: float, difference: float, min_difference: float) -> int:
    """Return how many pairs it takes for a true ``difference`` to be, with `POWER`, both significant at ``level`` and
    measured as at least ``min_difference``. This is the textbook formula, which takes the deviation as known."""
    critical_z = NormalDist().inv_cdf(1 - level / 2)
    power_z = NormalDist().inv_cdf(POWER)
    to_be_significant = (critical_z + power_z) / difference
    to_exceed_minimum = power_z / (difference - min_difference)
    return math.ceil((deviation * max(to_be_significant, to_exceed_minimum)) ** 2)


def _detectable(deviation: float, pairs: int, needed_t: float, min_difference: float) -> float:
    """Return the smallest true difference that an experiment of this many pairs finds with `POWER`.

    The measured difference must reach both ``needed_t`` standard errors and ``min_difference``. The true one must be
    larger than that, because the next experiment's mean scatters around it. The first hurdle scatters too, since both
    experiments estimate it from their own deviation.
    """
    standard_error = deviation / math.sqrt(pairs)
    power_t = t_quantile(pairs - 1, 2 * POWER - 1)  # the one-sided quantile of POWER
    room_for_scatter = power_t * math.sqrt(1 + needed_t**2 / (pairs - 1))
    to_be_significant = standard_error * (needed_t + room_for_scatter)
    to_exceed_minimum = min_difference + power_t * standard_error
    return max(to_be_significant, to_exceed_minimum)


def paired_results(metrics: Sequence[PairedDifferences]) -> list[PairedResult | None]:
    """Test each metric; None for one with fewer than `MIN_PAIRS` differences. All must list the same pairs."""
    t_by_metric: dict[int, _ByPattern] = {}
    for index, metric in enumerate(metrics):
        if len(metric.known) >= MIN_PAIRS:
            t_by_metric[index] = _weighted_t_by_pattern(metric)
    joint_results = _step_down(t_by_metric)
    unchanged = [index for index in t_by_metric if joint_results[index].adjusted_p > ERROR_RATE]

    results: list[PairedResult | None] = [None] * len(metrics)
    for index, joint in joint_results.items():
        rivals = [t_by_metric[other] for other in unchanged if other != index]
        results[index] = _result_of(metrics[index], joint, rivals, len(t_by_metric))
    return results


def _result_of(
    metric: PairedDifferences, joint: _JointResult, rivals: Sequence[_ByPattern], metric_count: int
) -> PairedResult:
    """Return one metric's result. ``rivals`` are the weighted t of the other metrics that show no difference."""
    values = metric.known
    p = _own_p(values)
    deviation = stdev(values)
    critical_t = max(joint.critical_weighted_t / metric.weight, t_quantile(len(values) - 1))
    needed_t = critical_t
    if deviation and len(metric.values) <= _MAX_PAIRS_TO_PLANT:
        needed_t = _smallest_planted_t(metric, rivals)
    return PairedResult(
        mean=fmean(values),
        deviation=deviation,
        pairs=len(values),
        p=p,
        adjusted_p=max(p, joint.adjusted_p),
        critical_t=critical_t,
        needed_t=needed_t,
        metric_count=metric_count,
    )


def _own_p(values: Sequence[float]) -> float:
    """Return the p of Student's t-test or, for equal differences (of coarse values), that of the sign test."""
    deviation = stdev(values)
    if deviation:
        t = fmean(values) * math.sqrt(len(values)) / deviation
        return t_two_sided_p(t, len(values) - 1)
    if values[0] == 0:
        return 1.0
    return 0.5 ** (len(values) - 1)


def _step_down(t_by_metric: dict[int, _ByPattern]) -> dict[int, _JointResult]:
    """Test all metrics together, given each one's weighted t by pattern. The keys are the metrics' indexes."""
    largest_first = sorted(t_by_metric, key=lambda index: -t_by_metric[index][0])

    # A metric is held against the maximum over itself and the metrics with a smaller observed t.
    maxima_by_metric: dict[int, _ByPattern] = {}
    maxima: _ByPattern = []
    for index in reversed(largest_first):
        own_t = t_by_metric[index]
        maxima = _larger_in_each_pattern(maxima, own_t) if maxima else own_t
        maxima_by_metric[index] = maxima

    results = {}
    adjusted_p = 0.0
    critical_t = 0.0
    for index in largest_first:
        maxima = maxima_by_metric[index]
        if adjusted_p <= ERROR_RATE:  # the metrics after the first without a difference share its critical value
            critical_t = sorted(maxima, reverse=True)[int(ERROR_RATE * len(maxima))]
        # a smaller t never gets a smaller p-value
        adjusted_p = max(adjusted_p, _share_reaching(maxima, observed=t_by_metric[index][0]))
        results[index] = _JointResult(adjusted_p, critical_t)
    return results


def _larger_in_each_pattern(first: _ByPattern, second: _ByPattern) -> _ByPattern:
    return list(map(max, first, second, strict=True))


def _share_reaching(maxima: _ByPattern, observed: float) -> float:
    """Return the share of the patterns whose maximum is at least the observed t."""
    to_reach = observed * (1 - _ROUNDING_TOLERANCE)
    return sum(maximum >= to_reach for maximum in maxima) / len(maxima)


def _smallest_planted_t(metric: PairedDifferences, rivals: Sequence[_ByPattern]) -> float:
    """Return the smallest t at which the test would report this metric beside the ``rivals``; infinite if none.

    Adding a constant to all of the metric's differences gives them any t that we want, and keeps their scatter.
    """
    values = metric.known
    mean = fmean(values)
    standard_error = stdev(values) / math.sqrt(len(values))
    sums = _sums_by_pattern(metric.values)
    # by how much each pattern's sum grows if 1 is added to all differences
    slopes = _sums_by_pattern([None if value is None else 1.0 for value in metric.values])
    rival_maxima = [0.0] * len(sums)
    for rival in rivals:
        rival_maxima = _larger_in_each_pattern(rival_maxima, rival)

    def is_reported(t: float) -> bool:
        shift = t * standard_error - mean
        shifted_sums = [total + shift * slope for total, slope in zip(sums, slopes, strict=True)]
        sum_of_squares = sum((value + shift) ** 2 for value in values)
        own_t = _weighted_t_of_sums(metric, shifted_sums, sum_of_squares)
        maxima = _larger_in_each_pattern(own_t, rival_maxima)
        return _share_reaching(maxima, observed=own_t[0]) <= ERROR_RATE

    low = t_quantile(len(values) - 1)
    high = low * _PLANTED_T_RANGE
    if not is_reported(high):
        return math.inf
    for _ in range(_PLANTING_STEPS):
        middle = math.sqrt(low * high)
        if is_reported(middle):
            high = middle
        else:
            low = middle
    return high


def _weighted_t_by_pattern(metric: PairedDifferences) -> _ByPattern:
    """Return the metric's weight times its absolute t, for each pattern."""
    sum_of_squares = sum(value * value for value in metric.known)
    return _weighted_t_of_sums(metric, _sums_by_pattern(metric.values), sum_of_squares)


def _sums_by_pattern(differences: Sequence[float | None]) -> _ByPattern:
    """Return the sum of the differences for each pattern, in which those of swapped pairs have the opposite sign."""
    # A missing difference counts as zero, since a metric with few pairs would have a huge t in many patterns.
    values = [value or 0.0 for value in differences]
    total = sum(values)
    return [total - 2 * sum(compress(values, is_swapped)) for is_swapped in _swap_patterns(len(values))]


def _weighted_t_of_sums(metric: PairedDifferences, sums: _ByPattern, sum_of_squares: float) -> _ByPattern:
    """Turn each pattern's sum into its weighted absolute t.

    For n differences with the sum S and the sum of squares Q, t = S * sqrt(n - 1) / sqrt(n * Q - S * S). Swaps don't
    change Q, so S is all that we need of a pattern.
    """
    if not sum_of_squares:
        return [0.0] * len(sums)
    pairs = len(metric.values)
    scale = metric.weight * math.sqrt(pairs - 1)
    n_times_q = pairs * sum_of_squares
    min_scatter = 1e-12 * sum_of_squares  # equal differences have no scatter, and would divide by zero
    return [scale * abs(total) / math.sqrt(max(n_times_q - total * total, min_scatter)) for total in sums]


@lru_cache(maxsize=32)
def _swap_patterns(pairs: int) -> tuple[tuple[int, ...], ...]:
    """Return the patterns, each with a 1 for a pair that it swaps: all of them or, for many pairs, a random sample."""
    if pairs <= _MAX_PAIRS_TO_SWAP_EXHAUSTIVELY:
        # A pattern and its opposite give the same absolute t, so the first pair is never swapped.
        return tuple((0, *rest) for rest in product((0, 1), repeat=pairs - 1))
    random = Random(pairs)
    observed = (0,) * pairs
    drawn = [tuple(random.choices((0, 1), k=pairs)) for _ in range(_RANDOM_PATTERN_COUNT)]
    return (observed, *drawn)
