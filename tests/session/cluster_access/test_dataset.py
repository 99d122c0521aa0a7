"""Whose data is on the cluster, and that it goes away: the session in a simulation."""

import asyncio
import shutil
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest

from confman_tui.clients.client import ClusterClient
from confman_tui.core.errors import EXIT_SAVE_FAILED, ClusterError
from confman_tui.session.events import LeftoversFound, Level, NoticeGiven, Phase, PhaseChanged, ProgressMade
from confman_tui.session.opening import open_cluster
from confman_tui.session.running import changes
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.workloads.data.claims import TierOwner
from confman_tui.workloads.data.lease import LeaseHeldError, TierLease
from tests.support.keys import ADMIN
from tests.support.lying_servers import Whole
from tests.support.session_events import RecordedEvents
from tests.support.simulation.session import settings_of, simulated_session
from tests.support.waiting import until

pytestmark = pytest.mark.usefixtures("simulation", "slow_polls")


class Unhurried(Whole):
    """Takes long enough for the data's progress to be reported before its end."""

    async def _answer(self, node, method, path, body):
        if method != "GET":
            await asyncio.sleep(0.1)
        return await super()._answer(node, method, path, body)


@pytest.fixture
async def cluster(simulation):
    async with Unhurried() as cluster:
        yield cluster


@asynccontextmanager
async def benchmark(cluster):
    """Yield (a session that is not open yet, its events)."""
    recorded = RecordedEvents()
    session = simulated_session(settings_of("--duration 0.4", cluster), recorded, cluster, interactive=True)
    try:
        yield session, recorded
    finally:
        await session.close()


def namespaces(cluster):
    return set(cluster.namespaces)


def set_leader(cluster, leader):
    cluster.leader = leader
    cluster.not_ready = {0, 1, 2} if leader is None else set()


def cleaning(event):
    return isinstance(event, ProgressMade) and event.activity is Phase.CLEANING


@pytest.mark.heavy
async def test_keys_of_other_programs_are_reported_and_left_alone(cluster):
    """Also where a name differs from one of this program's only in case, which Confman ignores."""
    async with ClusterClient(ADMIN, nodes=cluster.urls) as client:
        for name in ("theirs", "Bench-Small-001"):
            await client.put_namespace(cluster.urls[0], name)
        async with benchmark(cluster) as (session, recorded):
            with pytest.raises(LeaseHeldError, match="Bench-Small-001"):
                await open_cluster(session)
        assert namespaces(cluster) == {"theirs", "Bench-Small-001"}
        await client.delete_namespace(cluster.urls[0], "Bench-Small-001")
        async with benchmark(cluster) as (session, recorded):
            await open_cluster(session)
            said = [event.text for event in recorded.of(NoticeGiven)]
            assert "the cluster holds 1 namespace of others; the benchmark writes under bench-small-…" in said
        assert namespaces(cluster) == {"theirs"}
        await client.delete_namespace(cluster.urls[0], "theirs")


@pytest.mark.heavy
async def test_fresh_gives_each_scenario_the_same_entries(cluster):
    async with benchmark(cluster) as (session, _):
        session.settings = replace(session.settings, fresh=True)
        await open_cluster(session)
        results = await run_scenarios_in_turn(session, ["write-10u", "read-1u", "write-1u"])
        assert {result.entries_before for result in results} == {100}
        assert results[0].outcome.requests > 0
    assert namespaces(cluster) == set()


@pytest.mark.heavy
async def test_a_leader_that_dies_before_the_entries_are_counted_ends_no_run(cluster):
    async with benchmark(cluster) as (session, _):
        await open_cluster(session)
        set_leader(cluster, None)
        counting = asyncio.create_task(run_scenarios_in_turn(session, ["read-1u"]))
        asyncio.get_running_loop().call_later(1.0, set_leader, cluster, 1)
        (result,) = await counting
        assert result.entries_before == 100
    assert namespaces(cluster) == set()


async def test_a_tier_in_use_leaves_the_present_one_as_it_is(cluster, monkeypatch):
    async with benchmark(cluster) as (session, _):
        await open_cluster(session)
        seeded = namespaces(cluster)

        async def held(*arguments):
            raise LeaseHeldError("tier large of this cluster is in use")

        with monkeypatch.context() as patch:
            patch.setattr(TierLease, "acquire", held)
            with pytest.raises(LeaseHeldError):
                await changes.choose_tier(session, "large")
        assert session.settings.tier == "small"
        assert namespaces(cluster) == seeded
        (result,) = await run_scenarios_in_turn(session, ["read-1u"])
        assert result.tier == "small"
        assert result.outcome.failures == 0
    assert namespaces(cluster) == set()


@pytest.mark.heavy
async def test_another_tier_takes_the_place_of_the_first(cluster):
    async with benchmark(cluster) as (session, _):
        await open_cluster(session)
        await changes.choose_tier(session, "large")
        held = namespaces(cluster)
        assert not {name for name in held if name.startswith("bench-small")}
        assert {"bench-large-000", "bench-large-019", "bench-large-owner"} <= held
    assert namespaces(cluster) == set()


@pytest.mark.heavy
async def test_a_change_of_tier_that_is_stopped_keeps_what_is_there_ours(cluster):
    async with benchmark(cluster) as (session, recorded):
        await open_cluster(session)
        recorded.when(cleaning, session.stop)
        await changes.choose_tier(session, "large")
        assert session.settings.tier == "small"
        assert "bench-large-owner" not in namespaces(cluster)
        (result,) = await run_scenarios_in_turn(session, ["read-1u"])
        assert result.outcome.failures == 0, "seeded anew"
    assert namespaces(cluster) == set()


