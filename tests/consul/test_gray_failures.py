"""Real Consul servers that name their leader but don't work, and voters that a token may not list."""

import json
import shutil
import uuid
from contextlib import suppress
from pathlib import Path

import httpx
import pytest

from tests.support.consul import STEADY, consul_cluster
from tests.support.hanging_disk import hanging
from tests.support.health import status_of
from tests.support.program import run
from tests.support.server_ports import server_port
from tests.support.waiting import wait_for

pytestmark = pytest.mark.consul


@pytest.mark.parametrize(
    ("role", "health"), [("leader", "unavailable"), pytest.param("follower", "degraded", marks=pytest.mark.slow)]
)
def test_a_hanging_disk(tmp_path, role, health):
    with consul_cluster(config=STEADY) as cluster:
        leader = cluster.leader()
        with hanging((leader if role == "leader" else cluster.followers()[0]).process):
            with suppress(httpx.TimeoutException):
                cluster.http.put(f"{leader.url}/v1/kv/app", timeout=2)
            code, status = status_of(cluster.urls, tmp_path)
    assert (code, status["health"], status["failure_tolerance"]) == (14, health, 0), status["findings"]


def test_voters_are_counted_without_the_permission_to_list_them(tmp_path):
    root = str(uuid.uuid4())
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"master": root}}
    with consul_cluster(config={**STEADY, "acl": acl}, token=root) as cluster:
        leader, follower = cluster.leader().url, cluster.followers()[0].url

        def create(kind, **body):
            return cluster.http.put(f"{leader}/v1/acl/{kind}", json=body)

        create("policy", Name="agent", Rules='agent_prefix "" { policy = "read" }').raise_for_status()
        token = create("token", Policies=[{"Name": "agent"}]).json()["SecretID"]
        wait_for(lambda: cluster.http.get(f"{follower}/v1/agent/self", headers={"X-Consul-Token": token}).is_success)
        done = run(["status", "--nodes", f"{leader},{follower}"], tmp_path, CONFMAN_BENCH_API_KEY=token)
    assert done.stdout.startswith("healthy: 2 of 3 voters up, 1 not observed"), done.stdout + done.stderr


def test_a_server_recovered_alone_contradicts_the_one_left_without_a_quorum(tmp_path):
    # A server that syncs its catalog without a leader holds its status back for this long, by default 7 s.
    with consul_cluster(config={"performance": {"raft_multiplier": 1, "rpc_hold_timeout": "100ms"}}) as cluster:
        rogue = cluster.leader()
        dead, left = (server for server in cluster.servers if server is not rogue)
        rogue.kill()
        dead.kill()
        config = json.loads(rogue.config_file.read_text())
        # With other ports and no memory of the gossip pool, the halves don't find each other again.
        config["ports"] |= {"server": server_port(), "serf_lan": server_port()}
        rogue.config_file.write_text(json.dumps({**config, "retry_join": []}))
        data = Path(config["data_dir"])
        shutil.rmtree(data / "serf")
        peer = {"id": (data / "node-id").read_text(), "address": f"127.0.0.1:{config['ports']['server']}"}
        (data / "raft/peers.json").write_text(json.dumps([peer]))
        rogue.start()

        def serves():
            with suppress(httpx.HTTPError):
                return cluster.http.put(f"{rogue.url}/v1/kv/app").is_success

        wait_for(serves)
        wait_for(lambda: cluster.http.get(f"{left.url}/v1/status/leader").json() == "")
        code, status = status_of(cluster.urls, tmp_path)
    assert (code, status["findings"][0]["kind"]) == (14, "members_disagree"), json.dumps(status)
