"""Lays out a size-independent `Graph` of results in terminal cells, with the axes and marks of the live graphs."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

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


def picture_of(graph: Graph, width: int, height: int) -> Picture:
    rows = max(height - 1, 1)
    scale = _scale_of(graph, rows - 1 if graph.marks and rows >= _MIN_ROWS_FOR_LABEL_ROW else rows)
    names = _line_end_labels(graph, scale) if width >= MIN_WIDTH_FOR_LINE_LABELS and graph.y.log else []
    columns = max(width - Y_AXIS_WIDTH - max((cell_len(text) for _, text, _ in names), default=0), 1)
    width = max(width, Y_AXIS_WIDTH + columns)

    def column_of(x: float) -> int:
        return Y_AXIS_WIDTH + min(int(graph.x.position(x) * columns), columns - 1)

    def place(point: Point) -> Point:
        return min(graph.x.position(point[0]) * columns, columns - 0.01), scale.height_inside(point[1])

    frame = [[BLANK] * width for _ in range(rows - scale.rows)] + tick_rows(scale, Y_AXIS_WIDTH, width)
    for row, text, role in names:
        write_text(frame[-1 - row], Y_AXIS_WIDTH + columns, text, role)
    ticks = graph.x.ticks(max(columns // 8, 2), horizontal=True)
    frame.append(axis_row([(column_of(value), label) for value, label in ticks], width))
    layers = [layer for line in graph.lines for layer in _layers_of_line(line, place)]
    for layer in layers:
        layer.left = Y_AXIS_WIDTH
        layer.bottom = 1
    marks = [MarkSpec(column_of(mark.x), (mark.text, *mark.short_labels), mark.role) for mark in graph.marks]

    def add_marks(drawn: list[Cells]) -> None:
        draw_marks(drawn[:-1], marks, Y_AXIS_WIDTH)

    return Picture(frame, GraphSpec(width, len(frame), layers), add_marks)


def legend_of(graph: Graph) -> tuple[LegendItem, ...]:
    glyphs = {"bars": "■", "dots": "•", "crosses": "×"}
    named = [line for line in graph.lines if line.name]
    return tuple(
        (glyphs.get(one.kind, "▄" if one.role == _HEAVY_LINE_ROLE else LINE_GLYPH), one.name, one.role) for one in named
    )


def _scale_of(graph: Graph, rows: int) -> RowScale:
    y = graph.y
    if y.log:
        return RowScale.logarithmic(y.low, y.high, rows)
    # the scale rounds up by itself
    highest = min(max((point[1] for line in graph.lines for point in line.points if point), default=0.0), y.high)
    is_count = y.unit in (AxisUnit.PER_SECOND, AxisUnit.NUMBER) and highest >= rows
    label = milliseconds_label if y.unit is AxisUnit.MILLISECONDS else rate_label
    return RowScale.linear(highest or y.high, rows, min_step=float(is_count), label=label)


def _layers_of_line(line: Line, place: Callable[[Point], Point]) -> Iterator[Layer]:
    points = [point and place(point) for point in line.points]
    known = list(filter(None, points))
    pairs = list(zip(known[::2], known[1::2], strict=False))
    match line.kind:
        case "bars":
            yield Layer("bars", line.role, _bar_tops(pairs))
        case "ranges":
            yield Layer("line", line.role, [point for pair in pairs for point in (*pair, None)], "│")
        case "dots":
            yield Layer("points", line.role, points, "•")
        case "crosses":
            yield Layer("points", line.role, points, "×")
        case _:
            yield Layer("line", line.role, points, "hd" if line.role == _HEAVY_LINE_ROLE else "")
            if line.tooltips:
                yield Layer("points", line.role, points, "●")


def _bar_tops(corners: Sequence[tuple[Point, Point]]) -> list[Point | None]:
    """Return (column, height) of the highest bar in each column. A bar narrower than a column still gets one."""
    tops: dict[int, float] = {}
    for (left, _), (right, top) in corners:
        for column in range(round(left), round(right)) or [int((left + right) / 2)]:
            tops[column] = max(top, tops.get(column, 0.0))
    return list(tops.items())


def _line_end_labels(graph: Graph, scale: RowScale) -> list[tuple[int, str, str]]:
    """Return (row from the bottom, text, colour role) of the lines' names at the right edge, without overlaps."""
    lines = [line for line in graph.lines if line.name and line.kind == "line" and any(line.points)]
    ends = [(max(filter(None, line.points))[1], line) for line in reversed(lines)]
    ends = sorted(ends, key=lambda end: -end[0])[-scale.rows :]
    found = []
    above = scale.rows
    for below, (value, line) in zip(range(len(ends) - 1, -1, -1), ends, strict=True):
        above = max(min(int(scale.height(value)), above - 1), below)
        found.append((above, f" {clean(line.short_name or line.name)}", line.role))
    return found
