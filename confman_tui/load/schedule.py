"""An open loop's schedule: when each request is due, regardless of the responses.

A closed loop sends its next request after the last response. So a stalled server gets fewer requests just while it
stalls, and those that would have met the stall are missing from the percentiles: coordinated omission (Gil Tene, "How
NOT to Measure Latency"). The cure is wrk2's (https://github.com/giltene/wrk2): requests are due at a constant rate, and
latency counts from when a request was due. Like wrk2's ``--u_latency``, we record both: "corrected" from the intended
start, "uncorrected" from the actual start.

All users of a process share one schedule. A free user takes the next due request or waits in a queue, and a timer hands
each request to the user that has waited longest. When no user is free, requests wait: the backlog.
"""

from collections import deque
from math import ceil, floor, inf
from typing import Any

import gevent
from gevent.hub import Waiter

from confman_tui.core.clock import Clock, now
from confman_tui.load.timer import HubTimer, make_timer
from confman_tui.measurement.window import TIME_TOLERANCE_S, MeasuredWindow

BACKLOG_GRACE_S = 0.01
"""A request that has been due for less than this long is about to begin, and does not count as backlog."""


def _request_interval_s(rate: float) -> float:
    return 1.0 / rate if rate > 0 else inf


class _RateSegment:
    """A series of requests at one rate: request k, counted from 0, is due at ``base + k * period``. Due times are
    multiplied, not summed: at 100,000 a second, each addition to an epoch time would be off by 0.1 %."""

    __slots__ = ("base", "count", "period")

    def __init__(self, base: float, period: float, until: float) -> None:
        self.base = base
        self.period = period
        self.count: float = inf
        """The number of requests due before ``until``."""
        if period == inf:
            self.count = 0
        elif until < inf:
            self.count = max(0, ceil((until - base - TIME_TOLERANCE_S) / period))

    def count_due(self, at: float) -> float:
        return 0 if at < self.base else min(self.count, floor((at - self.base + TIME_TOLERANCE_S) / self.period) + 1)


class Schedule:
    """Hands an open loop's requests to users when they are due. Used on the users' thread only."""

    def __init__(self, rate: float, clock: Clock = now) -> None:
        """``rate`` is in requests per second; at a rate of 0, no request is ever due."""
        self.rate = rate
        self._clock = clock
        self._ends_at = inf
        self._segments: deque[_RateSegment] = deque()
        self._taken_from_first_segment = 0
        self._claimed_count = 0
        self._started_count = 0
        self._max_late_s = 0.0
        self._waiting: deque[Any] = deque()
        self._timer: HubTimer | None = None
        self._timer_due_at: float | None = None
        self._closed = False

    def begin(self, at: float, until: float = inf) -> None:
        """Make requests due from the time ``at`` to ``until``. None is due before this call."""
        self._ends_at = min(self._ends_at, until)
        self._segments = deque((_RateSegment(at, _request_interval_s(self.rate), self._ends_at),))
        self._arm_timer()

    # -- what the users do

    def take_due(self, at: float) -> float | None:
        """Claim the next request and return its due time, or None if none is due at ``at``. Takes about 1 µs."""
        due = self._next_due_time()
        if due is None or due > at:
            return None
        self._taken_from_first_segment += 1
        self._claimed_count += 1
        return due

    def _next_due_time(self) -> float | None:
        segments = self._segments
        while segments:
            first = segments[0]
            if self._taken_from_first_segment < first.count:
                return first.base + self._taken_from_first_segment * first.period
            if len(segments) == 1:
                return None
            segments.popleft()
            self._taken_from_first_segment = 0
        return None

    def new_waiter(self) -> Any:
        """Return the object on which one user blocks in `wait`."""
        return Waiter(gevent.get_hub())

    def wait(self, waiter: Any) -> float | None:
        """Block the user's greenlet until it gets a request. Return the due time, or None after `cancel_wait`."""
        waiting = self._waiting
        waiting.append(waiter)
        self._arm_timer()
        try:
            due: float | None = waiter.get()
        except BaseException:
            if waiter in waiting:
                waiting.remove(waiter)
            raise
        return due

    def cancel_wait(self, waiter: Any) -> None:
        if waiter in self._waiting:
            self._waiting.remove(waiter)
            gevent.get_hub().loop.run_callback(waiter.switch, None)

    def record_start(self, due: float, at: float) -> float:
        """Record that a claimed request is sent at ``at``, and return how many seconds late it is."""
        self._started_count += 1
        late = at - due
        if late <= 0.0:
            return 0.0
        if late > self._max_late_s:
            self._max_late_s = late
        return late

    # -- what the timer does, in the hub

    def _arm_timer(self) -> None:
        due = self._next_due_time() if self._waiting else None
        if due is None or due == self._timer_due_at or self._closed:
            return
        if self._timer is None:
            self._timer = make_timer(gevent.get_hub().loop, self._dispatch_due)
        self._timer_due_at = due
        self._timer.set(due - self._clock())

    def _dispatch_due(self) -> None:
        self._timer_due_at = None
        waiting = self._waiting
        # The same moment for all: what becomes due while these are sent must wait until responses were read.
        at = self._clock()
        while waiting and (due := self.take_due(at)) is not None:
            waiting.popleft().switch(due)
        self._arm_timer()

    # -- what the run does

    def set_rate(self, rate: float, at: float) -> None:
        """Change the requests per second from the time ``at`` on. Requests that are already due keep their times."""
        if not self._segments:
            self.rate = rate
            return
        last = self._segments[-1]
        due = last.count_due(at)
        period = _request_interval_s(rate)
        base = max(at, last.base + (due - 1) * last.period + period if due else min(last.base, at + period))
        last.count = due
        self.rate = rate
        self._segments.append(_RateSegment(base, period, self._ends_at))
        self._arm_timer()

    def stop(self, at: float) -> None:
        """End the schedule at ``at``: nothing is due after it, and no user is woken for earlier requests."""
        self.close()
        self.end_at(at)

    def drop_due_before(self, at: float) -> None:
        """Forget the waiting requests that were due before this time, so that they hold up no later ones."""
        while (due := self._next_due_time()) is not None and due < at - TIME_TOLERANCE_S:
            first = self._segments[0]
            dropped = max(1, floor((at - due) / first.period))
            self._taken_from_first_segment = int(min(first.count, self._taken_from_first_segment + dropped))

    def end_at(self, at: float) -> None:
        """Make no request due after ``at``. Earlier ones are still handed to the users."""
        if at >= self._ends_at:
            return
        self._ends_at = at
        for segment in self._segments:
            segment.count = segment.count_due(at)

    def not_started(self, at: float) -> int:
        """Return how many requests that were due by ``at`` have not begun. Until the schedule ends, those that became
        due within the last `BACKLOG_GRACE_S` are not counted."""
        horizon = at if at >= self._ends_at else at - BACKLOG_GRACE_S
        due = sum(segment.count_due(horizon) for segment in self._segments)
        return max(0, int(due) - self._taken_from_first_segment) + self._claimed_count - self._started_count

    def pop_max_lag_s(self, at: float) -> float:
        """Return and reset the max delay of a request's start, including requests that are still overdue at ``at``."""
        late, self._max_late_s = self._max_late_s, 0.0
        return max(late, self.overdue_s(at))

    def overdue_s(self, at: float) -> float:
        """Return for how long the next request has been waiting for a user."""
        due = self._next_due_time()
        return 0.0 if due is None else max(0.0, min(at, self._ends_at) - due)

    def close(self) -> None:
        """Release the timer. Users that are waiting are not woken; the caller must end them."""
        self._closed = True
        if self._timer is not None:
            self._timer.close()
            self._timer = None


