"""The dashboard's table of scenarios, with their live metrics or results."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache
from itertools import accumulate, pairwise
from typing import ClassVar

from rich.cells import cell_len
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.events import Click
from textual.message import Message

from confman_tui.presentation.building.headline import badge_of
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row, RowStatus
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.table.columns import (
    CURSOR,
    HOTKEY_COLUMN_WIDTH,
    RUNNING_MARKER,
    ScenarioColumn,
    columns_for,
    step_columns_for,
    table_line,
)
from confman_tui.tui.table.selection import EntryKey, TableSelection, table_entries
from confman_tui.tui.table.step_lines import progress_parts, step_line
from confman_tui.tui.text import GAP, Part, clean, fit_line
from confman_tui.tui.verdict import verdict_style
from confman_tui.tui.widgets.lines import FrameLines
from confman_tui.tui.widgets.row_fields import (
    baseline_text,
    both_key_counts_text,
    change_style,
    pace_text,
    row_fields,
    throughput_change_of,
    users_text,
)

MORE = ""
"""In place of a scenario's name: the entry that opens the list of all scenarios."""


class ScenarioTable(FrameLines, can_focus=True):
    """A row per scenario that has run or is queued (the last second's metrics while it runs, the whole run's
    afterwards), the steps of the last long command, and a line with the keys of the other scenarios. Textual's
    `DataTable` repaints everything at each update, has no cells that start a run, and can't drop columns."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "move(-1)", "Row up", show=False),
        Binding("down", "move(1)", "Row down", show=False),
    ]

    class RowOpened(Message):
        """The user clicked on the row at the cursor."""

    class SelectionChanged(Message):
        pass

    @dataclass
    class RowStarted(Message):
        """The user clicked on a hotkey to run ``scenario``, which is None for all default scenarios, or `MORE`."""

        scenario: str | None

    def __init__(self, selection: TableSelection, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self._selection = selection
        self._first_visible = 0
        self._title = ""
        self._entry_by_line: list[EntryKey | None] = []
        """None for a line of column titles."""
        self._key_areas: list[tuple[int, int, str | None]] = []
        """(line, end column, scenario) of each entry in the line of keys; None stands for the default scenarios."""

    def show(self, frame: Frame) -> None:
        """Keep the frame even while hidden: the arrows then choose the row of the line that replaces the table."""
        self._frame = frame
        if self.display:
            self.redraw()

    def _update_hint(self, frame: Frame, width: int) -> None:
        """Put a warning into the lower border, what the selected row's change is from, and what limits its speed."""
        state = frame.state
        row = self._selection.at_cursor(state)
        parts = _warning_parts(state, row) if isinstance(row, Row) else []
        if isinstance(row, Row) and (baseline := baseline_text(row.result, frame.now)):
            parts.append(Part(baseline, rank=1))
        if isinstance(row, Row) and row.is_paced_by_think_time:
            parts.append(Part(f"req/s: {pace_text(state, row)}", rank=1, short="req/s: think time"))
        hint = fit_line(width - 2, parts, gap=" · ").plain
        if Content(hint).markup != (self.border_subtitle or ""):
            self.border_subtitle = Content(hint)

    def action_move(self, rows: int) -> None:
        if self._frame is not None:
            self._selection.move(self._frame.state, rows)
            self.post_message(self.SelectionChanged())

    def watch_has_focus(self, focused: bool) -> None:
        """Redraw the cursor. (A handler of the focus event would run before ``has_focus`` is set.)"""
        super().watch_has_focus(focused)
        self.redraw()

    def on_click(self, event: Click) -> None:
        spot = event.get_content_offset(self)
        if spot is None or self._frame is None:
            return
        key = self._entry_by_line[spot.y] if spot.y < len(self._entry_by_line) else None
        if isinstance(key, str) and spot.x < HOTKEY_COLUMN_WIDTH:
            self.post_message(self.RowStarted(key))
        elif key is not None:
            was_selected = key == self._selection.cursor
            self._selection.select(self._frame.state, key)
            self.post_message(self.SelectionChanged())
            if was_selected:
                self.post_message(self.RowOpened())
        elif clicked := [name for line, end, name in self._key_areas if line == spot.y and spot.x < end]:
            self.post_message(self.RowStarted(clicked[0]))

    def build_frame_lines(self, frame: Frame, width: int, height: int, look: ThemeStyles) -> Sequence[Content]:
        state = frame.state
        self._key_areas = []
        self._scroll_to_cursor(state, height)
        self._update_title(frame, width)
        self._update_hint(frame, width)
        lines = self._entry_lines(frame, width, look)
        if not lines:
            noun = "scenario" if state.steps is None else state.steps.noun
            lines = [Content.assemble((f"no {noun} has run yet", look.dim))]
        if state.is_replay or state.command or len(lines) >= height:  # results matter more than the line of keys
            return lines
        return [*lines, self._line_of_keys(state, len(lines), width, look)]

    def _scroll_to_cursor(self, state: UiState, height: int) -> None:
        keys = list(table_entries(state))
        scenarios = len(state.shown_rows)
        height = max(height, 2)

        def lines_from(first: int) -> list[EntryKey | None]:
            """Return the scenarios and the steps from this index on, each below their column titles."""
            sections = filter(None, (keys[first:scenarios], keys[max(first, scenarios) :][:height]))
            return [line for section in sections for line in (None, *section)]

        cursor = keys.index(self._selection.cursor) if self._selection.cursor in keys else 0
        first = max(min(self._first_visible, cursor), cursor - height)
        while first < cursor and keys[cursor] not in lines_from(first)[:height]:
            first += 1
        while first > 0 and len(lines_from(first - 1)) <= height:
            first -= 1
        self._first_visible = first
        self._entry_by_line = lines_from(first)[:height]

    def _update_title(self, frame: Frame, width: int) -> None:
        steps = frame.state.steps
        visible = [key for key in self._entry_by_line if key is not None]
        parts = [Part("scenarios"), Part("latency in ms", rank=2)]
        if steps is not None and not (steps.has_ended and isinstance(self._selection.cursor, str)):
            parts = [Part(clean(steps.title), rank=1), *progress_parts(steps, frame.now)]
        if len(visible) < (total := len(table_entries(frame.state))):
            shown = f"{self._first_visible + 1}–{self._first_visible + len(visible)} of {total} ↑ ↓"
            parts.append(Part(shown if steps is None else "↑ ↓ more", rank=1))
        elif total > 1:
            parts.append(Part("↑ ↓ select", rank=1))
        title = fit_line(width - 2, parts, gap=" · ").plain
        if title != self._title:
            self._title = title
            self.border_title = Content(title)

    def _entry_lines(self, frame: Frame, width: int, look: ThemeStyles) -> list[Content]:
        state = frame.state
        entries = table_entries(state)
        row_columns = columns_for(
            width,
            open_loop=any(row.rate is not None for row in state.rows.values()),
            with_change=any(throughput_change_of(row.result) is not None for row in state.rows.values()),
            names=(row.name for row in state.shown_rows),
            changed_users=(users_text(row) for row in state.shown_rows if row.changed_users),
            key_counts=filter(None, (both_key_counts_text(row.result) for row in state.shown_rows)),
        )
        step_columns = () if state.steps is None else step_columns_for(width, state.steps)
        lines = []
        for key, following in pairwise([*self._entry_by_line, None]):
            at_cursor = key is not None and key == self._selection.cursor
            if key is None and isinstance(following, str):
                line = _titles_line("key", row_columns, width, look)
            elif key is None:
                line = _titles_line("", step_columns, width, look)
            elif isinstance(entry := entries[key], Row):
                line = self._row_line(frame, entry, row_columns, look, width, at_cursor=at_cursor)
            else:
                line = step_line(entry, step_columns, width, look, at_cursor=at_cursor)
            if at_cursor and self.has_focus:
                line = line.pad_right(max(0, width - line.cell_length)).stylize("reverse")
            lines.append(line)
        return lines

    def _line_of_keys(self, state: UiState, line: int, width: int, look: ThemeStyles) -> Content:
        """Return the keys and names of the scenarios without a row, as many as fit, and of the default scenarios."""
        listed = {row.scenario.name for row in state.shown_rows}
        others = [row.scenario for row in state.supported_rows if row.scenario.name not in listed]
        keys_and_names = tuple((scenario.key, scenario.name) for scenario in others)
        content, ends = _fitted_keys(keys_and_names, shown_key("suite", state.keymap), width, look.accent, look.dim)
        self._key_areas = [(line, end, name) for end, name in ends]
        return content

    def on_mouse_scroll_up(self) -> None:
        self.action_move(-1)

    def on_mouse_scroll_down(self) -> None:
        self.action_move(1)

    def _row_line(
        self,
        frame: Frame,
        row: Row,
        columns: tuple[ScenarioColumn, ...],
        look: ThemeStyles,
        width: int,
        *,
        at_cursor: bool,
    ) -> Content:
        fields = row_fields(frame, row)
        running = row.status is RowStatus.RUNNING
        marker = RUNNING_MARKER if running else "  "
        fields["scenario"] = marker + row.name
        values = (
            f"{CURSOR if at_cursor else ' '}{row.scenario.key}",
            *(fields.get(column.title, "") for column in columns),
        )
        base = f"bold {look.accent}" if running else (look.text if row.status is not RowStatus.NOT_RUN else look.dim)
        styles = {"failed": f"bold {look.alarm}"} if row.failures else {}
        if (change := throughput_change_of(row.result)) is not None:
            styles["change"] = change_style(change, look)
        if row.verdict is not None and row.verdict.reasons:
            styles["time"] = verdict_style(badge_of(row.verdict), look)
        return table_line(values, columns, f"bold {look.accent}", base, width, tuple(styles.items()))


