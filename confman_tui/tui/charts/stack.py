"""Stacks the cluster's lanes and the graphs on one time axis, and draws downtime, stalls, faults, leader changes and
the cursor through them. All rows share one `Grid`, so a moment is in the same column everywhere.

From the top down, a picture has the lanes (single rows, such as one node's states over time), then each graph as a
title and the rows of its series, and last the time axis. The margin at the left holds the lanes' labels and the graphs'
ticks. A column of the grid is therefore ``margin`` columns further right in the picture.

`TimeStack.picture` makes one redraw, in four steps:

1. `RequestColumns` adds up the history's samples for each column of the grid.
2. Each `TimePlot` turns the columns into a `Plot`: named series, with a value per column.
3. `plot_rows` chooses each plot's scale, and turns its series into the `Layer`s that the renderer process will draw.
4. `_Marks` notes what goes on top of them, once they are drawn.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import accumulate

from msgspec import structs

from confman_tui.clients.shown_names import NodeNames
from confman_tui.presentation.graphs.gap_reasons import GapReason
from confman_tui.settings.faults.kinds import ALL_FAULTS
from confman_tui.tui.charts.axis import TimeAxis
from confman_tui.tui.charts.cells import BLANK, Cells, text_cells
from confman_tui.tui.charts.columns import Grid, RequestColumns
from confman_tui.tui.charts.gaps import (
    GAP_CELLS,
    ColumnGaps,
    downtimes,
    draw_stall,
    mark_gaps,
    reading_gaps,
    request_gaps,
)
from confman_tui.tui.charts.graphs import PlotView, TimePlot
from confman_tui.tui.charts.lanes import Lanes, fit_label, label_width
from confman_tui.tui.charts.legend import title_rows
from confman_tui.tui.charts.mark_legend import LegendEntry, legend_of_marks
from confman_tui.tui.charts.marks import (
    CURSOR_LINE,
    FAULT_LINE,
    LEADER_LINE,
    MarkSpec,
    draw_load_changes,
    draw_vertical_line,
    shade,
)
from confman_tui.tui.charts.picture import Picture
from confman_tui.tui.charts.plot_rows import PlotScale, axis_row, layers_of, placeholder_rows, tick_rows
from confman_tui.tui.charts.rendering.spec import GraphSpec, Layer
from confman_tui.tui.charts.ticks import time_ticks
from confman_tui.tui.text import clean
from confman_tui.tui.time_series.store import History

MIN_GRAPH_ROWS = 3
"""The rows of the flattest graph, including its title."""
_MAX_ROWS_WITHOUT_BARS = 5
"""A latency graph of up to this height has only lines, since a bar and a line can't share a cell."""
_GRAPH_WEIGHTS = (1.3, 1.0, 0.6)
"""The relative heights of the first graphs in a stack that shows the load. They belong to the places, not to the
graphs, so that no graph moves when another one is replaced."""


@dataclass(frozen=True, slots=True)
class _LaidOutGraph:
    title: list[Cells]
    rows: list[Cells]
    """The rows below the title, blank but for the ticks or a placeholder."""
    layers: Sequence[Layer] = ()
    gaps: ColumnGaps = ()


