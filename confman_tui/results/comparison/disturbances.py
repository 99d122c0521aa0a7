"""Names what happened during a run that its settings don't show, and that makes it unlike other runs."""

from collections.abc import Iterator
from enum import StrEnum
from math import inf

from confman_tui.results.model import ScenarioResult
from confman_tui.settings.faults.kinds import FaultKind

_UNDOING_KINDS = (FaultKind.RESTART, FaultKind.RESUME, FaultKind.HEAL)


class ClusterIncident(StrEnum):
    ELECTION = "an election"
    UNOBSERVED = "unobserved time"
    RECOVERY = "a node's recovery"
    MEMBERSHIP = "a member change"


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


def incidents_in(result: ScenarioResult) -> list[ClusterIncident]:
    """Write downtime alone is no incident: a pause, as for a snapshot, is a part of the cluster's speed."""
    happened = {
        ClusterIncident.ELECTION: any(not election.stalled for election in result.elections),
        ClusterIncident.UNOBSERVED: any(not interval.node for interval in result.unobserved),
        ClusterIncident.RECOVERY: bool(result.returns),
        ClusterIncident.MEMBERSHIP: bool(result.membership_changes),
    }
    return [incident for incident, has_happened in happened.items() if has_happened]


def election_periods(result: ScenarioResult) -> Iterator[tuple[float, float]]:
    """Yield when each election began, and when its downtime had ended and the old leader could be back."""
    away_s = max((time.down_s for time in result.node_times), default=0.0)
    for election in filter(None, (*result.elections, result.open_election)):
        serving_s = inf if election.serving_s is None else election.serving_s
        length_s = max(serving_s, election.agree_s or 0.0, election.first_write_s or 0.0, away_s)
        yield election.origin, election.origin + length_s
    for outage in result.outages:
        if outage.had_election:
            yield outage.start, outage.start + outage.seconds


def fault_periods(result: ScenarioResult) -> Iterator[tuple[float, float]]:
    """Yield when each fault was injected, and when its node had recovered."""
    began = result.outcome.first_request_at(result.warmup_s)
    injected_on = set()
    for fault in result.faults:
        end = inf if fault.recovered_s is None else began + fault.recovered_s
        if fault.kind not in _UNDOING_KINDS:
            injected_on.add(fault.node)
            yield began + fault.offset_s, end
        elif fault.node not in injected_on:  # it was down when the run began
            yield began, end


def had_unplanned_incident(result: ScenarioResult) -> bool:
    """Return whether a run without a fault schedule had a `ClusterIncident` or write downtime; for ``ab``."""
    return not result.fault_schedule and bool(incidents_in(result) or result.outages)


def ran_as_planned(result: ScenarioResult) -> bool:
    """Return whether the run measured to its end, with the load and the faults of its settings."""
    outcome = result.outcome
    measured = not (outcome.stopped_early or outcome.invalid) and outcome.requests > outcome.failures
    missed_fault = any(fault.not_done for fault in result.faults)
    return measured and not (faults_by_key(result) or load_changes(result) or missed_fault)


def can_be_baseline(result: ScenarioResult) -> bool:
    """Return whether the run's settings alone describe it, so that a run with equal settings measures the same."""
    are_incidents_planned = bool(result.fault_schedule) and not result.load_standstills
    return ran_as_planned(result) and (are_incidents_planned or not incidents_in(result))
