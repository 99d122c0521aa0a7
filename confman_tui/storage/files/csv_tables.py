"""Reads CSV files of results, even after an editor or spreadsheet has changed the separator, decimal mark or digit
grouping, or added rows above the heading. Anything ambiguous is refused with its line number."""

import csv
import io
import re
from collections.abc import Callable, Collection, Iterator, Sequence
from functools import cache, partial
from itertools import compress, filterfalse, islice

from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.encoding import NotUtf8Error, decode_text

_SEPARATORS = ",;\t|"
_MAX_ROWS_ABOVE_HEADING = 20
_DIGIT_GROUP_SEPARATORS = " \u00a0\u202f'\u2019"
_NUMBER = re.compile(rf"[+-]?\d[\d.,{_DIGIT_GROUP_SEPARATORS}]*([eE][+-]?\d+)?")
"""Matches a number with any marks between its digits: ``0,025``, ``1 234.5`` or ``1.5E+06``."""
_GROUPED_INTEGER = re.compile(r"[+-]?[1-9]\d{0,2}([.,])\d{3}(\1\d{3})*")
"""Matches ``1.234.567`` and ``1,234``. With a single mark, it could also be a number with three decimals."""
_POINT, _COMMA = ".", ","
_UNDECODABLE = "\N{REPLACEMENT CHARACTER}"

Row = dict[str, str | None]
"""Cells by column name. A line with fewer cells than the heading has None for each that is missing or not wanted."""


def read_table(
    data: bytes,
    required: Collection[str],
    optional: Collection[str] = (),
    is_wanted: Callable[[str], bool] = lambda column: True,
) -> Iterator[Row]:
    """Yield the non-blank rows, with numbers in Python's notation, given the required and optional column names. Of the
    other columns, they have those that are wanted. Raises ValueError for a missing column or ambiguous number; the
    caller adds the file name to the message. Bytes that are not UTF-8 matter only in the heading and in numbers."""
    # after a loss of power, unflushed parts of a file may be zeros
    intact = b"\n".join(line for line in data.splitlines() if b"\0" not in line)
    text = intact.decode("utf-8-sig", errors="replace")
    try:
        separator, above, names = _find_heading(text, required, optional)
    except ValueError:
        decode_text(data.strip(b"\0"))  # raises if another encoding is the cause
        raise
    is_kept = [name in required or name in optional or is_wanted(name) for name in names]
    evidence = _DecimalMarkEvidence(separator)
    rows = []
    for line, cells in islice(_numbered_rows(text, separator), above + 1, None):
        evidence.add(line, cells)
        if any(cells):
            rows.append((list(compress(cells, is_kept)), len(cells) < len(names)))
    normalized = cache(partial(_normalized, evidence.decimal_mark()))
    kept_names = list(compress(names, is_kept))
    for cells, is_short in rows:
        row: Row = dict(zip(kept_names, map(normalized, cells), strict=False))
        yield dict.fromkeys(names) | row if is_short else row


def _numbered_rows(text: str, separator: str) -> Iterator[tuple[int, list[str]]]:
    reader = csv.reader(io.StringIO(text), delimiter=separator, skipinitialspace=True)
    try:
        for cells in reader:
            yield reader.line_num, cells
    except csv.Error as error:
        raise ValueError(f"is not a CSV table: {error} (line {reader.line_num})") from None


def _find_heading(text: str, required: Collection[str], optional: Collection[str]) -> tuple[str, int, list[str]]:
    """Return the separator, the number of rows above the heading, and the column names."""
    known = {name.casefold(): name for name in (*required, *optional)}
    best: tuple[str, ...] = tuple(required)
    for separator in _SEPARATORS:
        for above, (_, cells) in enumerate(islice(_numbered_rows(text, separator), _MAX_ROWS_ABOVE_HEADING)):
            names = [known.get(cell.strip().casefold(), cell.strip()) for cell in cells]
            missing = tuple(name for name in required if name not in names)
            if not missing:
                return separator, above, names
            best = min(best, missing, key=len)
    if len(best) == len(required):
        raise ValueError(f"has no heading with the columns {', '.join(required)}")
    raise ValueError(f"has no column {' and no column '.join(best)}")


class _DecimalMarkEvidence:
    """Finds a table's decimal mark.

    ``1.234`` alone may be 1234 or a decimal. Any clear cell decides for the whole table: beside ``0,5`` it is 1234, and
    beside ``0.5`` a decimal. Without a clear cell, the table is refused. The exception is a point in a comma-separated
    table: this program writes its files that way, so the point is taken as the decimal mark.
    """

    def __init__(self, separator: str) -> None:
        self._separator = separator
        self._seen_cells: set[str] = set()
        self._places_by_mark: dict[str, str] = {}
        self._unclear_place = ""

    def add(self, line: int, cells: Sequence[str]) -> None:
        for cell in filterfalse(self._seen_cells.__contains__, cells):
            self._seen_cells.add(cell)
            if _UNDECODABLE in cell and _NUMBER.fullmatch(cell.replace(_UNDECODABLE, "").strip()):
                raise NotUtf8Error(line)
            if (_POINT in cell or _COMMA in cell) and _NUMBER.fullmatch(cell.strip()):
                place = f"'{one_line(cell, 40)}' in line {line}"
                if mark := _decimal_mark(cell.strip()):
                    self._places_by_mark.setdefault(mark, place)
                elif _COMMA in cell or self._separator != _COMMA:
                    self._unclear_place = self._unclear_place or place

    def decimal_mark(self) -> str:
        """Raises ValueError if the table has both marks, or if the mark is ambiguous."""
        if len(self._places_by_mark) == 2:
            raise ValueError(f"has decimal points and decimal commas: {' and '.join(self._places_by_mark.values())}")
        if self._unclear_place and not self._places_by_mark:
            raise ValueError(f"has an ambiguous number, {self._unclear_place}: save it without thousands separators")
        return next(iter(self._places_by_mark), _POINT)


def _normalized(decimal_mark: str, cell: str) -> str:
    """Return the cell's text or, if that is a number, the same with a decimal point and no thousands separators."""
    cell = cell.strip()
    if not cell or cell.isdecimal() or not _NUMBER.fullmatch(cell):
        return cell.replace("\u00a0", " ")
    for sign in (*_DIGIT_GROUP_SEPARATORS, _COMMA if decimal_mark == _POINT else _POINT):
        cell = cell.replace(sign, "")
    return re.sub(r"\.0+$", "", cell.replace(_COMMA, _POINT))


def _decimal_mark(number: str) -> str:
    """Return the number's decimal mark; empty if it has none or is ambiguous."""
    last = max(_POINT, _COMMA, key=number.rfind)
    if len({_POINT, _COMMA} & set(number)) == 2:
        return last
    grouped = _GROUPED_INTEGER.fullmatch(number)
    if grouped is None:
        return last if number.count(last) == 1 else ""
    # 1.234.567 has groups of points, so its decimal mark is the comma
    return (_COMMA if last == _POINT else _POINT) if number.count(last) > 1 else ""
