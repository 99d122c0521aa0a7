"""Measures client stall: how long each user of this process goes without a successful request.

A wait begins with the first request after a success and ends with the next success. Back-off after a failure is part of
the wait, think time is not.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

HIT_S = 1.0
"""A user counts as stalled after a failed request, or after waiting this long."""
_RELEASE_EVERY_S = 0.02
"""Idle users are scanned at most this often per node, because there can be thousands."""


class Stalls(NamedTuple):
    """The waits that ended in one interval or still go on."""

    longest_s: float
    hit: list[int]
    ongoing: int


class StallMeter:
    """Tracks each user's wait for a successful request. Used on the thread that runs the users."""

    def __init__(self) -> None:
        self._since: dict[int, float] = {}
        self._failing: set[int] = set()
        self._thinking: dict[int, float] = {}
        """How long each user had waited when its think time after a failure began."""
        self._idle: dict[int, Callable[[str], bool]] = {}
        self._released: dict[str, float] = {}
        self._longest_s = 0.0
        self._hit: set[int] = set()

    def sent(self, user: int, at: float) -> None:
        if user not in self._failing:
            self._since[user] = at
            return
        self._idle.pop(user, None)
        if user in self._thinking:
            self._since[user] = at - self._thinking.pop(user)

    def succeeded(self, user: int, at: float, node: str) -> None:
        """End the user's wait, and the waits of idle users whose retries would have reached ``node``."""
        self.end_wait(user, at)
        if self._idle and at >= self._released.get(node, 0.0) + _RELEASE_EVERY_S:
            self._released[node] = at
            for other in [other for other, would_use in self._idle.items() if would_use(node)]:
                self.end_wait(other, at)

    def failed(self, user: int) -> None:
        self._failing.add(user)

    def thinks(self, user: int, at: float) -> None:
        """Pause the user's wait: in a closed loop, its back-off is over and the rest of its think time begins."""
        self._thinking[user] = at - self._since[user]

    def idles(self, user: int, would_use: Callable[[str], bool]) -> None:
        """Note that a user of an open loop has failed and may not get another turn for a long time.

        Its wait ends when a retry would have succeeded: when any user succeeds on a node that it ``would_use``.
        """
        self._idle[user] = would_use

    def end_wait(self, user: int, at: float) -> None:
        since = self._since.pop(user, None)
        if since is None:
            return
        waited_s = at - since
        if waited_s >= HIT_S or user in self._failing:
            waited_s = self._thinking.pop(user, waited_s)
            self._hit.add(user)
            self._failing.discard(user)
            self._idle.pop(user, None)
        if waited_s > self._longest_s:
            self._longest_s = waited_s

    def cut(self, at: float) -> Stalls:
        """Return the interval's stalls. Ongoing waits count with their length so far, and again in the next
        interval."""
        waits = {user: self._thinking.get(user, at - since) for user, since in self._since.items()}
        ongoing = self._failing | {user for user, waited_s in waits.items() if waited_s >= HIT_S}
        stalls = Stalls(max([self._longest_s, *waits.values()]), sorted(self._hit | ongoing), len(ongoing))
        self._longest_s, self._hit = 0.0, set()
        return stalls
