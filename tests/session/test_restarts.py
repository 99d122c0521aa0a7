"""The user restarts the whole cluster under an open dashboard, during a run, or during a watch."""

import asyncio
import json
from contextlib import asynccontextmanager
from dataclasses import asdict, replace

import pytest

from confman_tui.checks.restarts import ClusterWasRestarted, KeysLostInRestart, KeysUncheckedAfterRestart
from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.core.errors import EXIT_DATA_LOSS, EXIT_OK
from confman_tui.core.tiers import owner_namespace
from confman_tui.presentation.graphs.of_election import election_picture
from confman_tui.printing.event_line import Topic
from confman_tui.results.timeline.between_runs import RestartBetweenRuns
from confman_tui.results.verdict import State, verdict_of
from confman_tui.session.events import ClusterRestarted, Level, NoticeGiven, ScenarioStarted
from confman_tui.session.running.activities import Activity, ActivityRunner
from confman_tui.session.running.after_restart import follow_restarts
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.state.updates import apply
from confman_tui.tui.time_series.store import History
from confman_tui.workloads.data.claims import TierOwner
from tests.support.session_events import RecordedEvents
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.light import FEW_KEYS
from tests.support.simulation.restartable import RestartableCluster
from tests.support.simulation.session import open_session, run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

OWNERS = owner_namespace("small")


@pytest.fixture
async def cluster(simulation):
    async with RestartableCluster() as cluster:
        yield cluster


class Dashboard:
    """An interactive session with its activities, as `SessionThread` runs it."""

    def __init__(self, session, recorded):
        self.session = session
        self.recorded = recorded
        self.activities = ActivityRunner(session, Activity("opening", lambda session: asyncio.sleep(0)))

    async def idle(self, after_s=0.0):
        await asyncio.sleep(after_s)
        while self.activities.busy:  # noqa: ASYNC110 (one activity may follow another)
            await asyncio.sleep(0.5)

    async def run(self, name="write-1u"):
        await self.idle()
        self.activities.run_or_queue_scenarios((name,))
        await self.idle()

    @property
    def statements(self):
        return [statement for finding in self.session.result.own_findings for statement in finding.statements]

    @property
    def warnings(self):
        return [notice.text for notice in self.recorded.of(NoticeGiven) if notice.level is not Level.INFO]


@asynccontextmanager
async def open_dashboard(cluster, flags=""):
    async with open_session(f"--duration 1 --check-reads off {flags}", cluster, interactive=True) as (session, events):
        dashboard = Dashboard(session, events)
        following = asyncio.create_task(follow_restarts(session, dashboard.activities))
        try:
            await dashboard.run()
            yield dashboard
        finally:
            following.cancel()


def restarts_in(recorded):
    return [event.restart for event in recorded.of(ClusterRestarted) if event.restart.settled_at is None]


async def run_during(line, cluster, disturb, begins=lambda event: isinstance(event, ScenarioStarted)):
    async def later():
        await asyncio.sleep(2)
        await disturb()

    tasks = []
    recorded = RecordedEvents()
    recorded.when(begins, lambda: tasks.append(asyncio.create_task(later())))
    ended = await run_command(line, cluster, recorded)
    await tasks[0]
    return ended


async def test_a_restart_between_runs_is_one_note_and_a_plain_pass(cluster):
    async with open_dashboard(cluster) as dashboard:
        await cluster.restart()
        await dashboard.idle(after_s=10)
        assert "none is lost" in dashboard.recorded.texts()
        await dashboard.run()
    (note,) = map(RestartBetweenRuns.read, dashboard.statements)
    assert note.away_s == pytest.approx(6, abs=0.5)
    assert len(dashboard.session.result.runs) == 2
    assert (dashboard.session.result.verdict.state, dashboard.warnings) == (State.PASSED, [])


