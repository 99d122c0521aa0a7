"""Builds the test cases that a CI server tracks: one for each threshold, check and other failure. Keep their names and
failure types, because such servers follow a case over time by them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from confman_tui.checks.alarms import blocking_alarms
from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.core.errors import (
    EXIT_INCONCLUSIVE,
    EXIT_INTERRUPTED,
    EXIT_OK,
    EXIT_THRESHOLD,
    EXIT_UNAVAILABLE,
    EXIT_UNHEALTHY,
    Reason,
)
from confman_tui.history.finding import Finding
from confman_tui.history.write_verdict import Verification
from confman_tui.presentation.building.checks import shown_finding
from confman_tui.presentation.building.run_pages import names_of
from confman_tui.presentation.page import TestCase
from confman_tui.presentation.tables.example_table import example_table
from confman_tui.results.findings import findings_of
from confman_tui.results.model import DrillResult, RunSeries, ScenarioResult, ThresholdOutcome, ThresholdState
from confman_tui.results.series_text import step_value_text
from confman_tui.results.thresholds.text import threshold_failure_text
from confman_tui.results.tree import runs_in
from confman_tui.results.verdict import Verdict, VerdictReason, verdict_of
from confman_tui.wording.verdicts import reason_text

_DURABILITY_CASE_NAME = "acknowledged writes are kept"
_MAX_LISTED_KEYS = 20


def failed_case(group: str, name: str, finding: Finding, text: str, seconds: float | None = None) -> TestCase:
    is_error = finding.exit_code in (EXIT_INTERRUPTED, EXIT_INCONCLUSIVE)
    example = example_table(finding.example)
    details = tuple(filter(None, (*finding.evidence.notes, example.title, *example.lines(), *example.notes)))
    return TestCase(group, name, "error" if is_error else "failure", text, finding.word, details, seconds)


def cases_of_failures(group: str, reasons: Iterable[VerdictReason], names: NodeNames = NO_NAMES) -> list[TestCase]:
    """Return a case for each of these reasons that is no mere warning."""
    return [
        failed_case(group, reason.word, reason.finding, reason_text(reason, names)) for reason in reasons if reason.code
    ]


def verdict_properties(verdict: Verdict) -> tuple[tuple[str, str], ...]:
    return ("state", str(verdict.state)), ("reason", str(verdict.main_reason)), ("exit_code", str(verdict.exit_code))


def incomplete_run_case(group: str) -> TestCase:
    return TestCase(
        group, _DURABILITY_CASE_NAME, "error", "the run was cut off: there is nothing to check", "incomplete"
    )


def scenario_cases(result: ScenarioResult, group: str) -> list[TestCase]:
    verdict = verdict_of(result)
    thresholds = [_threshold_case(group, threshold, result.duration_s, verdict) for threshold in result.thresholds]
    return [*thresholds, *_correctness_cases(group, result, verdict)]


def drill_cases(drill: DrillResult) -> list[TestCase]:
    verdict = verdict_of(drill)
    load = drill.load
    thresholds = drill.measured.thresholds or (load.thresholds if load is not None else ())
    duration_s = load.duration_s if load is not None else 0.0
    cases = [_threshold_case("drill", threshold, duration_s, verdict) for threshold in thresholds]
    names = names_of(runs_in(drill))
    limits = TestCase("drill", "every round within its limits")
    if broken := [reason_text(reason, names) for reason in verdict.reasons if reason.code == EXIT_UNAVAILABLE]:
        limits = TestCase("drill", limits.name, "failure", "; ".join(broken), "unavailable")
    return [*cases, limits, *_correctness_cases("drill", drill, verdict)]


def series_cases(series: RunSeries) -> list[TestCase]:
    """Return the cases of each step; of a capacity search only one, since some of its trials are meant to fail."""
    verdict = verdict_of(series)
    names = names_of(runs_in(series))
    if series.capacity is not None:
        group = series.scenarios[0]
        passed = TestCase(group, "capacity", message=series.capacity.result_text)
        return [
            failed_case(group, "capacity", reason.finding, reason_text(reason, names))
            for reason in verdict.failures[:1]
        ] or [passed]
    of_steps = [
        case
        for point in series.points
        for result in point.results
        for case in scenario_cases(result, f"{result.name}.{step_value_text(series.kind, point.value)}")
    ]
    own = cases_of_failures(series.kind, (reason for reason in verdict.reasons if not reason.part), names)
    return [*of_steps, *own] or [incomplete_run_case(series.kind)]


def watch_cases(verdict: Verdict, health: HealthRecord, summary: str) -> list[TestCase]:
    case = TestCase("watch", "elections within their thresholds")
    alarms = [alarm.text for alarm in blocking_alarms(health)]
    reasons = {reason.word for reason in verdict.reasons}
    only_alarms = alarms and verdict.exit_code == EXIT_UNHEALTHY and Reason.THRESHOLD_FAILED not in reasons
    if verdict.exit_code != EXIT_OK and not only_alarms:
        case = TestCase("watch", case.name, "failure", f"{verdict}: {summary}", verdict.main_reason)
    if not alarms:
        return [case]
    return [case, TestCase("watch", "no alarm blocked writes", "failure", "; ".join(alarms), "alarm")]


def _correctness_cases(group: str, result: ScenarioResult | DrillResult, verdict: Verdict) -> Iterator[TestCase]:
    """Yield a case for each check, and for each other reason why the result did not pass. A case fails only for a
    failure of the verdict, and each failure has a case, here or among the thresholds and the drill's limits."""
    names = names_of(runs_in(result))
    checks = {finding.check: finding for finding in findings_of(result)}
    failed = {reason.finding.check: reason.finding for reason in reversed(verdict.failures) if reason.finding.check}
    shown = {check: shown_finding(finding, [result], names) for check, finding in (checks | failed).items()}
    verification = result.measured.verification if isinstance(result, DrillResult) else result.verification
    only_reads = isinstance(result, ScenarioResult) and verification is None and not result.outcome.writes_ok
    if DURABILITY in failed or not (only_reads and result.thresholds):
        yield _durability_case(group, verification, shown.get(DURABILITY), has_failed=DURABILITY in failed)
    for check, finding in shown.items():
        if check in failed and check != DURABILITY:
            yield failed_case(group, check, finding, finding.summary)
        elif check != DURABILITY:
            yield TestCase(group, check, message=": ".join(filter(None, (finding.status, finding.summary))))
    covered = (EXIT_THRESHOLD, EXIT_UNAVAILABLE) if isinstance(result, DrillResult) else (EXIT_THRESHOLD,)
    others = (reason for reason in verdict.failures if not reason.finding.check and reason.code not in covered)
    yield from cases_of_failures(group, others, names)


