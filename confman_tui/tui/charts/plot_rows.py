"""Lays out one `Plot`: the ticks of both axes, and its series for the renderer.

A plot has a value for each column in each of its series: bars, lines and failures. A `RowScale` converts a value into
a height in terminal rows, and the renderer draws the resulting `Layer`s one over the other.
"""

import math
from collections.abc import Iterator, Sequence

from rich.cells import cell_len

from confman_tui.tui.charts.cells import BLANK, Cells, text_cells, write_text
from confman_tui.tui.charts.graphs import Plot, Series
from confman_tui.tui.charts.rendering.spec import Layer, Point
from confman_tui.tui.charts.ticks import LinearScale, LogScale, RowScale

_SCALE_STEPS = 20
"""An axis grows and shrinks in about this many steps."""


class PlotScale:
    """Chooses a graph's vertical axis, and keeps it from jumping between redraws."""

    def __init__(self) -> None:
        self._linear = LinearScale()
        self._log = LogScale()

    def fit(self, plot: Plot, rows: int, now: float) -> RowScale:
        if plot.log_ms:
            return self._fit_logarithmic(plot, rows, now)
        if not plot.starts_at_zero and (values := _nonzero_values(plot.lines)):
            return RowScale.linear_between(min(values), max(values), rows)
        return self._fit_linear(plot, rows, now)

    def _fit_logarithmic(self, plot: Plot, rows: int, now: float) -> RowScale:
        latencies = _nonzero_values((*plot.bars, *plot.lines))
        failure_latencies = _nonzero_values(plot.failures)
        # Failures set the low end only if there is nothing else: a refusal within microseconds would stretch the axis.
        lowest = min(latencies or failure_latencies or [1.0])
        highest = max([lowest, *latencies, *failure_latencies])
        steady_low, steady_high = self._log.fit(lowest, highest, now)
        steady = RowScale.logarithmic(steady_low, steady_high, rows)
        if steady.per_row <= 1 / 2:  # at least two rows for each decade
            return steady
        # An axis that reaches up to a stall has no row to spare, so its low end is not rounded down.
        return RowScale.logarithmic(lowest, steady_high, rows)

    def _fit_linear(self, plot: Plot, rows: int, now: float) -> RowScale:
        stacked = [series.values for series in (*plot.bars, *plot.failures)]
        heights = [sum(filter(None, column)) for column in zip(*stacked, strict=True)]
        heights += _nonzero_values(plot.lines)
        heights.append(plot.min_top)
        top = self._linear.fit(max(heights), _SCALE_STEPS, now)
        return RowScale.linear(top, rows)


def _nonzero_values(all_series: Sequence[Series]) -> list[float]:
    values: list[float] = []
    for series in all_series:
        values += filter(None, series.values)
    return values


def tick_rows(scale: RowScale, margin: int, width: int) -> list[Cells]:
    """Return a graph's rows from the top down: blank, but for the ticks in the first ``margin`` columns."""
    rows = []
    for row in reversed(range(scale.rows)):
        label = scale.labels.get(row)
        tick = f"{label} _" if label else ""
        rows.append(text_cells(tick.rjust(margin)[-margin:], "dim") + [BLANK] * (width - margin))
    return rows


def axis_row(ticks: Sequence[tuple[int, str]], width: int) -> Cells:
    """Return a horizontal axis with each tick, given as (column, label), that has room.

    The last tick matters most, so they are written from right to left. A label stands right of its tick, unless it
    would pass the edge or, of only two labels, touch the second. It then stands left of its tick.
    """
    row = [BLANK] * width
    free_until = width
    for column, label in reversed(ticks):
        right_limit = free_until if len(ticks) == 2 else width
        if column + len(label) < right_limit:
            text = f"╵{label}"
            start = column
            blanks_before = 0
        else:
            text = f"{label}╵"
            start = column - len(label)
            blanks_before = 1
        if start >= 0 and start + len(text) <= free_until:
            write_text(row, start, text, "dim")
            free_until = start - blanks_before
    return row


def layers_of(plot: Plot, scale: RowScale, columns: int) -> Iterator[Layer]:
    """Yield the plot's series in the order of drawing, with heights in rows."""
    totals = [0.0] * columns
    for series in plot.bars:
        tops: list[Point | None] = []
        for column, value in enumerate(series.values):
            if value:
                totals[column] = value if scale.log else totals[column] + value
                tops.append((column, scale.height_inside(totals[column])))
        yield Layer("bars", series.role, tops)

    failures = []
    if plot.failures:
        filled_rows = [_rows_filled_by(total, scale) for total in totals]
        for series in plot.failures:
            failures.append((series, list(_failure_cells(series, filled_rows, scale))))

    # Failures in the lowest row go behind the lines: requests that failed at once must not hide the others' latency.
    for series, cells in failures:
        yield Layer("points", series.role, [(x, y) for x, y in cells if y < 1], series.glyph)
    for series in plot.lines:
        levels = ((column, value) for column, value in enumerate(series.values) if value is not None)
        heights: list[Point | None] = [(column, scale.height_inside(value)) for column, value in levels]
        yield Layer("points" if series.glyph else "steps", series.role, heights, series.glyph)
    for series, cells in failures:
        yield Layer("points", series.role, [(x, y) for x, y in cells if y >= 1], series.glyph)


def _rows_filled_by(bar_value: float, scale: RowScale) -> int:
    """Return how many rows a bar reaches into: at least one, and not a row of which it fills only a sliver."""
    if not bar_value:
        return 0
    return max(math.ceil(scale.height(bar_value) - 1 / 16), 1)


def _failure_cells(series: Series, filled_rows: list[int], scale: RowScale) -> Iterator[Point]:
    """Yield the cells of one cause's failures. On a logarithmic axis, each is at its value. On a linear one, whole
    cells are stacked on each column's ``filled_rows``, which is updated for the next cause."""
    for column, value in enumerate(series.values):
        if scale.log and value is not None:
            yield column + 0.5, scale.height_inside(value)
        elif value:
            bottom = min(filled_rows[column], scale.rows - 1)
            height = max(math.floor(scale.height(value) + 0.5), 1)
            top = min(bottom + height, scale.rows)
            filled_rows[column] = top
            for row in range(bottom, top):
                yield column + 0.5, row + 0.5


def placeholder_rows(texts: Sequence[str], width: int, height: int) -> list[Cells]:
    """Return rows with the first of the texts that fits, centred; or with those lines of the last text that fit."""
    lines = _fitting_lines(texts, width, height)
    rows = [[BLANK] * width for _ in range(height)]
    top = (height - len(lines)) // 2
    for row, line in zip(rows[top:], lines, strict=False):
        write_text(row, (width - cell_len(line)) // 2, line.rstrip(), "label")
    return rows


def _fitting_lines(texts: Sequence[str], width: int, height: int) -> list[str]:
    for text in texts:
        lines = text.split("\n")
        if len(lines) <= height and max(map(cell_len, lines)) <= width:
            return lines
    narrow_lines = [line for line in texts[-1].split("\n") if cell_len(line) <= width]
    return narrow_lines[:height]
