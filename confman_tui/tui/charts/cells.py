"""Terminal cells, of which the lanes and graphs are put together."""

from collections.abc import Sequence
from operator import itemgetter

from confman_tui.core.text.cell_width import cell_width

Cell = tuple[str, str]
"""A glyph and its colour role. The role ``a on b`` has the colour of ``b`` as its background."""
Cells = list[Cell]
BLANK: Cell = (" ", "text")
BAR_GLYPHS = " ▁▂▃▄▅▆▇█"
EIGHTHS = 8
RULE: Cell = ("─", "rule")
"""Fills the line of a graph's title."""


def text_cells(text: str, role: str) -> Cells:
    """Return a cell for each column of the terminal: a wide character is followed by a cell without a glyph."""
    if cell_width(text) == len(text):
        return [(character, role) for character in text]
    return [(glyph, role) for character in text for glyph in (character, "")[: cell_width(character)]]


def write_text(row: Cells, start: int, text: str, role: str) -> None:
    """Overwrite cells from ``start`` on; the text must fit."""
    cells = text_cells(text, role)
    row[start : start + len(cells)] = cells


def write_label(row: Cells, columns: range, texts: Sequence[str], role: str) -> bool:
    """Centre the first of ``texts`` that fits into these columns; return False if none does."""
    text = next((text for text in texts if len(text) <= len(columns)), "")
    # no-break spaces, which bands and lines don't take for blanks
    write_text(row, columns.start + (len(columns) - len(text)) // 2, text.replace(" ", "\u00a0"), role)
    return bool(text)


def with_whole_wide_glyphs(row: Cells) -> Cells:
    """Return the row with a blank for each half of a wide character whose other half was drawn over."""
    # The usual row has no wide character: each cell has a glyph, and each glyph is one column wide.
    if cell_width("".join(map(itemgetter(0), row))) == len(row) and all(map(itemgetter(0), row)):
        return row
    mended = row.copy()
    for column, (glyph, role) in enumerate(row):
        lost_left = not glyph and (column == 0 or cell_width(row[column - 1][0]) < 2)
        lost_right = cell_width(glyph) == 2 and (column + 1 == len(row) or bool(row[column + 1][0]))
        if lost_left or lost_right:
            mended[column] = (" ", role)
    return mended


def drawn_over(cell: Cell, glyph: str, role: str) -> Cell:
    """Return a cell with ``glyph`` that keeps the background of ``cell``, or its colour if a bar mostly fills it."""
    under, _, background = cell[1].partition(" on ")
    background = under if cell[0] and cell[0] in BAR_GLYPHS[5:] else background
    return glyph, f"{role} on {background}" if background else role
