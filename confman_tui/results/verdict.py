"""The verdict on a run, drill or series: a state, its reasons by severity, and the exit code. It depends on the result
alone, so that every front end, and a saved run later, shows the same verdict."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from enum import StrEnum

from confman_tui.core.errors import (
    EXIT_GENERATOR_BOUND,
    EXIT_INCONCLUSIVE,
    EXIT_INTERRUPTED,
    EXIT_NO_SUCCESS,
    EXIT_OK,
    EXIT_ORDER,
    EXIT_THRESHOLD,
    EXIT_WORKER_FAILED,
    ExitReason,
    Reason,
    exit_code_of,
)
from confman_tui.load.run_model import Cause, RunOutcome
from confman_tui.results.capacity import Capacity
from confman_tui.results.findings import LOCUSTFILE_CHECK as LOCUSTFILE
from confman_tui.results.findings import findings_of
from confman_tui.results.formatting import one_line, rate
from confman_tui.results.model import DrillEnded, RunSeries, ScenarioResult, ThresholdState, Trend
from confman_tui.results.statistics.repeats import repetitions_of
from confman_tui.results.thresholds.text import threshold_failure_text
from confman_tui.settings.scenarios import DRILL_NAME


class State(StrEnum):
    PASSED = "passed"
    FAILED = "failed"
    PASSED_WITH_WARNINGS = "marked"
    """For example, the run was stopped early or was limited by the load generator."""
    INCONCLUSIVE = "not judged"
    """The run was aborted, or its writes could not be read back."""
    OVER_LIMIT = "over the limit"
    """A trial of a capacity search whose rate was too high. The search is meant to find such a rate."""


OVERLOAD_CODES = (EXIT_THRESHOLD, EXIT_NO_SUCCESS, EXIT_GENERATOR_BOUND)
"""The exit codes of a run whose request rate was too high."""
_DISPLAY_LABELS: dict[str, str] = {
    "marked": "passed with warnings",
    "not judged": "inconclusive",
    Reason.DOWNTIME_OVER_LIMIT: "write downtime over the limit",
    Reason.RESULTS_INVALID: "results invalid",
    Reason.THRESHOLD_FAILED: "threshold failed",
    Reason.THRESHOLD_UNKNOWN: "threshold without data",
    "reads unexplained": "not linearizable",
    "node left down": "ended with a node down",
    "writes not judged": "writes not checked",
    Reason.PROGRAM_KILLED: "aborted",
}


def label_of(value: str) -> str:
    """Return the display label of a state or short reason. Files store the raw value, which scripts compare."""
    return _DISPLAY_LABELS.get(value, value)


@dataclass(frozen=True, slots=True)
class Verdict:
    """The reasons why a run failed or has warnings; none if it passed."""

    reasons: tuple[ExitReason, ...] = ()
    """Most severe first. Reasons with exit code 0 are warnings."""
    is_trial: bool = False
    """Whether the run is a step of a capacity search, where overload is not a failure."""

    @property
    def exit_code(self) -> int:
        return exit_code_of(one for one in self.reasons if not (self.is_trial and one.code in OVERLOAD_CODES))

    @property
    def state(self) -> State:
        if not self.reasons:
            return State.PASSED
        if self.exit_code == EXIT_OK:
            return State.OVER_LIMIT if self.reasons[0].code else State.PASSED_WITH_WARNINGS
        return State.INCONCLUSIVE if self.exit_code in (EXIT_INCONCLUSIVE, EXIT_INTERRUPTED) else State.FAILED

    @property
    def main_reason(self) -> Reason:
        """The short form of the most severe reason; empty if the run passed."""
        return short_reason(self.reasons[0]) if self.reasons else Reason.NONE

    def __str__(self) -> str:
        return ": ".join(label_of(one) for one in (self.state.value, self.main_reason) if one)


ABORTED = Verdict((ExitReason(EXIT_INTERRUPTED, "the program was killed while it ran", Reason.PROGRAM_KILLED),))
"""The verdict on a run without a result."""


def short_reason(reason: ExitReason) -> Reason:
    """Return the reason's label for tables, such as ``stopped early``, or the start of its text if it has no label."""
    return reason.word or Reason(one_line(text_without_drill_prefix(reason).partition(": ")[0], 40))


