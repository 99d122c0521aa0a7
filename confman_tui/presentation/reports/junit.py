"""Renders a report as JUnit XML: a suite per run, a test case per threshold and check, and one per drill."""

from __future__ import annotations

from collections.abc import Sequence

from junitparser import Error, Failure, JUnitXml, Skipped, TestCase, TestSuite

from confman_tui.checks.alarms import blocking_alarms
from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.core.errors import (
    EXIT_INCONCLUSIVE,
    EXIT_INTERRUPTED,
    EXIT_OK,
    EXIT_REGRESSION,
    EXIT_THRESHOLD,
    EXIT_UNAVAILABLE,
    EXIT_UNHEALTHY,
    ExitReason,
    Reason,
)
from confman_tui.history.finding import Finding
from confman_tui.history.write_verdict import Verification
from confman_tui.presentation.reports.model import RunData
from confman_tui.presentation.tables.series_table import step_value_text
from confman_tui.results.comparison.experiment import ExperimentResult
from confman_tui.results.comparison.text import summary_line
from confman_tui.results.findings import findings_of
from confman_tui.results.formatting import one_line
from confman_tui.results.model import DrillEnded, RunSeries, ScenarioResult, ThresholdResult, ThresholdState
from confman_tui.results.thresholds.text import threshold_failure_text
from confman_tui.results.verdict import short_reason, text_without_drill_prefix, verdict_of

_DURABILITY_CASE_NAME = "acknowledged writes are kept"
_PROGRAM_NAME = "confman-tui"
_MAX_LISTED_KEYS = 20
_XML_DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n'


def render_junit(runs: Sequence[RunData]) -> str:
    """Render the runs as a JUnit XML document, without control characters, which XML 1.0 does not allow."""
    document = JUnitXml(_PROGRAM_NAME)
    # CI servers tell cases apart by class and name, and count one of two with the same names
    taken = set[tuple[str, str]]()
    for run in runs:
        suite = _suite(run)
        for case in suite:
            name, number = case.name, 1
            while (case.classname, case.name) in taken:
                number += 1
                case.name = f"{name} ({number})"
            taken.add((case.classname, case.name))
        document.add_testsuite(suite)
    return _xml_text(document)


def render_experiment_junit(result: ExperimentResult) -> str:
    """Render an experiment: a test case for each load, which fails if B is worse, and one for each other failure."""
    suite = TestSuite(_xml_safe(result.experiment.run_id))
    suite.add_property("answer", _xml_safe(result.answer))
    comparisons, cases = {one.name: one for one in result.comparisons}, []
    for load in result.experiment.loads:
        case, compared = TestCase("B is not worse than A"), comparisons.get(load.name)
        case.classname = f"{_PROGRAM_NAME}.{_xml_safe(load.name)}"
        if compared is None or not compared.is_tested:
            case.result = [Skipped("too few pairs were measured")]
        elif compared.is_worse:
            case.result = [Failure(_xml_safe(summary_line(compared)), "worse")]
        cases.append(case)
    for reason in result.verdict.reasons:
        if reason.code not in (EXIT_OK, EXIT_REGRESSION):
            cases.append(_mark_failed(TestCase(_xml_safe(short_reason(reason)), f"{_PROGRAM_NAME}.samples"), reason))
    suite.add_testcases(cases)
    suite.update_statistics()
    document = JUnitXml(_PROGRAM_NAME)
    document.add_testsuite(suite)
    return _xml_text(document)


def _xml_text(document: JUnitXml) -> str:
    document.update_statistics()
    written: bytes | str = document.tostring()
    text = written.decode() if isinstance(written, bytes) else written
    # the library uses lxml if installed, which already writes the declaration
    return (text if text.startswith("<?xml") else _XML_DECLARATION + text).rstrip("\n") + "\n"


def _suite(run: RunData) -> TestSuite:
    suite = TestSuite(_xml_safe(run.id or (run.result.name if run.result is not None else run.kind)))
    if run.label:
        suite.add_property("label", _xml_safe(run.label))
    verdict = run.verdict
    suite.add_property("state", str(verdict.state))
    suite.add_property("reason", _xml_safe(verdict.main_reason))
    suite.add_property("exit_code", str(verdict.exit_code))
    if run.result is not None:
        outcome = run.result.outcome
        suite.add_property("requests", str(outcome.requests))
        suite.add_property("failures", str(outcome.failures))
        suite.add_property("rps", f"{outcome.rps:.3f}")
        if outcome.p99_us is not None:
            suite.add_property("p99_us", str(outcome.p99_us))
    for name, cases in _cases_by_scenario(run):
        for case in cases:
            case.classname = f"{_PROGRAM_NAME}.{_xml_safe(name)}"
            suite.add_testcase(case)
    suite.update_statistics()
    return suite


def _watch_cases(run: RunData) -> list[TestCase]:
    case = TestCase("elections within their thresholds")
    alarms = [one.text for one in blocking_alarms(run.run_timeline.watched.health)]
    reasons = {short_reason(reason) for reason in run.verdict.reasons}
    only_alarms = alarms and run.verdict.exit_code == EXIT_UNHEALTHY and Reason.THRESHOLD_FAILED not in reasons
    if run.verdict.exit_code != EXIT_OK and not only_alarms:
        case.result = [Failure(f"{run.verdict}: {run.monitoring_headline}", run.verdict.main_reason)]
    writable = TestCase("no alarm blocked writes")
    writable.result = [Failure(_xml_safe(text), "alarm") for text in alarms]
    return [case, writable] if alarms else [case]


