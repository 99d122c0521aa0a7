"""Recordings of a real Confman's sound and stuck followers, and a plug-in's, through whole commands."""

import asyncio

import pytest

from confman_tui.cluster.health.model import Health
from confman_tui.core.errors import ClusterError
from confman_tui.faults.quorum import quorum_risk
from confman_tui.features.drill.page.tables import recovery_table
from confman_tui.features.drill.question import drill_warning
from confman_tui.features.drill.result import DrillResult
from confman_tui.features.drill.run import run_drill
from confman_tui.presentation.tables.health_tables import health_tone, health_word
from confman_tui.session.events import HealthChanged, NoticeGiven
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.plugins import MINIMAL
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.loop import simulated_now
from tests.support.simulation.odd_store import SimulatedStore, run_with_plugin
from tests.support.simulation.recorded_followers import RecordedFollowers
from tests.support.simulation.session import open_session, run_command

pytestmark = pytest.mark.usefixtures("simulation", "slow_polls")


async def status_with_writer(name):
    async with RecordedFollowers(name) as cluster:
        cluster.start_writer()
        return await run_command("status --json", cluster), cluster


def healths(recorded):
    return [event.health for event in recorded.of(HealthChanged)]


@pytest.mark.parametrize("name", ["healthy", "caught-up"])
async def test_status_sees_sound_followers_progress_in_two_readings(name):
    ended, cluster = await status_with_writer(name)
    assert (ended.exit_code, ended.document["failure_tolerance"], cluster.scrapes) == (0, 1, 6)
    assert all(member["evidence"]["progresses"] for member in ended.document["members"])


@pytest.mark.parametrize("name", ["stuck", "stuck-500"])
async def test_status_does_not_count_on_a_stuck_follower(name):
    ended, _ = await status_with_writer(name)
    status = ended.document
    assert (ended.exit_code, status["health"], status["max_failure_tolerance"]) == (14, "degraded", 0)
    if name == "stuck":
        assert status["findings"][0]["text"].endswith("not applying the log, and may be restoring a snapshot")
        assert status["findings"][0]["advice"].startswith("Check its log")


@pytest.mark.parametrize("name", ["healthy", "stuck"])
async def test_without_writes_only_the_words_say_that_progress_was_not_checked(name):
    async with RecordedFollowers(name) as cluster:
        text = await run_command("status", cluster)
        status = (await run_command("status --json", cluster)).document
    assert (text.exit_code, status["failure_tolerance"], status["max_failure_tolerance"]) == (0, 1, 1)
    assert "3 of 3 voters up, tolerates at most 1 more failure" in text.stdout
    assert cluster.scrapes == 12


@pytest.mark.heavy
async def test_a_follower_that_catches_up_is_never_a_finding_once_it_responds():
    async with RecordedFollowers("caught-up") as cluster, open_session("watch", cluster) as (_, recorded):
        await cluster.replay_return()
        cluster.start_writer()
        await asyncio.sleep(6)
    since_return = [health for health in healths(recorded) if health.members[2].role != "down"]
    assert {health.state for health in since_return} == {Health.HEALTHY}
    assert (health_tone(since_return[-1]), drill_warning(since_return[-1])) == ("good", "")
    assert (since_return[-1].tolerates, since_return[-1].progress_not_checked) == (1, False)


@pytest.mark.heavy
async def test_a_follower_that_returns_stuck_is_catching_up_and_after_30_s_stalled():
    async with RecordedFollowers("stuck") as cluster, open_session("watch", cluster) as (session, recorded):
        last_entry_at = simulated_now() + 6.5
        await cluster.replay_return()
        cluster.start_writer()
        await asyncio.sleep(12)
        health = healths(recorded)[-1]
        assert (health.state, health.tolerates_at_most, health.members[0].problem_text) == ("healthy", 0, "catching up")
        assert (health_word(health), health_tone(health)) == (f"{health.members[0].name} catching up", "warn")
        assert f"{health.members[0].name} catching up" in drill_warning(health)
        assert "catching up" in quorum_risk(
            session.cluster.incidents.fault_tracker.log, FaultKind.KILL, cluster.urls[1]
        )
        await asyncio.sleep(13)
    stalled = [health for health in healths(recorded) if health.members[0].evidence.progresses is False]
    assert drill_warning(stalled[0]).startswith(f"The cluster is degraded: {health.members[0].name} is not applying")
    assert 30 <= stalled[0].at - last_entry_at <= 33
    assert {health.state for health in healths(recorded) if health.at >= stalled[0].at} == {Health.DEGRADED}


@pytest.mark.heavy
async def test_a_follower_that_returns_and_fails_with_500_stays_degraded():
    async with RecordedFollowers("stuck-500") as cluster, open_session("watch", cluster) as (_, recorded):
        fails_at = simulated_now() + 12
        await cluster.replay_return()
    assert {health.state for health in healths(recorded) if health.at > fails_at + 2} == {Health.DEGRADED}