async def test_an_emptied_cluster_is_claimed_and_seeded_again(cluster):
    async with open_dashboard(cluster) as dashboard:
        await cluster.restart(cluster.wipe)
        await dashboard.idle(after_s=15)
        assert "the cluster was emptied" in dashboard.recorded.texts()
        assert len(cluster.keys_of_tier()) == FEW_KEYS
        assert any(namespace == OWNERS and not key.endswith("renewed") for namespace, key in cluster.nodes[0].entries)
        await dashboard.run("read-1u")
    assert (dashboard.session.result.verdict.state, dashboard.warnings) == (State.PASSED, [])
    assert cluster.nodes[0].entries == {}


def lose_a_seeded_key(cluster):
    cluster.lose(*cluster.keys_of_tier()[0], 0, 1, 2)


def lose_the_last_write(cluster):
    cluster.lose(*cluster.keys_of_tier()[-1], 0, 1, 2)


def lose_the_claim(cluster):
    for place in [place for place in cluster.nodes[0].entries if place[0] == OWNERS]:
        cluster.lose(*place, 0, 1, 2)


def keep_one_key(cluster):
    place = cluster.keys_of_tier()[0]
    value = cluster.nodes[0].entries[place]
    cluster.wipe()
    cluster.store(*place, value)


def keep_the_claim(cluster):
    for place in cluster.keys_of_tier():
        cluster.lose(*place, 0, 1, 2)


def empty_one_node(cluster):
    cluster.nodes[2].entries.clear()


@pytest.mark.parametrize(
    "damage", [lose_a_seeded_key, lose_the_last_write, lose_the_claim, keep_one_key, keep_the_claim, empty_one_node]
)
async def test_keys_that_are_missing_after_a_restart_are_lost(cluster, damage):
    async with open_dashboard(cluster, "--wait 8") as dashboard:
        await cluster.restart(lambda: damage(cluster))
        await dashboard.idle(after_s=10)
        assert dashboard.session.result.verdict.exit_code == EXIT_DATA_LOSS
        await dashboard.run("read-1u")
    state = UiState(rows={})
    for notice in dashboard.recorded.of(NoticeGiven):
        apply(state, notice, notice.at)
    assert state.has_lost_keys_in_restart
    assert "emptied" not in dashboard.recorded.texts()
    assert [statement.kind for statement in dashboard.statements].count(KeysLostInRestart.kind) == 1
    assert dashboard.session.result.runs[-1].outcome.failures == 0


@pytest.mark.parametrize("pressed_s", [2.0, 6.35, 6.8])
@pytest.mark.parametrize("is_emptied", [False, True])
async def test_a_run_that_is_started_while_the_nodes_return_waits_for_the_read_back(cluster, pressed_s, is_emptied):
    async with open_dashboard(cluster, "--poll 250ms --poll-alert 50ms --users 2 --wait 10") as dashboard:
        restart = asyncio.create_task(
            cluster.restart(cluster.wipe if is_emptied else lambda: lose_a_seeded_key(cluster))
        )
        await asyncio.sleep(pressed_s)
        dashboard.activities.run_or_queue_scenarios(("mixed-10u",))
        await restart
        await dashboard.idle(after_s=1)
    result = dashboard.session.result
    assert result.verdict.state is (State.PASSED if is_emptied else State.FAILED)
    assert [verdict_of(run).state for run in result.runs] == [State.PASSED, State.PASSED]


async def test_a_cluster_that_is_emptied_while_it_is_seeded_has_lost_nothing(cluster):
    async with open_dashboard(cluster) as dashboard:
        cluster.put_s = 0.5
        dashboard.session.cluster.dataset.seeded = False
        dashboard.activities.run_or_queue_scenarios(("read-1u",))
        await asyncio.sleep(1.2)
        await cluster.restart(cluster.wipe)
        cluster.put_s = 0.0
        await dashboard.idle(after_s=1)
    assert "the next run seeds again" in dashboard.recorded.texts()
    assert dashboard.session.result.verdict.exit_code == EXIT_OK
    assert dashboard.session.result.runs[-1].outcome.failures == 0


