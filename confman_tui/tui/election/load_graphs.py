"""Draws the load's throughput and latency below an election's lanes, in the lanes' columns."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from math import ceil, floor, log10

from textual.content import Content

from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.elections.election import Election
from confman_tui.measurement.sample import SLICES_PER_S
from confman_tui.presentation.graphs.graph import Axis
from confman_tui.presentation.graphs.of_election import ElectionPicture
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.cells import BAR_GLYPHS, EIGHTHS
from confman_tui.tui.charts.columns import Grid, RequestColumns
from confman_tui.tui.charts.graphs import LatencyPlot, Plot, PlotView, Series, ThroughputPlot
from confman_tui.tui.charts.palette import role_colors
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.election.lanes import LaneDrawing, StyledCell, joined_cells
from confman_tui.tui.text import GAP, fit
from confman_tui.tui.time_series.store import History

MIN_GRAPH_LINES = 7
"""Two titles, two rows for each graph, and the time axis."""
_CONTEXT_SHARE = 0.15
_MIN_CONTEXT_S = 0.4
"""The graphs show the load for this share of the election, and at least so long, before and after it."""
_MAX_STRETCH = 1.3
"""To show the end of a dip in throughput, the graphs last up to so many times the election."""
_COLUMNS_PER_TICK = 12
_LINE_GLYPHS = "⣀⠤⠒⠉"
"""A line at each height within a cell, from the bottom up."""
_BLANK: StyledCell = (" ", "")


@dataclass(frozen=True, slots=True)
class ElectionLoad:
    """The requests around one election."""

    history: History
    origin: float
    start_s: float
    end_s: float
    """The graphs' time range, from ``origin``. It is wider than the lanes', to have the usual load to compare with."""
    known_until: float
    """The end of the latest sample in that range, in epoch seconds like ``origin``."""

    @classmethod
    def around(cls, election: Election, picture: ElectionPicture, history: History) -> ElectionLoad | None:
        """Return None if no load ran during the election, or if its seconds are no longer kept apart."""
        origin = election.origin
        if not history.samples(origin + picture.start_s, origin + picture.end_s):
            return None
        if history.missing_detail_text(origin + picture.start_s):
            return None
        recovered_s = max(picture.end_s, election.recover90_s or 0.0)
        context_s = max(_MIN_CONTEXT_S, _CONTEXT_SHARE * (picture.end_s - picture.start_s))
        start_s = picture.start_s - context_s
        end_s = min(recovered_s, _MAX_STRETCH * picture.end_s) + context_s
        known_until = history.samples(origin + start_s, origin + end_s)[-1].end
        return cls(history, origin, start_s, end_s, known_until)

    def widen(self, picture: ElectionPicture) -> ElectionPicture:
        """Give the picture the graphs' time range. Its lanes keep their length: no event tells of other times."""
        return replace(picture, start_s=self.start_s, end_s=self.end_s)


def _in_columns(plot: Plot, cell_of_column: Sequence[int]) -> Plot:
    def in_columns(series: Series) -> Series:
        return replace(series, values=[series.values[cell] for cell in cell_of_column])

    return replace(
        plot,
        bars=[in_columns(series) for series in plot.bars],
        failures=[in_columns(series) for series in plot.failures],
        lines=[in_columns(series) for series in plot.lines],
    )


