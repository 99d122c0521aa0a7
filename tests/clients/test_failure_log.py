"""The log of failed requests stays small, and loses no request."""

from hypothesis import given
from hypothesis import strategies as st

from confman_tui.clients.failure_log import FailureLog
from tests.support.failures import failed


def test_only_equal_failures_of_the_same_moment_are_joined():
    log = FailureLog()
    log.extend([failed(1.01, 1.02), failed(1.03, 1.04), failed(1.03, 3.0), failed(1.03, 1.04, last_node="b")])
    assert list(log) == [failed(1.01, 1.04, count=2), failed(1.03, 3.0), failed(1.03, 1.04, last_node="b")]


@given(st.lists(st.tuples(st.floats(0, 1000), st.floats(0, 10), st.sampled_from("ab")), max_size=60))
def test_beyond_its_limit_it_keeps_each_request_within_a_group(requests):
    log = FailureLog(limit=8)
    log.extend(failed(since, since + took_s, node) for since, took_s, node in requests)
    assert len(list(log)) <= 8
    assert sum(group.count for group in log) == len(requests)
    for since, took_s, node in requests:
        assert any(group.node == node and group.since <= since and since + took_s <= group.until for group in log)
