"""The data types that a Raft node shares with its HTTP server: status, settings and write results."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum


class LogGapError(Exception):
    """The node lacks log entries that it can't get yet, so it must not serve reads."""


@dataclass(frozen=True, slots=True)
class RaftStatus:
    """A node's present view of the cluster."""

    term: int
    leader: str | None
    """The leader's name, which may be this node's; None if no leader is known."""
    serving: bool
    """Whether the node accepts writes: it leads, and its first entry of this term is committed."""


class WriteResult(Enum):
    FOUND = "found"
    """Committed, and something was changed."""
    MISSING = "missing"
    """Committed, but there was nothing to change."""
    UNKNOWN = "unknown"
    """Not committed in time; it may be later."""


@dataclass(frozen=True, slots=True)
class RaftSettings:
    name: str
    peers: tuple[str, ...]
    election_timeout_s: tuple[float, float]
    compact_after: int
    """The number of log entries that triggers a snapshot; the store's key count is used instead if that is larger."""
    first_election: bool
    """Whether the whole cluster is starting: elect as soon as all nodes are connected, instead of after a timeout."""
    fsync: bool = False
    """Whether journal, term, vote and snapshot are fsynced before they are relied on."""
    heartbeat_ms: int | None = None
    rtt_ms: int = 0
    """The simulated round-trip time between nodes."""
