"""The errors of requests to a cluster, and the outcome of a single write."""

from dataclasses import dataclass
from typing import Final

from confman_tui.clients.poll_kind import PollKind
from confman_tui.core.errors import ClusterError
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.systems.interface import Refusal


class RefusalError(ClusterError):
    """The request was throttled or denied, which says nothing about the cluster or its data."""


class ThrottledError(RefusalError):
    """The node limits this client's requests. The client has already waited, as far as it may."""


class DeniedError(RefusalError):
    """The node, or a proxy in front of it, does not accept the credentials for this request."""


class KeyRefusedError(DeniedError):
    """The API key, the user or the token is missing or wrong."""


class KeyReadOnlyError(DeniedError):
    """The API key or the user lacks the permission."""


class NoLeaderError(ClusterError):
    """The node knows no leader, or its leader does not serve writes: retry later."""


class NotReplicatedError(ClusterError):
    """The write was not confirmed in time: its outcome is unknown."""


class RedirectedAgainError(NoLeaderError):
    """A request was redirected twice, or by a node to itself (elected, but not serving yet)."""


class RedirectedAwayError(ClusterError):
    """A redirect is refused: its target is not a configured node, or it would change the request's method."""


class UnreachableError(ClusterError):
    """No complete response arrived; ``kind`` says why (refused, reset, timed out)."""

    def __init__(self, message: str, kind: PollKind) -> None:
        super().__init__(message)
        self.kind = kind


class UnknownSystemError(ClusterError):
    """The response does not come from the expected system."""


class StatusFailedError(UnknownSystemError):
    """A status request got a 5xx, which any server may send."""


class OversizedError(UnknownSystemError):
    """The response exceeds the size limit for its request; the rest was not read."""


class RejectedError(ClusterError):
    """The system rejected the request itself, or failed on it."""


class GenericRejectionError(RejectedError):
    """A status request was rejected in a way that any server could, which does not show what system it is."""


class FullError(ClusterError):
    """The cluster is out of space and accepts no more writes."""


RETRYABLE: Final = (NoLeaderError, NotReplicatedError, UnreachableError)
"""Errors that end when the cluster recovers, so that an idempotent request may be retried."""


@dataclass(frozen=True, slots=True)
class WriteAttempt:
    """The result of one write. ``detail`` is the error text."""

    outcome: WriteOutcome
    detail: str
    node: str
    refusal: Refusal | None = None
    plugin_failed: bool = False

    @property
    def concerns_client(self) -> bool:
        """Whether the write failed for a reason that says nothing about the cluster."""
        return self.refusal is not None or self.plugin_failed
