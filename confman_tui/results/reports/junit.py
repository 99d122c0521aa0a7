"""A report as JUnit XML: a suite per run, with a case for each threshold, for the verification and for a drill's
limits."""

from __future__ import annotations

from collections.abc import Sequence

from junitparser import Error, Failure, JUnitXml, Skipped, TestCase, TestSuite

from confman_tui.core.errors import (
    EXIT_INTERRUPTED,
    EXIT_LOST,
    EXIT_OK,
    EXIT_THRESHOLD,
    EXIT_UNAVAILABLE,
    EXIT_UNJUDGED,
)
from confman_tui.history.write_verdict import Verification
from confman_tui.results.formatting import one_line
from confman_tui.results.model import DrillEnded, ScenarioResult, ThresholdResult, ThresholdState
from confman_tui.results.reports.model import RunData
from confman_tui.results.tables.sentences import verdict_line
from confman_tui.results.tables.series_table import value_words
from confman_tui.results.thresholds.words import failure_words
from confman_tui.results.verdict import Verdict, verdict_of, word_of

_VERIFICATION = "acknowledged writes are kept"
_PROGRAM = "confman-tui"
_MOST_KEYS = 20
_DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n'


def junit(runs: Sequence[RunData]) -> str:
    """The whole document. Texts have no control characters, which XML 1.0 does not allow."""
    document = JUnitXml(_PROGRAM)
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
    document.update_statistics()
    written: bytes | str = document.tostring()
    text = written.decode() if isinstance(written, bytes) else written
    # the library uses lxml if installed, which already writes the declaration
    return (text if text.startswith("<?xml") else _DECLARATION + text).rstrip("\n") + "\n"


def _suite(run: RunData) -> TestSuite:
    suite = TestSuite(_text(run.id or (run.result.name if run.result is not None else run.kind)))
    if run.label:
        suite.add_property("label", _text(run.label))
    verdict = run.verdict
    suite.add_property("state", str(verdict.state))
    suite.add_property("reason", _text(verdict.why))
    suite.add_property("exit_code", str(verdict.exit_code))
    if run.result is not None:
        outcome = run.result.outcome
        suite.add_property("requests", str(outcome.requests))
        suite.add_property("failures", str(outcome.failures))
        suite.add_property("rps", f"{outcome.rps:.3f}")
        if outcome.p99_us is not None:
            suite.add_property("p99_us", str(outcome.p99_us))
    for name, cases in _parts(run):
        for case in cases:
            case.classname = f"{_PROGRAM}.{_text(name)}"
            suite.add_testcase(case)
    suite.update_statistics()
    return suite


def _parts(run: RunData) -> list[tuple[str, list[TestCase]]]:
    """(name, cases) of each scenario in the run: the steps of a series are several."""
    if run.watched:
        case = TestCase("elections within their thresholds")
        case.result = [Failure(f"{run.verdict}: {run.watched}", run.verdict.why)] * bool(run.verdict.reasons)
        return [(run.kind, [case])]
    if run.drill is not None:
        duration = run.result.duration_s if run.result is not None else 0.0
        thresholds = run.drill.thresholds or (run.result.thresholds if run.result is not None else ())
        cases = [_threshold(one, duration) for one in thresholds]
        return [("drill", [*cases, _rounds(run.drill), _verified(run.drill.verification), *_others(run.verdict)])]
    if run.series is not None:
        kind = run.series.kind
        return [
            (f"{result.name}.{value_words(kind, point.value)}", _cases(result))
            for point in run.series.points
            for result in point.results
        ] or [(kind, [_nothing()])]
    return [(run.result.name, _cases(run.result))] if run.result is not None else [(run.kind, [_nothing()])]


def _rounds(drill: DrillEnded) -> TestCase:
    """The case of a drill's limits: fails if writes were impossible for longer than ``--max-unavailable``, or a node
    did not come back."""
    case = TestCase("every round within its limits")
    broken = [_text(reason.text) for reason in drill.reasons if reason.code == EXIT_UNAVAILABLE]
    if broken:
        case.result = [Failure("; ".join(broken), "unavailable")]
    return case


def _cases(result: ScenarioResult) -> list[TestCase]:
    thresholds = [_threshold(one, result.duration_s) for one in result.thresholds]
    only_reads = result.verification is None and not result.outcome.writes_ok
    judged = thresholds if only_reads and thresholds else [*thresholds, _verified(result.verification)]
    return [*judged, *_others(verdict_of(result))]


_OF_THEIR_OWN = (EXIT_OK, EXIT_LOST, EXIT_UNJUDGED, EXIT_THRESHOLD, EXIT_UNAVAILABLE)
"""Exit codes whose reasons are cases in any run."""


def _others(verdict: Verdict) -> list[TestCase]:
    """A case for each further reason for which the run did not pass."""
    found = []
    for reason in verdict.reasons:
        if reason.code not in _OF_THEIR_OWN:
            case = TestCase(word_of(reason))
            kind = Error if reason.code == EXIT_INTERRUPTED else Failure
            case.result = [kind(_text(reason.text), word_of(reason))]
            found.append(case)
    return found


def _threshold(threshold: ThresholdResult, duration_s: float) -> TestCase:
    case = TestCase(_text(threshold.expression), time=round(duration_s, 3))
    if threshold.failed:
        case.result = [Failure(failure_words(threshold), str(threshold.state))]
    elif threshold.state is not ThresholdState.HELD:
        case.result = [Skipped("the run ended before it could be checked")]
    return case


def _verified(verification: Verification | None) -> TestCase:
    v = verification
    case = TestCase(_VERIFICATION, time=round(v.seconds, 3) if v is not None else 0.0)
    if v is None or not (v.failed or v.judged or v.missed):
        case.result = [Skipped("no writes were verified" if v is None else _text(verdict_line(v)))]
    elif v.failed:
        failure = Failure(_text(verdict_line(v)), "lost" if v.lost else "diverged" if v.diverged else "phantom")
        failure.text = "\n".join(_text(f"{one.breach}: {one.key}") for one in v.broken[:_MOST_KEYS])
        case.result = [failure]
    elif v.missed:
        case.result = [Error(_text("; ".join(part for part in (verdict_line(v), v.note) if part)), "not judged")]
    return case


def _nothing() -> TestCase:
    case = TestCase(_VERIFICATION)
    case.result = [Error("the run was cut off: there is nothing to check", "incomplete")]
    return case


def _text(text: str) -> str:
    return one_line(text, 400)
