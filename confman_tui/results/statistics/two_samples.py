"""Two-sample tests: Welch's, and Mann-Whitney with the Hodges-Lehmann shift.

A sample has one value per run, never per request: with 100,000 dependent values every test finds a difference. scipy
is too large a dependency, so it is used only in unit tests, to check these functions.
"""

from __future__ import annotations

import math
from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache
from itertools import accumulate
from statistics import NormalDist, fmean, variance

CONFIDENCE = 0.95
_MAX_EXACT_VALUES = 50
"""The largest total sample size with an exact Mann-Whitney p-value; above it, the normal approximation is used."""
_MAX_DIFFERENCES_TO_SORT = 10_000


@dataclass(frozen=True, slots=True)
class Shift:
    """The estimated difference ``size`` between two samples (second minus first), in the unit of their values. Its
    confidence interval (``low``, ``high``) and two-sided p-value are None with too few values."""

    size: float
    low: float | None
    high: float | None
    p: float | None

    @property
    def is_significant(self) -> bool:
        if self.p is None or self.low is None or self.high is None:
            return False
        return self.p <= 1 - CONFIDENCE + 1e-12 and (self.low > 0 or self.high < 0)


@dataclass(frozen=True, slots=True)
class MeanError:
    """The standard ``error`` of a difference of two means, and its degrees of freedom."""

    error: float
    degrees_of_freedom: float


def t_two_sided_p(t: float, dof: float) -> float:
    """Return the probability that Student's t with ``dof`` degrees of freedom lies outside ±t (NIST DLMF 8.17.1)."""
    return _incomplete_beta(dof / 2, 0.5, t * t / (dof + t * t))


def t_central_probability(t: float, dof: float) -> float:
    """Return the probability that Student's t with ``dof`` degrees of freedom lies within ±t."""
    return 1 - t_two_sided_p(t, dof)


def _incomplete_beta(a: float, b: float, one_minus_x: float) -> float:
    """Return the regularized incomplete beta I_x(a, b) (DLMF 8.17.22, 8.17.4). Takes 1 - x for precision near x = 1."""
    x = 1 - one_minus_x
    if one_minus_x >= 1:
        return 0.0
    if one_minus_x <= 0:
        return 1.0
    log_front = (
        math.lgamma(a + b) - math.lgamma(a) - math.lgamma(b) + a * math.log1p(-one_minus_x) + b * math.log(one_minus_x)
    )
    front = math.exp(log_front)
    if x < (a + 1) / (a + b + 2):
        return front * _beta_continued_fraction(a, b, x) / a
    return 1 - front * _beta_continued_fraction(b, a, one_minus_x) / b


def _beta_continued_fraction(a: float, b: float, x: float) -> float:
    tiny = 1e-300
    above, below = 1.0, 1 / ((1 - (a + b) * x / (a + 1)) or tiny)
    value = below
    for m in range(1, 10_000):
        even = m * (b - m) * x / ((a + 2 * m - 1) * (a + 2 * m))
        odd = -(a + m) * (a + b + m) * x / ((a + 2 * m) * (a + 2 * m + 1))
        for term in (even, odd):
            below = 1 / ((1 + term * below) or tiny)
            above = (1 + term / above) or tiny
            value *= above * below
        if abs(above * below - 1) < 1e-15:
            break
    return value


@lru_cache(maxsize=256)
def t_quantile(dof: float, confidence: float = CONFIDENCE) -> float:
    """Return the two-sided critical t, to 1e-9. Raises ValueError unless ``dof`` ≥ 1 and 0 < ``confidence`` < 1."""
    if dof < 1 or not 0 < confidence < 1:
        raise ValueError("at least one degree of freedom, and a probability between 0 and 1")
    low, high = 0.0, 1.0
    while t_central_probability(high, dof) < confidence:
        high *= 2
    while high - low > 1e-9 * max(1.0, high):
        middle = (low + high) / 2
        if t_central_probability(middle, dof) < confidence:
            low = middle
        else:
            high = middle
    return (low + high) / 2


def error_of_means(old: Sequence[float], new: Sequence[float]) -> MeanError | None:
    """Return Welch's standard error (Biometrika 34, 1947); None if a side is empty or both have a single value. A
    single value on one side is assumed to have the other side's variance."""
    sides = [(variance(values) / len(values), len(values)) for values in (old, new) if len(values) > 1]
    if not sides or not old or not new:
        return None
    if len(sides) == 1:
        share, count = sides[0]
        # v/n of the one side, and v of the single run on the other
        return MeanError(math.sqrt(share + share * count), count - 1)
    error = sum(share for share, _ in sides)
    below = sum(share * share / (count - 1) for share, count in sides)
    # the ratio lies between the lesser and the sum of the two degrees of freedom, whatever rounding makes of it
    fewest, most = min(count for _, count in sides) - 1, sum(count - 1 for _, count in sides)
    return MeanError(math.sqrt(error), most if below == 0 else min(max(error * error / below, fewest), most))


def welch(old: Sequence[float], new: Sequence[float]) -> Shift:
    """Test the difference of the means by Welch's t-test. Raises ValueError if a side is empty."""
    if not old or not new:
        raise ValueError("at least one value on each side")
    size = fmean(new) - fmean(old)
    known = error_of_means(old, new)
    if known is None:
        return Shift(size, None, None, None)
    if known.error == 0:
        return Shift(size, size, size, 1.0 if size == 0 else 0.0)
    half = t_quantile(known.degrees_of_freedom) * known.error
    return Shift(size, size - half, size + half, t_two_sided_p(size / known.error, known.degrees_of_freedom))