def _titles_line(first: str, columns: tuple[ScenarioColumn, ...], width: int, look: ThemeStyles) -> Content:
    return table_line((first, *(column.title for column in columns)), columns, look.dim, look.dim, width)


def _warning_parts(state: UiState, selected: Row) -> list[Part]:
    """Return the selected run's warning or else, with its name, that of the first run that has one."""
    for row in (selected, *state.rows.values()):
        if row.result is None or row.verdict is None or not row.verdict.main_reason:
            continue
        reason = row.verdict.main_label
        if row is not selected:
            return [Part(f"▲ {clean(row.result.shown_name, 40)}: {reason}")]
        key = shown_key("details", state.keymap)
        return [Part(f"▲ {reason}: {key} for details", short=f"▲ {reason}", short_rank=2)]
    return []


@lru_cache(maxsize=4)
def _fitted_keys(
    keys_and_names: tuple[tuple[str, str], ...], suite_key: str, width: int, accent: str, dim: str
) -> tuple[Content, Sequence[tuple[int, str | None]]]:
    """Return the line of keys, and the (end column, scenario) of each entry."""
    entries = [(key, name, name) for key, name in keys_and_names]
    last: list[tuple[str, str, str | None]] = [(suite_key, "all defaults", None)]

    def ends() -> list[int]:
        return list(accumulate(cell_len(f"{key} {name}{GAP}") for key, name, _ in (*entries, *last)))

    if ends()[-1] > width + 1:
        last.append(("…", "more", MORE))
    while entries and ends()[-1] > width + 1:
        entries.pop()
    shown = (*entries, *last)
    spans = []
    for key, label, _ in shown:
        spans += [(f" {key}", f"bold {accent}"), (f" {label} ", dim)]
    return Content.assemble(*spans), [(end, name) for end, (_, _, name) in zip(ends(), shown, strict=True)]
