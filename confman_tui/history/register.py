"""Operations on registers, which are checked for linearizability.

In a run, the registers are a few separate keys, each overwritten by one writer with increasing values. A history from
a file may also repeat values, and have compare-and-swaps, whose expected value is in `Operation.revision`.
"""

from collections import Counter
from collections.abc import Sequence
from math import inf

import msgspec

from confman_tui.history.linearizability import Interval
from confman_tui.history.operation import NO_VALUE, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome


class RegisterPace(msgspec.Struct, frozen=True):
    registers: int = 2
    reads_per_s: float = 3.0
    """The read rate of each node's own reader."""
    writes_per_s: float = 1.5
    """The total write rate. After each write, the writer reads the register from the next node in turn."""
    fast_rate_factor: float = 4.0
    """Multiplies both rates during an incident, such as an election, when stale reads are more likely."""


DEFAULT_PACE = RegisterPace()

WRITER = 0
READER = 1
"""Values of `Operation.client`: the writer, which also reads from the nodes in turn, and a node's dedicated reader."""
OWN_COPY_READER = 2
"""The `Operation.client` of a read that a recovering node has served from its own data, or failed to. No history has
such a read."""
INVALID_VALUE = 1 << 40
"""`Operation.value` of a read that returned something other than a register's value. Writes count up from 1."""
NOT_READY = 1
"""`Operation.revision` of a read from a node that was not ready."""


def reader_name(read: Operation) -> str:
    """Name the client that made a read: ``writer``, or the URL of the node whose dedicated reader made it."""
    return "writer" if read.client == WRITER else read.node


def register_history(operations: Sequence[Operation]) -> list[Interval[Operation]]:
    """Return one register's history for the linearizability search, without failed operations, which had no effect.

    An indeterminate write may take effect at any later time, so it has no end, which makes a search long. Therefore
    it is left out if nobody can have seen its value. And if no other write has the same value, it is taken to end
    when that value was first seen.

    Example: writes of 4 and of 5 time out. No read returns 4, so that write is left out. The first read that returns 5
    ends at 7.2 s, so the write of 5 has taken effect by then.
    """
    succeeded = [operation for operation in operations if operation.ok]
    indeterminate = [
        operation
        for operation in operations
        if operation.outcome is WriteOutcome.UNKNOWN and operation.kind is not Kind.REGISTER_READ
    ]
    first_seen_at = _first_seen_by_value(succeeded, indeterminate)
    writes_by_value = Counter([NO_VALUE])  # the register's initial state counts as a write
    for operation in succeeded + indeterminate:
        if operation.kind is not Kind.REGISTER_READ:
            writes_by_value[operation.value] += 1

    history = [Interval(operation, operation.start, operation.end) for operation in succeeded]
    for write in indeterminate:
        if write.value not in first_seen_at:
            continue
        end = inf
        if writes_by_value[write.value] == 1:
            end = max(write.start, first_seen_at[write.value])
        history.append(Interval(write, write.start, end))
    return history


def _first_seen_by_value(succeeded: Sequence[Operation], indeterminate: Sequence[Operation]) -> dict[int, float]:
    """Return when the first operation ended that saw each value: a read, or a compare-and-swap that expected it. An
    indeterminate compare-and-swap may have seen its expected value, at an unknown time: inf."""
    first_seen_at = {write.revision: inf for write in indeterminate if write.kind is Kind.CAS}
    for operation in succeeded:
        if operation.kind is not Kind.REGISTER_WRITE:
            value = operation.revision if operation.kind is Kind.CAS else operation.value
            first_seen_at[value] = min(operation.end, first_seen_at.get(value, inf))
    return first_seen_at


def apply_to_register(state: int, operation: Operation) -> tuple[bool, int]:
    """Return whether the operation is possible in a register's ``state``, and the next state. The value that a
    compare-and-swap expects is in the operation's `revision` field."""
    if operation.kind is Kind.REGISTER_READ:
        return operation.value == state, state
    if operation.kind is Kind.CAS and operation.revision != state:
        return not operation.ok, state  # it found another value, so it can't have been acknowledged
    return True, operation.value


def writer_of(key: str) -> str:
    """Return the prefix that identifies a key's writer: all keys of one `RegisterWorkload` share it."""
    return key.rpartition("-")[0]
