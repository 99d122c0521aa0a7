"""Tests which metrics differ within pairs of runs whose order was random, with one error rate for all metrics.

If A and B are the same, swapping a pair's two runs gives an equally likely experiment, however the machine drifts. So
whole pairs are swapped, and a metric differs if its Student's t is in the top 5 % of the largest t of each pattern of
swaps: the step-down maxT of `joint_test`, for pairs.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import lru_cache
from itertools import compress, count, product
from random import Random
from statistics import NormalDist, fmean, stdev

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
_PLANTED_T_RANGE, _PLANTING_STEPS = 32.0, 10
"""The search for that t ends at this multiple of Student's critical t, and is exact to 0.4 %."""
_MAX_PAIRS_TO_SEARCH = 50
"""Beyond this, the number of pairs that a change needs comes from the normal distribution."""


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
    adjusted_p: float
    """``p`` corrected for all metrics."""
    critical_t: float
    """The t that the metric must exceed, given the other metrics and its own differences."""
    needed_t: float
    """The t that a real change of this metric alone must reach; infinite if none would be found."""
    metric_count: int

    @property
    def margin(self) -> float:
        """Half the width of the mean's 95 % interval, corrected for all metrics."""
        return self.critical_t * self.deviation / math.sqrt(self.pairs)

    def detectable_above(self, min_difference: float) -> float:
        """Return the smallest true difference that another such experiment finds with `POWER`, if its test ignores
        measured differences below ``min_difference``."""
        return _detectable(self.deviation, self.pairs, self.needed_t, min_difference)

    def pairs_to_detect(self, difference: float, min_difference: float = 0.0) -> int:
        """Estimate how many pairs would find this true difference with `POWER`, if their scatter stays the same. It
        must exceed ``min_difference``. The estimate is never below the present number."""
        if self.detectable_above(min_difference) <= difference:
            return self.pairs
        level = max(t_two_sided_p(self.needed_t, self.pairs - 1), ERROR_RATE / self.metric_count)
        critical, power = (NormalDist().inv_cdf(share) for share in (1 - level / 2, POWER))
        roots = (critical + power) / difference, power / (difference - min_difference)
        # the median deviation of a few pairs is below the true one (Wilson and Hilferty's approximation)
        deviation = self.deviation / (1 - 2 / (9 * (self.pairs - 1))) ** 1.5
        normal = math.ceil((deviation * max(roots)) ** 2)
        if normal > _MAX_PAIRS_TO_SEARCH:
            return max(normal, self.pairs + 1)
        return next(
            pairs
            for pairs in count(max(normal, self.pairs + 1))
            if _detectable(deviation, pairs, t_quantile(pairs - 1, 1 - level), min_difference) <= difference
        )


def _detectable(deviation: float, pairs: int, needed_t: float, min_difference: float) -> float:
    """Return the difference that the test needs to see, plus room for the scatter of the next experiment's mean, and
    for that of the needed difference, which both experiments estimate from their own deviation."""
    error, power_t = deviation / math.sqrt(pairs), t_quantile(pairs - 1, 2 * POWER - 1)
    significant = error * (needed_t + power_t * math.sqrt(1 + needed_t**2 / (pairs - 1)))
    return max(significant, min_difference + power_t * error)


def paired_results(metrics: Sequence[PairedDifferences]) -> list[PairedResult | None]:
    """Test each metric; None for one with fewer than `MIN_PAIRS` differences. All must list the same pairs."""
    statistics = {at: _weighted_t_by_pattern(one) for at, one in enumerate(metrics) if len(one.known) >= MIN_PAIRS}
    joint = _step_down(statistics)
    results: list[PairedResult | None] = [None] * len(metrics)
    for at, (adjusted_p, critical) in joint.items():
        metric, values = metrics[at], metrics[at].known
        p, deviation = _own_p(values), stdev(values)
        critical_t = needed_t = max(critical / metric.weight, t_quantile(len(values) - 1))
        if deviation and len(metric.values) <= _MAX_PAIRS_TO_PLANT:
            unchanged = [row for other, row in statistics.items() if other != at and joint[other][0] > ERROR_RATE]
            needed_t = _smallest_planted_t(metric, unchanged)
        results[at] = PairedResult(
            fmean(values), deviation, len(values), p, max(p, adjusted_p), critical_t, needed_t, len(statistics)
        )
    return results


