"""Consul's own refusals: listings that ACLs filter, and tokens that expire."""

import re

import pytest

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import DeniedError
from confman_tui.systems.interface import Access
from tests.support.consul import ACLS, AGENT_READ, MASTER_TOKEN, consul_cluster
from tests.support.hosted_program import hosted, run_hosted
from tests.support.light_runs import CALM

pytestmark = pytest.mark.consul
MONITORING = f'{AGENT_READ} operator = "read"'


@pytest.fixture(scope="module")
def cluster():
    with consul_cluster(1, config=ACLS) as cluster:
        yield cluster


def test_clean_does_not_take_a_filtered_listing_for_an_empty_one(cluster, tmp_path):
    cluster.http.put(f"{cluster.urls[0]}/v1/kv/bench-small-000/key-1").raise_for_status()
    clean = ["clean", "--yes", *cluster.flags]
    done = run_hosted(clean, tmp_path, CONFMAN_BENCH_API_KEY=cluster.new_token(MONITORING))
    assert (done.returncode, done.stdout) == (3, "")
    assert "can't tell whether keys remain" in done.stderr
    assert run_hosted(clean, tmp_path, CONFMAN_BENCH_API_KEY=MASTER_TOKEN).returncode == 0
    assert not cluster.keys("bench-")


@pytest.mark.parametrize(("duration", "is_warned"), [("5m", False), ("20m", True)])
def test_only_a_run_that_outlasts_its_token_is_warned_of(cluster, tmp_path, duration, is_warned):
    token = cluster.new_token(MONITORING + ' key_prefix "bench-" { policy = "write" }', ExpirationTTL="10m")
    arguments = ["--headless", "--scenario", "write-1u", "--duration", duration, *CALM, *cluster.flags]
    with hosted(arguments, tmp_path, CONFMAN_BENCH_API_KEY=token) as program:
        program.wait_said(" started")
    warned_of = re.findall(r"the token expires in \d+ s, and the load alone takes (\d+) s", program.said())
    assert set(warned_of) == ({"1200"} if is_warned else set())
    assert token not in program.said() + program.printed()


async def test_the_read_back_does_not_take_a_filtered_listing_for_lost_writes(cluster):
    blind = cluster.new_token(MONITORING)
    async with ClusterClient(blind, nodes=cluster.urls, access=Access("consul")) as client:
        with pytest.raises(DeniedError):
            await anext(client.each_entry(cluster.urls[0], "bench-small-000"), None)
