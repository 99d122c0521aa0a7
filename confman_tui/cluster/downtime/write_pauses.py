"""Finds the times in which no write tested the cluster, so that any downtime in them went unnoticed. No I/O."""

from collections import deque
from math import inf

from confman_tui.core.periods import Period

MIN_WRITE_PAUSE_S = 1.5
"""Writes that come once a second, as those of the idle check do, leave no pause."""
_MAX_PAUSES = 50_000


class WritePauses:
    """The pauses between writes. A write counts from when it was sent until it was acknowledged or failed.

    Writes are added when they end, so a slow one may shorten a pause that is already known: writes from 0 to 1 s and
    from 6 to 7 s leave a pause from 1 to 6 s, of which a write from 4 to 8 s leaves the first three seconds."""

    def __init__(self) -> None:
        self._pauses: deque[Period] = deque(maxlen=_MAX_PAUSES)
        self._last_ended_at = -inf

    def add_writes(self, sent_at: float, ended_at: float) -> None:
        if sent_at - self._last_ended_at >= MIN_WRITE_PAUSE_S:
            self._pauses.append((self._last_ended_at, sent_at))
        self._last_ended_at = max(self._last_ended_at, ended_at)
        remains: list[Period] = []
        while self._pauses and self._pauses[-1][1] > sent_at:
            start, end = self._pauses.pop()
            remains += [(max(start, ended_at), end), (start, min(end, sent_at))]
        self._pauses.extend(filter(_is_long, reversed(remains)))

    def between(self, since: float, until: float, in_flight_since: float = inf) -> list[Period]:
        """Return the pauses within a period. ``in_flight_since`` is when the oldest write without an end was sent."""
        until = min(until, in_flight_since)
        pauses = (*self._pauses, (self._last_ended_at, inf))
        return list(filter(_is_long, ((max(start, since), min(end, until)) for start, end in pauses)))


def _is_long(pause: Period) -> bool:
    start, end = pause
    return end - start >= MIN_WRITE_PAUSE_S
