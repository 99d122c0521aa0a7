"""`Operation`: the record of a finished request, shared by the load's clients, the checks and the saved run."""

from enum import IntEnum
from typing import Annotated, Protocol

from msgspec import Meta, Struct

from confman_tui.history.write_outcome import WriteOutcome

NO_VALUE = 0
"""`Operation.value` of a delete, and of a read that found no key."""
BEHIND = 1
"""A bit flag in the `Operation.revision` of a `Kind.VERIFY`: its nodes had not caught up."""


class Kind(IntEnum):
    """What an operation does. Saved histories store the numbers, so a number never changes its meaning."""

    GET = 0
    PUT = 1
    """Writes a new key."""
    OVERWRITE = 2
    DELETE = 3
    LIST = 4
    CAS = 5
    PROBE = 6
    """A probe write outside a run. It shows whether writes succeed, and is not logged."""
    REGISTER_READ = 7
    REGISTER_WRITE = 8
    WATCH_PUT = 9
    """A write to a watched key. `confman_tui.history.stream_records` describes the watch and lease kinds."""
    WATCH_OPEN = 10
    WATCH_EVENT = 11
    LEASE_GRANT = 12
    LEASE_RENEW = 13
    LEASE_CHECK = 14
    SEED = 15
    """The write that seeded a key before the run. It is logged only if the key is to be read back."""
    VALUE_READ = 16
    """A read of the load that found a value other than the seeded one; ``revision`` is the value's length."""
    OTHER_KEY_READ = 17
    """A read of the load that got the entry of another key; ``value`` is that entry's."""
    MISSED_READ = 18
    """A read of the load that was promised to be linearizable, and did not find a seeded key."""
    VERIFY = 32
    """The read-back of a written key after the run."""


READ_BACK = frozenset((Kind.PUT, Kind.OVERWRITE, Kind.DELETE))
"""The kinds whose keys the durability check reads back after a run."""
WRITES = READ_BACK | {Kind.CAS, Kind.PROBE}
"""The kinds by which write downtime is measured. `OperationSink.started` is called when such a write is sent."""
DOUBTFUL_READS = frozenset((Kind.VALUE_READ, Kind.OTHER_KEY_READ, Kind.MISSED_READ))
"""The kinds under which those of the load's reads are logged that need a check after the run."""


class Operation(Struct, frozen=True, array_like=True, gc=False):
    """A finished request. Times are seconds since the epoch, on the program's clock."""

    kind: Kind
    namespace: str
    key: str
    value: Annotated[int, Meta(ge=0)]
    """64 bits: the number that was written or read, or the `value_digest` of a payload. For a counter, which the load
    increments by compare-and-swap (CAS), it is the count itself."""
    start: float
    end: float
    node: str
    """Base URL of the node that responded, or that was tried last."""
    outcome: WriteOutcome
    """Success (``ACKNOWLEDGED``), failure without effect (``REFUSED``, ``CONFLICT``) or indeterminate (``UNKNOWN``)."""
    due: float | None = None
    """The scheduled send time of a request in an open loop. Not logged."""
    client: Annotated[int, Meta(ge=0, lt=1 << 32)] = 0
    """Number of the user, reader or watcher."""
    revision: Annotated[int, Meta(ge=-(1 << 63), le=(1 << 63) - 1)] = 0
    """A second number, whose meaning depends on the kind. A `Kind.CAS` has the value that it expects here: for a
    counter that is the old count, and not the store's revision. A `Kind.VERIFY` has flags such as `BEHIND`, a watch's
    event has the store's revision, and a lease's grant has the TTL."""
    rejected: bool = False
    """Whether the request was invalid, throttled or denied, which says nothing about availability. Not logged."""

    @property
    def ok(self) -> bool:
        return self.outcome is WriteOutcome.ACKNOWLEDGED

    @property
    def never_applied(self) -> bool:
        return self.outcome in (WriteOutcome.REFUSED, WriteOutcome.NOT_SENT)


class OperationSink(Protocol):
    """Receives operations from any thread. A call must not take more than a microsecond or two."""

    def started(self, at: float) -> None:
        """Record that a write (one of `WRITES`) is being sent."""

    def ended(self, operation: Operation, /) -> None:
        """Record a finished operation. Of the load's reads, only the `DOUBTFUL_READS` are reported here."""
