"""The findings on failed requests that say nothing about the cluster: throttled, denied, or failed in the plug-in."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from confman_tui.core.errors import EXIT_OK, EXIT_USAGE
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Statement, StatementKind
from confman_tui.load.metrics.failure_rows import texts_of_cause
from confman_tui.load.run_model import Cause, RunOutcome

RATE_LIMIT_CHECK: Final = "rate limit"


class _Check(NamedTuple):
    name: str
    kind: StatementKind
    brief: str
    exit_code: int = EXIT_OK


_CHECKS: Final = {
    Cause.THROTTLED: _Check(RATE_LIMIT_CHECK, StatementKind.THROTTLED, "throttled"),
    Cause.DENIED: _Check("access", StatementKind.DENIED, "denied"),
    Cause.PLUGIN_ERROR: _Check("plug-in", StatementKind.PLUGIN_ERROR, "plug-in error", EXIT_USAGE),
}


def client_findings(outcomes: Sequence[RunOutcome]) -> Iterator[Finding]:
    """Yield a finding for each of these causes that occurred, with its most frequent error."""
    requests = sum(outcome.requests for outcome in outcomes)
    for cause, check in _CHECKS.items():
        if not (count := sum(outcome.failures_by_cause.get(cause, 0) for outcome in outcomes)):
            continue
        texts = sum((Counter(texts_of_cause(cause, outcome)) for outcome in outcomes), Counter[str]())
        statement = Statement.of(
            check.kind, count=count, requests=requests, error=max(texts, key=texts.__getitem__, default=None)
        )
        status = FindingStatus.FAILED if check.exit_code else FindingStatus.WARNING
        yield Finding(
            check.name, status, "", check.exit_code, check.brief, {cause.value: count}, statements=(statement,)
        )
