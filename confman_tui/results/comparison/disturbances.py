"""Names what happened during a run that its settings don't show, and that makes it unlike other runs."""

from __future__ import annotations

from confman_tui.results.model import ScenarioResult
from confman_tui.settings.faults.kinds import FaultKind

_UNDOING_KINDS = (FaultKind.RESTART, FaultKind.RESUME, FaultKind.HEAL)


def faults_by_key(result: ScenarioResult) -> set[str]:
    faults = [fault for fault in result.faults if not fault.step and not fault.not_done]
    # a node that is only brought back was down when the run began
    kinds = {fault.kind for fault in faults if fault.kind not in _UNDOING_KINDS} or {fault.kind for fault in faults}
    return {str(kind) for kind in kinds}


def load_changes(result: ScenarioResult) -> set[str]:
    """Return what was changed of the load while the run or one of its repeats went on, even if it was changed back."""
    changes = set()
    for run in (result, *result.parts):
        if run.rate_changes:
            changes.add("rate change")
        if run.user_changes:
            changes.add("change of users")
    return changes


def had_unplanned_incident(result: ScenarioResult) -> bool:
    """Return whether a run without a fault schedule had an election, write downtime or time that was not observed, or
    a node joined or returned."""
    elected = any(not election.stalled for election in result.elections)
    unobserved = any(not interval.node for interval in result.unobserved)
    incidents = (elected, unobserved, result.outages, result.returns, result.membership_changes)
    return not result.fault_schedule and any(incidents)


def ran_as_planned(result: ScenarioResult) -> bool:
    """Return whether the run measured to its end, with the load and the faults of its settings."""
    outcome = result.outcome
    measured = not (outcome.stopped_early or outcome.invalid) and outcome.requests > outcome.failures
    missed_fault = any(fault.not_done for fault in result.faults)
    return measured and not (faults_by_key(result) or load_changes(result) or missed_fault)


def can_be_baseline(result: ScenarioResult) -> bool:
    """Return whether the run's settings alone describe it, so that a run with equal settings measures the same."""
    return ran_as_planned(result) and not had_unplanned_incident(result)
