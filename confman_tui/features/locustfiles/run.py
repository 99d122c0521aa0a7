"""The part of a locustfile's run that follows its failed requests, and decides which of them fail the run."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import override

from confman_tui.checks.run_history import RunHistory
from confman_tui.clients.failure_log import FailureLog
from confman_tui.core.errors import EXIT_INCONCLUSIVE
from confman_tui.features.locustfiles.result import locustfile_finding
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.standstills import StandstillEffect, explains_failures
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.results.thresholds.metrics import MetricFamily, NamedRequests, operation_kinds_of
from confman_tui.session.run_part import RunPart
from confman_tui.session.saving.scenario_run import ScenarioRun


class LocustfilePart(RunPart):
    def __init__(self, run: ScenarioRun) -> None:
        self._run = run
        self._failures = FailureLog()
        """The failed requests, whatever their cause and in the warm-up too, except for `_after_standstill`."""
        self._after_standstill = FailureLog()
        """Those that a standstill of the load explains."""
        if run.plan.file_sets_users:
            self.why_load_is_fixed = "This locustfile sets the number of users, by a load shape or by fixed counts."

    @override
    def record_sample(self, sample: SecondSample, disturbance: StandstillEffect | None) -> None:
        log = self._after_standstill if explains_failures(disturbance, sample) else self._failures
        log.extend(sample.failed_requests)

    @override
    async def findings(self, history: RunHistory) -> Sequence[Finding]:
        assert self._run.outcome is not None
        return (self._finding(self._run.outcome),)

    def _finding(self, outcome: RunOutcome) -> Finding:
        """Check the run as Locust does, except that failed requests may have an excuse, and thresholds on failures
        decide about those that they select. As in Locust, the warm-up counts. A run that fails only through a
        standstill of the load is inconclusive."""
        run = self._run
        if thresholds_cover_failures(run.thresholds, outcome):
            return locustfile_finding(outcome, excused=True)
        excuses = run.excuses((outcome.first_request_at(run.plan.warmup_s), outcome.stopped_at))
        after_standstill = excuses.unexcused(self._after_standstill)
        others = excuses.unexcused(self._failures)
        failures = [*others, *after_standstill]
        has_any_failure = any(self._failures) or any(self._after_standstill)
        finding = locustfile_finding(outcome, failures, excused=has_any_failure and not failures)
        is_of_standstill = bool(after_standstill) and not others
        if is_of_standstill and finding.exit_code and not locustfile_finding(outcome, excused=True).exit_code:
            return replace(finding, status=FindingStatus.INCONCLUSIVE, exit_code=EXIT_INCONCLUSIVE)
        return finding


def thresholds_cover_failures(thresholds: Iterable[Threshold], outcome: RunOutcome) -> bool:
    """Return whether there are thresholds on failures, and they select every request name or kind that failed."""
    selections = [
        threshold.definition.selection
        for threshold in thresholds
        if threshold.definition.family is MetricFamily.FAILURES
    ]
    kinds = {kind for selection in selections for kind in operation_kinds_of(selection)}
    failed_names = {name: name for name, row in outcome.named.items() if row.failures}
    names = {
        name
        for selection in selections
        if isinstance(selection, NamedRequests)
        for name in selection.matching_rows(failed_names)
    }
    by_kind = all(kind in kinds for kind, row in outcome.operations.items() if row.failures)
    return bool(selections) and (by_kind or names == failed_names.keys())
