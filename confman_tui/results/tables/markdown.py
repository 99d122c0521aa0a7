"""A table as Markdown, with all texts escaped."""

from confman_tui.results.tables.model import Table

_SAFE_CHARACTERS = frozenset(" ,.;:/%()=+'\"?±µ·→–…✓✔✖◀-")
"""Characters besides letters and digits that need no escaping. ``://`` is escaped to prevent links."""


def escaped(text: str) -> str:
    """Escape a text: every character that could be markup becomes a character reference (CommonMark, 2.5)."""
    found = "".join(c if c.isalnum() or c in _SAFE_CHARACTERS else f"&#{ord(c)};" for c in text)
    found = found.replace("://", "&#58;//").replace("www.", "www&#46;")
    # these make lists and headings at the beginning of a line
    return f"&#{ord(found[0])};{found[1:]}" if found[:1] in ("-", "+", "=") else found


def as_markdown(table: Table) -> str:
    """Render a table with its title and notes. The last cell is bold in rows whose tone is ``good`` or ``bad``."""
    heading = table.heading or ("", "")
    rows = [list(map(escaped, row)) for row in table.rows]
    for row, tone in zip(rows, table.tones, strict=False):
        row[-1] = f"**{row[-1]}**" if tone in ("good", "bad") else row[-1]
    sides = "|".join("---" if place < table.texts else "--:" for place in range(len(heading)))
    lines = [f"| {' | '.join(map(escaped, heading))} |", f"|{sides}|", *(f"| {' | '.join(row)} |" for row in rows)]
    return "\n\n".join([f"### {escaped(table.title)}", *["\n".join(lines)] * bool(rows), *map(escaped, table.notes)])
