"""Lays out a size-independent `Graph` of results in terminal cells, with the axes and marks of the live graphs.

The result is a `Picture` of three parts: a "frame" of cells with the axes and labels, the layers of points that the
renderer draws over it, and a function that adds the marks afterwards. From left to right, a row has the y axis, the
graph's columns and, if there is room, the names of the lines.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from rich.cells import cell_len

from confman_tui.core.text.numbers import milliseconds_label, rate_label
from confman_tui.presentation.graphs.graph import AxisUnit, Graph, Line, Point
from confman_tui.tui.charts.cells import BLANK, Cells, write_text
from confman_tui.tui.charts.legend import LINE_GLYPH
from confman_tui.tui.charts.marks import MarkSpec, draw_marks
from confman_tui.tui.charts.picture import Picture
from confman_tui.tui.charts.plot_rows import axis_row, tick_rows
from confman_tui.tui.charts.rendering.spec import GraphSpec, Layer
from confman_tui.tui.charts.ticks import RowScale
from confman_tui.tui.text import clean

Y_AXIS_WIDTH = 6
"""Width of the value labels and their ticks: constant, so that the graph does not shift sideways."""
MIN_WIDTH_FOR_LINE_LABELS = 46
_MIN_ROWS_FOR_LABEL_ROW = 7
"""From this many rows on, the marks' labels get a row of their own."""
LegendItem = tuple[str, str, str]
"""A legend entry: (glyph, text, colour role). A colour role, such as ``p99``, names a colour of the theme."""
_HEAVY_LINE_ROLE = "after"
"""Drawn in half blocks, so that the two sides of a comparison differ without colour."""


class _LineLabel(NamedTuple):
    row: int
    """Counted from the bottom."""
    text: str
    role: str


