"""Stacks the cluster's lanes and the graphs on one time axis, and draws downtime, faults, leader changes and the cursor
through all of them. All rows share one `Grid`, so a moment is in the same column everywhere."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import accumulate, pairwise

from confman_tui.settings.fault_kinds import ALL_FAULTS
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.cells import BAR_GLYPHS, BLANK, Cell, Cells, drawn_over, text_cells, write_text
from confman_tui.tui.charts.columns import Grid, RequestColumns
from confman_tui.tui.charts.graphs import PlotView, TimePlot
from confman_tui.tui.charts.lanes import Lanes, fit_label, label_width
from confman_tui.tui.charts.palette import LANE_GLYPHS
from confman_tui.tui.charts.plot_rows import RULE, PlotScale, placeholder_rows, title_row, value_rows
from confman_tui.tui.charts.ticks import time_ticks
from confman_tui.tui.history.history import History

MIN_GRAPH_ROWS = 3
"""The rows of the flattest graph, including its title."""
_MAX_ROWS_WITHOUT_BARS = 5
"""So flat a latency graph has only lines, since a bar and a line can't share a cell."""
DOWNTIME_GLYPH, FAULT_LINE, LEADER_LINE, CURSOR_LINE = "░", "┆", "│", "┃"
_CROSSABLE_GLYPHS = frozenset((*BAR_GLYPHS[1:], *LANE_GLYPHS.values(), DOWNTIME_GLYPH, FAULT_LINE, LEADER_LINE))
"""A vertical line passes behind all other glyphs, such as labels, failures and the latency lines."""


