"""What requests to a cluster can end with. `confman_tui.clients.client` sends them."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final

from confman_tui.clients.poll_kind import PollKind
from confman_tui.core.errors import ClusterError
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.systems.interface import Entry, Namespace

__all__ = ["Entry", "Namespace"]


class KeyRefusedError(ClusterError):
    """The API key, the user or the token is missing or wrong."""


class KeyReadOnlyError(ClusterError):
    """The API key or the user may not do that."""


class NoLeaderError(ClusterError):
    """The node knows no leader, or the one it names does not serve writes: retry later."""


class NotReplicatedError(ClusterError):
    """The write was not confirmed in time: its outcome is unknown."""


class RedirectedAgainError(NoLeaderError):
    """A node that a request was redirected to redirects it, too, or the node that was asked first redirects to itself:
    it is elected and does not serve yet. Nothing was carried out."""


class RedirectedAwayError(ClusterError):
    """A redirect that is not followed: to none of the configured nodes, or one that would change the request."""


class UnreachableError(ClusterError):
    """No whole answer: refused, reset, timed out. ``kind`` says which."""

    def __init__(self, message: str, kind: PollKind) -> None:
        super().__init__(message)
        self.kind = kind


class NotConfmanError(ClusterError):
    """An answer that is not one of the system's."""


class OversizedError(NotConfmanError):
    """An answer larger than the system ever gives to this request; the rest was not read."""


class RejectedError(ClusterError):
    """The system rejected the request itself, or failed on it."""


class FullError(ClusterError):
    """The cluster's space is used up: it takes no more writes."""


RETRYABLE: Final = (NoLeaderError, NotReplicatedError, UnreachableError)
"""Errors that end when the cluster recovers. All requests may be repeated without harm."""


@dataclass(frozen=True, slots=True)
class WriteAttempt:
    """The outcome of one write."""

    outcome: WriteOutcome
    detail: str
    """The reason in words; empty when acknowledged."""
    node: str
    """The node that gave the last answer, or was asked last."""
    status: int | None
    """The last answer's status, None without one."""
    redirected: bool = False
