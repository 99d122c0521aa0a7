"""The `Table` of strings that every renderer shows, and its layout as text."""

import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from itertools import chain, compress, repeat

from confman_tui.core.text.cell_width import one_line
from confman_tui.presentation.tables.column_layout import ColumnLayout
from confman_tui.presentation.tables.terminal import MAX_TABLE_WIDTH, PLAIN, Style, StyledLine, Terminal
from confman_tui.presentation.tables.terminal import Tone as Tone
from confman_tui.results.formatting import wrap_for_terminal

NameValueRow = tuple[str, object] | tuple[str, object, Tone]
"""A row of a two-column table: (name, value) or (name, value, colour tone)."""
_MIN_NOTES = 4
"""A table that is cut to fewer rows still keeps this many notes."""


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
    """Titles of text columns that must not be dropped. A cell that is too long moves to a line of its own."""
    ranks: Sequence[int] = ()
    """If rows must go, those with the highest rank go first. Empty: the last ones do."""
    summand_columns: Sequence[str] = ()
    """Titles of the columns that add up to another. If one of them is dropped, all are."""

    def __post_init__(self) -> None:
        # the class is frozen, so plain assignments would raise
        object.__setattr__(self, "title", one_line(self.title))
        object.__setattr__(self, "rows", [_cleaned(row) for row in self.rows])
        object.__setattr__(self, "notes", [one_line(note, 600) for note in self.notes if note])

    def __bool__(self) -> bool:
        return bool(self.rows or self.notes or self.left_out)

    @classmethod
    def of_pairs(cls, title: str, *pairs: NameValueRow, notes: Sequence[str] = ()) -> Table:
        """Build a two-column table, omitting the pairs with a falsy value."""
        rows = []
        tones: list[Tone] = []
        for pair in pairs:
            name, value = pair[:2]
            if value:
                rows.append((name, str(value)))
                tones.append(pair[2] if len(pair) == 3 else "plain")
        return cls(title, (), rows, notes, texts=2, tones=tones)

    def first(self, limit: int, rest_in: str = "") -> Table:
        """Return the table cut to ``limit`` rows, and to as many notes. A cut table says how much it leaves out."""
        max_notes = max(limit, _MIN_NOTES)
        cut_count = max(0, len(self.rows) - limit) + max(0, len(self.notes) - max_notes)
        if not cut_count:
            return self
        indexes = range(len(self.rows))
        ranks = self.ranks or indexes
        by_rank = sorted(indexes, key=lambda index: ranks[index])
        kept_indexes = set(by_rank[:limit])
        is_kept = [index in kept_indexes for index in indexes]
        return replace(
            self,
            rows=list(compress(self.rows, is_kept)),
            tones=list(compress(self.tones, is_kept)),
            ranks=list(compress(self.ranks, is_kept)),
            notes=self.notes[:max_notes],
            left_out=self.left_out + cut_count,
            rest_in=rest_in,
        )

    def without_column(self, title: str) -> Table:
        is_kept = [name != title for name in self.heading]
        heading = tuple(compress(self.heading, is_kept))
        rows = [tuple(compress(row, is_kept)) for row in self.rows]
        return replace(self, heading=heading, rows=rows)

    @property
    def shown_notes(self) -> list[str]:
        """The notes, after one that counts what was cut."""
        if not self.left_out:
            return list(self.notes)
        cut_note = f"{self.left_out:,} more"
        if self.rest_in:
            cut_note += f": {self.rest_in}"
        return [cut_note, *self.notes]

    def lines(self, width: int = MAX_TABLE_WIDTH) -> list[str]:
        """Return exactly one line for the heading and for each row, with the columns that fit."""
        layout = self._layout(width, long=())
        lines = []
        for row in self._heading_and_rows:
            lines += layout.lines(row)
        return lines

    def styled_lines(self, width: int) -> list[StyledLine]:
        """Return the dimmed heading and each row in its tone. If a row's name or a cell of ``long_columns`` does not
        fit even without the optional columns, it gets a line of its own."""
        if not self.rows:
            return []
        long = self._indexes(self.long_columns)
        if 0 not in long:
            long.append(0)  # the column of the rows' names
        layout = self._layout(width, long)
        heading_style: list[Style] = ["dim"] if self.heading else []
        styles: Iterable[Style] = chain(heading_style, self.tones, repeat("plain"))
        lines: list[StyledLine] = []
        for row, style in zip(self._heading_and_rows, styles, strict=False):
            for text in layout.lines(row):
                lines.append([(text, style)])
        return lines

    @property
    def _heading_and_rows(self) -> list[Sequence[str]]:
        """Empty if there are no rows, since a heading alone is not shown."""
        if not self.rows:
            return []
        return [row for row in (self.heading, *self.rows) if row]

    def _indexes(self, titles: Sequence[str]) -> list[int]:
        return [self.heading.index(title) for title in dict.fromkeys(titles) if title in self.heading]

    def _layout(self, width: int, long: Sequence[int]) -> ColumnLayout:
        left_aligned = {*range(self.texts), *self._indexes(self.long_columns)}
        # a table of names and values drops no column: a name is of no use without its value
        room = width if self.heading else sys.maxsize
        optional = self._indexes(self.optional_columns)
        summands = self._indexes(self.summand_columns)
        return ColumnLayout(self._heading_and_rows, room, left_aligned, optional, long, summands)

    def text(self, width: int = MAX_TABLE_WIDTH, terminal: Terminal = PLAIN) -> str:
        lines = self.styled_lines(width)
        note_width = min(terminal.width, MAX_TABLE_WIDTH)
        for note in self.shown_notes:
            lines.append([(wrap_for_terminal(note, note_width), "dim")])
        return terminal.render(lines)


def _cleaned(row: Sequence[str]) -> tuple[str, ...]:
    return tuple(one_line(cell, 1200) for cell in row)


NO_TABLE = Table("", (), ())
