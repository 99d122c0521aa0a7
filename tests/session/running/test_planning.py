"""The estimate of a run's writes, by which a run that would fill the quota is refused."""

import pytest

from confman_tui.session.running.planning import max_write_rate, planned_writes
from tests.support.load_runs import plan


@pytest.mark.parametrize(
    ("run", "writes_per_s"),
    [
        pytest.param({"rate": 50}, 50, id="open loop"),
        pytest.param({"rate": 50, "write_share": 0.2}, 10, id="only the writes"),
        pytest.param({"rate": 50, "wait_s": (1.0, 1.0)}, 50, id="the rate before the think time"),
        pytest.param({"users": 10, "wait_s": (0.1, 0.3)}, 50, id="mean think time"),
        pytest.param({"users": 10}, 2000, id="full speed"),
        pytest.param({"users": 10, "payload": 1024**2}, 100, id="limited by the bytes"),
    ],
)
def test_the_write_rate_follows_from_the_pace_or_else_from_full_speed(run, writes_per_s):
    assert max_write_rate(plan(**run)) == pytest.approx(writes_per_s)


@pytest.mark.parametrize(
    ("run", "writes"),
    [
        pytest.param({"rate": 10, "seconds": 60}, 600, id="paced"),
        pytest.param({"rate": 10, "seconds": 60, "warmup_s": 5}, 650, id="with the warm-up"),
        pytest.param({"rate": 10, "seconds": None}, 30, id="open-ended"),
        pytest.param({"users": 1, "seconds": 60, "warmup_s": 5}, 600, id="unknown speed"),
    ],
)
def test_a_run_of_unknown_length_or_speed_counts_only_the_three_seconds_of_its_stop(run, writes):
    assert planned_writes(plan(**run)) == pytest.approx(writes)
