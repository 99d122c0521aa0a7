"""Draws one `Plot` as rows of cells: a line with its title and legend, and below it the values with their ticks."""

from __future__ import annotations

import math
from collections.abc import Sequence

from confman_tui.tui.charts.cells import (
    BLANK,
    DOTS,
    EIGHTHS,
    Cell,
    Cells,
    bar_column,
    draw_steps,
    text_cells,
    write_text,
)
from confman_tui.tui.charts.graphs import Plot, Series
from confman_tui.tui.charts.ticks import LinearScale, LogScale, RowScale
from confman_tui.tui.text import clean

RULE: Cell = ("─", "rule")
"""Fills the line of a graph's title."""
_LINE_GLYPH = "⠒"
_SCALE_STEPS = 20
"""An axis grows and shrinks in about this many steps."""


class PlotScale:
    """Chooses a graph's vertical axis, and keeps it from jumping between redraws."""

    def __init__(self) -> None:
        self._linear, self._log = LinearScale(), LogScale()

    def fit(self, plot: Plot, rows: int, now: float) -> RowScale:
        if plot.log_ms:
            values = [value for one in plot.series for value in one.values if value] or [1.0]
            return RowScale.logarithmic(*self._log.fit(min(values), max(values), now), rows)
        stacked = zip(*(one.values for one in (*plot.bars, *plot.failures)), strict=True)
        heights = [sum(filter(None, column)) for column in stacked]
        heights += [value for one in plot.lines for value in one.values if value]
        return RowScale.linear(self._linear.fit(max([*heights, plot.min_top]), _SCALE_STEPS, now), rows)


def title_row(plot: Plot, width: int, cursor: int | None) -> Cells:
    """Return the title and as much of the legend as fits. The legend has the values in the column ``cursor``."""
    row = text_cells(f"{_one_cell_each(plot.title)} "[:width], "label bold")
    entries = [_legend_entry(plot, one, cursor) for one in plot.series if one.name]
    legend: Cells = []
    for entry in [*entries, *([text_cells(f" {plot.hint} ", "dim")] if entries and plot.hint else [])]:
        if len(row) + len(legend) + len(entry) < width:
            legend += entry
    return row + [RULE] * (width - len(row) - len(legend)) + legend


def _legend_entry(plot: Plot, series: Series, cursor: int | None) -> Cells:
    glyph = series.glyph or ("■" if any(series is bar for bar in plot.bars) else _LINE_GLYPH)
    value = None if cursor is None else series.values[cursor]
    reading = "" if value is None else f" {value:,.0f}" if value >= 100 else f" {value:.3g}"
    name = f" {_one_cell_each(series.name)}"
    entry = [(glyph, series.role), *text_cells(name, "label"), *text_cells(reading, "strong bold")]
    return [(" ", "label"), *entry, (" ", "label")]


def _one_cell_each(text: str) -> str:
    return "".join(letter if ord(letter) < 0x300 or letter == "★" else "?" for letter in clean(text, 100))


def value_rows(plot: Plot, scale: RowScale, columns: int) -> list[Cells]:
    """Return the rows of the plot's values, from the top down."""
    rows = [[BLANK] * columns for _ in range(scale.rows)]
    tops = [_bar_tops(plot.bars, values, scale) for values in zip(*(one.values for one in plot.bars), strict=True)]
    if tops:
        rows = list(map(list, zip(*(bar_column(column, scale.rows) for column in tops), strict=True)))
    filled = [math.ceil(column[-1][0] / EIGHTHS) if column else 0 for column in tops] or [0] * columns
    for series in plot.failures:
        _stack_failures(rows, filled, series, scale)
    highest = scale.rows * DOTS - 1
    for series in plot.lines:
        levels = (None if one is None else min(int(scale.height(one) * DOTS), highest) for one in series.values)
        draw_steps(rows, levels, series.role)
    return rows[::-1]


def _bar_tops(bars: Sequence[Series], values: Sequence[float | None], scale: RowScale) -> tuple[tuple[int, str], ...]:
    """Return (top in eighths, role) of each part of a column's bar; any value above zero gets an eighth."""
    tops, total, top = [], 0.0, 0
    for series, value in zip(bars, values, strict=True):
        if value:
            total = value if scale.log else total + value
            top = max(round(scale.height(total) * EIGHTHS), top + 1)
            tops.append((top, series.role))
    return tuple(tops)


def _stack_failures(rows: Sequence[Cells], filled: list[int], series: Series, scale: RowScale) -> None:
    """Draw a cause's failures above the ``filled`` rows of each column, and add their rows to ``filled``."""
    for column, rate in enumerate(series.values):
        if rate:
            bottom = min(filled[column], scale.rows - 1)
            filled[column] = min(bottom + max(math.floor(scale.height(rate) + 0.5), 1), scale.rows)
            for row in rows[bottom : filled[column]]:
                row[column] = series.glyph, series.role


def placeholder_rows(texts: Sequence[str], width: int, height: int) -> list[Cells]:
    """Return rows with the first of the texts that fits, centred; or with those lines of the last text that fit."""
    options = [text.split("\n") for text in texts]
    fitting = (lines for lines in options if len(lines) <= height and max(map(len, lines)) <= width)
    lines = next(fitting, [line for line in options[-1] if len(line) <= width][:height])
    rows = [[BLANK] * width for _ in range(height)]
    for row, line in zip(rows[(height - len(lines)) // 2 :], lines, strict=False):
        write_text(row, (width - len(line)) // 2, line.rstrip(), "label")
    return rows