def _cases_by_scenario(run: RunData) -> list[tuple[str, list[TestCase]]]:
    if run.monitoring_headline:
        return [(run.kind, _watch_cases(run))]
    if run.drill is not None:
        duration = run.result.duration_s if run.result is not None else 0.0
        thresholds = run.drill.thresholds or (run.result.thresholds if run.result is not None else ())
        cases = [_threshold_case(one, duration) for one in thresholds]
        return [("drill", [*cases, _drill_limits_case(run.drill), *_correctness_cases(run.drill)])]
    if run.series is not None and run.series.capacity is not None:
        return [(run.series.scenarios[0], [_capacity_search_case(run.series)])]
    if run.series is not None:
        kind = run.series.kind
        return [
            (f"{result.name}.{step_value_text(kind, point.value)}", _scenario_cases(result))
            for point in run.series.points
            for result in point.results
        ] or [(kind, [_incomplete_run_case()])]
    if run.result is None:
        return [(run.kind, [_incomplete_run_case()])]
    return [(run.result.name, _scenario_cases(run.result))]


def _drill_limits_case(drill: DrillEnded) -> TestCase:
    case = TestCase("every round within its limits")
    broken = [_xml_safe(reason.text) for reason in drill.reasons if reason.code == EXIT_UNAVAILABLE]
    if broken:
        case.result = [Failure("; ".join(broken), "unavailable")]
    return case


def _capacity_search_case(series: RunSeries) -> TestCase:
    """Return one test case for a whole capacity search, since some trials are meant to fail."""
    case, verdict = TestCase("capacity"), verdict_of(series)
    case.system_out = _xml_safe(series.capacity.result_text if series.capacity else "")
    return _mark_failed(case, verdict.reasons[0]) if verdict.exit_code else case


def _scenario_cases(result: ScenarioResult) -> list[TestCase]:
    thresholds = [_threshold_case(one, result.duration_s) for one in result.thresholds]
    return [*thresholds, *_correctness_cases(result)]


def _correctness_cases(result: ScenarioResult | DrillEnded) -> list[TestCase]:
    """Return a test case for each correctness check, and for each other reason why the run did not pass."""
    findings, is_drill = findings_of(result), isinstance(result, DrillEnded)
    cases = [_finding_case(one) for one in findings if one.check != DURABILITY]
    only_reads = isinstance(result, ScenarioResult) and result.verification is None and not result.outcome.writes_ok
    if not (only_reads and result.thresholds):
        cases.insert(
            0, _durability_case(result.verification, next((one for one in findings if one.check == DURABILITY), None))
        )
    covered = {EXIT_OK, EXIT_THRESHOLD, *[EXIT_UNAVAILABLE] * is_drill}
    reported = {one.summary for one in findings if one.exit_code}
    for reason in verdict_of(result).reasons:
        if reason.code not in covered and text_without_drill_prefix(reason) not in reported:
            cases.append(_mark_failed(TestCase(short_reason(reason)), reason))
    return cases


def _mark_failed(case: TestCase, reason: ExitReason, details: Sequence[str] = ()) -> TestCase:
    kind = Error if reason.code in (EXIT_INTERRUPTED, EXIT_INCONCLUSIVE) else Failure
    result = kind(_xml_safe(reason.text), _xml_safe(short_reason(reason)))
    result.text = "\n".join(map(_xml_safe, details))
    case.result = [result]
    return case


def _finding_case(finding: Finding) -> TestCase:
    case = TestCase(_xml_safe(finding.check))
    case.system_out = _xml_safe(f"{finding.status}: {finding.summary}")
    reason = finding.exit_reason
    return _mark_failed(case, reason, finding.evidence.notes) if reason and reason.code else case


def _threshold_case(threshold: ThresholdResult, duration_s: float) -> TestCase:
    case = TestCase(_xml_safe(threshold.expression), time=round(duration_s, 3))
    if threshold.failed:
        case.result = [Failure(threshold_failure_text(threshold), str(threshold.state))]
    elif threshold.state is not ThresholdState.PASSED:
        case.result = [Skipped("the run ended before it could be checked")]
    return case


def _durability_case(v: Verification | None, finding: Finding | None) -> TestCase:
    """Return the test case of the durability check ``v``. Keep its name and failure types: CI servers track them."""
    case = TestCase(_DURABILITY_CASE_NAME, time=round(v.seconds, 3) if v is not None else 0.0)
    if v is None or finding is None or not (finding.exit_code or v.conclusive):
        case.result = [Skipped("no writes were verified")]
    elif finding.exit_code:
        kind = "lost" if v.lost else "diverged" if v.diverged else "phantom" if v.phantom else "not judged"
        keys = [f"{one.breach}: {one.key}" for one in v.broken[:_MAX_LISTED_KEYS]]
        _mark_failed(
            case, ExitReason(finding.exit_code, finding.summary, Reason(kind)), [*finding.evidence.notes, *keys]
        )
    return case


def _incomplete_run_case() -> TestCase:
    case = TestCase(_DURABILITY_CASE_NAME)
    case.result = [Error("the run was cut off: there is nothing to check", "incomplete")]
    return case


def _xml_safe(text: str) -> str:
    return one_line(text, 400)
