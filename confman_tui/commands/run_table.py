"""Lays out a list of runs in the width at hand."""

import sys
from collections.abc import Sequence
from dataclasses import dataclass, replace
from shutil import get_terminal_size

from confman_tui.presentation.tables.table import Table
from confman_tui.presentation.tables.terminal import PLAIN, Tone, terminal_of

_VERDICT = "verdict"
_OPTIONAL_COLUMNS = ("cluster", "elections", "lost", "failed", "downtime", "p99 ms", "system")
"""The least important first. A column with nothing remarkable in it goes before these."""


@dataclass(frozen=True, slots=True)
class RunCells:
    id: str
    texts: dict[str, str]
    numbers: dict[str, str]
    """The left-aligned and the right-aligned cells, by column title."""
    unremarkable: frozenset[str]
    """The titles of the numbers that are zero or unknown."""
    verdict: str
    tone: Tone
    short_verdict: str = ""
    """The verdict without its reason and its number of steps."""


def run_table_lines(id_title: str, rows: Sequence[RunCells]) -> list[str]:
    """Fit the terminal or ``COLUMNS``; a pipe gets all columns. The verdicts lose their reasons before the label or the
    throughput is dropped."""
    width = max(40, get_terminal_size(fallback=(sys.maxsize, 0)).columns)
    lines = _table(id_title, rows, _OPTIONAL_COLUMNS).styled_lines(width)
    has_overflowed = len(lines) > 1 + len(rows)  # a cell that does not fit gets a line of its own
    if has_overflowed:
        short_rows = [replace(row, verdict=row.short_verdict or row.verdict) for row in rows]
        lines = _table(id_title, short_rows, (*_OPTIONAL_COLUMNS, "commit", "p50 ms", "req/s", "label")).styled_lines(
            width
        )
    return (terminal_of(sys.stdout) or PLAIN).render(lines).splitlines()


def _table(id_title: str, rows: Sequence[RunCells], optional: Sequence[str]) -> Table:
    """Tabulate the runs, without the columns that are empty for all of them."""
    text_titles = [title for title in rows[0].texts if any(row.texts[title] for row in rows)]
    number_titles = [title for title in rows[0].numbers if any(row.numbers[title] for row in rows)]
    unremarkable = [title for title in number_titles if all(title in row.unremarkable for row in rows)]
    cells = []
    for row in rows:
        texts = [row.texts[title] for title in text_titles]
        numbers = [row.numbers[title] for title in number_titles]
        cells.append((row.id, *texts, *numbers, row.verdict))
    return Table(
        "",
        (id_title, *text_titles, *number_titles, _VERDICT),
        cells,
        texts=1 + len(text_titles),
        tones=["plain" if row.tone == "good" else row.tone for row in rows],
        optional_columns=(*unremarkable, *optional),
        long_columns=(_VERDICT,),
    )
