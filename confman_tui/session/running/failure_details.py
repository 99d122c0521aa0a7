"""Adds to a run's result what helps to examine a failure: the command that repeats the run, what its kills have
dropped, what happened around its examples, and the nodes' data."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from confman_tui.checks.examples.surroundings import Surroundings
from confman_tui.cluster.injected_fault import BY_USER
from confman_tui.faults.lifecycle import FaultCycle
from confman_tui.faults.unsynced_report import POWER_CUT_KEPT_UNSYNCED, unsynced_finding
from confman_tui.history.finding import Finding
from confman_tui.results.model import ScenarioResult
from confman_tui.results.verdict import verdict_of
from confman_tui.session.events import CheckEnded, Phase
from confman_tui.session.saving.node_data import is_failure_of_nodes, not_kept_finding
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings import Settings
from confman_tui.settings.command_table import BENCH, DRILL, SWEEP
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.faults.schedule import ALL, FOLLOWER, LEADER, FaultStep, format_schedule, waits_for_events
from confman_tui.settings.repeat_command import repeat_command
from confman_tui.settings.scenarios import DRILL_NAME

_MIN_FAULT_S = 0.1
"""Also the precision with which the faults from keys are written into a schedule."""


async def with_failure_details(session: Session, run: ScenarioRun, result: ScenarioResult) -> ScenarioResult:
    """Complete a run's result. Every run gets its command, since a late check may still fail it."""
    result = replace(result, reproduce=repeat_command(_settings_that_repeat(session, run)))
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
    nodes = session.cluster.demo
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
    nodes = session.cluster.demo
    keeper = session.saver.node_data
    if nodes is None or not (keeper.is_enabled and nodes.node_folders and keeper.is_wanted(result)):
        return result
    if run.folder is None:
        return replace(result, findings=(*result.findings, not_kept_finding("the run has no folder")))
    session.report_phase(Phase.VERIFYING, "keeping the nodes' data")
    checks = session.final_checks
    path, finding = await checks.compute(keeper.keep, nodes, run.folder.path, checks.stopped.is_set)
    return replace(result, node_data=path, findings=(*result.findings, finding))


def _settings_that_repeat(session: Session, run: ScenarioRun) -> Settings:
    """Return the settings of a command that has only this run, or its drill, sweep or capacity search."""
    plan = run.plan
    # the request timeout in effect follows from the others
    settings = replace(run.settings, request_timeout_s=session.settings.request_timeout_s)
    if plan.scenario == DRILL_NAME:
        return replace(settings, command=DRILL)
    if session.saver.is_in_sweep:
        return replace(settings, command=SWEEP)
    if run.search is not None:
        return replace(
            run.search, tier=settings.tier, demo=settings.demo, user_steps=(), rate_steps=(), payload_steps=()
        )
    settings = replace(settings, command=BENCH, scenario_names=(plan.scenario,), faults=_faults_of(run))
    settings = replace(settings, thresholds=tuple(map(str, run.thresholds)))
    if not (settings.user_steps or settings.rate_steps or settings.payload_steps):
        return settings
    return replace(
        settings,
        users=plan.users,
        rate=plan.rate,
        duration_s=plan.duration_s,
        warmup_s=plan.warmup_s,
        payload_bytes=plan.payload_bytes if settings.payload_given else settings.payload_bytes,
        user_steps=(),
        rate_steps=(),
        payload_steps=(),
    )


def _faults_of(run: ScenarioRun) -> str | None:
    """Return the run's ``--faults``, with the faults that the dashboard's keys have caused during its load."""
    typed = tuple(dict.fromkeys(_steps_from_keys(run)))
    if typed and not waits_for_events(run.faults.schedule):  # times can't be placed among events
        return format_schedule((*run.faults.schedule, *typed))
    return run.settings.faults if run.faults.schedule else None


def _steps_from_keys(run: ScenarioRun) -> Iterator[FaultStep]:
    if run.outcome is None or run.plan.duration_s is None:
        return
    began = run.outcome.first_request_at(run.plan.warmup_s)
    ends_s = run.plan.warmup_s + run.plan.duration_s
    last_power_cut_at = None
    for cycle in run.faults.cycles:
        fault = cycle.fault
        at_s = max(0.0, round(fault.at - began, 1))
        if fault.by != BY_USER or at_s + 2 * _MIN_FAULT_S > ends_s or fault.at == last_power_cut_at:
            continue
        last_power_cut_at = fault.at if fault.power_cut else None
        target = ALL if fault.power_cut else LEADER if cycle.was_leader else FOLLOWER
        length_s = _length_of(cycle, ends_s - at_s - _MIN_FAULT_S)
        yield FaultStep(str(fault.kind), target, at_s, length_s, fault.amount, FOLLOWER if fault.peer else "")


def _length_of(cycle: FaultCycle, left_s: float) -> float | None:
    """Return a fault's ``for``. A schedule may not take the quorum for good, and must end within its run."""
    if cycle.undo is not None:
        left_s = min(left_s, cycle.undo.at - cycle.fault.at)
    elif not cycle.may_lose_quorum:
        return None
    return max(_MIN_FAULT_S, round(left_s, 1))
