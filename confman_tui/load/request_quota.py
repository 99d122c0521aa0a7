"""Ends a run with ``--count`` after exactly so many requests.

Each process has a quota: the whole count or, with workers, its share. A user takes one from it just before it sends a
request of the measured window, and sends nothing more once it is used up. The window ends when as many have ended or,
if an open loop sends them all on time, with the time in which they were due (see `metrics.adjusted_window`).

One request is one entry in the results, whatever became of it. Its redirects and logins are part of it. The read that
follows a compare-and-swap's conflict is a request of its own, and so is one that a plug-in could not build.
"""

from __future__ import annotations

from math import inf

from msgspec import structs

from confman_tui.load.metrics.load_end import LoadEnd
from confman_tui.load.schedule import CountedSchedule
from confman_tui.measurement.window import MeasuredWindow


class RequestQuota:
    """The requests that one process's users may send, and their think time. Used on the users' thread."""

    def __init__(self, count: int, schedule: CountedSchedule | None = None) -> None:
        self.count = count
        self.ends_with_last_response = schedule is None
        """Set for an open loop too, once it has fallen behind its schedule."""
        self._schedule = schedule
        self._think_s = 0.0
        """The think time of all users in the window. What follows a user's last request is left out."""
        self._senders: set[int] = set()
        """The numbers of the users that have sent a request in the window."""
        self._taken = 0
        self._ended = 0
        self._last_response_s = 0.0
        self._window = MeasuredWindow(inf)
        self._latest_think_s: dict[int, float] = {}

    def begin(self, window: MeasuredWindow) -> None:
        self._window = window

    @property
    def is_used_up(self) -> bool:
        return self._taken == self.count

    @property
    def all_due_at(self) -> float:
        """When the time for an open loop's requests is over. A change of the rate moves it."""
        return self._window.start + self._scheduled_s

    @property
    def _scheduled_s(self) -> float:
        return 0.0 if self._schedule is None else self._schedule.length_s

    def take(self, user: int, began: float) -> bool:
        """Return whether the user may send a request that begins, or was due, at this time. A warm-up's are free."""
        if began < self._window.warmup_requests_before:
            return True
        if self._taken == self.count:
            return False
        self._taken += 1
        self._senders.add(user)
        self._think_s += self._latest_think_s.pop(user, 0.0)
        return True

    def note_think_time(self, user: int, at: float, seconds: float) -> None:
        """Note that a user begins to think. The part that lies in the warm-up does not count."""
        in_warmup_s = max(0.0, self._window.start - at)
        self._latest_think_s[user] = max(0.0, seconds - in_warmup_s)

    def end_request(self, began: float, ended: float) -> bool:
        """Note the end of a request that `take` has allowed, and return whether that ends the window."""
        if began < self._window.warmup_requests_before:
            return False
        self._ended += 1
        if self._ended < self.count:
            return False
        self._last_response_s = ended - self._window.load_began
        return self.ends_with_last_response

    def added_to(self, load_end: LoadEnd) -> LoadEnd:
        load_end = structs.replace(load_end, think_s=self._think_s, senders=len(self._senders))
        if self._ended < self.count:
            return load_end
        return structs.replace(load_end, last_response_s=self._last_response_s, scheduled_s=self._scheduled_s)


def share_of_count(count: int, users_before: int, own_users: int, all_users: int) -> int:
    """Return a worker's part of the count, in proportion to its users. The parts of all workers add up to the count.

    Example: three workers have 2, 2 and 1 users. They get 3, 3 and 1 of 7 requests, and 1, 0 and 0 of a single one."""

    def count_of_first(users: int) -> int:
        return (count * users + all_users - 1) // all_users

    return count_of_first(users_before + own_users) - count_of_first(users_before)
