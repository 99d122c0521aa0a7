"""Chooses round values for axis ticks, and keeps axis scales from jumping between redraws.

A terminal can draw a tick only at the edge of a row. So `RowScale` does not stretch a range over the rows: it chooses
what one row is worth, so that the range fits and round values fall on edges. `LinearScale` and `LogScale` choose the
range that it is given: they widen it at once, but narrow it only after a delay.
"""

import math
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from confman_tui.core.text.numbers import ago_label, elapsed_label, milliseconds_label, rate_label
from confman_tui.presentation.graphs.graph import Axis, nice_step
from confman_tui.tui.charts.axis import TimeAxis, format_clock

_TICK_INTERVALS_S = (
    1,
    2,
    5,
    10,
    15,
    20,
    30,
    60,
    120,
    300,
    600,
    900,
    1800,
    *(hours * 3600 for hours in (1, 2, 3, 6, 12, 24)),
)
_ROWS_PER_DECADE = (12, 10, 8, 6, 4, 3, 2, 1.5, 1, 1 / 2, 1 / 4, 1 / 8, 1 / 16)
"""The scales that a logarithmic axis can have, finest first. A decade is a factor of ten."""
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
        return _ticks_into_run(axis, axis.origin, columns)
    if axis.live:
        return _ticks_ago(axis, columns)
    return _ticks_of_day(axis, columns)


def _ticks_into_run(axis: TimeAxis, run_start: float, columns: int) -> list[tuple[float, str]]:
    step = time_step(axis.span, columns)
    offset = run_start - axis.start  # negative if the run began before the axis
    first = max(0, math.ceil(-offset / step))
    last = math.floor((axis.span - offset) / step)
    return [(offset + step * number, elapsed_label(step * number)) for number in range(first, last + 1)]


def _ticks_ago(axis: TimeAxis, columns: int) -> list[tuple[float, str]]:
    step = time_step(axis.span, columns)
    ticks = []
    for number in reversed(range(math.floor(axis.span / step) + 1)):
        ago_s = step * number
        if ago_s < axis.span:
            ticks.append((axis.span - ago_s, ago_label(ago_s, in_minutes=step % 60 == 0)))
    return ticks


def _ticks_of_day(axis: TimeAxis, columns: int) -> list[tuple[float, str]]:
    step = time_step(axis.span, columns, min_columns=12)
    first = math.ceil(axis.start / step) * step
    count = math.floor((axis.end - first) / step) + 1
    moments = [first + step * number for number in range(count)]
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
        """Return an axis from zero that reaches ``highest`` and has round ticks, at least ``min_step`` apart.

        Example: 8 rows up to 70. A tick every 2 rows needs steps of 20, which is 10 per row. Every 3, 4 and 5 rows
        need steps of 50: 16.7, 12.5 and 10 per row. We take the densest ticks whose value per row is close to the
        smallest: every 2 rows.
        """
        min_spacing = 1 if rows < 5 else 2
        max_spacing = max(min(rows - 1, _MAX_ROWS_PER_TICK), 1)
        per_row_by_spacing = {}
        for spacing in range(min_spacing, max_spacing + 1):
            step = max(nice_step(highest * spacing, rows), min_step)
            per_row_by_spacing[spacing] = step / spacing

        max_per_row = min(per_row_by_spacing.values()) * _MAX_SPARE_FACTOR
        rows_per_tick = min(spacing for spacing, per_row in per_row_by_spacing.items() if per_row <= max_per_row)
        per_row = per_row_by_spacing[rows_per_tick]
        labels = {row: label(round(row * per_row, 9)) for row in range(0, rows, rows_per_tick)}
        return cls(rows, log=False, bottom=0.0, per_row=per_row, labels=labels)

    @classmethod
    def linear_between(cls, lowest: float, highest: float, rows: int) -> RowScale:
        """Return an axis that covers the range, and starts at a tick at or below ``lowest``.

        Example: 34.7 to 43 in 2 rows. That span needs 5 per row, but 2 such rows from 30 end at 40. So we try again
        with the span from 30, which needs 10 per row.
        """
        span = max(highest - lowest, 1.0)
        while True:
            from_zero = cls.linear(span, rows)
            rows_per_tick = min(filter(None, from_zero.labels), default=1)
            step = from_zero.per_row * rows_per_tick
            bottom = math.floor(lowest / step) * step
            if highest - bottom <= max(rows * from_zero.per_row, span):
                break
            span = highest - bottom
        labels = {row: f"{bottom + row * from_zero.per_row:.0f}" for row in from_zero.labels}
        return cls(rows, log=False, bottom=bottom, per_row=from_zero.per_row, labels=labels)

    @classmethod
    def logarithmic(cls, low_ms: float, high_ms: float, rows: int) -> RowScale:
        """Return the finest axis that covers the range, with ticks at 1, 10, 100 … or at 1, 3, 10, 30 …."""
        per_decade = _finest_rows_per_decade(low_ms, high_ms, rows)
        first_edge, last_edge = _covering_edges(low_ms, high_ms, per_decade)
        if per_decade == 1 and last_edge - first_edge + 2 <= rows:
            first_edge -= 1  # or the lowest values would be too flat to see, below rows that stay empty

        has_half_decades = per_decade >= 4
        rows_per_tick = per_decade // 2 if has_half_decades else max(per_decade, 1)
        origin = _exponent_of_edge_zero(per_decade)
        labels = {}
        for row in range(rows):
            edge = first_edge + row
            if edge % rows_per_tick == 0:
                exponent, fraction = divmod(origin + edge / per_decade, 1)
                factor = 3 if fraction else 1  # half a decade is a factor of 3.16
                labels[row] = milliseconds_label(10.0**exponent * factor)
        return cls(rows, log=True, bottom=origin + first_edge / per_decade, per_row=1 / per_decade, labels=labels)

    def height(self, value: float) -> float:
        """Return how many rows above the lowest edge a value lies."""
        position = value
        if self.log:
            position = math.log10(value) if value > 0 else -math.inf
        return (position - self.bottom) / self.per_row if position > self.bottom else 0.0

    def height_inside(self, value: float) -> float:
        """Return `height`, but never at or above the upper edge, which belongs to the graph above."""
        height = self.height(value)
        limit = self.rows - 0.01
        return height if height < limit else limit


