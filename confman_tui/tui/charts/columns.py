"""Divides the time axis into the terminal's columns, and assigns the load's requests and other values to them.

The history has the requests in *buckets* of one or more seconds. A recent bucket also knows in which *slice* of its
second they ended. A *step* is whichever of the two is used: slices if a column is shorter than a second, else buckets.

Steps and columns have different edges, so a step's counts are shared by time. Example: with columns of 2 s, a step
from 1.5 s to 2.5 s with 100 writes gives 50 to the first column and 50 to the second. Both get its latencies.
"""

import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from confman_tui.clients.failure_causes import Cause
from confman_tui.results.disruptions import Outage
from confman_tui.results.seconds_bucket import RequestStep
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.time_series.store import WARMUP, History

ColumnValues = Sequence[float | None]
"""A value for each column of a `Grid`; None where nothing was measured."""
_EDGE_TOLERANCE_S = 0.005
"""A downtime begins and ends with an acknowledged write, which is counted a moment after its acknowledgement. So this
much of each edge is left out when we look for successes inside the downtime."""
_MIN_OVERLAP = 0.02
"""An overlap of a column and a period counts as rounding if it is less than this share of the shorter of the two."""
_FLOAT_ERROR = 1e-6
"""In cells. Keeps a time that lies exactly on a cell's edge from being rounded to the wrong side."""


@dataclass(frozen=True, slots=True)
class Grid:
    """A row of ``cells`` cells of ``cell_s`` seconds each, from the epoch time ``start``. Cells begin at multiples of
    ``cell_s``, so that their content is stable as they scroll."""

    start: float
    cell_s: float
    cells: int

    @classmethod
    def of(cls, axis: TimeAxis, cells: int) -> Grid:
        """Divide the axis into this many cells, with edges at multiples of the cell's length."""
        cell_s = axis.span / cells
        end_in_cells = math.ceil(axis.end / cell_s - _FLOAT_ERROR)  # so that the last cell contains the axis's end
        if axis.origin is not None:  # an axis that is fitted to a run ends in a margin, so the nearest edge will do
            end_in_cells = round(axis.end / cell_s)
        return cls(start=(end_in_cells - cells) * cell_s, cell_s=cell_s, cells=cells)

    @property
    def end(self) -> float:
        return self.start + self.cells * self.cell_s

    def cell_at(self, at: float) -> int:
        return math.floor((at - self.start) / self.cell_s + _FLOAT_ERROR)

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
        highest: list[float | None] = [None] * self.cells
        for start, end, value in periods:
            if value is not None:
                for cell in self.cells_of(start, end):
                    highest[cell] = max(value, highest[cell] or 0.0)
        return highest


class ColumnLatencies(NamedTuple):
    p50: int
    p95: int
    p99: int
    max: int


@dataclass(slots=True)
class RequestColumn:
    """The requests that ended within one column's time. The counts are fractions, since columns share a step."""

    loaded_s: float = 0.0
    """For how much of the column's time a load ran."""
    reads: float = 0.0
    writes: float = 0.0
    failed: dict[Cause, float] = field(default_factory=dict)
    latencies_us: ColumnLatencies | None = None
    """The highest values of the column's steps; None if no request succeeded."""
    warmup: bool = False

    def add(self, step: RequestStep, share: float) -> None:
        """Add this share (0 to 1) of the step's counts, and raise each latency to the step's."""
        self.reads += step.reads_ok * share
        self.writes += step.writes_ok * share
        for cause, count in step.failed.items():
            self.failed[cause] = self.failed.get(cause, 0.0) + count * share
        if step.p50_us is None:
            return
        latencies_us = (step.p50_us, step.p95_us or 0, step.p99_us or 0, step.max_us or 0)
        if self.latencies_us is None:
            self.latencies_us = ColumnLatencies(*latencies_us)
        else:
            self.latencies_us = ColumnLatencies(*map(max, latencies_us, self.latencies_us, strict=True))


