"""Builds the example of a lost or doubled update, or of a counter that differs between the nodes."""

from collections import Counter
from collections.abc import Mapping, Sequence
from heapq import nsmallest
from typing import NamedTuple

from confman_tui.checks.examples.clues import ClueFinder
from confman_tui.checks.examples.operation_steps import operation_step, step_time
from confman_tui.checks.run_history import RunHistory
from confman_tui.findings.example import Clue, ClueKind, Example, ExampleKind, FinalResponse, FinalState
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import BEHIND, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome

_MAX_SWAPS = 6


class WrongCount(NamedTuple):
    """A count (``value``) that a counter has lost although its swap was acknowledged. With ``is_unexplained``, it is a
    count that the counter has reached although no swap can have written it."""

    key: str
    value: int
    is_unexplained: bool = False
    diverged_nodes: tuple[str, ...] = ()

    def wrong_nodes(self, reads: Mapping[str, Operation]) -> tuple[str, ...]:
        return self.diverged_nodes or tuple(sorted(node for node, read in reads.items() if self._is_shown_by(read)))

    def _is_shown_by(self, read: Operation) -> bool:
        if not read.ok or read.revision & BEHIND:
            return False
        return read.value >= self.value if self.is_unexplained else read.value < self.value


def counter_example(history: RunHistory, namespace: str, kind: ExampleKind, wrong: Sequence[WrongCount]) -> Example:
    """Build the example from the wrong counter with the fewest swaps, preferring a counter that some node has wrong.

    There may be no such node: if two swaps to 2 were both acknowledged, all nodes may rightly end with 2. The example
    then shows those two swaps, without the nodes' final counts.
    """
    log = history.log
    swap_counts = Counter(swap.key for swap in log.of_kinds(Kind.CAS))
    reads = _final_reads(log, namespace)
    wrong_nodes = {count: count.wrong_nodes(reads.get(count.key, {})) for count in wrong}
    affected_nodes = tuple(sorted({node for nodes in wrong_nodes.values() for node in nodes}))
    chosen = min(wrong, key=lambda count: (not wrong_nodes[count], swap_counts[count.key]))
    swaps = _swaps_near(chosen, log)
    winners = [swap for swap in swaps if swap.ok and swap.value == chosen.value]
    decisive = winners or [swap for swap in swaps if swap.value == chosen.value]
    has_twin = len(winners) > 1 and not wrong_nodes[chosen]
    return Example(
        kind,
        f"{namespace}/{chosen.key}",
        wrong_nodes[chosen],
        affected_nodes,
        tuple(operation_step(swap, str(swap.value), is_decisive=swap in decisive) for swap in swaps),
        () if has_twin else _responses(reads.get(chosen.key, {})),
        _clue(history, chosen, winners, wrong_nodes[chosen]),
        omitted_operations=swap_counts[chosen.key] - len(swaps),
        origin=history.started,
    )


def _final_reads(log: OperationLog, namespace: str) -> dict[str, dict[str, Operation]]:
    """Return the reads by key and node. If each node's read was not recorded, the cluster's `Kind.GET` stands in."""
    of_each_node = list(log.of_kinds(Kind.VERIFY, namespace=namespace))
    reads: dict[str, dict[str, Operation]] = {}
    for read in of_each_node or log.of_kinds(Kind.GET, namespace=namespace):
        reads.setdefault(read.key, {}).update(dict.fromkeys(read.node.split(), read))
    return reads


def _swaps_near(wrong: WrongCount, log: OperationLog) -> list[Operation]:
    """Return the swaps to this count and to the one before. Failed ones matter only if the count is unexplained."""

    def is_telling(swap: Operation) -> bool:
        if swap.ok or swap.outcome is WriteOutcome.UNKNOWN:
            return swap.value in (wrong.value - 1, wrong.value)
        return swap.value == wrong.value and wrong.is_unexplained

    swaps = (swap for swap in log.of_kinds(Kind.CAS) if swap.key == wrong.key and is_telling(swap))
    return sorted(nsmallest(_MAX_SWAPS, swaps, key=lambda swap: (not swap.ok, -swap.value, swap.start)), key=step_time)


def _responses(reads: Mapping[str, Operation]) -> tuple[FinalResponse, ...]:
    responses = []
    for node, read in sorted(reads.items()):
        if read.ok:
            responses.append(FinalResponse(node, FinalState.VALUE, str(read.value), bool(read.revision & BEHIND)))
        else:
            responses.append(FinalResponse(node, FinalState.ERROR))
    return tuple(responses)


def _clue(
    history: RunHistory, wrong: WrongCount, winners: Sequence[Operation], wrong_nodes: Sequence[str]
) -> Clue | None:
    if wrong.is_unexplained:
        return Clue(ClueKind.UNEXPLAINED_COUNT, count=wrong.value)
    if len(winners) > 1 and not wrong_nodes:
        return Clue(ClueKind.ACKNOWLEDGED_TWICE, count=wrong.value)
    return ClueFinder(history).of_missing_write(winners[-1], wrong_nodes) if winners else None
