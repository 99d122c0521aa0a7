"""Counts the requests of one process's users, and gives one `SecondCounts` per second.

Each latency is counted as soon as its request ends, so that nothing is left to do at a second's end that would hold up
the users. What a second's figures are, `confman_tui.load.totals` computes, in whichever process the totals are kept.
"""

from __future__ import annotations

from typing import Any, Protocol

from confman_tui.load.causes import RequestFailure
from confman_tui.load.run_model import LOCUST_ROWS, OWN_CAUSES, Cause
from confman_tui.load.schedule import Schedule
from confman_tui.load.second import OperationCounts, SecondCounts, add_up
from confman_tui.load.stalls import StallMeter
from confman_tui.settings.workload import READ_KINDS

_KINDS = {request_type: kind for kind, (request_type, _name) in LOCUST_ROWS.items()}


class UsersState(Protocol):
    """What a second reports besides the requests that ended in it; see `confman_tui.load.context.RunContext`."""

    in_flight: dict[int, float]
    stalls: StallMeter
    schedule: Schedule | None

    def oldest_s(self, at: float) -> float:
        """Return the age of the oldest request in flight, or 0."""


class Recorder:
    """Listens to one environment's request events; used on the thread that runs the users."""

    def __init__(self, started: float) -> None:
        self._second = SecondCounts(started, started)
        """What ended since the last `cut`."""
        self._reads_ok = 0
        """How many reads of the present second succeeded and failed."""
        self._reads_failed = 0
        self._marked = (started, 0, 0)
        """When reads were last marked, and how many of this second had succeeded and failed by then."""

    @property
    def second_start(self) -> float:
        """When the present second began."""
        return self._second.start

    @property
    def pending(self) -> int:
        """Requests that ended since the last `cut`."""
        return self._second.requests

    def on_request(
        self,
        request_type: str,
        response_time: float,
        exception: Any = None,
        late_us: int | None = None,
        node: str = "",
        redirect_us: int | None = None,
        **_: Any,
    ) -> None:
        """Locust's ``events.request``: ``response_time`` is in milliseconds, with fractions. In an open loop
        ``late_us`` is how much later than due it began, which counts as latency too. ``node`` is where it was sent
        first, ``redirect_us`` how long it took until it was redirected from there; None when it was not."""
        second = self._second
        sent = second.by_node.get(node)
        if sent is None:
            sent = second.by_node[node] = {}
        kind = _KINDS[request_type]
        counts = sent.get(kind)
        if counts is None:
            counts = sent[kind] = OperationCounts()
        if exception is None:
            took_us = int(response_time * 1000)
            if late_us is not None:
                second.uncorrected[took_us] = second.uncorrected.get(took_us, 0) + 1
                took_us += late_us
            counts.latencies[took_us] = counts.latencies.get(took_us, 0) + 1
            self._reads_ok += kind in READ_KINDS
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
        if kind in READ_KINDS:
            # what never left this machine says nothing of how an election went
            self._reads_failed += failure.cause not in OWN_CAUSES
        add_up(second.failures, {(kind, failure.cause, failure.text): 1})

    def mark(self, at: float) -> None:
        """Note how many reads ended since the last mark: an election needs to know it more finely than by seconds."""
        since, ok, failed = self._marked
        self._marked = (at, self._reads_ok, self._reads_failed)
        more_ok, more_failed = self._reads_ok - ok, self._reads_failed - failed
        if more_ok or more_failed:
            begin, end = (max(0, round((moment - self.second_start) * 1000)) for moment in (since, at))
            self._second.read_marks += (begin, end, more_ok, more_failed)

    def cut(
        self,
        at: float,
        context: UsersState,
        *,
        users: int,
        engine_cpu: float = 0.0,
        hub_lag_s: float = 0.0,
    ) -> SecondCounts:
        """Close the present second at ``at`` and begin the next. It covers what ended since the last call."""
        self.mark(at)
        self._marked, self._reads_ok, self._reads_failed = (at, 0, 0), 0, 0
        second, self._second = self._second, SecondCounts(at, at)
        second.end = at
        second.users = users
        second.in_flight = len(context.in_flight)
        second.oldest_in_flight_s = context.oldest_s(at)
        second.client_stall_s, second.stalled, second.still_stalled = context.stalls.cut(at)
        second.engine_cpu = engine_cpu
        second.hub_lag_s = hub_lag_s
        schedule = context.schedule
        if schedule is not None:
            second.rate = schedule.rate
            second.not_started = schedule.not_started(at)
            second.schedule_lag_s = schedule.cut_lag(at)
        return second
