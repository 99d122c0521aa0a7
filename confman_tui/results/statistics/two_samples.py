"""By how much does a metric differ between old and new runs, and could that be chance? Two methods give a `Shift`:

- `welch`: Welch's t-test, for the difference of the means. The two sides may have different variances.
- `mann_whitney`: the Mann-Whitney U test (Wilcoxon's rank-sum test), which uses only the order of the values. Its
  estimate is the Hodges-Lehmann shift: the median of the differences between each new and each old value.

A sample has one value per run, never per request: with 100,000 dependent values every test finds a difference. scipy
is too large a dependency, so it is used only in unit tests, to check these functions.
"""

import math
from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache
from itertools import accumulate
from statistics import NormalDist, fmean, median_high, variance

import msgspec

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


class MeanError(msgspec.Struct, frozen=True):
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
    log_prefactor = (
        math.lgamma(a + b) - math.lgamma(a) - math.lgamma(b) + a * math.log1p(-one_minus_x) + b * math.log(one_minus_x)
    )
    prefactor = math.exp(log_prefactor)
    if x < (a + 1) / (a + b + 2):
        return prefactor * _beta_continued_fraction(a, b, x) / a
    return 1 - prefactor * _beta_continued_fraction(b, a, one_minus_x) / b


def _beta_continued_fraction(a: float, b: float, x: float) -> float:
    """Evaluate the incomplete beta's continued fraction (DLMF 8.17.23) by the modified Lentz method."""
    tiny = 1e-300  # replaces a zero divisor
    numerator_ratio = 1.0
    denominator_ratio = 1 / ((1 - (a + b) * x / (a + 1)) or tiny)
    value = denominator_ratio
    for m in range(1, 10_000):
        even_term = m * (b - m) * x / ((a + 2 * m - 1) * (a + 2 * m))
        odd_term = -(a + m) * (a + b + m) * x / ((a + 2 * m) * (a + 2 * m + 1))
        for term in (even_term, odd_term):
            denominator_ratio = 1 / ((1 + term * denominator_ratio) or tiny)
            numerator_ratio = (1 + term / numerator_ratio) or tiny
            value *= numerator_ratio * denominator_ratio
        if abs(numerator_ratio * denominator_ratio - 1) < 1e-15:
            break
    return value


@lru_cache(maxsize=256)
def t_quantile(dof: float, confidence: float = CONFIDENCE) -> float:
    """Return the two-sided critical t, to 1e-9. Raises ValueError unless ``dof`` ≥ 1 and 0 < ``confidence`` < 1."""
    if dof < 1 or not 0 < confidence < 1:
        raise ValueError("at least one degree of freedom, and a probability between 0 and 1")
    low = 0.0
    high = 1.0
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
    if not old or not new or len(old) == len(new) == 1:
        return None
    if len(old) == 1 or len(new) == 1:
        repeated = max(old, new, key=len)
        variance_of_mean = variance(repeated) / len(repeated)
        variance_of_single_run = variance_of_mean * len(repeated)
        return MeanError(math.sqrt(variance_of_mean + variance_of_single_run), len(repeated) - 1)
    old_variance = variance(old) / len(old)
    new_variance = variance(new) / len(new)
    degrees = _welch_satterthwaite(old_variance, len(old) - 1, new_variance, len(new) - 1)
    return MeanError(math.sqrt(old_variance + new_variance), degrees)


def _welch_satterthwaite(old_variance: float, old_degrees: int, new_variance: float, new_degrees: int) -> float:
    """Return the degrees of freedom of the sum of two means' variances."""
    max_degrees = old_degrees + new_degrees
    denominator = old_variance * old_variance / old_degrees + new_variance * new_variance / new_degrees
    if denominator == 0:
        return max_degrees
    total = old_variance + new_variance
    # Only rounding can take the ratio outside these bounds.
    return min(max(total * total / denominator, min(old_degrees, new_degrees)), max_degrees)


def welch(old: Sequence[float], new: Sequence[float]) -> Shift:
    """Test the difference of the means by Welch's t-test. Raises ValueError if a side is empty."""
    if not old or not new:
        raise ValueError("at least one value on each side")
    size = fmean(new) - fmean(old)
    uncertainty = error_of_means(old, new)
    if uncertainty is None:
        return Shift(size, None, None, None)
    if uncertainty.error == 0:
        return Shift(size, size, size, 1.0 if size == 0 else 0.0)
    margin = t_quantile(uncertainty.degrees_of_freedom) * uncertainty.error
    p_value = t_two_sided_p(size / uncertainty.error, uncertainty.degrees_of_freedom)
    return Shift(size, size - margin, size + margin, p_value)


