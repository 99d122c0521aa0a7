"""Checks the longest time that a load user went without a successful request. Only warns, unless a threshold is set."""

from collections.abc import Iterable
from typing import NamedTuple, Protocol

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.silence import LONG_STALL_EXCESS_S, MIN_DOWNTIME_S
from confman_tui.core.text.numbers import counted
from confman_tui.elections.election import Election
from confman_tui.findings.advice import Advice
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement

CHECK = "client stall"
_SAME_LENGTH_S = 0.001


class ClientStall(NamedTuple):
    seconds: float
    users: int
    """How many users had a failed request or waited for at least a second."""
    is_lower_bound: bool = False
    """Whether a stall had not ended when the load did."""

    def __str__(self) -> str:
        return f"{CHECK} {self.value_text}"

    @property
    def is_negligible(self) -> bool:
        """Whether the stall is only the run's slowest request. Such a stall is not shown, but JSON and thresholds have
        it. A stall whose end was not seen is never negligible, since it may have been long."""
        return self.seconds < MIN_DOWNTIME_S and not (self.users or self.is_lower_bound)

    def outlasts(self, downtime_s: float) -> bool:
        """Return whether the stall is so much longer than the write downtime that the downtime understates it."""
        return self.seconds > downtime_s + LONG_STALL_EXCESS_S

    @property
    def value_text(self) -> str:
        """The stall as text, such as ``7.02 s (10 users)``."""
        users = f" ({counted(self.users, 'user')})" if self.users else ""
        return f"{self.seconds_text} s{users}"

    @property
    def seconds_text(self) -> str:
        """Such as ``7.02``, or ``≥ 7.02``."""
        return f"{'≥ ' if self.is_lower_bound else ''}{self.seconds:.2f}"


class LongestStall(Statement, frozen=True):
    kind = "client_stall"
    usual_advice = Advice("client stall")
    max_s: float
    users: int
    is_lower_bound: bool = False

    def sentence(self, names: NodeNames) -> str:
        return ClientStall(self.max_s, self.users, self.is_lower_bound).value_text


class HasStall(Protocol):
    """A result with a client stall: a run, a repeat, a drill round or an election."""

    @property
    def client_stall_s(self) -> float | None:
        """The longest stall in seconds; None if no stall was measured."""

    @property
    def stalled_users(self) -> int: ...


def worst_stall(results: Iterable[HasStall], *, is_lower_bound: bool) -> ClientStall | None:
    return longest_stall(
        ClientStall(part.client_stall_s, part.stalled_users, is_lower_bound)
        for part in results
        if part.client_stall_s is not None
    )


def stall_around(election: Election) -> ClientStall | None:
    """Return the longest stall that overlaps the election; None until it has been measured."""
    return worst_stall([election], is_lower_bound=election.stall_unfinished)


def own_stall_of(election: Election) -> ClientStall | None:
    """Return the election's stall; None if it is not measured yet, or only overlaps the election."""
    return None if election.has_others_stall else stall_around(election)


def longest_stall(stalls: Iterable[ClientStall | None]) -> ClientStall | None:
    """Return the maximum, which is a lower bound if any of the stalls is."""
    known = list(filter(None, stalls))
    return max(known)._replace(is_lower_bound=any(stall.is_lower_bound for stall in known)) if known else None


def with_users_of_its_election(stall: ClientStall, elections: Iterable[Election]) -> ClientStall:
    """Return a run's longest stall. If that began with an election, take the number of users from the election.

    A run counts the users of all its stalls. If 6 users waited for 7 s after a kill, and 4 others for 1 s later, that
    is "7 s (10 users)", beside "7 s (6 users)" in the election's view.
    """
    for own in filter(None, map(own_stall_of, elections)):
        if own.users and abs(own.seconds - stall.seconds) < _SAME_LENGTH_S:
            return stall._replace(users=own.users)
    return stall


def stall_finding(stall: ClientStall) -> Finding:
    status = FindingStatus.WARNING if stall.users else FindingStatus.PASSED
    statement = LongestStall(max_s=stall.seconds, users=stall.users, is_lower_bound=stall.is_lower_bound)
    return Finding.of_check(CHECK, status, statement, metrics={"max_s": stall.seconds, "users": stall.users})
