"""Consul's own refusals: listings that ACLs filter, and tokens that expire."""

import re
import uuid

import httpx
import pytest

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import DeniedError
from confman_tui.systems.interface import Access
from tests.support.consul import consul_cluster
from tests.support.program import StartedProgram, run

pytestmark = pytest.mark.consul
MASTER = str(uuid.uuid4())
MONITORING = 'agent_prefix "" { policy = "read" } operator = "read"'


@pytest.fixture(scope="module")
def cluster():
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"master": MASTER}}
    with consul_cluster(1, config={"primary_datacenter": "dc1", "acl": acl}, token=MASTER) as cluster:
        yield cluster


def put(cluster, path, **body):
    headers = {"X-Consul-Token": MASTER}
    return httpx.put(f"{cluster.urls[0]}/v1/{path}", json=body, headers=headers, trust_env=False).raise_for_status()


def token(cluster, name, rules, **more):
    put(cluster, "acl/policy", Name=name, Rules=rules)
    return put(cluster, "acl/token", Policies=[{"Name": name}], **more).json()["SecretID"]


def test_clean_does_not_take_a_filtered_listing_for_an_empty_one(cluster, tmp_path):
    put(cluster, "kv/bench-small-000/key-1")
    clean = ["clean", "--yes", *cluster.flags]
    done = run(clean, tmp_path, CONFMAN_BENCH_API_KEY=token(cluster, "monitor", MONITORING))
    assert (done.returncode, done.stdout) == (3, "")
    assert "can't tell whether keys remain" in done.stderr
    assert run(clean, tmp_path, CONFMAN_BENCH_API_KEY=MASTER).returncode == 0
    assert not cluster.keys("bench-")


def test_a_run_that_outlasts_its_token_is_warned_of(cluster, tmp_path):
    rules = MONITORING + ' key_prefix "bench-" { policy = "write" }'
    short_lived = token(cluster, "bench", rules, ExpirationTTL="10m")
    flags = ["--headless", "--scenario", "write-1u", *cluster.flags]
    assert "expires" not in run([*flags, "--duration", "0.5s"], tmp_path, CONFMAN_BENCH_API_KEY=short_lived).stderr
    program = StartedProgram([*flags, "--duration", "20m"], tmp_path, CONFMAN_BENCH_API_KEY=short_lived)
    try:
        program.wait_said(" started")
        assert re.search(r"the token expires in \d+ s, and the load alone takes 1200 s", program.said())
    finally:
        program.process.terminate()
        program.wait_end()


async def test_the_read_back_does_not_take_a_filtered_listing_for_lost_writes(cluster):
    blind = token(cluster, "blind", MONITORING)
    async with ClusterClient(blind, nodes=cluster.urls, access=Access("consul")) as client:
        with pytest.raises(DeniedError):
            await anext(client.each_entry(cluster.urls[0], "bench-small-000"), None)