class TimeStack:
    """Draws the stack, and remembers its scales and the requests per column between redraws."""

    def __init__(self, lanes: Lanes) -> None:
        self.lanes = lanes
        self.plots: Sequence[TimePlot] = ()
        self.view: PlotView | None = None
        """What the latest picture shows."""
        self.legend: list[LegendEntry] = []
        """The marks of the latest picture that don't explain themselves."""
        self._requests = RequestColumns()
        self._scales: dict[tuple[TimePlot, bool], PlotScale] = {}
        self._last_view_key: object = None

    def reset_scales(self) -> None:
        """Make the next drawing choose its vertical axes anew."""
        self._scales.clear()
        self.lanes.scale.reset()

    def picture(
        self, axis: TimeAxis, history: History, names: NodeNames, size: tuple[int, int], cursor: int | None
    ) -> Picture:
        """Lay out ``size`` (width, height) cells. ``cursor`` is the column of the grid to highlight."""
        if axis.view_key != self._last_view_key:  # the user has zoomed or scrolled
            self._last_view_key = axis.view_key
            self.reset_scales()
        width, height = size
        margin = label_width(names, width)
        grid = Grid.of(axis, max(width - margin, 1))
        requests = self._requests.of(grid, history, axis.now)
        view = PlotView(axis, grid, history, names, requests, request_gaps(grid, requests, history, axis.now))
        self.view = view

        lanes = self.lanes.rows(view)[:height]
        rows = [text_cells(fit_label(label, margin), role) + cells for label, role, cells in lanes]

        rows_for_graphs = height - len(rows) - 1  # the last row is the time axis
        spec = GraphSpec(margin + grid.cells, height, layers=[])
        series_rows: list[int] = []
        gaps_by_row: dict[int, ColumnGaps] = {}
        for time_plot, graph_height in self._plots_with_heights(view, rows_for_graphs):
            graph = self._lay_out_graph(time_plot, view, margin, graph_height, cursor)
            rows += graph.title
            first_series_row = len(rows)
            rows += graph.rows
            series_rows += range(first_series_row, len(rows))
            gaps_by_row[len(rows) - 1] = graph.gaps  # they are marked in the graph's lowest row
            rows_below = height - len(rows)
            spec.layers += [structs.replace(layer, left=margin, bottom=rows_below) for layer in graph.layers]

        marks = _Marks(
            view, margin, lane_count=len(lanes), series_rows=series_rows, gaps_by_row=gaps_by_row, cursor=cursor
        )
        if self.lanes.only_node is not None:  # the stack shows a single node
            marks.stalls.clear()  # the users may be waiting for another node
        if self.lanes.runs:
            marks.scenarios.clear()  # the lane of the runs already has their names
        node_lane_count = len(self.lanes.nodes(history))
        node_lanes = marks.drawn_over_lanes(rows[:node_lane_count])
        stall_columns = [columns for _, columns in marks.stalls] if series_rows else []
        self.legend = legend_of_marks(view, node_lanes, stall_columns, gaps_by_row.values())
        if self.lanes.only_node is not None:  # the other nodes' lanes would show what these lines mean
            self.legend += marks.legend_of_lines()

        if rows_for_graphs >= 0:  # otherwise the lanes have taken the last row too
            rows.append(_time_axis_row(axis, grid, margin))
        return Picture(rows, spec, marks.draw)

    def _plots_with_heights(self, view: PlotView, rows: int) -> list[tuple[TimePlot, int]]:
        """Choose the graphs that are relevant (or else all), as far as they fit into these rows, and their heights."""
        relevant = [plot for plot in self.plots if plot.is_relevant(view)]
        max_count = max(rows, 0) // MIN_GRAPH_ROWS
        plots = (relevant or self.plots)[:max_count]
        weights = list(_GRAPH_WEIGHTS[: len(plots)]) if self.lanes.writes else []
        weights += [1.0] * (len(plots) - len(weights))
        return list(zip(plots, _share_rows(weights, rows), strict=True))

    def _lay_out_graph(
        self, time_plot: TimePlot, view: PlotView, margin: int, height: int, cursor: int | None
    ) -> _LaidOutGraph:
        plot = time_plot.plot(view)
        width = margin + view.grid.cells
        if plot.log_ms and height <= _MAX_ROWS_WITHOUT_BARS:
            plot = replace(plot, bars=(), lines=(*plot.bars, *plot.lines))
        min_series_rows = MIN_GRAPH_ROWS - 1
        title = title_rows(plot, width, cursor, max_rows=max(height - min_series_rows, 1))
        row_count = height - len(title)

        has_content = bool(plot.series) or (plot.of_requests and any(view.requests))
        if not has_content:
            return _LaidOutGraph(title, placeholder_rows(time_plot.placeholders, width, row_count))
        remembered_scale = self._scales.setdefault((time_plot, plot.log_ms), PlotScale())
        scale = remembered_scale.fit(plot, row_count, view.axis.now)
        gaps = plot.gaps or reading_gaps(view.grid, [series.values for series in plot.series], view.axis.now)
        rows = tick_rows(scale, margin, width)
        layers = list(layers_of(plot, scale, view.grid.cells))
        return _LaidOutGraph(title, rows, layers, gaps)


_LINE_NAMES = {LEADER_LINE: "new leader", FAULT_LINE: "fault or undo"}


