"""Collects the findings (the outcome of each check) of a scenario, drill or series. Durability, read and downtime
findings are computed from the saved counts, so that old runs have them too and repeats add up. Only their evidence
and examples are taken from the saved findings. Also builds the finding on a locustfile."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from enum import StrEnum, auto

from confman_tui.checks.client_stall import longest_stall, stall_finding
from confman_tui.checks.downtime import CHECK as DOWNTIME
from confman_tui.checks.downtime import downtime_finding
from confman_tui.checks.durability.finding import durability_finding
from confman_tui.checks.failed_requests import FailedRequests
from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.checks.reads.finding import reads_finding
from confman_tui.core.errors import EXIT_NO_SUCCESS, EXIT_NOT_LINEARIZABLE, Reason
from confman_tui.core.text.numbers import counted
from confman_tui.history.finding import Evidence, Finding, FindingStatus, worst_of_each
from confman_tui.history.statement import Statement
from confman_tui.history.write_verdict import Verification
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.results.client_findings import client_findings
from confman_tui.results.disruptions import Outage, cause_in_place_of_advice, parts_of_all
from confman_tui.results.model import DrillResult, ScenarioResult
from confman_tui.results.statistics.drill_rounds import downtimes
from confman_tui.results.statistics.repeats import merge_reads_verdicts, merge_verifications
from confman_tui.results.tree import AnyResult as AnyResult
from confman_tui.results.tree import runs_in

_DOWNTIME_WITH_A_LEADER = "downtime with a leader"
LOCUSTFILE_CHECK = "locustfile"
UNVERIFIED_WRITES_NOTE = "only probe and canary writes: the locustfile's own writes are not verified"


def findings_of(*results: AnyResult) -> tuple[Finding, ...]:
    """Return one combined finding per check. Each is at least as severe as that check's finding in any one result."""
    runs = [run for result in results for run in _runs_and_drills(result)]
    recorded = [finding for run in runs for finding in _recorded_findings(run) if finding.check]
    stored = {finding.check: finding for finding in worst_of_each(recorded)}
    derived = worst_of_each(finding for some in (*([run] for run in runs), runs) for finding in _derive_findings(some))
    with_evidence = [replace(finding, evidence=stored.pop(finding.check, finding).evidence) for finding in derived]
    return (*(_with_examples_of(finding, recorded) for finding in with_evidence), *stored.values())


def _with_examples_of(derived: Finding, recorded: Sequence[Finding]) -> Finding:
    """Prefer the latest run's examples, as for the evidence."""
    alike = (finding for finding in reversed(recorded) if finding.check == derived.check)
    examples = [example for finding in alike for example in finding.examples]
    return derived.with_examples(examples) if examples else derived


def first_non_linearizable_reads(*results: AnyResult) -> ReadsVerdict | None:
    """Return the read check's result for the first run whose reads were not linearizable; None if there is none."""
    verdicts = (run.reads_verdict for result in results for run in measured_runs(result))
    return next((verdict for verdict in verdicts if verdict is not None and verdict.unexplained), None)


def measured_runs(result: AnyResult) -> list[ScenarioResult | DrillResult]:
    """Return what holds the result's counts: its runs, or a drill as it was saved."""
    return [result.measured] if isinstance(result, DrillResult) else [*runs_in(result)]


def _runs_and_drills(result: AnyResult) -> Sequence[ScenarioResult | DrillResult]:
    return [result] if isinstance(result, DrillResult) else runs_in(result)


def _recorded_findings(run: ScenarioResult | DrillResult) -> tuple[Finding, ...]:
    if isinstance(run, ScenarioResult) or run.is_saved_verdict:
        return run.findings
    return run.own_findings if run.load is None else (*run.own_findings, *run.load.findings)


def _derive_findings(runs: Sequence[ScenarioResult | DrillResult]) -> Iterator[Finding]:
    measured = [counts for run in runs for counts in measured_runs(run)]
    if (verification := merge_verifications(run.verification for run in measured)) is not None:
        yield durability_finding(verification)
    if (reads := merge_reads_verdicts(run.reads_verdict for run in measured)) is not None:
        yield reads_finding(reads, strict=any(map(_fails_on_read_violations, measured)))
    yield from client_findings([run.outcome for run in measured if isinstance(run, ScenarioResult)])
    scenarios = [run for run in runs if isinstance(run, ScenarioResult)]
    yield from _scenario_downtime_findings(scenarios, verification)
    yield from _drill_downtime_findings([run for run in runs if isinstance(run, DrillResult)])
    if stall := longest_stall(run.stall for run in runs):
        yield stall_finding(stall)


