"""Draws marks over a graph's series: vertical lines, shaded bands, and labels that don't overlap.

The functions change rows of cells in place. A cell is (glyph, role), where the role names its colours in the theme:
``warn`` is a foreground colour, and ``warn on stall`` also has a background.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from confman_tui.tui.charts.cells import BAR_GLYPHS, BLANK, Cell, Cells, drawn_over, write_text
from confman_tui.tui.charts.palette import LANE_GLYPHS

DOWNTIME_GLYPH = "░"
STALL_GLYPH = "▒"
FAULT_LINE = "┆"
LEADER_LINE = "│"
CURSOR_LINE = "┃"
LOAD_CHANGE_GLYPH = "⇅"
_CROSSABLE_GLYPHS = frozenset(
    (*BAR_GLYPHS[1:], *LANE_GLYPHS.values(), DOWNTIME_GLYPH, STALL_GLYPH, "/", FAULT_LINE, LEADER_LINE)
)
"""A vertical line passes behind all other glyphs, such as labels, failures and the latency lines."""


@dataclass(frozen=True, slots=True)
class MarkSpec:
    """A vertical line in a column of the picture, with a label at its top."""

    column: int
    labels: Sequence[str]
    """The label's forms, the preferred one first."""
    role: str


def draw_marks(rows: Sequence[Cells], marks: Sequence[MarkSpec], left: int) -> None:
    """Draw the marks' lines through the rows, and their labels into the first, from the column ``left`` on."""
    for mark in marks:
        crossed = []
        for row in rows:
            cell = row[mark.column]
            # A bar's top and a low bar stay visible, so only its full cells above the lowest row are crossed.
            is_inside_bar = cell[0] == "█" and row is not rows[-1]
            if cell == BLANK or is_inside_bar:
                crossed.append(row)
        draw_vertical_line(crossed, mark.column, LEADER_LINE, mark.role)
    for start, label, role in resolve_label_overlaps(marks, left, len(rows[0])):
        write_text(rows[0], start, label, role)


def draw_load_changes(rows: Sequence[Cells], marks: Sequence[MarkSpec], left: int) -> None:
    """Mark changes of the users or the rate at a graph's top, clear of other labels. A line would look like a fault."""
    row = rows[0]
    for start, label, role in resolve_label_overlaps(marks, left, len(row)):
        covers_text = any(glyph.isalnum() for glyph, _ in row[start : start + len(label) + 1])
        if not covers_text:
            write_text(row, start, label, role)
    for mark in marks:
        free_row = next((other for other in rows if not other[mark.column][0].isalnum()), row)
        free_row[mark.column] = (LOAD_CHANGE_GLYPH, mark.role)


def resolve_label_overlaps(marks: Sequence[MarkSpec], left: int, right: int) -> list[tuple[int, str, str]]:
    """Return (first column, label, colour role) of the labels that fit before the next mark. They are placed from
    right to left, so the last ones win."""
    from_left = sorted(marks, key=lambda mark: mark.column)
    placed = []
    taken_from = right + 1
    for mark in reversed(from_left):
        for start, label in _label_positions(mark, right):
            if left <= start and start + len(label) < taken_from:
                placed.append((start, label, mark.role))
                taken_from = start
                break
        taken_from = min(taken_from, mark.column)
    return placed


def _label_positions(mark: MarkSpec, right: int) -> Iterator[tuple[int, str]]:
    """Yield (first column, label) of each way to label the mark, the best first. A label moves left of its line only
    at the right edge and as a last resort, since it may seem to name the line before."""
    beside_line = mark.column + 1
    for label in mark.labels:
        yield beside_line, label
    for label in mark.labels:
        if beside_line + len(label) > right:
            yield mark.column - len(label), label


def draw_vertical_line(rows: Sequence[Cells], column: int, glyph: str, role: str) -> None:
    for row in rows:
        cell = row[column]
        if cell == BLANK or (cell[0] in _CROSSABLE_GLYPHS and not cell[1].startswith("label")):
            row[column] = drawn_over(cell, glyph, role)


def shade(rows: Sequence[Cells], columns: range, fill: Cell) -> None:
    """Give these columns the background of the cell ``fill``, which also replaces their blanks."""
    background = fill[1].partition(" on ")[2]

    def shaded(cell: Cell) -> Cell:
        if cell == BLANK:
            return fill
        glyph, role = cell
        if " on " in role or "reverse" in role:  # it has a background of its own
            return cell
        return glyph, f"{role} on {background}"

    for row in rows:
        row[columns.start : columns.stop] = map(shaded, row[columns.start : columns.stop])
