"""What an idle dashboard writes while Confman's audit trail is on, and what it does about its claim afterwards."""

import asyncio
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest

from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.core.errors import EXIT_OK
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.session.events import ConfigurationChanged, WindowClosed
from confman_tui.session.running.changes import choose_tier, reset_data
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.workloads.data import claims
from confman_tui.workloads.data.claims import TierOwner
from confman_tui.workloads.data.lease import LeaseHeldError
from tests.support.simulation.audited import AuditedCluster
from tests.support.simulation.light import FEW_KEYS
from tests.support.simulation.session import open_session, request_scenarios, run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

CLAIMS = "bench-small-owner"
ELSEWHERE = replace(TierOwner.this_program(), host="elsewhere", process_table="theirs", since="2020-01-01T00:00:00Z")
"""Its claim looks older than ours, as that of a dashboard does which has claimed its tier again."""


@pytest.fixture
async def cluster(simulation):
    async with AuditedCluster() as cluster:
        yield cluster


@asynccontextmanager
async def idle_dashboard(cluster, flags="--count 3"):
    async with open_session(flags, cluster, interactive=True) as (session, recorded):
        await asyncio.sleep(4)
        yield session, recorded


async def writes_within(seconds, cluster):
    before = len(cluster.events)
    await asyncio.sleep(seconds)
    return len(cluster.events) - before


def problems_of(session):
    return [finding.problem for finding in session.cluster.monitor.health.current.findings]


def take_tier(cluster):
    """Do what a program on another machine does once our claim has not been renewed for a while."""
    cluster.wipe()
    cluster.namespaces |= {CLAIMS: "", "bench-small-000": ""}
    cluster.store(CLAIMS, "owner-theirs", ELSEWHERE.claim_text())
    cluster.store("bench-small-000", "key-theirs", "value")


async def test_it_writes_at_the_start_and_then_nothing_before_and_after_a_run(cluster):
    async with idle_dashboard(cluster) as (session, recorded):
        assert await writes_within(12, cluster) == 0
        # More than one write is needed only if the counters were first read after the seeding.
        assert 1 <= cluster.events_in(PROBE_NAMESPACE) <= 3
        assert recorded.of(ConfigurationChanged)[-1].is_idle_check_resting
        with pytest.raises(LeaseHeldError):
            await session.cluster.dataset.claim.acquire_lease("small")
        renewals = cluster.events_in(CLAIMS)
        session.settings = replace(session.settings, count=None, duration_s=6.0, rate=1.0)
        await request_scenarios(session, recorded, ("read-1u",))
        assert cluster.events_in(CLAIMS) >= renewals + 2
        await asyncio.sleep(1)
        assert await writes_within(12, cluster) == 0
    assert (session.result.verdict.exit_code, cluster.namespaces) == (EXIT_OK, {})


@pytest.mark.parametrize(("is_audited", "flags"), [(False, ""), (True, "--probe 1s")])
async def test_without_the_trail_or_on_request_it_writes_each_second(cluster, is_audited, flags):
    cluster.is_audited = is_audited
    async with idle_dashboard(cluster, flags) as (session, recorded):
        before = session.cluster.monitor.observer.probe_writes
        await asyncio.sleep(6)
        assert session.cluster.monitor.observer.probe_writes - before == pytest.approx(6, abs=1)
        assert not recorded.of(ConfigurationChanged)[-1].is_idle_check_resting


async def test_a_false_alarm_costs_a_write_or_two(cluster):
    async with idle_dashboard(cluster) as (session, _):
        session.cluster.monitor.observer.poll_faster("a late poll")
        assert await writes_within(8, cluster) in (1, 2)


async def test_a_node_that_stays_not_ready_does_not_keep_it_writing(cluster):
    async with idle_dashboard(cluster):
        cluster.not_ready = {2}
        assert await writes_within(5, cluster) > 0
        assert await writes_within(10, cluster) == 0


async def test_a_failover_is_still_timed(cluster):
    async with idle_dashboard(cluster) as (_, recorded):
        await asyncio.sleep(5)
        cluster.stop(0)
        cluster.leader = None
        cluster.not_ready = {1, 2}
        await asyncio.sleep(3)
        cluster.leader = 1
        cluster.not_ready = set()
        cluster.term += 1
        await recorded.until(lambda: recorded.of(WindowClosed))
    (closed,) = recorded.of(WindowClosed)
    assert closed.window.seconds == pytest.approx(3, abs=closed.window.uncertainty_s)
    assert closed.window.uncertainty_s < 0.6


