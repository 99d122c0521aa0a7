"""Stacks the cluster's lanes and the graphs on one time axis, and draws downtime, stalls, faults, leader changes and
the cursor through them. All rows share one `Grid`, so a moment is in the same column everywhere.

`TimeStack.picture` makes one redraw, in four steps:

1. `RequestColumns` adds up the history's samples for each column of the grid.
2. Each `TimePlot` turns the columns into a `Plot`: named series, with a value per column.
3. `plot_rows` chooses each plot's scale, and turns its series into the `Layer`s that the renderer process will draw.
4. `_Marks` notes what goes on top of them, once they are drawn.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import accumulate, chain, islice, pairwise, repeat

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
"""So flat a latency graph has only lines, since a bar and a line can't share a cell."""
_GRAPH_WEIGHTS = (1.3, 1.0, 0.6)
"""The shares of a load's graphs in the rows: by place, so that no graph moves when another one is replaced."""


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
        """Lay out ``size`` (width, height) cells. ``cursor`` is the column to highlight, counted after the labels."""
        if axis.view_key != self._last_view_key:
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
        room = height - len(rows) - 1  # the last row is the time axis
        spec = GraphSpec(margin + grid.cells, height, layers=[])
        plots = [plot for plot in self.plots if plot.is_relevant(view)] or self.plots
        plots = plots[: max(room, 0) // MIN_GRAPH_ROWS]
        series_rows: list[int] = []
        gaps_by_row: dict[int, ColumnGaps] = {}
        weights = list(islice(chain(_GRAPH_WEIGHTS if self.lanes.writes else (), repeat(1.0)), len(plots)))
        for plot, plot_height in zip(plots, _share_rows(weights, room), strict=True):
            graph = self._graph(plot, view, margin, plot_height, cursor)
            rows += graph.title
            series_rows += range(len(rows), len(rows) + len(graph.rows))
            rows += graph.rows
            gaps_by_row[len(rows) - 1] = graph.gaps
            spec.layers += [structs.replace(layer, left=margin, bottom=height - len(rows)) for layer in graph.layers]
        marks = _Marks(
            view, margin, lane_count=len(lanes), series_rows=series_rows, gaps_by_row=gaps_by_row, cursor=cursor
        )
        if self.lanes.only_node is not None:
            marks.stalls.clear()  # the users may be waiting for another node
        if self.lanes.runs:
            marks.scenarios.clear()
        node_lanes = marks.drawn_over_lanes(rows[: len(self.lanes.nodes(history))])
        stalls = [columns for _, columns in marks.stalls] if series_rows else []
        self.legend = legend_of_marks(view, node_lanes, stalls, gaps_by_row.values())
        return Picture([*rows, _time_axis_row(axis, grid, margin)] if room >= 0 else rows, spec, marks.draw)

    def _graph(self, graph: TimePlot, view: PlotView, margin: int, height: int, cursor: int | None) -> _LaidOutGraph:
        plot = graph.plot(view)
        width = margin + view.grid.cells
        if plot.log_ms and height <= _MAX_ROWS_WITHOUT_BARS:
            plot = replace(plot, bars=(), lines=(*plot.bars, *plot.lines))
        title = title_rows(plot, width, cursor, max_rows=max(height - (MIN_GRAPH_ROWS - 1), 1))
        rows = height - len(title)
        if not (plot.series or (plot.of_requests and any(view.requests))):
            return _LaidOutGraph(title, placeholder_rows(graph.placeholders, width, rows))
        scale = self._scales.setdefault((graph, plot.log_ms), PlotScale()).fit(plot, rows, view.axis.now)
        gaps = plot.gaps or reading_gaps(view.grid, [series.values for series in plot.series], view.axis.now)
        return _LaidOutGraph(
            title, tick_rows(scale, margin, width), list(layers_of(plot, scale, view.grid.cells)), gaps
        )


class _Marks:
    """What lies over one picture's lanes and series, but not over the titles. It is read from the history at once,
    which goes on meanwhile."""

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

        def columns(start: float, end: float) -> range:
            cells = grid.cells_of(start, end)
            return range(margin + cells.start, margin + cells.stop)

        self._margin = margin
        self._lane_count = lane_count
        self._series_rows = series_rows
        self._gaps_by_row = gaps_by_row
        self._downtimes = [columns(*period) for period in downtimes(grid, history, view.axis.now)]
        stalls = history.timeline.waits.stalls_between(grid.start, min(grid.end, view.axis.now))
        self.stalls = [(stall, columns(stall.start, min(stall.end, view.axis.now))) for stall in stalls]
        lines = _vertical_lines(grid, history, cursor)
        self._lines = [(margin + column, glyph, role) for column, glyph, role in lines if 0 <= column < grid.cells]
        labels = {grid.cell_at(change.at): change.label for change in history.load_changes}
        self._load_changes = [
            MarkSpec(margin + column, (label,), "strong")
            for column, label in labels.items()
            if 0 <= column < grid.cells
        ]
        spans = history.scenarios(grid.start, grid.end)
        # the title names a single run
        spans = spans if view.axis.origin is None or len(spans) > 1 else ()
        self.scenarios = [(span.name, columns(span.start, span.end or grid.end)) for span in spans]

    def draw(self, picture: list[Cells]) -> None:
        graphs = [picture[row] for row in self._series_rows]
        for name, columns in self.scenarios if graphs else ():
            label = text_cells(f"{clean(name)} ", "dim")
            if graphs[0][columns.start : columns.stop][: len(label)] == [BLANK] * len(label):
                graphs[0][columns.start : columns.start + len(label)] = label
        lanes = picture[: self._lane_count]
        self._draw_downtimes(lanes + graphs)
        for stall, columns in self.stalls:
            draw_stall(graphs, stall, columns)
        for row, gaps in self._gaps_by_row.items():
            mark_gaps(picture[row], gaps, self._margin)
        self._draw_lines(lanes + graphs)
        if graphs and self._load_changes:
            draw_load_changes(graphs, self._load_changes, self._margin)

    def drawn_over_lanes(self, lanes: Sequence[Cells]) -> list[Cells]:
        """Return a copy of the lanes as they will look, without their labels."""
        rows = [row.copy() for row in lanes]
        self._draw_downtimes(rows)
        self._draw_lines(rows)
        return [row[self._margin :] for row in rows]

    def _draw_downtimes(self, rows: Sequence[Cells]) -> None:
        for columns in self._downtimes:
            shade(rows, columns, GAP_CELLS[GapReason.DOWNTIME])

    def _draw_lines(self, rows: Sequence[Cells]) -> None:
        for column, glyph, role in self._lines:
            draw_vertical_line(rows, column, glyph, role)


def _share_rows(weights: Sequence[float], rows: int) -> list[int]:
    """Divide the rows between graphs by their weights; each gets at least `MIN_GRAPH_ROWS`."""
    spare = rows - MIN_GRAPH_ROWS * len(weights)
    sums = [0.0, *accumulate(weights)]
    ends = [round(spare * weight / (sums[-1] or 1)) for weight in sums]
    return [MIN_GRAPH_ROWS + end - start for start, end in pairwise(ends)]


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
