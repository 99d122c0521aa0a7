"""Operations on registers: separate keys, each overwritten by one writer with increasing values."""

from __future__ import annotations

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

WRITER, READER = 0, 1
"""Values of `Operation.client`: the writer, which also reads from the nodes in turn, and a node's dedicated reader."""
INVALID_VALUE = 1 << 40
"""`Operation.value` of a read that returned something other than a register's value. Writes count up from 1."""
NOT_READY = 1
"""`Operation.revision` of a read from a node that was not ready."""


def reader_name(read: Operation) -> str:
    """Name the client that made a read: ``writer``, or the URL of the node whose dedicated reader made it."""
    return "writer" if read.client == WRITER else read.node


def register_history(operations: Sequence[Operation]) -> list[Interval[Operation]]:
    """Return one register's history for the linearizability search, without failed operations, which had no effect.
    Indeterminate writes have no end, which makes a search long. So such a write is left out if nobody can have seen
    its value. If no other write has the same value, the write is taken to end when its value was first seen."""
    done = [one for one in operations if one.ok]
    open_ = [one for one in operations if one.outcome is WriteOutcome.UNKNOWN and one.kind is not Kind.REGISTER_READ]
    seen_by = {one.revision: inf for one in open_ if one.kind is Kind.CAS}
    for one in done:
        if one.kind is not Kind.REGISTER_WRITE:
            seen = one.revision if one.kind is Kind.CAS else one.value
            seen_by[seen] = min(one.end, seen_by.get(seen, inf))
    written = Counter([NO_VALUE, *(one.value for one in (*done, *open_) if one.kind is not Kind.REGISTER_READ)])
    return [Interval(one, one.start, one.end) for one in done] + [
        Interval(one, one.start, max(one.start, seen_by[one.value]) if written[one.value] == 1 else inf)
        for one in open_
        if one.value in seen_by
    ]


def apply_to_register(state: int, operation: Operation) -> tuple[bool, int]:
    """Return whether the operation is possible in a register's ``state``, and the next state. The value that a
    compare-and-swap expects is in the operation's `revision` field."""
    if operation.kind is Kind.REGISTER_READ:
        return operation.value == state, state
    if operation.kind is Kind.CAS and operation.revision != state:
        return not operation.ok, state
    return True, operation.value


def writer_of(key: str) -> str:
    """Return what the keys of one `RegisterWorkload` share."""
    return key.rpartition("-")[0]