async def test_quitting_right_after_a_restart_still_finds_the_loss(cluster):
    async with open_dashboard(cluster) as dashboard:
        await cluster.restart(lambda: lose_a_seeded_key(cluster))
        await asyncio.sleep(1)
        dashboard.activities.quit(finish_checks=True)
        await dashboard.idle()
    assert dashboard.session.result.verdict.exit_code == EXIT_DATA_LOSS


async def test_an_interrupted_read_back_is_no_plain_pass(cluster):
    async with open_dashboard(cluster) as dashboard:
        await cluster.restart(lambda: lose_a_seeded_key(cluster))
        await asyncio.sleep(1)
        dashboard.activities.quit(finish_checks=False)
        await dashboard.idle()
    assert KeysUncheckedAfterRestart.kind in [statement.kind for statement in dashboard.statements]
    assert dashboard.session.result.verdict.state is State.PASSED_WITH_WARNINGS


@pytest.mark.parametrize("lagging", [(2,), (0, 1, 2)])
async def test_nodes_that_replay_their_log_have_lost_nothing(cluster, lagging):
    async with open_dashboard(cluster) as dashboard:
        await cluster.restart(lambda: cluster.replay_log(17, *lagging))
        await dashboard.idle(after_s=10)
    assert "none is lost" in dashboard.recorded.texts()
    assert (dashboard.session.result.verdict.state, dashboard.warnings) == (State.PASSED, [])


async def test_a_cluster_that_comes_back_with_the_claim_of_another_program_is_left_alone(cluster):
    other = replace(TierOwner.this_program(), host="elsewhere", process_table="")

    def claim_by_other():
        cluster.wipe()
        cluster.store(OWNERS, "owner-other", json.dumps(asdict(other)))
        cluster.store("bench-small-000", "theirs", "value")

    async with open_dashboard(cluster) as dashboard:
        await cluster.restart(claim_by_other)
        await dashboard.idle(after_s=15)
        await dashboard.run()
    of_tier = {place for place in cluster.nodes[0].entries if place[0].startswith("bench-small")}
    assert of_tier == {(OWNERS, "owner-other"), ("bench-small-000", "theirs")}
    assert "in use by another confman-tui" in dashboard.warnings[0]
    assert len(dashboard.session.result.runs) == 1


async def test_a_tunnel_that_closes_and_opens_is_no_restart(cluster):
    async with open_dashboard(cluster) as dashboard:
        await cluster.close_tunnel()
        await dashboard.run()
        assert dashboard.session.cluster.nodes_started_at is None
    assert restarts_in(dashboard.recorded) == []
    assert [statement.kind for statement in dashboard.statements] == ["outage"]


async def test_a_run_starts_although_only_the_leader_is_reachable_again(cluster):
    async with open_dashboard(cluster) as dashboard:
        cluster.stop()
        await asyncio.sleep(3)
        cluster.start(cluster.leader)
        await dashboard.run("read-1u")
        cluster.start()
    assert len(dashboard.session.result.runs) == 2


async def test_a_rolling_restart_is_none(cluster):
    async with open_dashboard(cluster) as dashboard:
        for number in range(3):
            cluster.stop(number)
            await asyncio.sleep(2)
            cluster.start(number)
            await asyncio.sleep(1)
    assert restarts_in(dashboard.recorded) == []


async def test_our_power_cut_stays_a_fault():
    async with SimulatedCluster() as cluster:
        cluster.term = 5
        recorded = RecordedEvents()
        recorded.when(lambda event: len(cluster.down) == 3, lambda: setattr(cluster, "term", 1))
        ended = await run_command("--scenario write-1u --duration 8 --faults 'kill all @1s for 2s'", cluster, recorded)
    (election,) = ended.result.elections
    assert (election.fault is not None, election.term_after, election.is_restart) == (True, 2, False)
    assert restarts_in(recorded) == []


