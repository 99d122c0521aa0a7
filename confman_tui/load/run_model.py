"""A run's plan, samples and outcome: plain frozen values, without Locust. Times are seconds since the epoch on the
program's steady clock; latencies are whole microseconds."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum
from pathlib import Path

from confman_tui.clients.tls import DEFAULT_TLS_OPTIONS, TlsOptions
from confman_tui.core.machine.local_limits import LocalLimit
from confman_tui.core.percentiles import AllPercentiles, MedianAndTail, ShownPercentiles
from confman_tui.core.secret import Secret
from confman_tui.settings.options.run_parameters import RunParameters
from confman_tui.settings.scenarios import REQUEST_TIMEOUT_S, ReadRouting, Routing, Target
from confman_tui.settings.workload import OperationKind, Workload
from confman_tui.systems import CONFMANS_ACCESS, SYSTEMS
from confman_tui.systems.interface import Access
from confman_tui.workloads.keyspace import KeySpace


class Cause(StrEnum):
    """Why a request failed."""

    REFUSED = "refused"
    """Nothing listens at the port: the request was not sent."""
    RESET = "reset"
    """The connection was closed or reset before the response was complete."""
    TIMEOUT = "timeout"
    NO_LEADER = "no_leader"
    NOT_REPLICATED = "not_replicated"
    """The cluster did not confirm the write in time: its outcome is indeterminate."""
    REDIRECTED_AGAIN = "redirected_again"
    """The target of the first redirect redirected the request again, as a new leader does before it serves."""
    REDIRECTED_AWAY = "redirected_away"
    """The redirect was not followed, for example because it leads to none of the configured nodes."""
    WRONG_ANSWER = "wrong_answer"
    """A 200 whose body does not match the key that was read or written."""
    TOO_LARGE = "too_large"
    """The response exceeded the size limit; the rest was not read."""
    OUT_OF_FILES = "out_of_files"
    """No connection could be opened: this process, or the machine, is out of file descriptors."""
    THIS_MACHINE = "this_machine"
    """The request could not be sent, because this machine ran out of another resource, such as ports or memory."""
    ERROR_STATUS = "error_status"
    """A response with an unexpected status, such as 500; the text names the status and the node."""
    OTHER = "other"
    THROTTLED = "throttled"
    """A rate limit refused the request."""
    DENIED = "denied"
    """The credentials were not accepted, or lack the permission."""
    PLUGIN_ERROR = "plugin_error"
    """The system's plug-in raised an exception."""


CAUSE_TEXT: dict[Cause, str] = {
    Cause.REFUSED: "refused",
    Cause.RESET: "reset",
    Cause.TIMEOUT: "timeout",
    Cause.NO_LEADER: "no leader",
    Cause.NOT_REPLICATED: "outcome unknown",
    Cause.REDIRECTED_AGAIN: "redirected again",
    Cause.REDIRECTED_AWAY: "redirected away",
    Cause.WRONG_ANSWER: "wrong answer",
    Cause.TOO_LARGE: "too large",
    Cause.OUT_OF_FILES: "out of file descriptors",
    Cause.THIS_MACHINE: "this machine",
    Cause.ERROR_STATUS: "error status",
    Cause.OTHER: "other",
    Cause.THROTTLED: "throttled",
    Cause.DENIED: "denied",
    Cause.PLUGIN_ERROR: "plug-in error",
}
"""What people read for each cause."""
SAVED_CAUSE_TEXT = CAUSE_TEXT | {Cause.NOT_REPLICATED: "not replicated"}
"""What the error texts in JSON and CSV files call each cause. Scripts depend on these."""
LOCAL_CAUSES = frozenset((Cause.OUT_OF_FILES, Cause.THIS_MACHINE))
"""Failures that say nothing of the cluster: the request never left this machine."""
REFUSAL_CAUSES = frozenset((Cause.THROTTLED, Cause.DENIED))
NOT_THE_CLUSTERS_CAUSES = REFUSAL_CAUSES | {Cause.PLUGIN_ERROR}
"""Failures that are about this client or its plug-in. They are never downtime, and have findings of their own."""
LOCUST_ROWS = {kind: (kind.upper(), f"/config/[key] {kind.upper()}") for kind in OperationKind}
"""Type and name of each operation in Locust's events and statistics, the same on every system."""


