"""Exact counts of one process's requests in one second; the counts of several processes add up without loss. Workers
send these counts to their master, so each field has bounds, far beyond what an honest worker needs but small enough for
the master's memory. Decoding a value outside its bounds raises ValueError."""

from collections.abc import Hashable, Iterable, Mapping
from dataclasses import replace
from typing import Annotated

from msgspec import Meta, Struct, structs

from confman_tui.clients.failure_causes import Cause, ServerReply
from confman_tui.clients.failure_log import FailedRequests
from confman_tui.core.machine.local_limits import LocalLimit
from confman_tui.settings.values import MAX_RATE, MAX_USERS
from confman_tui.settings.workload import OperationKind

MAX_REQUESTS_PER_SECOND = 1_000_000
"""The limit for one worker; a process really sends about 10,000."""
MAX_NODES = 64
NO_NODE = "(no node)"
"""The key in `SecondCounts.by_node` of requests whose destination is unknown; they count for no node."""
MAX_TEXT_LENGTH = 300
MAX_SLICES = 100
"""A second has ten or eleven slices, and more only if its process was blocked."""
MAX_FAILURE_GROUPS = 500
"""The limit of one process's `FailureLog` for a second, so that its report fits into a message."""
MAX_NUMBER = 10**9
SLICE_MS = 100
TIMED_ARRIVALS_MS = 60_000
"""For this long after a run's start, successes are also counted in `OperationCounts.ok_by_slice`."""

