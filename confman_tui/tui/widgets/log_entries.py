"""Lays out one entry of the event log."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from textual.content import Content

from confman_tui.elections.election import Election
from confman_tui.tui import numbers
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.event_log import LogLine
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import MAX_CHARACTERS, wrap, wrap_pieces

MAX_ROWS = 3
"""The maximum rows per entry, except for the entry under the cursor, which is shown in full."""
UNLIMITED_ROWS = MAX_CHARACTERS
_WIDE_PANE = 70
"""In fewer columns than these, an election has a shorter time and little indent."""


def said_once(entry: LogLine, verdict_line_since: float) -> LogLine:
    """Return the entry without its numbers while the verdict line has them."""
    if entry.brief and entry.at >= verdict_line_since:
        return replace(entry, text=entry.brief)
    return entry


def opening_hint(election: Election | None, state: UiState) -> str:
    """Name the key that opens this election, if it is the latest."""
    if election is None or election not in state.all_elections[-1:] or state.keymap.get("election") == "":
        return ""
    return f"{shown_key('election', state.keymap)} opens it"


def election_lines(
    entry: LogLine, parts: Sequence[tuple[str, str]], width: int, look: ThemeStyles, max_rows: int, now: float
) -> list[Content]:
    """Return an election's ``parts``, as (text, style), and then its explanation in at most ``max_rows`` rows."""
    clock = numbers.log_time(entry.at, now, 2 if width >= _WIDE_PANE else 0)
    head = Content.assemble((clock, look.dim), (f" {entry.glyph} ", f"bold {look.level(entry.level)}"))
    indent = head.cell_length if width >= _WIDE_PANE else 2
    room = width - head.cell_length
    pieces = [Content.assemble((line, style)) for text, style in parts for line in wrap(text, room, MAX_ROWS)]
    first, *others = wrap_pieces(pieces, room) or [Content()]
    others = wrap_pieces(others, width - indent)
    others += [Content.assemble((line, look.text)) for line in wrap(entry.explanation, width - indent, max_rows)]
    return [head + first, *(Content.assemble(" " * indent, line) for line in others)]


def entry_lines(
    entry: LogLine,
    width: int,
    look: ThemeStyles,
    pane_height: int = 0,
    max_rows: int = MAX_ROWS,
    now: float | None = None,
) -> list[Content]:
    """Wrap an entry to at most ``max_rows`` rows. If ``pane_height`` is given, wrap the whole text instead, and indent
    it less if it would be taller than the pane."""
    clock = numbers.log_time(entry.at, entry.at if now is None else now, 2 if width >= 34 else 0)
    indent = len(clock) + 3
    texts = wrap(entry.text, width - indent, UNLIMITED_ROWS if pane_height else max_rows) or [""]
    if pane_height and len(texts) > pane_height:
        indent = 2
        texts = [texts[0], *wrap(entry.text[len(texts[0]) :].strip(), width - 2, UNLIMITED_ROWS)]
    color = look.level(entry.level)
    rows = [Content.assemble((clock, look.dim), (f" {entry.glyph} ", f"bold {color}"), (texts[0], color))]
    rows.extend(Content.assemble(" " * indent, (text, color)) for text in texts[1:])
    return rows