def _own_p(values: Sequence[float]) -> float:
    """Return the p of Student's t-test or, for equal differences (of coarse values), that of the sign test."""
    if deviation := stdev(values):
        return t_two_sided_p(fmean(values) * math.sqrt(len(values)) / deviation, len(values) - 1)
    return 0.5 ** (len(values) - 1) if values[0] else 1.0


def _step_down(statistics: dict[int, list[float]]) -> dict[int, tuple[float, float]]:
    """Return (adjusted p, critical weighted t) of each metric, given its weighted t by pattern."""
    order = sorted(statistics, key=lambda at: -statistics[at][0])
    maxima, greatest = {}, list[float]()
    for at in reversed(order):
        maxima[at] = greatest = list(map(max, greatest or statistics[at], statistics[at]))
    found, highest, critical = {}, 0.0, 0.0
    for at in order:
        if highest <= ERROR_RATE:  # the metrics after the first without a difference share its critical value
            critical = sorted(maxima[at], reverse=True)[int(ERROR_RATE * len(greatest))]
        highest = max(highest, _share_as_great(maxima[at], statistics[at][0]))
        found[at] = highest, critical
    return found


def _share_as_great(maxima: Sequence[float], observed: float) -> float:
    # sums of the same numbers in another order differ in their last digits
    return sum(value >= observed * (1 - 1e-9) for value in maxima) / len(maxima)


def _smallest_planted_t(metric: PairedDifferences, others: Sequence[Sequence[float]]) -> float:
    """Shift the metric's differences until the test finds it beside the ``others``' statistics, and return that t."""
    values = metric.known
    mean, error = fmean(values), stdev(values) / math.sqrt(len(values))
    sums = _sums_by_pattern(metric.values)
    counts = _sums_by_pattern([None if value is None else 1.0 for value in metric.values])
    rivals = [max(pattern) for pattern in zip([0.0] * len(sums), *others, strict=True)]

    def is_found(t: float) -> bool:
        shift = t * error - mean
        shifted = [total + shift * known for total, known in zip(sums, counts, strict=True)]
        own = _weighted_t_of_sums(metric, shifted, sum((value + shift) ** 2 for value in values))
        return _share_as_great(list(map(max, own, rivals)), own[0]) <= ERROR_RATE

    low = t_quantile(len(values) - 1)
    if not is_found(high := low * _PLANTED_T_RANGE):
        return math.inf
    for _ in range(_PLANTING_STEPS):
        middle = math.sqrt(low * high)
        low, high = (low, middle) if is_found(middle) else (middle, high)
    return high


def _weighted_t_by_pattern(metric: PairedDifferences) -> list[float]:
    """Return the weight times the absolute t for each pattern of swaps; the first is the experiment as it was."""
    return _weighted_t_of_sums(metric, _sums_by_pattern(metric.values), sum(value * value for value in metric.known))


def _sums_by_pattern(differences: Sequence[float | None]) -> list[float]:
    # A missing difference counts as zero, since a metric with few pairs would have a huge t in many patterns.
    values = [value or 0.0 for value in differences]
    total = sum(values)
    return [total - 2 * sum(compress(values, swapped)) for swapped in _swap_patterns(len(values))]


def _weighted_t_of_sums(metric: PairedDifferences, sums: Sequence[float], squares: float) -> list[float]:
    if not squares:
        return [0.0] * len(sums)
    pairs = len(metric.values)
    scale, most, least = metric.weight * math.sqrt(pairs - 1), pairs * squares, 1e-12 * squares
    return [scale * abs(one) / math.sqrt(max(most - one * one, least)) for one in sums]


@lru_cache(maxsize=32)
def _swap_patterns(pairs: int) -> tuple[tuple[int, ...], ...]:
    """Return for each pattern which pairs it swaps, without the patterns that only mirror another."""
    if pairs <= _MAX_PAIRS_TO_SWAP_EXHAUSTIVELY:
        return tuple((0, *rest) for rest in product((0, 1), repeat=pairs - 1))
    draw = Random(pairs)
    return ((0,) * pairs, *(tuple(draw.choices((0, 1), k=pairs)) for _ in range(_RANDOM_PATTERN_COUNT)))
