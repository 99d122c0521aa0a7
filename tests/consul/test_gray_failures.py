"""Real Consul servers that name their leader but don't work, and voters that a token may not list."""

import json
import shutil
from contextlib import suppress
from pathlib import Path

import httpx
import pytest

from tests.support.consul import ACLS, AGENT_READ, STEADY, consul_cluster
from tests.support.hanging_disk import hanging
from tests.support.hosted_program import hosted_status, run_hosted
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
            code, status = hosted_status(cluster.urls, tmp_path)
    assert (code, status["health"], status["failure_tolerance"]) == (14, health, 0), status["findings"]


def test_voters_are_counted_without_the_permission_to_list_them(tmp_path):
    with consul_cluster(config={**STEADY, **ACLS}) as cluster:
        nodes = f"{cluster.leader().url},{cluster.followers()[0].url}"
        done = run_hosted(["status", "--nodes", nodes], tmp_path, CONFMAN_BENCH_API_KEY=cluster.new_token(AGENT_READ))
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
        code, status = hosted_status(cluster.urls, tmp_path)
    assert (code, status["findings"][0]["kind"]) == (14, "members_disagree"), json.dumps(status)
