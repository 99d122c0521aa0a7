"""Builds the test cases that a CI server tracks: one for each threshold, check and other failure. Keep their names and
failure types, because such servers follow a case over time by them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from confman_tui.checks.alarms import blocking_alarms
from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.core.errors import (
    EXIT_INCONCLUSIVE,
    EXIT_INTERRUPTED,
    EXIT_OK,
    EXIT_THRESHOLD,
    EXIT_UNAVAILABLE,
    EXIT_UNHEALTHY,
    ExitReason,
    Reason,
)
from confman_tui.history.finding import Finding
from confman_tui.history.write_verdict import Verification
from confman_tui.presentation.building.checks import worded_findings
from confman_tui.presentation.building.run_pages import names_of
from confman_tui.presentation.page import TestCase
from confman_tui.results.model import DrillEnded, RunSeries, ScenarioResult, ThresholdOutcome, ThresholdState
from confman_tui.results.series_text import step_value_text
from confman_tui.results.thresholds.text import threshold_failure_text
from confman_tui.results.verdict import Verdict, short_reason, text_without_drill_prefix, verdict_of

_DURABILITY_CASE_NAME = "acknowledged writes are kept"
_MAX_LISTED_KEYS = 20


def failed_case(
    group: str, name: str, reason: ExitReason, details: Sequence[str] = (), seconds: float | None = None
) -> TestCase:
    is_error = reason.code in (EXIT_INTERRUPTED, EXIT_INCONCLUSIVE)
    return TestCase(
        group, name, "error" if is_error else "failure", reason.text, short_reason(reason), tuple(details), seconds
    )


def incomplete_run_case(group: str) -> TestCase:
    return TestCase(
        group, _DURABILITY_CASE_NAME, "error", "the run was cut off: there is nothing to check", "incomplete"
    )


def scenario_cases(result: ScenarioResult, group: str) -> list[TestCase]:
    thresholds = [_threshold_case(group, one, result.duration_s) for one in result.thresholds]
    return [*thresholds, *_correctness_cases(group, result, [])]


def drill_cases(drill: DrillEnded, load: ScenarioResult | None) -> list[TestCase]:
    loads = [load] if load is not None else []
    thresholds = drill.thresholds or (load.thresholds if load is not None else ())
    cases = [_threshold_case("drill", one, load.duration_s if load is not None else 0.0) for one in thresholds]
    limits = TestCase("drill", "every round within its limits")
    if broken := [names_of(loads).resolve(one.text) for one in drill.reasons if one.code == EXIT_UNAVAILABLE]:
        limits = TestCase("drill", limits.name, "failure", "; ".join(broken), "unavailable")
    return [*cases, limits, *_correctness_cases("drill", drill, loads)]


def series_cases(series: RunSeries) -> list[TestCase]:
    """Return the cases of each step; of a capacity search only one, since some of its trials are meant to fail."""
    if series.capacity is not None:
        group, verdict = series.scenarios[0], verdict_of(series)
        passed = TestCase(group, "capacity", message=series.capacity.result_text)
        return [failed_case(group, "capacity", verdict.reasons[0]) if verdict.exit_code else passed]
    return [
        case
        for point in series.points
        for result in point.results
        for case in scenario_cases(result, f"{result.name}.{step_value_text(series.kind, point.value)}")
    ] or [incomplete_run_case(series.kind)]


def watch_cases(verdict: Verdict, health: HealthRecord, summary: str) -> list[TestCase]:
    case, alarms = TestCase("watch", "elections within their thresholds"), [one.text for one in blocking_alarms(health)]
    reasons = {short_reason(reason) for reason in verdict.reasons}
    only_alarms = alarms and verdict.exit_code == EXIT_UNHEALTHY and Reason.THRESHOLD_FAILED not in reasons
    if verdict.exit_code != EXIT_OK and not only_alarms:
        case = TestCase("watch", case.name, "failure", f"{verdict}: {summary}", verdict.main_reason)
    return [case, *[TestCase("watch", "no alarm blocked writes", "failure", "; ".join(alarms), "alarm")] * bool(alarms)]


def _correctness_cases(
    group: str, result: ScenarioResult | DrillEnded, loads: list[ScenarioResult]
) -> Iterator[TestCase]:
    """Yield a case for each check, and for each other reason why the run did not pass."""
    is_drill = isinstance(result, DrillEnded)
    names = names_of([result] if isinstance(result, ScenarioResult) else loads)
    findings = worded_findings([result], names, loads)
    only_reads = isinstance(result, ScenarioResult) and result.verification is None and not result.outcome.writes_ok
    if not (only_reads and result.thresholds):
        durability = next((shown for _, shown in findings if shown.check == DURABILITY), None)
        yield _durability_case(group, result.verification, durability)
    for _, finding in findings:
        if finding.check == DURABILITY:
            continue
        if (reason := finding.exit_reason) is not None and reason.code:
            yield failed_case(group, finding.check, reason, finding.evidence.notes)
        else:
            yield TestCase(group, finding.check, message=": ".join(filter(None, (finding.status, finding.summary))))
    covered = {EXIT_OK, EXIT_THRESHOLD, *[EXIT_UNAVAILABLE] * is_drill}
    reported = {stored.summary for stored, _ in findings if stored.exit_code}
    for other in verdict_of(result).reasons:
        if other.code not in covered and text_without_drill_prefix(other) not in reported:
            yield failed_case(group, short_reason(other), other)


def _threshold_case(group: str, threshold: ThresholdOutcome, duration_s: float) -> TestCase:
    name, seconds = threshold.expression, round(duration_s, 3)
    if threshold.failed:
        return TestCase(
            group, name, "failure", threshold_failure_text(threshold), str(threshold.state), seconds=seconds
        )
    if threshold.state is not ThresholdState.PASSED:
        return TestCase(group, name, "skipped", "the run ended before it could be checked", seconds=seconds)
    return TestCase(group, name, seconds=seconds)


def _durability_case(group: str, v: Verification | None, finding: Finding | None) -> TestCase:
    seconds = round(v.seconds, 3) if v is not None else 0.0
    if v is None or finding is None or not (finding.exit_code or v.conclusive):
        return TestCase(group, _DURABILITY_CASE_NAME, "skipped", "no writes were verified", seconds=seconds)
    if not finding.exit_code:
        return TestCase(group, _DURABILITY_CASE_NAME, seconds=seconds)
    kind = "lost" if v.lost else "diverged" if v.diverged else "phantom" if v.phantom else "not judged"
    keys = [f"{one.breach}: {one.key}" for one in v.broken[:_MAX_LISTED_KEYS]]
    if (more := v.lost + v.diverged + v.phantom - len(keys)) > 0:
        keys.append(f"{more:,} more; the run's _lost.csv lists up to 1,000")
    reason = ExitReason(finding.exit_code, finding.summary, Reason(kind))
    return failed_case(group, _DURABILITY_CASE_NAME, reason, [*finding.evidence.notes, *keys], seconds)
