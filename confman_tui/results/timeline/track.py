"""A value over time, such as a node's state, stored as its changes, with bounded memory."""

from __future__ import annotations

import math
from bisect import bisect_right
from typing import Generic, TypeVar

V = TypeVar("V")


class Track(Generic[V]):
    """The changes of one value; all times are seconds since the epoch on the program's steady clock."""

    MAX_CHANGES = 20_000

    def __init__(self) -> None:
        self._starts: list[float] = []
        self._values: list[V] = []

    def __len__(self) -> int:
        return len(self._starts)

    def set(self, at: float, value: V) -> None:
        """Set the value from ``at`` on; changes recorded for later moments are replaced."""
        while self._starts and self._starts[-1] >= at:
            self._starts.pop()
            self._values.pop()
        if self._values and self._values[-1] == value:
            return
        self._starts.append(at)
        self._values.append(value)
        if len(self._starts) > self.MAX_CHANGES:
            self._drop_old_changes()

    def _drop_old_changes(self) -> None:
        """Free memory: drop old values that lasted less than half a second and then, if needed, the oldest ones."""
        half = self.MAX_CHANGES // 2
        starts, values = self._starts, self._values
        result = [0, *(i for i in range(1, half) if starts[i + 1] - starts[i] >= 0.5), *range(half, len(starts))]
        result = result[max(0, len(result) - self.MAX_CHANGES * 3 // 4) :]
        self._starts = [starts[i] for i in result]
        self._values = [values[i] for i in result]

    def copy(self) -> Track[V]:
        result: Track[V] = Track()
        result._starts, result._values = list(self._starts), list(self._values)
        return result

    @property
    def last(self) -> V | None:
        """The latest value; None if there is none yet."""
        return self._values[-1] if self._values else None

    def at(self, moment: float) -> V | None:
        """Return the value at a moment; None before the first change."""
        index = bisect_right(self._starts, moment) - 1
        return self._values[index] if index >= 0 else None

    def between(self, start: float, end: float) -> list[tuple[float, float, V]]:
        """Return (start, end, value) of each period that overlaps [start, end), cut to that interval."""
        first = max(bisect_right(self._starts, start) - 1, 0)
        found: list[tuple[float, float, V]] = []
        for index in range(first, len(self._starts)):
            began = self._starts[index]
            if began >= end:
                break
            ended = self._starts[index + 1] if index + 1 < len(self._starts) else math.inf
            if ended > start:
                found.append((max(began, start), min(ended, end), self._values[index]))
        return found
