"""The findings on failed requests that say nothing about the cluster: throttled, denied, or failed in the plug-in."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from confman_tui.core.errors import EXIT_OK, EXIT_USAGE
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.load.metrics.failure_rows import texts_of_cause
from confman_tui.load.run_model import CAUSE_TEXT, Cause, RunOutcome

RATE_LIMIT_CHECK: Final = "rate limit"


class _Wording(NamedTuple):
    check: str
    what_happened: str
    brief: str
    exit_code: int = EXIT_OK


_WORDINGS: Final = {
    Cause.THROTTLED: _Wording(
        RATE_LIMIT_CHECK, "were throttled, so the run measured the rate limit, not the cluster", "throttled"
    ),
    Cause.DENIED: _Wording("access", "were denied: check the credentials, their expiry and permissions", "denied"),
    Cause.PLUGIN_ERROR: _Wording("plug-in", "failed in the plug-in", "plug-in error", EXIT_USAGE),
}


def client_findings(outcomes: Sequence[RunOutcome]) -> Iterator[Finding]:
    """Yield a finding for each of these causes that occurred, with its most frequent error."""
    requests = sum(outcome.requests for outcome in outcomes)
    for cause, (check, what_happened, brief, exit_code) in _WORDINGS.items():
        if not (count := sum(outcome.failures_by_cause.get(cause, 0) for outcome in outcomes)):
            continue
        texts = sum((Counter(texts_of_cause(cause, outcome.error_texts)) for outcome in outcomes), Counter[str]())
        example = "".join(f" ({text.removeprefix(f'{CAUSE_TEXT[cause]}: ')})" for text, _ in texts.most_common(1))
        status = FindingStatus.FAILED if exit_code else FindingStatus.WARNING
        summary = f"{count:,} of {requests:,} requests {what_happened}{example}"
        yield Finding(check, status, summary, exit_code, brief, {cause.value: count})
