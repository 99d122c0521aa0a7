"""Decides whether the cluster has served a run: by its failed requests, and by whether its users got responses."""

from confman_tui.checks.failed_requests import failed_requests_finding
from confman_tui.findings.finding import Finding
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.results.thresholds.metrics import MetricFamily, operation_kinds_of
from confman_tui.session.running.load_source import load_source_of
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.settings.workload import OperationKind


def finding_on_failed_requests(run: ScenarioRun, outcome: RunOutcome) -> Finding | None:
    """Return the finding on the requests that failed without an excuse, not counting the warm-up."""
    excuses = run.excuses((outcome.started, outcome.stopped_at))
    failures = excuses.unexcused(run.failures.measured)
    sent = {kind: row.requests for kind, row in outcome.operations.items()}
    return failed_requests_finding(failures, sent, _decisive_operations(run, outcome), excuses.disturbances)


def finding_on_waiting_users(run: ScenarioRun, outcome: RunOutcome) -> Finding | None:
    if _may_go_unserved(run):
        return None
    return run.waiting.finding((outcome.started, outcome.stopped_at), run.faults.periods())


def _may_go_unserved(run: ScenarioRun) -> bool:
    """Return whether the run is a trial, which has rules of its own, or a later step of a series of users or rates,
    which is there to find the cluster's limit."""
    return run.is_trial or run.settings.as_trial or run.may_overload


def _decisive_operations(run: ScenarioRun, outcome: RunOutcome) -> set[OperationKind]:
    """Return the operations whose failures can fail the run by their share. None can if the source of the load has a
    stricter rule, or if no request succeeded, which has a finding of its own. A threshold on failures decides by itself
    about the operations that it covers."""
    is_stricter = load_source_of(run.plan.workload).judges_failed_requests
    if is_stricter or _may_go_unserved(run) or outcome.requests == outcome.failures:
        return set()
    decisive = set(outcome.operations)
    for threshold in run.thresholds:
        if threshold.definition.family is MetricFamily.FAILURES:
            decisive -= operation_kinds_of(threshold.definition.selection)
    return decisive
