"""An election excuses only its usual time: in a watch, in a run and between runs."""

import asyncio
import json
from types import SimpleNamespace

import pytest

from confman_tui.cluster.health.findings.of_members import MemberStalled
from confman_tui.presentation.building.session_page import session_page
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.systems import SYSTEMS
from confman_tui.wording.verdicts import reason_text
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.model import NODES
from tests.support.simulation.session import open_session, request_scenarios, run_command
from tests.support.verdict_views import said_by_all

simulated = pytest.mark.usefixtures("simulation", "few_keys", "slow_polls")

A, B, C = NODES
OWN = SimpleNamespace(urls=NODES)
"""The simulated nodes as a cluster of the user's."""


def cut_off(cluster, node, seconds):
    cluster.unready_until[node] = cluster.now() + seconds


def stall(cluster, seconds):
    """Take the leader away, and bring it back in its term."""
    cluster.leader = None
    cluster.later(seconds, lambda: setattr(cluster, "leader", A))


def replace_and_cut_off_the_leader(cluster, seconds):
    cluster.leader = B
    cluster.term += 1
    cut_off(cluster, A, seconds)


def words_of(result):
    return [reason.word for reason in result.verdict.reasons]


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("incident", "said"),
    [
        (lambda cluster: cut_off(cluster, C, 12.0), "6300 was not ready for 12."),
        (lambda cluster: replace_and_cut_off_the_leader(cluster, 7.0), "6100 was not ready for "),
        (lambda cluster: cluster.lose_leader(12.0), "s; an election usually takes under 9 s"),
        (lambda cluster: stall(cluster, 4.0), "s; no election was seen"),
        (lambda cluster: cluster.lose_leader(7.5), ""),
        (lambda cluster: cut_off(cluster, C, 0.5), ""),
    ],
    ids=["member cut off", "old leader cut off", "long election", "no election", "usual election", "hiccup"],
)
@simulated
async def test_a_watch_excuses_only_a_usual_election(incident, said):
    async with SimulatedCluster() as cluster:
        cluster.later(3.0, lambda: incident(cluster))
        ended = await run_command("watch --json --for 20s --poll 250ms --poll-alert 50ms", OWN)
    summary = json.loads(ended.stdout.splitlines()[-1])
    assert (ended.exit_code, summary["verdict"]) == (0, "marked" if said else "passed")
    assert [said in reason for reason in summary["reasons"]] == ([True] if said else []), summary["reasons"]


@pytest.mark.heavy
@simulated
async def test_a_watch_tells_once_and_in_the_past_of_a_node_that_is_back():
    async with SimulatedCluster() as cluster:
        cluster.later(3.0, lambda: cluster.apply(FaultKind.KILL, C))
        cluster.later(8.0, lambda: cluster.answer_again(C))
        ended = await run_command("watch --headless --for 12s", OWN)
    (reason,) = ended.session.result.verdict.reasons
    assert reason_text(reason) == ":6300 was down (connection refused), since cleared"
    assert "is down" not in ended.stdout


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("fault", "said"), [(FaultKind.KILL, "down (connection refused)"), (FaultKind.PAUSE, "unresponsive (timed out)")]
)
@simulated
async def test_a_killed_node_was_down_although_its_polls_time_out_while_it_starts(fault, said):
    def listen_without_responding():
        cluster.answer_again(C)
        cluster.apply(FaultKind.PAUSE, C)

    async with SimulatedCluster() as cluster:
        cluster.later(3.0, lambda: cluster.apply(fault, C))
        cluster.later(8.0, listen_without_responding)
        cluster.later(12.0, lambda: cluster.answer_again(C))
        ended = await run_command("watch --headless --for 16s", OWN)
    (reason,) = ended.session.result.verdict.reasons
    assert reason_text(reason) == f":6300 was {said}, since cleared"


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("outage_s", "exit_code", "words"), [(12.0, 1, ["too many requests failed", "long write downtime"]), (7.5, 0, [])]
)
@simulated
async def test_a_run_warns_of_downtime_that_outlasts_a_usual_election(outage_s, exit_code, words):
    async with SimulatedCluster() as cluster:
        cluster.later(4.0, lambda: cluster.lose_leader(outage_s))
        ended = await run_command("--scenario write-1u --duration 20", OWN)
    (outage,) = ended.result.outages
    assert outage.seconds == pytest.approx(outage_s, abs=0.5)
    assert (ended.exit_code, words_of(ended.session.result)) == (exit_code, words)


