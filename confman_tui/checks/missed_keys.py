"""Checks that reads which are promised to be linearizable found each key that was acknowledged before they were sent.

Only such runs log their misses, as a `Kind.MISSED_READ`. The load reads only seeded keys, so a miss is stale unless a
delete explains it. If somebody else has removed the run's keys, `confman_tui.checks.claim` withdraws the finding.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import accumulate
from math import inf

from confman_tui.checks.examples.of_reads import missed_key_example
from confman_tui.checks.run_history import RunHistory
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_NOT_LINEARIZABLE, Reason
from confman_tui.core.text.numbers import counted
from confman_tui.findings.advice import Advice, look_at
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome

CHECK = "missed keys"
_CLOCK_ERROR_S = 0.05
"""The times of two remote workers may differ by so much. Operations that are closer count as concurrent."""


class KeysMissed(Statement, frozen=True):
    kind = "keys_missed"
    word = Reason.STALE_READS
    usual_advice = Advice(
        Reason.STALE_READS,
        look_at("whether a read waits until its node has applied every acknowledged write"),
        is_general=False,
    )
    keys: int

    def sentence(self, names: NodeNames) -> str:
        return f"linearizable reads on {self.nodes_text(names)} missed {counted(self.keys, 'acknowledged key')}"


def check_missed_keys(history: RunHistory) -> Finding | None:
    """Fail if a read missed a key that no delete can have removed; None otherwise."""
    if not history.checks_values:  # a delete may be missing from the log
        return None
    stale_reads = sorted(_stale_misses(history.log), key=lambda read: read.start)
    if not stale_reads:
        return None
    keys = len({(read.namespace, read.key) for read in stale_reads})
    nodes = tuple(sorted({read.node for read in stale_reads}))
    statement = KeysMissed(keys, nodes=nodes)
    finding = Finding.of_check(
        CHECK, FindingStatus.FAILED, statement, exit_code=EXIT_NOT_LINEARIZABLE, metrics={"missed": keys}
    )
    return finding.with_examples([missed_key_example(history, stale_reads[0], nodes)])


def _stale_misses(log: OperationLog) -> Iterator[Operation]:
    for namespace in {read.namespace for read in log.of_kinds(Kind.MISSED_READ)}:
        by_key = defaultdict[str, list[Operation]](list)
        for read in log.of_kinds(Kind.MISSED_READ, namespace=namespace):
            by_key[read.key].append(read)
        for write in log.of_kinds(Kind.OVERWRITE, Kind.DELETE, namespace=namespace):
            if write.key in by_key and not write.never_applied:
                by_key[write.key].append(write)
        for operations in by_key.values():
            yield from _stale_misses_of_key(operations)


def _stale_misses_of_key(operations: Iterable[Operation]) -> Iterator[Operation]:
    """Yield the misses that no delete explains, among one key's misses, overwrites and deletes.

    A delete explains a miss if it may have taken effect before the read's response, and after every write that was
    acknowledged before the read was sent. An indeterminate delete may take effect at any later time.

    Example: a delete lasts from 1 s to 2 s, and an overwrite from 3 s to 4 s. A read that is sent at 3.5 s may miss the
    key, but one that is sent at 5 s may not.
    """
    reads = []
    deletes = []
    overwrites = []
    for operation in operations:
        if operation.kind is Kind.MISSED_READ:
            reads.append(operation)
        elif operation.kind is Kind.DELETE:
            deletes.append((operation.start, inf if operation.outcome is WriteOutcome.UNKNOWN else operation.end))
        elif operation.ok:
            overwrites.append((operation.end, operation.start))
    last_delete_end = _RunningMax(deletes)
    last_overwrite_start = _RunningMax(overwrites)
    for read in reads:
        deleted_at = last_delete_end.before(read.end + _CLOCK_ERROR_S)
        written_at = last_overwrite_start.before(read.start - _CLOCK_ERROR_S)
        if deleted_at == -inf or deleted_at + _CLOCK_ERROR_S < written_at:
            yield read


class _RunningMax:
    """Tells the highest value among the pairs (time, value) before some time; -inf if there is none."""

    def __init__(self, pairs: Iterable[tuple[float, float]]) -> None:
        in_order = sorted(pairs)
        self._times = [at for at, _ in in_order]
        self._highest = list(accumulate((value for _, value in in_order), max, initial=-inf))

    def before(self, at: float) -> float:
        return self._highest[bisect_left(self._times, at)]
