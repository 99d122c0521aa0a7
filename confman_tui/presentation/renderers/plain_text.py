"""Lays a page out as text: for a terminal or a pipe with its table, and for the TUI's dialogs also with tiles.

Everything here returns `StyledLine`s: lists of (text, style). A *tile* is one main number with its name and details,
drawn in a column behind an edge. Where there are no tiles, the same numbers are in the table, or in a line of *facts*.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, repeat, zip_longest
from math import ceil

from confman_tui.presentation.first_line import SEPARATOR, first_line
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
    Tone,
    one_line,
)
from confman_tui.presentation.renderers.text_bars import TextBars
from confman_tui.presentation.renderers.text_rounds import round_lines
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
_ADVICE_MARK = "→ "
_MIN_AXIS_WIDTH = 20


def render_text(pages: Iterable[ResultPage], terminal: Terminal | None = None) -> str:
    """Render the pages for a terminal or, with None, for a pipe."""
    output = terminal or PLAIN
    width = min(output.width, MAX_TABLE_WIDTH)
    blocks: list[list[StyledLine]] = []
    for page in pages:
        blocks += _page_blocks(page, width, is_piped=terminal is None)
    return "\n\n".join(output.render(block) for block in blocks if block)


def _page_blocks(page: ResultPage, width: int, *, is_piped: bool) -> list[list[StyledLine]]:
    """Return the page's groups of lines, which have an empty line between them."""
    verdict = _piped_verdict_lines(page.head, width) if is_piped else verdict_lines(page.head, width)
    numbers = number_groups(page.head, page.main_sections, width)
    remarks = [*remark_lines((*page.warnings, *page.notes), width), *_notes_on_bars(page, width)]
    remarks += [*paragraph(page.folded_hint, width, "dim", "  "), *remark_lines(page.passed_checks, width)]

    details = [repeat_lines(page, width)]
    details += [
        other_violation_lines(other, width, page.repeat_additions.own_commands) for other in page.other_violations
    ]
    details += [section_lines(section, width) for section in page.further_sections if section.place != "setup"]
    details.append(section_lines(page.events, width))

    ending = _paragraphs(page.caveats, width, "dim", hang="  ")
    # a phrase of the footer is never wrapped, so that its path or command can be copied
    ending += [[(line, "dim")] for line in packed(page.footer, width, SEPARATOR)]

    problems = _paragraphs(page.file_problems, width, "warn", "▲ ")
    beginning = [*verdict, *problems, *_paragraphs(page.intro, width, hang="    ")]
    if not any(details):
        return [beginning, *numbers, [*remarks, *ending]]
    return [beginning, *numbers, remarks, *details, ending]


def number_groups(head: Headline, sections: Sequence[Section], width: int) -> list[list[StyledLine]]:
    """Return the lines of each section. The facts follow the first one or, if each scenario has such a table, the last
    of those, since they are of all scenarios."""
    if not sections:
        return [fact_lines(head, width)]
    groups = [_main_section_lines(section, width) for section in sections]
    tables_like_first = sum(section.table.heading == sections[0].table.heading for section in sections)
    groups[tables_like_first - 1] += fact_lines(head, width)
    return groups


def _main_section_lines(section: Section, width: int) -> list[StyledLine]:
    if section.bars is None:
        return section_lines(section, width)
    return _bar_lines(section.bars, width)


def _notes_on_bars(page: ResultPage, width: int) -> list[StyledLine]:
    lines: list[StyledLine] = []
    for section in page.sections:
        if section.bars is not None:
            lines += _paragraphs(section.bars.numbers.notes, width, "dim", hang="  ")
    return lines


def paragraph(text: str, width: int, style: Style = "plain", first: str = "", hang: str = "") -> list[StyledLine]:
    """Wrap untrusted text. It starts with ``first``, and further lines with as many spaces, or with ``hang``."""
    return [[(line, style)] for line in wrapped(one_line(text, 2000), width, first, hang or " " * len(first))]


def _paragraphs(
    texts: Iterable[str], width: int, style: Style = "plain", first: str = "", hang: str = ""
) -> list[StyledLine]:
    lines: list[StyledLine] = []
    for text in texts:
        lines += paragraph(text, width, style, first, hang)
    return lines


def head_lines(head: Headline, width: int) -> list[StyledLine]:
    """Return the verdict with the answer, and the tiles below it."""
    return [*verdict_lines(head.above_tiles(), width), *tile_lines(head, width)]


def verdict_lines(head: Headline, width: int) -> list[StyledLine]:
    badge = head.badge
    fitted = first_line(head, width)
    line: StyledLine = [(f"{badge.glyph} {fitted.verdict}".strip(), _emphasis_of(badge.tone))]
    if fitted.beside:
        line.append((SEPARATOR + fitted.beside, "strong"))
    return [line, *paragraph(fitted.below, width, "strong", "  ")]