@dataclass(frozen=True, kw_only=True)
class RunPlan(RunParameters):
    """Everything the engine needs to know about one run. ``keys`` are the seeded (namespace, key) pairs to read.
    A ``duration_s`` of None means until stopped. The warm-up counts in the samples, but not in the outcome."""

    scenario: str
    users: int
    target: Target
    """Whether the scenario's requests are meant for the leader or for any node."""
    workload: Workload
    namespaces: tuple[str, ...]
    keys: tuple[tuple[str, str], ...]
    api_key: Secret = field(repr=False)
    csv_prefix: Path | None = None
    """Prefix of Locust's four CSV files, or None to write none."""
    workers: int = 0
    """The number of worker processes; 0: the engine's thread generates the load."""
    request_timeout_s: float = REQUEST_TIMEOUT_S
    seeded_bytes: int = 0
    """The size of the seeded values under ``keys``; 0 if it is unknown, in which case a read accepts any value."""
    tls: TlsOptions = DEFAULT_TLS_OPTIONS
    access: Access = CONFMANS_ACCESS
    """The system, protocol, read consistency and account that requests use."""
    full_history: bool = False
    """Whether Locust's ``_stats_history.csv`` has rows for each kind of request (`CsvFiles`)."""
    key_space: KeySpace | None = None
    """The keys that overwrites, deletes, lists and compare-and-swaps work on; None until they are seeded."""
    warmup_keys: tuple[tuple[str, str], ...] = ()
    """The (namespace, key) pairs that the warm-up overwrites in place of its puts and deletes; none until seeded."""
    routing: Routing = Routing.HEALTHY
    check_values: str = "off"
    """``--check-values``, or ``off`` if the run does not know every write to the keys that it reads."""
    file_sets_users: bool = False
    """Whether a locustfile decides the number of users, by a load shape or by fixed counts."""

    @property
    def write_share(self) -> float:
        return self.workload.write_share

    @property
    def wait_s(self) -> tuple[float, float]:
        """The minimum and maximum think time between a user's requests."""
        return self.workload.think_s

    @property
    def writes_to(self) -> ReadRouting:
        """The set of nodes that get the writes, given the routing, the target and the system."""
        if self.routing is not Routing.HEALTHY:
            return ReadRouting.ALL
        if self.writes is not None:
            return self.writes
        if self.target is Target.LEADER:
            return ReadRouting.ALL if SYSTEMS[self.access.system].facts.any_node_writes else ReadRouting.LEADER
        # a client that knows the followers also knows the leader
        return ReadRouting.LEADER if self.reads is ReadRouting.FOLLOWERS else self.reads

    @property
    def value_bytes(self) -> int:
        """The mean size of written values or, in a read-only run, of the values read; 0 if unknown."""
        return self.seeded_bytes if self.workload.read_only else self.workload.mean_value_bytes(self.payload_bytes)


@dataclass(frozen=True, slots=True)
class OperationSample(MedianAndTail):
    """The requests of one kind that ended within one second."""

    ok: int
    failed: int
    latencies: Mapping[int, int] = field(default_factory=dict, compare=False, repr=False)
    """The number of successful requests by latency in µs. Empty after `SecondSample.compacted`."""

    @classmethod
    def merged(cls, parts: Collection[OperationSample], latencies: Mapping[int, int] | None = None) -> OperationSample:
        """Add up samples, without percentiles. Pass their merged ``latencies`` if these are at hand."""
        if latencies is None:
            latencies = merged_latencies(part.latencies for part in parts)
        ok, failed = sum(part.ok for part in parts), sum(part.failed for part in parts)
        return cls(ok, failed, latencies, **cls.no_percentiles())


def merged_latencies(parts: Iterable[Mapping[int, int]]) -> Mapping[int, int]:
    """Add up mappings of latency to request count. A single non-empty mapping is not copied."""
    filled = [part for part in parts if part]
    if len(filled) == 1:
        return filled[0]
    whole = Counter[int]()
    for part in filled:
        whole.update(part)
    return whole


