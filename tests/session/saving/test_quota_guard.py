"""A run stops while the writes of the three seconds that stopping may take still fit into the quota."""

from math import inf

import pytest

from confman_tui.session.saving.quota_guard import QuotaGuard
from confman_tui.workloads.data.space import QuotaSpace, stored_bytes

VALUE_BYTES = 1024


def room_for(writes):
    return QuotaSpace(free_bytes=stored_bytes(writes, VALUE_BYTES))


def test_the_writes_of_all_seconds_count_even_if_the_polled_size_stands_still():
    guard = QuotaGuard(room_for(60), inf, VALUE_BYTES)
    assert [guard.add_second(10) for _ in range(4)] == [True, True, True, False]


def first_stop_s(bytes_per_s, run_s=inf):
    """Return when a run that may add 1,000 bytes is stopped, with a reading each second; None if it is not."""
    guard = QuotaGuard(QuotaSpace(free_bytes=10_000), 1000, VALUE_BYTES)
    for second in range(int(min(run_s, 100))):
        if not guard.add_reading(second, QuotaSpace(free_bytes=10_000 - second * bytes_per_s), run_s - second):
            return second
    return None


@pytest.mark.parametrize(("bytes_per_s", "stop_s"), [(0, None), (100, 7), (200, 2), (400, 1)])
def test_the_polled_growth_stops_a_run_three_seconds_early_whoever_writes(bytes_per_s, stop_s):
    assert first_stop_s(bytes_per_s) == stop_s


def test_a_run_that_ends_before_its_allowance_is_used_is_not_stopped():
    assert first_stop_s(100, run_s=9) is None
