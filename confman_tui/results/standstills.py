"""Follows the times in which a process that makes the load stood still, and the seconds that they have disturbed.

A standstill shows in more than its own second. The requests that span it end later, as slow ones or as timeouts, and an
open loop then sends at once all that became due. Such a second says nothing about the cluster's speed.

Example: an open loop of 100 requests a second is suspended from 2.5 s to 8.5 s, and the cluster can serve 300. The
sample from 2 s to 8.5 s has the standstill. The 600 overdue requests are worked off by 11.5 s, so the samples up to
12 s are disturbed too. Those before 2 s and after 12 s are not.
"""

from collections import deque
from dataclasses import replace
from math import inf

import msgspec

from confman_tui.clients.failure_causes import Cause
from confman_tui.cluster.unobserved import Blindness, FailedProcess, Unobserved
from confman_tui.core.periods import Period, covered_s
from confman_tui.core.silence import MIN_UNOBSERVED_S, STALL_THRESHOLD_S
from confman_tui.measurement.sample import SecondSample

_AFTERMATH_S = 0.5
"""For this long after a standstill, users may still back off and connect again."""
_TICK_TOLERANCE_S = 0.2
"""A standstill is dated to the timer's last tick, after which requests may still have been sent."""
_SECONDS_TO_SHRINK = 3
_MAX_STANDSTILLS = 1_000
_CAUSES_AFTER_STANDSTILL = frozenset((Cause.TIMEOUT, Cause.RESET, Cause.THIS_MACHINE, Cause.OTHER))
"""A deadline has passed, a server has closed a connection that was idle, or the network is not up yet."""
_AFTER_BURST = _CAUSES_AFTER_STANDSTILL | {Cause.NOT_REPLICATED, Cause.ERROR_STATUS, Cause.THROTTLED}
"""A cluster may also shed the overdue requests of an open loop."""


class StandstillEffect(msgspec.Struct, frozen=True):
    """What a standstill explains of one second."""

    failures: int
    """How many of the second's failed requests the standstill may have caused."""
    client_stall_s: float
    """The second's client stall, less the time of the standstill."""


class StandstillLog:
    """Collects the standstills of one run. It must be given all of the run's samples, in order."""

    def __init__(self) -> None:
        self._standstills: deque[Period] = deque(maxlen=_MAX_STANDSTILLS)
        self._worker_missing: Period | None = None
        """The time since a worker's reports are missing. A worker that returns reports its standstill itself."""
        self._usual_backlog = 0
        self._lowest_backlog = 0
        self._seconds_left_to_shrink = 0

    @property
    def periods(self) -> list[Period]:
        """The standstills in order, with those that overlap joined. A sleep is left out: the observer reports it."""
        joined: list[Period] = []
        for start, end in sorted(filter(None, (*self._standstills, self._worker_missing))):
            if joined and start <= joined[-1][1]:
                joined[-1] = (joined[-1][0], max(end, joined[-1][1]))
            elif end - start >= MIN_UNOBSERVED_S:
                joined.append((start, end))
        return joined

    def intervals(self, start: float = -inf, end: float = inf) -> list[Unobserved]:
        """Return the standstills, cut to this period."""
        return [
            unobserved_load((max(since, start), min(until, end)))
            for since, until in self.periods
            if since < end and until > start
        ]

    def add(self, sample: SecondSample) -> StandstillEffect | None:
        """Add the next sample, and return what a standstill explains of it; None if no standstill has disturbed it.

        A sample is disturbed in four cases:

        - It contains a standstill.
        - It begins within 0.5 s after a standstill, or has a request that spans one.
        - An open loop is still working off the requests that became due in a standstill.
        - A worker's report is missing. That worker may be standing still, which it can report only afterwards.

        An undisturbed sample gives the usual backlog, by which the end of the catching up is recognised.
        """
        self._standstills += sample.standstills
        if not sample.lacks_worker:
            self._worker_missing = None
        else:
            missing_since = sample.start if self._worker_missing is None else self._worker_missing[0]
            self._worker_missing = (missing_since, sample.end)

        is_open_loop = sample.rate is not None
        follows_standstill = bool(sample.standstills) or self._has_aftermath(sample)
        is_disturbed = follows_standstill or self._is_catching_up or sample.lacks_worker
        backlog = sample.in_flight + sample.not_started
        self._follow_backlog(backlog, follows_standstill=follows_standstill and is_open_loop)
        if not is_disturbed:
            self._usual_backlog = backlog
            return None

        causes = _AFTER_BURST if is_open_loop else _CAUSES_AFTER_STANDSTILL
        failures = sum(count for cause, count in sample.failed.items() if cause in causes)
        return StandstillEffect(failures, self._observed_stall_s(sample))

    def _has_aftermath(self, sample: SecondSample) -> bool:
        """Return whether the sample began just after a standstill, or has a request that spans one."""
        longest_s = max((sample.max_us or 0) / 1e6, sample.longest_failure_s)
        earliest_sent_at = sample.start - longest_s
        return any(
            sample.start < end + _AFTERMATH_S or earliest_sent_at < start + _TICK_TOLERANCE_S
            for start, end in self._standstills
        )

    def _follow_backlog(self, backlog: int, *, follows_standstill: bool) -> None:
        """Track whether an open loop is still catching up. That ends when the backlog is as small as before the
        standstill, or has not shrunk for 3 samples: the cluster is then the cause of what remains."""
        if follows_standstill or (self._is_catching_up and backlog < self._lowest_backlog):
            self._lowest_backlog = backlog
            self._seconds_left_to_shrink = _SECONDS_TO_SHRINK
        elif self._is_catching_up:
            self._seconds_left_to_shrink -= 1
        if backlog <= self._usual_backlog + 1:
            self._seconds_left_to_shrink = 0

    @property
    def _is_catching_up(self) -> bool:
        return self._seconds_left_to_shrink > 0

    def _observed_stall_s(self, sample: SecondSample) -> float:
        stall_s = sample.client_stall_s or 0.0
        observed_s = stall_s - covered_s(self._standstills, sample.start - stall_s, sample.end)
        return observed_s if observed_s >= STALL_THRESHOLD_S else 0.0


def unobserved_load(standstill: Period) -> Unobserved:
    return Unobserved(*standstill, Blindness.NOT_POLLED, failed_process=FailedProcess.LOAD)


def explains_failures(disturbance: StandstillEffect | None, sample: SecondSample) -> bool:
    """Return whether a standstill may have caused all of the sample's failed requests."""
    return disturbance is not None and disturbance.failures == sample.failures


def with_observed_stall(sample: SecondSample, disturbance: StandstillEffect | None) -> SecondSample:
    """Return the sample without the client stall that a standstill explains."""
    if disturbance is None:
        return sample
    stalled = sample.stalled if disturbance.client_stall_s else ()
    return replace(sample, client_stall_s=disturbance.client_stall_s, stalled=stalled)
