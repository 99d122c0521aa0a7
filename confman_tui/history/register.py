"""Operations on registers: separate keys, each overwritten by one writer with increasing values."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from math import inf

from confman_tui.history.linearizability import Interval
from confman_tui.history.operation import NO_VALUE, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome


@dataclass(frozen=True, slots=True)
class RegisterPace:
    """How many registers there are, and how often they are written and read."""

    registers: int = 2
    reads_per_s: float = 3.0
    """Reads per second of each node, by its own reader."""
    writes_per_s: float = 1.5
    """Writes per second of all registers together. After each write the writer reads the register, from the nodes in
    turn."""
    alert_times: float = 4.0
    """Factor of both rates while the watch is alert, because reads may be stale then."""


DEFAULT_PACE = RegisterPace()

WRITER, READER = 0, 1
"""`Operation.client` of the writer, which reads its own values from the nodes in turn, and of each node's reader."""
GARBAGE = 1 << 40
"""`Operation.value` of a read that returned something other than a register's value. Writes count up from 1."""
NOT_READY = 1
"""`Operation.revision` of a read from a node that was not ready."""


def reader_name(read: Operation) -> str:
    """The client of a read: ``writer``, or the base URL of the node whose reader it is."""
    return "writer" if read.client == WRITER else read.node


def history_of(operations: Sequence[Operation]) -> list[Interval[Operation]]:
    """The history of one register for the search, without failed operations, which had no effect.

    Indeterminate writes have no end, which is what makes a search long. But one whose value nobody may have seen may as
    well not have happened, and the only write of a value happened before that value was first seen.
    """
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


def apply(state: int, operation: Operation) -> tuple[bool, int]:
    """The sequential behaviour of a register, whose state is its value. A CAS expects `Operation.revision`."""
    if operation.kind is Kind.REGISTER_READ:
        return operation.value == state, state
    if operation.kind is Kind.CAS and operation.revision != state:
        return not operation.ok, state
    return True, operation.value
