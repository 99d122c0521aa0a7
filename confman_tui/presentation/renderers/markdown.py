"""Lays pages out as escaped Markdown without charts, for a CI job summary such as GitHub's. Details are folded."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from confman_tui import __version__
from confman_tui.presentation.page import Badge, OtherViolation, Remark, ResultPage, Section, Table, Tile, Tone

MAX_BYTES = 64 * 1024 - 512
"""The size at which the rendered report is cut off."""
_MAX_TABLE_ROWS_TO_TRY = (60, 20, 8, 3)
"""Tried in turn until the report fits in `MAX_BYTES`."""
_EMOJI: dict[Tone, str] = {"good": "✅ ", "bad": "❌ ", "warn": "⚠️ ", "plain": ""}
_SAFE_CHARACTERS = frozenset(" ,.;:/%()=+'\"?±×≥µ·→–…✓✔✖◀-")
"""Characters besides letters and digits that need no escaping. ``://`` is escaped to prevent links."""
_PLAIN_COMMAND = re.compile(r"(`[\w ,.:/='-]+`)")
_REST_IN = "--format html"


def render_markdown(pages: Sequence[ResultPage]) -> str:
    """Render the pages within `MAX_BYTES`, cutting long tables and lists."""
    for rows in _MAX_TABLE_ROWS_TO_TRY:
        blocks = [block for page in pages for block in (*_summary_blocks(page, rows), _folded_details(page, rows))]
        text = _joined([*blocks, f"<sub>confman-tui {escape_markdown(__version__)}</sub>"]) + "\n"
        if len(text.encode()) <= MAX_BYTES:
            return text
    # the details of one run must not displace the warnings of another
    text = _joined(block for page in pages for block in _summary_blocks(page, _MAX_TABLE_ROWS_TO_TRY[-1])) + "\n"
    cut = text.encode()[:MAX_BYTES].decode(errors="ignore").rpartition("\n")[0]
    return f"{cut}\n\nThe rest does not fit: `{_REST_IN}` has it.\n"


def render_verdict_and_table(badge: Badge, table: Table) -> str:
    return _joined([_verdict(badge), _section(Section(table), len(table.rows))]) + "\n"


def _verdict(badge: Badge) -> str:
    return f"**{_EMOJI[badge.tone]}{escape_markdown(badge.text)}**"


def _joined(blocks: Iterable[str]) -> str:
    return "\n\n".join(filter(None, blocks))


def _is_in_summary(section: Section) -> bool:
    """Return whether the whole section is unfolded. Of one that repeats the tiles, only the rest is."""
    if section.in_details:
        return bool(section.below_tiles)
    return bool(section.brief or (section.lead and section.is_lead_brief)) and section.below_tiles is None


def _summary_blocks(page: ResultPage, max_rows: int) -> list[str]:
    """Return what is not folded: the verdict, the tiles, all warnings and notes, and the tables of a brief page."""
    head = page.head
    title = f"{page.title} ({page.label})" if page.label else page.title
    tiles = [_tile_row(tile, head.hint_of(tile)) for tile in head.tiles]
    folded = [section for section in page.sections if not _is_in_summary(section)]
    return [
        "## " + " · ".join(filter(None, (_verdict(head.badge), escape_markdown(head.subject)))),
        *(f"> ⚠️ {escape_markdown(text)}" for text in page.file_problems),
        " · ".join(escape_markdown(words) for words in (title, *page.about, page.id) if words),
        *map(escape_markdown, page.intro),
        "\n".join(["| | | |", "|---|--:|---|", *tiles]) if tiles else "",
        "\n".join(_remark(remark, max_rows) for remark in (*page.warnings, *page.notes)),
        _repeat_block(page.repeat_title, page.repeat_commands),
        *map(escape_markdown, page.repeat_notes),
        *(_other_violation(other, max_rows) for other in page.other_violations),
        *(_section(Section(section.below_tiles), max_rows) for section in folded if section.below_tiles),
        *(_section(section, max_rows) for section in page.sections if _is_in_summary(section)),
    ]