class CountedSchedule(Schedule):
    """A schedule in whose measured window at most ``count`` requests are due. The warm-up has segments of its own.

    Each request has one interval of the window. So 10 requests at 10 a second take a second, although the last is due
    after 0.9 s: they are those that a duration of a second sends."""

    def __init__(self, rate: float, count: int) -> None:
        super().__init__(rate)
        self._left: float = count
        """How many of the requests belong to the last segment."""
        self.length_s = 0.0
        """The time from the window's start to the end of the last request's interval."""
        self._window_start = inf
        self._turn = 0.0

    def begin_window(self, window: MeasuredWindow, turn: float) -> None:
        """Make the requests of the warm-up and the window due. ``turn`` delays them by this part of the interval, so
        that workers send in turn."""
        self._ends_at = min(self._ends_at, window.planned_end)
        self._window_start = window.start
        self._turn = turn
        self._begin_segments(window.load_began + _part_of_interval_s(turn, self.rate))

    def _begin_segments(self, warmup_from: float) -> None:
        """Append the segments for the rest of the warm-up and for the window, at the present rate."""
        period = _request_interval_s(self.rate)
        self._segments.append(_RateSegment(warmup_from, period, min(self._window_start, self._ends_at)))
        first_due = self._window_start + _part_of_interval_s(self._turn, self.rate)
        self._segments.append(_RateSegment(first_due, period, self._ends_at))
        self.length_s = _part_of_interval_s(self._left, self.rate)
        self._limit_last_segment()

    def _limit_last_segment(self) -> None:
        last = self._segments[-1]
        last.count = min(last.count, self._left)
        self._arm_timer()

    def set_rate(self, rate: float, at: float) -> None:
        if not self._segments:
            self.rate = rate
        elif at < self._window_start:
            for segment in self._segments:
                segment.count = segment.count_due(at)
            self.rate = rate
            self._begin_segments(at + _part_of_interval_s(1.0, rate))
        else:
            self._left -= self._segments[-1].count_due(at)
            super().set_rate(rate, at)
            if self._left and rate:
                rest_s = _part_of_interval_s(self._left - self._turn, rate)
                self.length_s = self._segments[-1].base - self._window_start + rest_s
            self._limit_last_segment()


def _part_of_interval_s(part: float, rate: float) -> float:
    return part / rate if rate > 0 else 0.0
