"""Chooses round values for axis ticks, and keeps axis scales from jumping between redraws."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from confman_tui.core.text.numbers import ago_label, elapsed_label, milliseconds_label, rate_label
from confman_tui.presentation.graphs.graph import Axis, nice_step
from confman_tui.tui.charts.axis import TimeAxis, format_clock

_TICK_INTERVALS_S = (1, 2, 5, 10, 15, 20, 30, 60, 120, 300, 600)
_ROWS_PER_DECADE = (12, 10, 8, 6, 4, 3, 2, 1.5, 1, 1 / 2, 1 / 4, 1 / 8, 1 / 16)
_MAX_ROWS_PER_TICK = 5
_MAX_SPARE_FACTOR = 1.25
"""A linear axis may be this much higher than necessary, to get more ticks."""


def linear_top_and_step(highest: float, max_steps: int) -> tuple[float, float]:
    """Return (top, step) of an axis from zero that covers ``highest`` in at most ``max_steps`` steps."""
    wanted = max(highest, 1.0)
    step = max(nice_step(wanted, max(max_steps, 1)), 1.0)
    return math.ceil(wanted / step - 1e-9) * step, step


def time_step(span_s: float, columns: int, min_columns: int = 9) -> int:
    """Return the seconds between the ticks of a time axis, so that ticks are at least ``min_columns`` columns apart."""
    for step in _TICK_INTERVALS_S:
        if step >= span_s:
            break
        if step * columns / span_s >= min_columns:
            return step
    return max(1, int(span_s / 2))


def time_ticks(axis: TimeAxis, columns: int) -> list[tuple[float, str]]:
    """Return (seconds from the axis' start, label) of each tick: time into the run, time ago, or time of day."""
    if axis.origin is not None:
        step, offset = time_step(axis.span, columns), axis.origin - axis.start
        steps = range(max(0, math.ceil(-offset / step)), math.floor((axis.span - offset) / step) + 1)
        return [(offset + step * i, elapsed_label(step * i)) for i in steps]
    if axis.live:
        step = time_step(axis.span, columns)
        count = math.floor(axis.span / step)
        ticks = [(axis.span - step * i, ago_label(step * i, step % 60 == 0)) for i in range(count, -1, -1)]
        return [tick for tick in ticks if tick[0] > 0]
    step = time_step(axis.span, columns, min_columns=12)
    first = math.ceil(axis.start / step) * step
    moments = [first + step * i for i in range(math.floor((axis.end - first) / step) + 1)]
    return [(at - axis.start, format_clock(at)) for at in moments]


@dataclass(frozen=True, slots=True)
class RowScale:
    """A vertical axis of whole rows. Each tick lies on the lower edge of a row, a constant number of rows apart."""

    rows: int
    log: bool
    bottom: float
    """The value at the lowest edge; on a logarithmic axis, its decimal logarithm."""
    per_row: float
    """What one row adds to the value, or to its logarithm."""
    labels: Mapping[int, str]
    """The tick labels by row, counted from the bottom."""

    @classmethod
    def linear(
        cls, highest: float, rows: int, min_step: float = 1.0, label: Callable[[float], str] = rate_label
    ) -> RowScale:
        """Return an axis from zero that reaches ``highest`` and has round ticks, at least ``min_step`` apart."""
        spacings = range(1 if rows < 5 else 2, max(min(rows - 1, _MAX_ROWS_PER_TICK), 1) + 1)
        options = [(max(nice_step(highest * every, rows), min_step) / every, every) for every in spacings]
        per_row, every = next(one for one in options if one[0] <= min(options)[0] * _MAX_SPARE_FACTOR)
        labels = {row: label(round(row * per_row, 9)) for row in range(0, rows, every)}
        return cls(rows, False, 0.0, per_row, labels)

    @classmethod
    def logarithmic(cls, low_ms: float, high_ms: float, rows: int) -> RowScale:
        """Return the finest axis that covers the range, with ticks at 1, 10, 100 … or at 1, 3, 10, 30 …."""

        def origin(per_decade: float) -> int:
            """Return the exponent of a tick. With three rows for two decades, 10 ms and 1 s say more than 1 and 100."""
            return int(per_decade == 1.5)

        def edges(per_decade: float) -> tuple[int, int]:
            low, high = ((math.log10(value) - origin(per_decade)) * per_decade for value in (low_ms, high_ms))
            return math.floor(low + 1e-6), math.ceil(high - 1e-6)

        fitting = (
            one for one in _ROWS_PER_DECADE if (one != 1.5 or rows >= 6) and edges(one)[1] - edges(one)[0] <= rows
        )
        per_decade = next(fitting, _ROWS_PER_DECADE[-1])
        first, last = edges(per_decade)
        if per_decade == 1 and last - first + 2 <= rows:
            first -= 1  # or the lowest values would be too flat to see, below rows that stay empty
        every = per_decade // 2 if per_decade >= 4 else max(per_decade, 1)
        shift = origin(per_decade)
        exponents = {row: shift + (first + row) / per_decade for row in range(rows) if (first + row) % every == 0}
        labels = {row: milliseconds_label(10.0 ** (at // 1) * (3 if at % 1 else 1)) for row, at in exponents.items()}
        return cls(rows, True, shift + first / per_decade, 1 / per_decade, labels)

    def height(self, value: float) -> float:
        """Return how many rows above the lowest edge a value lies."""
        position = (math.log10(value) if value > 0 else -math.inf) if self.log else value
        return (position - self.bottom) / self.per_row if position > self.bottom else 0.0

    def height_inside(self, value: float) -> float:
        """Return `height`, but never at or above the upper edge, which belongs to the graph above."""
        height, limit = self.height(value), self.rows - 0.01
        return height if height < limit else limit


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
