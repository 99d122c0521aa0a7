"""How watches and leases are recorded in the fields of `Operation`, and their per-second samples for graphs.

| kind | client | value | revision |
|---|---|---|---|
| ``WATCH_PUT`` | `FINAL` for the last write | the number written | the write's revision |
| ``WATCH_OPEN`` | watcher | | the revision after which the watch begins |
| ``WATCH_OPEN``, ``CONFLICT`` | watcher | the last revision delivered | the last revision skipped by a compaction |
| ``WATCH_OPEN``, ``UNKNOWN`` | watcher that was moved off a silent member at the end | | |
| ``WATCH_EVENT`` | watcher | the number delivered | the event's revision |
| ``LEASE_GRANT`` | holder | | TTL in seconds |
| ``LEASE_RENEW`` | holder | `FINAL` after the run | TTL in seconds; 0: reported gone |
| ``LEASE_CHECK`` | holder | `FINAL` after the run | a `LeaseState` |

A ``WATCH_EVENT`` starts when its write was sent. The key of a lease operation is the lease's ID.
"""

from dataclasses import dataclass, field, replace

from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome

FINAL = 1
"""Marks the last watch write, and the lease operations made after the run; see the table above."""
MAX_SAMPLES = 1200
BUCKETS_PER_MS = 100
"""Histograms of watch and lease latencies count in units of 10 µs."""
WATCH_KINDS = (Kind.WATCH_PUT, Kind.WATCH_OPEN, Kind.WATCH_EVENT)
LEASE_KINDS = (Kind.LEASE_GRANT, Kind.LEASE_RENEW, Kind.LEASE_CHECK)


def client_count_marker(kind: Kind, clients: int, at: float, *, every_event: bool = False) -> Operation:
    """Return a marker operation that is recorded first and tells a check how many watchers or lease holders to expect,
    so that it can't pass without them. ``every_event`` says that watches must deliver every write."""
    return Operation(kind, "", "", clients, at, at, "", WriteOutcome.NOT_SENT, revision=int(every_event))


def is_client_count_marker(operation: Operation) -> bool:
    return operation.outcome is WriteOutcome.NOT_SENT


@dataclass(frozen=True, slots=True)
class StreamSample:
    """One second of watches and leases, for graphs."""

    start: float
    end: float
    event_ms: dict[str, float] = field(default_factory=dict)
    """By member: the max write-to-event latency."""
    silence_s: float | None = None
    """The longest time so far that any watcher received no event; None without watchers."""
    renewal_ms: dict[str, float] = field(default_factory=dict)
    """By member: the max latency of an acknowledged renewal."""
    alive: int | None = None
    """The number of leases that were renewed within their TTL; None without leases."""
    expired: int = 0
    revoked: int = 0
    """Leases lost so far: `expired` were not renewed in time, `revoked` were lost despite an acknowledged renewal."""

    def merged(self, later: StreamSample) -> StreamSample:
        """Return a sample that spans both, with the max latencies and the other values of ``later``."""

        def worst(first: dict[str, float], second: dict[str, float]) -> dict[str, float]:
            return {node: max(first.get(node, 0.0), second.get(node, 0.0)) for node in first | second}

        events, renewals = worst(self.event_ms, later.event_ms), worst(self.renewal_ms, later.renewal_ms)
        return replace(later, start=self.start, event_ms=events, renewal_ms=renewals)


def append_bounded(samples: list[StreamSample], sample: StreamSample) -> None:
    """Add a sample. Beyond `MAX_SAMPLES`, the two neighbours in the older half that span the least time are merged."""
    samples.append(sample)
    if len(samples) > MAX_SAMPLES:
        at = min(range(MAX_SAMPLES // 2), key=lambda index: samples[index + 1].end - samples[index].start)
        samples[at : at + 2] = [samples[at].merged(samples[at + 1])]
