"""The data types that a Raft node shares with its HTTP server: status and write results."""

from enum import Enum

import msgspec


class LogGapError(Exception):
    """The node lacks log entries that it can't get yet, so it must not serve reads."""


class RaftStatus(msgspec.Struct, frozen=True):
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
    """Indeterminate: not committed in time, but the write may still be committed later."""