class RequestColumns:
    """Adds up the load's requests per column. The work of a redraw delays the load, so the columns are kept between
    redraws, and only new samples are added."""

    def __init__(self) -> None:
        self._history: History | None = None
        self._cell_s = 0.0
        self._since = 0.0
        self._until = 0.0
        """The samples from ``_since`` up to this time are in the columns."""
        self._by_number: dict[int, RequestColumn] = {}
        """The columns by their number: their start, in units of ``_cell_s`` since the epoch. Unlike its place in the
        grid, a column's number stays the same as the grid scrolls."""

    def of(self, grid: Grid, history: History, now: float) -> list[RequestColumn | None]:
        """Return the grid's columns up to ``now``; None where the load ran too briefly for a rate, or not at all."""
        self._add_new_samples(grid, history)
        first_number = round(grid.start / grid.cell_s)
        cells_until_now = min(grid.cell_at(now) + 1, grid.cells)
        min_loaded_s = min(grid.cell_s, 1.0) / 2
        columns: list[RequestColumn | None] = [None] * grid.cells
        for cell in range(cells_until_now):
            column = self._by_number.get(first_number + cell)
            if column is not None and column.loaded_s >= min_loaded_s:
                columns[cell] = column
        for outage in history.timeline.outages(grid.start, grid.end, now):
            if outage.seconds >= grid.cell_s / 2:  # otherwise most of its column's successes lie outside it
                _clear_downtime(columns, grid, outage, history)
        return columns

    def _add_new_samples(self, grid: Grid, history: History) -> None:
        has_same_columns = history is self._history and grid.cell_s == self._cell_s
        can_continue = has_same_columns and self._since <= grid.start <= self._until
        has_many_old_columns = len(self._by_number) > 4 * grid.cells
        if not can_continue or has_many_old_columns:  # begin anew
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
        """Yield each column that a period overlaps, with the overlap in seconds. Missing columns are created."""
        cell_s = self._cell_s
        for number in range(math.floor(start / cell_s), math.ceil(end / cell_s)):
            overlap_s = min(end, (number + 1) * cell_s) - max(start, number * cell_s)
            if overlap_s > _MIN_OVERLAP * min(cell_s, end - start):
                column = self._by_number.get(number)
                if column is None:
                    column = RequestColumn()
                    self._by_number[number] = column
                yield column, overlap_s


def _clear_downtime(columns: list[RequestColumn | None], grid: Grid, outage: Outage, history: History) -> None:
    """Remove from a downtime's columns the successes that they only got from steps which straddle its edges.

    Such a step spreads the writes from just before the downtime over its whole time, so they would be drawn inside it.
    A changed column is a copy, since the original is used again at the next redraw.
    """
    columns_with_successes = {}
    for cell in grid.cells_of(outage.start, outage.end):
        column = columns[cell]
        if column is not None and column.latencies_us is not None:
            columns_with_successes[cell] = column
    if not columns_with_successes:
        return

    has_reads, has_writes = _successes_within(history, outage.start + _EDGE_TOLERANCE_S, outage.end - _EDGE_TOLERANCE_S)
    for cell, column in columns_with_successes.items():
        reads = column.reads if has_reads else 0.0
        writes = column.writes if has_writes else 0.0
        latencies_us = column.latencies_us if reads or writes else None
        columns[cell] = replace(column, reads=reads, writes=writes, latencies_us=latencies_us)


def _successes_within(history: History, start: float, end: float) -> tuple[bool, bool]:
    """Return whether reads may have succeeded inside this period, and whether writes have."""
    has_reads = False
    has_writes = False
    for bucket in history.samples(start, end):
        if bucket.reads_ok and not bucket.slices:
            has_reads = True  # without slices it is unknown when a second's reads ended
        for step in bucket.steps(fine=True):
            if start <= step.start <= step.end <= end:
                has_reads = has_reads or bool(step.reads_ok)
                has_writes = has_writes or bool(step.writes_ok)
    return has_reads, has_writes


def failure_rates(columns: Sequence[RequestColumn | None]) -> Mapping[Cause, ColumnValues]:
    """Return the failures per second in each column, for each cause that occurs, in the order of `Cause`."""
    occurring_causes: set[Cause] = set()
    for column in columns:
        if column is not None and column.failed:
            occurring_causes.update(column.failed)
    rates = {}
    for cause in Cause:
        if cause in occurring_causes:
            rates[cause] = [column.failed.get(cause, 0.0) / column.loaded_s if column else None for column in columns]
    return rates
