"""Every run of a series counts in its verdict."""

from dataclasses import replace
from itertools import product

import pytest

from confman_tui.core.errors import EXIT_WORKER_FAILED
from confman_tui.results.verdict import verdict_of
from tests.support.result_samples import sweep


def test_a_series_of_sound_runs_has_no_failure():
    assert verdict_of(sweep()).failures == []


@pytest.mark.parametrize(("step", "scenario"), list(product(range(3), range(2))))
def test_a_failure_of_any_scenario_in_any_step_fails_the_series(step, scenario):
    series = sweep((100, 1000, 5000))
    point = series.points[step]
    runs = list(point.results)
    runs[scenario] = replace(runs[scenario], outcome=replace(runs[scenario].outcome, invalid="a worker was lost"))
    points = list(series.points)
    points[step] = replace(point, results=tuple(runs))

    (failure,) = verdict_of(replace(series, points=tuple(points))).failures

    assert (failure.code, failure.part) == (EXIT_WORKER_FAILED, f"{runs[scenario].name} at {point.value:,}")
