"""Lays a page out as text: with tiles for a terminal and the TUI's dialogs, and with a single first line for a pipe."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, repeat, zip_longest
from math import ceil

from confman_tui.presentation.graphs.change_bars import ChangeBars
from confman_tui.presentation.page import (
    Evidence,
    Headline,
    OtherViolation,
    Remark,
    ResultPage,
    Section,
    Table,
    Tile,
    one_line,
)
from confman_tui.presentation.renderers.text_bars import TextBars
from confman_tui.presentation.tables.terminal import (
    MAX_TABLE_WIDTH,
    PLAIN,
    Style,
    StyledLine,
    Terminal,
    cell_width,
    packed,
    padded,
    wrapped,
)

_EDGE = "┃ "
_TILE_WIDTH = 17
"""The width of a tile, with its edge and the gap after it, if there is room."""
_CLAUSE_END = re.compile(r"(?<=[,;]) ")
_MIN_AXIS_WIDTH = 20


def render_text(pages: Iterable[ResultPage], terminal: Terminal | None = None) -> str:
    """Render the pages for a terminal or, with None, for a pipe."""
    width = min((terminal or PLAIN).width, MAX_TABLE_WIDTH)
    blocks = [block for page in pages for block in _page_blocks(page, width, with_tiles=terminal is not None)]
    return "\n\n".join((terminal or PLAIN).render(block) for block in blocks if block)


def _page_blocks(page: ResultPage, width: int, *, with_tiles: bool) -> Iterator[list[StyledLine]]:
    yield _paragraphs(page.file_problems, width, "warn", "▲ ")
    head = head_lines(page.head, width) if with_tiles else paragraph(page.head.sentence, width, hang="    ")
    yield [*head, *_paragraphs(page.intro, width, hang="    ")]
    for section in page.sections:
        if section.bars is not None:
            yield _bar_lines(section.bars, width)
    hints = () if with_tiles else page.head.hints
    yield [*remark_lines(page.remarks, width), *_paragraphs(hints, width, first="· ")]
    yield repeat_lines(page, width)
    for other in page.other_violations:
        yield other_violation_lines(other, width)
    for section in (*page.sections, page.events):
        if section.bars is not None:
            yield _paragraphs(section.bars.numbers.notes, width, "dim", hang="  ")
        elif section.place != "setup":
            yield section_lines(section, width)
    # a phrase of the footer is never wrapped, so that its path or command can be copied
    footer: list[StyledLine] = [[(line, "dim")] for line in packed(page.footer, width, " · ")]
    yield [*_paragraphs(page.caveats, width, "dim", hang="  "), *footer]


def paragraph(text: str, width: int, style: Style = "plain", first: str = "", hang: str = "") -> list[StyledLine]:
    """Wrap untrusted text. It starts with ``first``, and further lines with as many spaces, or with ``hang``."""
    return [[(line, style)] for line in wrapped(one_line(text, 2000), width, first, hang or " " * len(first))]


def _paragraphs(
    texts: Iterable[str], width: int, style: Style = "plain", first: str = "", hang: str = ""
) -> list[StyledLine]:
    return [line for text in texts for line in paragraph(text, width, style, first, hang)]


def head_lines(head: Headline, width: int) -> list[StyledLine]:
    """Return the verdict with the answer, and the tiles below it."""
    lines = _verdict_lines(head, width)
    for tiles, widths in _tile_rows(head.tiles, width):
        lines += [[], *_tile_row(tiles, widths)]
        lines += _paragraphs(map(head.hint_of, tiles), width, "dim", _EDGE, _EDGE)
    return lines


def _verdict_lines(head: Headline, width: int) -> list[StyledLine]:
    """Return the verdict, followed by as many clauses of the subject as fit in its line, and below it by the rest."""
    badge = head.badge
    style: Style = "strong" if badge.tone == "plain" else badge.tone
    lines = paragraph(f"{badge.glyph} {badge.text}".strip(), width, style, hang="  ")
    room = width - cell_width(lines[-1][0][0] + " · ")
    subject = one_line(head.subject, 2000)
    beside, *below = packed(_CLAUSE_END.split(subject), room)
    if subject and cell_width(beside) > room:
        beside, *below = packed(subject.split(" "), room)
    if cell_width(beside) > room:
        return [*lines, *paragraph(subject, width, "strong", "  ")]
    if beside:
        lines[-1].append((f" · {beside}", "strong"))
    return [*lines, *paragraph(" ".join(below), width, "strong", "  ")]


def _tile_texts(tile: Tile) -> list[str]:
    return [one_line(text) for text in (tile.name, tile.value, *tile.detail_lines)]


def _tile_rows(tiles: Sequence[Tile], width: int) -> list[tuple[Sequence[Tile], list[int]]]:
    """Return the tiles of each row, with the columns' widths: one row if they fit, or else as few as possible."""
    needed = [len(_EDGE) + max(map(cell_width, _tile_texts(tile))) + 1 for tile in tiles]
    for rows in range(1, len(tiles) + 1):
        across = ceil(len(tiles) / rows)
        widths = [max(needed[column::across]) for column in range(across)]
        if sum(widths) - 1 <= width or across == 1:
            spare = max(0, width - sum(widths)) // across
            widths = [max(size, min(size + spare, _TILE_WIDTH)) for size in widths]
            return [(tiles[first : first + across], widths) for first in range(0, len(tiles), across)]
    return []


