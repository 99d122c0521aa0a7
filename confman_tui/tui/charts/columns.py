"""Divides the time axis into the terminal's columns, and assigns the load's requests and other values to them."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from confman_tui.measurement.failure_causes import Cause
from confman_tui.results.disruptions import Outage
from confman_tui.results.seconds_bucket import RequestStep
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.time_series.store import WARMUP, History

ColumnValues = Sequence[float | None]
"""A value for each column of a `Grid`; None where nothing was measured."""
_EDGE_TOLERANCE_S = 0.005
"""A write is counted a moment after its acknowledgement, which is what bounds a downtime."""
_MIN_OVERLAP = 0.02
"""The share of a column below which an overlap counts as rounding."""


@dataclass(frozen=True, slots=True)
class Grid:
    """A row of ``cells`` cells of ``cell_s`` seconds each, from the epoch time ``start``. Cells begin at multiples of
    ``cell_s``, so that their content is stable as they scroll."""

    start: float
    cell_s: float
    cells: int

    @classmethod
    def of(cls, axis: TimeAxis, cells: int) -> Grid:
        """Divide the axis into this many cells; the last contains its end, unless the axis has a margin."""
        cell = axis.span / cells
        last = math.ceil(axis.end / cell - 1e-6) if axis.origin is None else round(axis.end / cell)
        return cls((last - cells) * cell, cell, cells)

    @property
    def end(self) -> float:
        return self.start + self.cells * self.cell_s

    def cell_at(self, at: float) -> int:
        return math.floor((at - self.start) / self.cell_s + 1e-6)

    def cell_midpoint_time(self, cell: int) -> float:
        return self.start + (cell + 0.5) * self.cell_s

    def cell_after(self, at: float) -> int:
        """Return the first cell that lies mostly after a time, where something that begins then is drawn."""
        return math.floor((at - self.start) / self.cell_s + 0.5)

    def cells_of(self, start: float, end: float) -> range:
        """Return the cells that are at least half inside a period or, if there are none, the cell of its middle."""
        first = self.cell_after(start)
        after = self.cell_after(end)
        if after <= first:
            first = self.cell_at((start + end) / 2)
            after = first + 1
        return range(max(first, 0), min(after, self.cells))

    def peaks(self, periods: Iterable[tuple[float, float, float | None]]) -> ColumnValues:
        """Return the highest value in each cell, given (start, end, value) of each period with a measurement."""
        found: list[float | None] = [None] * self.cells
        for start, end, value in periods:
            if value is not None:
                for cell in self.cells_of(start, end):
                    found[cell] = max(value, found[cell] or 0.0)
        return found


class ColumnLatencies(NamedTuple):
    p50: int
    p95: int
    p99: int
    max: int


@dataclass(slots=True)
class RequestColumn:
    """The requests that ended within one column's time. A step that straddles two columns is shared between them."""

    loaded_s: float = 0.0
    """For how much of the column's time a load ran."""
    reads: float = 0.0
    writes: float = 0.0
    failed: dict[Cause, float] = field(default_factory=dict)
    latencies_us: ColumnLatencies | None = None
    """The highest values of the column's steps; None if no request succeeded."""
    warmup: bool = False

    def add(self, step: RequestStep, share: float) -> None:
        self.reads += step.reads_ok * share
        self.writes += step.writes_ok * share
        for cause, count in step.failed.items():
            self.failed[cause] = self.failed.get(cause, 0.0) + count * share
        if step.p50_us is not None:
            added = (step.p50_us, step.p95_us or 0, step.p99_us or 0, step.max_us or 0)
            self.latencies_us = ColumnLatencies(*map(max, added, self.latencies_us or added))


