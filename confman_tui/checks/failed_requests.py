"""Counts the failed requests that have no excuse (`confman_tui.results.timeline.excused_failures`). No I/O.

Any such failure is a warning. The run fails if they are over a tenth of one operation's requests, and at least five.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any, Literal

from confman_tui.clients.failure_causes import LOCAL_CAUSES, NOT_THE_CLUSTERS_CAUSES, Cause, shown_error_text
from confman_tui.clients.failure_log import FailedRequests
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_NO_SUCCESS, Reason
from confman_tui.core.periods import Period, overlaps
from confman_tui.core.text.numbers import counted, in_brackets, name_list
from confman_tui.findings.advice import RENEW_CREDENTIALS, Advice, AdviceContext
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.settings.workload import READ_KINDS, WRITE_KINDS, OperationKind

CHECK = "failed requests"
MAX_FAILED_SHARE = 0.1
MIN_FAILURES = 5
"""Fewer never fail a run, so that one hiccup does not decide a very short one."""
_UNCOUNTED_CAUSES = LOCAL_CAUSES | {Cause.THROTTLED, Cause.PLUGIN_ERROR}
"""These are limits of this machine or of this client, or a bug in its plug-in."""

_Group = Literal["reads", "writes", "requests"]


class UnexplainedFailures(Statement, frozen=True):
    kind = "failed_requests"
    word = Reason.REQUESTS_FAILED
    usual_advice = Advice(Reason.REQUESTS_FAILED, "read the nodes' logs")
    count: int
    requests: int
    error: str | None
    """The most frequent of the ``errors`` different texts."""
    errors: int
    sent_to: str = ""
    """The base URLs of the nodes that they were sent to, with spaces between them; empty if any is unknown."""
    was_disturbed: bool = False
    """Whether a fault or an election went on meanwhile, which does not excuse them."""

    def as_consequence(self) -> str:
        return f"{counted(self.count, 'request')} to it failed"

    def sentence(self, names: NodeNames) -> str:
        return _unexplained_failures(self, "requests", names)


class TooManyFailures(UnexplainedFailures, frozen=True, kw_only=True):
    """``count`` of the run's ``requests`` of one ``group`` failed."""

    kind = "too_many_failures"
    word = Reason.TOO_MANY_FAILURES
    usual_advice = Advice(
        Reason.TOO_MANY_FAILURES, "read the nodes' logs, or allow more with --threshold 'failures.rate<50%'"
    )
    if_denied = usual_advice.for_cause(RENEW_CREDENTIALS)

    group: _Group
    operations: str = ""
    """The operations that failed too often, with spaces between them; empty if all in the ``group`` did."""
    were_denied: bool = False
    """Whether most of these failures were denials."""

    def sentence(self, names: NodeNames) -> str:
        noun = f"{name_list(self.operations.split())} requests" if self.operations else self.group
        return _unexplained_failures(self, noun, names)

    def advice_on(self, context: AdviceContext) -> Advice:
        return self.if_denied if self.were_denied else self.usual_advice


def _unexplained_failures(found: UnexplainedFailures, noun: str, names: NodeNames) -> str:
    error = names.in_quoted_text(shown_error_text(found.error or ""))
    example = in_brackets(f"most often {error}" if found.errors > 1 else error)
    when = "beyond what a fault or election excuses" if found.was_disturbed else "outside any fault or election"
    return f"{found.count:,} of {found.requests:,} {noun} failed {when}{example}"


def failed_requests_finding(
    unexcused: Sequence[FailedRequests],
    sent: Mapping[OperationKind, int],
    decisive: Collection[OperationKind],
    disturbances: Sequence[Period] = (),
) -> Finding | None:
    """Return a failure or a warning with the most frequent error, or None. ``sent`` counts the run's requests, and
    ``decisive`` are the operations whose failures can fail it. ``disturbances`` are the times of faults and elections.

    Denials can fail the run, but get no warning here. They have their own, as throttling and a plug-in's errors do.
    """
    counting = [failed for failed in unexcused if failed.kind in decisive and failed.cause not in _UNCOUNTED_CAUSES]
    failed_by_kind = Counter[OperationKind]()
    for failed in counting:
        failed_by_kind[failed.kind] += failed.count
    over_limit = {
        kind
        for kind, count in failed_by_kind.items()
        if count >= MIN_FAILURES and count > MAX_FAILED_SHARE * sent[kind]
    }
    if over_limit:
        too_many = _too_many([failed for failed in counting if failed.kind in over_limit], sent, disturbances)
        metrics = {"unexplained": count_of(failed for failed in unexcused if failed.cause not in _UNCOUNTED_CAUSES)}
        return Finding.of_check(CHECK, FindingStatus.FAILED, too_many, exit_code=EXIT_NO_SUCCESS, metrics=metrics)

    failures = [failed for failed in unexcused if failed.cause not in NOT_THE_CLUSTERS_CAUSES]
    if not failures:
        return None
    warning = UnexplainedFailures(requests=sum(sent.values()), **_described(failures, disturbances))
    return Finding.of_check(CHECK, FindingStatus.WARNING, warning, metrics={"unexplained": warning.count})


def count_of(failures: Iterable[FailedRequests]) -> int:
    return sum(failed.count for failed in failures)


def error_texts_of(failures: Iterable[FailedRequests]) -> list[str]:
    """Return the different error texts, the most frequent first."""
    counts = Counter[str]()
    for failed in failures:
        counts[failed.text] += failed.count
    return [text for text, _ in counts.most_common()]


def _described(failures: Sequence[FailedRequests], disturbances: Sequence[Period]) -> dict[str, Any]:
    """Return the fields of `UnexplainedFailures` that describe the failures."""
    texts = error_texts_of(failures)
    nodes = {failed.node for failed in failures}
    return {
        "count": count_of(failures),
        "error": texts[0],
        "errors": len(texts),
        "sent_to": " ".join(sorted(nodes)) if all(nodes) else "",
        "was_disturbed": any(overlaps(disturbances, failed.since, failed.until) for failed in failures),
        "began_at": min(failed.since for failed in failures),
        "ended_at": max(failed.until for failed in failures),
    }


def _too_many(
    failures: Sequence[FailedRequests], sent: Mapping[OperationKind, int], disturbances: Sequence[Period]
) -> TooManyFailures:
    kinds = {failed.kind for failed in failures}
    group: _Group = "requests"
    in_group = set(sent)
    if kinds.issubset(READ_KINDS):
        group = "reads"
        in_group.intersection_update(READ_KINDS)
    elif kinds.issubset(WRITE_KINDS):
        group = "writes"
        in_group.intersection_update(WRITE_KINDS)
    denied = count_of(failed for failed in failures if failed.cause is Cause.DENIED)
    return TooManyFailures(
        requests=sum(sent[kind] for kind in kinds),
        group=group,
        operations="" if kinds == in_group else " ".join(sorted(kinds)),
        were_denied=2 * denied > count_of(failures),
        **_described(failures, disturbances),
    )
