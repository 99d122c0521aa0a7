"""What a node did between two scrapes, and in any stretch of time."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.clients.metrics.activity import Durations, NodeActivity, NodeScrape, sum_of
from confman_tui.clients.metrics.totals import NodeTotals
from confman_tui.cluster.metrics.history import SLOW_MS, MetricsHistory
from tests.support.node_metrics import histogram, totals

durations = st.lists(st.floats(0.01, 9000), max_size=20)


def test_the_difference_of_two_recordings_is_what_the_load_did():
    did = totals("loaded_1").since(totals("leader_fresh"), 100.0, 160.0)
    assert (did.since, did.until, did.restarts) == (100.0, 160.0, 0)
    assert (did.to_leader, did.to_candidate, did.to_follower) == (0, 0, 0)
    assert did.heartbeats.count == 8620
    assert did.heartbeats.mean_ms == pytest.approx(3.248, abs=0.001)
    assert (did.heartbeats.slowest_over_ms, did.heartbeats.slowest_at_most_ms) == (250.0, 500.0)
    assert (did.flushes.slowest_over_ms, did.flushes.slowest_at_most_ms) == (50.0, 75.0)
    assert did.deleted_bytes == 45056


def test_after_a_restart_all_of_it_is_new():
    fresh = totals("leader_fresh")
    did = fresh.since(totals("loaded_1"), 0.0, 5.0)
    assert did.restarts == 1
    assert (did.heartbeats.count, did.to_leader, did.deleted_bytes) == (66, 1, 0)


@given(durations, durations)
def test_the_slowest_lies_within_its_bounds(before, after):
    did = histogram(*before, *after).since(histogram(*before))
    assert did.count == len(after)
    if after:
        assert did.slowest_over_ms <= max(after) * 1.000001
        assert did.slowest_at_most_ms >= max(after) * 0.999999
        assert did.mean_ms == pytest.approx(sum(after) / len(after), rel=1e-6, abs=1e-6)
    else:
        assert did == Durations()


def span(since, until, *heartbeats_ms, deleted_bytes=0):
    now = NodeTotals({"deleted_bytes": deleted_bytes}, {"heartbeats": histogram(*heartbeats_ms)})
    return NodeScrape("a", until, activity=now.since(NodeTotals(), since, until))


def test_it_knows_what_a_node_did_in_any_stretch_of_time():
    history = MetricsHistory()
    assert sum_of(history.spans("a", 0, 100)) is None, "nothing is known"
    history.add(NodeScrape("a", 10.0))
    history.add(span(10, 15, 2, 3))
    history.add(NodeScrape("a", 20.0, "timed out"))
    history.add(span(15, 25, 4, 640))
    history.add(span(25, 30, 1, deleted_bytes=4096))
    assert history.last_span_end("a") == 30
    assert sum_of(history.spans("a", 30, 40)) is None, "nothing is known of that time"

    assert sum_of(history.spans("a", 11, 12)).heartbeats.slowest_over_ms < SLOW_MS
    slow = sum_of(history.spans("a", 14, 16))
    assert 500 <= slow.heartbeats.slowest_over_ms <= 640 <= slow.heartbeats.slowest_at_most_ms
    assert not slow.flushes.count
    cut = sum_of(history.spans("a", 26, 27))
    assert (cut.deleted_bytes, cut.heartbeats.count) == (4096, 1)
    whole = sum_of(history.spans("a", 0, 100))
    assert whole is not None
    assert (whole.since, whole.until, whole.heartbeats.count) == (10, 30, 5)
    assert sum_of(history.spans("b", 0, 100)) is None


def test_sums_add_up():
    one = NodeActivity(1, 2, to_leader=1, heartbeats=Durations(2, 10, 5, 7), restarts=1)
    other = NodeActivity(2, 5, to_follower=3, heartbeats=Durations(1, 2, 2, 2), deleted_bytes=9)
    both = NodeActivity(
        1, 5, to_leader=1, to_follower=3, heartbeats=Durations(3, 12, 5, 7), deleted_bytes=9, restarts=1
    )
    assert one.merged(other) == other.merged(one) == both
