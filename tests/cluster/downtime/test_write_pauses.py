"""The times in which nothing wrote."""

from itertools import permutations

import pytest

from confman_tui.cluster.downtime.write_pauses import WritePauses


def pauses_of(*writes):
    pauses = WritePauses()
    for sent_at, ended_at in writes:
        pauses.add_writes(sent_at, ended_at)
    return pauses


@pytest.mark.parametrize("writes", list(permutations([(0, 1), (6, 7), (4, 8)])))
def test_pauses_do_not_depend_on_the_order_of_the_reports(writes):
    assert pauses_of(*writes).between(0, 10) == [(1, 4), (8, 10)]


def test_slow_writes_and_one_write_a_second_leave_no_pause():
    assert pauses_of((0, 0.01), (1, 1.01), (2, 6), (6, 10)).between(0, 10) == []


def test_a_write_that_hangs_is_no_pause():
    assert pauses_of((0, 1)).between(0, 10, in_flight_since=1.1) == []