@dataclass(frozen=True, slots=True)
class ServerReply:
    """What a node replied to ``count`` failed requests, which ended from ``first_at`` to ``last_at``."""

    cause: Cause
    node: str
    """The base URL of the node that replied, which after a redirect is its target."""
    status: int | None
    """The HTTP status; None with gRPC, and without a ``text``."""
    text: str | None
    """The server's message, which may be empty. None stands for all replies beyond the limits on distinct ones."""
    count: int
    first_at: float
    last_at: float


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
    """How long the slowest failed request of each cause waited; empty in older saved runs."""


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
    named: Mapping[str, OperationSample] = field(default_factory=dict)
    """A locustfile's requests by type and name, such as ``GET /config``."""
    per_member: Mapping[str, int] = field(default_factory=dict)
    """The requests to load balancers by the name of the member that responded, which is empty if unknown."""
    unsent: Mapping[LocalLimit, int] = field(default_factory=dict)
    """The number of requests that failed because this machine ran out of a resource, by resource."""
    slices: tuple[Slice, ...] = field(default=(), repr=False)
    """The slices in which a request ended; empty if unknown, as in older saved runs."""
    longest_failure_s: float = 0.0
    """The longest response time of a failed request, which tells when they were sent at the earliest."""
    stalled_count: int = 0
    """The number of users in `stalled`, which `compacted` keeps."""
    server_replies: tuple[ServerReply, ...] = ()
    """The error responses of this second. A `ReplyCollector` adds up those of several."""
    client_errors: tuple[ServerReply, ...] = ()
    """The other failures of this second, as in `RunOutcome.client_errors`."""
    by_node: Mapping[str, NodeSample] | None = None
    """The nodes that had requests. None if saved by 0.7.0 or earlier."""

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
        """Return a copy that takes less memory: it has no per-operation latencies and no list of stalled users."""
        operations = {kind: replace(part, latencies={}) for kind, part in self.operations.items()}
        named = {name: replace(part, latencies={}) for name, part in self.named.items()}
        return replace(self, stalled=(), operations=operations, named=named)

    @property
    def ok(self) -> int:
        return self.reads_ok + self.writes_ok

    @property
    def failures(self) -> int:
        return sum(self.failed.values())


@dataclass(frozen=True, slots=True)
class OpeningSeconds(MedianAndTail):
    """The metrics of a run's first seconds, when connections are set up and the server warms up. The fields that start
    with ``rest_`` describe the remainder of the run."""

    seconds: float
    ok: int
    failures: int
    max_us: int | None = field(kw_only=True)
    left_out: bool
    """Whether the run's totals exclude these seconds, which they do only if a warm-up was configured."""
    rest_rps: float
    rest_p50_us: int | None
    rest_p99_us: int | None

    @property
    def rps(self) -> float:
        """Successful requests per second, like ``rest_rps``."""
        return self.ok / self.seconds if self.seconds > 0 else 0.0


@dataclass(frozen=True, slots=True)
class UncorrectedLatencies(AllPercentiles):
    """An open loop's latencies from each request's actual start: not corrected for coordinated omission."""

    histogram: str
    """Encoded like `RunOutcome.histogram`."""


@dataclass(frozen=True, slots=True)
class NodeOutcome(MedianAndTail):
    """The totals of a run's requests to one node. A redirected request counts, with its whole latency, for the node
    that it was first sent to."""

    node: str
    reads_ok: int
    writes_ok: int
    reads_failed: int
    writes_failed: int

    @property
    def ok(self) -> int:
        return self.reads_ok + self.writes_ok

    @property
    def failed(self) -> int:
        return self.reads_failed + self.writes_failed

    @property
    def reads(self) -> int:
        return self.reads_ok + self.reads_failed

    @property
    def writes(self) -> int:
        return self.writes_ok + self.writes_failed

    @property
    def requests(self) -> int:
        return self.ok + self.failed


@dataclass(frozen=True, slots=True)
class OperationOutcome(ShownPercentiles):
    """A run's requests of one kind."""

    ok: int
    failures: int
    p999_us: int | None = field(kw_only=True)
    histogram: str
    """Encoded like `RunOutcome.histogram`."""

    @property
    def requests(self) -> int:
        return self.ok + self.failures


