"""Lays out a long command's steps and its progress, in the table and in the line that replaces it."""

from textual.content import Content

from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.state.steps import ListedStep, Steps, progress_text, time_left_text
from confman_tui.tui.table.columns import CURSOR, RUNNING_MARKER, ScenarioColumn, table_line
from confman_tui.tui.text import Part, clean, fit


def progress_parts(steps: Steps, now: float, style: str = "") -> list[Part]:
    return [Part(progress_text(steps), style), Part(time_left_text(steps, now), style)]


def step_line(
    step: ListedStep, columns: tuple[ScenarioColumn, ...], width: int, theme: ThemeStyles, *, at_cursor: bool
) -> Content:
    accent = f"bold {theme.accent}"
    marker = RUNNING_MARKER if step.is_running else "  "
    cells = (fit(clean(step.cells.get(column.title, "")), column.width) for column in columns[1:])
    values = (CURSOR if at_cursor else "", marker + clean(step.name), *cells)
    return table_line(values, columns, accent, accent if step.is_running else theme.tone(step.tone), width)


def cell_parts(steps: Steps, step: ListedStep, theme: ThemeStyles) -> list[Part]:
    """Return a step's cells for a line without column titles."""
    return [
        Part(f"{column.title} {clean(value)}", theme.text, rank=column.rank + 1)
        for column in steps.columns
        if (value := step.cells.get(column.title))
    ]
