"""Consul's limits, tokens and non-voters, as they are."""

import json
import uuid

import pytest

from tests.support.consul import ACLS, MASTER_TOKEN, STEADY, consul_cluster
from tests.support.hosted_program import run_hosted
from tests.support.light_runs import BRIEF_RUN
from tests.support.waiting import wait_for

pytestmark = pytest.mark.consul


@pytest.fixture(scope="module")
def single():
    with consul_cluster(1) as cluster:
        yield cluster


def run_with_values(cluster, home, operation, size):
    workload = home / "large.toml"
    workload.write_text(
        f'users = 1\nkeys = 2\nvalue_size = "{size}"\nthink_time = "100ms"\n[operations]\n{operation} = 1\n'
    )
    return run_hosted([*BRIEF_RUN, "--tier", "small", "--workload", str(workload), *cluster.flags], home)


@pytest.mark.parametrize(("operation", "size"), [("cas", "400KB"), ("put", "600KB"), ("put", "20MB")])
def test_values_that_the_server_would_refuse_are_refused_before_any_write(single, tmp_path, operation, size):
    refused = run_with_values(single, tmp_path, operation, size)
    assert (refused.returncode, "kv_max_value_size" in refused.stderr) == (2, True), refused.stderr
    assert single.keys() == []


@pytest.mark.parametrize(
    ("operation", "size"), [("cas", "370KB"), pytest.param("put", "500KB", marks=pytest.mark.slow)]
)
def test_values_just_below_the_servers_limit_are_written(single, tmp_path, operation, size):
    done = run_with_values(single, tmp_path, operation, size)
    assert done.returncode == 0, done.stderr
    assert single.keys() == []


def test_an_outage_is_not_blamed_on_the_token(tmp_path):
    with consul_cluster(2, config=ACLS) as cluster:
        first = cluster.servers[0]
        wrong = run_hosted(["status", *cluster.flags], tmp_path, CONFMAN_BENCH_API_KEY=str(uuid.uuid4()))
        assert "token was refused" in wrong.stderr
        assert "no leader" not in wrong.stderr
        for server in cluster.servers:
            server.kill()
        first.start()
        wait_for(lambda: cluster._get(first, "status/leader") == "")
        for command in (["status"], ["--headless", "--wait", "1s"]):
            done = run_hosted([*command, *cluster.flags], tmp_path, CONFMAN_BENCH_API_KEY=MASTER_TOKEN)
            assert done.returncode != 0
            assert "has no leader" in done.stderr + done.stdout


def test_a_server_that_never_votes_is_a_learner(tmp_path):
    with consul_cluster(config={**STEADY, "autopilot": {"server_stabilization_time": "10h"}}) as cluster:
        cluster.add_server()
        wait_for(lambda: len(cluster._get(cluster.leader(), "operator/raft/configuration")["Servers"]) == 4)
        done = run_hosted(["status", "--json", *cluster.flags], tmp_path)
    assert done.returncode == 0, done.stdout
    members = json.loads(done.stdout)["members"]
    assert [(member["name"], member["role"]) for member in members if not member["voter"]] == [("n4", "learner")]
