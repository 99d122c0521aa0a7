"""Counts the requests of one process's users, and produces one `SecondCounts` per second.

A request must cost little, so a successful one only appends its latency to a list in `_recent`. Several times a second,
`_count_recent` moves these lists into the current slice (100 ms, for the graphs) and into `_latencies`. `close_second`
hands the counts over; `RunTotals` computes the metrics from them, possibly in another process.

The *measured window* lasts from the end of the warm-up until the load is told to stop. The requests of a warm-up go to
another recorder, since they may end at any time of that window."""

from collections import Counter, defaultdict
from math import inf
from typing import Any, Protocol

from confman_tui.clients.failure_causes import LOCAL_CAUSES, NOT_THE_CLUSTERS_CAUSES, TIMEOUT_CAUSES, Cause, ServerReply
from confman_tui.clients.failure_log import FailedRequests, FailureLog
from confman_tui.core.clock import Clock, now
from confman_tui.core.silence import STALL_THRESHOLD_S
from confman_tui.load.metrics.load_end import LoadEnd
from confman_tui.load.metrics.second_counts import (
    MAX_FAILURE_GROUPS,
    MAX_NUMBER,
    MAX_SLICES,
    SLICE_MS,
    TIMED_ARRIVALS_MS,
    OperationCounts,
    SecondCounts,
    SliceCounts,
    add_counts,
)
from confman_tui.load.metrics.stalls import StallMeter, oldest_s
from confman_tui.load.schedule import Schedule
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.measurement.plan import LOCUST_ROWS
from confman_tui.measurement.sample import MIN_WAITING_S, SLICES_PER_S
from confman_tui.measurement.server_replies import ReplyCollector
from confman_tui.measurement.window import MeasuredWindow
from confman_tui.settings.workload import READ_KINDS

_KIND_BY_REQUEST_TYPE = {request_type: kind for kind, (request_type, _name) in LOCUST_ROWS.items()}
_CAUSES_UNRELATED_TO_ELECTIONS = LOCAL_CAUSES | NOT_THE_CLUSTERS_CAUSES
"""The request never left this machine, or was refused for a reason of the client's own."""
_SLICE_MASKS = tuple(-1 << max(0, bits - 6) for bits in range(64))
"""By a latency's length in bits, the mask of the six significant bits that a slice counts: 32 values per doubling."""

_Group = tuple[str, str, str | None, str | None]
"""What requests are counted by: node, request type, the member behind a load balancer, and a locustfile's label.
A plain tuple, because each request makes one."""


class UsersState(Protocol):
    """The state of the users that goes into each second's counts; implemented by `RunContext`."""

    in_flight: dict[int, float]
    stalls: StallMeter
    schedule: Schedule | None

    def node_in_flight(self, user: int) -> str | None:
        """Return the node that the user's open request was sent to; None if that is unknown."""


def _waiting_by_node(users: UsersState, at: float) -> dict[str, float]:
    """Return the age of each node's oldest open request, if that has reached `MIN_WAITING_S`."""
    waiting: dict[str, float] = {}
    for user, started in users.in_flight.items():  # the oldest first
        if at - started < MIN_WAITING_S:
            break
        if node := users.node_in_flight(user):
            waiting.setdefault(node, at - started)
    return waiting


