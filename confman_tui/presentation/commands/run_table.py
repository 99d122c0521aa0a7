"""Lays out a list of runs in the width at hand. What does not fit a run's row goes on a line below it."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from dataclasses import dataclass
from shutil import get_terminal_size

from confman_tui.presentation.tables.terminal import PLAIN, Tone, terminal_of

_VERDICT = "verdict"
_PHRASE_BY_COLUMN = {
    "system": "{}",
    "at": "at {}",
    "req/s": "{} req/s",
    "p99 ms": "p99 {} ms",
    _VERDICT: "{}",
    "label": "label {}",
    "downtime": "downtime {}",
    "failed": "failed requests: {}",
    "lost": "lost writes: {}",
    "elections": "elections: {}",
    "cluster": "{}",
}
"""The columns in the order in which they get room, and how a cell is written below its row if there is none."""
_MAX_ID_COLUMNS = 44
"""A longer ID gets a line of its own, because a cut one can't be copied."""


@dataclass(frozen=True, slots=True)
class RunCells:
    id: str
    texts: dict[str, str]
    numbers: dict[str, str]
    """The left-aligned and the right-aligned cells, by column title."""
    unremarkable: frozenset[str]
    """The titles of the numbers that are zero or unknown, and need no mention below the row."""
    verdict: str
    tone: Tone


def run_table_lines(id_title: str, rows: Sequence[RunCells]) -> list[str]:
    """Fit the terminal, or in a pipe ``COLUMNS`` or else 80."""
    width, paint = max(40, get_terminal_size().columns), (terminal_of(sys.stdout) or PLAIN).paint
    cells = [
        {id_title: row.id * (len(row.id) <= _MAX_ID_COLUMNS), **row.texts, **row.numbers, _VERDICT: row.verdict}
        for row in rows
    ]
    widths = _fitting_columns(cells, id_title, width)

    def aligned(own: dict[str, str]) -> str:
        texts = (f"{own[one]:{'>' if one in rows[0].numbers else '<'}{size}}" for one, size in widths.items())
        return "  ".join(texts).rstrip()

    lines = [paint(aligned({title: title for title in widths}), "dim")]
    for row, own in zip(rows, cells, strict=True):
        lines += [row.id] * (not own[id_title])
        lines.append(aligned({**own, _VERDICT: paint(row.verdict, row.tone)}))
        below = [title for title in (_VERDICT, *own) if own[title] and title not in {*widths, *row.unremarkable}]
        phrases = [_PHRASE_BY_COLUMN[title].format(own[title]) for title in dict.fromkeys(below)]
        for line in _packed(phrases, width - 2):
            lines.append("  " + " · ".join(paint(one, row.tone if one == row.verdict else "dim") for one in line))
    return lines


def _fitting_columns(cells: Sequence[dict[str, str]], id_title: str, width: int) -> dict[str, int]:
    """Return the width of each column that has a value and room, in the order of the cells."""
    sizes = {title: max(len(title), *(len(one[title]) for one in cells)) for title in cells[0]}
    kept, room = {id_title}, width - sizes[id_title]
    for title in _PHRASE_BY_COLUMN:
        if any(one.get(title) for one in cells) and sizes[title] + 2 <= room:
            kept.add(title)
            room -= sizes[title] + 2
    return {title: size for title, size in sizes.items() if title in kept}


def _packed(phrases: Sequence[str], width: int) -> list[list[str]]:
    """Break the phrases into lines, never inside one."""
    lines: list[list[str]] = []
    for phrase in phrases:
        if not lines or len(" · ".join((*lines[-1], phrase))) > width:
            lines.append([])
        lines[-1].append(phrase)
    return lines