def text_without_drill_prefix(reason: ExitReason) -> str:
    """Return the reason's text without the drill's name and colon at its start."""
    return reason.text.removeprefix(f"{DRILL_NAME}: ")


def verdict_of(result: ScenarioResult | DrillEnded | RunSeries) -> Verdict:
    match result:
        case ScenarioResult():
            return Verdict(verdict_from_reasons(_run_reasons(result)).reasons, result.is_trial)
        case DrillEnded():
            return verdict_from_reasons(result.reasons)
        case RunSeries():
            return verdict_from_reasons(_series_reasons(result))


def verdict_from_reasons(reasons: Iterable[ExitReason]) -> Verdict:
    order, reasons = {code: place for place, code in enumerate(EXIT_ORDER)}, list(reasons)
    if any(one.word == Reason.NOT_RESTARTED for one in reasons):
        # That nothing could be read back follows from this failure, and must not hide it.
        reasons = [replace(one, code=EXIT_OK) if one.code == EXIT_INCONCLUSIVE else one for one in reasons]
    return Verdict(tuple(sorted(dict.fromkeys(reasons), key=lambda one: order.get(one.code, len(order)))))


def _run_reasons(result: ScenarioResult) -> Iterator[ExitReason]:
    outcome = result.outcome
    yield from result.troubles
    yield from filter(None, (finding.exit_reason for finding in findings_of(result)))
    if outcome.invalid:
        yield ExitReason(EXIT_WORKER_FAILED, f"the results are invalid: {outcome.invalid}", Reason.RESULTS_INVALID)
    runs = repetitions_of(result)
    unmeasured = sum(run.stopped_early and not run.requests for run in runs) * (not result.aborted)
    if unmeasured == len(runs) or (
        unmeasured and any(one.state is ThresholdState.UNKNOWN for one in result.thresholds)
    ):
        word = Reason.STOPPED_IN_WARMUP if result.warmup_s else Reason.STOPPED_EARLY
        yield ExitReason(EXIT_INCONCLUSIVE, f"{word}, before any request was measured", word)
    if fruitless := sum(run.requests == run.failures for run in runs) - unmeasured:
        text = Reason.NO_SUCCESS + (f" in {fruitless} of {len(runs)} runs" if fruitless < len(runs) else "")
        yield ExitReason(EXIT_NO_SUCCESS, text, Reason(text))
    yield from _threshold_reasons(result, has_unmeasured_run=unmeasured > 0)
    yield from generator_bound_reasons(result)
    if outcome.stopped_early and not result.aborted and not result.troubles and unmeasured < len(runs):
        yield ExitReason(EXIT_OK, f"stopped early, after {result.duration_s:.1f} s", Reason.STOPPED_EARLY)
    if result.trend is not None:
        yield ExitReason(EXIT_OK, not_steady_text(result.trend), Reason.NOT_STEADY)


def _threshold_reasons(result: ScenarioResult, *, has_unmeasured_run: bool) -> Iterator[ExitReason]:
    for threshold in result.thresholds:
        if threshold.failed and not (has_unmeasured_run and threshold.state is ThresholdState.UNKNOWN):
            word = Reason.THRESHOLD_UNKNOWN if threshold.state is ThresholdState.UNKNOWN else Reason.THRESHOLD_FAILED
            yield ExitReason(EXIT_THRESHOLD, threshold_failure_text(threshold), word)


def not_steady_text(trend: Trend) -> str:
    direction = "climbed" if trend.last_rps > trend.first_rps else "fell"
    text = f"{Reason.NOT_STEADY}: throughput {direction} from {rate(trend.first_rps)} to {rate(trend.last_rps)} req/s"
    if trend.piled_up_keys:
        text += f" as the run's own {trend.piled_up_keys:,} keys piled up; --workload ycsb-a overwrites keys instead"
    return text


