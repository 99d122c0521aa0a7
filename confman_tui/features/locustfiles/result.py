"""The finding on a locustfile: whether Locust would call its run a success."""

from collections.abc import Sequence
from dataclasses import replace
from enum import StrEnum, auto

from confman_tui.checks.failed_requests import count_of, error_texts_of
from confman_tui.clients.failure_log import FailedRequests
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_NO_SUCCESS, Reason
from confman_tui.core.text.numbers import counted
from confman_tui.findings.advice import Advice, AdviceContext
from confman_tui.findings.finding import Evidence, Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.results.model import LOCUSTFILE_CHECK
from confman_tui.results.reasons.of_runs import FileEndedRun

_RESET_IGNORED = "stats reset ignored"


_RESET_ADVICE = "the results keep the requests before the locustfile reset Locust's statistics; use --warmup"


class LocustfileProblem(StrEnum):
    EXCEPTION = auto()
    OWN_EXIT_CODE = auto()
    FAILED_REQUESTS = auto()
    LOCUST_EXIT_CODE = auto()
    STATS_RESET = auto()


class LocustfileRan(Statement, frozen=True):
    kind = "locustfile"
    usual_advice = Advice("locustfile", "try the file with `locust -f` alone")
    if_exception = usual_advice.for_cause("fix the line that raised the exception, or catch it there")
    if_own_exit_code = usual_advice.for_cause("see why the locustfile sets process_exit_code")
    if_failed_requests = usual_advice.for_cause("look up why they failed, or allow some with a threshold on failures")
    if_stats_reset = Advice("stats reset ignored", "leave the first seconds out with --warmup")

    problem: str
    """In a few words; empty if there is none."""
    detail: str
    is_complete: bool
    cause: LocustfileProblem | None = None
    """None without a problem, or if not recorded."""

    @property
    def word(self) -> Reason:
        return Reason(self.problem)

    def sentence(self, names: NodeNames) -> str:
        if self.problem:
            return f"{self.problem}: {self.detail}" if self.detail else self.problem
        if self.is_complete:
            return "no exceptions; the file's own writes are not verified"
        return "a worker did not report to the end; the file's writes are not verified"

    def advice_on(self, context: AdviceContext) -> Advice:
        match self.cause:
            case LocustfileProblem.EXCEPTION:
                return self.if_exception
            case LocustfileProblem.OWN_EXIT_CODE:
                return self.if_own_exit_code
            case LocustfileProblem.FAILED_REQUESTS:
                return self.if_failed_requests
            case LocustfileProblem.STATS_RESET:
                return context.on_warmup(self.if_stats_reset, otherwise="leave the reset out of the file")
        return self.usual_advice


def locustfile_finding(
    outcome: RunOutcome, failures: Sequence[FailedRequests] = (), *, excused: bool = False
) -> Finding:
    """Return the finding on the locustfile, which follows Locust's exit code.

    ``failures`` are the requests that failed without an excuse. ``excused`` means that Locust's exit code is no problem
    by itself: all failed requests have an excuse, or a threshold decides about them.
    """
    cause, problem, detail = _locustfile_problem(outcome, failures, excused=excused)
    is_only_warning = outcome.errors_accepted or not problem
    if outcome.reset_ignored and problem:
        reset = f"{_RESET_IGNORED}: {_RESET_ADVICE}"
        detail = f"{detail}; {reset}" if detail else reset
    elif outcome.reset_ignored:
        cause = LocustfileProblem.STATS_RESET
        problem = _RESET_IGNORED
        detail = _RESET_ADVICE

    statement = LocustfileRan(problem=problem, detail=detail, is_complete=not outcome.invalid, cause=cause)
    metrics: dict[str, int | float | str | None] = {"exceptions": sum(error.count for error in outcome.task_errors)}
    statements: list[Statement] = [statement]
    if outcome.last_output is not None:
        ended = FileEndedRun(" / ".join(outcome.last_output))
        if not problem:
            return Finding.of_check(LOCUSTFILE_CHECK, FindingStatus.WARNING, ended, metrics=metrics)
        statements.append(ended)
    passed = Finding.of_check(LOCUSTFILE_CHECK, FindingStatus.PASSED, *statements, metrics=metrics)
    if problem:
        evidence = _exceptions_evidence(outcome)
        failed = replace(passed, status=FindingStatus.FAILED, exit_code=EXIT_NO_SUCCESS, evidence=evidence)
        return failed.as_warning() if is_only_warning else failed
    if outcome.invalid:
        return replace(passed, status=FindingStatus.WARNING, metrics={})
    return passed


def _exceptions_evidence(outcome: RunOutcome) -> Evidence:
    notes = []
    for error in outcome.task_errors:
        notes.append(f"{error.count:,} × {error.message}")
        notes += [f"at {frame}" for frame in error.frames]
    return Evidence(tuple(notes))


def _locustfile_problem(
    outcome: RunOutcome, failures: Sequence[FailedRequests], *, excused: bool
) -> tuple[LocustfileProblem | None, str, str]:
    """Return (the problem, a few words on it, its detail); None and empty texts without a problem."""
    exceptions = sum(error.count for error in outcome.task_errors)
    if exceptions:
        brief = f"{counted(exceptions, 'exception')} in the locustfile"
        return LocustfileProblem.EXCEPTION, brief, outcome.task_errors[0].message
    if outcome.locustfile_exit_code:
        return LocustfileProblem.OWN_EXIT_CODE, f"the locustfile set exit code {outcome.locustfile_exit_code}", ""
    failed_requests = count_of(failures)
    if outcome.locust_exit_code and failed_requests:
        brief = f"{counted(failed_requests, 'failed request')} in the locustfile"
        detail = f"{error_texts_of(failures)[0]} (no fault or election explains it)"
        return LocustfileProblem.FAILED_REQUESTS, brief, detail
    if outcome.locust_exit_code and not excused:
        return LocustfileProblem.LOCUST_EXIT_CODE, f"Locust ended with exit code {outcome.locust_exit_code}", ""
    return None, "", ""
