"""Fits a table's columns into a width, without cutting or wrapping a cell."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from confman_tui.core.text.cell_width import cell_width, padded, wrapped

_GAP = "  "


class ColumnLayout:
    """The widths of the columns that fit, by their index.

    The ``optional`` columns are dropped in their order. If the others are too wide even so, the longest cells of the
    ``long`` columns move to lines of their own. As a last resort, columns are dropped from the right."""

    def __init__(
        self,
        rows: Sequence[Sequence[str]],
        width: int,
        left_aligned: Collection[int],
        optional: Sequence[int] = (),
        long: Sequence[int] = (),
        summands: Sequence[int] = (),
    ) -> None:
        """The first of ``rows`` is the heading. The optional columns of ``summands`` are dropped together."""
        self._width = width
        self._left_aligned = left_aligned
        self._long = [index for index in long if index not in optional]
        columns = [[cell_width(cell) for cell in column] for column in zip(*rows, strict=True)]
        self._widths = {index: max(column) for index, column in enumerate(columns)}
        required = [index for index in self._widths if index not in optional]
        for index in self._long:
            room = max(columns[index][0], self._widths[index] - self._excess(required))
            self._widths[index] = max(size for size in columns[index] if size <= room)
        # if the summands must go, they go first, since they leave room for the columns that would go before them
        needed_with_summands = optional[min(map(optional.index, summands)) :] if summands else ()
        if self._excess({*required, *needed_with_summands}) > 0:
            for index in summands:
                del self._widths[index]
        for index in (*optional, *reversed(required[1:])):
            if index in self._widths and self._excess(self._widths) > 0:
                del self._widths[index]

    def _excess(self, indexes: Iterable[int]) -> int:
        return sum(self._widths[index] + len(_GAP) for index in indexes) - len(_GAP) - self._width

    def lines(self, row: Sequence[str]) -> list[str]:
        """Return the row's line, with its name above it and other cells below it if they are too long for it."""
        moved = [index for index in self._long if cell_width(row[index]) > self._widths.get(index, 0)]
        cells = (
            padded("" if index in moved else row[index], size, align_right=index not in self._left_aligned)
            for index, size in self._widths.items()
        )
        above = [row[0]] if 0 in moved else []
        below = [line for index in moved if index for line in wrapped(row[index], self._width, _GAP, _GAP)]
        return [*above, _GAP.join(cells).rstrip(), *below]