@pytest.mark.heavy
@simulated
async def test_all_views_of_the_saved_run_have_the_warning():
    async with SimulatedCluster() as cluster:
        cluster.later(4.0, lambda: cluster.lose_leader(12.0))
        ended = await run_command("--scenario write-1u --duration 20 --threshold failures.rate<90%", OWN)
    assert said_by_all(ended.session.settings.output_dir) == ("passed with warnings: long write downtime", 0)


@pytest.mark.heavy
@simulated
async def test_a_read_only_run_warns_of_a_long_time_without_a_leader():
    read_only = "--read-only --namespace bench-small-000"
    async with SimulatedCluster() as cluster:
        await run_command("--scenario read-1u --duration 1 --no-cleanup", OWN)
        cluster.later(4.0, lambda: cluster.lose_leader(12.0))
        ended = await run_command(f"--scenario read-1u --duration 20 --rate 5 {read_only}", OWN)
    assert "no leader" in words_of(ended.session.result)


@simulated
async def test_a_watch_warns_if_the_nodes_deny_the_read_that_checks_them():
    async with SimulatedCluster() as cluster:
        respond = cluster.servers._answer

        async def deny_reads(node, method, path, body):
            return await respond(node, method, path, body) if path.startswith("/health") else (401, {}, None)

        cluster.servers._answer = deny_reads
        ended = await run_command("watch --headless --for 8s", OWN)
    assert (ended.exit_code, words_of(ended.session.result)) == (0, ["serving not checked"])


@pytest.mark.heavy
@simulated
async def test_our_own_fault_explains_long_downtime():
    async with SimulatedCluster(outage_s=11.0) as cluster:
        line = "--scenario write-1u --duration 18 --faults 'kill leader @1s for 13s'"
        ended = await run_command(line, cluster)
    assert ended.result.outages[0].seconds > 10
    assert words_of(ended.session.result) == []


@pytest.mark.heavy
@pytest.mark.parametrize(("outage_s", "words"), [(12.0, ["long write downtime"]), (7.5, [])])
@simulated
async def test_long_downtime_between_runs_is_a_warning_of_the_command(outage_s, words):
    async with SimulatedCluster() as cluster:
        async with open_session("--scenario write-1u", OWN, interactive=True) as (session, _):
            await asyncio.sleep(2.0)
            cluster.lose_leader(outage_s)
            await asyncio.sleep(outage_s + 3.0)
        assert words_of(session.result) == words


@pytest.mark.heavy
@simulated
async def test_the_summary_of_a_session_does_not_say_that_a_node_is_down_that_is_back():
    async with SimulatedCluster() as cluster:
        async with open_session("--duration 4", OWN, interactive=True) as (session, recorded):
            cluster.later(1.0, lambda: cluster.apply(FaultKind.KILL, C))
            await request_scenarios(session, recorded, ("write-1u",))
            cluster.answer_again(C)
            await asyncio.sleep(3.0)
        causes = [warning.cause for warning in session_page(session.result).warnings]
    assert causes == [":6300 was down at the end of the run"]


@pytest.mark.parametrize(("system", "slowest_s"), [("confman", 7.7), ("etcd", 3.4), ("consul", 22.0), ("vault", 22.0)])
def test_the_slowest_ordinary_failover_of_a_system_is_usual(system, slowest_s):
    assert slowest_s < SYSTEMS[system].facts.usual_election_s < 1.5 * slowest_s


def test_the_past_tense_leaves_the_words_of_a_server_alone():
    finding = MemberStalled(members=("a",), condition="not serving", read_error="500 it is (too) full")
    assert finding.past.shown_text == "a was not serving (500 it is (too) full)"
