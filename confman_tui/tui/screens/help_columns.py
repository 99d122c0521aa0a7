"""Lays out the help: sections of keys and their texts, in columns."""

from collections.abc import Sequence
from itertools import zip_longest
from typing import NamedTuple

from rich.cells import cell_len
from textual.content import Content

from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.text import GAP, pad, wrap

_MIN_COLUMN_WIDTH = 36
_MAX_LINES_OF_AN_ENTRY = 4
_EMPTY_LINE = Content("")


class HelpEntry(NamedTuple):
    """A key or a symbol, and what it means. An entry without either is an empty line."""

    key: str
    text: str
    is_available: bool = True


class HelpSection(NamedTuple):
    heading: str
    entries: Sequence[HelpEntry]


def help_lines(sections: Sequence[HelpSection], width: int, theme: ThemeStyles) -> list[Content]:
    """Return the sections in as many columns as ``width`` has room for. A section is never divided."""
    room = width + len(GAP)  # the last column needs no gap
    count = min(max(room // (_MIN_COLUMN_WIDTH + len(GAP)), 1), len(sections))
    column_width = room // count - len(GAP)
    columns = _even_columns([_section_lines(section, column_width, theme) for section in sections], count)

    lines = []
    for cells in zip_longest(*columns, fillvalue=_EMPTY_LINE):
        padded = [cell.pad_right(column_width - cell.cell_length) for cell in cells]
        lines.append(Content(GAP).join(padded).rstrip())
    return lines


def _even_columns(blocks: Sequence[list[Content]], count: int) -> list[list[Content]]:
    """Divide the blocks of lines among at most ``count`` columns, so that the longest column is as short as can be."""
    height = max(map(len, blocks))
    while len(columns := _fill_columns(blocks, height)) > count:
        height += 1
    return columns


def _fill_columns(blocks: Sequence[list[Content]], height: int) -> list[list[Content]]:
    columns: list[list[Content]] = []
    for block in blocks:
        if columns and len(columns[-1]) + 1 + len(block) <= height:
            columns[-1] += [_EMPTY_LINE, *block]
        else:
            columns.append(list(block))
    return columns


def _section_lines(section: HelpSection, width: int, theme: ThemeStyles) -> list[Content]:
    indent = max(cell_len(entry.key) for entry in section.entries) + 1
    lines = [Content.assemble((section.heading, f"bold {theme.accent}"))]
    for entry in section.entries:
        key_style = theme.strong if entry.is_available else theme.disabled
        text_style = theme.text if entry.is_available else theme.disabled
        first, *others = wrap(entry.text, width - indent, _MAX_LINES_OF_AN_ENTRY) or [""]
        lines.append(Content.assemble((pad(entry.key, indent), key_style), (first, text_style)))
        lines += [Content.assemble(" " * indent, (text, text_style)) for text in others]
    return lines
