"""The cleanup at shutdown waits for an election as long as a majority responds, and shows that."""

import asyncio
from contextlib import asynccontextmanager, nullcontext
from pathlib import Path

import pytest

from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import ClusterView, NodeState, NodeView
from confman_tui.core.errors import EXIT_DATA_LEFT_BEHIND, EXIT_INTERRUPTED
from confman_tui.session.election_wait import may_be_electing
from confman_tui.session.events import Phase, PhaseChanged, ProgressMade, SampleRecorded
from confman_tui.session.running.seeding import seed_if_needed
from confman_tui.session.session_thread import CLOSE_WITHIN_S
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.systems import CONFMAN
from confman_tui.systems.members import MemberCount, MemberList
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.start_options import UiOptions
from confman_tui.workloads.data.lease import TierLease
from tests.support.screen import NoLag, ScreenUnderTest, draw_in_process
from tests.support.session_events import RecordedEvents
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.dashboard import SessionTask, simulate_the_tui
from tests.support.simulation.loop import simulated_now
from tests.support.simulation.model import NODES
from tests.support.simulation.session import open_session, run_command, settings_of
from tests.support.waiting import until

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

OWN_DATA = "--demo-data data"
"""With this flag, the keys are removed as from the user's own cluster."""
USUAL_ELECTION_S = CONFMAN.facts.usual_election_s
HOUR_S = 3600.0


def has_keys(cluster):
    return any(node.entries for node in cluster.servers.nodes)


@asynccontextmanager
async def seeded_dashboard(monkeypatch, cluster):
    simulate_the_tui(monkeypatch, cluster)
    session = SessionTask(settings_of(OWN_DATA, cluster), None)
    app = ConfmanApp(session, UiOptions(Path("results"), clock=simulated_now), lag=NoLag())
    draw_in_process(app.renderer)
    async with app.run_test(size=(120, 24)) as pilot:
        await until(lambda: app.state.phase is Phase.IDLE and has_keys(cluster))
        yield ScreenUnderTest(app, session, simulated_now, pilot)
    await session.task


@pytest.mark.parametrize("by_signal", [False, True])
async def test_the_dashboard_shows_the_wait_and_stays_until_the_keys_are_removed(monkeypatch, by_signal):
    async with (
        SimulatedCluster(outage_s=USUAL_ELECTION_S - 1) as cluster,
        seeded_dashboard(monkeypatch, cluster) as board,
    ):
        cluster.apply(FaultKind.KILL, cluster.leader)
        if by_signal:
            board.app.request_quit(EXIT_INTERRUPTED)
        else:
            board.app.begin_quit()
        await until(lambda: board.app.state.progress is not None and board.app.state.progress.done == 6)
        await board.drawn()
        assert "quitting: waiting for a leader" in board.text()
        assert "6/9 s" in board.text()
        await until(lambda: board.app._exit)
        assert not has_keys(cluster)
        assert not board.app.quit_without_waiting


async def test_a_second_q_does_not_wait(monkeypatch):
    async with (
        SimulatedCluster(outage_s=USUAL_ELECTION_S - 1) as cluster,
        seeded_dashboard(monkeypatch, cluster) as board,
    ):
        cluster.apply(FaultKind.KILL, cluster.leader)
        board.app.begin_quit()
        await until(board.session.is_awaiting_election)
        await board.app.action_quit()
        assert board.app._exit
        assert board.app.skipped_cleanup


@pytest.mark.parametrize(("flags", "election_s"), [("", USUAL_ELECTION_S - 1), ("--wait 60s", 45.0)])
@pytest.mark.parametrize("signal_at", [SampleRecorded, Phase.CLEANING])
async def test_a_headless_run_says_that_it_waits_after_the_first_signal(monkeypatch, flags, election_s, signal_at):
    recorded = RecordedEvents()
    sessions = []
    monkeypatch.setattr(
        "confman_tui.headless._handling_signals", lambda session, *_: nullcontext(sessions.append(session))
    )

    def kill_leader_and_interrupt():
        cluster.apply(FaultKind.KILL, cluster.leader)
        asyncio.get_running_loop().call_later(0.6, sessions[0].interrupt)

    recorded.when(lambda event: signal_at in (type(event), getattr(event, "phase", None)), kill_leader_and_interrupt)
    async with SimulatedCluster(outage_s=election_s) as cluster:
        ended = await run_command(f"--scenario write-1u --rate 5 --duration 3 {OWN_DATA} {flags}", cluster, recorded)
    assert not has_keys(cluster)
    assert "waiting for a leader: up to" in ended.stderr


@pytest.mark.parametrize(("nodes_down", "limit_s"), [(1, USUAL_ELECTION_S), (2, CLOSE_WITHIN_S), (3, CLOSE_WITHIN_S)])
async def test_the_wait_ends_after_a_usual_election_and_needs_a_majority(nodes_down, limit_s):
    async with SimulatedCluster(outage_s=HOUR_S) as cluster, open_session(OWN_DATA, cluster) as (session, recorded):
        await seed_if_needed(session)
        for node in NODES[:nodes_down]:
            cluster.apply(FaultKind.KILL, node)
        await until(lambda: len(session.cluster.monitor.view.responding) == 3 - nodes_down)
        session.interrupt()
        await session.close(within_s=CLOSE_WITHIN_S)
        phases = {event.phase: event.at for event in recorded.of(PhaseChanged)}
        assert simulated_now() - phases[Phase.CLEANING] == pytest.approx(limit_s, abs=0.5)
    assert (Phase.WAITING in phases) == (nodes_down == 1)
    shown_s = [event.done for event in recorded.of(ProgressMade) if event.activity is Phase.WAITING]
    assert shown_s == (list(range(round(limit_s))) if nodes_down == 1 else [])
    assert session.result.verdict.exit_code == EXIT_DATA_LEFT_BEHIND


@pytest.mark.parametrize(("state", "may_elect"), [(NodeState.FOLLOWER, True), (NodeState.REFUSED, False)])
async def test_members_without_an_endpoint_may_be_electing_while_the_only_endpoint_responds(state, may_elect):
    members = Membership.assumed(NODES[:1]).updated(MemberList((), count=MemberCount(members=3, voters=3)), {})
    view = ClusterView(0.0, (NodeView(NODES[0], state),), leader="member-2", known_membership=members)
    assert may_be_electing(view) is may_elect


async def test_no_election_is_awaited_while_the_leader_responds():
    nodes = (NodeView(NODES[0], NodeState.LEADER), *(NodeView(node, NodeState.FOLLOWER) for node in NODES[1:]))
    assert may_be_electing(ClusterView(0.0, nodes[1:], leader=None, known_membership=Membership.assumed(NODES)))
    assert not may_be_electing(ClusterView(0.0, nodes, leader=NODES[0], known_membership=Membership.assumed(NODES)))


@pytest.mark.parametrize(("election_s", "claim_stays"), [(USUAL_ELECTION_S - 1, False), (HOUR_S, True)])
async def test_the_claim_outlasts_no_election_unmentioned(monkeypatch, election_s, claim_stays):
    release = TierLease.release

    async def release_without_leader(lease, **limits):
        cluster.apply(FaultKind.KILL, cluster.leader)
        return await release(lease, **limits)

    monkeypatch.setattr(TierLease, "release", release_without_leader)
    async with SimulatedCluster(outage_s=election_s) as cluster, open_session(OWN_DATA, cluster) as (session, recorded):
        await seed_if_needed(session)
    assert has_keys(cluster) == claim_stays
    assert ("our claim stays on the cluster" in recorded.texts()) == claim_stays
