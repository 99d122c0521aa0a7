"""Real etcd that keeps its leader while we can't reach it."""

import pytest

from tests.support.balancer import tunnels
from tests.support.etcd_members import etcd_members
from tests.support.health import events_of
from tests.support.program import StartedProgram
from tests.support.waiting import wait_for

pytestmark = pytest.mark.etcd


def test_dropped_tunnels_are_no_time_without_a_leader(tmp_path):
    with etcd_members(steady=True) as cluster, tunnels(cluster.urls) as (urls, dropped):
        cluster.leader()
        watch = StartedProgram(["watch", "--json", "--poll-timeout", "2s", "--nodes", ",".join(urls)], tmp_path)
        try:
            wait_for(lambda: events_of(watch, "all_agree"), watch.said)
            dropped.set()
            wait_for(lambda: events_of(watch, "not_observed"), watch.said)
            dropped.clear()
            wait_for(lambda: len(events_of(watch, "node_back")) >= 3, watch.said)
        finally:
            watch.process.terminate()
            watch.wait_end()
    (ended,) = events_of(watch, "ended")
    assert (ended["without_leader_s"], ended["verdict"], events_of(watch, "leader_lost")) == (0, "marked", [])
    assert "unreachable" in [event["interval"]["cause"] for event in events_of(watch, "not_observed")]
