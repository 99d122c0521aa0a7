"""Lays pages out as escaped Markdown without charts, for a CI job summary such as GitHub's.

Each page becomes a summary, and details that are folded away in a ``<details>`` element. Both are lists of *blocks*,
such as a paragraph or a table, which `_joined` puts an empty line between. An empty block is left out.
"""

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace

from confman_tui import __version__
from confman_tui.presentation.first_line import SEPARATOR, first_line
from confman_tui.presentation.page import (
    MAX_FIRST_LINE_WIDTH,
    NO_TABLE,
    Badge,
    OtherViolation,
    Remark,
    ResultPage,
    Section,
    Table,
    Tile,
    Tone,
)

MAX_BYTES = 64 * 1024 - 512
"""The size at which the rendered report is cut off."""
_MAX_TABLE_ROWS_TO_TRY = (60, 20, 8, 3)
"""Tried in turn until the report fits in `MAX_BYTES`."""
_EMOJI: dict[Tone, str] = {"good": "✅ ", "bad": "❌ ", "warn": "⚠️ ", "plain": ""}
_SAFE_CHARACTERS = frozenset(" ,.;:/%()=+'\"?±×≥µ·→–…✓✔✖◀-")
"""Characters besides letters and digits that need no escaping. ``://`` is escaped to prevent links."""
_PLAIN_COMMAND = re.compile(r"(`[\w ,.:/='-]+`)")
"""A command in backticks whose characters need no escaping, such as `confman-tui status`."""
_REST_IN = "--format html"
"""Where the reader finds what was cut off here."""


def render_markdown(pages: Sequence[ResultPage]) -> str:
    """Render the pages within `MAX_BYTES`, cutting long tables and lists."""
    signature = f"<sub>confman-tui {escape_markdown(__version__)}</sub>"
    for max_rows in _MAX_TABLE_ROWS_TO_TRY:
        blocks = []
        for page in pages:
            blocks += [_summary(page, max_rows), _folded_details(page, max_rows)]
        text = _joined([*blocks, signature]) + "\n"
        if len(text.encode()) <= MAX_BYTES:
            return text
    # the details of one run must not displace the warnings of another
    text = _joined(_summary(page, _MAX_TABLE_ROWS_TO_TRY[-1]) for page in pages) + "\n"
    fitting_text = text.encode()[:MAX_BYTES].decode(errors="ignore")
    whole_lines, _, _ = fitting_text.rpartition("\n")
    return f"{whole_lines}\n\nThe rest does not fit: `{_REST_IN}` has it.\n"


def render_verdict_and_table(badge: Badge, table: Table, intro: Sequence[str]) -> str:
    verdict = _verdict(badge.text, badge.tone)
    return _joined([verdict, *map(_escape_sentence, intro), _section(Section(table), len(table.rows))]) + "\n"


def _verdict(text: str, tone: Tone) -> str:
    return f"**{_EMOJI[tone]}{escape_markdown(text)}**"


def _joined(blocks: Iterable[str]) -> str:
    return "\n\n".join(filter(None, blocks))


def _is_in_summary(section: Section) -> bool:
    if section.folded_as:
        return False
    return bool(section.brief or section.in_details or (section.lead and section.is_lead_brief))


def _summary(whole: ResultPage, max_rows: int) -> str:
    """Render what is not folded: the verdict, the numbers, a line for each warning, and the main notes."""
    if whole.leads_with_one_table:
        return _summary_with_one_table(whole, max_rows)
    page = whole.folded()
    head = page.head
    fitted = first_line(head.above_tiles(), MAX_FIRST_LINE_WIDTH - 1)  # an emoji is a column wider than a glyph
    verdict = _verdict(fitted.verdict, head.badge.tone)
    title = f"{page.title} ({page.label})" if page.label else page.title

    blocks = ["## " + SEPARATOR.join(filter(None, (verdict, escape_markdown(fitted.beside))))]
    blocks.append(escape_markdown(fitted.below))
    blocks += [f"> ⚠️ {escape_markdown(text)}" for text in page.file_problems]
    blocks.append(SEPARATOR.join(escape_markdown(words) for words in (title, *page.about, page.id) if words))
    blocks += map(_escape_sentence, page.intro)

    if head.tiles:
        blocks.append(_tiles_table(head.tiles))
    blocks.append(escape_markdown(SEPARATOR.join(head.circumstances)))
    blocks += [_section(section.beside_tiles(), max_rows) for section in page.main_sections]
    blocks.append(_remarks((*page.warnings, *page.notes), max_rows))

    blocks.append(_repeat_block(page.repeat_title, page.repeat_commands))
    blocks += map(escape_markdown, page.repeat_additions.notes)
    blocks += [_other_violation(other, max_rows) for other in page.other_violations]
    blocks += [_section(section, max_rows) for section in page.further_sections if _is_in_summary(section)]
    return _joined(blocks)


def _summary_with_one_table(page: ResultPage, max_rows: int) -> str:
    """Render the whole verdict, the intro, the rows of the first section, and the warnings."""
    badge = page.head.badge
    blocks = [f"## {_verdict(badge.text, badge.tone)}", *map(_escape_sentence, page.intro)]
    blocks += [_section(Section(replace(first.table, notes=())), max_rows) for first in page.sections[:1]]
    return _joined([*blocks, _remarks(page.warnings, max_rows)])


def _details_below_one_table(page: ResultPage, max_rows: int) -> str:
    blocks = [SEPARATOR.join(escape_markdown(words) for words in (page.title, *page.about) if words)]
    blocks += [_compact_section(section, max_rows) for section in page.sections[1:]]
    return _folded(blocks)


