"""Lays out one `Plot`: the ticks of both axes, and its series for the renderer."""

from __future__ import annotations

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
            values = [value for series in (*plot.bars, *plot.lines) for value in series.values if value]
            # a refusal within microseconds does not stretch the axis
            failed = [value for series in plot.failures for value in series.values if value]
            low = min(values or failed or [1.0])
            round_low, high = self._log.fit(low, max([low, *values, *failed]), now)
            steady = RowScale.logarithmic(round_low, high, rows)
            # an axis that reaches up to a stall has no row to spare
            return steady if steady.per_row <= 1 / 2 else RowScale.logarithmic(low, high, rows)
        stacked = zip(*(series.values for series in (*plot.bars, *plot.failures)), strict=True)
        heights = [sum(filter(None, column)) for column in stacked]
        heights += [value for series in plot.lines for value in series.values if value]
        return RowScale.linear(self._linear.fit(max([*heights, plot.min_top]), _SCALE_STEPS, now), rows)


def tick_rows(scale: RowScale, margin: int, width: int) -> list[Cells]:
    """Return a graph's rows from the top down: blank, but for the ticks in the first ``margin`` columns."""
    labels = (f"{label} _" if (label := scale.labels.get(row)) else "" for row in reversed(range(scale.rows)))
    return [text_cells(label.rjust(margin)[-margin:], "dim") + [BLANK] * (width - margin) for label in labels]


def axis_row(ticks: Sequence[tuple[int, str]], width: int) -> Cells:
    """Return a horizontal axis with each (column, label) that has room. The last label matters most. Of only
    two, the first stands left of its tick if it would touch the second."""
    row = [BLANK] * width
    free = width
    for column, label in reversed(ticks):
        fits_right = column + len(label) < (free if len(ticks) == 2 else width)
        start = column if fits_right else column - len(label)
        if start >= 0 and start + len(label) < free:
            write_text(row, start, f"╵{label}" if fits_right else f"{label}╵", "dim")
            free = start - (not fits_right)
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
    filled = [max(math.ceil(scale.height(total) - 1 / 16), 1) if total else 0 for total in totals if plot.failures]
    failures = [(series, list(_failure_cells(series, filled, scale))) for series in plot.failures]
    # requests that failed at once don't hide the latency of the others
    for series, cells in failures:
        yield Layer("points", series.role, [(x, y) for x, y in cells if y < 1], series.glyph)
    for series in plot.lines:
        levels = ((column, value) for column, value in enumerate(series.values) if value is not None)
        heights: list[Point | None] = [(column, scale.height_inside(value)) for column, value in levels]
        yield Layer("points" if series.glyph else "steps", series.role, heights, series.glyph)
    for series, cells in failures:
        yield Layer("points", series.role, [(x, y) for x, y in cells if y >= 1], series.glyph)


def _failure_cells(series: Series, filled: list[int], scale: RowScale) -> Iterator[Point]:
    """Yield the cells of a cause's failures: on a logarithmic axis at their values, and otherwise above the ``filled``
    rows of each column, to which they are added."""
    for column, rate in enumerate(series.values):
        if scale.log and rate is not None:
            yield column + 0.5, scale.height_inside(rate)
        elif rate:
            bottom = min(filled[column], scale.rows - 1)
            filled[column] = min(bottom + max(math.floor(scale.height(rate) + 0.5), 1), scale.rows)
            yield from ((column + 0.5, row + 0.5) for row in range(bottom, filled[column]))


def placeholder_rows(texts: Sequence[str], width: int, height: int) -> list[Cells]:
    """Return rows with the first of the texts that fits, centred; or with those lines of the last text that fit."""
    options = [text.split("\n") for text in texts]
    fitting = (lines for lines in options if len(lines) <= height and max(map(cell_len, lines)) <= width)
    lines = next(fitting, [line for line in options[-1] if cell_len(line) <= width][:height])
    rows = [[BLANK] * width for _ in range(height)]
    for row, line in zip(rows[(height - len(lines)) // 2 :], lines, strict=False):
        write_text(row, (width - cell_len(line)) // 2, line.rstrip(), "label")
    return rows
