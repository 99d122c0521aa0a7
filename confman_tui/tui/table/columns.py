"""The columns of the dashboard's table, and which of them fit.

The table lists either the scenarios (`columns_for`) or the steps of a drill or series (`step_columns_for`). Each column
has a rank. While the line is too wide, the column with the highest rank is dropped; the first column never is.
"""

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
    ScenarioColumn("scenario", width=18, rank=0, left_aligned=True),
    ScenarioColumn("users", width=5, rank=7),
    ScenarioColumn("time", width=11, rank=1, left_aligned=True),
    ScenarioColumn("req/s", width=7, rank=0),
    ScenarioColumn("p50", width=6, rank=4),
    ScenarioColumn("p95", width=6, rank=6),
    ScenarioColumn("p99", width=6, rank=1),
    ScenarioColumn("p99.9", width=6, rank=10),
    ScenarioColumn("max", width=6, rank=5),
    ScenarioColumn("requests", width=8, rank=9),
    ScenarioColumn("failed", width=7, rank=2),
    ScenarioColumn("lost", width=4, rank=11),
)
OPEN_LOOP_COLUMNS = {
    "time": ScenarioColumn("rate", width=7, rank=2),
    "p99": ScenarioColumn("uncorrected", width=11, rank=3),
}
"""Columns for fixed-rate runs (target rate, uncorrected p99), by the title of the column that they follow."""
MARK_COLUMN = ScenarioColumn("compared", width=8, rank=3, left_aligned=True)
"""The last column, while the comparison with an earlier run has a verdict on any row."""
_RANK_OF_CHANGED_USERS = 2
_RANK_OF_TIME_WITHOUT_PROGRESS = 5
_RANK_OF_AGES = -1
HOTKEY_COLUMN_WIDTH = 3
RUNNING_MARKER = "▸ "
CURSOR = "›"
_MIN_TEXT_WIDTH = 19
"""A step's column of text is cut to no less than this; if there is still no room, a column is dropped."""


def columns_for(
    width: int,
    *,
    open_loop: bool = False,
    names: Iterable[str] = (),
    changed_users: Iterable[str] = (),
    marks: Iterable[str] = (),
    is_idle: bool = False,
    has_ages: bool = False,
) -> tuple[ScenarioColumn, ...]:
    """Return the columns of the scenarios' table that fit in ``width`` cells.

    ``open_loop`` adds `OPEN_LOOP_COLUMNS`. The other arguments are texts that their columns are widened for:

    - ``names``: the scenarios' names, which are never cut.
    - ``changed_users``: the users of runs that no longer have the number in their names.
    - ``marks``: texts such as ``✗ worse``, which add `MARK_COLUMN`.

    While the session ``is_idle``, the time shows no progress, so it is dropped before p50 to make room for marks.
    But if it ``has_ages`` of saved results, it is kept longest: without colours, nothing else says that they are old.
    """
    name_column, users_column, time_column, *other_columns = COLUMNS
    if user_widths := [len(text) for text in changed_users]:
        users_column = replace(users_column, width=max(users_column.width, *user_widths), rank=_RANK_OF_CHANGED_USERS)
    mark_widths = [cell_len(text) for text in marks]
    if mark_widths:
        other_columns.append(replace(MARK_COLUMN, width=max(MARK_COLUMN.width, *mark_widths)))
    if has_ages:
        time_column = replace(time_column, rank=_RANK_OF_AGES)
    elif mark_widths and is_idle:
        time_column = replace(time_column, rank=_RANK_OF_TIME_WITHOUT_PROGRESS)

    # The names normally get more room than they need. They give that up for additional columns.
    min_name_width = cell_len(name_column.title) if mark_widths or open_loop else name_column.width
    longest_name = max((cell_len(RUNNING_MARKER + name) for name in names), default=0)
    name_column = replace(name_column, width=max(min_name_width, longest_name))

    columns = []
    for column in (name_column, users_column, time_column, *other_columns):
        columns.append(column)
        if open_loop and column.title in OPEN_LOOP_COLUMNS:
            columns.append(OPEN_LOOP_COLUMNS[column.title])
    _drop_until_fitting(columns, width)
    return tuple(columns)


def step_columns_for(width: int, steps: Steps) -> tuple[ScenarioColumn, ...]:
    """Return the steps' names and the columns that fit beside them. Long texts are cut before a column is dropped."""
    name_width = max((cell_len(RUNNING_MARKER + step.name) for step in steps.entries), default=0)
    full_widths = {title: max(widest_cell, cell_len(title)) for title, widest_cell in steps.cell_widths.items()}

    # Begin with the texts, which are the left-aligned columns, cut short.
    columns = [ScenarioColumn("", name_width, rank=0, left_aligned=True)]
    for step_column in steps.columns:
        column_width = full_widths[step_column.title]
        if step_column.left_aligned:
            column_width = min(column_width, _MIN_TEXT_WIDTH)
        columns.append(ScenarioColumn(step_column.title, column_width, step_column.rank, step_column.left_aligned))
    _drop_until_fitting(columns, width)

    # Give the room that is left back to them, the most important first.
    for column in sorted(columns[1:], key=lambda column: column.rank):
        spare_width = width - _line_width(columns)
        new_width = min(full_widths[column.title], column.width + spare_width)
        columns[columns.index(column)] = replace(column, width=new_width)
    return tuple(columns)


def _drop_until_fitting(columns: list[ScenarioColumn], width: int) -> None:
    while len(columns) > 1 and _line_width(columns) > width:
        least_important = max(columns[1:], key=lambda column: column.rank)
        columns.remove(least_important)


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
    """Return one line of the table. ``values`` are the hotkey and then a text for each column; ``style_by_column`` has
    (title, style) for the columns that differ from ``style``. Cached, because most lines stay the same for long."""
    gap = "  " if _line_width(columns, gap_width=2) <= width else " "
    styles = dict(style_by_column)
    spans: list[tuple[str, str]] = [(values[0].ljust(HOTKEY_COLUMN_WIDTH), key_style)]
    for column, value in zip(columns, values[1:], strict=True):
        pad = " " * max(0, column.width - cell_len(value))
        text = value + pad if column.left_aligned else pad + value
        spans.append((gap + text, styles.get(column.title, style)))
    return Content.assemble(*spans)
