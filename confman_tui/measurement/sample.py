"""What a run reports while it lasts: a `SecondSample` for each second, and the engine's state."""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace

import msgspec

from confman_tui.clients.failure_causes import Cause, ServerReply
from confman_tui.clients.failure_log import FailedRequests
from confman_tui.core.machine.local_limits import LocalLimit
from confman_tui.core.percentiles import MedianAndTail, ShownPercentiles
from confman_tui.core.periods import Period
from confman_tui.settings.workload import OperationKind


@dataclass(frozen=True, slots=True)
class OperationSample(MedianAndTail):
    """The requests of one kind that ended within one second."""

    ok: int
    failed: int
    latencies: Mapping[int, int] = field(default_factory=dict, compare=False, repr=False)
    """The number of successful requests by latency in µs. Empty after `SecondSample.compacted`."""
    ok_after_window: int = 0
    """How many of the successful requests ended after the load was told to stop."""
    timeouts: Mapping[int, int] = field(default_factory=dict, compare=False, repr=False)
    """Like `latencies`, for the requests that timed out, or failed only after a second or more."""

    def compacted(self) -> OperationSample:
        return replace(self, latencies={}, timeouts={})

    @classmethod
    def merged(cls, parts: Collection[OperationSample], latencies: Mapping[int, int] | None = None) -> OperationSample:
        """Add up samples, without percentiles. Pass their merged ``latencies`` if these are at hand."""
        if latencies is None:
            latencies = merged_latencies(part.latencies for part in parts)
        ok, failed = sum(part.ok for part in parts), sum(part.failed for part in parts)
        ok_after_window = sum(part.ok_after_window for part in parts)
        timeouts = merged_latencies(part.timeouts for part in parts)
        return cls(ok, failed, latencies, ok_after_window, timeouts, **cls.no_percentiles())


def merged_latencies(parts: Iterable[Mapping[int, int]]) -> Mapping[int, int]:
    """Add up mappings of latency to request count. A single non-empty mapping is not copied."""
    filled = [part for part in parts if part]
    if len(filled) == 1:
        return filled[0]
    whole = Counter[int]()
    for part in filled:
        whole.update(part)
    return whole


SLICES_PER_S = 10


@dataclass(frozen=True, slots=True)
class Slice(ShownPercentiles):
    """The requests that ended within 100 ms, for graphs. Percentiles are up to 3 % too low, and are shared with
    neighbouring slices where one has too few requests. Two samples may each hold a part of the same slice."""

    number: int
    """The slice's start in tenths of a second since the epoch."""
    reads_ok: int
    writes_ok: int
    failed: Mapping[Cause, int]
    failed_after_ms: Mapping[Cause, int] = field(default_factory=dict)
    """How long the slowest failed request of each cause waited; empty if not recorded."""


@dataclass(frozen=True, slots=True)
class NodeSample(MedianAndTail):
    """One second's requests to one node. A redirected request counts for the node that it was sent to first."""

    ok: int
    failed: int
    waiting_s: float = 0.0
    """The age of the oldest open request at the second's end; 0 below `MIN_WAITING_S`."""

    @property
    def is_hanging(self) -> bool:
        """Whether a request has been open for much longer than the p99 suggests."""
        return self.waiting_s > 2 * (self.p99_us or 0) / 1e6


MIN_WAITING_S = 0.25
MIN_RATE_SAMPLE_S = 0.5
"""A shorter time, as at the end of a run, gives no reliable rate."""
UNKNOWN_NODE = "elsewhere"
"""The node of a request whose URL has none of the cluster's addresses."""


