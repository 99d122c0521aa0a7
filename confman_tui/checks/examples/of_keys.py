"""Builds the example of a lost, unreadable, diverged or phantom write, from the key whose history is simplest.

The durability check may find thousands of wrong keys, but a person reads only one. It passes each to `ViolatingKeys`,
which picks one and lists its writes, with what each node returned. A *digest* is the hash that stands for a value.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

import msgspec

from confman_tui.checks.examples.clues import ClueFinder
from confman_tui.checks.examples.operation_steps import operation_step, telling_writes, value_names
from confman_tui.checks.run_history import RunHistory
from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.findings.example import Clue, ClueKind, Example, ExampleKind, FinalResponse, FinalState
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import NO_VALUE, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Breach

_MAX_CANDIDATES = 2000
_CLUE_ORDER = (*ClueKind, None)
_CAUSE_FOLLOWS = (ClueKind.RESTARTED_LATER, ClueKind.LEADER_LOST_LATER)


class ViolatingKey(msgspec.Struct, frozen=True):
    """A key that the read-back found wrong, with its expected and actual values."""

    breach: Breach
    write: Operation
    """The key's last acknowledged write, or else its last one."""
    allowed: Collection[int]
    """The digests that a node may have."""
    nodes: Sequence[str]
    """All configured nodes, also those that were not read."""
    wrong_nodes: tuple[str, ...]
    lagging_nodes: Collection[str]
    digests: Mapping[str, int]
    """Each node's last response; negative for an error."""
    errors: Mapping[str, str]
    """The text of each node's error."""


class ViolatingKeys:
    """Collects the candidates for the example of one kind of violation, in bounded memory."""

    def __init__(self) -> None:
        self.wrong_nodes: set[str] = set()
        self._candidates: list[ViolatingKey] = []

    def add(self, key: ViolatingKey) -> None:
        self.wrong_nodes.update(key.wrong_nodes)
        self._candidates.append(key)
        if len(self._candidates) > _MAX_CANDIDATES:
            written_once = [key for key in self._candidates if key.write.kind is Kind.PUT]
            self._candidates = sorted(written_once or self._candidates, key=lambda key: key.write.end)
            del self._candidates[_MAX_CANDIDATES // 4 : -_MAX_CANDIDATES // 4]

    def example(self, history: RunHistory) -> Example:
        """Build the example. This reads the whole log, which can take seconds."""
        clues = ClueFinder(history)
        key = _simplest(self._candidates, history.log, clues)
        writes, count = telling_writes(writes_to_key_of(key.write, history.log), set(key.digests.values()))
        decisive = _decisive_write(key, writes)
        clue = _clue_of(key, clues)
        if key.breach is Breach.UNREADABLE and decisive.outcome is WriteOutcome.UNKNOWN:
            clue = Clue(ClueKind.INTERRUPTED_WRITE)
        names = value_names(writes)
        return Example(
            ExampleKind(key.breach.value),
            f"{key.write.namespace}/{key.write.key}",
            tuple(sorted(key.wrong_nodes)),
            tuple(sorted(self.wrong_nodes)),
            tuple(operation_step(write, names.get(write.value), is_decisive=write == decisive) for write in writes),
            tuple(_response_of(node, key, names) for node in sorted({*key.nodes, *key.digests}) if node),
            clue,
            omitted_operations=count - len(writes),
            origin=history.started,
        )


def late_phantom_example(key: ViolatingKey, affected_nodes: Iterable[str], origin: float) -> Example:
    """Show the rejected write alone: the run's other operations are no longer in memory."""
    log = OperationLog()
    log.extend([key.write])
    keys = ViolatingKeys()
    keys.add(key)
    keys.wrong_nodes.update(affected_nodes)
    return keys.example(RunHistory(log, started=origin))


def writes_to_key_of(operation: Operation, log: OperationLog) -> Iterator[Operation]:
    return (write for write in _seeds_and_writes(operation.namespace, log) if write.key == operation.key)


def _seeds_and_writes(namespace: str, log: OperationLog) -> Iterator[Operation]:
    yield from log.of_kinds(Kind.SEED, namespace=namespace)
    yield from log.writes(namespace)


def _simplest(candidates: Sequence[ViolatingKey], log: OperationLog, clues: ClueFinder) -> ViolatingKey:
    """Return the key with the fewest writes. Among equals, prefer the most telling clue, and then the write closest to
    the suspected cause: the last one before a restart or a lost leader, otherwise the first."""
    places = {(key.write.namespace, key.write.key) for key in candidates}
    write_counts = Counter(
        (namespace, write.key)
        for namespace in {namespace for namespace, _ in places}
        for write in _seeds_and_writes(namespace, log)
        if (namespace, write.key) in places
    )

    def complexity(key: ViolatingKey) -> tuple[int, bool, int, bool, float, str]:
        write = key.write
        clue = _clue_of(key, clues)
        clue_kind = None if clue is None else clue.kind
        return (
            write_counts[write.namespace, write.key],
            write.kind is Kind.SEED,
            _CLUE_ORDER.index(clue_kind),
            write.namespace == PROBE_NAMESPACE,
            -write.end if clue_kind in _CAUSE_FOLLOWS else write.end,
            write.key,
        )

    return min(candidates, key=complexity)


def _clue_of(key: ViolatingKey, clues: ClueFinder) -> Clue | None:
    if key.breach in (Breach.LOST, Breach.DIVERGED):
        return clues.of_missing_write(key.write, key.wrong_nodes)
    return None


def _decisive_write(key: ViolatingKey, writes: Sequence[Operation]) -> Operation:
    suspects = []
    if key.breach in (Breach.PHANTOM, Breach.LATE_PHANTOM):
        phantom_values = {key.digests.get(node) for node in key.wrong_nodes}
        suspects = [write for write in writes if write.value in phantom_values]
    elif key.breach is Breach.UNREADABLE:
        suspects = [write for write in writes if write.outcome is WriteOutcome.UNKNOWN and write.end > key.write.start]
    return suspects[0] if suspects else key.write


def _response_of(node: str, key: ViolatingKey, names: Mapping[int, str]) -> FinalResponse:
    digest = key.digests.get(node)
    if digest is None:
        return FinalResponse(node, FinalState.NOT_READ)
    was_behind = node in key.lagging_nodes and node not in key.wrong_nodes and digest not in key.allowed
    if digest < 0:
        return FinalResponse(node, FinalState.ERROR, key.errors.get(node, ""), was_behind)
    if digest == NO_VALUE:
        return FinalResponse(node, FinalState.MISSING, was_behind=was_behind)
    return FinalResponse(node, FinalState.VALUE, names.get(digest, ""), was_behind)