class LoadGraphs:
    """The dashboard's two plots, on the time axis of a `LaneDrawing`."""

    def __init__(self, load: ElectionLoad, drawing: LaneDrawing, theme: ThemeStyles) -> None:
        self._drawing = drawing
        self._theme = theme
        self._colors = role_colors(theme.dark)
        start = load.origin + drawing.picture.start_s
        end = load.origin + drawing.picture.end_s
        column_s = (end - start) / drawing.columns
        # Requests are counted by slice, so a finer grid would show spikes where a sample divides a slice.
        cell_s = max(column_s, 1 / SLICES_PER_S)
        grid = Grid(floor(start / cell_s) * cell_s, cell_s, ceil((end - start) / cell_s) + 1)
        requests = RequestColumns().of(grid, load.history, load.known_until)
        axis = TimeAxis(start, end, load.known_until)
        view = PlotView(axis, grid, load.history, NO_NAMES, requests, request_gaps=())
        cell_of_column = [grid.cell_at(start + (column + 0.5) * column_s) for column in range(drawing.columns)]
        self._throughput = _in_columns(ThroughputPlot().plot(view), cell_of_column)
        self._latency = _in_columns(LatencyPlot().plot(view), cell_of_column)

    def lines(self, count: int) -> list[Content]:
        """Return ``count`` lines, which must be at least `MIN_GRAPH_LINES`."""
        rows = count - 3
        return [
            self._title(self._throughput),
            *self._throughput_rows(rows - rows // 2),
            self._title(self._latency),
            *self._latency_rows(rows // 2),
            self._time_axis(),
        ]

    def _title(self, plot: Plot) -> Content:
        """Return the title, with as much of the legend as fits."""
        shown = fit(plot.title, self._drawing.columns)
        title = Content.assemble(" " * self._drawing.indent, (shown, self._theme.text))
        for series in plot.series:
            glyph = series.glyph or (BAR_GLYPHS[-1] if series in plot.bars else _LINE_GLYPHS[2])
            entry = Content.assemble(GAP, (glyph, self._colors[series.role]), (f" {series.name}", self._theme.dim))
            if series.name and title.cell_length + entry.cell_length <= self._drawing.indent + self._drawing.columns:
                title += entry
        return title

    def _throughput_rows(self, rows: int) -> list[Content]:
        """Stack the bars, and put a glyph on top of them where requests failed."""
        plot = self._throughput
        totals = [0.0] * self._drawing.columns
        stacked = []
        for series in plot.bars:
            totals = [total + (value or 0.0) for total, value in zip(totals, series.values, strict=True)]
            stacked.append(replace(series, values=totals))
        top = max(*totals, plot.min_top)

        cells = self._empty_cells(rows)
        for series in reversed(stacked):  # the highest first, and the lower ones over it
            self._draw_bars(cells, series, lambda value: value / top * rows)
        for series in plot.failures:
            for column, failed in enumerate(series.values):
                if failed:
                    row = min(ceil(totals[column] / top * rows), rows - 1)
                    cells[row][column] = (series.glyph, self._colors[series.role])
        return self._with_labels(cells, {0: "0", rows - 1: f"{top:,.0f}"})

    def _latency_rows(self, rows: int) -> list[Content]:
        """Draw on a logarithmic scale from one power of ten to another."""
        plot = self._latency
        values: list[float] = []
        for series in plot.series:
            values += filter(None, series.values)
        lowest_power = floor(log10(min(values, default=1.0)))
        highest_power = max(ceil(log10(max(values, default=1.0))), lowest_power + 1)
        rows_per_power = (rows - 1) / (highest_power - lowest_power)

        def height_of(milliseconds: float) -> float:
            """The two ends of the scale are in the middle of their rows, like their labels."""
            return 0.5 + (log10(milliseconds) - lowest_power) * rows_per_power

        cells = self._empty_cells(rows)
        for series in plot.bars:
            self._draw_bars(cells, series, height_of)
        for series in (*plot.lines, *plot.failures):
            for column, value in enumerate(series.values):
                if value:
                    row, within_row = divmod(height_of(value), 1)
                    glyph = series.glyph or _LINE_GLYPHS[int(within_row * len(_LINE_GLYPHS))]
                    cells[int(row)][column] = (glyph, self._colors[series.role])
        # Where two powers share a row, an end of the scale wins.
        powers = [*range(lowest_power + 1, highest_power + 1), lowest_power]
        return self._with_labels(cells, {int(height_of(10.0**power)): f"{10.0**power:g}" for power in powers})

    def _empty_cells(self, rows: int) -> list[list[StyledCell]]:
        """Return the rows from the bottom up."""
        return [[_BLANK] * self._drawing.columns for _ in range(rows)]

    def _draw_bars(self, cells: list[list[StyledCell]], series: Series, height_of: Callable[[float], float]) -> None:
        color = self._colors[series.role]
        for column, value in enumerate(series.values):
            if not value:
                continue
            eighths = max(1, round(height_of(value) * EIGHTHS))
            for row in cells:
                # A cell has one colour, so the tip of a lower bar must not cut into a higher one.
                if eighths >= EIGHTHS or (eighths > 0 and row[column] == _BLANK):
                    row[column] = (BAR_GLYPHS[min(eighths, EIGHTHS)], color)
                elif eighths >= EIGHTHS // 2:
                    row[column] = (row[column][0], color)
                eighths -= EIGHTHS

    def _with_labels(self, cells: Sequence[Sequence[StyledCell]], label_by_row: dict[int, str]) -> list[Content]:
        lines = []
        for row in reversed(range(len(cells))):
            label = f"{label_by_row.get(row, '')} │".rjust(self._drawing.indent)[-self._drawing.indent :]
            lines.append(Content.assemble((label, self._theme.dim), joined_cells(cells[row])))
        return lines

    def _time_axis(self) -> Content:
        drawing = self._drawing
        text = ""
        for at_s, _ in Axis(drawing.picture.start_s, drawing.picture.end_s).ticks(drawing.columns // _COLUMNS_PER_TICK):
            label = f"╵{at_s:g} s"
            column = drawing.column_of(at_s)
            if len(text) <= column <= drawing.columns - len(label):
                text = text.ljust(column) + label
        return Content.assemble(" " * drawing.indent, (text, self._theme.dim))