def _folded_details(page: ResultPage, max_rows: int) -> str:
    sections = [page.events, *(section for section in page.sections if not _is_in_summary(section))]
    details = _joined(
        [
            "\n".join(_remark(check, max_rows) for check in page.passed_checks),
            *(_section(section, max_rows) for section in sections),
            "\n".join(["### Caveats\n", *_items(page.caveats, max_rows)]) if page.caveats else "",
        ]
    )
    return details and f"<details><summary>Details</summary>\n\n{details}\n\n</details>"


def _repeat_block(title: str, commands: Sequence[str]) -> str:
    """Render the commands as an indented code block, which no text within a line can end."""
    lines = "\n".join(f"    {command}" for command in commands)
    return f"### {title}\n\n{lines}" if commands else ""


def _other_violation(other: OtherViolation, max_rows: int) -> str:
    return _joined(
        [
            f"### {escape_markdown(other.title)}",
            "\n".join(_remark(remark, max_rows) for remark in other.remarks),
            escape_markdown(other.repeat_title),
            *(f"    {command}" for command in other.repeat_commands),
        ]
    )


def _tile_row(tile: Tile, hint: str) -> str:
    value = escape_markdown(tile.value)
    details = _escape_sentence("; ".join(filter(None, (" ".join(tile.detail_lines), hint))))
    return f"| {tile.title} | {_EMOJI[tile.tone]}**{value}** | {details} |"


def _items(texts: Sequence[str], limit: int, indent: str = "") -> list[str]:
    table = Table("", (), (), texts).first(limit, _REST_IN)
    return [f"{indent}- {_escape_sentence(text)}" for text in table.shown_notes]


def _remark(remark: Remark, max_rows: int) -> str:
    below = [*_items(remark.evidence.notes, max_rows, "  "), *_items([remark.aftermath, remark.next_step], 2, "  ")]
    return "\n".join([f"- {_EMOJI[remark.tone]}{escape_markdown(remark.text)}", *_example(remark.example), *below])


def _example(example: Table) -> list[str]:
    if not example:
        return []
    steps = (" ".join(filter(None, (f"{time}:", mark, text))) for time, mark, text in example.rows)
    return [
        f"  - {escape_markdown(example.title)}",
        *(f"    - {escape_markdown(text)}" for text in (*steps, *example.notes)),
    ]


def _section(section: Section, max_rows: int) -> str:
    """Render a table with its title, lead and notes. The last cell is bold in rows whose tone is good or bad."""
    table = section.table.first(max_rows, _REST_IN)
    heading = table.heading or ("", "")
    rows = [list(map(_escape_within_line, row)) for row in table.rows]
    for row, tone in zip(rows, table.tones, strict=False):
        row[-1] = f"**{row[-1]}**" if tone in ("good", "bad") else row[-1]
    sides = "|".join("---" if place < table.texts else "--:" for place in range(len(heading)))
    lines = [
        f"| {' | '.join(map(escape_markdown, heading))} |",
        f"|{sides}|",
        *(f"| {' | '.join(row)} |" for row in rows),
    ]
    title = f"### {escape_markdown(table.title)}" if table.title and (table or section.lead) else ""
    grid = "\n".join(lines) if rows else ""
    return _joined([title, *map(escape_markdown, section.lead), grid, *map(_escape_sentence, table.shown_notes)])


def _escape_sentence(text: str) -> str:
    """Escape a text, except for its plain commands in backticks, which become code."""
    parts = _PLAIN_COMMAND.split(text)
    parts[::2] = map(escape_markdown, parts[::2])
    return "".join(parts)


def escape_markdown(text: str) -> str:
    """Escape text for Markdown: each character that could be markup becomes a character reference (CommonMark, 2.5)."""
    found = _escape_within_line(text)
    # these make lists and headings at the beginning of a line
    return f"&#{ord(found[0])};{found[1:]}" if found[:1] in ("-", "+", "=") else found


def _escape_within_line(text: str) -> str:
    found = "".join(c if c.isalnum() or c in _SAFE_CHARACTERS else f"&#{ord(c)};" for c in text)
    return found.replace("://", "&#58;//").replace("www.", "www&#46;")
