"""Draws the series of every graph with plotext, in the renderer process. Its axes and ticks are off, and one unit is
one cell, so that the series line up with the axes, lanes and marks that the TUI puts around them."""

from __future__ import annotations

import math
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import groupby
from operator import itemgetter
from typing import Any

import plotext

from confman_tui.tui.charts.cells import BAR_GLYPHS, BLANK, EIGHTHS, Cell, Cells, drawn_over
from confman_tui.tui.charts.rendering.spec import GraphSpec, Layer, Point, Rows

_ANSI_STYLE_SEQUENCE = re.compile(r"\x1b\[([0-9;]*)m")
_FIRST_ROLE_COLOR = 16
"""Role number n is passed through plotext as 256-colour index 16 + n; plotext treats lower ones as theme colours."""
_DOTS = 4
"""The rows of Braille dots in a cell."""

_BarPart = tuple[int, str]
"""The top of one series' bar, in eighths of a row above the picture's lower edge, and its colour role."""


def draw(spec: GraphSpec) -> Rows:
    """Draw the bars, and then lines and points over them: in one pass, a line would cut a hole into a bar's cell."""
    canvas = _Canvas(spec.width, spec.height)
    _draw_bars(canvas, [layer for layer in spec.layers if layer.kind == "bars"])
    rows = canvas.finish()
    for layer in spec.layers:
        if layer.kind != "bars":
            _draw_line_or_points(canvas, layer)
    for row, above in zip(rows, canvas.finish(), strict=True):
        for column, cell in enumerate(above):
            if cell != BLANK:
                row[column] = drawn_over(row[column], *cell)
    return [[("".join(map(itemgetter(0), run)), role) for role, run in groupby(row, itemgetter(1))] for row in rows]


class _Canvas:
    """plotext's figure, with colour roles in place of colours."""

    def __init__(self, width: int, height: int) -> None:
        self._width = width
        self._height = height
        self._roles: dict[str, int] = {}
        self._markers: dict[Cell, Any] = {}
        self._is_empty = True
        plotext.terminal.limit(False, False)
        figure = plotext.figure
        figure.clear.data()
        figure.clear.settings()
        figure.plot_size(self._width, self._height)
        figure.canvas("default")
        figure.axes(False)
        self._set_limits()

    def _set_limits(self) -> None:
        for axis, cells in enumerate((self._width, self._height)):
            plotext.figure.ruler(axis, 0).lim(0, cells).alignment(lim="edge").ticks([])

    def signal(self, points: Sequence[Point], cells: Sequence[Cell]) -> Any:
        """Return a signal whose points have these (marker, colour role) pairs, which repeat if they are too few."""
        for glyph, role in set(cells) - self._markers.keys():
            color = _FIRST_ROLE_COLOR + self._roles.setdefault(role, len(self._roles))
            self._markers[glyph, role] = plotext.marker(glyph, plotext.pixel(foreground=color))
        markers = [self._markers[cell] for cell in cells]
        return plotext.figure.signal([x for x, _ in points], [y for _, y in points], marker=markers)

    def add(self, signal: Any) -> None:
        plotext.figure.draw(signal)
        self._is_empty = False

    def finish(self) -> list[Cells]:
        """Return the cells of all signals so far, and begin an empty figure."""
        if self._is_empty:
            return [[BLANK] * self._width for _ in range(self._height)]
        ansi = plotext.figure.build().string()
        self._is_empty = True
        plotext.figure.clear.data()
        self._set_limits()
        return ansi_to_rows(ansi, list(self._roles))


def _draw_bars(canvas: _Canvas, layers: Sequence[Layer]) -> None:
    """Draw each bar as a stem of full blocks with an eighth block on top. Lower bars are in front of higher ones."""
    bars = defaultdict[tuple[int, int], list[tuple[float, str]]](list)
    for layer in layers:
        for column, height in filter(None, layer.points):
            bars[layer.left + int(column), layer.bottom].append((height, layer.role))
    stems = defaultdict[tuple[int, int, str], list[tuple[int, int]]](list)
    caps: dict[Point, Cell] = {}
    for (column, bottom), heights in sorted(bars.items()):
        parts = _bar_parts(heights, bottom)
        for depth, (top, role) in enumerate(reversed(parts)):
            row, eighths = divmod(top, EIGHTHS)
            if row > bottom:
                stems[depth, bottom, role].append((column, row))
            if eighths:
                caps[column + 0.5, row + 0.5] = _cap(parts, row)
    for (_, bottom, role), tops in sorted(stems.items()):
        _draw_stems(canvas, tops, bottom, role)
    if caps:
        canvas.add(canvas.signal(list(caps), list(caps.values())))


