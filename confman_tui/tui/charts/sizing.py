"""Converts a size-independent `Graph` to a `GraphSpec`, which has a size in terminal cells, for the renderer."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby

from confman_tui.presentation.graphs.model import Axis, AxisUnit, Graph, Line
from confman_tui.tui.charts.marks import resolve_label_overlaps
from confman_tui.tui.charts.palette import member_role
from confman_tui.tui.charts.spec import GraphSpec, Layer, MarkSpec
from confman_tui.tui.charts.ticks import headroom

Y_AXIS_WIDTH = 5
"""Width of the value labels and the axis: constant, so that the graph does not shift sideways."""
MIN_WIDTH_FOR_LINE_LABELS = 46
LegendItem = tuple[str, str, str]
"""A legend entry: (glyph, text, colour role). A colour role, such as ``p99``, names a colour of the theme."""
_HEAVY_LINE_ROLES = ("p50", "p99", "after", "good", *map(member_role, range(5)))


def spec_of(graph: Graph, width: int, height: int) -> GraphSpec:
    """Return the graph's spec at this size. x values are unchanged if the axis starts at 0, else scaled to 0–1."""
    x, rows = graph.x, max(height - 2, 1)
    spec = GraphSpec(width, height, x.high if x.low == 0 else 1.0, 0.0, 1.0)
    set_y_axis(spec, graph.y)
    if width >= MIN_WIDTH_FOR_LINE_LABELS and graph.y.log:
        spec.right_labels = _right_labels([line for line in graph.lines if line.name and any(line.points)], spec, rows)
    columns = plot_area_columns(spec)
    free = columns + 9.0
    # the last label matters most: earlier ones are shown where there is room
    for value, label in reversed(x.ticks(max(columns // 8, 2), horizontal=True)):
        middle = x.position(value) * columns
        if middle + len(label) / 2 <= free:
            spec.x_ticks.insert(0, (round(x.position(value) * spec.x_end, 4), label))
            free = middle - len(label) / 2 - 1
    spec.layers = [layer for line in graph.lines for layer in _layers_of_line(line, x, spec)]
    spec.marks = [
        MarkSpec(x.position(mark.x) * spec.x_end, mark.text, mark.role, short_labels=mark.short_labels)
        for mark in graph.marks
    ]
    resolve_label_overlaps(spec.marks, columns, spec.x_end)
    return spec


def legend_of(graph: Graph) -> tuple[LegendItem, ...]:
    glyphs = {"area": "█", "bars": "█", "dots": "•"}
    named = [line for line in graph.lines if line.name]
    return tuple(
        (glyphs.get(one.kind, "▄" if one.role in _HEAVY_LINE_ROLES else "⠤"), one.name, one.role) for one in named
    )


def plot_area_columns(spec: GraphSpec) -> int:
    return max(spec.width - Y_AXIS_WIDTH - max((len(text) for _, text, _ in spec.right_labels), default=0), 4)


def set_y_axis(spec: GraphSpec, y: Axis) -> None:
    """Set the range, scale and tick labels of the spec's y axis from ``y``, with room for labels at the top."""
    rows = max(spec.height - 2, 1)
    ticks = y.ticks(max(rows // 2, 2) if y.log else min(max(rows // 2, 2), 6))
    counted = y.unit in (AxisUnit.PER_SECOND, AxisUnit.NUMBER) and y.high >= 1
    spec.y_ticks = [(value, text.rjust(Y_AXIS_WIDTH - 1)) for value, text in ticks if not (counted and value % 1)]
    spec.log, spec.y_low = y.log, y.low
    spec.y_high = y.low * (y.high / y.low) ** headroom(rows) if y.log else y.high * headroom(rows)


def _layers_of_line(line: Line, x: Axis, spec: GraphSpec) -> Iterator[Layer]:
    stretches = [list(filter(None, points)) for known, points in groupby(line.points, bool) if known]
    runs = [
        (
            [round(x.position(at) * spec.x_end, 4) for at, _ in points],
            [round(min(y, spec.y_high), 4) for _, y in points],
        )
        for points in stretches
    ]
    match line.kind:
        case "bars":
            yield Layer("columns", line.role, [_bar_strokes(*run, spec) for run in runs], heavy=True)
        case "ranges":
            yield Layer("columns", line.role, runs, "│")
        case "dots":
            yield Layer("points", line.role, runs, "•")
        case "area" if not all(any(ys) for _, ys in runs):
            # Half a cell of colour would look like some throughput where there was none.
            yield Layer("area", line.role, [run for run in runs if any(run[1])])
            yield Layer("line", "dim", [run for run in runs if not any(run[1])], "_")
        case kind:
            yield Layer(kind, line.role, runs, heavy=kind == "line" and line.role in _HEAVY_LINE_ROLES)
            if line.tooltips:
                yield Layer("points", line.role, runs, "●")


def _bar_strokes(xs: Sequence[float], ys: Sequence[float], spec: GraphSpec) -> tuple[list[float], list[float]]:
    """Convert pairs of bar corners to the (xs, ys) of vertical strokes, one per half cell, at least one dot high."""
    half, dot = spec.x_end / plot_area_columns(spec) / 2, spec.y_high / max(spec.height - 2, 1) / 4
    found: tuple[list[float], list[float]] = ([], [])
    for left, right, top in zip(xs[::2], xs[1::2], ys[1::2], strict=True):
        for place in range(round(left / half), max(round(right / half), round(left / half) + 1)):
            found[0].extend([(place + 0.5) * half] * 2)
            found[1].extend((dot / 2, max(top - dot / 2, dot / 2)))
    return found


def _right_labels(lines: Sequence[Line], spec: GraphSpec, rows: int) -> list[tuple[float, str, str]]:
    """Return (y, text, colour role) of the labels that name the lines at the right edge, without overlaps."""
    y = Axis(spec.y_low, spec.y_high, log=True)
    ends = [(max(filter(None, line.points))[1], line) for line in reversed(lines)]
    ends = sorted(ends, key=lambda end: -end[0])[-rows:]
    found, above = [], rows
    for below, (value, line) in zip(range(len(ends) - 1, -1, -1), ends, strict=True):
        above = max(min(int(y.position(value) * rows), above - 1), below)
        found.append(
            (y.low * (y.high / y.low) ** ((above + 0.5) / rows), f" {line.short_name or line.name}", line.role)
        )
    return found
