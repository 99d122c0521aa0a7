"""Stacks the cluster's lanes and the graphs on one time axis, and draws downtime, faults, leader changes and the cursor
through all of them. All rows share one `Grid`, so a moment is in the same column everywhere."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import accumulate, pairwise

from msgspec import structs

from confman_tui.settings.fault_kinds import ALL_FAULTS
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.cells import BLANK, Cells, text_cells, write_text
from confman_tui.tui.charts.columns import Grid, RequestColumns
from confman_tui.tui.charts.graphs import PlotView, TimePlot
from confman_tui.tui.charts.lanes import Lanes, fit_label, label_width
from confman_tui.tui.charts.marks import CURSOR_LINE, DOWNTIME_GLYPH, FAULT_LINE, LEADER_LINE, draw_vertical_line, shade
from confman_tui.tui.charts.picture import Picture
from confman_tui.tui.charts.plot_rows import PlotScale, axis_row, layers_of, placeholder_rows, tick_rows, title_row
from confman_tui.tui.charts.spec import GraphSpec, Layer
from confman_tui.tui.charts.ticks import time_ticks
from confman_tui.tui.history.history import History

MIN_GRAPH_ROWS = 3
"""The rows of the flattest graph, including its title."""
_MAX_ROWS_WITHOUT_BARS = 5
"""So flat a latency graph has only lines, since a bar and a line can't share a cell."""
_DOWNTIME_FILL = DOWNTIME_GLYPH, "shade on downtime"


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

    def picture(
        self, axis: TimeAxis, history: History, names: Mapping[str, str], size: tuple[int, int], cursor: int | None
    ) -> Picture:
        """Lay out ``size`` (width, height) cells. ``cursor`` is the column to highlight, counted after the labels."""
        if axis.view_key != self._last_view_key:
            self._last_view_key = axis.view_key
            self.reset_scales()
        width, height = size
        margin = label_width(names, width)
        grid = Grid.of(axis, max(width - margin, 1))
        lanes = self.lanes.rows(axis, grid, history, names)[:height]
        rows = [text_cells(fit_label(label, margin), role) + cells for label, role, cells in lanes]
        room, spec = height - len(rows) - 1, GraphSpec(margin + grid.cells, height, [])
        view = PlotView(axis, grid, history, names, self._requests.of(grid, history, axis.now))
        plots = self.plots[: max(room, 0) // MIN_GRAPH_ROWS]
        for plot, plot_height in zip(plots, _share_rows(plots, room), strict=True):
            graph_rows, layers = self._graph(plot, view, margin, plot_height, cursor)
            rows += graph_rows
            spec.layers += [structs.replace(one, left=margin, bottom=height - len(rows)) for one in layers]
        if plots:
            _name_scenarios(rows[len(lanes) + 1], margin, view)
        marked = len(rows)
        downtimes, lines = list(_downtime_cells(axis, grid, history)), list(_vertical_lines(grid, history, cursor))

        def add_marks(drawn: list[Cells]) -> None:
            for cells in downtimes:
                shade(drawn[:marked], range(margin + cells.start, margin + cells.stop), _DOWNTIME_FILL)
            for column, glyph, role in lines:
                if 0 <= column < grid.cells:
                    draw_vertical_line(drawn[:marked], margin + column, glyph, role)

        return Picture([*rows, _time_axis_row(axis, grid, margin)] if room >= 0 else rows, spec, add_marks)

    def _graph(
        self, graph: TimePlot, view: PlotView, margin: int, height: int, cursor: int | None
    ) -> tuple[list[Cells], list[Layer]]:
        """Return a graph's rows with its title and ticks, and its series."""
        plot, width = graph.plot(view), margin + view.grid.cells
        if plot.log_ms and height <= _MAX_ROWS_WITHOUT_BARS:
            plot = replace(plot, bars=(), lines=(*plot.bars, *plot.lines))
        title = title_row(plot, width, cursor)
        if not plot.series:
            return [title, *placeholder_rows(graph.placeholders_for(view), width, height - 1)], []
        scale = self._scales.setdefault((graph, plot.log_ms), PlotScale()).fit(plot, height - 1, view.axis.now)
        return [title, *tick_rows(scale, margin, width)], list(layers_of(plot, scale, view.grid.cells))


def _share_rows(plots: Sequence[TimePlot], rows: int) -> list[int]:
    """Divide the rows between the plots by their weights; each gets at least `MIN_GRAPH_ROWS`."""
    spare, sums = rows - MIN_GRAPH_ROWS * len(plots), [0.0, *accumulate(plot.weight for plot in plots)]
    ends = [round(spare * weight / (sums[-1] or 1)) for weight in sums]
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


def _vertical_lines(grid: Grid, history: History, cursor: int | None) -> Iterator[tuple[int, str, str]]:
    """Yield (column, glyph, colour role) of each vertical line; a later line covers an earlier one."""
    for fault in history.timeline.faults_between(grid.start, grid.end):
        yield grid.cell_after(fault.at), FAULT_LINE, "warn" if fault.kind in ALL_FAULTS else "dim"
    for change in history.timeline.roles.leader_changes(grid.start, grid.end):
        yield grid.cell_after(change.at) - 1, LEADER_LINE, "leader"
    if cursor is not None:
        yield cursor, CURSOR_LINE, "strong"


def _time_axis_row(axis: TimeAxis, grid: Grid, margin: int) -> Cells:
    ticks = ((grid.cell_at(axis.start + offset_s), label) for offset_s, label in time_ticks(axis, grid.cells))
    return axis_row([(margin + min(max(at, 0), grid.cells - 1), label) for at, label in ticks], margin + grid.cells)
