"""The findings on failed requests that say nothing about the cluster: throttled, denied, or failed in the plug-in."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from confman_tui.core.errors import EXIT_OK, EXIT_USAGE, Reason
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Statement
from confman_tui.measurement.failure_causes import Cause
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


class RequestsDenied(RefusedRequests, frozen=True):
    kind = "denied"


class RequestsFailedInPlugin(RefusedRequests, frozen=True):
    kind = "plugin_error"
    word = Reason("plug-in error")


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
