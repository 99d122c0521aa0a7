"""Lays a page out as text: with tiles for a terminal and the TUI's dialogs, and with a single first line for a pipe."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, repeat, zip_longest
from math import ceil
from textwrap import wrap

from confman_tui.presentation.page import (
    Evidence,
    Headline,
    Remark,
    ResultPage,
    Section,
    Table,
    Tile,
    one_line,
)
from confman_tui.presentation.tables.terminal import MAX_TABLE_WIDTH, PLAIN, Style, StyledLine, Terminal

_EDGE = "┃ "
_TILE_WIDTH = 17
"""The width of a tile, with its edge and the gap after it, if there is room."""
_MAX_TILE_TEXT = 36
_MIN_AXIS_WIDTH = 12


def render_text(pages: Iterable[ResultPage], terminal: Terminal | None = None) -> str:
    """Render the pages for a terminal or, with None, for a pipe."""
    width = min((terminal or PLAIN).width, MAX_TABLE_WIDTH)
    blocks: list[list[StyledLine]] = []
    for page in pages:
        problems = [line for text in page.file_problems for line in paragraph(text, width, "warn", "▲ ")]
        head = head_lines(page.head, width) if terminal else paragraph(page.head.sentence, width, hang="    ")
        head += [line for text in page.intro for line in paragraph(text, width, hang="    ")]
        blocks += [problems, head, remark_lines(page.remarks, width), repeat_lines(page, width)]
        blocks += [section_lines(one, width) for one in (*page.sections, page.events) if one.place != "setup"]
        # the footer is never wrapped, so that its path can be copied
        footer: list[StyledLine] = [[(" · ".join(page.footer), "dim")]] if page.footer else []
        blocks.append([*(line for text in page.caveats for line in paragraph(text, width, "dim", hang="  ")), *footer])
    return "\n\n".join((terminal or PLAIN).render(block) for block in blocks if block)


def paragraph(text: str, width: int, style: Style = "plain", first: str = "", hang: str = "") -> list[StyledLine]:
    """Wrap untrusted text. It starts with ``first``, and further lines with as many spaces, or with ``hang``."""
    indents = {"initial_indent": first, "subsequent_indent": hang or " " * len(first)}
    return [[(part, style)] for part in wrap(one_line(text, 2000), width, break_on_hyphens=False, **indents)]  # type: ignore[arg-type]


def head_lines(head: Headline, width: int) -> list[StyledLine]:
    """Return the verdict with what ran, and the tiles below it."""
    badge = head.badge
    verdict, style = f"{badge.glyph} {badge.text}".strip(), "strong" if badge.tone == "plain" else badge.tone
    lines = paragraph(verdict, width, style, hang="  ")
    if head.subject and len(f"{verdict} · {head.subject}") <= width:
        lines[-1].append((f" · {one_line(head.subject, width)}", "strong"))
    else:
        lines += paragraph(head.subject, width, "strong", "  ")
    return [*lines, *(line for row in _tile_rows(head.tiles, width) for line in ([], *row))]


def _tile_texts(tile: Tile) -> list[str]:
    return [one_line(text, _MAX_TILE_TEXT) for text in (tile.name, tile.value, *tile.detail_lines)]


def _tile_rows(tiles: Sequence[Tile], width: int) -> list[list[StyledLine]]:
    """Put the tiles in one row if they fit, or else in as few rows with aligned columns as possible."""
    needed = [len(_EDGE) + max(map(len, _tile_texts(tile))) + 1 for tile in tiles]
    for rows in range(1, len(tiles) + 1):
        across = ceil(len(tiles) / rows)
        widths = [max(needed[column::across]) for column in range(across)]
        if sum(widths) - 1 <= width or across == 1:
            spare = max(0, width - sum(widths)) // across
            widths = [max(one, min(one + spare, _TILE_WIDTH)) for one in widths]
            return [list(_tile_row(tiles[first : first + across], widths)) for first in range(0, len(tiles), across)]
    return []


def _tile_row(tiles: Sequence[Tile], widths: Sequence[int]) -> Iterator[StyledLine]:
    for number, texts in enumerate(zip_longest(*map(_tile_texts, tiles), fillvalue="")):
        line: StyledLine = []
        for tile, text, width in zip(tiles, texts, widths, strict=False):
            edge: Style = "dim" if tile.tone == "plain" else tile.tone
            styles: tuple[Style, ...] = ("plain", "strong" if tile.tone == "plain" else tile.tone, "dim")
            line += [
                (_EDGE, edge),
                (text if tile is tiles[-1] else text.ljust(width - len(_EDGE)), styles[min(number, 2)]),
            ]
        yield line


def remark_lines(remarks: Iterable[Remark], width: int) -> list[StyledLine]:
    """Return each remark's first line, its evidence, and what to do."""
    lines: list[StyledLine] = []
    for remark in remarks:
        lines += paragraph(remark.text, width, remark.tone, f"{remark.glyph} ")
        lines += [line for note in remark.evidence.notes for line in paragraph(note, width, first="  ", hang="    ")]
        chart = evidence_chart_lines(remark.evidence, width - 2)
        lines += [[(f"  {text}", "bad" if is_violation else "plain")] for text, is_violation in chart]
        lines += paragraph(remark.aftermath, width, first="  ", hang="    ")
        lines += paragraph(remark.next_step, width, "dim", "  → ")
    return lines