def _piped_verdict_lines(head: Headline, width: int) -> list[StyledLine]:
    """Return the verdict without a glyph, since scripts read the first word."""
    fitted = first_line(head, width)
    separator = "; " if ":" in head.badge.state else ": "
    text = separator.join(filter(None, (fitted.verdict, fitted.beside)))
    return [[(text, "plain")], *paragraph(fitted.below, width, first="    ")]


def _emphasis_of(tone: Tone) -> Style:
    return "strong" if tone == "plain" else tone


def fact_lines(head: Headline, width: int) -> list[StyledLine]:
    """Return the facts side by side, each in its tone."""
    lines: list[StyledLine] = []
    room = 0
    for untrusted, tone in head.facts:
        text = one_line(untrusted, 2000)
        if cell_width(SEPARATOR + text) <= room:
            lines[-1] += [(SEPARATOR, "dim"), (text, tone)]
        else:
            lines += paragraph(text, width, tone, hang="  ")
        room = width - sum(cell_width(part) for part, _ in lines[-1])
    return lines


def tile_lines(head: Headline, width: int) -> list[StyledLine]:
    """Return the rows of tiles, each after an empty line, and their circumstances."""
    lines: list[StyledLine] = []
    for tiles, widths in _tile_rows(head.tiles, width):
        lines += [[], *_tile_row(tiles, widths)]
    return lines + paragraph(SEPARATOR.join(head.circumstances), width)


def _tile_texts(tile: Tile) -> list[str]:
    return [one_line(text) for text in (tile.name, tile.value, *tile.detail_lines)]


def _tile_rows(tiles: Sequence[Tile], width: int) -> list[tuple[Sequence[Tile], list[int]]]:
    """Return the tiles of each row, with the columns' widths: one row if they fit, or else as few as possible."""
    tile_widths = [_width_of_tile(tile) for tile in tiles]
    for row_count in range(1, len(tiles) + 1):
        per_row = ceil(len(tiles) / row_count)
        column_widths = [max(tile_widths[column::per_row]) for column in range(per_row)]
        fits = sum(column_widths) - 1 <= width  # the last tile needs no gap after it
        if fits or per_row == 1:
            # Narrow columns grow into the spare room, up to the usual width.
            spare_per_column = max(0, width - sum(column_widths)) // per_row
            column_widths = [max(needed, min(needed + spare_per_column, _TILE_WIDTH)) for needed in column_widths]
            return [(tiles[first : first + per_row], column_widths) for first in range(0, len(tiles), per_row)]
    return []


def _width_of_tile(tile: Tile) -> int:
    """Return the width that a tile needs, with its edge and the gap after it."""
    return len(_EDGE) + max(cell_width(text) for text in _tile_texts(tile)) + 1


def _tile_row(tiles: Sequence[Tile], widths: Sequence[int]) -> Iterator[StyledLine]:
    """Yield the line of the names, that of the values, and those of the details."""
    texts_by_tile = [_tile_texts(tile) for tile in tiles]
    for line_number, texts in enumerate(zip_longest(*texts_by_tile, fillvalue="")):
        line: StyledLine = []
        for tile, text, width in zip(tiles, texts, widths, strict=False):
            styles_by_line: dict[int, Style] = {0: "plain", 1: _emphasis_of(tile.tone)}
            cell = text if tile is tiles[-1] else padded(text, width - len(_EDGE))
            line.append((_EDGE, "dim" if tile.tone == "plain" else tile.tone))
            line.append((cell, styles_by_line.get(line_number, "dim")))
        yield line


def remark_lines(remarks: Iterable[Remark], width: int) -> list[StyledLine]:
    """Return each remark with its advice, followed by its proof."""
    lines: list[StyledLine] = []
    for remark in remarks:
        lines += _statement_lines(remark, width)
        lines += _example_lines(remark.example, width)
        lines += _paragraphs(remark.evidence.notes, width, first="  ", hang="    ")
        for text, is_violation in evidence_chart_lines(remark.evidence, width - 2):
            lines.append([(f"  {text}", "bad" if is_violation else "plain")])
    return lines


def _statement_lines(remark: Remark, width: int) -> list[StyledLine]:
    """Return what was found and what followed from it. The advice stands beside a single line if there is room."""
    lines = paragraph(remark.text, width, remark.tone, f"{remark.glyph} ")
    lines += paragraph(remark.aftermath, width, first="    ", hang="    ")
    if not remark.next_step:
        return lines
    advice = f" {_ADVICE_MARK}{one_line(remark.next_step, 2000)}"
    if lines and not remark.consequences:
        last_text, _style = lines[-1][0]
        if cell_width(last_text + advice) <= width:
            lines[-1].append((advice, "dim"))
            return lines
    return [*lines, *paragraph(remark.next_step, width, "dim", f"  {_ADVICE_MARK}")]


