"""A permutation test of which metrics differ between two sets of runs, with one error rate for all metrics.

Testing 15 metrics separately at 5 % gives a false alarm in over half of all comparisons. Bonferroni or Holm would find
nothing: with five runs a side, a rank test's smallest p is 2/252, which exceeds 5 % once corrected for seven metrics.

So whole runs are permuted between the sides, which preserves correlations, and a metric differs if its statistic is in
the top 5 % of the per-split maxima: the step-down maxT of Westfall and Young, "Resampling-Based Multiple Testing",
1993, algorithm 4.1, in the form of Ge, Dudoit and Speed, Test 12, 2003. It is exact for any distribution.

The statistic is Student's t of the logarithms, with three changes that treat all splits alike and so keep the error
rate. Variances are shrunk towards a common one, since with few runs one is always small by chance (Smyth's moderated t,
Statistical Applications in Genetics and Molecular Biology 3, 2004, section 6.2). Differences too small to matter count
as zero, so that they don't weaken the test of others. Each metric's statistic is multiplied by its ``weight``.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import lru_cache
from itertools import combinations, islice
from operator import itemgetter
from random import Random

ERROR_RATE = 0.05
_MAX_EXHAUSTIVE_SPLITS = 6_500
"""Up to this many splits of the runs into two sets (eight runs a side), all are tried; above, a random sample."""
_RANDOM_SPLIT_COUNT = 4_999
_TARGET_GROUPS_PER_SIDE = 100
"""For speed, very many runs are permuted in groups, sized so that the smaller side has at least this many groups."""
_MIN_METRICS_TO_POOL_VARIANCE = 3

_SideSelector = Callable[[Sequence[float]], tuple[float, ...]]


@dataclass(frozen=True, slots=True)
class MetricSamples:
    values: tuple[float | None, ...]
    """One value per run, the old runs first; None if a run lacks the metric."""
    min_change: float
    """The smallest difference that matters: a share (0.05 is 5 %) or, if not ``relative``, in the values' unit."""
    relative: bool = True
    weight: float = 1.0


@dataclass(frozen=True, slots=True)
class _CentredMetric:
    """A metric's values minus their mean (of logarithms if all are positive), summed per permutation group."""

    values: list[float]
    """The sum for each group of runs (see `_permutation_groups`); 0 if no run of the group has a value."""
    runs_per_group: list[int] | None
    """How many runs of each group have a value; None if all runs have one."""
    value_count: int
    squares: float
    """The sum of the squared values; 0 if all are equal or there are too few."""
    min_change: float
    weight: float
    is_log: bool

    @property
    def degrees_of_freedom(self) -> int:
        return self.value_count - 2


def has_enough_runs(old_count: int, new_count: int) -> bool:
    """Return whether these run counts can give a p-value of 5 % or less: at least 4 against 4, or 3 against 5."""
    return old_count > 0 and new_count > 0 and 2 / math.comb(old_count + new_count, old_count) <= ERROR_RATE


def adjusted_p_values(metrics: Sequence[MetricSamples], old_count: int) -> list[float]:
    """Return each metric's p-value, adjusted for testing all metrics. The first ``old_count`` values are old runs."""
    if not metrics:
        return []
    few, many = _permutation_groups(len(metrics[0].values), old_count)
    scaled = [_centre_and_scale(metric, (*few, *many)) for metric in metrics]
    chosen = len(few) * len(few[0])
    # the first split is the actual one
    rows = [_squared_t_statistics(scaled, take, chosen) for take in _splits(len(few) + len(many), len(few))]
    order = sorted(range(len(metrics)), key=lambda at: -rows[0][at])
    # sums of the same numbers in another order differ in their last digits
    found = [rows[0][at] * (1 - 1e-9) for at in order]
    as_great = [0] * len(order)
    for row in rows:
        greatest = 0.0
        for place in range(len(order) - 1, -1, -1):
            greatest = max(greatest, row[order[place]])
            as_great[place] += greatest >= found[place]
    chances = [1.0] * len(metrics)
    highest = 0.0
    for place, at in enumerate(order):
        highest = max(highest, as_great[place] / len(rows))
        if found[place] > 0:
            chances[at] = highest
    return chances