def picture_of(graph: Graph, width: int, height: int) -> Picture:
    rows = max(height - 1, 1)  # without the x axis
    rows_for_marks = 1 if graph.marks and rows >= _MIN_ROWS_FOR_LABEL_ROW else 0
    scale = _scale_of(graph, rows - rows_for_marks)

    line_labels = []
    # A logarithmic y axis means a graph of latencies. The lines of any other graph are named only in the legend.
    if graph.y.log and width >= MIN_WIDTH_FOR_LINE_LABELS:
        line_labels = _line_end_labels(graph, scale)
    labels_width = max((cell_len(label.text) for label in line_labels), default=0)
    columns = max(width - Y_AXIS_WIDTH - labels_width, 1)
    width = max(width, Y_AXIS_WIDTH + columns)

    def column_of(x: float) -> int:
        return Y_AXIS_WIDTH + min(int(graph.x.position(x) * columns), columns - 1)

    def in_cells(point: Point) -> Point:
        x, y = point
        return min(graph.x.position(x) * columns, columns - 0.01), scale.height_inside(y)

    frame = [[BLANK] * width for _ in range(rows_for_marks)]
    frame += tick_rows(scale, Y_AXIS_WIDTH, width)
    for label in line_labels:
        write_text(frame[-1 - label.row], Y_AXIS_WIDTH + columns, label.text, label.role)
    ticks = graph.x.ticks(max(columns // 8, 2), horizontal=True)
    frame.append(axis_row([(column_of(value), text) for value, text in ticks], width))

    layers: list[Layer] = []
    for line in graph.lines:
        layers += _layers_of_line(line, in_cells)
    for layer in layers:
        layer.left = Y_AXIS_WIDTH
        layer.bottom = 1

    marks = [MarkSpec(column_of(mark.x), (mark.text, *mark.short_labels), mark.role) for mark in graph.marks]

    def add_marks(drawn: list[Cells]) -> None:
        draw_marks(drawn[:-1], marks, Y_AXIS_WIDTH)

    return Picture(frame, GraphSpec(width, len(frame), layers), add_marks)


def legend_of(graph: Graph) -> tuple[LegendItem, ...]:
    return tuple((_legend_glyph(line), line.name, line.role) for line in graph.lines if line.name)


def _legend_glyph(line: Line) -> str:
    glyph_by_kind = {"bars": "■", "dots": "•", "crosses": "×"}
    if line.kind in glyph_by_kind:
        return glyph_by_kind[line.kind]
    return "▄" if line.role == _HEAVY_LINE_ROLE else LINE_GLYPH


def _scale_of(graph: Graph, rows: int) -> RowScale:
    axis = graph.y
    if axis.log:
        return RowScale.logarithmic(axis.low, axis.high, rows)

    # The axis' own top is rounded up. Use the highest value instead, because the scale rounds up by itself.
    values: list[float] = []
    for line in graph.lines:
        values += [y for _, y in filter(None, line.points)]
    highest = min(max(values, default=0.0), axis.high)
    has_whole_ticks = axis.unit in (AxisUnit.PER_SECOND, AxisUnit.NUMBER) and highest >= rows
    min_step = 1.0 if has_whole_ticks else 0.0
    label = milliseconds_label if axis.unit is AxisUnit.MILLISECONDS else rate_label
    return RowScale.linear(highest or axis.high, rows, min_step=min_step, label=label)


def _layers_of_line(line: Line, in_cells: Callable[[Point], Point]) -> Iterator[Layer]:
    points = [None if point is None else in_cells(point) for point in line.points]
    match line.kind:
        case "bars":
            yield Layer("bars", line.role, _bar_tops(_pairs(points)))
        case "ranges":
            strokes: list[Point | None] = []
            for one_end, other_end in _pairs(points):
                strokes += [one_end, other_end, None]  # None interrupts the line
            yield Layer("line", line.role, strokes, "│")
        case "dots":
            yield Layer("points", line.role, points, "•")
        case "crosses":
            yield Layer("points", line.role, points, "×")
        case _:
            marker = "hd" if line.role == _HEAVY_LINE_ROLE else ""  # plotext's half blocks, or Braille dots
            yield Layer("line", line.role, points, marker)
            # A terminal shows no tooltips. But as in the HTML report, the points that have one are marked with a dot.
            if line.tooltips:
                yield Layer("points", line.role, points, "●")


def _pairs(points: Sequence[Point | None]) -> list[tuple[Point, Point]]:
    """Return the first and second point, the third and fourth, and so on."""
    known = list(filter(None, points))
    return list(zip(known[::2], known[1::2], strict=False))


def _bar_tops(corners: Sequence[tuple[Point, Point]]) -> list[Point | None]:
    """Return (column, height) of the highest bar in each column. A bar narrower than a column still gets one."""
    tops: dict[int, float] = {}
    for (left, _), (right, top) in corners:
        covered = range(round(left), round(right))
        middle = int((left + right) / 2)
        for column in covered or [middle]:
            tops[column] = max(top, tops.get(column, 0.0))
    return list(tops.items())


def _line_end_labels(graph: Graph, scale: RowScale) -> list[_LineLabel]:
    """Return the lines' names for the right edge, each in a row of its own, as near as possible to its line's end."""
    ends = []
    # The sort below is stable. So if lines end at the same value, the later one (p99 after p50) gets the higher row.
    for line in reversed(graph.lines):
        if line.name and line.kind == "line" and any(line.points):
            _, last_value = max(filter(None, line.points))
            ends.append((last_value, line))
    ends.sort(key=lambda end: -end[0])  # from the top down
    ends = ends[-scale.rows :]  # with more lines than rows, the highest lines get no label

    labels = []
    row = scale.rows
    for index, (last_value, line) in enumerate(ends):
        labels_below = len(ends) - 1 - index
        row = min(int(scale.height(last_value)), row - 1)  # below the previous label
        row = max(row, labels_below)  # but leave a row for each of the others
        labels.append(_LineLabel(row, f" {clean(line.short_name or line.name)}", line.role))
    return labels
