"""The `Table` of strings that every renderer shows, and its layout as text."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import chain, repeat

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

    def __post_init__(self) -> None:
        object.__setattr__(self, "title", one_line(self.title))
        object.__setattr__(self, "rows", [tuple(one_line(cell, 400) for cell in row) for row in self.rows])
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
        kept = replace(self, rows=self.rows[:limit], notes=self.notes[: max(limit, _MIN_NOTES)])
        return replace(kept, left_out=self.left_out + cut, rest_in=rest_in) if cut else self

    @property
    def shown_notes(self) -> list[str]:
        more = ": ".join(filter(None, (f"{self.left_out:,} more", self.rest_in)))
        return [*[more] * bool(self.left_out), *self.notes]

    def lines(self, width: int = MAX_TABLE_WIDTH) -> list[str]:
        """Return aligned heading and rows. If too wide, optional columns are dropped, then the first column is cut."""
        rows = [row for row in (self.heading, *self.rows) if row and self.rows]
        widths = {place: max(map(len, column)) for place, column in enumerate(zip(*rows, strict=True))}

        def over() -> int:
            return sum(widths.values()) + 2 * (len(widths) - 1) - width

        for title in self.optional_columns:
            if over() > 0 and title in self.heading:
                del widths[self.heading.index(title)]
        if self.heading and over() > 0:
            widths[0] = max(min(8, widths[0]), widths[0] - over())
        forms = {place: f"{'<' if place < self.texts else '>'}{size}" for place, size in widths.items()}
        return [
            "  ".join(f"{_cut_in_middle(row[at], widths[at]):{forms[at]}}" for at in widths).rstrip() for row in rows
        ]

    def styled_lines(self, width: int = MAX_TABLE_WIDTH) -> list[StyledLine]:
        """Return `lines` with the heading dimmed and each row in its tone."""
        heading: list[Style] = ["dim"] if self.heading else []
        plain: Style = "plain"
        return [[pair] for pair in zip(self.lines(width), chain(heading, self.tones, repeat(plain)), strict=False)]

    def text(self, width: int = MAX_TABLE_WIDTH, terminal: Terminal = PLAIN) -> str:
        notes: list[StyledLine] = [
            [(wrap_for_terminal(note, min(terminal.width, MAX_TABLE_WIDTH)), "dim")] for note in self.shown_notes
        ]
        return terminal.render([*self.styled_lines(width), *notes])


def _cut_in_middle(text: str, width: int) -> str:
    """Keep both ends of a long cell, since names such as a locustfile's often differ only at their end."""
    tail = (width - 1) // 2
    return text if len(text) <= width else f"{text[: width - 1 - tail]}…{text[len(text) - tail :]}"


NO_TABLE = Table("", (), ())
