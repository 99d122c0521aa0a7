"""Commit rate and replication lag, from counts that the members report at different moments."""

from __future__ import annotations

from collections import deque
from math import inf
from typing import Final

MIN_RATE_PERIOD_S: Final = 0.9
SAME_ROUND_S: Final = 0.015
"""Polls this close together count as simultaneous."""
_MAX_READINGS: Final = 256


class CommitCounter:
    def __init__(self) -> None:
        self._readings: deque[tuple[float, int]] = deque(maxlen=_MAX_READINGS)

    def add(self, at: float, count: int) -> None:
        """Add the member's commit count at time ``at``. A lower count than before means that the member restarted."""
        if self._readings and count < self._readings[-1][1]:
            self._readings.clear()
        self._readings.append((at, count))

    def rate(self) -> float | None:
        """Return the commits per second up to the latest reading."""
        for at, count in reversed(self._readings):
            latest_at, latest = self._readings[-1]
            if latest_at - at >= MIN_RATE_PERIOD_S:
                return (latest - count) / (latest_at - at)
        return None

    def first_exceeded_at(self, index: int) -> float:
        """Return the time of the earliest reading above this index; infinite if there is none."""
        return next((at for at, count in self._readings if count > index), inf)

    def lag_of(self, applied_index: int, read_at: float) -> int | None:
        """Return how many entries a member was behind at ``read_at``. Entries committed later don't count."""
        for at, count in reversed(self._readings):
            if at <= read_at + SAME_ROUND_S or count <= applied_index:
                return max(0, count - applied_index)
        return None
