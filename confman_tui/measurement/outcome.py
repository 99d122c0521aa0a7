"""What a run reports at its end: the totals of its requests."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from confman_tui.clients.failure_causes import Cause, ServerReply
from confman_tui.core.percentiles import AllPercentiles, MedianAndTail, ShownPercentiles
from confman_tui.settings.workload import READ_KINDS, WRITE_KINDS, OperationKind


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
    backlog: int = 0
    """See `OperationOutcome.backlog`."""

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
    backlog: int = 0
    """The successes that are not throughput: those that were still queued when the window ended."""

    @property
    def requests(self) -> int:
        return self.ok + self.failures


@dataclass(frozen=True, slots=True)
class CutOffRequest:
    """A locustfile's request that was still open, ``waited_s`` after it was sent, when Locust stopped its user."""

    kind: OperationKind
    label: str
    """Its type and name, as in `RunOutcome.named`."""
    waited_s: float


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
    """Median time that redirects added to successful requests; None when no redirect was timed."""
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
    """The totals by kind of operation, which add up to the read and write totals. Empty if not recorded."""
    client_stall_s: float | None = None
    """The longest that one user went without a success, think time excluded. None if none sent, or not recorded."""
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
    last_output: tuple[str, ...] | None = None
    """The last lines that a locustfile printed; None unless it ended the run itself, before its time."""
    left_out_s: float | None = None
    """How long the warm-up lasted: less than planned if the run was stopped in it. None if not recorded."""
    server_replies: tuple[ServerReply, ...] = ()
    """The error responses, in the order of their first occurrence. Empty if not recorded."""
    client_errors: tuple[ServerReply, ...] = ()
    """The failures without an error response, such as timeouts. Their ``text`` is the client's, and may be empty."""
    window_s: float | None = None
    """The length of the measured window. None if not recorded: rates are then over the whole duration."""
    final_wait_s: float = 0.0
    """The time from the window's end to ``ended``, in which the run only waited for its last responses."""
    ok_from_warmup: int = 0
    """The warm-up's requests that succeeded in the window. Locust's statistics count them, these totals don't."""
    hung_requests: int = 0
    """A locustfile's requests that had waited unusually long when their users were stopped. They are in no count."""
    stall_unfinished: bool = False
    """Whether a user was stopped in the middle of a stall."""
    ok_after_window: int = 0
    """The successes that ended after the window. 0 if not recorded."""
    shortfall: int = 0
    """Like the backlog of all requests, but from 1 % of the successes on, where `rps` is corrected from 3 % on."""
    think_s: float | None = None
    """How much of the window a user spent in think time: the mean of those that sent a request. Only with a count."""
    hung: tuple[CutOffRequest, ...] = ()
    """The requests that `hung_requests` counts; empty if not recorded."""

    def first_request_at(self, planned_warmup_s: float) -> float:
        """Return the time at which the load began, including any warm-up."""
        return self.started - (planned_warmup_s if self.left_out_s is None else self.left_out_s)

    @property
    def stopped_at(self) -> float:
        """The end of the measured window."""
        return self.ended - self.final_wait_s

    @property
    def measured_s(self) -> float:
        """The time that all of the run's rates are over."""
        return self.ended - self.started if self.window_s is None else self.window_s

    def backlog_of(self, kinds: Collection[OperationKind] = tuple(OperationKind)) -> int:
        return sum(part.backlog for kind, part in self.operations.items() if kind in kinds)

    @property
    def rps(self) -> float:
        return self._per_second(self.reads_ok + self.writes_ok - self.backlog_of())

    @property
    def unserved(self) -> int:
        """By how many requests an open loop had fallen behind at its end."""
        return self.not_started + max(self.shortfall, self.backlog_of())

    @property
    def read_rps(self) -> float:
        return self._per_second(self.reads_ok - self.backlog_of(READ_KINDS))

    @property
    def write_rps(self) -> float:
        return self._per_second(self.writes_ok - self.backlog_of(WRITE_KINDS))

    def rps_of(self, part: OperationOutcome | NodeOutcome) -> float:
        return self._per_second(part.ok - part.backlog)

    def _per_second(self, count: int) -> float:
        return count / self.measured_s if self.measured_s > 0 else 0.0