def repeat_lines(page: ResultPage, width: int) -> list[StyledLine]:
    """Return the commands that repeat the failed runs, unwrapped, so that they can be copied."""
    commands: list[StyledLine] = [[(command, "plain")] for command in page.repeat_commands]
    return [*paragraph(page.repeat_title, width, "title"), *commands] if commands else []


def evidence_chart_lines(evidence: Evidence, width: int) -> list[tuple[str, bool]]:
    """Return (text, is a violation) for each event's row of the chart, followed by the row of the time axis."""
    bars = evidence.bars
    if not bars:
        return []
    lane = max(len(one_line(bar.lane, 24)) for bar in bars)
    heads = [
        f"{'✗' if bar.violation else ' '} {one_line(bar.lane, 24):<{lane}}  {one_line(bar.label, 40)}" for bar in bars
    ]
    left = min(max(map(len, heads)), width * 3 // 5)
    cells, (first, last) = max(_MIN_AXIS_WIDTH, width - left - 2), evidence.time_range
    lines = []
    for head, bar in zip(heads, bars, strict=True):
        start, end = (round((at - first) / ((last - first) or 1) * (cells - 1)) for at in (bar.start, bar.end))
        drawn = "·" * start + "━" * max(1, end - start + 1)
        lines.append((f"{head[:left]:<{left}}  {drawn:·<{cells}}", bar.violation))
    low, high = evidence.time_text(first), evidence.time_text(last)
    return [*lines, (f"{'':<{left}}  {low} {high.rjust(cells - len(low) - 1)}", False)]


def section_lines(section: Section, width: int) -> list[StyledLine]:
    """Return the section's table, below its lead, whose first sentence stands in for the table's title."""
    styles: Iterable[Style] = chain(["strong"], repeat("dim"))
    lead = [
        line
        for text, style in zip(section.lead, styles, strict=False)
        for line in paragraph(text, width, style, hang="    ")
    ]
    table = section.table
    title: list[StyledLine] = [[(table.title, "title")]] if table and table.title and not lead else []
    rows = table.styled_lines(width) if table.heading else _pair_lines(table, width)
    return [
        *lead,
        *title,
        *rows,
        *(line for note in table.shown_notes for line in paragraph(note, width, "dim", hang="  ")),
    ]


def _pair_lines(table: Table, width: int) -> list[StyledLine]:
    """Return rows of a name and a value. The values are aligned and wrapped; a long name gets a line of its own."""
    longest = max(width * 3 // 5, width - 1 - max((len(row[1]) for row in table.rows), default=0))
    left = max((len(row[0]) + 2 for row in table.rows if 0 < len(row[0]) < longest), default=0)
    lines: list[StyledLine] = []
    for (name, value), tone in zip(table.rows, chain(table.tones, repeat("plain")), strict=False):
        if len(name) >= longest:
            lines += paragraph(name, width, "dim")
            name = ""
        for number, part in enumerate(paragraph(value, width - left, tone)):  # type: ignore[arg-type]
            lines.append([(("" if number else name).ljust(left), "dim"), *part])
    return lines
