"""The columns of the dashboard's table, and which of them fit."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace
from functools import lru_cache

from rich.cells import cell_len
from textual.content import Content

from confman_tui.tui.state.steps import Steps


@dataclass(frozen=True, slots=True)
class ScenarioColumn:
    """One column of the table. When the table is too narrow, the column with the highest ``rank`` is dropped first."""

    title: str
    width: int
    rank: int
    left_aligned: bool = False


COLUMNS = (
    ScenarioColumn("scenario", 18, 0, left_aligned=True),
    ScenarioColumn("users", 5, 7),
    ScenarioColumn("time", 11, 1, left_aligned=True),
    ScenarioColumn("keys", 7, 8),
    ScenarioColumn("req/s", 7, 0),
    ScenarioColumn("p50", 6, 4),
    ScenarioColumn("p95", 6, 6),
    ScenarioColumn("p99", 6, 2),
    ScenarioColumn("p99.9", 6, 10),
    ScenarioColumn("max", 6, 5),
    ScenarioColumn("requests", 8, 9),
    ScenarioColumn("failed", 7, 3),
    ScenarioColumn("lost", 4, 11),
)
OPEN_LOOP_COLUMNS = {"keys": ScenarioColumn("rate", 7, 2), "p99": ScenarioColumn("uncorrected", 11, 3)}
"""Columns for fixed-rate runs (target rate, uncorrected p99), by the title of the column that they follow."""
CHANGE_COLUMN = {"req/s": ScenarioColumn("change", 8, 3)}
"""The column of the throughput change since an earlier run, by the title of the column that it follows."""
_RANKS_WITH_CHANGE = {"p50": 2, "p99": 4}
"""The change, and the key counts that qualify it, take the place of p99 and not that of p50."""
HOTKEY_COLUMN_WIDTH = 3
RUNNING_MARKER = "▸ "
CURSOR = "›"
_MIN_TEXT_WIDTH = 19


def columns_for(
    width: int,
    *,
    open_loop: bool = False,
    with_change: bool = False,
    names: Iterable[str] = (),
    changed_users: Iterable[str] = (),
    key_counts: Iterable[str] = (),
) -> tuple[ScenarioColumn, ...]:
    """Return the columns that fit in ``width`` cells beside the whole ``names``. ``with_change`` adds
    `CHANGE_COLUMN`. ``changed_users`` are the users of runs that no longer have those in their names.
    ``key_counts`` are texts such as ``902→541``, which stay as long as the changes that they qualify."""
    name_column, users_column, time_column, keys_column, *others = COLUMNS
    if widths := [cell_len(text) for text in key_counts]:
        keys_column = replace(keys_column, width=max(keys_column.width, *widths), rank=2)
    if with_change:
        others = [replace(column, rank=_RANKS_WITH_CHANGE.get(column.title, column.rank)) for column in others]
    if widths or open_loop or with_change:
        name_column = replace(name_column, width=cell_len(name_column.title))  # it gives up its reserve
    name_width = max([name_column.width, *(cell_len(RUNNING_MARKER + name) for name in names)])
    if widths := [len(text) for text in changed_users]:
        users_column = replace(users_column, width=max(users_column.width, *widths), rank=2)
    chosen = [replace(name_column, width=name_width), users_column, time_column, keys_column, *others]
    for wanted, columns in ((open_loop, OPEN_LOOP_COLUMNS), (with_change, CHANGE_COLUMN)):
        for before, column in columns.items() if wanted else ():
            chosen.insert(next(place for place, other in enumerate(chosen, 1) if other.title == before), column)
    while len(chosen) > 1 and _line_width(chosen) > width:
        chosen.remove(max(chosen[1:], key=lambda column: column.rank))
    return tuple(chosen)


def step_columns_for(width: int, steps: Steps) -> tuple[ScenarioColumn, ...]:
    """Return the steps' names and the columns that fit beside them. Long texts are cut before a column is dropped."""
    name_width = max((cell_len(RUNNING_MARKER + step.name) for step in steps.entries), default=0)
    full_widths = {title: max(cells, cell_len(title)) for title, cells in steps.cell_widths.items()}
    chosen = [ScenarioColumn("", name_width, 0, left_aligned=True)]
    for column in steps.columns:
        cells = full_widths[column.title]
        if column.left_aligned:
            cells = min(cells, _MIN_TEXT_WIDTH)
        chosen.append(ScenarioColumn(column.title, cells, column.rank, column.left_aligned))
    while len(chosen) > 1 and _line_width(chosen) > width:
        chosen.remove(max(chosen[1:], key=lambda shown: shown.rank))
    for shown in sorted(chosen[1:], key=lambda shown: shown.rank):
        widest = shown.width + width - _line_width(chosen)
        chosen[chosen.index(shown)] = replace(shown, width=min(full_widths[shown.title], widest))
    return tuple(chosen)


def _line_width(columns: Iterable[ScenarioColumn], gap_width: int = 1) -> int:
    return HOTKEY_COLUMN_WIDTH + sum(column.width + gap_width for column in columns)


@lru_cache(maxsize=64)
def table_line(
    values: tuple[str, ...],
    columns: tuple[ScenarioColumn, ...],
    key_style: str,
    style: str,
    width: int,
    style_by_column: tuple[tuple[str, str], ...] = (),
) -> Content:
    """Return one line of the table; cached, because most lines stay the same from second to second."""
    gap = "  " if _line_width(columns, 2) <= width else " "
    styles = dict(style_by_column)
    spans: list[tuple[str, str]] = [(values[0].ljust(HOTKEY_COLUMN_WIDTH), key_style)]
    for column, value in zip(columns, values[1:], strict=True):
        pad = " " * max(0, column.width - cell_len(value))
        text = value + pad if column.left_aligned else pad + value
        spans.append((gap + text, styles.get(column.title, style)))
    return Content.assemble(*spans)