def _threshold_case(group: str, threshold: ThresholdOutcome, duration_s: float, verdict: Verdict) -> TestCase:
    name = threshold.expression
    seconds = round(duration_s, 3)
    if threshold.state is ThresholdState.INCONCLUSIVE:  # the verdict's reason has a case of its own
        return TestCase(group, name, "skipped", threshold_failure_text(threshold), seconds=seconds)
    if threshold.failed and not verdict.exit_code:  # a trial of a capacity search
        return TestCase(group, name, "skipped", threshold_failure_text(threshold), seconds=seconds)
    if threshold.failed:
        return TestCase(
            group, name, "failure", threshold_failure_text(threshold), str(threshold.state), seconds=seconds
        )
    if threshold.state is not ThresholdState.PASSED:
        return TestCase(group, name, "skipped", "the run ended before it could be checked", seconds=seconds)
    warning = threshold_failure_text(threshold) if threshold.is_in_doubt else ""
    return TestCase(group, name, message=warning, seconds=seconds)


def _durability_case(group: str, v: Verification | None, finding: Finding | None, *, has_failed: bool) -> TestCase:
    v = v or Verification()
    seconds = round(v.seconds, 3)
    if finding is None or not (has_failed or v.conclusive):
        return TestCase(group, _DURABILITY_CASE_NAME, "skipped", "no writes were verified", seconds=seconds)
    if not has_failed:
        return TestCase(group, _DURABILITY_CASE_NAME, seconds=seconds)
    kind = "lost" if v.lost else "diverged" if v.diverged else "phantom" if v.phantom else "not judged"
    keys = [f"{one.breach}: {one.key}" for one in v.broken[:_MAX_LISTED_KEYS]]
    if (more := v.lost + v.diverged + v.phantom - len(keys)) > 0:
        keys.append(f"{more:,} more; the run's _lost.csv lists up to 1,000")
    case = failed_case(group, _DURABILITY_CASE_NAME, finding, finding.summary, seconds)
    return replace(case, type=kind, details=(*case.details, *keys))
