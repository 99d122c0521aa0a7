"""The values that a Raft node exchanges with the HTTP side: status, options, outcomes of writes."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum


class GapError(Exception):
    """The node lacks entries that it can't get yet, so it must not answer as if it had all."""


@dataclass(frozen=True, slots=True)
class RaftStatus:
    """A node's present view of the cluster."""

    term: int
    leader: str | None
    """Name of the node that it considers the leader (perhaps itself); None if it knows none."""
    serving: bool
    """Whether it leads and its first entry of this term is committed: only then it accepts writes."""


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
    """Entries in the log before it is replaced by a snapshot; more when there are more entries in the store."""
    first_election: bool
    """Whether the whole cluster is starting: elect as soon as all nodes are connected, instead of after a timeout."""
    fsync: bool = False
    """Whether journal, term, vote and snapshot must be on the disk before they count, not only with the kernel."""
    heartbeat_ms: int | None = None
    rtt_ms: int = 0
