"""Decides whether an open loop's backlog, the requests that are due and have no response, was still growing at the end.

If it was, the responses after the end are not throughput: the cluster could only give them because the load had
stopped. A large backlog alone proves nothing. Three servers get 100 requests a second for 4 s:

                                   backlog after 1, 2, 3 and 4 s    its oldest request      throughput
    each request takes 1.5 s       100   150   150   150            stays at 1.5 s          100
    it queues, and serves 50/s      50   100   150   200            gets older               50
    it hangs after 2 s               0     0   100   200            gets older               50

Size and age must both grow, since the size alone scatters with random latencies, and one hung request raises the age.
In a long hang, timeouts level both off. So the backlog also counts as growing if requests only time out.
"""

from __future__ import annotations

from collections.abc import Sequence
from math import inf
from statistics import median

_MAX_READINGS = 2000
_MIN_GROWTH_REQUESTS = 3
"""Fewer are just the last requests of the run."""
_MIN_GROWTH_IN_LAST_HALF = 0.3
_MIN_GROWTH_IN_LAST_QUARTER = 0.05
"""Shares of all growth; an even one has 0.5 and 0.25. The first keeps scatter out. The second only tells a backlog that
has levelled off or shrinks, and is low because a slight overload adds just a request or two in that time."""
_MIN_TIMEOUTS_IN_A_ROW = 3


class BacklogMeter:
    """Takes regular readings of one process's backlog during the measured window, in bounded memory."""

    def __init__(self) -> None:
        self.timeouts_since_success = 0
        self._sizes: list[int] = []
        self._ages_s: list[float] = []
        self._offered_readings = 0
        self._keep_every = 1

    def add_reading(self, size: int, age_s: float) -> None:
        self._offered_readings += 1
        if self._offered_readings % self._keep_every:
            return
        self._sizes.append(size)
        self._ages_s.append(age_s)
        if len(self._sizes) >= _MAX_READINGS:
            del self._sizes[::2]
            del self._ages_s[::2]
            self._keep_every *= 2

    def is_growing(self, size: int, age_s: float) -> bool:
        """Decide from the backlog's size and age at the window's end."""
        if self.timeouts_since_success >= _MIN_TIMEOUTS_IN_A_ROW:
            return True
        if size - min(self._sizes, default=inf) < _MIN_GROWTH_REQUESTS:
            return False
        return _kept_growing(self._sizes, size) and _kept_growing(self._ages_s, age_s)


def _kept_growing(readings: Sequence[float], last: float) -> bool:
    growth = last - min(readings)
    at_half = median(readings)
    at_three_quarters = median(readings[len(readings) // 2 :])
    return (
        last - at_half > _MIN_GROWTH_IN_LAST_HALF * growth
        and last - at_three_quarters > _MIN_GROWTH_IN_LAST_QUARTER * growth
    )
