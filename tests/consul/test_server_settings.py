"""Consul's limits, tokens and non-voters, as they are."""

import json
import uuid

import pytest

from tests.support.consul import STEADY, consul_cluster
from tests.support.program import run
from tests.support.waiting import wait_for

pytestmark = pytest.mark.consul


@pytest.mark.slow
def test_the_server_decides_on_large_values(tmp_path):
    with consul_cluster(1) as cluster:

        def benchmark(operation, size):
            (workload := tmp_path / "large.toml").write_text(
                f'users = 1\nkeys = 2\nvalue_size = "{size}"\nthink_time = "100ms"\n[operations]\n{operation} = 1\n'
            )
            arguments = ["--headless", "--tier", "small", "--workload", str(workload), "--duration", "1"]
            return run([*arguments, *cluster.flags], tmp_path)

        for refused in (benchmark("cas", "400KB"), benchmark("put", "600KB"), benchmark("put", "20MB")):
            assert (refused.returncode, "kv_max_value_size" in refused.stderr) == (2, True), refused.stderr
        for done in (benchmark("cas", "370KB"), benchmark("put", "500KB")):
            assert done.returncode == 0, done.stderr
        assert cluster.keys() == []


def test_an_outage_is_not_blamed_on_the_token(tmp_path):
    master = str(uuid.uuid4())
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"master": master}}
    with consul_cluster(2, config={"primary_datacenter": "dc1", "acl": acl}, token=master) as cluster:
        first = cluster.servers[0]
        wrong = run(["status", *cluster.flags], tmp_path, CONFMAN_BENCH_API_KEY=str(uuid.uuid4()))
        assert "token was refused" in wrong.stderr
        assert "no leader" not in wrong.stderr
        for server in cluster.servers:
            server.kill()
        first.start()
        wait_for(lambda: cluster._get(first, "status/leader") == "")
        for command in (["status"], ["--headless", "--wait", "1s"]):
            done = run([*command, *cluster.flags], tmp_path, CONFMAN_BENCH_API_KEY=master)
            assert done.returncode != 0
            assert "has no leader" in done.stderr + done.stdout


def test_a_server_that_never_votes_is_a_learner(tmp_path):
    with consul_cluster(config={**STEADY, "autopilot": {"server_stabilization_time": "10h"}}) as cluster:
        cluster.add_server()
        wait_for(lambda: len(cluster._get(cluster.leader(), "operator/raft/configuration")["Servers"]) == 4)
        done = run(["status", "--json", *cluster.flags], tmp_path)
    assert done.returncode == 0, done.stdout
    members = json.loads(done.stdout)["members"]
    assert [(member["name"], member["role"]) for member in members if not member["voter"]] == [("n4", "learner")]
