"""Checks the longest time that a load user went without a successful request. Only warns, unless a threshold is set."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple, Protocol

from confman_tui.core.text.numbers import counted
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Note

CHECK = "client stall"


class ClientStall(NamedTuple):
    seconds: float
    users: int
    """How many users had a failed request or waited for at least a second."""

    def __str__(self) -> str:
        return f"{CHECK} {self.value_text}"

    @property
    def value_text(self) -> str:
        """The stall as text, such as ``7.02 s (10 users)``."""
        users = f" ({counted(self.users, 'user')})" if self.users else ""
        return f"{self.seconds:.2f} s{users}"


class LongestStall(Note, frozen=True):
    kind = "client_stall"
    max_s: float
    users: int


class HasStall(Protocol):
    """A result with a client stall: a run, a repeat, a drill round or an election."""

    @property
    def client_stall_s(self) -> float | None:
        """The longest stall in seconds; None if no stall was measured."""

    @property
    def stalled_users(self) -> int: ...


def worst_stall(results: Iterable[HasStall]) -> ClientStall | None:
    stalls = (
        ClientStall(part.client_stall_s, part.stalled_users) for part in results if part.client_stall_s is not None
    )
    return max(stalls, default=None)


def stall_finding(stall: ClientStall) -> Finding:
    status = FindingStatus.WARNING if stall.users else FindingStatus.PASSED
    statement = LongestStall(max_s=stall.seconds, users=stall.users)
    return Finding.of_check(CHECK, status, statement, metrics=statement.saved_values())