def mann_whitney(old: Sequence[float], new: Sequence[float]) -> Shift:
    """Return the Hodges-Lehmann shift with Mann-Whitney's two-sided p and an interval of at least `CONFIDENCE`
    (Hollander and Wolfe, "Nonparametric Statistical Methods", 4.3). Raises ValueError if a side is empty."""
    if not old or not new:
        raise ValueError("at least one value on each side")
    differences = _Differences(old, new)
    pairs = len(old) * len(new)
    k = _interval_rank(len(old), len(new))
    low, high = (differences.at(k - 1), differences.at(pairs - k)) if k else (None, None)
    middle = fmean((differences.at((pairs - 1) // 2), differences.at(pairs // 2)))
    return Shift(middle, low, high, rank_sum_p(old, new))


class _Differences:
    """Finds the k-th smallest new-minus-old difference by bisection, without computing millions of pairs."""

    def __init__(self, old: Sequence[float], new: Sequence[float]) -> None:
        # whole numbers, because sums of floats are rounded
        ratios = [[float(value).as_integer_ratio() for value in sorted(side)] for side in (old, new)]
        self._common_denominator = max(below for side in ratios for _, below in side)
        self._old, self._new = (
            [above * (self._common_denominator // below) for above, below in side] for side in ratios
        )

    def at(self, index: int) -> float:
        """Return the difference at this index in ascending order, counted from 0."""
        old, new = self._old, self._new
        # for each old value, the part of the new ones with which it may form the difference
        first, end = [0] * len(old), [len(new)] * len(old)
        while sum(end) - sum(first) > _MAX_DIFFERENCES_TO_SORT:
            middles = sorted(
                new[(low + high) // 2] - before for before, low, high in zip(old, first, end, strict=True) if low < high
            )
            middle = middles[len(middles) // 2]
            below = [bisect_left(new, before + middle) for before in old]
            if index < sum(below):
                end = list(map(min, end, below))
                continue
            up_to = [bisect_right(new, before + middle) for before in old]
            if index < sum(up_to):
                return middle / self._common_denominator
            first = list(map(max, first, up_to))
        left = sorted(
            after - before for before, low, high in zip(old, first, end, strict=True) for after in new[low:high]
        )
        return left[index - sum(first)] / self._common_denominator


def rank_sum_p(old: Sequence[float], new: Sequence[float]) -> float:
    """Return Mann-Whitney's two-sided p: exact up to 50 values, else normal with tie and continuity correction."""
    count, other = len(old), len(new)
    ranks = _double_ranks([*old, *new])
    found = sum(ranks[:count])
    if count + other <= _MAX_EXACT_VALUES:
        sums, totals = _rank_sums(tuple(sorted(ranks)), count)
        at = bisect_right(sums, found)
        below = totals[at - 1] if at else 0
        # those below the sum that was found, without those equal to it
        less = totals[at - 2] if at > 1 else 0
        return min(1.0, 2 * min(below, totals[-1] - less) / totals[-1])
    whole = count + other
    ties = sum(many**3 - many for many in Counter(ranks).values())
    spread = math.sqrt(count * other / 12 * (whole + 1 - ties / (whole * (whole - 1))))
    away = abs(found / 2 - count * (whole + 1) / 2) - 0.5
    return min(1.0, 2 * NormalDist().cdf(-max(0.0, away) / spread)) if spread > 0 else 1.0


def _double_ranks(values: Sequence[float]) -> list[int]:
    """Return twice each value's 1-based rank, so that the mean ranks of ties are integers."""
    ordered = sorted(values)
    return [bisect_left(ordered, value) + bisect_right(ordered, value) + 1 for value in values]


@lru_cache(maxsize=512)
def _rank_sums(ranks: tuple[int, ...], subset_size: int) -> tuple[list[int], list[int]]:
    """Return each sum that ``subset_size`` of the ranks can have, ascending, and how many subsets have at most that
    sum. The counts are computed as polynomial coefficients packed into one large integer."""
    width = math.comb(len(ranks), subset_size).bit_length() + 1
    counts = [1] + [0] * subset_size
    for rank in ranks:
        for size in range(subset_size, 0, -1):
            counts[size] += counts[size - 1] << (width * rank)
    digits, mask, sums, many = counts[subset_size], (1 << width) - 1, [], []
    for total in range(sum(ranks) + 1):
        if found := digits >> (width * total) & mask:
            sums.append(total)
            many.append(found)
    return sums, list(accumulate(many))


@lru_cache(maxsize=512)
def _interval_rank(old_count: int, new_count: int) -> int:
    """Return k such that the k-th smallest and largest differences bound the interval; 0 with too few values."""
    tail = (1 - CONFIDENCE) / 2
    if old_count + new_count > _MAX_EXACT_VALUES:
        spread = math.sqrt(old_count * new_count * (old_count + new_count + 1) / 12)
        return max(0, math.floor(old_count * new_count / 2 - NormalDist().inv_cdf(1 - tail) * spread))
    # without ties, U is the rank sum less the smallest there can be
    _, totals = _rank_sums(tuple(range(2, 2 * (old_count + new_count) + 2, 2)), old_count)
    return bisect_right(totals, tail * totals[-1] * (1 + 1e-12))