def _example_lines(example: Table, width: int) -> list[StyledLine]:
    lines = paragraph(example.title, width, "strong", "  ", "    ")
    time_width = max((len(time) for time, _, _ in example.rows), default=0)
    for (time, mark, text), tone in zip(example.rows, example.tones, strict=True):
        lines += paragraph(text, width, tone, f"  {time:>{time_width}} {mark:1} ")
    return [*lines, *_paragraphs(example.notes, width, first="  ", hang="    ")]


def repeat_lines(page: ResultPage, width: int) -> list[StyledLine]:
    """Return the commands that repeat the failed runs, unwrapped, so that they can be copied."""
    if not page.repeat_commands:
        return []
    lines = paragraph(page.repeat_title, width, "title")
    additions = page.repeat_additions
    lines += [[(command + additions.own_commands, "plain")] for command in page.repeat_commands]
    lines += _paragraphs(additions.notes_beside_own_commands, width, first="  → ", hang="    ")
    return lines


def other_violation_lines(other: OtherViolation, width: int, own_commands: str = "") -> list[StyledLine]:
    commands: list[StyledLine] = [[(command + own_commands, "plain")] for command in other.repeat_commands]
    return [
        *paragraph(other.title, width, "title", hang="  "),
        *remark_lines(other.remarks, width),
        *paragraph(other.repeat_title, width),
        *commands,
    ]


def evidence_chart_lines(evidence: Evidence, width: int) -> list[tuple[str, bool]]:
    """Return (text, is a violation) for each event's row of the chart, followed by the row of the time axis."""
    if not evidence.bars:
        return []
    lane_width = max(cell_width(one_line(bar.lane)) for bar in evidence.bars)
    labels = []
    for bar in evidence.bars:
        mark = "✗" if bar.violation else " "
        labels.append(f"{mark} {padded(one_line(bar.lane), lane_width)}  {one_line(bar.label)}")
    label_width = min(max(map(cell_width, labels)), width - _MIN_AXIS_WIDTH - 2)
    axis_width = width - label_width - 2
    first, last = evidence.time_range

    def column_of(at: float) -> int:
        return round((at - first) / ((last - first) or 1) * (axis_width - 1))

    lines = []
    for label, bar in zip(labels, evidence.bars, strict=True):
        start = column_of(bar.start)
        drawn = "·" * start + "━" * max(1, column_of(bar.end) - start + 1)
        if cell_width(label) > label_width:  # it gets lines of its own, above its bar
            lines += [(line, bar.violation) for line in wrapped(label, width, hang="    ")]
            label = ""
        lines.append((f"{padded(label, label_width)}  {drawn:·<{axis_width}}", bar.violation))
    first_text = evidence.time_text(first)
    last_text = evidence.time_text(last).rjust(axis_width - len(first_text) - 1)
    lines.append((f"{'':<{label_width}}  {first_text} {last_text}", False))
    return lines


def section_lines(section: Section, width: int) -> list[StyledLine]:
    """Return the section's table, below its lead, whose first sentence stands in for the table's title."""
    table = section.table
    lines = _paragraphs(section.lead[:1], width, "strong", hang="    ")
    lines += _paragraphs(section.lead[1:], width, "dim", hang="    ")
    if table and table.title and not lines:
        lines.append([(table.title, "title")])

    if section.bars is not None:
        table = section.bars.numbers
        lines += _bar_lines(section.bars, width)
    elif section.round_bars is not None:
        lines += round_lines(table, section.round_bars, width)
    elif table.heading:
        lines += table.styled_lines(width)
    else:
        lines += _pair_lines(table, width)
    return lines + _paragraphs(table.shown_notes, width, "dim", hang="  ")


def _bar_lines(picture: ChangeBars, width: int) -> list[StyledLine]:
    bars = TextBars(picture, width)
    return [bars.heading, *bars.rows, *bars.legend]


def _pair_lines(table: Table, width: int) -> list[StyledLine]:
    """Return rows of a name and a value. The values are aligned and wrapped; a long name gets a line of its own."""
    widest_value = max((cell_width(value) for _, value in table.rows), default=0)
    name_limit = max(width * 3 // 5, width - 1 - widest_value)
    name_widths = [cell_width(name) for name, _ in table.rows]
    indent = max((size + 2 for size in name_widths if 0 < size < name_limit), default=0)

    tones: Iterable[Tone] = chain(table.tones, repeat("plain"))
    lines: list[StyledLine] = []
    for (name, value), tone in zip(table.rows, tones, strict=False):
        if cell_width(name) >= name_limit:
            lines += paragraph(name, width, "dim")
            name = ""
        for value_line in paragraph(value, width - indent, tone):
            lines.append([(padded(name, indent), "dim"), *value_line])
            name = ""  # only the first line has it
    return lines
