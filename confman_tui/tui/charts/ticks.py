"""Chooses round values for axis ticks, and keeps axis scales from jumping between redraws."""

from __future__ import annotations

import math
from dataclasses import dataclass

from confman_tui.results.graphs.model import Axis, nice_step

_TICK_INTERVALS_S = (1, 2, 5, 10, 15, 20, 30, 60, 120, 300, 600)


def linear_top_and_step(highest: float, max_steps: int) -> tuple[float, float]:
    """Return (top, step) of an axis from zero that covers ``highest`` in at most ``max_steps`` steps."""
    wanted = max(highest, 1.0)
    step = max(nice_step(wanted, max(max_steps, 1)), 1.0)
    return math.ceil(wanted / step - 1e-9) * step, step


def headroom(rows: int) -> float:
    """Return the factor by which a y axis is extended, so that the top row stays free for labels."""
    return rows / (rows - 1) if rows >= 6 else 1.0


def time_step(span_s: float, columns: int, min_columns: int = 9) -> int:
    """Return the seconds between the ticks of a time axis, so that ticks are at least ``min_columns`` columns apart."""
    for step in _TICK_INTERVALS_S:
        if step >= span_s:
            break
        if step * columns / span_s >= min_columns:
            return step
    return max(1, int(span_s / 2))


@dataclass(slots=True)
class LinearScale:
    """The maximum (``top``) of a linear axis. Grows at once but shrinks after a delay, so the axis does not jump."""

    shrink_after_s: float = 8.0
    top: float = 0.0
    _oversized_since: float | None = None

    def reset(self) -> None:
        self.top, self._oversized_since = 0.0, None

    def fit(self, highest: float, max_steps: int, now: float) -> float:
        """Update and return ``top``, a round value that covers ``highest`` in at most ``max_steps`` tick steps."""
        wanted, _ = linear_top_and_step(highest, max_steps)
        if wanted >= self.top:
            self.top, self._oversized_since = wanted, None
        elif wanted > 0.7 * self.top:
            self._oversized_since = None
        elif self._oversized_since is None or now < self._oversized_since:
            self._oversized_since = now
        elif now - self._oversized_since >= self.shrink_after_s:
            self.top, self._oversized_since = wanted, None
        return self.top


@dataclass(slots=True)
class LogScale:
    """The ends of a logarithmic axis, at 1, 2 or 5 times a power of ten. Widens at once, narrows after a delay."""

    shrink_after_s: float = 8.0
    low: float = 0.0
    high: float = 0.0
    _oversized_since: float | None = None

    def reset(self) -> None:
        self.low = self.high = 0.0
        self._oversized_since = None

    def fit(self, lowest: float, highest: float, now: float) -> tuple[float, float]:
        """Update and return the axis' (low, high), so that they cover ``lowest`` and ``highest``."""
        wanted = Axis.log_covering((lowest, highest))
        low, high = wanted.low, wanted.high
        if self.high == 0:
            self.low, self.high = low, high
        wider = (min(low, self.low), max(high, self.high))
        if wider != (self.low, self.high):
            self.low, self.high = wider
            self._oversized_since = None
        elif (low, high) == wider:
            self._oversized_since = None
        elif self._oversized_since is None or now < self._oversized_since:
            self._oversized_since = now
        elif now - self._oversized_since >= self.shrink_after_s:
            self.low, self.high, self._oversized_since = low, high, None
        return self.low, self.high
