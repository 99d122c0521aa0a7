"""Lays out names and values in aligned columns."""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import chain, repeat

from rich.cells import cell_len
from textual.content import Content

from confman_tui.tui.text import fit, pad

MIN_NAME_WIDTH = 11
_MIN_VALUE_WIDTH = 9
"""Room for most numbers, so that the columns stay in place while those change."""
_COLUMN_GAP = "  "


@dataclass(frozen=True, slots=True)
class NamedValue:
    name: str
    value: str
    style: str


_EMPTY = NamedValue("", "", "")


def grid_lines(groups: Sequence[Sequence[NamedValue]], width: int, name_style: str) -> list[Content]:
    """Return the groups in as many columns as fit, without splitting a group. Only a single column cuts its values."""
    cells = [cell for group in groups for cell in group]
    if not cells:
        return []
    for rows in range(max(map(len, groups)), len(cells)):
        columns: list[list[NamedValue]] = [[]]
        for group in groups:
            if len(columns[-1]) + len(group) > rows:
                columns.append([])
            columns[-1] += group
        lines = _side_by_side(columns, width, name_style)
        if lines[0].cell_length <= width:
            return lines
    return _side_by_side([cells], width, name_style)


def _side_by_side(columns: Sequence[Sequence[NamedValue]], width: int, name_style: str) -> list[Content]:
    rows: list[list[Content]] = [[] for _ in max(columns, key=len)]
    for column in columns:
        name_width = max([MIN_NAME_WIDTH, *(cell_len(cell.name) for cell in column)]) + 1
        value_width = max([_MIN_VALUE_WIDTH, *(cell_len(cell.value) for cell in column)])
        value_width = max(min(value_width, width - name_width), 1)
        for row, cell in zip(rows, chain(column, repeat(_EMPTY)), strict=False):
            value = pad(fit(cell.value, value_width), value_width)
            row.append(Content.assemble((pad(cell.name, name_width), name_style), (value, cell.style)))
    return [Content(_COLUMN_GAP).join(row) for row in rows]
