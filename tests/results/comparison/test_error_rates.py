"""Honest in both directions: how often equal pairs are called different, and how often a difference is found.

Simulated, with fixed seeds; each pair has five runs a side and all the metrics of a run with elections. Run to run,
figures spread by 3 % (coefficient of variation) or more.
"""

import math
import random

import pytest

from confman_tui.results.comparison.metrics import (
    ELECTION_METRICS,
    FAILURE_RATE,
    OVERALL_LATENCIES,
    READ_LATENCIES,
    THROUGHPUT,
    WRITE_LATENCIES,
    compare_metrics,
)
from confman_tui.results.comparison.model import ComparisonVerdict

PAIRS = 200
RUNS = 5
CV = 0.03
ONE_KIND = (THROUGHPUT, *OVERALL_LATENCIES, FAILURE_RATE, *ELECTION_METRICS)
MIXED = (THROUGHPUT, *READ_LATENCIES, *WRITE_LATENCIES, FAILURE_RATE, *ELECTION_METRICS)


def independent(chance, metrics):
    """Each metric by itself, which is the hardest case: the most can differ by chance."""
    return {metric.name: 100 * chance.gauss(1, CV) for metric in metrics}


def like_real_runs(chance, metrics):
    """What the metrics of one run have in common, tails that spread wider and lopsided, failures that are mostly none,
    and elections in two of three runs."""
    run = chance.gauss(0, CV)
    elected = chance.random() < 0.67
    figures: dict[str, float | None] = {}
    for metric in metrics:
        spread = {"p999": 0.1, "max_": 0.4}.get(metric.name.split("_", 1)[-1][:4], 0.02)
        figures[metric.name] = 100 * math.exp(run + chance.gauss(0, spread))
        if metric in ELECTION_METRICS:
            figures[metric.name] = chance.lognormvariate(0, 0.3) if elected else None
    figures["failed"] = chance.choice((0.0, 0.0, 0.0, 0.0, 0.002, 0.01))
    return figures


def pair(chance, draw, metrics, worse="", by=1.0):
    old = [draw(chance, metrics) for _ in range(RUNS)]
    new = [draw(chance, metrics) for _ in range(RUNS)]
    for row in new:
        if worse:
            row[worse] = (row[worse] or 0.0) * by
    return compare_metrics(metrics, old, new)


def most_of(pairs, rate):
    """The most errors to expect at this rate, in 95 of 100 cases (binomial)."""
    below, count = 0.0, -1
    while below < 0.95:
        count += 1
        below += math.comb(pairs, count) * rate**count * (1 - rate) ** (pairs - count)
    return count


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("draw", "metrics"),
    [
        pytest.param(independent, ONE_KIND, id="independent"),
        pytest.param(like_real_runs, MIXED, id="like real runs"),
    ],
)
def test_of_200_equal_pairs_no_more_than_5_per_cent_are_called_different(draw, metrics):
    chance = random.Random(16)
    called = sum(
        any(one.verdict in (ComparisonVerdict.BETTER, ComparisonVerdict.WORSE) for one in pair(chance, draw, metrics))
        for _ in range(PAIRS)
    )
    assert called <= most_of(PAIRS, 0.05)


@pytest.mark.heavy
@pytest.mark.parametrize(
    "metrics",
    [pytest.param(ONE_KIND, id="one kind"), pytest.param(MIXED, id="mixed", marks=pytest.mark.slow)],
)
def test_of_200_pairs_with_a_p99_10_per_cent_higher_90_per_cent_are_found(metrics):
    chance = random.Random(17)
    name = next(metric.name for metric in metrics if metric.name.endswith("p99_us"))
    found = others = 0
    for _ in range(PAIRS):
        compared = pair(chance, independent, metrics, name, 1.10)
        found += any(one.metric.name == name and one.verdict is ComparisonVerdict.WORSE for one in compared)
        others += any(
            one.metric.name != name and one.verdict in (ComparisonVerdict.BETTER, ComparisonVerdict.WORSE)
            for one in compared
        )
    assert found >= 0.9 * PAIRS
    # and what did not change is not dragged along
    assert others <= most_of(PAIRS, 0.05)


def test_a_constant_median_and_a_growing_tail_are_distinguished():
    compared = {one.metric.name: one for one in pair(random.Random(3), independent, ONE_KIND, "p99_us", 1.2)}
    assert compared["p99_us"].verdict is ComparisonVerdict.WORSE
    assert compared["p50_us"].verdict is ComparisonVerdict.NO_DIFFERENCE


def test_three_runs_a_side_only_suffice_for_means():
    chance = random.Random(4)
    old = [independent(chance, ONE_KIND) for _ in range(3)]
    new = [{name: (value or 0.0) * 0.7 for name, value in independent(chance, ONE_KIND).items()} for _ in range(3)]
    compared = {one.metric.name: one for one in compare_metrics(ONE_KIND, old, new)}
    assert compared["rps"].verdict is ComparisonVerdict.WORSE
    assert {one.verdict for name, one in compared.items() if name != "rps"} == {ComparisonVerdict.TOO_FEW}
    called = 0
    for _ in range(PAIRS):
        rows = [independent(chance, ONE_KIND) for _ in range(6)]
        called += compare_metrics(ONE_KIND, rows[:3], rows[3:])[0].verdict is not ComparisonVerdict.NO_DIFFERENCE
    assert called <= most_of(PAIRS, 0.05)


def test_one_run_a_side_says_nothing():
    chance = random.Random(5)
    compared = compare_metrics(ONE_KIND, [independent(chance, ONE_KIND)], [independent(chance, ONE_KIND)])
    assert {one.verdict for one in compared} == {ComparisonVerdict.TOO_FEW}
    assert all(one.change is not None for one in compared)


def test_no_interval_says_that_a_metric_falls_below_zero():
    old = [{"p99_us": value} for value in (10.0, 40.0, 12.0, 90.0)]
    new = [{"p99_us": value} for value in (9.0, 11.0, 70.0, 8.0)]
    (found,) = compare_metrics((OVERALL_LATENCIES[3],), old, new)
    assert found.shift_low is not None
    assert found.old is not None
    assert found.shift_low < -found.old
    assert found.change_low == -1.0


def test_nearly_equal_is_not_marked_however_certain():
    old = [{"rps": 200.0 + i * 0.001, "p99_us": 100.0 + i * 0.01} for i in range(5)]
    new = [{"rps": 199.0 + i * 0.001, "p99_us": 104.0 + i * 0.01} for i in range(5)]
    metrics = (THROUGHPUT, OVERALL_LATENCIES[3])
    assert {one.verdict for one in compare_metrics(metrics, old, new)} == {ComparisonVerdict.NO_DIFFERENCE}
    larger = [{"rps": 190.0 + i * 0.001, "p99_us": 94.0 + i * 0.01} for i in range(5)]
    assert [one.verdict for one in compare_metrics(metrics, old, larger)] == [
        ComparisonVerdict.WORSE,
        ComparisonVerdict.BETTER,
    ]
