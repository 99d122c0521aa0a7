"""Lays pages out as short, escaped Markdown without charts, for a CI job summary such as GitHub's."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui import __version__
from confman_tui.presentation.page import Remark, ResultPage, Section, Table, Tile, Tone

MAX_BYTES = 64 * 1024 - 512
"""The size at which the rendered report is cut off."""
_MAX_TABLE_ROWS_TO_TRY = (60, 20, 8, 3)
"""Tried in turn until the report fits in `MAX_BYTES`."""
_EMOJI: dict[Tone, str] = {"good": "✅ ", "bad": "❌ ", "warn": "⚠️ ", "plain": ""}
_SAFE_CHARACTERS = frozenset(" ,.;:/%()=+'\"?±≥µ·→–…✓✔✖◀-")
"""Characters besides letters and digits that need no escaping. ``://`` is escaped to prevent links."""
_REST_IN = "--format html"


def render_markdown(pages: Sequence[ResultPage]) -> str:
    """Render the pages within `MAX_BYTES`, cutting long tables and lists."""
    text = ""
    for rows in _MAX_TABLE_ROWS_TO_TRY:
        blocks = [block for page in pages for block in _page_blocks(page, rows)]
        text = "\n\n".join(filter(None, (*blocks, f"<sub>confman-tui {escape_markdown(__version__)}</sub>"))) + "\n"
        if len(text.encode()) <= MAX_BYTES:
            return text
    cut = text.encode()[:MAX_BYTES].decode(errors="ignore").rpartition("\n")[0]
    return f"{cut}\n\nThe rest does not fit: `{_REST_IN}` has it.\n"


def _page_blocks(page: ResultPage, max_rows: int) -> list[str]:
    head, label = page.head, f" ({page.label})" if page.label else ""
    tiles = [_tile_row(tile) for tile in head.tiles]
    sections = {
        is_setup: [
            _section(one, max_rows) for one in (*page.sections, page.events) if (one.place == "setup") == is_setup
        ]
        for is_setup in (False, True)
    }
    setup = "\n\n".join(sections[True])
    return [
        f"## {escape_markdown(page.title + label)}",
        *(f"> ⚠️ {escape_markdown(text)}" for text in page.file_problems),
        " · ".join(
            filter(
                None,
                (f"**{_EMOJI[head.badge.tone]}{escape_markdown(head.badge.text)}**", escape_markdown(head.subject)),
            )
        ),
        " · ".join(escape_markdown(words) for words in (*page.about, page.id) if words),
        *map(escape_markdown, page.intro),
        "\n".join(["| | | |", "|---|--:|---|", *tiles]) if tiles else "",
        "\n".join(_remark(one, max_rows) for one in page.remarks),
        _repeat_block(page.repeat_title, page.repeat_commands),
        *sections[False],
        "\n".join(["### Caveats\n", *_items(page.caveats, max_rows)]) if page.caveats else "",
        setup and f"<details><summary>How it was measured</summary>\n\n{setup}\n\n</details>",
    ]


def _repeat_block(title: str, commands: Sequence[str]) -> str:
    """Render the commands as an indented code block, which no text within a line can end."""
    lines = "\n".join(f"    {command}" for command in commands)
    return f"### {title}\n\n{lines}" if commands else ""


def _tile_row(tile: Tile) -> str:
    value, details = escape_markdown(tile.value), escape_markdown(" ".join(tile.detail_lines))
    return f"| {tile.title} | {_EMOJI[tile.tone]}**{value}** | {details} |"


def _items(texts: Sequence[str], limit: int, indent: str = "") -> list[str]:
    table = Table("", (), (), texts).first(limit, _REST_IN)
    return [f"{indent}- {escape_markdown(text)}" for text in table.shown_notes]


def _remark(remark: Remark, max_rows: int) -> str:
    below = [*_items(remark.evidence.notes, max_rows, "  "), *_items([remark.aftermath, remark.next_step], 2, "  ")]
    return "\n".join([f"- {_EMOJI[remark.tone]}{escape_markdown(remark.text)}", *below])


def _section(section: Section, max_rows: int) -> str:
    """Render a table with its title, lead and notes. The last cell is bold in rows whose tone is good or bad."""
    table = section.table.first(max_rows, _REST_IN)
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
    title = f"### {escape_markdown(table.title)}" if table.title and (table or section.lead) else ""
    blocks = [title, *map(escape_markdown, section.lead), "\n".join(lines) * bool(rows)]
    return "\n\n".join(filter(None, (*blocks, *map(escape_markdown, table.shown_notes))))


def escape_markdown(text: str) -> str:
    """Escape text for Markdown: each character that could be markup becomes a character reference (CommonMark, 2.5)."""
    found = "".join(c if c.isalnum() or c in _SAFE_CHARACTERS else f"&#{ord(c)};" for c in text)
    found = found.replace("://", "&#58;//").replace("www.", "www&#46;")
    # these make lists and headings at the beginning of a line
    return f"&#{ord(found[0])};{found[1:]}" if found[:1] in ("-", "+", "=") else found
