"""Draws the series of every graph with plotext, in the renderer process.

plotext's axes and ticks are off, and one unit is one cell, so that the series line up with the axes, lanes and marks
that the TUI puts around them. Rows count from the bottom, and the middle of a cell is (column + 0.5, row + 0.5).
plotext calls a set of points a *signal*. A *role* is the name of a colour, which only the widget looks up.

Lines are made of Braille dots, of which a cell has 2 columns and 4 rows. A bar is made of a *stem* of full blocks and a
*cap*, the block of some eighths on top. A bar of 2.5 rows:

    row 2   ▄   cap
    row 1   █   stem
    row 0   █   stem

Several bars can share a column. All of them start at the graph's bottom, and the lower ones are in front.
"""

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
"""Such as ``ESC[38;5;17m``, which sets colour 17. Group 1 has the codes."""
_FIRST_ROLE_COLOR = 16
"""Role number n is passed through plotext as 256-colour index 16 + n; plotext treats lower ones as theme colours."""
_DOT_ROWS = 4
"""The rows of Braille dots in a cell."""
_LEFT_DOT = 0.25
_RIGHT_DOT = 0.75
"""Where the two columns of Braille dots are in a cell."""
_ANSI_FOREGROUND = "38;5;"
"""Begins the style sequence that sets the text's colour; the 256-colour index follows."""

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
    line_rows = canvas.finish()

    for row, line_row in zip(rows, line_rows, strict=True):
        for column, cell in enumerate(line_row):
            if cell != BLANK:
                glyph, role = cell
                row[column] = drawn_over(row[column], glyph, role)
    return [_pieces_of_text(row) for row in rows]


def _pieces_of_text(row: Cells) -> list[tuple[str, str]]:
    """Join neighbouring cells of the same role into (text, role)."""
    glyph_of = itemgetter(0)
    role_of = itemgetter(1)
    return [("".join(map(glyph_of, cells)), role) for role, cells in groupby(row, role_of)]


class _Canvas:
    """plotext's figure, with colour roles in place of colours."""

    def __init__(self, width: int, height: int) -> None:
        self._width = width
        self._height = height
        self._role_numbers: dict[str, int] = {}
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
        for axis, cells in enumerate((self._width, self._height)):  # axis 0 is x, and 1 is y
            plotext.figure.ruler(axis, 0).lim(0, cells).alignment(lim="edge").ticks([])

    def signal(self, points: Sequence[Point], cells: Sequence[Cell]) -> Any:
        """Return a signal whose points have these (marker, colour role) pairs, which repeat if they are too few."""
        new_cells = set(cells) - self._markers.keys()
        for glyph, role in new_cells:
            role_number = self._role_numbers.setdefault(role, len(self._role_numbers))
            self._markers[glyph, role] = plotext.marker(
                glyph, plotext.pixel(foreground=_FIRST_ROLE_COLOR + role_number)
            )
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
        return ansi_to_rows(ansi, list(self._role_numbers))


def _draw_bars(canvas: _Canvas, layers: Sequence[Layer]) -> None:
    """Draw the stems of all bars, from the back to the front, and then their caps."""
    # A picture holds several graphs, each known by its bottom row. The key is (column, bottom).
    bars_by_place: defaultdict[tuple[int, int], list[tuple[float, str]]] = defaultdict(list)
    for layer in layers:
        for column, height in filter(None, layer.points):
            bars_by_place[layer.left + int(column), layer.bottom].append((height, layer.role))

    # Stems are drawn in groups. The key is (depth, bottom, role), where depth 0 is a column's highest bar, at the back.
    stem_tops: defaultdict[tuple[int, int, str], list[tuple[int, int]]] = defaultdict(list)
    caps: dict[Point, Cell] = {}
    for (column, bottom), bars in sorted(bars_by_place.items()):
        parts = _bar_parts(bars, bottom)
        for depth, (top, role) in enumerate(reversed(parts)):
            cap_row, cap_eighths = divmod(top, EIGHTHS)
            if cap_row > bottom:
                stem_tops[depth, bottom, role].append((column, cap_row))
            if cap_eighths:
                caps[column + 0.5, cap_row + 0.5] = _cap(parts, cap_row)

    for (_depth, bottom, role), tops in sorted(stem_tops.items()):
        _draw_stems(canvas, tops, bottom, role)
    if caps:
        canvas.add(canvas.signal(list(caps), list(caps.values())))


