"""Turns rows of text and style numbers into Textual strips, and finds changed cells to cut terminal traffic."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from rich.segment import Segment
from rich.style import Style
from textual.geometry import Region
from textual.strip import Strip

Row = Sequence[str | int]
"""A list that alternates between a piece of text and its style number; each character is one cell wide."""

_MAX_JOINED_GAP = 6
"""Unchanged cells that are written anyway, because moving over them costs as many bytes."""
_COMPARE_CELLS = 8
"""Number of cells that are compared at once: most rows change in only a few cells."""


def to_strip(row: Row, styles: Sequence[Style], width: int) -> Strip:
    segments = [Segment(str(row[i]), styles[int(row[i + 1])]) for i in range(0, len(row), 2)]
    return Strip(segments, width)


def row_of(cells: Sequence[str], styles: Sequence[int], solid: int | None = None) -> list[str | int]:
    """Return cells and their styles as a row. Spaces keep the preceding style, unless that is ``solid``."""
    row: list[str | int] = []
    begin = 0
    current: int | None = None
    for index, (cell, style) in enumerate(zip(cells, styles, strict=True)):
        if style == current or (cell == " " and current not in (None, solid)):
            continue
        if current is not None:
            row += ["".join(cells[begin:index]), current]
        begin, current = index, style
    if current is not None:
        row += ["".join(cells[begin:]), current]
    return row


def changed_spans(old: Row, new: Row) -> Iterator[tuple[int, int]]:
    """Return (from, to) of the cells that look different, joining spans that are close together."""
    if old == new:
        return
    (before, styles_before), (after, styles) = _cells(old), _cells(new)
    if len(before) != len(after):
        yield 0, max(len(before), len(after))
        return
    begin: int | None = None
    last = 0
    for block in range(0, len(after), _COMPARE_CELLS):
        part = slice(block, block + _COMPARE_CELLS)
        if before[part] == after[part] and styles_before[part] == styles[part]:
            continue
        for index in range(block, min(block + _COMPARE_CELLS, len(after))):
            # a blank looks the same in every style
            if before[index] == after[index] and (after[index] == " " or styles_before[index] == styles[index]):
                continue
            if begin is not None and index - last > _MAX_JOINED_GAP:
                yield begin, last + 1
                begin = None
            if begin is None:
                begin = index
            last = index
    if begin is not None:
        yield begin, last + 1


def _cells(row: Row) -> tuple[str, str]:
    texts = [str(text) for text in row[::2]]
    return "".join(texts), "".join([chr(int(style)) * len(text) for text, style in zip(texts, row[1::2], strict=True)])


class StripCache:
    """The last rows of a widget and their strips; finds what has to be rewritten when rows change."""

    def __init__(self) -> None:
        self._rows: list[Row] = []
        self._strips: list[Strip] = []
        self._styles: Sequence[Style] = ()

    def __len__(self) -> int:
        return len(self._strips)

    def line(self, y: int) -> Strip | None:
        return self._strips[y] if 0 <= y < len(self._strips) else None

    def clear(self) -> None:
        self._rows, self._strips, self._styles = [], [], ()

    def update(self, rows: Sequence[Row], styles: Sequence[Style], width: int) -> list[Region] | None:
        """Store new rows; return the regions that changed, or None if everything did."""
        same = list(styles[: len(self._styles)]) == list(self._styles)
        if not same or len(rows) != len(self._rows):
            self._rows, self._styles = list(rows), styles
            self._strips = [to_strip(row, styles, width) for row in rows]
            return None
        self._styles = styles
        regions: list[Region] = []
        for y, row in enumerate(rows):
            old = self._rows[y]
            if old == row:
                continue
            regions += [Region(begin, y, end - begin, 1) for begin, end in changed_spans(old, row)]
            self._rows[y] = row
            self._strips[y] = to_strip(row, styles, width)
        return regions
