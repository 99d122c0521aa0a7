"""Real etcd that keeps its leader while we can't reach it."""

import pytest

from tests.support.balancer import tunnels
from tests.support.etcd_members import etcd_members
from tests.support.hosted_program import hosted_watch
from tests.support.waiting import wait_for

pytestmark = pytest.mark.etcd


def test_dropped_tunnels_are_no_time_without_a_leader(tmp_path):
    with etcd_members(steady=True) as cluster, tunnels(cluster.urls) as (urls, dropped):
        cluster.leader()
        with hosted_watch(urls, tmp_path, "--poll-timeout", "2s") as watch:
            watch.wait_event("all_agree")
            dropped.set()
            watch.wait_event("not_observed")
            dropped.clear()
            wait_for(lambda: len(watch.events("node_back")) >= 3, watch.said)
    (ended,) = watch.events("ended")
    assert (ended["without_leader_s"], ended["verdict"], watch.events("leader_lost")) == (0, "marked", [])
    assert "unreachable" in [event["interval"]["cause"] for event in watch.events("not_observed")]
