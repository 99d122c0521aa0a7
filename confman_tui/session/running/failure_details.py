"""Adds to a run's result what helps to examine a failure: the command that repeats the run, what its kills have
dropped, what happened around its examples, and the nodes' data."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.checks.examples.surroundings import Surroundings
from confman_tui.faults.unsynced_report import POWER_CUT_KEPT_UNSYNCED, unsynced_finding
from confman_tui.history.finding import Finding
from confman_tui.results.model import ScenarioResult
from confman_tui.results.verdict import verdict_of
from confman_tui.session.events import CheckEnded, Phase
from confman_tui.session.running.repetition import with_repeat_command
from confman_tui.session.saving.node_data import is_failure_of_nodes, not_kept_finding
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings.faults.kinds import FaultKind


async def with_failure_details(session: Session, run: ScenarioRun, result: ScenarioResult) -> ScenarioResult:
    """Complete a run's result. Every run gets its command, since a late check may still fail it."""
    result = with_repeat_command(session, run, result)
    if any(finding.example for finding in result.findings):
        faults = session.cluster.incidents.faults
        surroundings = Surroundings(faults, result.elections, run.nodes.errors_and_marks(), result.node_names)
        result = replace(result, findings=tuple(map(surroundings.add_to, result.findings)))
    has_failed = is_failure_of_nodes(verdict_of(result))
    if (finding := _unsynced_finding(session, run, has_failed=has_failed)) is not None:
        result = replace(result, findings=(*result.findings, finding))
        if finding.affects_verdict:
            session.emit(CheckEnded(run.name, finding))
    return await _with_node_data(session, run, result) if has_failed else result


def _unsynced_finding(session: Session, run: ScenarioRun, *, has_failed: bool) -> Finding | None:
    nodes = session.cluster.local_cluster
    if nodes is None:
        return None
    if not run.settings.lose_unsynced:
        faults = (cycle.fault for cycle in run.faults.cycles)
        had_power_cut = any(fault.power_cut and fault.kind is FaultKind.KILL for fault in faults)
        return POWER_CUT_KEPT_UNSYNCED if had_power_cut else None
    has_lost_data = any(loss.lost_bytes for loss in nodes.unsynced_losses)
    return unsynced_finding(
        [loss for loss in nodes.unsynced_losses if loss.at >= run.nodes.began],
        blames_demo=has_failed and has_lost_data and session.cluster.fsync is False,
    )


async def _with_node_data(session: Session, run: ScenarioRun, result: ScenarioResult) -> ScenarioResult:
    nodes = session.cluster.local_cluster
    keeper = session.saver.node_data
    if nodes is None or not (keeper.is_enabled and nodes.node_folders and keeper.is_wanted(result)):
        return result
    if run.folder is None:
        return replace(result, findings=(*result.findings, not_kept_finding("the run has no folder")))
    session.report_phase(Phase.VERIFYING, "keeping the nodes' data")
    checks = session.final_checks
    path, finding = await checks.compute(keeper.keep, nodes, run.folder.path, checks.stopped.is_set)
    return replace(result, node_data=path, findings=(*result.findings, finding))
