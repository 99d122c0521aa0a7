"""Consul's limit of connections per client address."""

from concurrent.futures import ThreadPoolExecutor
from threading import Event

import httpx
import pytest

from tests.support.consul import consul_cluster
from tests.support.hosted_program import hosted_document, run_hosted
from tests.support.waiting import DEADLINE_S

pytestmark = pytest.mark.consul
WRITE = ["--headless", "--scenario", "write-10u", "--poll", "500ms", "--poll-alert", "500ms"]


def test_runs_stay_below_the_configured_limit(tmp_path):
    with consul_cluster(1, config={"limits": {"http_max_conns_per_client": 120}}) as cluster:
        refused = run_hosted([*WRITE, *cluster.flags, "--users", "150", "--no-cleanup"], tmp_path)
        assert cluster.keys() == []
        document = hosted_document([*WRITE, *cluster.flags, "--rate", "100", "--duration", "1"], tmp_path)
    assert refused.returncode == 2
    assert "limit of 120 connections from one address (http_max_conns_per_client)" in refused.stderr
    assert document["scenarios"][0]["failures"] == 0


def knock_until(ended, servers):
    """Open new connections to the servers, as another program would. Raises if one is turned away."""
    with httpx.Client(headers={"Connection": "close"}, timeout=DEADLINE_S, trust_env=False) as http:
        while not ended.wait(0.5):
            for server in servers:
                http.get(f"{server.url}/v1/status/leader").raise_for_status()


def test_a_long_pause_of_the_leader_locks_nobody_out(tmp_path):
    """Followers hold each forwarded request, and its connection, for as long as the pause lasts."""
    faults = ["--allow-faults", "--faults", "pause leader @1s for 24s", "--wait", "60"]
    ended = Event()
    with consul_cluster(config={"performance": {"raft_multiplier": 5}}) as cluster, ThreadPoolExecutor() as pool:
        knocking = pool.submit(knock_until, ended, cluster.followers())
        try:
            done = run_hosted([*WRITE, *cluster.flags, "--rate", "50", "--duration", "28", *faults], tmp_path)
        finally:
            ended.set()
        knocking.result()
    assert done.returncode == 0, done.stderr
