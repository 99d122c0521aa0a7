"""Builds the test cases that a CI server tracks: one for each threshold, check and other failure. Keep their names and
failure types, because such servers follow a case over time by them.

A `Verdict` consists of *reasons*. Each has a `Finding`, an exit ``code`` that is 0 for a mere warning, and a short
label, its ``word``. A finding's ``check`` names the check that made it, such as durability, and is otherwise empty.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from confman_tui.checks.alarms import blocking_alarms
from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_INTERRUPTED, EXIT_OK, EXIT_THRESHOLD, EXIT_UNHEALTHY, Reason
from confman_tui.findings.finding import Finding
from confman_tui.history.write_verdict import Verification
from confman_tui.presentation.building.checks import shown_finding
from confman_tui.presentation.building.run_pages import names_of
from confman_tui.presentation.page import TestCase
from confman_tui.presentation.tables.example_table import example_table
from confman_tui.results.findings import check_counts_in, findings_of
from confman_tui.results.model import ScenarioResult, ThresholdOutcome, ThresholdState
from confman_tui.results.series import RunSeries
from confman_tui.results.series_text import step_value_text
from confman_tui.results.thresholds.text import threshold_failure_text
from confman_tui.results.tree import AnyResult, runs_in
from confman_tui.results.verdict import Verdict, verdict_of
from confman_tui.results.verdict_reason import VerdictReason
from confman_tui.wording.verdicts import reason_text

_DURABILITY_CASE_NAME = "acknowledged writes are kept"
_MAX_LISTED_KEYS = 20


def failed_case(group: str, name: str, finding: Finding, text: str, seconds: float | None = None) -> TestCase:
    """Return the case of a finding that did not pass: an error if nothing was decided, and otherwise a failure."""
    is_error = finding.exit_code in (EXIT_INTERRUPTED, EXIT_INCONCLUSIVE)
    example = example_table(finding.example)
    lines = (*finding.evidence.notes, example.title, *example.lines(), *example.notes)
    return TestCase(
        group,
        name,
        outcome="error" if is_error else "failure",
        message=text,
        type=finding.word,
        details=tuple(line for line in lines if line),
        seconds=seconds,
    )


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
    thresholds = [threshold_case(group, threshold, result.duration_s, verdict) for threshold in result.thresholds]
    return [*thresholds, *correctness_cases(group, result, verdict)]


def series_cases(series: RunSeries) -> list[TestCase]:
    """Return the cases of each step."""
    verdict = verdict_of(series)
    names = names_of(runs_in(series))
    cases = []
    for point in series.points:
        for result in point.results:
            cases += scenario_cases(result, f"{result.name}.{step_value_text(series.kind, point.value)}")
    reasons_of_whole_series = [reason for reason in verdict.reasons if not reason.part]
    cases += cases_of_failures(series.kind, reasons_of_whole_series, names)
    return cases or [incomplete_run_case(series.kind)]


def watch_cases(verdict: Verdict, health: HealthRecord, summary: str) -> list[TestCase]:
    """Return the cases of read-only monitoring. Alarms that blocked writes fail a case of their own, and any other
    failure fails the case of the elections."""
    alarms = [alarm.text for alarm in blocking_alarms(health)]
    has_failed_threshold = any(reason.word == Reason.THRESHOLD_FAILED for reason in verdict.reasons)
    only_alarms_failed = alarms and verdict.exit_code == EXIT_UNHEALTHY and not has_failed_threshold

    elections = TestCase("watch", "elections within their thresholds")
    if verdict.exit_code != EXIT_OK and not only_alarms_failed:
        elections = replace(elections, outcome="failure", message=f"{verdict}: {summary}", type=verdict.main_reason)
    if not alarms:
        return [elections]
    return [elections, TestCase("watch", "no alarm blocked writes", "failure", "; ".join(alarms), "alarm")]


def correctness_cases(
    group: str, result: AnyResult, verdict: Verdict, codes_with_own_case: Sequence[int] = ()
) -> Iterator[TestCase]:
    """Yield a case for each check, and for each other reason why the result did not pass. A case fails only for a
    failure of the verdict, and each failure has a case, here, among the thresholds, or made by the caller."""
    names = names_of(runs_in(result))
    yield from _check_cases(group, result, verdict, names)

    codes_with_own_case = [EXIT_THRESHOLD, *codes_with_own_case]
    others = [
        reason for reason in verdict.failures if not reason.finding.check and reason.code not in codes_with_own_case
    ]
    yield from cases_of_failures(group, others, names)


def _check_cases(group: str, result: AnyResult, verdict: Verdict, names: NodeNames) -> Iterator[TestCase]:
    """Yield a case for each check, beginning with durability."""
    # The worst failures come first. In reverse, a check's worst failure is the one that stays in the dictionary.
    failed = {reason.finding.check: reason.finding for reason in reversed(verdict.failures) if reason.finding.check}
    finding_by_check = {finding.check: finding for finding in findings_of(result)} | failed
    shown = {check: shown_finding(finding, [result], names) for check, finding in finding_by_check.items()}

    durability = shown.pop(DURABILITY, None)
    counts = result if isinstance(result, ScenarioResult) else check_counts_in(result)[0]
    verification = counts.verification
    # a run that only reads gets a skipped case, unless its thresholds give it cases already
    needs_no_case = (
        isinstance(result, ScenarioResult)
        and verification is None
        and not result.outcome.writes_ok
        and result.thresholds
    )
    if DURABILITY in failed or not needs_no_case:
        yield _durability_case(group, verification or Verification(), durability, has_failed=DURABILITY in failed)

    for check, finding in shown.items():
        if check in failed:
            yield failed_case(group, check, finding, finding.summary)
        else:
            message = ": ".join(text for text in (finding.status, finding.summary) if text)
            yield TestCase(group, check, message=message)


def threshold_case(group: str, threshold: ThresholdOutcome, duration_s: float, verdict: Verdict) -> TestCase:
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


def _durability_case(group: str, writes: Verification, finding: Finding | None, *, has_failed: bool) -> TestCase:
    seconds = round(writes.seconds, 3)
    if finding is None or not (has_failed or writes.conclusive):
        return TestCase(group, _DURABILITY_CASE_NAME, "skipped", "no writes were verified", seconds=seconds)
    if not has_failed:
        return TestCase(group, _DURABILITY_CASE_NAME, seconds=seconds)

    keys = [f"{violation.breach}: {violation.key}" for violation in writes.broken[:_MAX_LISTED_KEYS]]
    unlisted = writes.lost + writes.diverged + writes.phantom - len(keys)
    if unlisted > 0:
        keys.append(f"{unlisted:,} more; the run's _lost.csv lists up to 1,000")
    case = failed_case(group, _DURABILITY_CASE_NAME, finding, finding.summary, seconds)
    return replace(case, type=_durability_failure_type(writes), details=(*case.details, *keys))


def _durability_failure_type(writes: Verification) -> str:
    if writes.lost:
        return "lost"
    if writes.diverged:
        return "diverged"
    if writes.phantom:
        return "phantom"
    return "not judged"
