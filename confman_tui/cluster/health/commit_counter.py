"""A member's recent counts of committed entries. Pure."""

from collections import deque
from math import inf
from typing import Final, NamedTuple

MIN_COMMIT_RATE_PERIOD_S: Final = 0.9
SAME_ROUND_S: Final = 0.015
"""Polls this close together count as simultaneous."""
_MAX_COMMIT_READINGS: Final = 256


class _Reading(NamedTuple):
    """The member had the count ``value`` at some moment between ``asked_at`` and ``at``."""

    asked_at: float
    at: float
    value: int


class CommitCounter:
    """Commit rate and replication lag, from counts that the members report at different moments."""

    def __init__(self) -> None:
        self._readings: deque[_Reading] = deque(maxlen=_MAX_COMMIT_READINGS)
        self.read_at = -inf
        self.unchanged_since = inf
        """When the current count was first read."""
        self.grew_at = -inf
        """When the count was last read to be higher than before."""

    def add(self, at: float, count: int, asked_at: float | None = None) -> None:
        """Add the member's commit count at time ``at``. A lower count than before means that the member restarted."""
        if not self._readings or count < self._readings[-1].value:
            self._readings.clear()
            self.unchanged_since = at
            self.grew_at = -inf
        elif count > self._readings[-1].value:
            self.unchanged_since = at
            self.grew_at = at
        self._readings.append(_Reading(at if asked_at is None else asked_at, at, count))
        self.read_at = at

    def rate(self) -> float | None:
        """Return the commits per second up to the latest reading."""
        for _, at, count in reversed(self._readings):
            _, latest_at, latest = self._readings[-1]
            if latest_at - at >= MIN_COMMIT_RATE_PERIOD_S:
                return (latest - count) / (latest_at - at)
        return None

    def first_count_since(self, since: float) -> int | None:
        """Return the first count that was asked for at this time or later; None if there is none."""
        return next((reading.value for reading in self._readings if reading.asked_at >= since), None)

    def has_grown_since(self, since: float) -> bool:
        first = self.first_count_since(since)
        return first is not None and self._readings[-1].value > first

    def first_exceeded_at(self, index: int) -> float:
        """Return the time of the earliest reading above this index; infinite if there is none."""
        return next((at for _, at, count in self._readings if count > index), inf)

    def lag_of(self, applied_index: int, read_at: float) -> int | None:
        """Return how many entries a member was behind at ``read_at``. Entries committed later don't count."""
        for _, at, count in reversed(self._readings):
            if at <= read_at + SAME_ROUND_S or count <= applied_index:
                return max(0, count - applied_index)
        return None
