"""Draws one graph with plotext, in the renderer process. Uses few points, since each point adds drawing time."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from typing import Any

import plotext

from confman_tui.tui.charts.spec import GraphSpec, Layer, MarkSpec, Rows, label_start

_ANSI_STYLE_SEQUENCE = re.compile(r"\x1b\[([0-9;]*)m")
_FIRST_STYLE_COLOR = 16
"""Style number n is passed through plotext as 256-colour index 16 + n; plotext treats lower ones as theme colours."""


def draw(spec: GraphSpec) -> Rows:
    styles = {role: number for number, role in enumerate(spec.colour_roles())}
    plotext.terminal.limit(False, False)
    figure = plotext.figure
    figure.clear.data()
    figure.clear.settings()
    figure.plot_size(spec.width, spec.height)
    figure.canvas("default")
    _draw_axes(figure, spec, styles)
    columns, rows = _plot_columns_and_rows(spec)
    # A mark is drawn over filled areas, which would hide it, but under lines and points, which it must not hide.
    _draw_layers(figure, spec, styles, columns, areas=True)
    for mark in spec.marks:
        if mark.has_line:
            # As a signal, since plotext draws its own lines below all signals.
            marker = plotext.line("v", _plotext_pixel_for_style(styles[mark.role]))
            _fill_whole_columns(figure, spec, [_column_of(spec, mark.x, columns)], marker, columns)
    _draw_layers(figure, spec, styles, columns, areas=False)
    for mark in spec.marks:
        if mark.label:
            _draw_mark_label(figure, spec, mark, styles[mark.role], columns, rows)
    return ansi_to_rows(figure.build().string(), spec.width)


def _plotext_pixel_for_style(style: int) -> Any:
    return plotext.pixel(foreground=_FIRST_STYLE_COLOR + style)


def _y_position(spec: GraphSpec, value: float) -> float:
    """Return the y coordinate to give plotext: the value or, on a logarithmic axis, its logarithm."""
    if not spec.log:
        return value
    return math.log10(max(value, spec.y_low / 10))


def _y_limits(spec: GraphSpec) -> tuple[float, float]:
    return _y_position(spec, spec.y_low), _y_position(spec, spec.y_high)


def _plot_columns_and_rows(spec: GraphSpec) -> tuple[int, int]:
    left = max((len(text) for _, text in spec.y_ticks), default=0)
    right = max((len(text) for _, text, _ in spec.right_labels), default=0)
    return max(spec.width - left - 1 - right, 1), max(spec.height - 1 - bool(spec.x_ticks), 1)


def _draw_axes(figure: Any, spec: GraphSpec, styles: dict[str, int]) -> None:
    axis, text = _plotext_pixel_for_style(0), _plotext_pixel_for_style(1)
    figure.axes(True, pixel=axis)
    figure.axes(False, axis=0, side=1)
    figure.axes(False, axis=1, side=1)
    low, high = _y_limits(spec)
    across = figure.ruler(0, 0)
    across.lim(0, spec.x_end).alignment(lim="edge")
    across.ticks([x for x, _ in spec.x_ticks], [label for _, label in spec.x_ticks]).pixel(text)
    left = [(y, label, "text") for y, label in spec.y_ticks]
    for side, ticks in ((0, left), (1, spec.right_labels)):
        upward = figure.ruler(1, side)
        upward.lim(low, high).alignment(lim="edge")
        labels = [plotext.colorize(label).fill(_plotext_pixel_for_style(styles[role])) for _, label, role in ticks]
        upward.ticks([_y_position(spec, y) for y, _, _ in ticks], labels).pixel(text)


def _fill_whole_columns(figure: Any, spec: GraphSpec, indexes: Sequence[int], marker: Any, column_count: int) -> None:
    if not indexes:
        return
    low, high = _y_limits(spec)
    inner = (high - low) * 1e-6
    xs = [(cell + 0.5) * spec.x_end / column_count for cell in indexes for _ in (0, 1)]
    _draw_bars(figure, xs, [low + inner, high - inner] * len(indexes), marker)


def _draw_bars(figure: Any, xs: list[float], ys: list[float], marker: Any) -> None:
    signal = figure.signal(xs, ys, marker=marker)
    for index in range(1, len(xs), 2):
        signal.line(index)
    figure.draw(signal.density("full", "line"))


def _draw_layers(figure: Any, spec: GraphSpec, styles: dict[str, int], columns: int, areas: bool) -> None:
    """Draw only the area layers if ``areas`` is true, else all other layers."""
    for layer in spec.layers:
        if (layer.kind == "area") is areas:
            _draw_layer(figure, spec, layer, styles[layer.role], columns)


def _draw_layer(figure: Any, spec: GraphSpec, layer: Layer, style: int, columns: int) -> None:
    kind, runs = layer.kind, layer.segments
    if kind == "area":
        dots = columns * 2
        runs = [resample(xs, ys, spec.x_end / dots, dots) for xs, ys in runs]
    xs = [x for run in runs for x in run[0]]
    ys = [_y_position(spec, y) for run in runs for y in run[1]]
    if not xs:
        return
    marker = plotext.marker(
        layer.glyph or ("hd" if kind == "area" or layer.heavy else "braille"), _plotext_pixel_for_style(style)
    )
    if kind == "columns":
        _draw_bars(figure, xs, ys, marker)
        return
    signal = figure.signal(xs, ys, marker=marker)
    if kind != "points":
        signal.lines(True)
        position = 0
        for run in runs:
            signal.line(position, False)
            position += len(run[0])
        if kind == "area":
            signal.fillx()
        else:
            signal.density("full", "line")
    figure.draw(signal)


def resample(xs: list[float], ys: list[float], step: float, count: int) -> tuple[list[float], list[float]]:
    """Interpolate (xs, ys) at up to ``count`` x positions ``step`` apart, so that a filled area has no holes."""
    out_x: list[float] = []
    out_y: list[float] = []
    index = 0
    for dot in range(max(math.ceil(xs[0] / step - 0.5), 0), min(math.floor(xs[-1] / step - 0.5) + 1, count)):
        x = (dot + 0.5) * step
        while index + 2 < len(xs) and xs[index + 1] < x:
            index += 1
        left, right = xs[index], xs[min(index + 1, len(xs) - 1)]
        share = (x - left) / (right - left) if right > left else 0.0
        low, high = ys[index], ys[min(index + 1, len(ys) - 1)]
        out_x.append(x)
        out_y.append(low + (high - low) * min(max(share, 0.0), 1.0))
    return (out_x, out_y) if out_x else (xs[:1], ys[:1])


def _column_of(spec: GraphSpec, x: float, columns: int) -> int:
    return min(max(math.floor(x * columns / spec.x_end + 1e-6), 0), columns - 1)


def _draw_mark_label(figure: Any, spec: GraphSpec, mark: MarkSpec, style: int, columns: int, rows: int) -> None:
    start, label = label_start(mark, spec.x_end, columns), mark.label
    low, high = _y_limits(spec)
    top = high - (high - low) / rows / 2
    text = plotext.colorize(label).fill(_plotext_pixel_for_style(style))
    figure.draw(figure.text((start + 0.5) * spec.x_end / columns, top, text, alignment="left"))


def ansi_to_rows(ansi: str, width: int) -> Rows:
    """Turn plotext's ANSI text into rows. Spaces keep the preceding style, since a style change costs some 20 bytes."""
    rows: Rows = []
    for line in ansi.rstrip("\n").split("\n"):
        row: list[str | int] = []
        style = 1
        parts = _ANSI_STYLE_SEQUENCE.split(line)
        length = 0
        for index, part in enumerate(parts):
            if index % 2:
                codes = part.split(";")
                if codes[:2] == ["38", "5"] and len(codes) == 3:
                    style = max(int(codes[2]) - _FIRST_STYLE_COLOR, 0)
                continue
            if not part:
                continue
            part = part[: width - length]
            length += len(part)
            if row and (row[-1] == style or part.isspace()):
                row[-2] = str(row[-2]) + part
            else:
                row += [part, style]
        if length < width:
            blank = " " * (width - length)
            if row:
                row[-2] = str(row[-2]) + blank
            else:
                row = [blank, 1]
        rows.append(row)
    return rows
