"""The arithmetic of two samples, held to scipy."""

import random
from itertools import combinations
from statistics import median

import pytest

from confman_tui.results.statistics.two_samples import (
    _interval_rank,
    error_of_means,
    mann_whitney,
    rank_sum_p,
    t_central_probability,
    t_quantile,
    t_two_sided_p,
    welch,
)


def gauss(chance, count, mean=100.0, spread=3.0):
    return [chance.gauss(mean, spread) for _ in range(count)]


@pytest.mark.heavy
@pytest.mark.parametrize("freedom", [1, 1.5, 2, 3.7, 8, 30, 199.9, 20_000])
@pytest.mark.parametrize("t", [0.0, 1e-4, 0.5, 1.0, 2.3, 9.0, 60.0])
def test_students_t_as_scipy_has_it(freedom, t, stats):
    expected = float(2 * stats.t.sf(t, freedom))
    assert t_two_sided_p(t, freedom) == pytest.approx(expected, rel=1e-9, abs=1e-300)
    assert t_central_probability(t, freedom) == pytest.approx(1 - expected, abs=1e-9)


@pytest.mark.heavy
@pytest.mark.parametrize("freedom", [1, 2.5, 8, 40])
@pytest.mark.parametrize("confidence", [0.5, 0.9, 0.95, 0.999])
def test_its_quantiles_too(freedom, confidence, stats):
    assert t_quantile(freedom, confidence) == pytest.approx(float(stats.t.ppf((1 + confidence) / 2, freedom)), rel=1e-7)


@pytest.mark.heavy
@pytest.mark.parametrize(("old", "new"), [(2, 2), (3, 5), (5, 5), (4, 30)])
def test_welch_as_scipy_has_it(old, new, stats):
    chance = random.Random(old * 100 + new)
    before, after = gauss(chance, old), gauss(chance, new, 104, 9)
    expected = stats.ttest_ind(after, before, equal_var=False)
    interval = expected.confidence_interval(0.95)
    found = welch(before, after)
    assert found.p == pytest.approx(float(expected.pvalue), rel=1e-9)
    assert found.low == pytest.approx(float(interval.low))
    assert found.high == pytest.approx(float(interval.high))
    known = error_of_means(before, after)
    assert known is not None
    assert known.degrees_of_freedom == pytest.approx(float(expected.df), rel=1e-9)


def test_welch_of_one_run_and_of_runs_without_spread(stats):
    assert welch([100.0], [110.0]).p is None
    single = welch([100.0, 104.0, 96.0], [103.0])
    assert single.p == pytest.approx(float(2 * stats.t.sf(3 / (4 * (4 / 3) ** 0.5), 2)))
    alike = welch([5.0, 5.0], [5.0, 5.0])
    apart = welch([5.0, 5.0], [6.0, 6.0])
    assert (alike.p, alike.is_significant) == (1.0, False)
    assert (apart.p, apart.low, apart.high, apart.is_significant) == (0.0, 1.0, 1.0, True)
    with pytest.raises(ValueError):
        welch([], [1.0])


@pytest.mark.parametrize(("old", "new"), [(1, 1), (1, 9), (3, 4), (5, 5), (8, 6), (20, 20)])
def test_mann_whitney_exactly_as_scipy_has_it(old, new, stats):
    chance = random.Random(old * 100 + new)
    for shift in (0, 2, 5, 20):
        before, after = gauss(chance, old), gauss(chance, new, 100 + shift)
        expected = stats.mannwhitneyu(before, after, method="exact")
        assert rank_sum_p(before, after) == pytest.approx(float(expected.pvalue), rel=1e-12)


def test_five_against_five_can_reach_no_less_than_2_of_252():
    assert rank_sum_p([1.0, 2, 3, 4, 5], [6.0, 7, 8, 9, 10]) == pytest.approx(2 / 252)


def test_with_ties_it_is_the_share_of_all_divisions(stats):
    chance = random.Random(3)
    for _ in range(20):
        before = [float(chance.randrange(4)) for _ in range(4)]
        after = [float(chance.randrange(5)) for _ in range(5)]
        ranks = list(stats.rankdata([*before, *after]))
        found = sum(ranks[:4])
        sums = [sum(ranks[i] for i in chosen) for chosen in combinations(range(9), 4)]
        lower = sum(one <= found for one in sums) / len(sums)
        upper = sum(one >= found for one in sums) / len(sums)
        assert rank_sum_p(before, after) == pytest.approx(min(1.0, 2 * min(lower, upper)), rel=1e-12)


@pytest.mark.parametrize("tied", [False, True])
def test_beyond_fifty_values_the_normal_approximation_as_scipy_has_it(tied, stats):
    chance = random.Random(4)
    before, after = gauss(chance, 30), gauss(chance, 25, 102)
    if tied:
        before, after = [round(value / 3) * 3.0 for value in before], [round(value / 3) * 3.0 for value in after]
    expected = stats.mannwhitneyu(before, after, method="asymptotic", use_continuity=True)
    assert rank_sum_p(before, after) == pytest.approx(float(expected.pvalue), rel=1e-9)
    assert rank_sum_p([1.0] * 30, [1.0] * 30) == 1.0


def test_hodges_lehmann_by_hand():
    before, after = [10.0, 12, 13, 15, 18], [20.0, 21, 22, 25, 29]
    differences = sorted(b - a for a in before for b in after)
    found = mann_whitney(before, after)
    # U of two or less has probability 4/252, of three or less 7/252: the third differences from either end
    assert (found.size, found.low, found.high) == (median(differences), differences[2], differences[-3])
    assert found.is_significant
    assert mann_whitney([1.0, 2, 3], [4.0, 5, 6]).low is None


def test_its_interval_and_its_test_agree():
    chance = random.Random(5)
    for old, new in ((4, 4), (5, 5), (5, 8), (28, 27)):
        for shift in (0, 3, 4, 5, 6, 9):
            found = mann_whitney(gauss(chance, old), gauss(chance, new, 100 + shift))
            assert found.p is not None
            assert found.low is not None
            assert found.high is not None
            assert (found.p <= 0.05) == (found.low > 0 or found.high < 0)


def test_its_interval_holds_the_true_shift_19_times_in_20():
    chance = random.Random(6)
    held = 0
    for _ in range(600):
        # far from normal: both exponential
        before = [chance.expovariate(1) for _ in range(6)]
        after = [0.7 + chance.expovariate(1) for _ in range(7)]
        found = mann_whitney(before, after)
        assert found.low is not None
        assert found.high is not None
        held += found.low <= 0.7 <= found.high
    assert held / 600 >= 0.93


@pytest.mark.parametrize("figure", [round, float, lambda value: round(value) / 1000])
def test_of_many_runs_the_shift_is_that_of_all_differences(figure):
    """With values that are often equal, and with differences of exactly none."""
    chance = random.Random(7)
    before, after = ([figure(value) for value in gauss(chance, count)] for count in (300, 401))
    differences = sorted(new - old for old in before for new in after)
    found = mann_whitney(before, after)
    assert found.size == median(differences)
    rank = _interval_rank(300, 401)
    assert (found.low, found.high) == (differences[rank - 1], differences[-rank])