def _permutation_groups(run_count: int, old_count: int) -> tuple[list[tuple[int, ...]], ...]:
    """Return each side's run indexes in groups that are permuted as a whole, the smaller side first. Below 200 runs a
    side, each group is one run. From there on, larger random groups keep the test fast and drop under 1 % of runs."""
    sides = sorted((range(old_count), range(old_count, run_count)), key=len)
    size = max(1, len(sides[0]) // _TARGET_GROUPS_PER_SIDE)
    draw = Random(f"{run_count} {old_count}")
    dealt = sides if size == 1 else [draw.sample(side, len(side)) for side in sides]
    return tuple([tuple(side[at : at + size]) for at in range(0, len(side) - size + 1, size)] for side in dealt)


@lru_cache(maxsize=32)
def _splits(run_count: int, side_size: int) -> tuple[_SideSelector, ...]:
    """Return a function per split of the runs that picks one side's values. The observed split comes first, and splits
    that only swap the two sides are skipped."""
    mirrored = 2 * side_size == run_count
    if math.comb(run_count, side_size) <= _MAX_EXHAUSTIVE_SPLITS * (2 if mirrored else 1):
        return tuple(
            _selector(places) for places in combinations(range(run_count), side_size) if not mirrored or places[0] == 0
        )
    draw = Random(f"{run_count} {side_size}")
    drawn = (tuple(draw.sample(range(run_count), side_size)) for _ in range(_RANDOM_SPLIT_COUNT))
    return tuple(_selector(places) for places in (tuple(range(side_size)), *drawn))


def _selector(indexes: Sequence[int]) -> _SideSelector:
    if len(indexes) == 1:
        (only,) = indexes
        return lambda values: (values[only],)
    return itemgetter(*indexes)


def _centre_and_scale(metric: MetricSamples, groups: Sequence[tuple[int, ...]]) -> _CentredMetric:
    grouped = [[value for place in group if (value := metric.values[place]) is not None] for group in groups]
    there = [value for values in grouped for value in values]
    is_log = metric.relative and min(there, default=0.0) > 0
    if is_log:
        there = [math.log(value) for value in there]
    centre = math.fsum(there) / len(there) if there else 0.0
    least = metric.min_change * abs(centre) if metric.relative else metric.min_change
    around = iter([value - centre for value in there])
    counts = [len(values) for values in grouped]
    squares = math.fsum((value - centre) ** 2 for value in there)
    return _CentredMetric(
        values=[sum(islice(around, count)) for count in counts],
        runs_per_group=None if min(counts) == len(groups[0]) else counts,
        value_count=len(there),
        # a smaller sum is only rounding of equal values
        squares=squares if len(there) > 2 and squares > 1e-24 * (1 + centre * centre) else 0.0,
        min_change=math.log1p(metric.min_change) if is_log else least,
        weight=metric.weight,
        is_log=is_log,
    )


def _squared_t_statistics(metrics: Sequence[_CentredMetric], select_side: _SideSelector, side_size: int) -> list[float]:
    """Return each metric's squared statistic in one split; 0 if the difference is unknown or too small to matter."""
    apart: list[float] = []
    variances: list[float] = []
    shares: list[float] = []
    for metric in metrics:
        n = side_size if metric.runs_per_group is None else sum(select_side(metric.runs_per_group))
        m = metric.value_count - n
        if n < 1 or m < 1 or not metric.squares:
            apart.append(0.0)
            variances.append(0.0)
            shares.append(0.0)
            continue
        share = 1 / n + 1 / m
        # the values' sum is zero, so the other side's sum is this one's, negated
        total = sum(select_side(metric.values))
        within = metric.squares - total * total * share
        apart.append(total * share)
        variances.append(max(within, 1e-12 * metric.squares) / metric.degrees_of_freedom)
        shares.append(share)
    freedom, common = _prior_variance(metrics, variances)
    found = []
    for metric, difference, variance, share in zip(metrics, apart, variances, shares, strict=True):
        if not variance or abs(difference) < metric.min_change:
            found.append(0.0)
            continue
        if metric.is_log:
            own = metric.degrees_of_freedom
            variance = common if math.isinf(freedom) else (freedom * common + own * variance) / (freedom + own)
        found.append((metric.weight * difference) ** 2 / (variance * share))
    return found


def _prior_variance(metrics: Sequence[_CentredMetric], variances: Sequence[float]) -> tuple[float, float]:
    """Estimate (degrees of freedom, variance) of Smyth's prior from the moments of log s². Infinite degrees mean that
    the variances differ only by chance, 0 that they have nothing in common."""
    known = [
        (math.log(variance), metric.degrees_of_freedom / 2)
        for metric, variance in zip(metrics, variances, strict=True)
        if metric.is_log and variance
    ]
    if len(known) < _MIN_METRICS_TO_POOL_VARIANCE:
        return 0.0, 0.0
    # digamma(x) - log x = -1/2x - 1/12x², trigamma(x) = 1/x + 1/2x² + 1/6x³
    levels = [log + 0.5 / half + 1 / (12 * half * half) for log, half in known]
    level = sum(levels) / len(levels)
    spread = sum((one - level) ** 2 for one in levels) / (len(levels) - 1)
    by_chance = sum(1 / half + 0.5 / half**2 + 1 / (6 * half**3) for _, half in known) / len(known)
    more = spread - by_chance
    if more <= 1e-6:
        return math.inf, math.exp(level)
    # trigamma(x) = more, without its third term
    half = (1 + math.sqrt(1 + 2 * more)) / (2 * more)
    return 2 * half, math.exp(level - 0.5 / half - 1 / (12 * half * half))