class _Marks:
    """What lies over one picture's lanes and series, but not over the titles: downtime, stalls, gaps, vertical lines
    and labels. `draw` is called later, when the renderer has drawn the series. The history goes on meanwhile, so all
    marks are read from it at once, and kept as columns of the picture."""

    def __init__(
        self,
        view: PlotView,
        margin: int,
        lane_count: int,
        series_rows: Sequence[int],
        gaps_by_row: Mapping[int, ColumnGaps],
        cursor: int | None,
    ) -> None:
        grid = view.grid
        history = view.history
        now = view.axis.now
        self._margin = margin
        self._lane_count = lane_count
        self._series_rows = series_rows
        self._gaps_by_row = gaps_by_row

        def columns_of(start: float, end: float) -> range:
            cells = grid.cells_of(start, end)
            return range(margin + cells.start, margin + cells.stop)

        self._downtimes = [columns_of(start, end) for start, end in downtimes(grid, history, now)]

        stalls = history.timeline.waits.stalls_between(grid.start, min(grid.end, now))
        self.stalls = [(stall, columns_of(stall.start, min(stall.end, now))) for stall in stalls]

        self._lines: list[tuple[int, str, str]] = []
        for cell, glyph, role in _vertical_lines(grid, history, cursor):
            if 0 <= cell < grid.cells:
                self._lines.append((margin + cell, glyph, role))

        self._load_changes: list[MarkSpec] = []
        latest_label_by_cell = {grid.cell_at(change.at): change.label for change in history.load_changes}
        for cell, label in latest_label_by_cell.items():
            if 0 <= cell < grid.cells:
                self._load_changes.append(MarkSpec(margin + cell, (label,), "strong"))

        scenarios = history.scenarios(grid.start, grid.end)
        is_fitted_to_run = view.axis.origin is not None
        if is_fitted_to_run and len(scenarios) <= 1:
            scenarios = ()  # the title names that run
        self.scenarios = [(span.name, columns_of(span.start, span.end or grid.end)) for span in scenarios]

    def draw(self, picture: list[Cells]) -> None:
        """Draw the marks into the picture's rows; a later mark covers an earlier one."""
        lane_rows = picture[: self._lane_count]
        graph_rows = [picture[row] for row in self._series_rows]
        if graph_rows:
            self._write_scenario_names(graph_rows[0])
        self._draw_downtimes(lane_rows + graph_rows)
        for stall, columns in self.stalls:
            draw_stall(graph_rows, stall, columns)
        for row, gaps in self._gaps_by_row.items():
            mark_gaps(picture[row], gaps, self._margin)
        self._draw_lines(lane_rows + graph_rows)
        if graph_rows and self._load_changes:
            draw_load_changes(graph_rows, self._load_changes, self._margin)

    def legend_of_lines(self) -> list[LegendEntry]:
        glyphs = {glyph for _, glyph, _ in self._lines}
        return [LegendEntry(f"{glyph} {name}") for glyph, name in _LINE_NAMES.items() if glyph in glyphs]

    def drawn_over_lanes(self, lanes: Sequence[Cells]) -> list[Cells]:
        """Return a copy of the lanes as they will look, without their labels."""
        rows = [row.copy() for row in lanes]
        self._draw_downtimes(rows)
        self._draw_lines(rows)
        return [row[self._margin :] for row in rows]

    def _write_scenario_names(self, row: Cells) -> None:
        """Write each scenario's name at its start, if the name fits into its columns and covers nothing."""
        for name, columns in self.scenarios:
            label = text_cells(f"{clean(name)} ", "dim")
            scenario_cells = row[columns.start : columns.stop]
            if scenario_cells[: len(label)] == [BLANK] * len(label):
                row[columns.start : columns.start + len(label)] = label

    def _draw_downtimes(self, rows: Sequence[Cells]) -> None:
        for columns in self._downtimes:
            shade(rows, columns, GAP_CELLS[GapReason.DOWNTIME])

    def _draw_lines(self, rows: Sequence[Cells]) -> None:
        for column, glyph, role in self._lines:
            draw_vertical_line(rows, column, glyph, role)


def _share_rows(weights: Sequence[float], rows: int) -> list[int]:
    """Give each graph `MIN_GRAPH_ROWS`, and divide the spare rows by the weights. The running total is rounded, not
    each share, so that the heights add up to ``rows``."""
    spare_rows = rows - MIN_GRAPH_ROWS * len(weights)
    running_weights = list(accumulate(weights))
    heights = []
    given_before = 0
    for running_weight in running_weights:
        given = round(spare_rows * running_weight / running_weights[-1])
        heights.append(MIN_GRAPH_ROWS + given - given_before)
        given_before = given
    return heights


def _vertical_lines(grid: Grid, history: History, cursor: int | None) -> Iterator[tuple[int, str, str]]:
    """Yield (column, glyph, colour role) of each vertical line; a later line covers an earlier one."""
    for fault in history.timeline.faults_between(grid.start, grid.end):
        is_undo = fault.kind not in ALL_FAULTS  # such as a restart, which is recorded like a fault
        role = "dim" if is_undo else "warn"
        yield grid.cell_after(fault.at), FAULT_LINE, role
    for change in history.timeline.roles.leader_changes(grid.start, grid.end):
        yield grid.cell_after(change.at) - 1, LEADER_LINE, "leader"
    if cursor is not None:
        yield cursor, CURSOR_LINE, "strong"


def _time_axis_row(axis: TimeAxis, grid: Grid, margin: int) -> Cells:
    ticks = []
    for offset_s, label in time_ticks(axis, grid.cells):
        cell = grid.cell_at(axis.start + offset_s)
        cell_within_grid = min(max(cell, 0), grid.cells - 1)
        ticks.append((margin + cell_within_grid, label))
    return axis_row(ticks, margin + grid.cells)
