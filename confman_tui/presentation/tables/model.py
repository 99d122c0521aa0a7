"""The `Table` of strings that the terminal, the TUI and HTML reports share, and its rendering as text or Markdown."""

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
_SAFE_CHARACTERS = frozenset(" ,.;:/%()=+'\"?±µ·→–…✓✔✖◀-")
"""Characters besides letters and digits that need no escaping. ``://`` is escaped to prevent links."""


@dataclass(slots=True)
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

    def __post_init__(self) -> None:
        self.title = one_line(self.title)
        self.rows = [tuple(one_line(cell, 400) for cell in row) for row in self.rows]
        self.notes = [one_line(note, 600) for note in self.notes if note]

    def __bool__(self) -> bool:
        return bool(self.rows or self.notes)

    @classmethod
    def of_pairs(cls, title: str, *pairs: NameValueRow, notes: Sequence[str] = ()) -> Table:
        """Build a two-column table, omitting the pairs with a falsy value."""
        known = [pair for pair in pairs if pair[1]]
        tones: list[Tone] = [pair[2] if len(pair) == 3 else "plain" for pair in known]
        return cls(title, (), [(pair[0], str(pair[1])) for pair in known], notes, 2, tones)

    def first(self, limit: int) -> Table:
        """Return a copy with at most ``limit`` rows and notes."""
        cut = f"The first {limit} of {len(self.rows):,} rows." if len(self.rows) > limit else ""
        return replace(self, rows=self.rows[:limit], notes=(cut, *self.notes[:limit]))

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
        return ["  ".join(f"{one_line(row[at], widths[at]):{forms[at]}}" for at in widths).rstrip() for row in rows]

    def styled_lines(self, width: int = MAX_TABLE_WIDTH) -> list[StyledLine]:
        """Return `lines` with the heading dimmed and each row in its tone."""
        heading: list[Style] = ["dim"] if self.heading else []
        plain: Style = "plain"
        return [[pair] for pair in zip(self.lines(width), chain(heading, self.tones, repeat(plain)), strict=False)]

    def text(self, width: int = MAX_TABLE_WIDTH, terminal: Terminal = PLAIN) -> str:
        notes: list[StyledLine] = [
            [(wrap_for_terminal(note, min(terminal.width, MAX_TABLE_WIDTH)), "dim")] for note in self.notes
        ]
        return terminal.render([*self.styled_lines(width), *notes])


NO_TABLE = Table("", (), ())


def escape_markdown(text: str) -> str:
    """Escape text for Markdown: each character that could be markup becomes a character reference (CommonMark, 2.5)."""
    found = "".join(c if c.isalnum() or c in _SAFE_CHARACTERS else f"&#{ord(c)};" for c in text)
    found = found.replace("://", "&#58;//").replace("www.", "www&#46;")
    # these make lists and headings at the beginning of a line
    return f"&#{ord(found[0])};{found[1:]}" if found[:1] in ("-", "+", "=") else found


def as_markdown(table: Table) -> str:
    """Render a table with its title and notes. The last cell is bold in rows whose tone is ``good`` or ``bad``."""
    heading = table.heading or ("", "")
    rows = [list(map(escape_markdown, row)) for row in table.rows]
    for row, tone in zip(rows, table.tones, strict=False):
        row[-1] = f"**{row[-1]}**" if tone in ("good", "bad") else row[-1]
    sides = "|".join("---" if place < table.texts else "--:" for place in range(len(heading)))
    lines = [
        f"| {' | '.join(map(escape_markdown, heading))} |",
        f"|{sides}|",
        *(f"| {' | '.join(row)} |" for row in rows),
    ]
    return "\n\n".join(
        [f"### {escape_markdown(table.title)}", *["\n".join(lines)] * bool(rows), *map(escape_markdown, table.notes)]
    )
