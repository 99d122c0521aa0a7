"""When throughput counts as back at 90 % after an outage."""

import random

import pytest

from confman_tui.cluster.downtime.ack_history import AckHistory
from confman_tui.cluster.recovery import recovered_at

FIRST_WRITE, RATE = 1000.02, 130.0


def steady(start, end, rate):
    return [start + number / rate for number in range(int((end - start) * rate))]


def recovery_after(*parts, rate=RATE):
    history = AckHistory()
    history.add(FIRST_WRITE + at for part in parts for at in part)
    found = recovered_at(history, FIRST_WRITE, rate, FIRST_WRITE + 12)
    return None if found is None else found - FIRST_WRITE


@pytest.mark.parametrize("burst", [0, 10, 40, 400])
def test_the_writes_that_waited_do_not_make_a_slow_cluster_count_as_recovered(burst):
    assert recovery_after([0.0] * burst, steady(0, 12, 0.84 * RATE)) is None


def test_a_burst_and_a_slow_phase_come_before_the_recovery():
    assert recovery_after([0.0] * 80, steady(0, 4, RATE / 2), steady(4, 12, RATE)) == pytest.approx(4, abs=0.25)


def test_one_early_write_and_a_lull_are_not_the_recovery():
    assert recovery_after([0.0], [0.8] * 110, steady(0.8, 12, RATE)) == pytest.approx(0.8, abs=0.25)


@pytest.mark.parametrize("rate", [5.0, 20.0, RATE, 5000.0])
def test_a_cluster_that_is_at_full_speed_at_once_has_recovered_with_its_first_write(rate):
    assert recovery_after(steady(0, 12, rate), rate=rate) == pytest.approx(0, abs=0.1)


def test_the_jitter_of_think_time_does_not_delay_the_recovery():
    for seed in range(20):
        chance, times = random.Random(seed), []
        for _user in range(10):
            at = chance.uniform(0, 0.05)
            while at < 12:
                times.append(at)
                at += chance.uniform(0.05, 0.1)
        assert recovery_after(times) == pytest.approx(0, abs=0.1)
