"""Tells when a run must stop, so that its writes don't use up the cluster's storage quota."""

from collections import deque

from confman_tui.workloads.data.space import QuotaSpace

MAX_STOP_DELAY_S = 3.0
"""How long writes may go on after the run was seen to come near its limit."""
CHECK_INTERVAL_S = 0.1
"""How often to look at the polled size. Large values can fill a small quota between two samples of the load."""
_GROWTH_WINDOW_S = 2.0
_MIN_GROWTH_WINDOW_S = 0.5
"""The size is polled only a few times a second, so over a shorter time it seems to grow faster than it does."""


class QuotaGuard:
    """Follows a run that may add ``allowed_bytes`` to the database, in two ways that don't depend on each other."""

    def __init__(self, free_before_run: QuotaSpace, allowed_bytes: float, value_bytes: int) -> None:
        self._free_before_run = free_before_run
        self._allowed_bytes = allowed_bytes
        self._value_bytes = value_bytes
        self._successful_writes = 0
        self._growth: deque[tuple[float, int]] = deque()
        """The latest readings, as (time, bytes added since the run began)."""

    @property
    def has_limit(self) -> bool:
        return self._free_before_run.free_bytes is not None

    def add_second(self, successful_writes: int) -> bool:
        """Count a second's writes of ``value_bytes`` each, and return whether those until a stop still fit into the
        quota. This estimate is too high, but it holds even if no node responds to polls."""
        self._successful_writes += successful_writes
        writes_until_stop = MAX_STOP_DELAY_S * successful_writes
        return self._free_before_run.fits(self._successful_writes + writes_until_stop, self._value_bytes)

    def add_reading(self, at: float, free_now: QuotaSpace, seconds_left: float) -> bool:
        """Take the polled size, and return whether the run stays within its allowance if the database goes on growing
        as it has lately, until a stop takes effect or the run ends. That includes the writes of a locustfile, whose
        sizes we don't know, and those of other clients."""
        added = (self._free_before_run.free_bytes or 0) - (free_now.free_bytes or 0)
        self._growth.append((at, added))
        while len(self._growth) > 2 and self._growth[1][0] <= at - _GROWTH_WINDOW_S:
            self._growth.popleft()
        since, added_before = self._growth[0]
        bytes_per_s = max(0, added - added_before) / max(at - since, _MIN_GROWTH_WINDOW_S)
        return added + bytes_per_s * min(MAX_STOP_DELAY_S, seconds_left) < self._allowed_bytes