def _finest_rows_per_decade(low_ms: float, high_ms: float, rows: int) -> float:
    for per_decade in _ROWS_PER_DECADE:
        if per_decade == 1.5 and rows < 6:
            continue  # its ticks are three rows apart, so there might be only one
        first_edge, last_edge = _covering_edges(low_ms, high_ms, per_decade)
        if last_edge - first_edge <= rows:
            return per_decade
    return _ROWS_PER_DECADE[-1]


def _covering_edges(low_ms: float, high_ms: float, per_decade: float) -> tuple[int, int]:
    """Return the numbers of the row edges just below and above the range, on an endless logarithmic axis. With 2 rows
    per decade, edge 0 is at 1 ms and edge 2 at 10 ms, so the range from 5 to 80 ms lies between the edges 1 and 4."""
    origin = _exponent_of_edge_zero(per_decade)
    low = (math.log10(low_ms) - origin) * per_decade
    high = (math.log10(high_ms) - origin) * per_decade
    return math.floor(low + 1e-6), math.ceil(high - 1e-6)


def _exponent_of_edge_zero(per_decade: float) -> int:
    """Edge 0 always has a tick, and is normally at 1 ms. With 1.5 rows per decade, only every other decade has a tick.
    Edge 0 is then at 10 ms, because 10 ms and 1 s say more than 1 and 100 ms."""
    return 1 if per_decade == 1.5 else 0


@dataclass(slots=True)
class LinearScale:
    """The maximum (``top``) of a linear axis. Grows at once but shrinks after a delay, so the axis does not jump."""

    shrink_after_s: float = 8.0
    top: float = 0.0
    _oversized_since: float | None = None

    def reset(self) -> None:
        self._set_top(0.0)

    def _set_top(self, top: float) -> None:
        self.top = top
        self._oversized_since = None

    def fit(self, highest: float, max_steps: int, now: float) -> float:
        """Update and return ``top``, a round value that covers ``highest`` in at most ``max_steps`` tick steps."""
        wanted, _ = linear_top_and_step(highest, max_steps)
        if wanted >= self.top:
            self._set_top(wanted)
        elif wanted > 0.7 * self.top:  # not worth a change
            self._oversized_since = None
        elif self._oversized_since is None or now < self._oversized_since:
            self._oversized_since = now
        elif now - self._oversized_since >= self.shrink_after_s:
            self._set_top(wanted)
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
        if self.high == 0:  # the first call
            self._set_ends(wanted.low, wanted.high)
        elif wanted.low < self.low or wanted.high > self.high:
            self._set_ends(min(wanted.low, self.low), max(wanted.high, self.high))
        elif wanted.low == self.low and wanted.high == self.high:
            self._oversized_since = None
        elif self._oversized_since is None or now < self._oversized_since:
            self._oversized_since = now
        elif now - self._oversized_since >= self.shrink_after_s:
            self._set_ends(wanted.low, wanted.high)
        return self.low, self.high

    def _set_ends(self, low: float, high: float) -> None:
        self.low = low
        self.high = high
        self._oversized_since = None
