"""Operations on registers: separate keys, each overwritten by one writer with increasing values."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from enum import StrEnum
from math import inf

from confman_tui.history.linearizability import Interval
from confman_tui.history.write_outcome import WriteOutcome


class ReadOutcome(StrEnum):
    """The kind of a read's result."""

    OK = "ok"
    """200 with a value that the register's writer may have written, or nothing there yet."""
    REFUSED = "refused"
    """No answer, or the node says that it does not serve, which proves nothing."""
    WRONG = "wrong"
    """200 with a value that was never written."""


@dataclass(frozen=True, slots=True)
class RegisterWrite:
    """One write of a register. All writes of one register come from one writer, one after another."""

    key: str
    value: int
    """From 1 upwards; larger than that of each earlier write of the register."""
    start: float
    end: float
    node: str
    """Base URL of the node that answered, or was asked last."""
    outcome: WriteOutcome


@dataclass(frozen=True, slots=True)
class RegisterRead:
    """One read of a register."""

    key: str
    client: str
    """The reader, which sends one read after another: ``writer`` (reads its own values from the nodes in turn), or a
    node's own reader, named after its base URL."""
    node: str
    """Base URL of the node that was asked."""
    start: float
    end: float
    outcome: ReadOutcome
    value: int = 0
    """The value read; 0: there was none yet."""
    detail: str = ""
    """Why there is no value, in a few words."""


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

Operation = RegisterWrite | RegisterRead

WRITER = "writer"
"""The client that writes a register and reads it too."""


def history_of(writes: Iterable[RegisterWrite], reads: Iterable[RegisterRead]) -> list[Interval[Operation]]:
    """The history of one register for the search, without refused writes and reads without a value, which prove
    nothing.

    Each value is written once. So no write need be without an end, which is what makes a search long: where the outcome
    is unknown, a value that was read had been written by the end of that read, and one that nobody read may as well
    never have been.
    """
    answered = [read for read in reads if read.outcome is ReadOutcome.OK]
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
    if isinstance(operation, RegisterWrite):
        return True, operation.value
    return operation.value == state, state
