"""Measures client stall: how long each user of this process goes without a successful request. A wait begins with the
first request after a success and ends with the next success. Back-off after a failure is part of the wait, think time
is not."""

from collections import deque
from collections.abc import Callable, Mapping
from typing import NamedTuple

from confman_tui.clients.failure_causes import NOT_THE_CLUSTERS_CAUSES, Cause
from confman_tui.core.silence import MIN_DOWNTIME_S, STALL_THRESHOLD_S
from confman_tui.measurement.outcome import CutOffRequest
from confman_tui.settings.values import MAX_USERS

_IDLE_SCAN_EVERY_S = 0.02
"""Idle users are scanned at most this often per node, because there can be thousands."""


def oldest_s(in_flight: Mapping[int, float], at: float) -> float:
    """Return the age in seconds of the oldest request, given the start times in order; 0 without any."""
    return max(0.0, at - next(iter(in_flight.values()), at))


class Stalls(NamedTuple):
    """The client stalls of one interval: waits for a success that ended in it or still go on."""

    longest_s: float
    stalled_users: list[int]
    ongoing: int
    """How many users are still stalled at the end of the interval."""
    unfinished: bool = False
    """Whether a user was stopped in a stall, which would otherwise have gone on."""


class StallMeter:
    """Tracks each user's wait for a successful request. Used on the thread that runs the users."""

    def __init__(self) -> None:
        self._waiting_since: dict[int, float] = {}
        self.failed_wait_s = 0.0
        """The longest wait, up to its last failure, of a user that stopped without another success."""
        self.cut_off_requests = 0
        self.long_cut_off = deque[CutOffRequest](maxlen=MAX_USERS)
        """The long ones among the requests that were cut off without being counted."""
        self._failing: dict[int, float] = {}
        """By user whose latest request failed, how long it had waited by then."""
        self._all_failing_since: float | None = None
        self._last_failure_at = 0.0
        self._wait_before_think_s: dict[int, float] = {}
        """How long each user had waited when its think time after a failure began."""
        self._would_use_by_idle_user: dict[int, Callable[[str], bool]] = {}
        self._idle_scanned_at: dict[str, float] = {}
        self._longest_s = 0.0
        self._stalled_users: set[int] = set()
        self._has_unfinished_stall = False

    @property
    def are_all_failing(self) -> bool:
        """Whether the failures since anybody's last success span more than the shortest downtime."""
        since = self._all_failing_since
        return since is not None and self._last_failure_at - since > MIN_DOWNTIME_S

    def on_request_sent(self, user: int, at: float) -> None:
        if user not in self._failing:
            self._waiting_since[user] = at
            return
        self._would_use_by_idle_user.pop(user, None)
        if user in self._wait_before_think_s:
            self._waiting_since[user] = at - self._wait_before_think_s.pop(user)

    def on_success(self, user: int, at: float, node: str) -> None:
        """End the user's wait, and that of each idle user (see `mark_idle`) that would have retried on ``node``."""
        self._all_failing_since = None
        self.end_wait(user, at)
        if self._would_use_by_idle_user and at >= self._idle_scanned_at.get(node, 0.0) + _IDLE_SCAN_EVERY_S:
            self._idle_scanned_at[node] = at
            for other in [other for other, would_use in self._would_use_by_idle_user.items() if would_use(node)]:
                self.end_wait(other, at)

    def on_failure(self, user: int, at: float, cause: Cause) -> None:
        """Begin or continue a stall, or end the wait if the request was refused, which is no stall. An earlier stall
        goes on while the user is throttled, because the cluster may still be failing."""
        if cause not in NOT_THE_CLUSTERS_CAUSES:
            self._failing[user] = at - self._waiting_since.get(user, at)
            self._last_failure_at = at
            if self._all_failing_since is None:
                self._all_failing_since = at
        elif cause is not Cause.THROTTLED or user not in self._failing:
            self.end_wait(user, at)

    def begin_think_time(self, user: int, at: float) -> None:
        """Stop counting the user's wait during its think time, which in a closed loop follows the back-off."""
        if user in self._failing:
            self._wait_before_think_s[user] = at - self._waiting_since[user]

    def mark_idle(self, user: int, would_use: Callable[[str], bool]) -> None:
        """Note that an open-loop user has failed and may not send again for a long time. Its wait ends when a retry
        would have succeeded, that is, when any user succeeds on a node for which ``would_use`` returns True."""
        if user in self._failing:
            self._would_use_by_idle_user[user] = would_use

    def on_user_stopped(self, user: int, at: float) -> None:
        self.failed_wait_s = max(self.failed_wait_s, self._failing.get(user, 0.0))
        if user in self._failing and (self._failing[user] >= STALL_THRESHOLD_S or self.are_all_failing):
            self._has_unfinished_stall = True
        self.end_wait(user, at)

    def on_request_cut_off(self, user: int, request: CutOffRequest, at: float) -> None:
        self.cut_off_requests += 1
        if request.waited_s >= STALL_THRESHOLD_S:
            self.long_cut_off.append(request)
            self._has_unfinished_stall = True
        self.on_user_stopped(user, at)

    def end_wait(self, user: int, at: float) -> None:
        since = self._waiting_since.pop(user, None)
        if since is None:
            return
        waited_s = at - since
        if waited_s >= STALL_THRESHOLD_S or user in self._failing:
            waited_s = self._wait_before_think_s.pop(user, waited_s)
            self._stalled_users.add(user)
            self._failing.pop(user, None)
            self._would_use_by_idle_user.pop(user, None)
        if waited_s > self._longest_s:
            self._longest_s = waited_s

    def close_interval(self, at: float) -> Stalls:
        """Return the stalls since the previous call. A wait that still goes on counts with its length so far, and
        counts again in the next interval."""
        waits = {user: self._wait_before_think_s.get(user, at - since) for user, since in self._waiting_since.items()}
        ongoing = self._failing.keys() | {user for user, waited_s in waits.items() if waited_s >= STALL_THRESHOLD_S}
        longest_s = max([self._longest_s, *waits.values()])
        stalls = Stalls(longest_s, sorted(self._stalled_users | ongoing), len(ongoing), self._has_unfinished_stall)
        self._longest_s = 0.0
        self._stalled_users = set()
        self._has_unfinished_stall = False
        return stalls
