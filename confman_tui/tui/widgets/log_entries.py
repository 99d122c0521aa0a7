"""Lays out one entry of the event log: in one line, or in full."""

from rich.cells import cell_len
from textual.content import Content

from confman_tui.core.text import numbers
from confman_tui.elections.election import Election
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.event_log import LogLine
from confman_tui.tui.state.ongoing import present_level
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import GAP, MAX_CHARACTERS, fit, wrap

_MIN_WIDTH_FOR_INDENT = 70
"""In fewer columns than these, the further rows of an entry don't leave room for its time."""


def opening_hint(election: Election | None, state: UiState) -> str:
    """Name the key that opens this election, if it is the latest."""
    if election is None or election not in state.all_elections[-1:] or state.keymap.get("election") == "":
        return ""
    return f"{shown_key('election', state.keymap)} opens it"


def title_line(entry: LogLine, state: UiState, width: int, theme: ThemeStyles, now: float) -> Content:
    """Return the entry's time to the second, and the longest of its titles that fits."""
    color = theme.level(present_level(entry, state))
    head = _time_and_glyph(entry, numbers.log_time(entry.at, now, 0), color, theme)
    room = width - head.cell_length
    titles = entry.titles or (entry.text,)
    title = next((title for title in titles if cell_len(title) <= room), None) or fit(titles[-1], room)
    line = head + Content.assemble((title, color if entry.election is None else theme.strong))
    hint = opening_hint(entry.election, state)
    has_room_for_hint = hint and cell_len(title + GAP + hint) <= room
    return line + Content.assemble(GAP, (hint, theme.accent)) if has_room_for_hint else line


def entry_lines(entry: LogLine, state: UiState, width: int, theme: ThemeStyles, now: float) -> list[Content]:
    """Return the entry's time to a hundredth of a second, its whole text, and an election's explanation."""
    color = theme.level(present_level(entry, state))
    head = _time_and_glyph(entry, numbers.log_time(entry.at, now), color, theme)
    indent = head.cell_length if width >= _MIN_WIDTH_FOR_INDENT else 2
    first, *_ = wrap(entry.text, width - head.cell_length, MAX_CHARACTERS) or [""]
    style = color if entry.election is None else theme.strong
    rest = [(text, style) for text in wrap(entry.text[len(first) :].strip(), width - indent, MAX_CHARACTERS)]
    rest += [(text, theme.text) for text in wrap(entry.explanation, width - indent, MAX_CHARACTERS)]
    return [head + Content.assemble((first, style)), *(Content.assemble(" " * indent, row) for row in rest)]


def _time_and_glyph(entry: LogLine, time: str, color: str, theme: ThemeStyles) -> Content:
    return Content.assemble((time, theme.dim), (f" {entry.glyph} ", f"bold {color}"))
