"""Consul's limit of connections per client address."""

import json

import httpx
import pytest

from tests.support.consul import consul_cluster
from tests.support.program import StartedProgram, run
from tests.support.waiting import wait_for

pytestmark = pytest.mark.consul
WRITE = ["--headless", "--scenario", "write-10u"]


def test_runs_stay_below_the_configured_limit(tmp_path):
    with consul_cluster(1, config={"limits": {"http_max_conns_per_client": 120}}) as cluster:
        refused = run([*WRITE, *cluster.flags, "--users", "150", "--no-cleanup"], tmp_path)
        assert cluster.keys() == []
        done = run([*WRITE, *cluster.flags, "--rate", "100", "--duration", "2", "--json"], tmp_path)
    assert refused.returncode == 2
    assert "limit of 120 connections from one address (http_max_conns_per_client)" in refused.stderr
    assert json.loads(done.stdout)["scenarios"][0]["failures"] == 0


@pytest.mark.slow
def test_a_long_pause_of_the_leader_locks_nobody_out(tmp_path):
    with consul_cluster(config={"performance": {"raft_multiplier": 5}}) as cluster:
        followers, turned_away = cluster.followers(), []
        faults = ["--allow-faults", "--faults", "pause leader @3s for 24s", "--wait", "60"]
        program = StartedProgram([*WRITE, *cluster.flags, "--rate", "50", "--duration", "32", *faults], tmp_path)

        def ended():
            for follower in followers:
                try:
                    httpx.get(f"{follower.url}/v1/agent/self", trust_env=False, verify=False).raise_for_status()
                except httpx.HTTPError as error:
                    turned_away.append(error)
            return program.process.poll() is not None

        wait_for(ended, program.said, 180)
    assert program.process.returncode == 0, program.said()
    assert turned_away == []
