"""Downtime, a node's time out of service and the command's own findings follow from what was recorded."""

import asyncio
from pathlib import Path

import pytest

from confman_tui.checks.end_state import NodeOutOfService
from confman_tui.core import errors
from confman_tui.core.errors import ClusterError, Reason
from confman_tui.faults.statements import RecoveredAfterLoad
from confman_tui.presentation.building.command_pages import command_pages
from confman_tui.results.timeline.between_runs import ElectionBetweenRuns
from confman_tui.session.events import ScenarioEnded, ScenarioStarted
from confman_tui.session.running import runs
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.session_events import RecordedEvents
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.model import NODES
from tests.support.simulation.session import open_session, run_command
from tests.support.verdict_views import said_by_all

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

WRITE = "--scenario write-10u --users 2 --check-reads off"


class AfterTheStart(RecordedEvents):
    """Calls each action the given number of seconds after the first run has started."""

    def __init__(self, actions):
        super().__init__()
        self._actions = dict(actions)

    def __call__(self, event):
        super().__call__(event)
        while self._actions and isinstance(event, ScenarioStarted):
            asyncio.get_running_loop().call_later(*self._actions.popitem())


def hanging_writes(cluster, seconds):
    return lambda: setattr(cluster, "writes_hang_until", cluster.now() + seconds)


def not_ready(cluster, node, seconds):
    return lambda: cluster.unready_until.update({node: cluster.now() + seconds})


def statements_of(command, kind):
    findings = [reason.finding for reason in command.verdict.reasons]
    return [statement for finding in findings for statement in finding.statements if statement.kind == kind]


@pytest.mark.parametrize("timeout", ["500ms", "1s", "1400ms", "5s"])
async def test_writes_that_hang_are_downtime_whenever_they_time_out(timeout):
    line = f"{WRITE} --duration 4 --request-timeout {timeout} --threshold unavailable.max<300ms"
    async with SimulatedCluster() as cluster:
        ended = await run_command(line, cluster, AfterTheStart({1.5: hanging_writes(cluster, 1.5)}))
    (outage,) = ended.result.outages
    assert outage.seconds == pytest.approx(1.5, abs=outage.uncertainty_s)
    assert ended.exit_code == errors.EXIT_THRESHOLD


async def test_a_follower_that_is_not_ready_without_a_fault_is_a_warning():
    async with SimulatedCluster() as cluster:
        events = AfterTheStart({1.0: not_ready(cluster, NODES[2], 3.0)})
        ended = await run_command(f"{WRITE} --duration 6", cluster, events)
    (statement,) = statements_of(ended.session.result, NodeOutOfService.kind)
    (time,) = ended.result.node_times
    assert (statement.nodes, time.node, ended.exit_code) == ((NODES[2],), NODES[2], 0)
    assert (time.not_ready_s, time.down_s) == (pytest.approx(3.0, abs=0.6), 0.0)


async def test_a_node_that_falls_out_again_after_its_recovery_is_a_warning():
    async with SimulatedCluster() as cluster:
        events = AfterTheStart({at: not_ready(cluster, NODES[2], 1.5) for at in (5.0, 8.0)})
        ended = await run_command(f"{WRITE} --duration 11 --faults 'kill node:3 @1s for 1s'", cluster, events)
    (statement,) = statements_of(ended.session.result, NodeOutOfService.kind)
    assert (statement.nodes, statement.values["times"]) == ((NODES[2],), 2)


@pytest.mark.parametrize("fault", ["kill leader", "pause leader", "kill node:3"])
async def test_the_time_of_a_fault_is_counted_but_is_no_warning(fault):
    async with SimulatedCluster() as cluster:
        ended = await run_command(f"{WRITE} --duration 8 --faults '{fault} @1s for 3s'", cluster)
    assert statements_of(ended.session.result, NodeOutOfService.kind) == []
    assert max(time.down_s for time in ended.result.node_times) == pytest.approx(3.5, abs=0.7)


async def test_a_recovery_that_ends_after_the_load_is_in_the_summary():
    async with SimulatedCluster(return_s=4.0) as cluster:
        ended = await run_command(f"{WRITE} --duration 3 --faults 'kill node:3 @1s for 1s'", cluster)
    (late,) = (
        statement
        for finding in ended.result.findings
        for statement in finding.statements
        if statement.kind == RecoveredAfterLoad.kind
    )
    assert (late.nodes, ended.exit_code) == ((NODES[2],), 0)
    assert "after the load" in " ".join(ended.stdout.split())


async def test_an_election_between_two_runs_belongs_to_the_command():
    async with SimulatedCluster() as cluster, open_session("--duration 1", cluster) as (session, _):
        await run_scenarios_in_turn(session, ["write-1u"])
        cluster.apply(FaultKind.KILL, NODES[0])
        cluster.apply(FaultKind.RESTART, NODES[0])
        await asyncio.sleep(8.0)
        await run_scenarios_in_turn(session, ["write-1u"])
    (between,) = session.result.own_findings
    assert (between.kind, between.nodes[0]) == (ElectionBetweenRuns.kind, cluster.leader)
    assert [run.elections for run in session.result.runs] == [(), ()]


async def test_an_error_in_a_later_repeat_loses_neither_the_earlier_run_nor_its_exit_code(monkeypatch):
    events, new_run = RecordedEvents(), runs.new_run

    async def fail_the_second(*arguments, **options):
        if events.of(ScenarioEnded):
            raise ClusterError("no leader")
        return await new_run(*arguments, **options)

    monkeypatch.setattr(runs, "new_run", fail_the_second)
    async with SimulatedCluster() as cluster:
        ended = await run_command(f"{WRITE} --duration 1 --repeat 2 --json", cluster, events)
    assert ended.exit_code == ended.document["exit_code"] == errors.EXIT_NO_CLUSTER
    assert [scenario["state"] for scenario in ended.document["scenarios"]] == ["passed"]


async def test_a_crash_of_all_nodes_is_told_once_with_its_consequences():
    def crash_all():
        for number, node in enumerate(NODES):
            cluster.crash(node, f"the log is damaged at byte {number}")

    async with SimulatedCluster() as cluster:
        ended = await run_command(f"{WRITE} --duration 5 --wait 2", cluster, AfterTheStart({1.0: crash_all}))
    (page,) = command_pages(ended.session.result)
    (warning,) = page.warnings
    assert (warning.kind, warning.cause.count("the log is damaged")) == (Reason.NODE_CRASHED, 1)
    assert {"writes not checked", "writes did not resume"} <= set(warning.consequences)
    assert said_by_all(Path("results"))[1] == ended.exit_code == errors.EXIT_INCONCLUSIVE