def mann_whitney(old: Sequence[float], new: Sequence[float]) -> Shift:
    """Return the Hodges-Lehmann shift with Mann-Whitney's two-sided p and an interval of at least `CONFIDENCE`
    (Hollander and Wolfe, "Nonparametric Statistical Methods", 4.3). Raises ValueError if a side is empty."""
    if not old or not new:
        raise ValueError("at least one value on each side")
    differences = _Differences(old, new)
    pairs = len(old) * len(new)
    median = fmean((differences.at((pairs - 1) // 2), differences.at(pairs // 2)))
    p_value = rank_sum_p(old, new)
    rank = _interval_rank(len(old), len(new))
    if rank == 0:
        return Shift(median, None, None, p_value)
    return Shift(median, differences.at(rank - 1), differences.at(pairs - rank), p_value)


class _Differences:
    """The sorted differences between each new and each old value, without computing millions of them.

    Think of a table with a row for each old value and a column for each new one: every row is sorted. `at` narrows each
    row to the columns that may hold the wanted difference, until few enough are left to sort them."""

    def __init__(self, old: Sequence[float], new: Sequence[float]) -> None:
        # The values are scaled to integers, because sums of floats are rounded. All denominators are powers of two.
        self._scale = max(float(value).as_integer_ratio()[1] for value in (*old, *new))
        self._old = sorted(map(self._scaled, old))
        self._new = sorted(map(self._scaled, new))

    def _scaled(self, value: float) -> int:
        numerator, denominator = float(value).as_integer_ratio()
        return numerator * (self._scale // denominator)

    def at(self, index: int) -> float:
        """Return the difference at this index in ascending order, counted from 0."""
        starts = [0] * len(self._old)
        ends = [len(self._new)] * len(self._old)
        while sum(ends) - sum(starts) > _MAX_DIFFERENCES_TO_SORT:
            pivot = self._pivot(starts, ends)
            below_pivot = [bisect_left(self._new, old + pivot) for old in self._old]
            if index < sum(below_pivot):
                ends = list(map(min, ends, below_pivot, strict=True))
                continue
            up_to_pivot = [bisect_right(self._new, old + pivot) for old in self._old]
            if index < sum(up_to_pivot):
                return pivot / self._scale
            starts = list(map(max, starts, up_to_pivot, strict=True))
        rows = zip(self._old, starts, ends, strict=True)
        remaining = sorted(new - old for old, start, end in rows for new in self._new[start:end])
        return remaining[index - sum(starts)] / self._scale

    def _pivot(self, starts: Sequence[int], ends: Sequence[int]) -> int:
        """Return the median of the middle differences of the rows that have columns left."""
        rows = zip(self._old, starts, ends, strict=True)
        return median_high(self._new[(start + end) // 2] - old for old, start, end in rows if start < end)


def rank_sum_p(old: Sequence[float], new: Sequence[float]) -> float:
    """Return Mann-Whitney's two-sided p: exact up to 50 values, else normal with tie and continuity correction."""
    ranks = _double_ranks([*old, *new])
    if len(ranks) <= _MAX_EXACT_VALUES:
        return _exact_rank_sum_p(ranks, len(old))
    return _approximate_rank_sum_p(ranks, len(old))


def _exact_rank_sum_p(double_ranks: Sequence[int], old_count: int) -> float:
    """Count the ways to pick ``old_count`` ranks whose sum is at least as extreme as that of the first ones."""
    sums, cumulative_counts = _rank_sum_distribution(tuple(sorted(double_ranks)), old_count)
    observed = bisect_left(sums, sum(double_ranks[:old_count]))
    subsets = cumulative_counts[-1]
    at_most_observed = cumulative_counts[observed]
    at_least_observed = subsets - (cumulative_counts[observed - 1] if observed > 0 else 0)
    return min(1.0, 2 * min(at_most_observed, at_least_observed) / subsets)


def _approximate_rank_sum_p(double_ranks: Sequence[int], old_count: int) -> float:
    count = len(double_ranks)
    new_count = count - old_count
    tie_correction = sum(tied**3 - tied for tied in Counter(double_ranks).values()) / (count * (count - 1))
    standard_deviation = math.sqrt(old_count * new_count / 12 * (count + 1 - tie_correction))
    if standard_deviation == 0:
        return 1.0
    observed_sum = sum(double_ranks[:old_count]) / 2
    expected_sum = old_count * (count + 1) / 2
    distance = max(0.0, abs(observed_sum - expected_sum) - 0.5)  # with the continuity correction
    return min(1.0, 2 * NormalDist().cdf(-distance / standard_deviation))


def _double_ranks(values: Sequence[float]) -> list[int]:
    """Return twice each value's 1-based rank, so that the mean ranks of ties are integers."""
    ordered = sorted(values)
    return [bisect_left(ordered, value) + bisect_right(ordered, value) + 1 for value in values]


@lru_cache(maxsize=512)
def _rank_sum_distribution(ranks: tuple[int, ...], subset_size: int) -> tuple[list[int], list[int]]:
    """Return each sum that ``subset_size`` of the ranks can have, ascending, and how many subsets sum to at most that.

    For speed, the counts of all sums are the digits of one large integer: digit s counts the subsets with the sum s. To
    add a rank to all those subsets is then to shift the integer by that many digits."""
    bits_per_digit = math.comb(len(ranks), subset_size).bit_length() + 1
    digits_by_size = [1] + [0] * subset_size
    for rank in ranks:
        for size in range(subset_size, 0, -1):
            digits_by_size[size] += digits_by_size[size - 1] << (bits_per_digit * rank)
    digit_mask = (1 << bits_per_digit) - 1
    sums = []
    counts = []
    for rank_sum in range(sum(ranks) + 1):
        count = (digits_by_size[subset_size] >> (bits_per_digit * rank_sum)) & digit_mask
        if count:
            sums.append(rank_sum)
            counts.append(count)
    return sums, list(accumulate(counts))


@lru_cache(maxsize=512)
def _interval_rank(old_count: int, new_count: int) -> int:
    """Return k such that the k-th smallest and largest differences bound the interval; 0 with too few values."""
    tail = (1 - CONFIDENCE) / 2
    count = old_count + new_count
    if count > _MAX_EXACT_VALUES:
        standard_deviation = math.sqrt(old_count * new_count * (count + 1) / 12)
        return max(0, math.floor(old_count * new_count / 2 - NormalDist().inv_cdf(1 - tail) * standard_deviation))
    # Without ties, the k-th possible rank sum is the one with U = k.
    _, cumulative_counts = _rank_sum_distribution(tuple(_double_ranks(range(count))), old_count)
    return bisect_right(cumulative_counts, tail * cumulative_counts[-1] * (1 + 1e-12))