class TimeStack:
    """Draws the stack, and remembers its scales and the requests per column between redraws."""

    def __init__(self, lanes: Lanes) -> None:
        self.lanes = lanes
        self.plots: Sequence[TimePlot] = ()
        self._requests = RequestColumns()
        self._scales: dict[tuple[TimePlot, bool], PlotScale] = {}
        self._last_view_key: object = None

    def reset_scales(self) -> None:
        """Make the next drawing choose its vertical axes anew."""
        self._scales.clear()
        self.lanes.reset_scale()

    def rows(
        self, axis: TimeAxis, history: History, names: Mapping[str, str], size: tuple[int, int], cursor: int | None
    ) -> list[Cells]:
        """Draw ``size`` (width, height) cells. ``cursor`` is the column to highlight, counted after the labels."""
        if axis.view_key != self._last_view_key:
            self._last_view_key = axis.view_key
            self.reset_scales()
        width, height = size
        margin = label_width(names, width)
        grid = Grid.of(axis, max(width - margin, 1))
        lanes = self.lanes.rows(axis, grid, history, names)[:height]
        rows = [text_cells(fit_label(label, margin), role) + cells for label, role, cells in lanes]
        room = height - len(rows) - 1
        if plots := self.plots[: max(room, 0) // MIN_GRAPH_ROWS]:
            view = PlotView(axis, grid, history, names, self._requests.of(grid, history, axis.now))
            for plot, plot_height in zip(plots, _share_rows(plots, room), strict=True):
                rows += self._graph_rows(plot, view, margin, plot_height, cursor)
            _name_scenarios(rows[len(lanes) + 1], margin, view)
        for cells in _downtime_cells(axis, grid, history):
            _shade(rows, range(margin + cells.start, margin + cells.stop))
        for column, glyph, role in _vertical_lines(grid, history, cursor):
            if 0 <= column < grid.cells:
                _draw_vertical_line(rows, margin + column, glyph, role)
        return [*rows, _axis_row(axis, grid, margin)] if room >= 0 else rows

    def _graph_rows(self, graph: TimePlot, view: PlotView, margin: int, height: int, cursor: int | None) -> list[Cells]:
        plot, width = graph.plot(view), margin + view.grid.cells
        if plot.log_ms and height <= _MAX_ROWS_WITHOUT_BARS:
            plot = replace(plot, bars=(), lines=(*plot.bars, *plot.lines))
        title = title_row(plot, width, cursor)
        if not plot.series:
            return [title, *placeholder_rows(graph.placeholders_for(view), width, height - 1)]
        scale = self._scales.setdefault((graph, plot.log_ms), PlotScale()).fit(plot, height - 1, view.axis.now)
        labels = [scale.labels.get(row) for row in reversed(range(scale.rows))]
        gutters = (f"{label} _" if label else "" for label in labels)
        return [
            title,
            *(
                text_cells(gutter.rjust(margin)[-margin:], "dim") + cells
                for gutter, cells in zip(gutters, value_rows(plot, scale, view.grid.cells), strict=True)
            ),
        ]


def _share_rows(plots: Sequence[TimePlot], rows: int) -> list[int]:
    """Divide the rows between the plots by their weights; each gets at least `MIN_GRAPH_ROWS`."""
    spare, sums = rows - MIN_GRAPH_ROWS * len(plots), [0.0, *accumulate(plot.weight for plot in plots)]
    ends = [round(spare * weight / sums[-1]) for weight in sums]
    return [MIN_GRAPH_ROWS + end - start for start, end in pairwise(ends)]


def _name_scenarios(row: Cells, margin: int, view: PlotView) -> None:
    """Write each scenario's name above its start, unless the axis shows only one run, which the title names."""
    spans = view.history.scenarios(view.grid.start, view.grid.end)
    if view.axis.origin is not None and len(spans) < 2:
        return
    for span in spans:
        cells = view.grid.cells_of(span.start, span.end or view.grid.end)
        name, start = fit_label(span.name, len(span.name) + 1), margin + cells.start
        if len(name) <= len(cells) and row[start : start + len(name)] == [BLANK] * len(name):
            write_text(row, start, name, "dim")


def _downtime_cells(axis: TimeAxis, grid: Grid, history: History) -> Iterator[range]:
    """Yield the cells of each write downtime, and of each period without a leader in which none was measured."""
    outages = history.timeline.outages(grid.start, grid.end, axis.now)
    yield from (grid.cells_of(outage.start, outage.end) for outage in outages)
    roles = history.timeline.roles
    for start, end, leader in roles.leader.between(grid.start, min(grid.end, roles.known_until or grid.start)):
        if leader is not None or any(outage.start < end and start < outage.end for outage in outages):
            continue
        # before the first leader, there was no service to interrupt
        if any(earlier for _, _, earlier in roles.leader.between(0.0, start)):
            yield grid.cells_of(start, end)


def _shade(rows: Sequence[Cells], columns: range) -> None:
    for row in rows:
        row[columns.start : columns.stop] = map(_shaded, row[columns.start : columns.stop])


def _shaded(cell: Cell) -> Cell:
    if cell in (BLANK, RULE):
        return DOWNTIME_GLYPH, "shade on downtime"
    return cell if " on " in cell[1] or "reverse" in cell[1] else (cell[0], f"{cell[1]} on downtime")


def _vertical_lines(grid: Grid, history: History, cursor: int | None) -> Iterator[tuple[int, str, str]]:
    """Yield (column, glyph, colour role) of each vertical line; a later line covers an earlier one."""
    for fault in history.timeline.faults_between(grid.start, grid.end):
        yield grid.cell_after(fault.at), FAULT_LINE, "warn" if fault.kind in ALL_FAULTS else "dim"
    for change in history.timeline.roles.leader_changes(grid.start, grid.end):
        yield grid.cell_after(change.at) - 1, LEADER_LINE, "leader"
    if cursor is not None:
        yield cursor, CURSOR_LINE, "strong"


def _draw_vertical_line(rows: Sequence[Cells], column: int, glyph: str, role: str) -> None:
    for row in rows:
        cell = row[column]
        if cell == BLANK or (cell[0] in _CROSSABLE_GLYPHS and not cell[1].startswith("label")):
            row[column] = drawn_over(cell, glyph, role)


def _axis_row(axis: TimeAxis, grid: Grid, margin: int) -> Cells:
    """Return the labels of the time axis, each with a tick in the column of its time."""
    row = [BLANK] * (margin + grid.cells)
    free = len(row)
    for offset_s, label in reversed(time_ticks(axis, grid.cells)):
        column = margin + min(max(grid.cell_at(axis.start + offset_s), 0), grid.cells - 1)
        fits_right = column + len(label) < len(row)
        start = column if fits_right else column - len(label)
        if start >= 0 and start + len(label) < free:
            write_text(row, start, f"╵{label}" if fits_right else f"{label}╵", "dim")
            free = start
    return row
