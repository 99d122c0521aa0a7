"""Counts the requests that failed outside any fault or election. No I/O."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from math import inf

import msgspec

from confman_tui.core.errors import Reason
from confman_tui.elections.election import Election
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Statement

CHECK = "failed requests"
AFTERMATH_S = 1.0
"""Requests may still fail for this long after a recovery or an election, on connections from before."""
Period = tuple[float, float]
"""(start, end) in seconds since the epoch; the end is infinite while the period lasts."""


class FailedRequests(msgspec.Struct, frozen=True):
    """Requests that failed, were all sent at ``since`` or later, and had all ended by ``until``."""

    since: float
    until: float
    count: int
    error_texts: Mapping[str, int] = msgspec.field(default_factory=dict)


class UnexplainedFailures(Statement, frozen=True):
    kind = "failed_requests"
    word = Reason.REQUESTS_FAILED
    count: int
    requests: int
    error: str | None
    """The most frequent of the ``errors`` different texts."""
    errors: int


def election_periods(elections: Sequence[Election], last_begun_at: float | None = None) -> list[Period]:
    """Return the period of each finished election, and of the one that began at ``last_begun_at`` if it is still
    open. A leader that only stalled and then went on explains no failure."""
    periods = [(election.origin, _end_of(election)) for election in elections if not election.stalled]
    if last_begun_at is not None and all(_end_of(election) < last_begun_at for election in elections):
        periods.append((last_begun_at, inf))
    return periods


def _end_of(election: Election) -> float:
    steps = (election.serving_s, election.agree_s, election.first_write_s)
    return election.origin + max((step for step in steps if step is not None), default=inf)


def unexplained_failures(failures: Iterable[FailedRequests], disturbances: Iterable[Period]) -> list[FailedRequests]:
    """Return the failures that overlap none of the ``disturbances``, which are the periods of faults and elections."""
    periods = tuple(disturbances)
    return [
        failed
        for failed in failures
        if not any(start <= failed.until and failed.since <= end + AFTERMATH_S for start, end in periods)
    ]


def failed_requests_finding(unexplained: Iterable[FailedRequests], requests: int) -> Finding | None:
    """Return a warning with the most frequent error; None if no failure is unexplained."""
    count = 0
    texts = Counter[str]()
    for failed in unexplained:
        count += failed.count
        texts.update(failed.error_texts)
    if not count:
        return None
    error = max(texts, key=texts.__getitem__, default=None)
    statement = UnexplainedFailures(count=count, requests=requests, error=error, errors=len(texts))
    return Finding.of_check(CHECK, FindingStatus.WARNING, statement, metrics={"unexplained": count})