class RequestColumns:
    """Adds up the load's requests per column. Only new samples are added at a redraw, since that delays the load."""

    def __init__(self) -> None:
        self._history: History | None = None
        self._cell_s = 0.0
        self._since = 0.0
        self._until = 0.0
        """The samples from ``_since`` up to this time are in the columns."""
        self._by_number: dict[int, RequestColumn] = {}
        """The columns by their start, in units of ``_cell_s`` since the epoch."""

    def of(self, grid: Grid, history: History, now: float) -> list[RequestColumn | None]:
        """Return the grid's columns up to ``now``; None where the load ran too briefly for a rate, or not at all."""
        self._add_new_samples(grid, history)
        first = round(grid.start / grid.cell_s)
        enough_s = min(grid.cell_s, 1.0) / 2
        found = map(self._by_number.get, range(first, first + min(grid.cell_at(now) + 1, grid.cells)))
        columns = [column if column is not None and column.loaded_s >= enough_s else None for column in found]
        columns += [None] * (grid.cells - len(columns))
        for outage in history.timeline.outages(grid.start, grid.end, now):
            _clear_downtime(columns, grid, outage, history)
        return columns

    def _add_new_samples(self, grid: Grid, history: History) -> None:
        can_continue = (
            history is self._history and grid.cell_s == self._cell_s and self._since <= grid.start <= self._until
        )
        if not can_continue or len(self._by_number) > 4 * grid.cells:
            self._history = history
            self._cell_s = grid.cell_s
            self._by_number = {}
            self._since = grid.start
            self._until = grid.start
        for bucket in history.samples(self._until, grid.end):
            self._until = bucket.end
            for column, overlap_s in self._overlaps(bucket.start, bucket.end):
                column.loaded_s += overlap_s
                column.warmup = bucket.scenario == WARMUP
            for step in bucket.steps(fine=grid.cell_s < 1.0):
                for column, overlap_s in self._overlaps(step.start, step.end):
                    column.add(step, overlap_s / (step.end - step.start))

    def _overlaps(self, start: float, end: float) -> Iterable[tuple[RequestColumn, float]]:
        """Yield each column that a period overlaps, with the overlap in seconds."""
        cell_s = self._cell_s
        for number in range(math.floor(start / cell_s), math.ceil(end / cell_s)):
            overlap_s = min(end, (number + 1) * cell_s) - max(start, number * cell_s)
            if overlap_s > _MIN_OVERLAP * min(cell_s, end - start):
                yield self._by_number.get(number) or self._by_number.setdefault(number, RequestColumn()), overlap_s


def _clear_downtime(columns: list[RequestColumn | None], grid: Grid, outage: Outage, history: History) -> None:
    """Remove from a downtime's columns the successes that they only got from steps which straddle its edges."""
    start = outage.start + _EDGE_TOLERANCE_S
    end = outage.end - _EDGE_TOLERANCE_S
    cells = grid.cells_of(outage.start, outage.end)
    with_successes = {cell: column for cell in cells if (column := columns[cell]) and column.latencies_us}
    if not with_successes:
        return
    buckets = history.samples(start, end)
    inside = [step for bucket in buckets for step in bucket.steps(fine=True) if start <= step.start <= step.end <= end]
    has_writes = any(step.writes_ok for step in inside)
    # without slices it is unknown when a second's reads ended
    has_unsliced_reads = any(bucket.reads_ok and not bucket.slices for bucket in buckets)
    has_reads = has_unsliced_reads or any(step.reads_ok for step in inside)
    for cell, column in with_successes.items():
        reads = column.reads if has_reads else 0.0
        writes = column.writes if has_writes else 0.0
        latencies_us = column.latencies_us if reads or writes else None
        columns[cell] = replace(column, reads=reads, writes=writes, latencies_us=latencies_us)


def failure_rates(columns: Sequence[RequestColumn | None]) -> Mapping[Cause, ColumnValues]:
    """Return the failures per second in each column, for each cause that occurs."""
    seen = {cause for column in columns if column for cause in column.failed}
    return {
        cause: [column.failed.get(cause, 0.0) / column.loaded_s if column else None for column in columns]
        for cause in Cause
        if cause in seen
    }