def _draw_stems(canvas: _Canvas, tops: Sequence[tuple[int, int]], bottom: int, role: str) -> None:
    """Fill the cells below each (column, row), down to ``bottom``.

    Each point takes plotext 40 µs. So neighbours of equal height get only two points, joined by a line, and plotext
    fills the area below that line.
    """
    top_points: list[Point] = []
    line_end_indexes = []
    for first_column, last_column, row in _level_stretches(tops):
        top_points.append((first_column + 0.5, row - 0.5))
        if last_column > first_column:
            line_end_indexes.append(len(top_points))
            top_points.append((last_column + 0.5, row - 0.5))
    bottom_points = [(x, bottom + 0.5) for x, _ in top_points]
    full_block = [(BAR_GLYPHS[-1], role)]
    signal = canvas.signal(top_points, full_block).fill(canvas.signal(bottom_points, full_block))
    for index in line_end_indexes:
        signal.line(index)  # joins this point to the previous one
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


def _bar_parts(bars: list[tuple[float, str]], bottom: int) -> list[_BarPart]:
    """Round one column's bars, given as (height in rows, role), to eighths; the lowest comes first.

    Each bar is made at least an eighth higher than the one before, so that no value above zero vanishes. But none grows
    out of the row in which the highest bar really ends.
    """
    bars = sorted(bars, key=itemgetter(0))
    greatest_height, _ = bars[-1]
    max_top = max(math.ceil(greatest_height), 1) * EIGHTHS
    parts = []
    top = 0
    for height, role in bars:
        top = max(round(height * EIGHTHS), top + 1)
        parts.append((bottom * EIGHTHS + min(top, max_top), role))
    return parts


def _cap(parts: Sequence[_BarPart], row: int) -> Cell:
    """Return the cell in this row, in which one of the column's bars ends.

    If a higher bar reaches into the cell too, it would need three colours: the two bars' and the background's. A cell
    has only two, so the thinnest of the three stripes is given up. Example: with bars of 3 and 7 eighths, the empty
    eighth is filled with the higher bar's colour.
    """
    row_bottom = row * EIGHTHS
    eighths_in_row = [(min(top - row_bottom, EIGHTHS), role) for top, role in parts if top > row_bottom]
    low, low_role = eighths_in_row[0]
    high, high_role = eighths_in_row[-1]
    if low == high:
        return BAR_GLYPHS[low], low_role
    high_stripe = high - low
    empty_stripe = EIGHTHS - high
    if empty_stripe <= min(low, high_stripe):
        return BAR_GLYPHS[low], f"{low_role} on {high_role}"
    thicker_role = low_role if low > high_stripe else high_role
    return BAR_GLYPHS[high], thicker_role


def _draw_line_or_points(canvas: _Canvas, layer: Layer) -> None:
    layer_points = _step_corners(layer.points) if layer.kind == "steps" else layer.points
    points: list[Point] = []
    line_start_indexes = []
    is_interrupted = True
    for point in layer_points:
        if point is None:
            is_interrupted = True
            continue
        if is_interrupted:
            line_start_indexes.append(len(points))
            is_interrupted = False
        x, y = point
        points.append((layer.left + x, layer.bottom + y))
    if not points:
        return

    signal = canvas.signal(points, [(layer.glyph or "braille", layer.role)])
    if layer.kind != "points":
        signal.lines(True)  # joins each point to the previous one
        for index in line_start_indexes:
            signal.line(index, False)
    canvas.add(signal)


def _step_corners(points: Sequence[Point | None]) -> Iterator[Point | None]:
    """Yield the corners of a line that is level in each column, with None where a missing column interrupts it."""
    last_column: float | None = None
    last_level = 0.0
    for column, height in filter(None, points):
        level = (int(height * _DOT_ROWS) + 0.5) / _DOT_ROWS  # the middle of its row of dots
        if last_column is None:
            yield column + _LEFT_DOT, level
        elif column != last_column + 1:  # end the line, and begin another
            yield last_column + _RIGHT_DOT, last_level
            yield None
            yield column + _LEFT_DOT, level
        elif level != last_level:  # a vertical step
            yield column + _LEFT_DOT, last_level
            yield column + _LEFT_DOT, level
        last_column = column
        last_level = level
    if last_column is not None:
        yield last_column + _RIGHT_DOT, last_level


def ansi_to_rows(ansi: str, roles: Sequence[str]) -> list[Cells]:
    """Turn plotext's ANSI text into cells; ``roles`` are the colour roles by their numbers."""
    rows = []
    for line in ansi.removesuffix("\n").split("\n"):
        row: Cells = []
        role = BLANK[1]
        # The parts alternate: text, a sequence's parameters, text, and so on.
        for index, part in enumerate(_ANSI_STYLE_SEQUENCE.split(line)):
            if index % 2 == 0:
                row += [BLANK if glyph == " " else (glyph, role) for glyph in part]
            elif part.startswith(_ANSI_FOREGROUND):
                color = int(part.removeprefix(_ANSI_FOREGROUND))
                role = roles[color - _FIRST_ROLE_COLOR]
        rows.append(row)
    return rows