def _tile_row(tiles: Sequence[Tile], widths: Sequence[int]) -> Iterator[StyledLine]:
    for number, texts in enumerate(zip_longest(*map(_tile_texts, tiles), fillvalue="")):
        line: StyledLine = []
        for tile, text, width in zip(tiles, texts, widths, strict=False):
            edge: Style = "dim" if tile.tone == "plain" else tile.tone
            styles: tuple[Style, ...] = ("plain", "strong" if tile.tone == "plain" else tile.tone, "dim")
            line += [
                (_EDGE, edge),
                (text if tile is tiles[-1] else padded(text, width - len(_EDGE)), styles[min(number, 2)]),
            ]
        yield line


def remark_lines(remarks: Iterable[Remark], width: int) -> list[StyledLine]:
    """Return each remark's first line, its evidence, and what to do."""
    lines: list[StyledLine] = []
    for remark in remarks:
        lines += paragraph(remark.text, width, remark.tone, f"{remark.glyph} ")
        lines += _example_lines(remark.example, width)
        lines += [line for note in remark.evidence.notes for line in paragraph(note, width, first="  ", hang="    ")]
        chart = evidence_chart_lines(remark.evidence, width - 2)
        lines += [[(f"  {text}", "bad" if is_violation else "plain")] for text, is_violation in chart]
        lines += paragraph(remark.aftermath, width, first="  ", hang="    ")
        lines += paragraph(remark.next_step, width, "dim", "  → ")
    return lines


def _example_lines(example: Table, width: int) -> list[StyledLine]:
    lines = paragraph(example.title, width, "strong", "  ", "    ")
    time_width = max((len(time) for time, _, _ in example.rows), default=0)
    for (time, mark, text), tone in zip(example.rows, example.tones, strict=True):
        lines += paragraph(text, width, tone, f"  {time:>{time_width}} {mark:1} ")
    return [*lines, *_paragraphs(example.notes, width, first="  ", hang="    ")]


def repeat_lines(page: ResultPage, width: int) -> list[StyledLine]:
    """Return the commands that repeat the failed runs, unwrapped, so that they can be copied."""
    commands: list[StyledLine] = [[(command, "plain")] for command in page.repeat_commands]
    notes = _paragraphs(page.repeat_notes, width, first="  → ", hang="    ")
    return [*paragraph(page.repeat_title, width, "title"), *commands, *notes] if commands else []


def other_violation_lines(other: OtherViolation, width: int) -> list[StyledLine]:
    commands: list[StyledLine] = [[(command, "plain")] for command in other.repeat_commands]
    return [
        *paragraph(other.title, width, "title", hang="  "),
        *remark_lines(other.remarks, width),
        *paragraph(other.repeat_title, width),
        *commands,
    ]


def evidence_chart_lines(evidence: Evidence, width: int) -> list[tuple[str, bool]]:
    """Return (text, is a violation) for each event's row of the chart, followed by the row of the time axis."""
    bars = evidence.bars
    if not bars:
        return []
    lane = max(cell_width(one_line(bar.lane)) for bar in bars)
    heads = [
        f"{'✗' if bar.violation else ' '} {padded(one_line(bar.lane), lane)}  {one_line(bar.label)}" for bar in bars
    ]
    left = min(max(map(cell_width, heads)), width - _MIN_AXIS_WIDTH - 2)
    cells = width - left - 2
    first, last = evidence.time_range
    lines = []
    for head, bar in zip(heads, bars, strict=True):
        start, end = (round((at - first) / ((last - first) or 1) * (cells - 1)) for at in (bar.start, bar.end))
        drawn = "·" * start + "━" * max(1, end - start + 1)
        is_too_long = cell_width(head) > left
        if is_too_long:
            lines += [(line, bar.violation) for line in wrapped(head, width, hang="    ")]
        lines.append((f"{padded('' if is_too_long else head, left)}  {drawn:·<{cells}}", bar.violation))
    low = evidence.time_text(first)
    high = evidence.time_text(last)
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
    if section.bars is not None:
        table = section.bars.numbers
        rows = _bar_lines(section.bars, width)
    elif table.heading:
        rows = table.styled_lines(width)
    else:
        rows = _pair_lines(table, width)
    return [
        *lead,
        *title,
        *rows,
        *(line for note in table.shown_notes for line in paragraph(note, width, "dim", hang="  ")),
    ]


def _bar_lines(picture: ChangeBars, width: int) -> list[StyledLine]:
    bars = TextBars(picture, width)
    caption = picture.caption(picture.leading_row, with_name=True)
    return [bars.heading, *bars.rows, *bars.legend, *paragraph(caption, width, hang="  ")]


def _pair_lines(table: Table, width: int) -> list[StyledLine]:
    """Return rows of a name and a value. The values are aligned and wrapped; a long name gets a line of its own."""
    longest = max(width * 3 // 5, width - 1 - max((cell_width(row[1]) for row in table.rows), default=0))
    left = max((cell_width(name) + 2 for name, _ in table.rows if 0 < cell_width(name) < longest), default=0)
    lines: list[StyledLine] = []
    for (name, value), tone in zip(table.rows, chain(table.tones, repeat("plain")), strict=False):
        if cell_width(name) >= longest:
            lines += paragraph(name, width, "dim")
            name = ""
        for number, part in enumerate(paragraph(value, width - left, tone)):  # type: ignore[arg-type]
            lines.append([(padded("" if number else name, left), "dim"), *part])
    return lines
