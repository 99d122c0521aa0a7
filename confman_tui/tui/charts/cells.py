"""Draws bars and step lines as terminal cells: one value per column, in eighth blocks and Braille dots."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import lru_cache

Cell = tuple[str, str]
"""A glyph and its colour role. The role ``a on b`` has the colour of ``b`` as its background."""
Cells = list[Cell]
BLANK: Cell = (" ", "text")
BAR_GLYPHS = " ▁▂▃▄▅▆▇█"
EIGHTHS, DOTS = 8, 4
"""The vertical resolution of one cell, for bars and for lines."""
_LEFT_DOTS, _RIGHT_DOTS = (0x40, 0x04, 0x02, 0x01), (0x80, 0x20, 0x10, 0x08)
"""The bits of a Braille pattern's dots, from the bottom up."""
_BRAILLE = 0x2800


def text_cells(text: str, role: str) -> Cells:
    return [(character, role) for character in text]


def write_text(row: Cells, start: int, text: str, role: str) -> None:
    """Overwrite cells from ``start`` on; the text must fit."""
    row[start : start + len(text)] = text_cells(text, role)


@lru_cache(maxsize=4096)
def bar_column(tops: tuple[tuple[int, str], ...], rows: int) -> tuple[Cell, ...]:
    """Return a column's cells from the bottom up, given (top in eighths, role) of each stacked part, lowest first."""
    cells = []
    for bottom in range(0, rows * EIGHTHS, EIGHTHS):
        parts = [(min(top - bottom, EIGHTHS), role) for top, role in tops if top > bottom]
        if not parts:
            cells.append(BLANK)
        elif parts[0][0] == parts[-1][0]:
            cells.append((BAR_GLYPHS[parts[0][0]], parts[0][1]))
        else:
            cells.append(_shared_cell(parts[0], parts[-1]))
    return tuple(cells)


def _shared_cell(lower: tuple[int, str], upper: tuple[int, str]) -> Cell:
    """Return the cell in which one part of a bar ends and the next begins. It has only two colours, so the upper part
    is rounded to the cell's top or takes the lower part's colour, whichever is closer to the truth."""
    if EIGHTHS - upper[0] <= min(lower[0], upper[0] - lower[0]):
        return BAR_GLYPHS[lower[0]], f"{lower[1]} on {upper[1]}"
    return BAR_GLYPHS[upper[0]], lower[1] if 2 * lower[0] > upper[0] else upper[1]


def draw_steps(rows: Sequence[Cells], levels: Iterable[int | None], role: str) -> None:
    """Draw a line at each column's level, in dots from the bottom of ``rows``, which are listed from the bottom up.
    Neighbouring levels are joined by a vertical stroke; a column whose level is None stays empty."""
    previous = None
    for column, level in enumerate(levels):
        if level is not None:
            for row, glyph in _step_glyphs(level if previous is None else previous, level):
                cell = rows[row][column]
                crossed = ord(cell[0]) if ord(cell[0]) & ~0xFF == _BRAILLE else 0
                rows[row][column] = drawn_over(cell, chr(ord(glyph) | crossed), role)
        previous = level


@lru_cache(maxsize=4096)
def _step_glyphs(previous: int, level: int) -> tuple[tuple[int, str], ...]:
    bits = {level // DOTS: _RIGHT_DOTS[level % DOTS]}
    for dot in range(min(previous, level), max(previous, level) + 1):
        bits[dot // DOTS] = bits.get(dot // DOTS, 0) | _LEFT_DOTS[dot % DOTS]
    return tuple((row, chr(_BRAILLE + pattern)) for row, pattern in bits.items())


def drawn_over(cell: Cell, glyph: str, role: str) -> Cell:
    """Return a cell with ``glyph`` that keeps the background of ``cell``, or its colour if a bar mostly fills it."""
    under, _, background = cell[1].partition(" on ")
    background = under if cell[0] in BAR_GLYPHS[5:] else background
    return glyph, f"{role} on {background}" if background else role