def _draw_stems(canvas: _Canvas, tops: Sequence[tuple[int, int]], bottom: int, role: str) -> None:
    """Fill each (column, row) down to ``bottom``. Level neighbours share one line, since each point takes 40 µs."""
    edges: list[Point] = []
    joined_to_previous = []
    for first, last, row in _level_stretches(tops):
        edges.append((first + 0.5, row - 0.5))
        if last > first:
            joined_to_previous.append(len(edges))
            edges.append((last + 0.5, row - 0.5))
    block = [(BAR_GLYPHS[-1], role)]
    signal = canvas.signal(edges, block).fill(canvas.signal([(x, bottom + 0.5) for x, _ in edges], block))
    for index in joined_to_previous:
        signal.line(index)
    canvas.add(signal.density("full"))


def _level_stretches(tops: Sequence[tuple[int, int]]) -> Iterator[tuple[int, int, int]]:
    """Yield (first column, last column, row) for each stretch of adjacent columns whose tops are in the same row."""
    first, row = tops[0]
    last = first
    for column, top in tops[1:]:
        if column != last + 1 or top != row:
            yield first, last, row
            first = column
            row = top
        last = column
    yield first, last, row


def _bar_parts(heights: list[tuple[float, str]], bottom: int) -> list[_BarPart]:
    """Round a column's bars to eighths, lowest first. Each gets at least one, so that no value above zero vanishes."""
    parts = []
    top = 0
    for height, role in sorted(heights, key=itemgetter(0)):
        top = max(round(height * EIGHTHS), top + 1)
        parts.append((top, role))
    limit = max(math.ceil(max(heights)[0]), 1) * EIGHTHS
    return [(bottom * EIGHTHS + min(top, limit), role) for top, role in parts]


def _cap(parts: Sequence[_BarPart], row: int) -> Cell:
    """Return the cell in which a bar ends. It has only two colours, so a higher bar that also ends there is rounded to
    the cell's top or takes the lower one's colour, whichever is closer to the truth."""
    inside = [(min(top - row * EIGHTHS, EIGHTHS), role) for top, role in parts if top > row * EIGHTHS]
    low, low_role = inside[0]
    high, high_role = inside[-1]
    if low == high:
        return BAR_GLYPHS[low], low_role
    if EIGHTHS - high <= min(low, high - low):
        return BAR_GLYPHS[low], f"{low_role} on {high_role}"
    return BAR_GLYPHS[high], low_role if 2 * low > high else high_role


def _draw_line_or_points(canvas: _Canvas, layer: Layer) -> None:
    given = list(_step_corners(layer.points)) if layer.kind == "steps" else layer.points
    stretches = [list(filter(None, points)) for known, points in groupby(given, bool) if known]
    points = [(layer.left + x, layer.bottom + y) for stretch in stretches for x, y in stretch]
    if not points:
        return
    signal = canvas.signal(points, [(layer.glyph or "braille", layer.role)])
    if layer.kind != "points":
        signal.lines(True)
        first = 0
        for stretch in stretches:
            signal.line(first, False)
            first += len(stretch)
    canvas.add(signal)


def _step_corners(points: Sequence[Point | None]) -> Iterator[Point | None]:
    """Yield the corners of a line that is level in each column, and is interrupted where a column is missing."""
    last_column: float | None = None
    last_level = 0.0
    for column, height in filter(None, points):
        level = (int(height * _DOTS) + 0.5) / _DOTS
        if last_column is None:
            yield column + 0.25, level
        elif column != last_column + 1:
            yield from ((last_column + 0.75, last_level), None, (column + 0.25, level))
        elif level != last_level:
            yield from ((column + 0.25, last_level), (column + 0.25, level))
        last_column = column
        last_level = level
    if last_column is not None:
        yield last_column + 0.75, last_level


def ansi_to_rows(ansi: str, roles: Sequence[str]) -> list[Cells]:
    """Turn plotext's ANSI text into cells; ``roles`` are the colour roles by their numbers."""
    rows = []
    for line in ansi.removesuffix("\n").split("\n"):
        row: Cells = []
        role = BLANK[1]
        for index, part in enumerate(_ANSI_STYLE_SEQUENCE.split(line)):
            if index % 2 == 0:
                row += [BLANK if glyph == " " else (glyph, role) for glyph in part]
            elif part.startswith("38;5;"):
                role = roles[int(part[5:]) - _FIRST_ROLE_COLOR]
        rows.append(row)
    return rows
