"""The `Table` of strings that every renderer shows, and its layout as text."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from itertools import chain, compress, repeat

from confman_tui.presentation.tables.column_layout import ColumnLayout
from confman_tui.presentation.tables.terminal import MAX_TABLE_WIDTH as MAX_TABLE_WIDTH
from confman_tui.presentation.tables.terminal import PLAIN, Style, StyledLine, Terminal
from confman_tui.presentation.tables.terminal import Tone as Tone
from confman_tui.results.formatting import one_line, wrap_for_terminal

NameValueRow = tuple[str, object] | tuple[str, object, Tone]
"""A row of a two-column table: (name, value) or (name, value, colour tone)."""
_MIN_NOTES = 4


@dataclass(frozen=True, slots=True)
class Table:
    """A table with heading and notes; falsy if it has no rows or notes. Control characters are replaced."""

    title: str
    heading: Sequence[str]
    """Titles of the columns; empty for rows of a name and a value."""
    rows: Sequence[Sequence[str]]
    notes: Sequence[str] = ()
    """Sentences below the table; empty strings are dropped."""
    texts: int = 1
    """The number of leading columns that are left-aligned text; the remaining columns are numbers."""
    tones: Sequence[Tone] = ()
    """The colour of each row, or empty for no colours. A word or symbol in the row must convey the same meaning."""
    optional_columns: Sequence[str] = ()
    """Titles of the columns that are dropped, in this order, if the table is too wide."""
    left_out: int = 0
    """How many rows and notes were cut."""
    rest_in: str = ""
    """Where what was cut can be read."""
    long_columns: Sequence[str] = ()
    """Titles of the columns of text that must not be dropped, but may be too long for any row."""
    ranks: Sequence[int] = ()
    """If rows must go, those with the highest rank go first. Empty: the last ones do."""
    summand_columns: Sequence[str] = ()
    """Titles of the columns that add up to another. If one of them is dropped, all are."""

    def __post_init__(self) -> None:
        object.__setattr__(self, "title", one_line(self.title))
        object.__setattr__(self, "rows", [tuple(one_line(cell, 1200) for cell in row) for row in self.rows])
        object.__setattr__(self, "notes", [one_line(note, 600) for note in self.notes if note])

    def __bool__(self) -> bool:
        return bool(self.rows or self.notes or self.left_out)

    @classmethod
    def of_pairs(cls, title: str, *pairs: NameValueRow, notes: Sequence[str] = ()) -> Table:
        """Build a two-column table, omitting the pairs with a falsy value."""
        known = [pair for pair in pairs if pair[1]]
        tones: list[Tone] = [pair[2] if len(pair) == 3 else "plain" for pair in known]
        return cls(title, (), [(pair[0], str(pair[1])) for pair in known], notes, 2, tones)

    def first(self, limit: int, rest_in: str = "") -> Table:
        """Return a copy with at most ``limit`` rows, and notes beyond a few, which says how many it leaves out."""
        cut = max(0, len(self.rows) - limit) + max(0, len(self.notes) - max(limit, _MIN_NOTES))
        ranks = self.ranks or range(len(self.rows))
        staying = set(sorted(range(len(self.rows)), key=ranks.__getitem__)[:limit])
        stays = [index in staying for index in range(len(self.rows))]
        kept = replace(
            self,
            rows=list(compress(self.rows, stays)),
            tones=list(compress(self.tones, stays)),
            ranks=list(compress(self.ranks, stays)),
            notes=self.notes[: max(limit, _MIN_NOTES)],
        )
        return replace(kept, left_out=self.left_out + cut, rest_in=rest_in) if cut else self

    def without_column(self, title: str) -> Table:
        kept = [name != title for name in self.heading]
        heading, *rows = (tuple(compress(row, kept)) for row in (self.heading, *self.rows))
        return replace(self, heading=heading, rows=rows)

    @property
    def shown_notes(self) -> list[str]:
        if not self.left_out:
            return list(self.notes)
        return [": ".join(filter(None, (f"{self.left_out:,} more", self.rest_in))), *self.notes]

    def lines(self, width: int = MAX_TABLE_WIDTH) -> list[str]:
        """Return exactly one line for the heading and for each row, with the columns that fit."""
        layout = self._layout(width, long=())
        return [line for row in self._all_rows for line in layout.lines(row)]

    def styled_lines(self, width: int = MAX_TABLE_WIDTH) -> list[StyledLine]:
        """Return the dimmed heading and each row in its tone. A name or a cell of ``long_columns`` for which dropping
        the optional columns makes no room has a line of its own."""
        if not self.rows:
            return []
        layout = self._layout(width, long=list(dict.fromkeys([*self._indexes(self.long_columns), 0])))
        heading: list[Style] = ["dim"] if self.heading else []
        styles: Iterable[Style] = chain(heading, self.tones, repeat("plain"))
        return [
            [(line, style)] for row, style in zip(self._all_rows, styles, strict=False) for line in layout.lines(row)
        ]

    @property
    def _all_rows(self) -> list[Sequence[str]]:
        return [row for row in (self.heading, *self.rows) if row and self.rows]

    def _indexes(self, titles: Sequence[str]) -> list[int]:
        return [self.heading.index(title) for title in dict.fromkeys(titles) if title in self.heading]

    def _layout(self, width: int, long: Sequence[int]) -> ColumnLayout:
        left_aligned = {*range(self.texts), *self._indexes(self.long_columns)}
        # a name is of no use without its value
        room = width if self.heading else sys.maxsize
        optional = self._indexes(self.optional_columns)
        return ColumnLayout(self._all_rows, room, left_aligned, optional, long, self._indexes(self.summand_columns))

    def text(self, width: int = MAX_TABLE_WIDTH, terminal: Terminal = PLAIN) -> str:
        notes: list[StyledLine] = [
            [(wrap_for_terminal(note, min(terminal.width, MAX_TABLE_WIDTH)), "dim")] for note in self.shown_notes
        ]
        return terminal.render([*self.styled_lines(width), *notes])


NO_TABLE = Table("", (), ())
