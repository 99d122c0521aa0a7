"""Tests which metrics differ within pairs of runs whose order was random, with one error rate for all metrics.

If A and B are the same, swapping a pair's two runs gives an equally likely experiment, however the machine drifts. So
whole pairs are swapped, and a metric differs if its Student's t is in the top 5 % of the largest t of each pattern of
swaps: the step-down maxT of `joint_test`, for pairs. Five pairs have too few patterns to reach 5 %, so up to five,
Student's distribution with Holm's correction is used instead.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache
from itertools import compress, count, product
from random import Random
from statistics import NormalDist, fmean, stdev

from confman_tui.results.statistics.joint_test import ERROR_RATE
from confman_tui.results.statistics.two_samples import t_quantile, t_two_sided_p

MIN_PAIRS = 3
POWER = 0.8
"""A change counts as detectable if an experiment finds it with this probability."""
_MIN_PAIRS_TO_SWAP = 6
_MAX_PAIRS_TO_SWAP_EXHAUSTIVELY = 12
_RANDOM_PATTERN_COUNT = 1_999
_MAX_PAIRS_TO_SEARCH = 50
"""Beyond this, the number of pairs that a change needs comes from the normal distribution."""


@dataclass(frozen=True, slots=True)
class PairedDifferences:
    values: tuple[float | None, ...]
    """B minus A in each pair; None if a side lacks the metric."""
    weight: float = 1.0
    """The factor of the metric's t in the test over all metrics."""


@dataclass(frozen=True, slots=True)
class PairedResult:
    """The test of one metric, in the unit of its differences."""

    mean: float
    deviation: float
    """The standard deviation of the differences."""
    pairs: int
    p: float
    adjusted_p: float
    """``p`` corrected for all metrics."""
    critical_t: float
    """The t that the metric must exceed, given the other metrics."""
    metric_count: int

    @property
    def margin(self) -> float:
        """Half the width of the mean's 95 % interval, corrected for all metrics."""
        return self.critical_t * self.deviation / math.sqrt(self.pairs)

    @property
    def detectable(self) -> float:
        """The smallest true difference that the test finds with `POWER`."""
        return self.margin + _power_t(self.pairs) * self.deviation / math.sqrt(self.pairs)

    def pairs_to_detect(self, difference: float) -> int:
        """Estimate how many pairs would find this true difference with `POWER`, if their scatter stays the same."""
        level = max(t_two_sided_p(self.critical_t, self.pairs - 1), ERROR_RATE / self.metric_count)
        scatter = self.deviation / difference
        normal = math.ceil(((NormalDist().inv_cdf(1 - level / 2) + NormalDist().inv_cdf(POWER)) * scatter) ** 2)
        if normal > _MAX_PAIRS_TO_SEARCH:
            return normal
        return next(
            pairs
            for pairs in count(max(normal, MIN_PAIRS))
            if (t_quantile(pairs - 1, 1 - level) + _power_t(pairs)) * scatter <= math.sqrt(pairs)
        )


def _power_t(pairs: int) -> float:
    return t_quantile(pairs - 1, 2 * POWER - 1)


def paired_results(metrics: Sequence[PairedDifferences]) -> list[PairedResult | None]:
    """Test each metric; None for one with fewer than `MIN_PAIRS` differences. All must list the same pairs."""
    known = [[value for value in metric.values if value is not None] for metric in metrics]
    tested = [at for at, values in enumerate(known) if len(values) >= MIN_PAIRS]
    own_p = {at: _own_p(known[at]) for at in tested}
    if sum(any(value is not None for value in pair) for pair in _pairs_of(metrics, tested)) >= _MIN_PAIRS_TO_SWAP:
        joint = dict(zip(tested, _by_swapping([metrics[at] for at in tested]), strict=True))
    else:
        joint = _by_holm(own_p, [len(values) for values in known])
    results: list[PairedResult | None] = [None] * len(metrics)
    for at, (adjusted_p, critical_t) in joint.items():
        values, p = known[at], own_p[at]
        critical_t = max(critical_t, t_quantile(len(values) - 1))
        results[at] = PairedResult(
            fmean(values), stdev(values), len(values), p, max(p, adjusted_p), critical_t, len(tested)
        )
    return results


