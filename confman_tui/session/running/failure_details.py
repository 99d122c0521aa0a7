"""Adds to a run's result what helps to examine a failure:

- the command that repeats the run;
- to each finding with an example of a violation, what happened around that example: faults, elections, logged errors;
- a finding on the unsynced data (written, but not fsynced) that the run's kills have dropped, or have not;
- a copy of the nodes' data folders, if the nodes have failed a check.

The last two need a local cluster, whose nodes this program has started.
"""

from dataclasses import replace

from confman_tui.checks.examples.surroundings import Surroundings
from confman_tui.faults.unsynced_report import POWER_CUT_KEPT_UNSYNCED, unsynced_finding
from confman_tui.findings.finding import Finding
from confman_tui.results.model import ScenarioResult
from confman_tui.results.verdict import verdict_of
from confman_tui.session.events import CheckEnded, Phase
from confman_tui.session.running.repetition import with_repeat_command
from confman_tui.session.saving.node_data import is_failure_of_nodes, not_kept_finding
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings.faults.kinds import FaultKind


async def with_failure_details(session: Session, run: ScenarioRun, result: ScenarioResult) -> ScenarioResult:
    """Complete a run's result. Every run gets its command, since a late check may still fail it."""
    result = with_repeat_command(session, run, result)
    result = _with_surroundings_of_examples(session, run, result)

    have_nodes_failed = is_failure_of_nodes(verdict_of(result))
    unsynced = _unsynced_finding(session, run, have_nodes_failed=have_nodes_failed)
    if unsynced is not None:
        result = _with_finding(result, unsynced)
        if unsynced.affects_verdict:
            session.emit(CheckEnded(run.name, unsynced))

    if have_nodes_failed:
        result = await _with_node_data(session, run, result)
    return result


def _with_finding(result: ScenarioResult, finding: Finding) -> ScenarioResult:
    return replace(result, findings=(*result.findings, finding))


def _with_surroundings_of_examples(session: Session, run: ScenarioRun, result: ScenarioResult) -> ScenarioResult:
    if not any(finding.example for finding in result.findings):
        return result
    faults = session.cluster.incidents.faults
    surroundings = Surroundings(faults, result.elections, run.nodes.errors_and_marks(), result.node_names)
    return replace(result, findings=tuple(surroundings.add_to(finding) for finding in result.findings))


def _unsynced_finding(session: Session, run: ScenarioRun, *, have_nodes_failed: bool) -> Finding | None:
    """With ``--lose-unsynced``, say what the run's kills have dropped. Without it, say that a power cut, if there was
    one, has kept the unsynced data."""
    local_cluster = session.cluster.local_cluster
    if local_cluster is None:
        return None
    if not run.settings.lose_unsynced:
        faults = (cycle.fault for cycle in run.faults.cycles)
        had_power_cut = any(fault.power_cut and fault.kind is FaultKind.KILL for fault in faults)
        return POWER_CUT_KEPT_UNSYNCED if had_power_cut else None

    losses_in_run = [loss for loss in local_cluster.unsynced_losses if loss.at >= run.nodes.began]
    has_ever_lost_data = any(loss.lost_bytes for loss in local_cluster.unsynced_losses)
    is_demo_without_fsync = session.cluster.fsync is False  # None for any other cluster
    blames_demo = have_nodes_failed and has_ever_lost_data and is_demo_without_fsync
    return unsynced_finding(losses_in_run, blames_demo=blames_demo)


async def _with_node_data(session: Session, run: ScenarioRun, result: ScenarioResult) -> ScenarioResult:
    """Keep the nodes' data in the run's folder, if that is wanted, and add a finding that says where, or why not."""
    local_cluster = session.cluster.local_cluster
    keeper = session.saver.node_data
    if local_cluster is None:
        return result
    if not (keeper.is_enabled and local_cluster.node_folders and keeper.is_wanted(result)):
        return result
    if run.folder is None:
        return _with_finding(result, not_kept_finding("the run has no folder"))
    session.report_phase(Phase.VERIFYING, "keeping the nodes' data")
    checks = session.final_checks
    path, finding = await checks.compute(keeper.keep, local_cluster, run.folder.restore(), checks.stopped.is_set)
    return _with_finding(replace(result, node_data=path), finding)
