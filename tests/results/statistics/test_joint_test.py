"""All metrics of a pair together: exact, of one error rate, whatever the metrics have in common."""

import math
import random

import pytest

from confman_tui.results.statistics.joint_test import MetricSamples, adjusted_p_values, has_enough_runs


def measured(old, new, least=0.0):
    return MetricSamples((*old, *new), least)


def drawn(chance, runs, old, new):
    return measured([chance.gauss(old, 3) for _ in range(runs)], [chance.gauss(new, 3) for _ in range(runs)])


def test_how_many_runs_can_show_a_difference():
    able = [(4, 4), (3, 5), (5, 3), (2, 8), (1, 39), (5, 5), (100, 100)]
    unable = [(1, 1), (3, 3), (3, 4), (2, 7), (1, 38), (0, 9)]
    assert [has_enough_runs(*runs) for runs in able] == [True] * len(able)
    assert [has_enough_runs(*runs) for runs in unable] == [False] * len(unable)


@pytest.mark.heavy
@pytest.mark.parametrize(("old", "new"), [(5, 5), (4, 6), (3, 5)])
def test_of_one_metric_it_is_the_permutation_test_of_scipy(old, new, stats):
    chance = random.Random(old)
    for shift in (0.0, 3.0, 6.0):
        before = [chance.gauss(100, 3) for _ in range(old)]
        after = [chance.gauss(100 + shift, 3) for _ in range(new)]

        def t(x, y):
            return abs(float(stats.ttest_ind(x, y, equal_var=True).statistic))

        logs = ([math.log(value) for value in side] for side in (before, after))
        expected = stats.permutation_test(tuple(logs), t, n_resamples=math.inf, alternative="greater")
        (found,) = adjusted_p_values([measured(before, after)], old)
        assert found == pytest.approx(float(expected.pvalue))


def test_a_clear_difference_is_found_among_many_metrics_and_alone():
    chance = random.Random(1)
    same = [drawn(chance, 5, 100, 100) for _ in range(14)]
    apart = measured([100.0, 101, 99, 100.5, 98.7], [130.0, 131, 128, 133, 129])
    chances = adjusted_p_values([*same[:7], apart, *same[7:]], 5)
    assert chances[7] == pytest.approx(1 / 126)
    assert min(chances[:7] + chances[8:]) > 0.05


def test_a_second_metric_that_moves_with_it_costs_nothing():
    old, new = [100.0, 104, 97, 99, 103], [108.0, 106, 111, 104.5, 109]
    (alone,) = adjusted_p_values([measured(old, new)], 5)
    twice = adjusted_p_values([measured(old, new), measured([v * 3 for v in old], [v * 3 for v in new])], 5)
    assert twice == [pytest.approx(alone)] * 2


def test_negligible_differences_are_ignored():
    old, new = [100.0, 100.1, 99.9, 100.05, 99.95], [103.0, 103.1, 102.9, 103.05, 102.95]
    assert adjusted_p_values([measured(old, new, 0.05)], 5) == [1.0]
    assert adjusted_p_values([measured(old, new, 0.01)], 5) == [pytest.approx(1 / 126)]
    shares = MetricSamples((0.0, 0.0, 0.0, 0.0, 0.0, 0.0004, 0.0005, 0.0004, 0.0003, 0.0004), 0.001, relative=False)
    assert adjusted_p_values([shares], 5) == [1.0]


def test_runs_without_a_metric_and_metrics_without_spread():
    gaps = MetricSamples((1.0, None, 1.1, 0.9, None, 2.0, 2.1, 1.9, None, 2.2), 0.05)
    none = MetricSamples((None,) * 10, 0.05)
    equal = MetricSamples((7.0,) * 10, 0.05)
    steps = MetricSamples((0.0,) * 5 + (0.2,) * 5, 0.001, relative=False)
    chances = adjusted_p_values([gaps, none, equal, steps], 5)
    assert chances[0] <= 0.05
    assert chances[1:3] == [1.0, 1.0]
    assert chances[3] == pytest.approx(1 / 126)


def test_many_runs_use_a_fixed_random_sample_of_splits():
    chance = random.Random(2)
    metrics = [drawn(chance, 12, 100, 104) for _ in range(2)]
    first = adjusted_p_values(metrics, 12)
    assert first == adjusted_p_values(metrics, 12)
    assert all(0 < one <= 0.05 for one in first)


def test_scale_and_direction_change_nothing():
    chance = random.Random(3)
    old, new = ([chance.gauss(mean, 3) for _ in range(5)] for mean in (100, 106))
    (there,) = adjusted_p_values([measured(old, new)], 5)
    (back,) = adjusted_p_values([measured(new, old)], 5)
    (scaled,) = adjusted_p_values([measured([v * 1e6 for v in old], [v * 1e6 for v in new])], 5)
    assert there == back == scaled


def test_thousands_of_runs_change_sides_in_groups():
    chance = random.Random(4)
    same, apart = drawn(chance, 2_530, 100, 100), drawn(chance, 2_530, 100, 100.5)
    gaps = MetricSamples(tuple(None if chance.random() < 0.3 else value for value in apart.values), 0.0)
    chances = adjusted_p_values([same, apart, gaps], 2_530)
    assert chances[0] > 0.05
    assert max(chances[1:]) < 0.01
