"""Commands against the troubles that a real Confman has, on a stand-in for it."""

import re

import pytest

from confman_tui.session.events import FaultCaused
from tests.support.session_events import RecordedEvents
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command
from tests.support.troubled_confman import TroubledConfman

pytestmark = pytest.mark.usefixtures("simulation")

WRITE = "--scenario write-1u --duration 1s"


@pytest.fixture
async def cluster(simulation):
    async with TroubledConfman() as cluster:
        yield cluster


async def test_a_cluster_that_serves_nothing_is_not_healthy_and_the_token_is_named(cluster):
    cluster.without_token = {0, 1, 2}
    status = await run_command("status", cluster)
    assert {method for method, _ in cluster.requests} == {"GET"}
    assert status.exit_code == 14
    assert status.stdout.startswith("unavailable: reads fail on")
    assert "BlobStore:ClusterToken" in status.stdout


@pytest.mark.heavy
async def test_a_run_on_a_cluster_that_serves_nothing_names_the_token(cluster):
    cluster.without_token = {0, 1, 2}
    ended = await run_command(WRITE, cluster)
    assert ended.exit_code == 3
    assert "BlobStore:ClusterToken" in ended.stderr


async def test_gigabytes_that_can_never_be_deleted_need_a_confirmation(cluster):
    refused = await run_command("--scenario write-1u --payload 100KB --duration 1h", cluster)
    assert (refused.exit_code, cluster.accepted) == (2, 0)
    assert re.search(r"GB that can never be deleted.*needs --yes.*--payload-kind same", refused.stderr)


@pytest.mark.heavy
async def test_disk_space_that_stays_is_announced_and_reported(cluster):
    cluster.store("huge", "k", "v")
    ended = await run_command(f"{WRITE} --payload 100KB --json", cluster)
    before, _, after = ended.stderr.partition("seeding:")
    assert re.search(r"up to \S+ MB on each node's disk may stay used permanently.*--payload-kind same", before)
    (row,) = ended.document["scenarios"]
    stayed_mb = float(re.search(r"about (\S+) MB stay on each node's disk", after)[1])
    assert stayed_mb == pytest.approx((100 + row["requests"]) / 10.24, abs=0.3)
    assert row["entries_before"] == 100

    cleaned = await run_command("clean", cluster)
    assert "nothing to remove" in cleaned.stdout
    assert "Confman never deletes a blob" in cleaned.stderr
    assert not [path for _, path in cluster.requests if "configs" in path or "huge" in path]


@pytest.mark.heavy
async def test_a_drill_that_is_cut_short_by_slow_writes_says_so():
    async with SimulatedCluster(outage_s=0.3) as cluster:
        recorded = RecordedEvents()
        recorded.when(lambda event: isinstance(event, FaultCaused), lambda: setattr(cluster, "write_delay_s", 3.0))
        ended = await run_command("drill --fault pause --users 1 --probe off", cluster, recorded)
    said = " ".join(ended.stdout.split())
    assert ended.exit_code == 4, ended.stderr
    assert "slower than the timeout of 2 s; try --request-timeout 10s" in said
    assert "indeterminate writes were applied" in said
    assert "no working leader" not in said + ended.stderr
