"""Round-trip time and partitions on the demo cluster of Confman's kind."""

import time

import pytest

from confman_tui.core.link_impairment import Impair
from confman_tui.demo.supervisor import DemoCluster
from tests.support.demo_client import ask, find_leader, leader_of, wait_agreed
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy


def write_s(url):
    began = time.monotonic()
    assert ask(url, "PUT", "/api/v1/namespaces/links/config/key", {"value": "v"}).status == 200
    return time.monotonic() - began


def test_a_long_round_trip_delays_each_write_once_and_outlasts_a_heal():
    """It is also longer than a pre-vote's usual round."""
    with DemoCluster(2, "auto", rtt_ms=150) as cluster:
        wait_agreed(cluster)
        leader = leader_of(cluster)
        cluster.impair(leader, Impair(delay_s=0.01))
        cluster.heal(leader)
        assert 0.148 <= min(write_s(leader) for _ in range(5)) < 0.3  # timers have a resolution of 1 ms


def test_partitioned_followers_serve_their_leader_but_cannot_replace_it():
    with DemoCluster(ports="auto", election_timeout_ms=(500, 900)) as cluster:
        wait_agreed(cluster)
        leader = leader_of(cluster)
        followers = [url for url in cluster.urls if url != leader]
        cluster.partition(*followers)
        write_s(leader)
        cluster.kill(leader)
        until = time.monotonic() + 2  # two election timeouts
        wait_for(lambda: find_leader(cluster) or time.monotonic() > until, "time for an election")
        assert not find_leader(cluster)
        cluster.heal(followers[0])
        wait_for(lambda: find_leader(cluster), "a leader after the heal")
