"""A run whose claim disappears blames the cluster, unless there is evidence of who removed its keys."""

import asyncio
import json
from dataclasses import asdict, replace

import pytest

from confman_tui.checks.claim import ClaimGone, ClaimLost, TierTaken
from confman_tui.core.errors import EXIT_DATA_LOSS, EXIT_INCONCLUSIVE, EXIT_OK
from confman_tui.core.tiers import PROBE_NAMESPACE, marks_namespace, owner_namespace
from confman_tui.session.events import ScenarioStarted
from confman_tui.workloads.data import claims
from confman_tui.workloads.data.claims import TierOwner
from tests.support.lying_servers import Whole
from tests.support.session_events import RecordedEvents
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

WRITE = "--scenario write-1u --duration 8 --check-reads off"
SHORT_WAIT = "--wait 6"
"""For how long lost keys are read again."""
OWNERS = owner_namespace("small")
LONG_AGO = "2020-01-01T00:00:00+00:00"


@pytest.fixture
async def cluster(simulation):
    async with Whole() as cluster:
        yield cluster


@pytest.fixture
def from_elsewhere(monkeypatch):
    """Make `clean` take the run in this process for another program. The run then leaves the shared namespace."""
    monkeypatch.setattr(TierOwner, "is_this_program", property(lambda owner: False))


async def run_during(line, cluster, disturb):
    """Run the command, and ``disturb`` from its second second on."""
    started = asyncio.Event()

    class Events(RecordedEvents):
        def __call__(self, event):
            super().__call__(event)
            if isinstance(event, ScenarioStarted):
                started.set()

    async def later():
        await started.wait()
        await asyncio.sleep(2)
        await disturb()

    task = asyncio.create_task(later())
    try:
        return await run_command(line, cluster, Events())
    finally:
        task.cancel()
        await asyncio.wait([task])
        assert task.cancelled() or task.result() is None


def put_claim(cluster, key, owner, **more):
    for node in cluster.nodes:
        node.entries[OWNERS, key] = json.dumps({**asdict(owner), **more})


def restore(cluster):
    for node in cluster.nodes:
        node.entries.clear()


def far_owner(**changes):
    return replace(TierOwner.this_program(), host="far-away", **changes)


def claim_of(ended):
    (finding,) = [finding for finding in ended.result.findings if finding.check == "claim"]
    return finding.kind


def stored_namespaces(cluster):
    return {namespace for namespace, _ in cluster.nodes[0].entries} | set(cluster.namespaces)


@pytest.mark.parametrize("line", [WRITE, f"{WRITE} --verify off", "--scenario read-1u --duration 8 --rate 10"])
async def test_a_restore_is_a_loss_and_both_causes_are_named(cluster, line):
    async def disturb():
        restore(cluster)

    ended = await run_during(f"{line} {SHORT_WAIT}", cluster, disturb)
    assert (ended.exit_code, claim_of(ended)) == (EXIT_DATA_LOSS, ClaimLost.kind)
    said = " ".join(ended.stdout.split())
    assert "restore from a snapshot" in said
    assert "somebody removed the run's keys" in said


async def test_a_lost_claim_in_the_first_of_two_runs_fails_the_command(cluster):
    async def disturb():
        restore(cluster)

    ended = await run_during(f"{WRITE} --verify off --repeat 2 {SHORT_WAIT}", cluster, disturb)
    assert ended.exit_code == EXIT_DATA_LOSS
    assert ended.stdout.startswith("failed (claim lost")


@pytest.mark.parametrize("since", [LONG_AGO, None], ids=["older", "newer-but-dead"])
async def test_a_claim_that_comes_back_with_a_restore_excuses_nothing(cluster, since):
    async def disturb():
        restore(cluster)
        put_claim(cluster, "owner-other", far_owner(since=since) if since else far_owner())

    ended = await run_during(f"{WRITE} {SHORT_WAIT}", cluster, disturb)
    assert (ended.exit_code, claim_of(ended)) == (EXIT_DATA_LOSS, ClaimLost.kind)


async def test_a_newer_claim_that_is_renewed_excuses_the_loss(cluster):
    async def disturb():
        restore(cluster)
        owner = far_owner()
        for renewals in range(100):
            put_claim(cluster, "owner-other", owner, renewals=renewals)
            await asyncio.sleep(claims.RENEW_EVERY_S)

    ended = await run_during(WRITE, cluster, disturb)
    assert (ended.exit_code, claim_of(ended)) == (EXIT_INCONCLUSIVE, TierTaken.kind)


@pytest.mark.parametrize("then", ["", "clean --yes", "clean --yes --force"])
async def test_the_mark_of_clean_force_excuses_the_loss_and_goes_with_the_run(cluster, from_elsewhere, then):
    async def disturb():
        for line in filter(None, ("clean --yes --force", then)):
            assert (await run_command(line, cluster)).exit_code == EXIT_OK
            assert marks_namespace("small") in stored_namespaces(cluster)

    ended = await run_during(WRITE.replace("8", "20"), cluster, disturb)
    assert (ended.exit_code, claim_of(ended)) == (EXIT_INCONCLUSIVE, ClaimGone.kind)
    assert stored_namespaces(cluster) <= {PROBE_NAMESPACE}


async def test_a_later_clean_removes_the_mark_of_a_program_that_never_came_back(cluster):
    cluster.namespaces[OWNERS] = ""
    put_claim(cluster, "owner-other", far_owner())
    await run_command("clean --yes --force", cluster)
    assert stored_namespaces(cluster) == {marks_namespace("small")}
    await run_command("clean --yes", cluster)
    assert stored_namespaces(cluster) == set()


async def test_a_claim_that_one_read_misses_is_not_lost(cluster):
    async def disturb():
        ((place, value),) = [item for item in cluster.nodes[0].entries.items() if item[0][0] == OWNERS]
        cluster.redact(*place, value)

    ended = await run_during(WRITE, cluster, disturb)
    assert ended.exit_code == EXIT_OK
    assert all(finding.check != "claim" for finding in ended.result.findings)


@pytest.mark.parametrize("line", [WRITE, "--scenario read-1u --duration 8 --rate 10"])
async def test_a_claim_that_reads_miss_until_after_the_run_is_not_lost(cluster, line):
    async def disturb():
        (place,) = [place for place in cluster.nodes[0].entries if place[0] == OWNERS]
        cluster.delay(*place, 25, 0, 1, 2)

    ended = await run_during(line, cluster, disturb)
    assert ended.exit_code == EXIT_OK
    assert all(finding.check != "claim" for finding in ended.result.findings)
    assert stored_namespaces(cluster) == set()