@pytest.mark.parametrize(("stuck", "decided_s", "problems"), [(set(), 22, []), ({2}, 38, [Problem.MEMBER_STALLED])])
async def test_it_writes_until_a_returned_node_is_seen_to_apply_or_to_be_stuck(cluster, stuck, decided_s, problems):
    async with idle_dashboard(cluster) as (session, _):
        cluster.stop(2)
        await asyncio.sleep(6)
        cluster.stuck = stuck
        cluster.start(2)
        await asyncio.sleep(5)
        assert await writes_within(5, cluster) >= 4
        await asyncio.sleep(decided_s - 10)
        assert await writes_within(6, cluster) == 0
        assert problems_of(session) == problems


async def test_a_follower_that_was_stuck_before_the_start_is_found(cluster):
    cluster.stuck = {2}
    async with idle_dashboard(cluster) as (session, recorded):
        await recorded.until(lambda: problems_of(session) == [Problem.MEMBER_STALLED])
        assert await writes_within(6, cluster) <= 1


async def test_a_node_that_returns_with_the_trail_on_is_noticed_without_a_run(cluster):
    cluster.is_audited = False
    async with idle_dashboard(cluster) as (_, recorded):
        cluster.stop(2)
        await asyncio.sleep(2)
        cluster.is_audited = True
        cluster.start(2)
        await recorded.until(lambda: recorded.of(ConfigurationChanged)[-1].is_idle_check_resting)
    assert len(cluster.asked) == 2


async def test_watch_writes_nothing(cluster):
    await run_command("watch --for 3s", cluster)
    assert (cluster.events, cluster.asked) == ([], [])


async def test_the_cleanup_leaves_a_tier_that_was_taken_meanwhile(cluster):
    async with idle_dashboard(cluster) as (session, recorded):
        take_tier(cluster)
        theirs = dict(cluster.nodes[0].entries)
        assert await writes_within(6, cluster) == 0
    assert cluster.nodes[0].entries == theirs
    assert "nothing is removed" in recorded.texts()
    assert session.result.verdict.exit_code == EXIT_OK


@pytest.mark.parametrize("activity", [reset_data, lambda session: run_scenarios_in_turn(session, ["write-1u"])])
async def test_no_activity_touches_the_tier_of_a_program_that_runs(cluster, activity):
    async with idle_dashboard(cluster) as (session, recorded):
        take_tier(cluster)
        asyncio.get_running_loop().call_later(2, cluster.store, CLAIMS, "owner-theirs", ELSEWHERE.claim_text(1))
        with pytest.raises(LeaseHeldError):
            await activity(session)
        assert cluster.keys_of_tier() == [("bench-small-000", "key-theirs")]
        assert [key for namespace, key in cluster.nodes[0].entries if namespace == CLAIMS] == ["owner-theirs"]
        cluster.wipe()
        (result,) = await request_scenarios(session, recorded, ("read-1u",))
    assert (result.outcome.failures, session.result.verdict.exit_code) == (0, EXIT_OK)


async def test_another_tier_can_be_chosen_once_ours_is_taken(cluster):
    async with idle_dashboard(cluster) as (session, _):
        take_tier(cluster)
        await choose_tier(session, "large")
        assert session.settings.tier == "large"
    assert cluster.keys_of_tier() == [("bench-small-000", "key-theirs")]


@pytest.mark.parametrize("meanwhile", [AuditedCluster.wipe, take_tier])
async def test_a_run_claims_and_seeds_again_after_a_program_that_has_ended(cluster, monkeypatch, meanwhile):
    monkeypatch.setattr(claims, "EXPIRY_S", 2.0)
    async with idle_dashboard(cluster) as (session, recorded):
        meanwhile(cluster)
        (result,) = await request_scenarios(session, recorded, ("read-1u",))
        assert len(cluster.keys_of_tier()) >= FEW_KEYS
    assert (result.outcome.failures, session.result.verdict.exit_code, cluster.namespaces) == (0, EXIT_OK, {})


@pytest.mark.parametrize("has_lapsed", [True, False])
async def test_keys_that_are_missing_after_a_restart_are_lost_unless_the_claim_had_gone_before(cluster, has_lapsed):
    def remove_claim_and_a_key():
        for place in [cluster.keys_of_tier()[0], *(place for place in cluster.nodes[0].entries if place[0] == CLAIMS)]:
            cluster.lose(*place, 0, 1, 2)

    async with idle_dashboard(cluster) as (session, _):
        if has_lapsed:
            remove_claim_and_a_key()
            await asyncio.sleep(6)
        await cluster.restart(bool if has_lapsed else remove_claim_and_a_key)
        await asyncio.sleep(5)
        await session.check_after_restart()
    assert (session.result.verdict.exit_code == EXIT_OK) is has_lapsed
