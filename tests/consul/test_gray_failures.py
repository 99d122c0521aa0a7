"""Real Consul servers that name their leader but don't work, and voters that a token may not list."""

import uuid
from contextlib import suppress

import httpx
import pytest

from tests.support.consul import consul_cluster
from tests.support.hanging_disk import hanging
from tests.support.health import status_of
from tests.support.program import run
from tests.support.waiting import wait_for

pytestmark = pytest.mark.consul


@pytest.mark.parametrize(("role", "health"), [("leader", "unavailable"), ("follower", "degraded")])
def test_a_hanging_disk(tmp_path, role, health):
    with consul_cluster() as cluster:
        leader = cluster.leader()
        with hanging((leader if role == "leader" else cluster.followers()[0]).process):
            with suppress(httpx.TimeoutException):
                cluster.http.put(f"{leader.url}/v1/kv/app", timeout=2)
            code, status = status_of(cluster.urls, tmp_path)
    assert (code, status["health"], status["failure_tolerance"]) == (14, health, 0), status["findings"]


def test_voters_are_counted_without_the_permission_to_list_them(tmp_path):
    root = str(uuid.uuid4())
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"master": root}}
    with consul_cluster(config={"acl": acl}, token=root) as cluster:
        leader, follower = cluster.leader().url, cluster.followers()[0].url

        def create(kind, **body):
            return cluster.http.put(f"{leader}/v1/acl/{kind}", json=body)

        wait_for(lambda: create("policy", Name="agent", Rules='agent_prefix "" { policy = "read" }').is_success)
        token = create("token", Policies=[{"Name": "agent"}]).json()["SecretID"]
        wait_for(lambda: cluster.http.get(f"{follower}/v1/agent/self", headers={"X-Consul-Token": token}).is_success)
        done = run(["status", "--nodes", f"{leader},{follower}"], tmp_path, CONFMAN_BENCH_API_KEY=token)
    assert done.stdout.startswith("healthy: 2 of 3 voters up, 1 not observed"), done.stdout + done.stderr