def _pairs_of(metrics: Sequence[PairedDifferences], chosen: Sequence[int]) -> list[tuple[float | None, ...]]:
    return list(zip(*(metrics[at].values for at in chosen), strict=True))


def _own_p(values: Sequence[float]) -> float:
    """Return the p of Student's t-test or, for equal differences (of coarse values), that of the sign test."""
    if deviation := stdev(values):
        return t_two_sided_p(fmean(values) * math.sqrt(len(values)) / deviation, len(values) - 1)
    return 0.5 ** (len(values) - 1) if values[0] else 1.0


def _by_holm(own_p: dict[int, float], pair_counts: Sequence[int]) -> dict[int, tuple[float, float]]:
    """Return (adjusted p, critical t) by the metric's index."""
    found, highest, left = {}, 0.0, len(own_p)
    for place, at in enumerate(sorted(own_p, key=own_p.__getitem__)):
        left = len(own_p) - place if highest <= ERROR_RATE else left
        highest = min(1.0, max(highest, own_p[at] * (len(own_p) - place)))
        found[at] = highest, t_quantile(pair_counts[at] - 1, 1 - ERROR_RATE / left)
    return found


def _by_swapping(metrics: Sequence[PairedDifferences]) -> list[tuple[float, float]]:
    """Return (adjusted p, critical t) of each metric."""
    statistics = [_weighted_t_by_pattern(metric) for metric in metrics]
    order = sorted(range(len(metrics)), key=lambda at: -statistics[at][0])
    maxima, greatest = {}, [0.0] * len(statistics[0])
    for at in reversed(order):
        maxima[at] = greatest = list(map(max, greatest, statistics[at]))
    found, highest, critical = {}, 0.0, 0.0
    for at in order:
        if highest <= ERROR_RATE:  # the metrics after the first without a difference share its critical value
            critical = sorted(maxima[at], reverse=True)[int(ERROR_RATE * len(greatest))]
        # sums of the same numbers in another order differ in their last digits
        as_great = sum(value >= statistics[at][0] * (1 - 1e-9) for value in maxima[at])
        highest = max(highest, as_great / len(greatest))
        found[at] = highest, critical / metrics[at].weight
    return [found[at] for at in range(len(metrics))]


def _weighted_t_by_pattern(metric: PairedDifferences) -> list[float]:
    """Return the weight times the absolute t for each pattern of swaps; the first is the experiment as it was."""
    values = [value or 0.0 for value in metric.values]
    patterns, total, squares = _swap_patterns(len(values)), sum(values), sum(value * value for value in values)
    if not squares:
        return [0.0] * len(patterns)
    # A missing difference counts as zero, since a metric with few pairs would have a huge t in many patterns.
    pairs = len(values)
    sums = (total - 2 * sum(compress(values, swapped)) for swapped in patterns)
    return [
        metric.weight * abs(one) * math.sqrt((pairs - 1) / max(pairs * squares - one * one, 1e-12 * squares))
        for one in sums
    ]


@lru_cache(maxsize=32)
def _swap_patterns(pairs: int) -> tuple[tuple[int, ...], ...]:
    """Return for each pattern which pairs it swaps, without the patterns that only mirror another."""
    if pairs <= _MAX_PAIRS_TO_SWAP_EXHAUSTIVELY:
        return tuple((0, *rest) for rest in product((0, 1), repeat=pairs - 1))
    draw = Random(pairs)
    return ((0,) * pairs, *(tuple(draw.choices((0, 1), k=pairs)) for _ in range(_RANDOM_PATTERN_COUNT)))