@pytest.mark.heavy
@pytest.mark.usefixtures("few_keys")
async def test_a_short_run_warns_of_the_stuck_follower():
    async with RecordedFollowers("stuck") as cluster:
        cluster.start_writer()
        ended = await run_command("--scenario write-1u --duration 1", cluster)
    (finding,) = (finding for finding in ended.result.findings if finding.check == "end state")
    assert (finding.status, finding.nodes) == ("warning", cluster.urls[:1])
    assert "not applying the log" in ended.stdout


DRILL = "drill --rounds 1 --users 1 --rate 20 --fault-cmd 'true {fault} {port}' --yes"


@pytest.mark.usefixtures("few_keys")
async def test_a_drill_names_a_node_that_is_in_the_way_at_once_and_writes_nothing():
    async with RecordedFollowers("stuck") as cluster, open_session(DRILL, cluster) as (session, recorded):
        cluster.start_writer()
        await asyncio.sleep(15)
        began = simulated_now()
        with pytest.raises(ClusterError, match=r"a drill needs every node, and \S+ is not applying the log"):
            await run_drill(session)
        assert not session.cluster.dataset.seeded
    (notice,) = (notice for notice in recorded.of(NoticeGiven) if "the drill waits" in notice.text)
    assert notice.at - began < 1
    assert notice.text.endswith("is not applying the log")


@pytest.mark.heavy
@pytest.mark.usefixtures("few_keys")
async def test_a_drill_injects_nothing_beside_a_stuck_follower_that_only_its_load_reveals():
    async with RecordedFollowers("stuck") as cluster:
        cluster.start_writer()
        ended = await run_command(DRILL, cluster)
    (round_,) = ended.session.result.latest(DrillResult).rounds
    assert round_.fault is None
    assert round_.reason.endswith("is not applying the log")


WITH_POSITIONS = """
    def status(self):
        node = (yield Request("GET", "/status")).json()
        return NodeStatus(**node)
"""


@pytest.mark.parametrize(
    ("positions", "kinds"),
    [
        (lambda node, index: {"commit_index": index}, []),
        (lambda node, index: {"commit_index": 7 if node == 2 else index}, ["member_stalled"]),
        (lambda node, index: {"commit_index": index, "last_log_index": index + 3}, []),
        (lambda node, index: {"commit_index": 7, "last_log_index": 8}, ["no_commits"]),
    ],
)
async def test_a_plug_in_needs_only_its_positions_in_the_log(positions, kinds):
    async with SimulatedStore() as store:
        began = simulated_now()

        def status_of(node):
            index = 10 + int(20 * (simulated_now() - began))
            return {"leader": store.urls[0], "is_leader": node == 0, **positions(node, index)}

        store.tell_status(status_of)
        ended = await run_with_plugin("status --json", store, MINIMAL + WITH_POSITIONS)
    assert [finding["kind"] for finding in ended.document["findings"] if finding["severity"] != "info"] == kinds


def get_stuck_on_return(cluster, *, redirects=False):
    """Let a killed node come back with the data of that moment, as from a snapshot, and then apply nothing."""
    servers = cluster.servers
    answer_again, answer = cluster.answer_again, servers._answer
    snapshots = {}

    def return_with_snapshot(url):
        answer_again(url)
        snapshots[url] = dict(servers.nodes[0].entries)

    async def answer_from_snapshot(node, method, path, body):
        if node.url in snapshots and method == "GET" and "/config/" in path:
            if redirects:
                return 307, None, cluster.leader + path
            node.entries = dict(snapshots[node.url])
        return await answer(node, method, path, body)

    cluster.answer_again = return_with_snapshot
    servers._answer = answer_from_snapshot


@pytest.mark.heavy
@pytest.mark.usefixtures("few_keys")
async def test_a_drill_ends_at_a_node_that_returns_stuck():
    async with SimulatedCluster() as cluster:
        get_stuck_on_return(cluster)
        ended = await run_command("drill --rounds 2 --scenario write-1u --wait 4s --check-reads off", cluster)
    (round_,) = ended.session.result.latest(DrillResult).rounds
    assert (round_.return_s, round_.back.caught_up_s, len(cluster.faults)) == (None, None, 1)
    assert round_.no_return == "did not come back: still without the latest writes after 4 s"
    assert "caught up after" not in ended.stdout + ended.stderr


@pytest.mark.heavy
@pytest.mark.usefixtures("few_keys")
async def test_a_drill_goes_on_past_a_node_that_redirects_its_reads_but_does_not_say_that_it_caught_up():
    async with SimulatedCluster() as cluster:
        get_stuck_on_return(cluster, redirects=True)
        ended = await run_command("drill --rounds 1 --scenario write-1u", cluster)
    (round_,) = ended.session.result.latest(DrillResult).rounds
    assert (ended.exit_code, round_.has_caught_up, round_.no_return) == (0, False, "")
    assert "but not seen to catch up" in ended.stderr
    table = recovery_table([round_])
    assert table.rows[0][3:5] == (f"{round_.back.follows_s:.2f}", "-")