def _compact_section(section: Section, max_rows: int) -> str:
    """Render the table, and below it one list with the lead and the notes."""
    table = section.table
    items = _items([*section.lead, *table.notes], max_rows)
    if not (items or table.rows):
        return ""
    rows = replace(table, title="", notes=())
    title = f"### {escape_markdown(table.title)}" if table.title else ""
    return _joined([title, _section(Section(rows), max_rows), "\n".join(items)])


def _folded(blocks: Iterable[str]) -> str:
    details = _joined(blocks)
    return f"<details><summary>Details</summary>\n\n{details}\n\n</details>" if details else ""


def _folded_details(page: ResultPage, max_rows: int) -> str:
    """Render what the summary has left out: the proofs of its remarks, the other remarks, and the other tables."""
    if page.leads_with_one_table:
        return _details_below_one_table(page, max_rows)
    with_proof = [remark for remark in (*page.warnings, *page.main_notes) if remark.has_folded_proof]
    main_left_out = [section for section in page.main_sections if section.folded_as or section.below_tiles is NO_TABLE]
    further = [section for section in page.further_sections if not _is_in_summary(section)]

    blocks = [_remarks((*with_proof, *page.lesser_notes, *page.passed_checks), max_rows)]
    blocks += [_section(section, max_rows) for section in (page.events, *main_left_out, *further)]
    if page.caveats:
        blocks.append("\n".join(["### Caveats\n", *_items(page.caveats, max_rows)]))
    return _folded(blocks)


def _repeat_block(title: str, commands: Sequence[str]) -> str:
    """Render the commands as an indented code block, which no text within a line can end."""
    lines = "\n".join(f"    {command}" for command in commands)
    return f"### {title}\n\n{lines}" if commands else ""


def _other_violation(other: OtherViolation, max_rows: int) -> str:
    blocks = [
        f"### {escape_markdown(other.title)}",
        _remarks(other.remarks, max_rows),
        escape_markdown(other.repeat_title),
    ]
    blocks += [f"    {command}" for command in other.repeat_commands]
    return _joined(blocks)


def _tiles_table(tiles: Sequence[Tile]) -> str:
    """Render a table without a heading, with each tile's title, value and details in a row."""
    lines = ["| | | |", "|---|--:|---|"]
    for tile in tiles:
        value = escape_markdown(tile.value)
        details = escape_markdown(" ".join(tile.detail_lines))
        lines.append(f"| {tile.title} | {_EMOJI[tile.tone]}**{value}** | {details} |")
    return "\n".join(lines)


def _items(texts: Sequence[str], limit: int, indent: str = "") -> list[str]:
    """Return a list item for each of the first texts. They are passed through a table's notes, so that they are cut
    off by the same rule and with the same words."""
    table = Table("", (), (), texts).first(limit, _REST_IN)
    return [f"{indent}- {_escape_sentence(text)}" for text in table.shown_notes]


def _remarks(remarks: Iterable[Remark], max_rows: int) -> str:
    """Render a list with an item for each remark and its advice, and below that its proof."""
    lines = []
    for remark in remarks:
        advice = f" → {_escape_sentence(remark.next_step)}" if remark.next_step else ""
        lines.append(f"- {_EMOJI[remark.tone]}{escape_markdown(remark.text)}{advice}")
        lines += _items([remark.aftermath], 1, "  ")
        lines += _example(remark.example)
        lines += _items(remark.evidence.notes, max_rows, "  ")
    return "\n".join(lines)


def _example(example: Table) -> list[str]:
    if not example:
        return []
    items = []
    for time, mark, text in example.rows:
        items.append(" ".join(word for word in (f"{time}:", mark, text) if word))
    items += example.notes
    lines = [f"  - {escape_markdown(example.title)}"]
    lines += [f"    - {escape_markdown(item)}" for item in items]
    return lines


def _section(section: Section, max_rows: int) -> str:
    table = section.table.first(max_rows, _REST_IN)
    blocks = []
    if table.title and (table or section.lead):
        blocks.append(f"### {escape_markdown(table.title)}")
    blocks += map(escape_markdown, section.lead)
    if table.rows:
        blocks.append(_grid(table))
    blocks += map(_escape_sentence, table.shown_notes)
    return _joined(blocks)


def _grid(table: Table) -> str:
    """Render the heading and the rows. The last cell is bold in rows whose tone is good or bad."""
    heading = table.heading or ("", "")
    rows = [list(map(_escape_within_line, row)) for row in table.rows]
    for row, tone in zip(rows, table.tones, strict=False):
        if tone in ("good", "bad"):
            row[-1] = f"**{row[-1]}**"
    # the first columns hold text, and the others numbers, which are aligned to the right
    alignments = ["---" if column < table.texts else "--:" for column in range(len(heading))]

    lines = [f"| {' | '.join(map(escape_markdown, heading))} |", f"|{'|'.join(alignments)}|"]
    lines += [f"| {' | '.join(row)} |" for row in rows]
    return "\n".join(lines)


def _escape_sentence(text: str) -> str:
    """Escape a text, except for its plain commands in backticks, which become code."""
    parts = _PLAIN_COMMAND.split(text)  # text, command, text, and so on
    parts[::2] = map(escape_markdown, parts[::2])
    return "".join(parts)


def escape_markdown(text: str) -> str:
    """Escape text for Markdown: each character that could be markup becomes a character reference (CommonMark, 2.5)."""
    escaped = _escape_within_line(text)
    if escaped.startswith(("-", "+", "=")):  # these make lists and headings at the beginning of a line
        return f"&#{ord(escaped[0])};{escaped[1:]}"
    return escaped


def _escape_within_line(text: str) -> str:
    escaped = "".join(char if char.isalnum() or char in _SAFE_CHARACTERS else f"&#{ord(char)};" for char in text)
    return escaped.replace("://", "&#58;//").replace("www.", "www&#46;")
