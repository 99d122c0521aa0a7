"""Terminal cells, of which the lanes and graphs are put together."""

from __future__ import annotations

from collections.abc import Sequence

Cell = tuple[str, str]
"""A glyph and its colour role. The role ``a on b`` has the colour of ``b`` as its background."""
Cells = list[Cell]
BLANK: Cell = (" ", "text")
BAR_GLYPHS = " ▁▂▃▄▅▆▇█"
EIGHTHS = 8
RULE: Cell = ("─", "rule")
"""Fills the line of a graph's title."""


def text_cells(text: str, role: str) -> Cells:
    return [(character, role) for character in text]


def write_text(row: Cells, start: int, text: str, role: str) -> None:
    """Overwrite cells from ``start`` on; the text must fit."""
    row[start : start + len(text)] = text_cells(text, role)


def write_label(row: Cells, columns: range, texts: Sequence[str], role: str) -> bool:
    """Centre the first of ``texts`` that fits into these columns; return False if none does."""
    text = next((text for text in texts if len(text) <= len(columns)), "")
    # no-break spaces, which bands and lines don't take for blanks
    write_text(row, columns.start + (len(columns) - len(text)) // 2, text.replace(" ", "\u00a0"), role)
    return bool(text)


def drawn_over(cell: Cell, glyph: str, role: str) -> Cell:
    """Return a cell with ``glyph`` that keeps the background of ``cell``, or its colour if a bar mostly fills it."""
    under, _, background = cell[1].partition(" on ")
    background = under if cell[0] in BAR_GLYPHS[5:] else background
    return glyph, f"{role} on {background}" if background else role
