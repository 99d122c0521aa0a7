"""A run stops while the writes of the three seconds that stopping may take still fit into the quota."""

import pytest

from confman_tui.session.saving.quota_guard import QuotaGuard
from confman_tui.workloads.data.space import QuotaSpace, stored_bytes

VALUE_BYTES = 1024


def room_for(writes):
    return QuotaSpace(free_bytes=stored_bytes(writes, VALUE_BYTES))


def test_the_writes_of_all_seconds_count_even_if_the_polled_size_stands_still():
    guard = QuotaGuard(room_for(60), VALUE_BYTES)
    assert [guard.add_second(10, room_for(60)) for _ in range(4)] == [True, True, True, False]


@pytest.mark.parametrize(("writes_left", "may_go_on"), [(30, True), (29, False)])
def test_what_other_clients_have_written_counts_too(writes_left, may_go_on):
    guard = QuotaGuard(room_for(1000), VALUE_BYTES)
    assert guard.add_second(10, room_for(writes_left)) is may_go_on