def _scenario_downtime_findings(runs: Sequence[ScenarioResult], verification: Verification | None) -> Iterator[Finding]:
    if any(run.outages or (run.watch and run.has_measured_downtime) for run in runs):
        outages = [outage for run in runs for outage in run.outages]
        if outages or not any(run.unobserved_writes_s for run in runs):
            yield _outages_finding(outages, verification)


def _outages_finding(outages: Sequence[Outage], verification: Verification | None) -> Finding:
    reasons = [outage.reason for outage in outages]
    lengths_s = [outage.seconds for outage in outages]
    return downtime_finding(lengths_s, reasons, verification, parts_of_all(outages), cause_in_place_of_advice(outages))


def _had_leader(outage: Outage) -> bool:
    return any(reason is not None and reason.had_leader for reason in (outage.reason, outage.main_reason))


def _drill_downtime_findings(drills: Sequence[DrillResult]) -> Iterator[Finding]:
    for drill in drills:
        # with --max-unavailable, the drill has a finding of its own
        if (gaps := downtimes(drill.rounds)) and all(found.check != DOWNTIME for found in _recorded_findings(drill)):
            yield downtime_finding([gap for gap in gaps if gap])
        if isinstance(load := drill.measured, ScenarioResult):
            # the rounds show only the length of downtime that no election explains
            led = [outage for outage in load.outages if _had_leader(outage)]
            if led:
                yield replace(_outages_finding(led, load.verification), check=_DOWNTIME_WITH_A_LEADER)


def _fails_on_read_violations(run: ScenarioResult | DrillResult) -> bool:
    if isinstance(run, DrillResult):
        return any(reason.code == EXIT_NOT_LINEARIZABLE for reason in run.reasons)
    return run.strict_reads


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
    problem: str
    """In a few words; empty if there is none."""
    detail: str
    is_complete: bool
    cause: LocustfileProblem | None = None
    """None without a problem, and in runs that 0.7.0 saved."""

    @property
    def word(self) -> Reason:
        return Reason(self.problem)


def locustfile_finding(
    outcome: RunOutcome, failures: Sequence[FailedRequests] = (), *, excused: bool = False
) -> Finding:
    """Return the finding on the locustfile, which follows Locust's exit code. ``failures`` are the failed requests that
    nothing excuses; ``excused`` says that there were others only, or that a threshold decides about them."""
    count = sum(error.count for error in outcome.task_errors)
    metrics: dict[str, int | float | str | None] = {"exceptions": count}
    notes = [
        line
        for error in outcome.task_errors
        for line in (f"{error.count:,} × {error.message}", *(f"at {frame}" for frame in error.frames))
    ]
    cause, problem, detail = _locustfile_problem(outcome, failures, excused=excused)
    brief = problem
    if outcome.reset_ignored and problem:
        detail = "; ".join(filter(None, (detail, f"{_RESET_IGNORED}: {_RESET_ADVICE}")))
    elif outcome.reset_ignored:
        cause = LocustfileProblem.STATS_RESET
        brief = _RESET_IGNORED
        detail = _RESET_ADVICE
    statement = LocustfileRan(problem=brief, detail=detail, is_complete=not outcome.invalid, cause=cause)
    finding = Finding.of_check(LOCUSTFILE_CHECK, FindingStatus.PASSED, statement, metrics=metrics)
    if brief:
        failed = replace(
            finding, status=FindingStatus.FAILED, exit_code=EXIT_NO_SUCCESS, evidence=Evidence(tuple(notes))
        )
        return failed.as_warning() if outcome.errors_accepted or not problem else failed
    return replace(finding, status=FindingStatus.WARNING, metrics={}) if outcome.invalid else finding


def _locustfile_problem(
    outcome: RunOutcome, failures: Sequence[FailedRequests], *, excused: bool
) -> tuple[LocustfileProblem | None, str, str]:
    """Return (the problem, a few words on it, its detail); None and empty texts without a problem."""
    if count := sum(error.count for error in outcome.task_errors):
        brief = f"{counted(count, 'exception')} in the locustfile"
        return LocustfileProblem.EXCEPTION, brief, outcome.task_errors[0].message
    if outcome.locustfile_exit_code:
        return LocustfileProblem.OWN_EXIT_CODE, f"the locustfile set exit code {outcome.locustfile_exit_code}", ""
    if outcome.locust_exit_code and (count := sum(one.count for one in failures)):
        texts = sum((Counter(one.error_texts) for one in failures), Counter[str]())
        brief = f"{counted(count, 'failed request')} in the locustfile"
        error = max(texts, key=texts.__getitem__, default="no reason given")
        return LocustfileProblem.FAILED_REQUESTS, brief, f"{error} (outside any fault or election)"
    if outcome.locust_exit_code and not excused:
        return LocustfileProblem.LOCUST_EXIT_CODE, f"Locust ended with exit code {outcome.locust_exit_code}", ""
    return None, "", ""