@dataclass(frozen=True, slots=True)
class SecondSample(ShownPercentiles):
    """The exact metrics of the requests that ended within one second of a run, [start, end).
    ``per_node`` counts the requests by node."""

    start: float
    end: float
    users: int
    reads_ok: int
    writes_ok: int
    failed: Mapping[Cause, int]
    in_flight: int
    oldest_in_flight_s: float
    per_node: Mapping[str, int]
    engine_cpu: float
    """CPU of the engine's thread, as a share of one core."""
    hub_lag_s: float
    """The longest delay of a 50 ms timer on the load's event loop; with workers, the worst of theirs."""
    reads_failed: int = 0
    writes_failed: int = 0
    warmup: bool = False
    uncorrected_p50_us: int | None = None
    uncorrected_p99_us: int | None = None
    uncorrected_max_us: int | None = None
    """Uncorrected latencies count from each request's actual start. None in a closed loop."""
    not_started: int = 0
    """Open loop: requests that were due by the second's end and had not begun."""
    schedule_lag_s: float = 0.0
    """Open loop: the longest time that a request began late in this second, or was overdue at its end."""
    rate: float | None = None
    """The target requests per second at the second's end; None in a closed loop."""
    worker_cpu: Mapping[str, float] = field(default_factory=dict)
    """CPU of each worker process, as a share of one core."""
    reads_within: tuple[tuple[float, float, int, int], ...] = ()
    """Read counts as (start, end, succeeded, failed), for each interval of about 50 ms in which a read ended."""
    latencies: Mapping[int, int] = field(default_factory=dict, compare=False, repr=False)
    """The number of successful requests by latency in µs. Must not be changed."""
    worker_wait: Mapping[str, float] = field(default_factory=dict)
    """The share of time in which each worker was ready to run but had no core (Linux only)."""
    error_texts: Mapping[str, int] = field(default_factory=dict)
    error_causes: Mapping[str, Cause] = field(default_factory=dict)
    """The cause of each of the ``error_texts``."""
    operations: Mapping[OperationKind, OperationSample] = field(default_factory=dict)
    client_stall_s: float | None = None
    """The longest time that one user waited for a success, among the waits that ended in this second or go on."""
    stalled: tuple[int, ...] = field(default=(), repr=False)
    """The numbers of the users that had a failed request or waited at least a second. Empty after `compacted`."""
    still_stalled: int = 0
    """How many stalled users are still waiting at the second's end."""
    stall_unfinished: bool = False
    """Whether a user was stopped in a stall."""
    named: Mapping[str, OperationSample] = field(default_factory=dict)
    """A locustfile's requests by type and name, such as ``GET /config``."""
    per_member: Mapping[str, int] = field(default_factory=dict)
    """The requests to load balancers by the name of the member that responded, which is empty if unknown."""
    unsent: Mapping[LocalLimit, int] = field(default_factory=dict)
    """The number of requests that failed because this machine ran out of a resource, by resource."""
    slices: tuple[Slice, ...] = field(default=(), repr=False)
    """The slices in which a request ended; empty if not recorded."""
    longest_failure_s: float = 0.0
    """The longest response time of a failed request, which tells when they were sent at the earliest."""
    stalled_count: int = 0
    """The number of users in `stalled`, which `compacted` keeps."""
    server_replies: tuple[ServerReply, ...] = ()
    """The error responses of this second. A `ReplyCollector` adds up those of several."""
    client_errors: tuple[ServerReply, ...] = ()
    """The other failures of this second, as in `RunOutcome.client_errors`."""
    by_node: Mapping[str, NodeSample] | None = None
    """The nodes that had requests. None if not recorded."""
    engine_wait: float | None = None
    """The share of time in which the engine's thread was ready to run but had no core; None if not recorded, as
    outside Linux."""
    start_up_share: float = 0.0
    """The share of this second that lies before a locustfile's first user."""
    stopped_at: float | None = None
    """The end of the measured window; None while the load goes on, or if not recorded."""
    without_warmup: SecondSample | None = field(default=None, compare=False, repr=False)
    """Set if requests of the warm-up ended in this second of the measured window. None after `compacted`."""
    standstills: tuple[Period, ...] = ()
    """When a process with users stood still, as far as that became known in this second. A sleep has no length."""
    lacks_worker: bool = False
    """Whether a worker with users has not reported this second in time, or was lost."""
    counted: int | None = None
    """In a run with a count, how many of these requests have ended so far."""
    failed_requests: tuple[FailedRequests, ...] = field(default=(), compare=False, repr=False)
    """When and where the failed requests were open. Empty after `compacted`."""

    @property
    def measured(self) -> SecondSample:
        """This second of the measured window, with only the run's own requests."""
        return self.without_warmup or self

    @property
    def is_before_load(self) -> bool:
        return self.start_up_share >= 1.0

    @property
    def load_start(self) -> float:
        return self.start + self.start_up_share * (self.end - self.start)

    @property
    def load_s(self) -> float:
        """The sample's length without any start-up, and without the wait for the last responses."""
        return max(0.0, min(self.end, self.stopped_at or self.end) - self.load_start)

    @property
    def rps(self) -> float:
        """The successes per second while the load went on or, if it hardly did any more, in the whole sample."""
        if self.load_s < MIN_RATE_SAMPLE_S:
            return self.ok / max(self.end - self.start, 1e-3)
        return (self.ok - sum(part.ok_after_window for part in self.operations.values())) / self.load_s

    def of_node(self, node: str) -> NodeSample | None:
        """Return a node's requests; None if they are unknown. That a node had none is only known if the load has
        reported, and no request went to a load balancer or to an unknown destination."""
        if self.by_node is None:
            return None
        if node in self.by_node:
            return self.by_node[node]
        placed = sum(self.per_node.values()) - self.per_node.get(UNKNOWN_NODE, 0)
        if not self.users or self.per_member or placed < self.ok + self.failures:
            return None
        return NodeSample(0, 0, p50_us=None, p99_us=None)

    def combined(self, kinds: Collection[OperationKind]) -> OperationSample:
        """Return the sum of this second's samples of the given kinds of operation."""
        parts = [part for kind, part in self.operations.items() if kind in kinds]
        return OperationSample.merged(parts, self.latencies if len(parts) == len(self.operations) else None)

    def compacted(self) -> SecondSample:
        """Return a copy that takes less memory: without per-operation latencies, stalled users and failed requests."""
        operations = {kind: part.compacted() for kind, part in self.operations.items()}
        named = {name: part.compacted() for name, part in self.named.items()}
        return replace(self, stalled=(), operations=operations, named=named, without_warmup=None, failed_requests=())

    @property
    def ok(self) -> int:
        return self.reads_ok + self.writes_ok

    @property
    def failures(self) -> int:
        return sum(self.failed.values())


class EngineHealth(msgspec.Struct, frozen=True):
    """The load engine's current state. While ``stopping``, a run only waits for its requests in flight."""

    running: bool = False
    stopping: bool = False
    users: int = 0
    in_flight: int = 0
