"""Lays an `Overview` out as styled lines of a given width."""

from __future__ import annotations

from collections.abc import Sequence
from math import ceil
from textwrap import wrap

from confman_tui.presentation.headline import TONE_BY_STATE, verdict_glyph
from confman_tui.presentation.overview.building import Overview
from confman_tui.presentation.overview.tiles import SummaryTile
from confman_tui.presentation.tables.terminal import Style, StyledLine
from confman_tui.results.formatting import one_line
from confman_tui.results.verdict import label_of

_EDGE = "┃ "
_TILE_WIDTH = 17
"""The width of a tile, with its edge and the gap after it, if there is room."""
_MAX_TILE_TEXT = 36


def overview_lines(overview: Overview, width: int) -> list[StyledLine]:
    """Return the verdict, the tiles and the warnings, with an empty line between them."""
    warnings: list[StyledLine] = []
    for line in overview.warnings:
        parts = wrap(line.text, width - 2, break_on_hyphens=False)
        warnings += [[(f"{' ' if number else line.glyph} {part}", line.tone)] for number, part in enumerate(parts)]
    blocks = [_verdict_lines(overview, width), *_tile_rows(overview.tiles, width), warnings]
    return [line for block in blocks if block for line in ([], *block)][1:]


def _verdict_lines(overview: Overview, width: int) -> list[StyledLine]:
    verdict = overview.verdict
    head = f"{verdict_glyph(verdict)} {label_of(verdict.state.value)}"
    parts = wrap(one_line(overview.subject, 600), max(10, width - len(head) - 3), break_on_hyphens=False)
    first: StyledLine = [(head, TONE_BY_STATE[verdict.state]), *((f" · {part}", "strong") for part in parts[:1])]
    others: list[StyledLine] = [[(" " * (len(head) + 3) + part, "strong")] for part in parts[1:]]
    return [first, *others]


def _tile_texts(tile: SummaryTile) -> list[str]:
    texts = (tile.short_name, f"{tile.value} {tile.unit}".strip(), tile.short_about)
    return [one_line(text, _MAX_TILE_TEXT) for text in texts]


def _tile_rows(tiles: Sequence[SummaryTile], width: int) -> list[list[StyledLine]]:
    """Put the tiles in one row if they fit, or else in as few rows with aligned columns as possible."""
    needed = [len(_EDGE) + max(map(len, _tile_texts(tile))) + 1 for tile in tiles]
    for rows in range(1, len(tiles) + 1):
        across = ceil(len(tiles) / rows)
        widths = [max(needed[column::across]) for column in range(across)]
        if sum(widths) - 1 <= width or across == 1:
            spare = max(0, width - sum(widths)) // across
            widths = [max(one, min(one + spare, _TILE_WIDTH)) for one in widths]
            return [_tile_row(tiles[first : first + across], widths) for first in range(0, len(tiles), across)]
    return []


def _tile_row(tiles: Sequence[SummaryTile], widths: Sequence[int]) -> list[StyledLine]:
    lines: list[StyledLine] = [[], [], []]
    for tile, width in zip(tiles, widths, strict=False):
        edge: Style = "dim" if tile.tone == "plain" else tile.tone
        styles: tuple[Style, ...] = ("plain", "strong" if tile.tone == "plain" else tile.tone, "dim")
        for line, text, style in zip(lines, _tile_texts(tile), styles, strict=True):
            line += [(_EDGE, edge), (text if tile is tiles[-1] else text.ljust(width - len(_EDGE)), style)]
    return lines
