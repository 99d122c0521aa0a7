"""Fits a table's columns into a width, without cutting or wrapping a cell."""

from collections.abc import Collection, Iterable, Sequence

from confman_tui.core.text.cell_width import cell_width, padded, wrapped

_GAP = "  "


class ColumnLayout:
    """The widths of the columns that fit, by their index.

    A table that is too wide gives way in this order:

    1. The ``optional`` columns are dropped, in their order. The ``summands`` are optional columns that add up to
       another one, so they are dropped together.
    2. If the other columns are too wide even so, the longest cells of the ``long`` columns move to lines of their own.
    3. As a last resort, columns are dropped from the right. The first column, with the rows' names, always stays.
    """

    def __init__(
        self,
        rows: Sequence[Sequence[str]],
        width: int,
        left_aligned: Collection[int],
        optional: Sequence[int],
        long: Sequence[int],
        summands: Sequence[int],
    ) -> None:
        """The first of ``rows`` is the heading."""
        self._width = width
        self._left_aligned = left_aligned
        self._long = [index for index in long if index not in optional]
        cell_widths_by_column = [list(map(cell_width, column)) for column in zip(*rows, strict=True)]
        self._widths = {index: max(cell_widths) for index, cell_widths in enumerate(cell_widths_by_column)}
        required = [index for index in self._widths if index not in optional]

        for index in self._long:
            self._narrow(index, cell_widths_by_column[index], required)
        if summands:
            self._drop_summands_unless_all_fit(summands, optional, required)
        required_from_right = reversed(required[1:])
        for index in (*optional, *required_from_right):
            if index in self._widths and self._excess(self._widths) > 0:
                del self._widths[index]

    def _narrow(self, index: int, cell_widths: Sequence[int], required: Sequence[int]) -> None:
        """Narrow a long column to its widest cell with which the required columns fit, but not below its heading."""
        heading_width = cell_widths[0]
        room = max(heading_width, self._widths[index] - self._excess(required))
        self._widths[index] = max(width for width in cell_widths if width <= room)

    def _drop_summands_unless_all_fit(
        self, summands: Sequence[int], optional: Sequence[int], required: Sequence[int]
    ) -> None:
        """Drop all summands now if the table would still be too wide when the first of them is due to be dropped. The
        room that this frees may save the optional columns that would have been dropped before them."""
        first_summand = min(optional.index(index) for index in summands)
        left_at_their_turn = {*required, *optional[first_summand:]}
        if self._excess(left_at_their_turn) > 0:
            for index in summands:
                del self._widths[index]

    def _excess(self, indexes: Iterable[int]) -> int:
        """Return by how much these columns, with the gaps between them, are too wide; negative if there is room."""
        return sum(self._widths[index] + len(_GAP) for index in indexes) - len(_GAP) - self._width

    def lines(self, row: Sequence[str]) -> list[str]:
        """Return the row's lines. A cell of a long column that does not fit gets a line of its own: the row's name
        above the row, and any other cell below it."""
        moved = [index for index in self._long if cell_width(row[index]) > self._widths.get(index, 0)]
        cells = []
        for index, width in self._widths.items():
            text = "" if index in moved else row[index]
            cells.append(padded(text, width, align_right=index not in self._left_aligned))

        lines = []
        if 0 in moved:
            lines.append(row[0])
        lines.append(_GAP.join(cells).rstrip())
        for index in moved:
            if index != 0:
                lines += wrapped(row[index], self._width, _GAP, _GAP)
        return lines
