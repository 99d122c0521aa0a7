"""Decides which of a run's failed requests our faults or an election excuse, and which can fail the run."""

from math import inf

from confman_tui.checks.failed_requests import (
    NodeLeftDown,
    Period,
    failed_requests_finding,
    unexplained_failures,
    without_nodes_left_down,
)
from confman_tui.faults.lifecycle import FaultCycle
from confman_tui.findings.finding import Finding
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.results.thresholds.metrics import MetricFamily, operation_kinds_of
from confman_tui.session.running.load_source import load_source_of
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.workload import OperationKind


def finding_on_failed_requests(run: ScenarioRun, outcome: RunOutcome) -> Finding | None:
    """Return the finding on the requests that failed without an excuse, not counting the warm-up.

    An election excuses all requests, and so does a fault until its node has recovered. But a node that we leave down
    never recovers, and must not excuse the others for good: it excuses only the requests that were sent to it.
    """
    left_down = _left_down_with_quorum(run, outcome)
    other_faults = [cycle for cycle in run.faults.effective_cycles if cycle not in left_down]
    periods = [(cycle.fault.at, cycle.recovered_at or inf) for cycle in other_faults]
    failures = unexplained_failures(run.failures.of_cluster, [*periods, *_election_periods(run)])
    failures = without_nodes_left_down(failures, [NodeLeftDown(cycle.node, cycle.fault.at) for cycle in left_down])
    return failed_requests_finding(failures, outcome.requests, _decisive_requests(run, outcome))


def _election_periods(run: ScenarioRun) -> list[Period]:
    """Return the times of the run's elections. A cluster that is gone looks like an election that never ends. Writes
    show that as an outage, which fails the run. Without writes, that election excuses only an election's usual time."""
    if run.plan.write_share:
        return run.election_periods()
    usual_s = run.cluster.monitor.facts.usual_election_s
    return [(start, start + usual_s if end == inf else end) for start, end in run.election_periods()]


def _left_down_with_quorum(run: ScenarioRun, outcome: RunOutcome) -> list[FaultCycle]:
    """Return the kills, stops and pauses that nobody undid during the load; none if they have cost the quorum."""
    left_down = []
    for cycle in run.faults.effective_cycles:
        takes_node_down = cycle.fault.kind.ends_process or cycle.fault.kind is FaultKind.PAUSE
        if takes_node_down and (cycle.ended_at or inf) >= outcome.stopped_at:
            left_down.append(cycle)
    membership = run.cluster.monitor.membership
    lost_votes = sum(map(membership.may_vote, {cycle.node for cycle in left_down}))
    return left_down if membership.voter_count - lost_votes >= membership.quorum else []


def _decisive_requests(run: ScenarioRun, outcome: RunOutcome) -> dict[OperationKind, int]:
    """Count the requests of each kind whose failures can fail the run. None can in these cases:

    - The run has rules of its own: those of its source of load, or those of a trial.
    - It is a later step of a series of users or rates, which is there to find the cluster's limit.
    - No request succeeded, which has a finding of its own.

    A threshold on failures decides by itself about the kinds that it covers.
    """
    has_own_rules = load_source_of(run.plan.workload).judges_failed_requests or run.is_trial or run.settings.as_trial
    if has_own_rules or run.may_overload or outcome.requests == outcome.failures:
        return {}
    covered: set[OperationKind] = set()
    for threshold in run.thresholds:
        if threshold.definition.family is MetricFamily.FAILURES:
            covered |= operation_kinds_of(threshold.definition.selection)
    return {kind: row.requests for kind, row in outcome.operations.items() if kind not in covered}
