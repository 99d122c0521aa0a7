"""Turns rows of text and style numbers into Textual strips, and finds changed cells to cut terminal traffic."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import groupby
from operator import itemgetter

from rich.cells import cell_len
from rich.segment import Segment
from rich.style import Style
from textual.geometry import Region
from textual.strip import Strip

Row = Sequence[str | int]
"""Alternates between a piece of text and its index in a list of styles."""

_MAX_JOINED_GAP = 6
"""Up to this many unchanged cells between two changes are rewritten, since moving the cursor costs as many bytes."""
_CELLS_PER_COMPARISON = 8
"""Rows are compared in chunks of this many cells, since most rows change in only a few cells."""


def to_strip(row: Row, styles: Sequence[Style], width: int) -> Strip:
    segments = [Segment(str(row[i]), styles[int(row[i + 1])]) for i in range(0, len(row), 2)]
    return Strip(segments, width)


def row_of(cells: Iterable[tuple[str, str]], style_of: Callable[[str], int]) -> list[str | int]:
    """Merge (glyph, colour role) cells into a `Row`; ``style_of`` returns a role's index in the list of styles."""
    row: list[str | int] = []
    for role, same in groupby(cells, itemgetter(1)):
        row += "".join(map(itemgetter(0), same)), style_of(role)
    return row


def changed_spans(old: Row, new: Row) -> Iterator[tuple[int, int]]:
    """Yield the (start, stop) cell ranges in which two rows look different, joining ranges that are close together."""
    if old == new:
        return
    before, styles_before = _text_and_styles(old)
    after, styles = _text_and_styles(new)
    widths = cell_len(before), cell_len(after)
    if len({len(before), len(after), *widths}) > 1:  # also with wide characters, whose index is not their column
        yield 0, max(widths)
        return
    begin: int | None = None
    last = 0
    for block in range(0, len(after), _CELLS_PER_COMPARISON):
        part = slice(block, block + _CELLS_PER_COMPARISON)
        if before[part] == after[part] and styles_before[part] == styles[part]:
            continue
        for index in range(block, min(block + _CELLS_PER_COMPARISON, len(after))):
            if before[index] == after[index] and styles_before[index] == styles[index]:
                continue
            if begin is not None and index - last > _MAX_JOINED_GAP:
                yield begin, last + 1
                begin = None
            if begin is None:
                begin = index
            last = index
    if begin is not None:
        yield begin, last + 1


def _text_and_styles(row: Row) -> tuple[str, str]:
    """Return the row's text, and a string of equal length in which each character encodes a cell's style number."""
    texts = [str(text) for text in row[::2]]
    return "".join(texts), "".join([chr(int(style)) * len(text) for text, style in zip(texts, row[1::2], strict=True)])


class StripCache:
    """Caches a widget's rows and their strips, and finds the regions to repaint when the rows change."""

    def __init__(self) -> None:
        self._rows: list[Row] = []
        self._strips: list[Strip] = []
        self._styles: Sequence[Style] = ()

    def line(self, y: int) -> Strip | None:
        return self._strips[y] if 0 <= y < len(self._strips) else None

    def update(self, rows: Sequence[Row], styles: Sequence[Style], width: int) -> list[Region] | None:
        """Store new rows; return the regions that changed, or None if everything did."""
        same = list(styles[: len(self._styles)]) == list(self._styles)
        if not same or len(rows) != len(self._rows):
            self._rows = list(rows)
            self._styles = styles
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
