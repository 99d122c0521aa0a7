"""Operations on registers: separate keys, each overwritten by one writer with increasing values."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from math import inf

from confman_tui.history.linearizability import Interval
from confman_tui.history.operation import Kind, Operation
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


def history_of(writes: Iterable[Operation], reads: Iterable[Operation]) -> list[Interval[Operation]]:
    """The history of one register for the search, without refused writes and reads without a value, which prove
    nothing.

    Each value is written once. So no write need be without an end, which is what makes a search long: where the outcome
    is unknown, a value that was read had been written by the end of that read, and one that nobody read may as well
    never have been.
    """
    answered = [read for read in reads if read.ok]
    read_by: dict[int, float] = {}
    for read in answered:
        read_by[read.value] = min(read.end, read_by.get(read.value, inf))
    history: list[Interval[Operation]] = [Interval(read, read.start, read.end) for read in answered]
    for write in writes:
        if write.outcome is WriteOutcome.ACKNOWLEDGED:
            history.append(Interval(write, write.start, write.end))
        elif write.outcome is WriteOutcome.UNKNOWN and write.value in read_by:
            history.append(Interval(write, write.start, max(write.start, read_by[write.value])))
    return history


def apply(state: int, operation: Operation) -> tuple[bool, int]:
    """The sequential behaviour of a register. Its state is its value, 0 before the first write."""
    if operation.kind is Kind.REGISTER_WRITE:
        return True, operation.value
    return operation.value == state, state
