"""Estimates the difference between a worker's clock and its master's. A local worker shares the machine's monotonic
clock, and so knows the difference exactly. A remote worker requests the master's time and assumes that it was read
halfway through the round trip (Cristian's algorithm). The fastest of several round trips is used; its error is at most
half its duration."""

import time
from collections import deque

from confman_tui.core.clock import now

_MAX_READING_AGE_S = 60.0
"""Clocks drift, so older readings are dropped."""
_SETTLED_WITHIN_S = 0.005
_SETTLED_AFTER_S = 2.0
"""A distant worker never gets that close, so it takes the best of the round trips that begin within this long."""


def clock_anchor() -> float:
    """Return the time of this process's clock minus that of the machine's monotonic clock, in seconds."""
    return now() - time.monotonic()


class ClockOffset:
    """The offset from this process's clock to the master's: add ``seconds`` to a local time to get the master's."""

    def __init__(self, master_anchor: float | None = None) -> None:
        """``master_anchor`` is the master's `clock_anchor` if it runs on this machine, or else None."""
        self._readings: deque[tuple[float, float, float]] = deque()
        self.is_exact = master_anchor is not None
        self.seconds = master_anchor - clock_anchor() if master_anchor is not None else 0.0
        self.uncertainty_s = 0.0 if self.is_exact else float("inf")
        self.is_settled = self.is_exact
        """Whether a run can begin. One round trip is not enough: a busy master may have kept it waiting."""

    def add_reading(self, sent_at: float, master_time: float, received_at: float) -> None:
        """Update the offset from one round trip. ``sent_at`` and ``received_at`` are on this process's clock."""
        if self.is_exact or received_at < sent_at:
            return
        readings = self._readings
        readings.append((received_at, received_at - sent_at, master_time - (sent_at + received_at) / 2))
        while readings[0][0] < received_at - _MAX_READING_AGE_S:
            readings.popleft()
        _at, round_trip, self.seconds = min(readings, key=lambda reading: reading[1])
        self.uncertainty_s = round_trip / 2
        self.is_settled |= self.uncertainty_s <= _SETTLED_WITHIN_S or sent_at - readings[0][0] >= _SETTLED_AFTER_S
