"""The findings that a run has by itself: those of its checks, and those that follow from what it measured,
such as a failed threshold.

Each `Finding` has the exit code that it leads to. One that is built here with ``EXIT_OK`` is a warning.
"""

from collections.abc import Iterator, Sequence

from confman_tui.core.errors import (
    EXIT_GENERATOR_BOUND,
    EXIT_INCONCLUSIVE,
    EXIT_INTERRUPTED,
    EXIT_NO_SUCCESS,
    EXIT_OK,
    EXIT_SAVE_FAILED,
    EXIT_THRESHOLD,
    EXIT_WORKER_FAILED,
    Reason,
)
from confman_tui.findings.finding import Finding
from confman_tui.findings.statement import Statement
from confman_tui.results.findings import findings_of
from confman_tui.results.model import Repetition, ScenarioResult, ThresholdOutcome, ThresholdState
from confman_tui.results.reasons.of_requests import (
    CountNotReached,
    FewerRequestsThanUsers,
    NeverSent,
    NoSuccess,
    RequestsHung,
)
from confman_tui.results.reasons.of_runs import (
    GeneratorWasLimit,
    NothingMeasured,
    NotSteady,
    ResultsInvalid,
    RunInterrupted,
    StoppedEarly,
    ThresholdNotMet,
)
from confman_tui.results.statistics.repeats import repetitions_of

INTERRUPTION = Finding.of_statement(EXIT_INTERRUPTED, RunInterrupted())


def unsaved_file_finding(error_message: str) -> Finding:
    return Finding.of_reason(EXIT_SAVE_FAILED, Reason.FILES_NOT_WRITTEN, error_message)


def troubles_of(run: ScenarioResult) -> list[Finding]:
    """Return the run's failures that have nothing to do with its metrics: an interruption, or a file not saved."""
    troubles = [finding for repeat in run.parts or [run] for finding in repeat.findings if not finding.check]
    without_duplicates = {trouble.identity: trouble for trouble in troubles}
    return list(without_duplicates.values())


def run_findings(run: ScenarioResult) -> Iterator[Finding]:
    """Yield all findings of a run. For a result that combines several repeats, they are about the totals. No verdict
    relies on those, since each repeat is checked by itself."""
    outcome = run.outcome
    repeats = repetitions_of(run)
    # a repeat is unmeasured if it was stopped before its first measured request, as in its warm-up
    unmeasured = 0
    if not run.aborted:
        unmeasured = sum(repeat.stopped_early and not repeat.requests for repeat in repeats)

    troubles = troubles_of(run)
    yield from troubles
    yield from findings_of(run)
    if outcome.invalid:
        yield Finding.of_statement(EXIT_WORKER_FAILED, ResultsInvalid(why=outcome.invalid))
    yield from _missing_success_findings(run, repeats, unmeasured)
    yield from _threshold_findings(run, has_unmeasured_run=unmeasured > 0)
    yield from _generator_findings(run)
    is_stop_explained = run.aborted or troubles or unmeasured == len(repeats)
    if outcome.stopped_early and not is_stop_explained:
        yield Finding.of_statement(EXIT_OK, StoppedEarly(seconds=run.duration_s))
    yield from _count_findings(run)
    yield from _uncounted_request_findings(run)
    if run.trend is not None:
        yield Finding.of_statement(EXIT_OK, NotSteady(run.trend))


def _missing_success_findings(run: ScenarioResult, repeats: Sequence[Repetition], unmeasured: int) -> Iterator[Finding]:
    """Report repeats without a successful request: the ``unmeasured`` ones, and those that ran but had none."""
    threshold_lacks_data = any(threshold.state is ThresholdState.UNKNOWN for threshold in run.thresholds)
    if unmeasured == len(repeats) or (unmeasured and threshold_lacks_data):
        stop = Reason.STOPPED_IN_WARMUP if run.warmup_s else Reason.STOPPED_EARLY
        yield Finding.of_statement(EXIT_INCONCLUSIVE, NothingMeasured(stop=stop))

    without_success = sum(repeat.requests == repeat.failures for repeat in repeats)
    ran_without_success = without_success - unmeasured
    if ran_without_success:
        code = EXIT_INCONCLUSIVE if run.was_load_unobserved else EXIT_NO_SUCCESS
        yield Finding.of_statement(code, NoSuccess(runs=ran_without_success, of=len(repeats)))


def _generator_findings(run: ScenarioResult) -> Iterator[Finding]:
    """Warn if this machine, and not the cluster, limited the run. With ``--strict`` that is a failure."""
    bound = run.generator_bound
    if bound is None:
        return
    statement = GeneratorWasLimit(
        why=bound.reason, seconds=bound.seconds, advice=bound.advice, bottleneck=bound.bottleneck
    )
    code = EXIT_GENERATOR_BOUND if run.strict else EXIT_OK
    yield Finding.of_statement(code, statement).with_bottleneck(bound.bottleneck)


def _threshold_findings(run: ScenarioResult, *, has_unmeasured_run: bool) -> Iterator[Finding]:
    for threshold in run.thresholds:
        if has_unmeasured_run and threshold.state is ThresholdState.UNKNOWN:
            continue  # the finding that nothing was measured explains it
        if threshold.failed or threshold.is_in_doubt:
            yield threshold_finding(threshold)


def _count_findings(run: ScenarioResult) -> Iterator[Finding]:
    """Warn if the duration ended a run before its count; a stop and a lost worker have findings of their own. Warn too
    if the count left users without a request, unless there was a rate, whose users are only a reserve."""
    if run.count is None:
        return
    outcome = run.outcome
    if outcome.requests < run.count and not (outcome.stopped_early or outcome.invalid):
        yield Finding.of_statement(EXIT_OK, CountNotReached(sent=outcome.requests, count=run.count))
    if run.rate is None and run.count < run.users:
        yield Finding.of_statement(EXIT_OK, FewerRequestsThanUsers(count=run.count, users=run.users))


def _uncounted_request_findings(run: ScenarioResult) -> Iterator[Finding]:
    """Warn of the requests that are in no metric, because they were never sent or never ended.

    A run without a measured window gets no such warning: its last few requests were often not sent, however fast the
    cluster was.
    """
    outcomes = [part.outcome for part in run.parts or [run] if part.outcome.window_s is not None]
    never_sent = sum(outcome.not_started for outcome in outcomes)
    if never_sent:
        due = sum(outcome.requests + outcome.not_started for outcome in outcomes if outcome.not_started)
        yield Finding.of_statement(EXIT_OK, NeverSent(count=never_sent, due=due))
    hung = sum(outcome.hung_requests for outcome in outcomes)
    if hung:
        yield Finding.of_statement(EXIT_OK, RequestsHung(count=hung))


def threshold_finding(threshold: ThresholdOutcome) -> Finding:
    """Return the reason for a threshold that failed, or the warning for one that passed but is in doubt."""
    if threshold.state == ThresholdState.PASSED:
        code = EXIT_OK
    elif threshold.state == ThresholdState.INCONCLUSIVE:
        code = EXIT_INCONCLUSIVE
    else:
        code = EXIT_THRESHOLD
    return Finding.of_statement(code, threshold_statement(threshold))


def threshold_statement(threshold: ThresholdOutcome) -> Statement:
    return ThresholdNotMet(threshold, subject=threshold.expression)
