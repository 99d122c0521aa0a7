"""A thread's CPU use and its wait for a core cover the same time."""

import pytest

from confman_tui.load.metrics.cpu_wait import ThreadMoment
from confman_tui.load.metrics.second_counts import SecondCounts


def shares(since, until):
    second = SecondCounts(since.at, until.at)
    until.measure(second, since)
    return second.engine_cpu, second.engine_wait


def test_both_are_shares_of_the_seconds_length():
    assert shares(ThreadMoment(10.0, 1.0, 2.0), ThreadMoment(10.5, 1.25, 2.125)) == (0.5, 0.25)


def test_a_wait_that_the_system_does_not_count_is_unknown():
    assert shares(ThreadMoment(10.0, 1.0, None), ThreadMoment(11.0, 1.5, None)) == (0.5, None)


@pytest.mark.linux
def test_a_real_threads_wait_is_read():
    since = ThreadMoment.now()
    sum(range(1_000_000))
    cpu, wait = shares(since, ThreadMoment.now())
    assert cpu > 0
    assert 0 <= wait <= 1