Number = Annotated[int, Meta(ge=0, le=MAX_NUMBER)]
"""A count, a user's number or a time in ms, within the bounds that the master accepts."""
UserCount = Annotated[int, Meta(ge=0, le=MAX_USERS)]
Timestamp = Annotated[float, Meta(ge=-1e11, le=1e11)]
"""Seconds since the epoch, by a clock that may be wrong on another machine."""
Seconds = Annotated[float, Meta(ge=0, le=1e7)]
Text = Annotated[str, Meta(max_length=MAX_TEXT_LENGTH)]
Latencies = Annotated[
    dict[Annotated[int, Meta(ge=0, le=2**40)], Annotated[int, Meta(ge=1, le=MAX_REQUESTS_PER_SECOND)]],
    Meta(max_length=200_000),
]
"""How many requests took each number of µs."""
WorkerTimeShares = Annotated[dict[Text, Annotated[float, Meta(ge=0, le=1e6)]], Meta(max_length=1)]
"""Maps the reporting worker's name to its share of one core, or to the share of time that it waited for a core."""
CountsBySlice = Annotated[
    dict[Annotated[int, Meta(ge=0, le=TIMED_ARRIVALS_MS)], Number], Meta(max_length=2 * TIMED_ARRIVALS_MS // SLICE_MS)
]
FailureKey = tuple[OperationKind, Cause, Text]
"""The operation, why it failed, and the normalised text."""


def add_counts[Key: Hashable](into: dict[Key, int], counts: Mapping[Key, int]) -> None:
    if not into:
        into.update(counts)
        return
    existing = into.get
    for key, count in counts.items():
        into[key] = existing(key, 0) + count


class OperationCounts(Struct, array_like=True):
    """One second's requests of one kind."""

    latencies: Latencies = {}
    """Latencies of the successful requests, from the intended start of each."""
    failed: Number = 0
    untimed: Number = 0
    """The successful requests that a locustfile reported without a response time."""
    ok_after_window: Number = 0
    """How many of the successful requests ended after the load was told to stop."""
    timeouts: Latencies = {}
    """How long the requests waited that timed out, or failed after a second or more; in whole milliseconds."""
    latencies_after_window: Latencies = {}
    """Those of ``latencies`` that ended after the load was told to stop."""
    ok_by_slice: CountsBySlice = {}
    """The successes that ended while the load went on, by the end of their slice in ms since the run's start."""

    @property
    def ok(self) -> int:
        return sum(self.latencies.values()) + self.untimed

    @property
    def requests(self) -> int:
        return self.ok + self.failed


class SliceCounts(Struct, array_like=True):
    """The requests that ended within one tenth of a second of the clock."""

    start_ms: Annotated[int, Meta(ge=-SLICE_MS, le=10**10)]
    """Since `SecondCounts.start`; negative for a slice that began in the previous second."""
    reads_ok: Number = 0
    writes_ok: Number = 0
    failed: dict[Cause, Number] = {}
    latencies: Latencies = {}
    """Rounded down by up to 3 %, so that there are few distinct values."""
    failed_after_ms: dict[Cause, Number] = {}
    """How long the slowest failed request of each cause waited."""

    def note_failed_wait(self, cause: Cause, waited_ms: int) -> None:
        self.failed_after_ms[cause] = max(waited_ms, self.failed_after_ms.get(cause, 0))

    @property
    def requests(self) -> int:
        return self.reads_ok + self.writes_ok + sum(self.failed.values())


class SecondCounts(Struct, forbid_unknown_fields=True):
    """Counts of the requests that ended in [start, end). Mutable, so only one object may hold it at a time."""

    start: Timestamp
    end: Timestamp
    users: UserCount = 0
    by_node: Annotated[dict[Text, dict[OperationKind, OperationCounts]], Meta(max_length=MAX_NODES)] = {}
    uncorrected: Latencies = {}
    """Latencies from each request's actual start; empty in a closed loop."""
    read_marks: Annotated[list[Number], Meta(max_length=20_000)] = []
    """Read counts per short interval, flattened in groups of four: the interval's start and end (ms since ``start``),
    the successful reads, and the failed reads."""
    failures: Annotated[
        dict[FailureKey, Annotated[int, Meta(ge=1, le=MAX_REQUESTS_PER_SECOND)]], Meta(max_length=512)
    ] = {}
    redirects: Latencies = {}
    """The time that redirects added to successful requests."""
    redirected: Number = 0
    in_flight: UserCount = 0
    oldest_in_flight_s: Seconds = 0.0
    engine_cpu: Seconds = 0.0
    """The CPU seconds that the load thread used per second, that is, its share of one core."""
    engine_wait: Seconds | None = None
    """The share of the time in which it was ready to run but had no core; None outside Linux."""
    hub_lag_s: Seconds = 0.0
    """The longest delay of a timer on gevent's event loop."""
    not_started: Annotated[int, Meta(ge=0, le=10**12)] = 0
    """Open loop: how many requests were due by the second's end and had not begun."""
    schedule_lag_s: Seconds = 0.0
    rate: Annotated[float, Meta(ge=0, le=MAX_RATE)] = 0.0
    """The target requests per second at the second's end; 0 in a closed loop."""
    worker_cpu: WorkerTimeShares = {}
    worker_wait: WorkerTimeShares = {}
    client_stall_s: Seconds = 0.0
    """The longest time that one user waited for a successful request."""
    stalled: Annotated[list[Number], Meta(max_length=2 * MAX_USERS)] = []
    """The numbers of the users that had a failed request or waited at least a second."""
    still_stalled: UserCount = 0
    """How many stalled users are still waiting at the second's end."""
    stall_unfinished: bool = False
    """Whether a user was stopped in a stall."""
    named: Annotated[dict[Text, OperationCounts], Meta(max_length=100)] = {}
    """A locustfile's requests by type and name; `by_node` counts them too."""
    by_member: Annotated[dict[Text, dict[OperationKind, OperationCounts]], Meta(max_length=2 * MAX_NODES)] = {}
    """Requests to load balancers by the responding member's name (empty if unknown); `by_node` counts them too."""
    unsent: dict[LocalLimit, Annotated[int, Meta(ge=1, le=MAX_REQUESTS_PER_SECOND)]] = {}
    """The number of requests that failed because this machine ran out of a resource, by resource."""
    longest_failure_s: Seconds = 0.0
    """The longest response time of a failed request."""
    slices: Annotated[list[SliceCounts], Meta(max_length=MAX_SLICES)] = []
    """When the requests ended. After merging, several may cover the same time."""
    server_replies: Annotated[tuple[ServerReply, ...], Meta(max_length=1024)] = ()
    """The error responses, not yet cut to length. After merging, several may be equal."""
    client_errors: Annotated[tuple[ServerReply, ...], Meta(max_length=1024)] = ()
    """Likewise, the failures without an error response."""
    waiting_by_node: Annotated[dict[Text, Seconds], Meta(max_length=MAX_NODES)] = {}
    """The age of each node's oldest open request, from `MIN_WAITING_S` on."""
    start_up_share: Annotated[float, Meta(ge=0, le=1)] = 0.0
    """The share of this second that lies before a locustfile's first user."""
    stopped_at: Timestamp | None = None
    """The end of the measured window; None while the load goes on."""
    standstills: Annotated[list[tuple[Timestamp, Timestamp]], Meta(max_length=100)] = []
    """When a process with users stood still, as (start, end). It reports that once it runs again."""
    lacks_worker: bool = False
    """Whether this second was merged without the report of a worker that has users."""
    of_warmup: SecondCounts | None = None
    """The warm-up's requests that ended in this second, if any. No other field counts them."""
    failed_requests: Annotated[tuple[FailedRequests, ...], Meta(max_length=10 * MAX_FAILURE_GROUPS)] = ()
    """When and where the requests in ``failures`` were open."""

    @classmethod
    def merged(cls, parts: Iterable[SecondCounts]) -> SecondCounts:
        """Sum one second's counts from several processes; ages, lags and ``engine_cpu`` take the maximum."""
        parts = tuple(parts)
        whole = cls(min(part.start for part in parts), max(part.end for part in parts))
        for part in parts:
            for node, sent in part.by_node.items():
                _add_operations(whole.by_node.setdefault(node, {}), sent)
            for member, sent in part.by_member.items():
                _add_operations(whole.by_member.setdefault(member, {}), sent)
            for node, waiting_s in part.waiting_by_node.items():
                whole.waiting_by_node[node] = max(waiting_s, whole.waiting_by_node.get(node, 0.0))
            _add_operations(whole.named, part.named)
            add_counts(whole.uncorrected, part.uncorrected)
            add_counts(whole.redirects, part.redirects)
            add_counts(whole.failures, part.failures)
            add_counts(whole.unsent, part.unsent)
            whole.read_marks += _shift_marks(part.read_marks, part.start - whole.start)
            whole.slices += _shift_slices(part.slices, part.start - whole.start)
            whole.stall_unfinished |= part.stall_unfinished
            for name in ("users", "redirected", "in_flight", "not_started", "rate", "still_stalled"):
                setattr(whole, name, getattr(whole, name) + getattr(part, name))
            for name in ("oldest_in_flight_s", "engine_cpu", "hub_lag_s", "schedule_lag_s", "client_stall_s"):
                setattr(whole, name, max(getattr(whole, name), getattr(part, name)))
            whole.longest_failure_s = max(whole.longest_failure_s, part.longest_failure_s)
            whole.failed_requests += part.failed_requests
            whole.server_replies += part.server_replies
            whole.client_errors += part.client_errors
            whole.stalled += part.stalled
            whole.standstills += part.standstills
            whole.lacks_worker |= part.lacks_worker
            whole.worker_cpu.update(part.worker_cpu)
            whole.worker_wait.update(part.worker_wait)
        whole.start_up_share = min(part.start_up_share for part in parts)
        if not any(part.users and part.stopped_at is None for part in parts):
            whole.stopped_at = max(filter(None, (part.stopped_at for part in parts)), default=None)
        if of_warmup := [part.of_warmup for part in parts if part.of_warmup is not None]:
            whole.of_warmup = cls.merged(of_warmup)
        return whole

    def with_warmup(self) -> SecondCounts:
        """Return the counts of all requests that ended in this second."""
        if self.of_warmup is None:
            return self
        whole = SecondCounts.merged((self, self.of_warmup))
        whole.move_start(self.start)
        return structs.replace(whole, end=self.end, engine_wait=self.engine_wait, of_warmup=None)

    def by_operation(self) -> dict[OperationKind, OperationCounts]:
        whole: dict[OperationKind, OperationCounts] = {}
        for sent in self.by_node.values():
            _add_operations(whole, sent)
        return whole

    @property
    def requests(self) -> int:
        """All requests that ended in this second, with those of the warm-up."""
        return sum(request_counts(self.by_node).values()) + (0 if self.of_warmup is None else self.of_warmup.requests)

    def shift_clock(self, offset_s: float) -> None:
        """Convert all times to a clock that is ``offset_s`` ahead."""
        self.start += offset_s
        self.end += offset_s
        self.standstills = [(start + offset_s, end + offset_s) for start, end in self.standstills]
        self.failed_requests = tuple(
            structs.replace(failed, since=failed.since + offset_s, until=failed.until + offset_s)
            for failed in self.failed_requests
        )
        self.server_replies = _shift_replies(self.server_replies, offset_s)
        self.client_errors = _shift_replies(self.client_errors, offset_s)
        if self.stopped_at is not None:
            self.stopped_at += offset_s
        if self.of_warmup is not None:
            self.of_warmup.shift_clock(offset_s)

    def move_start(self, start: float) -> None:
        """Change ``start``; `slices` and the intervals in `read_marks` keep their absolute times."""
        self.read_marks = _shift_marks(self.read_marks, self.start - start)
        self.slices = _shift_slices(self.slices, self.start - start)
        self.start = start

    def reads_within(self) -> tuple[tuple[float, float, int, int], ...]:
        """Return `read_marks` as (start, end, succeeded, failed), with absolute times."""
        marks = iter(self.read_marks)
        return tuple(
            (self.start + since / 1000, self.start + until / 1000, ok, failed)
            for since, until, ok, failed in zip(marks, marks, marks, marks, strict=True)
        )


def request_counts(by_name: Mapping[str, Mapping[OperationKind, OperationCounts]]) -> dict[str, int]:
    """Return the number of requests of each node or member."""
    return {name: sum(counts.requests for counts in sent.values()) for name, sent in by_name.items()}


def _add_operations[Key: Hashable](into: dict[Key, OperationCounts], added: Mapping[Key, OperationCounts]) -> None:
    for kind, counts in added.items():
        whole = into.setdefault(kind, OperationCounts())
        add_counts(whole.latencies, counts.latencies)
        whole.failed += counts.failed
        whole.untimed += counts.untimed
        whole.ok_after_window += counts.ok_after_window
        add_counts(whole.timeouts, counts.timeouts)
        add_counts(whole.latencies_after_window, counts.latencies_after_window)
        add_counts(whole.ok_by_slice, counts.ok_by_slice)


def _shift_replies(replies: Iterable[ServerReply], offset_s: float) -> tuple[ServerReply, ...]:
    return tuple(
        replace(reply, first_at=reply.first_at + offset_s, last_at=reply.last_at + offset_s) for reply in replies
    )


def _shift_slices(slices: list[SliceCounts], seconds: float) -> list[SliceCounts]:
    """Return `SecondCounts.slices` relative to a start that lies ``seconds`` earlier."""
    return [structs.replace(part, start_ms=part.start_ms + round(seconds * 1000)) for part in slices]


def _shift_marks(marks: list[int], seconds: float) -> list[int]:
    """Return `SecondCounts.read_marks` relative to a start that lies ``seconds`` earlier."""
    by = round(seconds * 1000)
    return [value + by if at % 4 < 2 else value for at, value in enumerate(marks)] if by else marks
