"""Builds the example of a read that was stale, or returned a value that nobody wrote.

An `Example` is a short excerpt of one key's history. `telling_writes` chooses the few writes that are worth showing:
the latest ones, and the one whose value the read returned. The *proof* is the operations that the read contradicts,
such as a newer write that was already acknowledged. A *clue* proves nothing: it is a circumstance that suggests where
to look for the cause, such as that the node was cut off during the read.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import replace

from confman_tui.checks.examples.clues import ClueFinder
from confman_tui.checks.examples.of_keys import writes_to_key_of
from confman_tui.checks.examples.operation_steps import operation_step, step_time, telling_writes, value_names
from confman_tui.checks.run_history import RunHistory
from confman_tui.findings.example import Example, ExampleKind
from confman_tui.history.operation import NO_VALUE, READ_BACK, Kind, Operation
from confman_tui.history.register import INVALID_VALUE


def register_example(
    history: RunHistory, read: Operation, proof: Iterable[Operation], affected_nodes: Iterable[str]
) -> Example:
    """Show a wrong read of a register with the last writes before it, and the operations that are its ``proof``.
    ``affected_nodes`` are all nodes that returned such a wrong read, not only the node of the one that is shown."""
    writes = history.log.of_kinds(Kind.REGISTER_WRITE)
    earlier = [write for write in writes if write.key == read.key and write.start <= read.end]
    # Writes from before that of the returned value are of no interest. If nobody wrote the value, all are candidates.
    value_written_at = next((write.start for write in earlier if write.value == read.value), 0.0)
    last_writes, _ = telling_writes((write for write in earlier if write.start >= value_written_at), {read.value})
    shown = sorted({*last_writes, *proof, read}, key=step_time)
    since = shown[0].start
    return Example(
        ExampleKind.READ,
        f"{read.namespace}/{read.key}",
        wrong_nodes=(read.node,),
        affected_nodes=tuple(sorted({read.node, *affected_nodes})),
        steps=tuple(operation_step(step, _register_value(step), is_decisive=step == read) for step in shown),
        clue=ClueFinder(history).of_read(read),
        omitted_operations=sum(write.start >= since and write not in shown for write in earlier),
        origin=history.started,
    )


def _register_value(operation: Operation) -> str | None:
    """Return the step's value: the number as text, None if the key was missing, or "" if it held something invalid."""
    return {NO_VALUE: None, INVALID_VALUE: ""}.get(operation.value, str(operation.value))


def unwritten_value_example(history: RunHistory, reads: Sequence[Operation]) -> Example:
    """Show the first of these reads on the key that has the fewest writes."""
    places = {(read.namespace, read.key) for read in reads}
    written = (
        (write.namespace, write.key) for write in history.log.of_kinds(Kind.REGISTER_WRITE, Kind.CAS, *READ_BACK)
    )
    write_counts = Counter(place for place in written if place in places)
    read = min(reads, key=lambda read: (write_counts[read.namespace, read.key], read.start))
    affected_nodes = tuple(sorted({read.node for read in reads}))
    if read.kind is Kind.REGISTER_READ:
        return replace(register_example(history, read, (), affected_nodes), kind=ExampleKind.UNWRITTEN_VALUE, clue=None)
    return _load_read_example(history, read, ExampleKind.UNWRITTEN_VALUE, affected_nodes)


def missed_key_example(history: RunHistory, read: Operation, affected_nodes: tuple[str, ...]) -> Example:
    example = _load_read_example(history, read, ExampleKind.READ, affected_nodes)
    return replace(example, clue=ClueFinder(history).of_read(read))


def _load_read_example(
    history: RunHistory, read: Operation, kind: ExampleKind, affected_nodes: tuple[str, ...]
) -> Example:
    """Show a wrong read of the load with the last writes to its key."""
    earlier = (write for write in writes_to_key_of(read, history.log) if write.start <= read.end)
    writes, count = telling_writes(earlier, {read.value})
    names = value_names(writes)
    steps = [operation_step(write, names.get(write.value)) for write in writes]
    # Another key's entry is none of this key's values, even if it is equal to one.
    returned = {Kind.MISSED_READ: None, Kind.OTHER_KEY_READ: ""}.get(read.kind, names.get(read.value, ""))
    return Example(
        kind,
        f"{read.namespace}/{read.key}",
        wrong_nodes=(read.node,),
        affected_nodes=affected_nodes,
        steps=(*steps, operation_step(read, returned, is_decisive=True)),
        omitted_operations=count - len(writes),
        origin=history.started,
    )
