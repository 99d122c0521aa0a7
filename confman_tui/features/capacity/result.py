"""The result of a capacity search: a series whose steps are its trials."""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any, Self, override

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.errors import (
    EXIT_GENERATOR_BOUND,
    EXIT_INCONCLUSIVE,
    EXIT_NO_SUCCESS,
    EXIT_OK,
    EXIT_THRESHOLD,
    Reason,
)
from confman_tui.features.capacity.objective import was_denied, with_machine_of
from confman_tui.features.capacity.statements import NoRateSustained, SearchThrottled
from confman_tui.features.capacity.trials import Capacity, TrialOutcome
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.results.client_findings import RequestsDenied, client_findings
from confman_tui.results.formatting import to_json
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import SavedEvidence
from confman_tui.results.reasons.excuses import is_overload
from confman_tui.results.series import RunSeries, SeriesAnswer
from confman_tui.settings.command_table import CAPACITY
from confman_tui.storage.files.json_fields import copied_fields
from confman_tui.storage.migrations.from_events.completion import lacks_bottleneck


@dataclass(frozen=True, slots=True)
class CapacitySearch(RunSeries):
    """A search that is under way, or has ended. It has a point for each finished trial."""

    feature_name = CAPACITY
    overloads_on_purpose = True

    capacity: Capacity = field(kw_only=True)

    @property
    @override
    def title(self) -> str:
        return f"capacity of {', '.join(self.scenarios)}"

    @property
    def best_trial(self) -> ScenarioResult | None:
        """The last trial that passed at the sustainable rate."""
        index = self.capacity.best_trial_index
        return None if index is None else self.points[index].results[0]

    @property
    @override
    def answer(self) -> SeriesAnswer:
        capacity = self.capacity
        headline = HeadlineMetric(HeadlineTopic.CAPACITY, capacity.result_text, capacity.short_result_text)
        return SeriesAnswer(headline, self.best_trial, capacity.is_lower_bound)

    @property
    @override
    def is_searching(self) -> bool:
        return self.capacity.next_rate is not None

    @property
    @override
    def was_stopped(self) -> bool:
        return self.stopped_early and bool(self.capacity.cut_short)

    @override
    def findings_on_steps(self) -> Iterator[Finding]:
        return _capacity_findings(self, self.capacity)

    @override
    def counted(self, part: object, finding: Finding) -> Finding | None:
        return None if isinstance(part, ScenarioResult) and is_overload(part, finding) else finding

    @override
    def completed(self, evidence: SavedEvidence) -> Self:
        """Also add to the trials what their runs measured of this machine, where that was not saved."""
        search = super().completed(evidence)
        if len(search.capacity.trials) != len(search.points):
            return search
        trials = (
            with_machine_of(point.results[0], trial) if lacks_bottleneck(trial.reason) else trial
            for point, trial in zip(search.points, search.capacity.trials, strict=True)
        )
        return replace(search, capacity=replace(search.capacity, trials=tuple(trials)))

    @override
    def json_fields(self) -> dict[str, Any]:
        capacity = self.capacity
        details = {
            **copied_fields(capacity, "objective", "unit", "confirmed", "cut_short", "unmet"),
            "at_least": capacity.is_lower_bound,
            "unreliable": capacity.is_unreliable,
            "failing_rps": capacity.lowest_failed_trial.rate if capacity.lowest_failed_trial is not None else None,
            "trials": [to_json(trial) for trial in capacity.trials],
        }
        return {"capacity_rps": capacity.rps, "capacity": details}


def _denial_that_ended(series: RunSeries, capacity: Capacity) -> Finding | None:
    """Return the last trial's finding on its denied requests as a failure, if the search has ended for that."""
    if not (series.results and capacity.trials and capacity.trials[-1].outcome is TrialOutcome.VOID):
        return None
    last = series.results[-1]
    if not was_denied(last):
        return None
    denial = next(finding for finding in client_findings([last.outcome]) if finding.kind == RequestsDenied.kind)
    return replace(denial, status=FindingStatus.FAILED, exit_code=EXIT_NO_SUCCESS)


def _capacity_findings(series: RunSeries, capacity: Capacity) -> Iterator[Finding]:
    for text in capacity.unmet:
        yield Finding.of_reason(EXIT_THRESHOLD, Reason.THRESHOLD_FAILED, text)
    if any(run.outcome.failures_by_cause.get(Cause.THROTTLED) for run in series.results):
        yield Finding.of_statement(EXIT_OK, SearchThrottled())

    if (denial := _denial_that_ended(series, capacity)) is not None:
        yield denial
    elif capacity.rps is None:
        # No rate was sustained. The cluster is not to blame if the load generator was the limit, or the search stopped.
        was_cut_off = capacity.generator_bound or series.stopped_early
        lowest = capacity.lowest_failed_trial
        is_measured = lowest is not None and not was_cut_off
        statement = NoRateSustained(
            capacity.result_text,
            is_measured=is_measured,
            is_unreliable=capacity.is_unreliable,
            is_at_lowest_rate=lowest is not None and lowest.rate <= 1,
        )
        yield Finding.of_statement(EXIT_THRESHOLD if is_measured else EXIT_INCONCLUSIVE, statement)
    elif capacity.bottleneck:
        fails_as_strict = capacity.generator_bound and series.points[0].results[0].strict
        code = EXIT_GENERATOR_BOUND if fails_as_strict else EXIT_OK
        yield Finding.of_reason(code, Reason.GENERATOR_BOUND, capacity.result_text).with_bottleneck(capacity.bottleneck)
    elif capacity.cut_short:
        word = Reason.STOPPED_EARLY if series.stopped_early else Reason.LIMIT_NOT_FOUND
        yield Finding.of_reason(EXIT_OK, word, capacity.cut_short)
