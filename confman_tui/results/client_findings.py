"""The findings on failed requests that say nothing about the cluster: throttled, denied, or failed in the plug-in."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from confman_tui.clients.failure_causes import CAUSE_TEXT, Cause
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_OK, EXIT_USAGE, Reason
from confman_tui.core.text.numbers import in_brackets
from confman_tui.findings.advice import RENEW_CREDENTIALS, Advice, AdviceContext
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.measurement.failure_rows import texts_of_cause
from confman_tui.measurement.outcome import RunOutcome

RATE_LIMIT_CHECK: Final = "rate limit"


class RefusedRequests(Statement, frozen=True):
    count: int
    requests: int
    error: str | None
    """The most frequent error."""


class RequestsThrottled(RefusedRequests, frozen=True):
    kind = "throttled"
    usual_advice = Advice(Reason.THROTTLED, "raise the rate limit for this client")
    if_in_open_loop = usual_advice.for_cause("raise the rate limit, or lower --rate")

    def sentence(self, names: NodeNames) -> str:
        what_happened = "were throttled, so the run measured the rate limit, not the cluster"
        return _refused_requests(self, Cause.THROTTLED, what_happened, names)

    def advice_on(self, context: AdviceContext) -> Advice:
        return self.if_in_open_loop if context.was_rate_given else self.usual_advice


class RequestsDenied(RefusedRequests, frozen=True):
    kind = "denied"
    usual_advice = Advice("denied", RENEW_CREDENTIALS)

    def sentence(self, names: NodeNames) -> str:
        what_happened = "were denied: check the credentials, their expiry and permissions"
        return _refused_requests(self, Cause.DENIED, what_happened, names)


class RequestsFailedInPlugin(RefusedRequests, frozen=True):
    kind = "plugin_error"
    word = Reason("plug-in error")
    usual_advice = Advice("plug-in error", "fix the method that it names")

    def sentence(self, names: NodeNames) -> str:
        return _refused_requests(self, Cause.PLUGIN_ERROR, "failed in the plug-in", names)


def _refused_requests(found: RefusedRequests, cause: Cause, what_happened: str, names: NodeNames) -> str:
    example = names.in_quoted_text(found.error or "").removeprefix(f"{CAUSE_TEXT[cause]}: ")
    return f"{found.count:,} of {found.requests:,} requests {what_happened}{in_brackets(example)}"


class _Check(NamedTuple):
    name: str
    statement_class: type[RefusedRequests]
    exit_code: int = EXIT_OK


_CHECKS: Final = {
    Cause.THROTTLED: _Check(RATE_LIMIT_CHECK, RequestsThrottled),
    Cause.DENIED: _Check("access", RequestsDenied),
    Cause.PLUGIN_ERROR: _Check("plug-in", RequestsFailedInPlugin, EXIT_USAGE),
}


def client_findings(outcomes: Sequence[RunOutcome]) -> Iterator[Finding]:
    """Yield a finding for each of these causes that occurred, with its most frequent error."""
    requests = sum(outcome.requests for outcome in outcomes)
    for cause, check in _CHECKS.items():
        if not (count := sum(outcome.failures_by_cause.get(cause, 0) for outcome in outcomes)):
            continue
        texts = sum((Counter(texts_of_cause(cause, outcome)) for outcome in outcomes), Counter[str]())
        statement = check.statement_class(count, requests, error=max(texts, key=texts.__getitem__, default=None))
        status = FindingStatus.FAILED if check.exit_code else FindingStatus.WARNING
        yield Finding.of_check(check.name, status, statement, exit_code=check.exit_code, metrics={cause.value: count})