async def test_a_restart_during_a_run_warns_and_keeps_its_downtime(cluster):
    ended = await run_during("--scenario write-1u --duration 14 --check-reads off", cluster, cluster.restart)
    reasons = {reason.finding.kind: reason for reason in verdict_of(ended.result).reasons}
    assert ended.exit_code == EXIT_OK
    assert reasons["not_observed"].cause.kind == ClusterWasRestarted.kind
    assert max(outage.seconds for outage in ended.result.outages) == pytest.approx(6.3, abs=0.5)
    assert [election.is_restart for election in ended.result.elections] == [True]
    assert "the cluster was restarted" in ended.stdout
    assert "unreachable from here" not in ended.stdout + ended.stderr


async def test_another_leader_of_the_same_term_after_a_restart_is_no_second_leader(cluster):
    line = "--scenario write-1u --duration 14 --check-reads off --verbose"
    ended = await run_during(line, cluster, lambda: cluster.restart(keeps_term=True))
    (election,) = ended.result.elections
    assert (ended.exit_code, election.term_before, election.term_after) == (EXIT_OK, 4, 4)
    assert (election.is_restart, election.leader_stayed) == (True, False)
    assert "the cluster was restarted" in ended.stdout


@pytest.mark.parametrize("scenario", ["write-1u", "read-1u"])
async def test_a_cluster_that_is_emptied_during_a_run_has_lost_its_keys(cluster, scenario):
    line = f"--scenario {scenario} --duration 14 --rate 10 --wait 8 --check-reads off"
    ended = await run_during(line, cluster, lambda: cluster.restart(cluster.wipe))
    assert ended.exit_code == EXIT_DATA_LOSS
    assert "the read was stale" not in ended.stderr
    assert "emptied" not in ended.stderr


async def test_a_restart_during_a_watch_is_its_only_warning_and_writes_nothing(cluster):
    ended = await run_during("watch --json --for 20s", cluster, cluster.restart, begins=lambda event: True)
    lines = [json.loads(line) for line in ended.stdout.splitlines()]
    (restart,) = [line for line in lines if line["event"] == "restart"]
    assert (restart["away_s"], restart["evidence"]) == (pytest.approx(6, abs=0.5), ["term"])
    assert [reason.finding.kind for reason in ended.session.result.verdict.reasons] == [ClusterWasRestarted.kind]
    assert (ended.exit_code, cluster.accepted) == (EXIT_OK, 0)


@pytest.mark.parametrize("leader", [0, 1])
async def test_each_leader_of_a_term_that_comes_again_keeps_its_mark(cluster, leader):
    async with open_dashboard(cluster) as dashboard:
        began = dashboard.session.clock()
        await cluster.restart(leader=leader)
        await asyncio.sleep(3)
        cluster.term += 1
        cluster.leader = 2
        await dashboard.idle(after_s=3)
    history = History()
    for event in dashboard.recorded.events:
        history.apply(event)
    marks = [mark for _, _, mark in history.timeline.roles.term_leaders.between(began, began + 60)]
    assert marks == [(4, cluster.urls[0]), (3, cluster.urls[leader]), (4, cluster.urls[2])]
    assert history.timeline.outages(began, began + 9) == ()


async def test_the_dashboard_shows_a_restart_as_one_line_and_no_election(cluster):
    async with open_dashboard(cluster) as dashboard:
        began = dashboard.session.clock()
        await cluster.restart()
        await dashboard.idle(after_s=10)
        events = list(dashboard.recorded.events)
    state = UiState(rows={})
    for event in events:
        apply(state, event, began)
    lines = [line for line in state.log.newest_first(None) if line.at > began and line.topic is not Topic.RUNS]
    assert [(line.text[:25], line.level) for line in lines] == [("the cluster was restarted", Level.INFO)]
    assert [line for line in state.log.newest_first(Topic.PROBLEMS) if line.at > began] == []
    assert not state.has_lost_keys_in_restart
    picture = election_picture(state.elections[-1], 1, 1, NO_NAMES)
    assert picture.title_parts[1:] == ("restart", "127.0.0.1:6200 leads term 3")
    assert picture.phases == ()
