"""What a system must provide for the watch and lease workloads."""

from collections.abc import Generator, Sequence
from enum import IntEnum
from typing import Any, NamedTuple, Protocol

from confman_tui.core.nesting import parse_json
from confman_tui.systems.interface import HttpRequest


class CallResponse(NamedTuple):
    status: int
    body: bytes

    def json(self) -> Any:
        """Parse the body of a 200. Raise ValueError for any other response."""
        if self.status != 200:
            raise ValueError(f"status {self.status}")
        return parse_json(self.body)


type Call[T] = Generator[HttpRequest, CallResponse, T]
"""Yields requests, is sent their responses, and returns the result. A bad response raises one of `cas.MALFORMED`."""


class Changes(NamedTuple):
    """One message of a watch: the key's changes, or the reason why the watch ended."""

    events: Sequence[tuple[int, int]] = ()
    """(revision, number that `Streams.put` wrote) for each change; the number is 0 if someone else changed the key."""
    compacted: int = 0
    """If the watch was cancelled by a compaction: the oldest revision that can still be watched."""
    error: str = ""


class GrantedLease(NamedTuple):
    """An etcd lease or a Consul session."""

    id: str
    """The lease's ID as the system's own tools print it."""
    ttl_s: int
    """The granted time to live; 0 if an earlier attempt with an unknown outcome had already created the lease."""
    owner: tuple[str, int] | None = None
    """The name and creation index of the Consul catalog node that owns the session; None if it can't be read."""


class LeaseState(IntEnum):
    """The state of a lease, confirmed by a quorum. Saved histories store the numbers."""

    ALIVE = 1
    GONE = 2
    NODE_REMOVED = 3
    """Consul ended the session because its node was removed from the catalog, which is documented behaviour."""
    GONE_UNEXPLAINED = 4
    """The session no longer exists, and it is unknown whether its node was removed from the catalog."""


class Streams(Protocol):
    """The requests for watches and leases. Keys are given with their namespace."""

    every_event: bool
    """Whether a watch is a stream of all changes. Otherwise each request returns only the newest value."""
    limits_connections: bool
    """Whether a node limits connections per client address, so that hanging requests can lock out other clients."""
    max_watchers: int
    ttl_s: int
    ttl_range_s: tuple[int, int]
    """The min and max TTL of a lease; ``ttl_s`` is the default."""

    def put(self, key: str, number: int) -> Call[int]:
        """Set a key to ``number``, and return the revision of that write."""

    def watch(self, key: str, after: int, consistency: str) -> HttpRequest:
        """Build a request that watches a key for changes after the revision ``after``."""

    def changes(self, response: CallResponse) -> Changes:
        """Parse one message of a watch. A malformed message raises one of the exceptions in `cas.MALFORMED`."""

    def grant(self, run: int, serial: int, ttl_s: int) -> Call[GrantedLease]:
        """Create a run's lease number ``serial``. ``run`` is the run's random 62-bit ID, which `granted` also takes."""

    def renew(self, lease: GrantedLease) -> Call[int]:
        """Renew a lease, and return its TTL in seconds; 0 if the server does not know it."""

    def check(self, lease: GrantedLease, key: str) -> Call[LeaseState]:
        """Check with a quorum whether a lease exists. The check may write to ``key``, so as to go through Raft."""

    def granted(self, run: int, serials: int) -> Call[list[str]]:
        """Return the IDs of all leases that a run may have created with serial numbers below ``serials``."""

    def revoke(self, lease_id: str) -> Call[None]: ...


def whole(value: Any) -> int:
    """Parse a revision or TTL. Raise ValueError unless it is a non-negative signed 64-bit integer."""
    number = int(value)
    if not 0 <= number < 1 << 63:
        raise ValueError("out of range")
    return number


def written_number(value: bytes) -> int:
    """Parse the number that `Streams.put` wrote; 0 for any other value."""
    return int(value) if value.isdigit() and len(value) < 16 else 0
