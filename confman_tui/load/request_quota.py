"""Ends a run with ``--count`` after exactly so many requests.

Each process has a quota: the whole count or, with workers, its share. A user takes one from it just before it sends a
request of the measured window, and sends nothing more once the quota is used up. When the window ends depends on the
kind of load:

- In a closed loop, each user sends its next request after a response. The window ends with the last response.
- In an open loop (``--rate``), requests are due on a schedule. If all are sent on time, the window ends with the
  schedule: 100 requests at 50/s take 2 s, even if the last response comes after 3.48 s.
- If an open loop's requests still wait for a free user when the schedule is over, it has *fallen behind*. Its window
  then ends with the last response too: 100 requests at 1,000/s take 20 s on a server that serves 5/s.

`confman_tui.load.run` ends the window, and `confman_tui.load.metrics.adjusted_window` corrects its edges afterwards.

One request is one entry in the results, whatever became of it. Its redirects and logins are part of it. The read that
follows a compare-and-swap's conflict is a request of its own, and so is one that a plug-in could not build.
"""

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
        """True for a closed loop. For an open loop it begins as False, and `confman_tui.load.run` sets it if the quota
        is not used up shortly after `all_due_at`."""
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
        """Each user's latest think time, which is added to `_think_s` only if the user sends another request."""

    def begin(self, window: MeasuredWindow) -> None:
        self._window = window

    @property
    def is_used_up(self) -> bool:
        return self._taken == self.count

    @property
    def all_due_at(self) -> float:
        """The time at which an open loop's schedule is over. A change of the rate moves it."""
        return self._window.start + self._scheduled_s

    @property
    def _scheduled_s(self) -> float:
        return 0.0 if self._schedule is None else self._schedule.length_s

    def take(self, user: int, began: float) -> bool:
        """Take one request from the quota, and return whether the user may send it.

        ``began`` is when the request begins or, in an open loop, was due. The warm-up's requests need no quota.
        """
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
        """Return ``load_end``, the process's report at the end of its load, with what only the quota knows.

        The reports of all processes are merged, and give the run's mean think time and its corrected window. The times
        of the last response and of the schedule are left out if a stop or a duration ended the run before all requests
        had ended. The window then stays as it was recorded.
        """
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