@dataclass(frozen=True, slots=True)
class TaskError:
    """The exceptions that a locustfile's code raised at one place; ``frames`` is the traceback, outermost first."""

    count: int
    message: str
    frames: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class RunOutcome(AllPercentiles):
    """The totals of one run. Latencies count from each request's intended start (closed loop: actual start).
    ``per_node`` counts the requests by node, and ``redirected`` those that followed a redirect."""

    started: float
    ended: float
    requests: int
    failures: int
    failures_by_cause: Mapping[Cause, int]
    error_texts: Mapping[str, int]
    """The number of failures by normalised error text, which has no key or URL path in it."""
    reads_ok: int
    writes_ok: int
    histogram: str
    """HdrHistogram of successful requests (1 µs to 60 s, 3 digits), its V2 encoding in base64."""
    read_histogram: str
    write_histogram: str
    per_node: Mapping[str, int]
    redirected: int
    files: tuple[Path, ...]
    """The paths of Locust's CSV files that were written for this run."""
    stopped_early: bool
    reads_failed: int = 0
    writes_failed: int = 0
    redirect_p50_us: int | None = None
    """Median time that redirects added to successful requests; None when none was redirected."""
    redirect_max_us: int | None = None
    file_error: str = ""
    """Why Locust's CSV files could not be written; empty if they were written or not requested."""
    opening: OpeningSeconds | None = None
    """The metrics of the run's first seconds; None if the run was too short to report them separately."""
    uncorrected: UncorrectedLatencies | None = None
    """Latencies from each request's actual start; None in a closed loop."""
    not_started: int = 0
    """Open loop: requests that were due before the run's end and never began."""
    schedule_lag_s: float = 0.0
    """Open loop: the longest time that a request was overdue, whether or not it was eventually sent."""
    invalid: str = ""
    """Why the run did not generate the requested load (a worker died, for example); empty if it did."""
    by_node: tuple[NodeOutcome, ...] = ()
    """The totals of each node that received requests, sorted by address. They add up to the run's totals, except for a
    locustfile's requests without a URL."""
    operations: Mapping[OperationKind, OperationOutcome] = field(default_factory=dict)
    """The totals by kind of operation, which add up to the read and write totals. Empty in runs saved by 0.2.0."""
    client_stall_s: float | None = None
    """The longest that one user went without a success, think time excluded. None without requests, or from 0.2.0."""
    stalled_users: int = 0
    """How many users had a failed request or waited for at least a second."""
    named: Mapping[str, OperationOutcome] = field(default_factory=dict)
    """A locustfile's requests by type and name, such as ``GET /config``. `operations` counts them as gets and puts."""
    by_member: tuple[NodeOutcome, ...] = ()
    """The requests to load balancers by the member that responded. ``node`` is its name, or empty if unknown."""
    task_errors: tuple[TaskError, ...] = ()
    locustfile_exit_code: int = 0
    """The exit code that a locustfile chose, as with ``environment.process_exit_code``."""
    locust_exit_code: int = 0
    """The code with which Locust ended a locustfile's run, for whatever reason."""
    errors_accepted: bool = False
    """Whether a locustfile or its options chose the exit code 0, even for failed requests and exceptions."""
    shape_users: int | None = None
    """The highest number of users that a locustfile's load shape reached; None without a shape."""
    error_causes: Mapping[str, Cause] = field(default_factory=dict)
    """The cause of each of the ``error_texts``."""
    reset_ignored: bool = False
    """Whether a locustfile reset Locust's statistics during the run, which these totals don't follow."""
    left_out_s: float | None = None
    """How long the warm-up lasted: less than planned if the run was stopped in it. None if saved before 0.7.0."""
    server_replies: tuple[ServerReply, ...] = ()
    """The error responses, in the order of their first occurrence. Empty if saved by 0.7.0 or earlier."""
    client_errors: tuple[ServerReply, ...] = ()
    """The failures without an error response, such as timeouts. Their ``text`` is the client's, and may be empty."""

    def first_request_at(self, planned_warmup_s: float) -> float:
        """Return the time at which the load began, including any warm-up."""
        return self.started - (planned_warmup_s if self.left_out_s is None else self.left_out_s)

    @property
    def rps(self) -> float:
        seconds = self.ended - self.started
        return (self.reads_ok + self.writes_ok) / seconds if seconds > 0 else 0.0


@dataclass(frozen=True, slots=True)
class EngineHealth:
    """The load engine's current state. While ``stopping``, a run only waits for its requests in flight."""

    running: bool = False
    stopping: bool = False
    users: int = 0
    in_flight: int = 0