def run_note(outcome: RunOutcome, abort_reason: str, trend: Trend | None) -> str:
    """Return the text of `ScenarioResult.note`."""
    notes: list[str] = [Reason.STOPPED_EARLY] if outcome.stopped_early else []
    if abort_reason:
        notes.append(abort_reason)
    if outcome.invalid:
        notes.append(f"INVALID: {outcome.invalid}")
    if trend is not None:
        notes.append(not_steady_text(trend))
    return "; ".join(notes)


def generator_bound_reasons(result: ScenarioResult) -> Iterator[ExitReason]:
    if (bound := result.generator_bound) is not None:
        code = EXIT_GENERATOR_BOUND if result.strict else EXIT_OK
        yield ExitReason(code, f"the generator was the limit: {bound.reason}", Reason.GENERATOR_BOUND)


def trial_reasons(result: ScenarioResult) -> list[ExitReason]:
    """Return the failures of one trial that also fail its capacity search. Overload is expected, so it is left out."""
    expected = [EXIT_OK, *OVERLOAD_CODES]
    expected += [EXIT_INCONCLUSIVE] * (result.outcome.requests == result.outcome.failures)
    return [reason for reason in verdict_of(result).reasons if reason.code not in expected]


def capacity_reasons(series: RunSeries, capacity: Capacity) -> Iterator[ExitReason]:
    """Yield a capacity search's own failures and warnings, such as an unmet threshold or no sustained rate."""
    yield from (ExitReason(EXIT_THRESHOLD, text, Reason.THRESHOLD_FAILED) for text in capacity.unmet)
    if any(run.outcome.failures_by_cause.get(Cause.THROTTLED) for run in series.results):
        yield ExitReason(EXIT_OK, "requests were throttled, so the search measured the rate limit", Reason.THROTTLED)
    if capacity.rps is None:
        measured = capacity.lowest_failed_trial is not None and not (capacity.generator_bound or series.stopped_early)
        yield ExitReason(
            EXIT_THRESHOLD if measured else EXIT_INCONCLUSIVE, capacity.result_text, Reason.NO_RATE_SUSTAINED
        )
    elif capacity.generator_bound:
        yield ExitReason(
            EXIT_GENERATOR_BOUND if series.points[0].results[0].strict else EXIT_OK,
            capacity.result_text,
            Reason.GENERATOR_BOUND,
        )
    elif capacity.cut_short:
        yield ExitReason(
            EXIT_OK, capacity.cut_short, Reason.STOPPED_EARLY if series.stopped_early else Reason.LIMIT_NOT_FOUND
        )


def _series_reasons(series: RunSeries) -> Iterator[ExitReason]:
    for point in series.points:
        for result in point.results:
            for reason in trial_reasons(result) if series.capacity else verdict_of(result).reasons:
                yield replace(
                    reason, text=f"{result.name} at {point.value:,}: {reason.text}", word=short_reason(reason)
                )
    if series.capacity is not None:
        yield from capacity_reasons(series, series.capacity)
    else:
        yield from stopped_series_reasons(series)


def stopped_series_reasons(series: RunSeries) -> Iterator[ExitReason]:
    if series.stopped_early:
        yield ExitReason(
            EXIT_OK, f"stopped early, after {len(series.points)} of {len(series.wanted)} steps", Reason.STOPPED_EARLY
        )


def drill_load_reasons(load_result: ScenarioResult) -> list[ExitReason]:
    """Return the failures and warnings of a drill's background load that also apply to the drill itself."""
    # a locustfile can fail while the rounds, which the probe measures, pass
    of_locustfile = any(finding.check == LOCUSTFILE for finding in load_result.findings)
    found = [one for one in verdict_of(load_result).reasons if of_locustfile or one.code != EXIT_NO_SUCCESS]
    return [replace(one, text=f"{DRILL_NAME}: {one.text}") for one in found]