@pytest.mark.heavy
async def test_removing_leftovers_that_is_stopped_claims_nothing(cluster):
    cluster.namespaces.update({f"bench-large-{number:03d}": "left" for number in range(20)})
    async with benchmark(cluster) as (session, recorded):
        await open_cluster(session)
        recorded.when(cleaning, session.stop)
        await changes.remove_leftovers(session)
        assert recorded.of(NoticeGiven)[-1].level is Level.WARNING
        assert LeftoversFound(()) not in recorded.events
        left = sum(name.startswith("bench-large-") for name in namespaces(cluster))
        await changes.remove_leftovers(session)
        assert f"{left} namespaces of earlier runs removed" in recorded.texts()
        assert LeftoversFound(()) in recorded.events, "so that its key goes away"
    assert namespaces(cluster) == set()


async def test_leftovers_that_another_program_has_claimed_since_are_not_removed(
    cluster, few_keys, tmp_path, monkeypatch
):
    cluster.namespaces.update({"bench-large-000": "left", "bench-large-1mb-000": "left"})
    async with benchmark(cluster) as (session, recorded):
        await open_cluster(session)
        assert recorded.of(LeftoversFound)[-1].namespaces == ("bench-large-000", "bench-large-1mb-000")
        async with ClusterClient(ADMIN, nodes=cluster.urls) as client:
            with monkeypatch.context() as patch:
                patch.setattr(TierOwner, "this_program", lambda: TierOwner("ci", "elsewhere", 7, 1.0, "2027-01-01"))
                lease = await TierLease.acquire(
                    client, lambda: cluster.urls[0], cluster.urls, "large", tmp_path, clock=session.clock
                )
            await changes.remove_leftovers(session)
            left = namespaces(cluster)
            await lease.release()
    assert "bench-large-000" in left
    assert "bench-large-1mb-000" not in left


async def test_a_search_that_is_stopped_opens_nothing(cluster):
    """Neither was the key tried nor the tier claimed: a run on it could disturb another program's data."""
    async with benchmark(cluster) as (session, recorded):
        recorded.when(lambda event: isinstance(event, PhaseChanged) and event.phase is Phase.FINDING, session.stop)
        with pytest.raises(ClusterError, match="stopped"):
            await open_cluster(session)
        assert not session.is_open
        await open_cluster(session)
        assert session.is_open
    assert namespaces(cluster) == set()


@pytest.mark.heavy
async def test_waiting_for_a_leader_before_a_run_is_shown_and_can_be_stopped(cluster):
    async with benchmark(cluster) as (session, recorded):
        await open_cluster(session)
        set_leader(cluster, None)
        await until(lambda: session.cluster.monitor.view.leader is None)
        recorded.when(lambda event: isinstance(event, ProgressMade) and event.activity is Phase.WAITING, session.stop)
        assert await run_scenarios_in_turn(session, ["write-1u"]) == ()
        phases = [event.phase for event in recorded.events if isinstance(event, PhaseChanged)]
        assert phases[-2:] == [Phase.WAITING, Phase.IDLE]
        set_leader(cluster, 1)
        results = await run_scenarios_in_turn(session, ["write-1u"])
        assert results[0].outcome.writes_ok > 0
    assert namespaces(cluster) == set()


async def test_a_run_that_can_not_begin_leaves_the_probe_as_it_was(cluster, monkeypatch):
    """Otherwise each of its writes would go on making a new entry, ten a second, for hours."""

    def broken(*_, **__):
        raise ClusterError("it can't begin")

    async with benchmark(cluster) as (session, _):
        await open_cluster(session)
        with monkeypatch.context() as patch:
            patch.setattr(session.engine, "run", broken)
            with pytest.raises(ClusterError, match="can't begin"):
                await run_scenarios_in_turn(session, ["read-1u"])
        assert not session.cluster.monitor.recording_writes
    assert namespaces(cluster) == set()


async def test_a_run_without_a_folder_still_has_results(cluster, tmp_path):
    async with benchmark(cluster) as (session, _):
        await open_cluster(session)
        shutil.rmtree(tmp_path / "results")
        (tmp_path / "results").touch()
        (result,) = await run_scenarios_in_turn(session, ["read-1u"])
        assert result.outcome.reads_ok > 0
        assert session.result.verdict.exit_code == EXIT_SAVE_FAILED
        assert not session.cluster.monitor.recording_writes


@pytest.mark.heavy
async def test_a_cluster_that_was_lost_while_seeding_can_be_tried_again(cluster, monkeypatch):
    """Its own claim of the first try stands on the cluster; that must not refuse the second."""

    async def lost(*arguments):
        raise ClusterError("the cluster accepted no request for 30 s")

    async with benchmark(cluster) as (session, _):
        with monkeypatch.context() as patch:
            patch.setattr("confman_tui.workloads.data.seeding.seed", lost)
            with pytest.raises(ClusterError, match="accepted no request"):
                await open_cluster(session)
        await open_cluster(session)
        assert session.is_open
    assert namespaces(cluster) == set()


@pytest.mark.heavy
async def test_seeding_that_is_stopped_goes_on_with_the_next_run(cluster):
    async with benchmark(cluster) as (session, recorded):
        recorded.when(lambda event: isinstance(event, ProgressMade) and event.activity is Phase.SEEDING, session.stop)
        await open_cluster(session)
        assert session.is_open
        (result,) = await run_scenarios_in_turn(session, ["read-1u"])
        assert result.entries_before == 100
        assert result.outcome.failures == 0
    assert namespaces(cluster) == set()
