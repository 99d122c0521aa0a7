"""Counts the requests that failed outside any fault or election. No I/O.

Any such failure is a warning. The run fails if they are over a tenth of its reads or of its writes, and at least five.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from math import inf
from typing import Any, Literal, NamedTuple

import msgspec

from confman_tui.clients.failure_causes import shown_error_text
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_NO_SUCCESS, Reason
from confman_tui.core.text.numbers import counted, in_brackets
from confman_tui.elections.election import Election
from confman_tui.findings.advice import Advice
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.settings.workload import READ_KINDS, WRITE_KINDS, OperationKind

CHECK = "failed requests"
AFTERMATH_S = 1.0
"""Requests may still fail for this long after a recovery or an election, on connections from before."""
MAX_FAILED_SHARE = 0.1
MIN_FAILURES = 5
"""Fewer never fail a run, so that one hiccup does not decide a very short one."""
Period = tuple[float, float]
"""(start, end) in seconds since the epoch; the end is infinite while the period lasts."""


class FailedRequests(msgspec.Struct, frozen=True):
    """Requests that failed, were all sent at ``since`` or later, and had all ended by ``until``."""

    since: float
    until: float
    count: int
    error_texts: Mapping[str, int] = msgspec.field(default_factory=dict)
    by_kind: Mapping[OperationKind, int] = msgspec.field(default_factory=dict)
    """Without those that failed on this machine, before they were sent."""
    by_node_and_kind: Mapping[tuple[str, OperationKind], int] = msgspec.field(default_factory=dict)
    """By the node that they were sent to. This includes failures that ``count`` leaves out, such as throttling."""

    def without_nodes(self, nodes: Collection[str]) -> FailedRequests:
        """Return the failures of the requests that were sent to other nodes."""
        excused = Counter[OperationKind]()
        for (node, kind), count in self.by_node_and_kind.items():
            if node in nodes:
                excused[kind] += count
        count = max(0, self.count - excused.total())
        of_others = {key: number for key, number in self.by_node_and_kind.items() if key[0] not in nodes}
        return msgspec.structs.replace(
            self, count=count, by_kind=Counter(self.by_kind) - excused, by_node_and_kind=of_others
        )


class NodeLeftDown(NamedTuple):
    """A node that one of our faults kept down from ``since`` until the load's end, while a quorum remained."""

    node: str
    since: float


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

    group: Literal["reads", "writes", "requests"]

    def sentence(self, names: NodeNames) -> str:
        return _unexplained_failures(self, self.group, names)


def _unexplained_failures(found: UnexplainedFailures, noun: str, names: NodeNames) -> str:
    error = names.in_quoted_text(shown_error_text(found.error or ""))
    example = in_brackets(f"most often {error}" if found.errors > 1 else error)
    return f"{found.count:,} of {found.requests:,} {noun} failed outside any fault or election{example}"


def election_periods(elections: Sequence[Election], last_begun_at: float | None = None) -> list[Period]:
    """Return the period of each finished election, and of the one that began at ``last_begun_at`` if it is still
    open. A leader that only stalled and then went on explains no failure."""
    periods = [(election.origin, _end_of(election)) for election in elections if not election.leader_stayed]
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


def without_nodes_left_down(
    failures: Iterable[FailedRequests], left_down: Sequence[NodeLeftDown]
) -> list[FailedRequests]:
    """Return the failures without those of the requests to a node that we had left down by then."""
    remaining = (
        failed.without_nodes({down.node for down in left_down if down.since <= failed.until}) for failed in failures
    )
    return [failed for failed in remaining if failed.count]


def failed_requests_finding(
    unexplained: Iterable[FailedRequests], requests: int, decisive: Mapping[OperationKind, int] | None = None
) -> Finding | None:
    """Return a failure or a warning with the most frequent error; None if no failure is unexplained.

    ``decisive`` counts the run's requests of each kind whose failures can fail it; None if no kind can.
    """
    seconds = list(unexplained)
    texts = Counter[str]()
    by_kind = Counter[OperationKind]()
    by_node = Counter[str]()
    for failed in seconds:
        texts.update(failed.error_texts)
        by_kind.update(failed.by_kind)
        for (node, _), number in failed.by_node_and_kind.items():
            by_node[node] += number
    count = sum(failed.count for failed in seconds)
    if not count:
        return None
    warning = UnexplainedFailures(
        count,
        requests,
        error=max(texts, key=texts.__getitem__, default=None),
        errors=len(texts),
        sent_to=" ".join(sorted(+by_node)) if by_node.total() >= count else "",
        began_at=min(failed.since for failed in seconds),
        ended_at=max(failed.until for failed in seconds),
    )
    metrics = {"unexplained": count}
    if excess := _group_over_limit(by_kind, decisive or {}):
        of_group: dict[str, Any] = {"count": excess.failed, "requests": excess.sent, "group": excess.name}
        failure = TooManyFailures(**msgspec.structs.asdict(warning) | of_group)
        return Finding.of_check(CHECK, FindingStatus.FAILED, failure, exit_code=EXIT_NO_SUCCESS, metrics=metrics)
    return Finding.of_check(CHECK, FindingStatus.WARNING, warning, metrics=metrics)


class _Group(NamedTuple):
    name: Literal["reads", "writes", "requests"]
    failed: int
    sent: int


def _group_over_limit(failed: Counter[OperationKind], sent: Mapping[OperationKind, int]) -> _Group | None:
    """Return the reads or the writes if too many of them failed, and their sum if that holds for both."""

    def group(name: Literal["reads", "writes"], kinds: Collection[OperationKind]) -> _Group:
        chosen = [kind for kind in sent if kind in kinds]
        return _Group(name, sum(failed[kind] for kind in chosen), sum(sent[kind] for kind in chosen))

    reads = group("reads", READ_KINDS)
    writes = group("writes", WRITE_KINDS)
    over_limit = [
        part for part in (reads, writes) if part.failed >= MIN_FAILURES and part.failed / part.sent > MAX_FAILED_SHARE
    ]
    if len(over_limit) > 1:
        return _Group("requests", reads.failed + writes.failed, reads.sent + writes.sent)
    return next(iter(over_limit), None)
