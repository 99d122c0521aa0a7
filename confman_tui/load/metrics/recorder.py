"""Counts the requests of one process's users, and produces one `SecondCounts` per second. Each latency is counted as
soon as its request ends, so that no work at a second's end holds up the users. `RunTotals` computes the metrics from
these counts, possibly in another process."""

from __future__ import annotations

from typing import Any, Protocol

from confman_tui.core.clock import Clock, now
from confman_tui.load.metrics.second_counts import MAX_SLICES, OperationCounts, SecondCounts, SliceCounts, add_counts
from confman_tui.load.metrics.stalls import StallMeter
from confman_tui.load.run_model import LOCAL_CAUSES, LOCUST_ROWS, NOT_THE_CLUSTERS_CAUSES, SLICES_PER_S, Cause
from confman_tui.load.schedule import Schedule
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.settings.workload import READ_KINDS

_KIND_BY_REQUEST_TYPE = {request_type: kind for kind, (request_type, _name) in LOCUST_ROWS.items()}
_SLICE_LATENCY_BITS = 6
"""The significant bits of a latency that a slice counts: 32 values per doubling."""


class UsersState(Protocol):
    """The state of the users that goes into each second's counts; implemented by `RunContext`."""

    in_flight: dict[int, float]
    stalls: StallMeter
    schedule: Schedule | None

    def oldest_s(self, at: float) -> float:
        """Return the age in seconds of the oldest request in flight, or 0 without any."""


class Recorder:
    """Counts the request events of one Locust environment. Used on the thread that runs the users."""

    def __init__(self, started: float, clock: Clock = now) -> None:
        self._second = SecondCounts(started, started)
        self._clock = clock
        self._slice = SliceCounts(0)
        self._slice_ends = 0.0
        self._reads_ok = 0
        self._reads_failed = 0
        self._last_read_mark = (started, 0, 0)
        """The time of the last `mark_reads` call, and this second's successful and failed reads by then."""

    @property
    def second_start(self) -> float:
        return self._second.start

    @property
    def pending_requests(self) -> int:
        """The number of requests counted so far in the current second."""
        return self._second.requests

    def on_request(
        self,
        request_type: str,
        response_time: float | None,
        exception: Any = None,
        late_us: int | None = None,
        node: str = "",
        redirect_us: int | None = None,
        response: Any = None,
        **_: Any,
    ) -> None:
        """Count one of Locust's request events; ``response_time`` is in ms, or None if unknown. ``late_us`` is how long
        after its due time an open loop's request began, which counts as latency. ``node`` is where the request was sent
        first, and ``redirect_us`` the time until it was redirected (None: it was not)."""
        second = self._second
        sent = second.by_node.get(node)
        if sent is None:
            sent = second.by_node[node] = {}
        kind = _KIND_BY_REQUEST_TYPE[request_type]
        counts = sent.get(kind)
        if counts is None:
            counts = sent[kind] = OperationCounts()
        took_us = int(response_time * 1000) if response_time else 0
        at = self._clock()
        part = self._slice if at < self._slice_ends else self._begin_slice(at)
        if (member := getattr(response, "member", None)) is not None:
            second.count_for_member(member, kind, None if exception else took_us + (late_us or 0))
        if exception is None:
            if late_us is not None:
                second.uncorrected[took_us] = second.uncorrected.get(took_us, 0) + 1
                took_us += late_us
            if response_time is None:
                counts.untimed += 1
            else:
                counts.latencies[took_us] = counts.latencies.get(took_us, 0) + 1
                shift = took_us.bit_length() - _SLICE_LATENCY_BITS
                rounded_us = took_us >> shift << shift if shift > 0 else took_us
                part.latencies[rounded_us] = part.latencies.get(rounded_us, 0) + 1
            if kind in READ_KINDS:
                self._reads_ok += 1
                part.reads_ok += 1
            else:
                part.writes_ok += 1
            if redirect_us is not None:
                second.redirected += 1
                second.redirects[redirect_us] = second.redirects.get(redirect_us, 0) + 1
            return
        failure = (
            exception if isinstance(exception, RequestFailure) else RequestFailure(Cause.OTHER, "response not checked")
        )
        if redirect_us is not None:
            second.redirected += 1
        counts.failed += 1
        second.longest_failure_s = max(second.longest_failure_s, took_us / 1e6)
        add_counts(part.failed, {failure.cause: 1})
        if response_time is not None:
            part.note_failed_wait(failure.cause, min(max(took_us + (late_us or 0), 0) // 1000, 10**9))
        if kind in READ_KINDS:
            # a request that never left this machine says nothing about an election
            self._reads_failed += failure.cause not in LOCAL_CAUSES | NOT_THE_CLUSTERS_CAUSES
        add_counts(second.failures, {(kind, failure.cause, failure.text): 1})
        if failure.local_limit is not None:
            add_counts(second.unsent, {failure.local_limit: 1})

    def _begin_slice(self, at: float) -> SliceCounts:
        number = int(at * SLICES_PER_S)
        self._slice_ends = (number + 1) / SLICES_PER_S
        self._slice = SliceCounts(max(round((number / SLICES_PER_S - self.second_start) * 1000), -100))
        self._second.slices.append(self._slice)
        return self._slice

    def mark_reads(self, at: float) -> None:
        """Record how many reads ended since the last call, for the sub-second resolution that election timing needs."""
        since, ok, failed = self._last_read_mark
        self._last_read_mark = (at, self._reads_ok, self._reads_failed)
        more_ok, more_failed = self._reads_ok - ok, self._reads_failed - failed
        if more_ok or more_failed:
            begin, end = (max(0, round((moment - self.second_start) * 1000)) for moment in (since, at))
            self._second.read_marks += (begin, end, more_ok, more_failed)

    def close_second(
        self, at: float, context: UsersState, *, users: int, engine_cpu: float = 0.0, hub_lag_s: float = 0.0
    ) -> SecondCounts:
        """Return the counts of the current second, which ends at ``at``, and begin the next. ``engine_cpu`` is the load
        thread's share of one core, and ``hub_lag_s`` the max lag of gevent's event loop."""
        self.mark_reads(at)
        self._last_read_mark, self._reads_ok, self._reads_failed = (at, 0, 0), 0, 0
        second, self._second = self._second, SecondCounts(at, at)
        second.end, self._slice_ends = at, 0.0
        if len(second.slices) > MAX_SLICES:
            second.slices = []
        second.users = users
        second.in_flight = len(context.in_flight)
        second.oldest_in_flight_s = context.oldest_s(at)
        second.client_stall_s, second.stalled, second.still_stalled = context.stalls.close_interval(at)
        second.engine_cpu = engine_cpu
        second.hub_lag_s = hub_lag_s
        schedule = context.schedule
        if schedule is not None:
            second.rate = schedule.rate
            second.not_started = schedule.not_started(at)
            second.schedule_lag_s = schedule.pop_max_lag_s(at)
        return second