class Recorder:
    """Counts the requests of one Locust environment. Used on the thread that runs the users."""

    def __init__(self, started: float, clock: Clock = now, warmup_s: float = 0.0) -> None:
        self.stopped_at: float | None = None
        """When the measured window ended; None while the load goes on."""
        self._window = MeasuredWindow(started, warmup_s)
        self._warmup_requests_before = self._window.warmup_requests_before
        self._of_warmup = Recorder(started, clock) if warmup_s else None
        self._second = SecondCounts(start=started, end=started)
        self._clock = clock
        self._slice = SliceCounts(start_ms=0)
        self._slice_ends = 0.0
        """When the current slice ends; the first request after that begins the next."""
        self._slice_ends_ms = 0
        """The same time, since the run's start."""
        self._ok_by_slice = defaultdict[_Group, Counter[int]](Counter)
        """This second's `OperationCounts.ok_by_slice`."""
        self._recent = defaultdict[_Group, list[int]](list)
        """The latencies in µs of the successful requests that their slice does not count yet."""
        self._latencies = defaultdict[_Group, Counter[int]](Counter)
        """How many of this second's successes took each number of µs, without those that are still in `_recent`."""
        self._failure_log = FailureLog(MAX_FAILURE_GROUPS)
        self._replies = ReplyCollector()
        self._client_errors = ReplyCollector()
        self._reads_ok = 0
        self._reads_failed = 0
        self._reads_marked_at = started
        """The time of the last `mark_reads` call, since which `_reads_ok` and `_reads_failed` count."""

    @property
    def second_start(self) -> float:
        return self._second.start

    @property
    def pending_requests(self) -> int:
        """The number of requests counted so far in the current second."""
        requests = sum(part.requests for part in self._second.slices)
        requests += sum(len(latencies) for latencies in self._recent.values())
        if self._of_warmup is not None:
            requests += self._of_warmup.pending_requests
        return requests

    def on_request(
        self,
        request_type: str,
        response_time: float | None,
        exception: Any = None,
        late_us: int | None = None,
        node: str = "",
        redirect_us: int | None = None,
        member: str | None = None,
        label: str | None = None,
        began: float = inf,
        is_redirected: bool = False,
        **_: Any,
    ) -> None:
        """Count a request that has ended; ``response_time`` is in ms, or None if unknown. ``late_us`` is how long
        after its due time an open loop's request began, which counts as latency. ``node`` is where the request was sent
        first, and ``redirect_us`` the time until it was redirected (None: it was not). ``member`` responded behind a
        load balancer. ``label`` is the request's key in `SecondCounts.named`. ``began`` is when it was sent or,
        in an open loop, was due. ``is_redirected`` counts a redirect whose time is unknown."""
        if began < self._warmup_requests_before and self._of_warmup is not None:
            self._of_warmup.on_request(
                request_type, response_time, exception, late_us, node, redirect_us, member, label, inf, is_redirected
            )
            return
        if (at := self._clock()) >= self._slice_ends:
            self._begin_slice(at)
        second = self._second
        group = (node, request_type, member, label)
        if redirect_us is not None:
            second.redirected += 1
            if exception is None:
                second.redirects[redirect_us] = second.redirects.get(redirect_us, 0) + 1
        elif is_redirected:
            second.redirected += 1
        if exception is not None:
            self._count_failure(group, exception, response_time, late_us or 0, at)
        elif response_time is None:  # only a locustfile reports that
            self._count_successes(group, 1)
            for counts in self._counts_of(group):
                counts.untimed += 1
        elif late_us is None:  # closed loop
            self._recent[group].append(int(response_time * 1000))
        else:  # open loop
            took_us = int(response_time * 1000)
            second.uncorrected[took_us] = second.uncorrected.get(took_us, 0) + 1
            self._recent[group].append(took_us + late_us)

    def _counts_of(self, group: _Group) -> list[OperationCounts]:
        """Return each of this second's counts that include the group's requests."""
        node, request_type, member, label = group
        second = self._second
        kind = _KIND_BY_REQUEST_TYPE[request_type]
        of_node = second.by_node.setdefault(node, {})
        counts = [of_node.setdefault(kind, OperationCounts())]
        if member is not None:
            of_member = second.by_member.setdefault(member, {})
            counts.append(of_member.setdefault(kind, OperationCounts()))
        if label is not None:
            counts.append(second.named.setdefault(label, OperationCounts()))
        return counts

    def _count_failure(self, group: _Group, error: Any, took_ms: float | None, late_us: int, at: float) -> None:
        failure = error if isinstance(error, RequestFailure) else RequestFailure(Cause.OTHER, "response not checked")
        node, request_type, _member, _label = group
        second = self._second
        kind = _KIND_BY_REQUEST_TYPE[request_type]
        took_us = int((took_ms or 0) * 1000)
        waited_us = max(took_us + late_us, 0)
        waited_ms = min(waited_us // 1000, MAX_NUMBER)

        # By node, member and label.
        # A request that fails only after a long wait has timed out somewhere, whatever its error says.
        has_timed_out = failure.cause in TIMEOUT_CAUSES or took_us >= STALL_THRESHOLD_S * 1e6
        for counts in self._counts_of(group):
            counts.failed += 1
            if has_timed_out:
                add_counts(counts.timeouts, {waited_ms * 1000: 1})

        # In the slice.
        add_counts(self._slice.failed, {failure.cause: 1})
        if took_ms is not None:
            self._slice.note_failed_wait(failure.cause, waited_ms)

        # In the whole second.
        second.longest_failure_s = max(second.longest_failure_s, took_us / 1e6)
        add_counts(second.failures, {(kind, failure.cause, failure.text): 1})
        sent_at = at - took_us / 1e6
        self._failure_log.add(
            FailedRequests(kind, failure.cause, failure.text, node, failure.node or node, sent_at, at)
        )
        if failure.local_limit is not None:
            add_counts(second.unsent, {failure.local_limit: 1})
        if kind in READ_KINDS and failure.cause not in _CAUSES_UNRELATED_TO_ELECTIONS:
            self._reads_failed += 1
        self._collect_error_message(failure, node, at)

    def _collect_error_message(self, failure: RequestFailure, node: str, at: float) -> None:
        """Keep the server's error response or, without one, the client's own error."""
        if failure.reply is not None:
            self._replies.add(ServerReply(failure.cause, *failure.reply, count=1, first_at=at, last_at=at))
            return
        client_error = ServerReply(
            failure.cause, failure.node or node, status=None, text=failure.detail, count=1, first_at=at, last_at=at
        )
        self._client_errors.add(client_error)

    def _count_successes(self, group: _Group, count: int) -> None:
        _node, request_type, _member, _label = group
        if self.stopped_at is not None:
            for counts in self._counts_of(group):
                counts.ok_after_window += count
        elif 0 <= self._slice_ends_ms <= TIMED_ARRIVALS_MS:  # early in a run, also note when the successes arrived
            self._ok_by_slice[group][self._slice_ends_ms] += count
        if _KIND_BY_REQUEST_TYPE[request_type] in READ_KINDS:
            self._reads_ok += count
            self._slice.reads_ok += count
        else:
            self._slice.writes_ok += count

    def _count_recent(self) -> None:
        """Move the latencies in `_recent` into the current slice and second."""
        for group, latencies in self._recent.items():
            self._count_successes(group, len(latencies))
            self._latencies[group].update(latencies)
            if self.stopped_at is not None:
                for counts in self._counts_of(group):
                    add_counts(counts.latencies_after_window, Counter(latencies))
            rounded = [us & _SLICE_MASKS[us.bit_length()] for us in latencies]
            add_counts(self._slice.latencies, Counter(rounded))
        self._recent.clear()

    def _begin_slice(self, at: float) -> None:
        """Begin the slice that holds this time. Slices lie on the clock's tenths of a second, so that those of several
        processes match; a second's first slice may therefore start before that second."""
        self._count_recent()
        number = int(at * SLICES_PER_S)
        self._slice_ends = (number + 1) / SLICES_PER_S
        self._slice_ends_ms = round((self._slice_ends - self._window.load_began) * 1000)
        start_ms = round((number / SLICES_PER_S - self.second_start) * 1000)
        self._slice = SliceCounts(max(start_ms, -SLICE_MS))
        self._second.slices.append(self._slice)

    def mark_reads(self, at: float) -> None:
        """Record how many reads ended since the last call, for the sub-second resolution that election timing needs."""
        if self._of_warmup is not None:
            self._of_warmup.mark_reads(at)
        self._count_recent()
        if self._reads_ok or self._reads_failed:
            begin_ms = self._ms_into_second(self._reads_marked_at)
            end_ms = self._ms_into_second(at)
            self._second.read_marks += (begin_ms, end_ms, self._reads_ok, self._reads_failed)
        self._reads_marked_at = at
        self._reads_ok = 0
        self._reads_failed = 0

    def _ms_into_second(self, at: float) -> int:
        return max(0, round((at - self.second_start) * 1000))

    def end_window(self, at: float) -> None:
        """Note that the load was told to stop at this time. Only the first call counts."""
        if self.stopped_at is not None:
            return
        self._count_recent()
        self.stopped_at = at
        if self._of_warmup is not None:
            self._of_warmup.end_window(at)

    def reopen_window(self) -> None:
        """Note that a locustfile has started users again after it had stopped them."""
        self._count_recent()
        self.stopped_at = None
        if self._of_warmup is not None:
            self._of_warmup.reopen_window()

    def load_end(self, at: float, context: UsersState) -> LoadEnd:
        """Return what was unfinished when the last user had stopped."""
        if self._window.is_warming_up_at(self.stopped_at or at):
            return LoadEnd()
        return LoadEnd(
            never_sent=0 if context.schedule is None else context.schedule.not_started(at),
            all_were_failing=context.stalls.are_all_failing,
            failed_wait_s=context.stalls.failed_wait_s,
            cut_off_requests=context.stalls.cut_off_requests,
            long_cut_off=tuple(context.stalls.long_cut_off),
        )

    def _take_requests(self, at: float) -> SecondCounts:
        """Return the current second with its requests, and begin the next."""
        self.mark_reads(at)
        for group, latencies in self._latencies.items():
            for counts in self._counts_of(group):
                add_counts(counts.latencies, latencies)
        self._latencies.clear()
        for group, by_slice in self._ok_by_slice.items():
            for counts in self._counts_of(group):
                add_counts(counts.ok_by_slice, by_slice)
        self._ok_by_slice.clear()

        second = self._second
        second.end = at
        self._second = SecondCounts(start=at, end=at)
        self._slice_ends = 0.0  # the next request begins a slice of the new second
        if len(second.slices) > MAX_SLICES:  # this process was blocked, and a master would refuse so many
            second.slices = []
        second.failed_requests = tuple(self._failure_log)
        self._failure_log = FailureLog(MAX_FAILURE_GROUPS)
        second.server_replies = self._replies.replies
        self._replies = ReplyCollector()
        second.client_errors = self._client_errors.replies
        self._client_errors = ReplyCollector()
        return second

    def close_second(self, at: float, context: UsersState, *, users: int, hub_lag_s: float = 0.0) -> SecondCounts:
        """Return the counts of the current second, which ends at ``at``, and begin the next. ``hub_lag_s`` is the max
        lag of gevent's event loop."""
        second = self._take_requests(at)
        if self._of_warmup is not None:
            of_warmup = self._of_warmup._take_requests(at)
            if of_warmup.requests:
                second.of_warmup = of_warmup

        second.stopped_at = self.stopped_at
        second.users = users
        second.in_flight = len(context.in_flight)
        second.oldest_in_flight_s = oldest_s(context.in_flight, at)
        second.waiting_by_node = _waiting_by_node(context, at)
        stalls = context.stalls.close_interval(at)
        second.client_stall_s = stalls.longest_s
        second.stalled = stalls.stalled_users
        second.still_stalled = stalls.ongoing
        second.stall_unfinished = stalls.unfinished
        second.hub_lag_s = hub_lag_s

        schedule = context.schedule
        if schedule is not None:
            second.rate = schedule.rate
            second.not_started = schedule.not_started(at)
            second.schedule_lag_s = schedule.pop_max_lag_s(at)
            ends_warmup = self._window.is_warming_up_at(second.start) and not self._window.is_warming_up_at(at)
            if ends_warmup:
                schedule.drop_due_before(self._window.start)
        return second
