"""The dashboard's table of scenarios, with their live metrics or results.

The table shows one of two lists: the scenarios, or the *steps* of a long command, such as a drill's rounds or a hunt's
trials. The steps come after the last scenario, so the arrow keys lead from one list to the other. A row's *mark* is the
result of its comparison with an earlier run.
"""

import sys
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache
from itertools import accumulate
from typing import ClassVar

from rich.cells import cell_len
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.events import Click
from textual.message import Message

from confman_tui.core.text.numbers import counted, name_list
from confman_tui.presentation.building.headline import badge_of
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row, RowStatus
from confman_tui.tui.state.run_names import distinct_name
from confman_tui.tui.state.steps import Steps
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
from confman_tui.tui.table.selection import EntryKey, TableSelection, scenario_entries, step_entries
from confman_tui.tui.table.step_lines import progress_parts, step_line
from confman_tui.tui.text import GAP, Part, PartRank, clean, fit_line
from confman_tui.tui.verdict import verdict_style
from confman_tui.tui.widgets.lines import FrameLines
from confman_tui.tui.widgets.row_fields import baseline_text, mark_style, mark_text, pace_text, row_fields, users_text

MORE = ""
"""In place of a scenario's name: the entry that opens the list of all scenarios."""


class ScenarioTable(FrameLines, can_focus=True):
    """A row per scenario that has run, is queued or has a saved result (the last second's metrics while it runs, the
    whole run's afterwards) and a line with the keys of the other scenarios; or, while the cursor is among them, the
    steps of the last long command. Textual's `DataTable` repaints everything at each update, has no cells that start a
    run, and can't drop columns."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "move(-1)", "Row up", show=False),
        Binding("down", "move(1)", "Row down", show=False),
        Binding("home", f"move({-sys.maxsize})", "First row", show=False),
        Binding("end", f"move({sys.maxsize})", "Last row", show=False),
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
        self._visible_keys: list[EntryKey] = []
        """The entries on the lines below the column titles."""
        self._key_areas: list[tuple[int, int, str | None]] = []
        """(line, end column, scenario) of each entry in the line of keys; None stands for the default scenarios."""

    def show(self, frame: Frame) -> None:
        """Keep the frame even while hidden: the arrows then choose the row of the line that replaces the table."""
        self._frame = frame
        if self.display:
            self.redraw()

    def _update_hint(self, frame: Frame, width: int) -> None:
        """Put the notes that have no room in a row into the table's lower border.

        These are: that the selected row is from before a hunt or an experiment, a run's warning, the limits of this
        machine that steps have met, the run that the selected row is compared with, and why rates are dimmed.
        """
        state = frame.state
        row = self._selection.at_cursor(state)
        parts = _warning_parts(state, row) if isinstance(row, Row) else []
        if (steps := self._selection.listed_steps(state)) is not None:
            parts += _local_limit_parts(steps)
        if isinstance(row, Row) and row.history is not None and state.earlier is not None:
            parts.insert(0, Part(state.earlier.label))
        if isinstance(row, Row) and row.shown_saved is not None:
            parts.insert(0, Part(f"saved run: {shown_key('details', state.keymap)} opens it"))
        if isinstance(row, Row) and row.mark is not None and row.status is not RowStatus.QUEUED:
            parts.append(Part(baseline_text(row.mark, frame.now), rank=PartRank.SECONDARY))
        if isinstance(row, Row):
            parts += _pace_parts(state, row)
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
        """Start a scenario if its hotkey was clicked, in its row or in the line of keys.

        A click elsewhere on a row selects that row, or opens it if it was selected already.
        """
        spot = event.get_content_offset(self)
        if spot is None or self._frame is None:
            return
        key = self._visible_keys[spot.y - 1] if 0 < spot.y <= len(self._visible_keys) else None
        # Only a scenario's entry has a string as its key. A step has no hotkey.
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

    def build_frame_lines(self, frame: Frame, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        state = frame.state
        self._key_areas = []
        steps = self._selection.listed_steps(state)
        entries = scenario_entries(state) if steps is None else step_entries(steps)
        self._scroll_to_cursor(list(entries), max(height - 1, 1))
        self._update_title(frame, steps, len(entries), width)
        self._update_hint(frame, width)
        if steps is not None:
            return self._step_lines(steps, width, theme)
        lines = self._scenario_lines(frame, width, theme)
        if state.is_replay or state.command or len(lines) >= height:  # results matter more than the line of keys
            return lines
        return [*lines, self._line_of_keys(state, len(lines), width, theme)]

    def _scroll_to_cursor(self, keys: list[EntryKey], rows: int) -> None:
        cursor = keys.index(self._selection.cursor) if self._selection.cursor in keys else 0
        first = max(min(self._first_visible, cursor, len(keys) - rows), cursor - rows + 1, 0)
        self._first_visible = first
        self._visible_keys = keys[first : first + rows]

    def _update_title(self, frame: Frame, listed_steps: Steps | None, total: int, width: int) -> None:
        """Name the list that is shown, and say where the arrow keys lead. ``total`` is the length of that list.

        ``listed_steps`` is None while the scenarios are shown. A running command's progress is in the title of both
        lists. The hint at the end names the other list if that has entries: during a drill, the scenarios' title points
        down to "rounds", and the rounds' title up to "scenarios". Otherwise it says that the arrows scroll or select.
        """
        steps = frame.state.steps
        parts = [
            Part("last results" if frame.is_before_first_run else "scenarios"),
            Part("latency in ms", rank=PartRank.SUPPORTING),
        ]
        if listed_steps is not None:
            parts = [Part(clean(listed_steps.title), rank=PartRank.PRIMARY), *progress_parts(listed_steps, frame.now)]
        elif steps is not None and not steps.has_ended:
            parts = [Part("scenarios"), *progress_parts(steps, frame.now)]
        visible = len(self._visible_keys)
        if visible < total and listed_steps is None:
            parts.append(
                Part(f"{self._first_visible + 1}–{self._first_visible + visible} of {total} ↑ ↓", rank=PartRank.PRIMARY)
            )
        if listed_steps is not None and frame.state.shown_rows:
            parts.append(
                Part(
                    "↑ more, scenarios" if self._first_visible else "↑ scenarios", rank=PartRank.PRIMARY, short="↑ more"
                )
            )
        elif listed_steps is None and steps is not None and steps.entries:
            parts.append(Part(f"↓ {steps.noun}s", rank=PartRank.PRIMARY))
        elif visible < total and listed_steps is not None:
            parts.append(Part("↑ ↓ more", rank=PartRank.PRIMARY))
        elif visible == total > 1:
            parts.append(Part("↑ ↓ select", rank=PartRank.PRIMARY))
        title = fit_line(width - 2, parts, gap=" · ").plain
        if title != self._title:
            self._title = title
            self.border_title = Content(title)

    def _step_lines(self, steps: Steps, width: int, theme: ThemeStyles) -> list[Content]:
        if not steps.entries:
            return [Content.assemble((f"no {steps.noun} has run yet", theme.dim))]
        entries = step_entries(steps)
        columns = step_columns_for(width, steps)
        lines = [_titles_line("", columns, width, theme)]
        for key in self._visible_keys:
            line = step_line(entries[key], columns, width, theme, at_cursor=key == self._selection.cursor)
            lines.append(self._highlighted(line, key, width))
        return lines

    def _scenario_lines(self, frame: Frame, width: int, theme: ThemeStyles) -> list[Content]:
        state = frame.state
        entries = scenario_entries(state)
        if not entries:
            return [Content.assemble(("no scenario has run yet", theme.dim))]
        columns = columns_for(
            width,
            open_loop=any((row.shown_saved or row).rate is not None for row in state.rows.values()),
            names=(distinct_name(row, state) for row in state.shown_rows),
            changed_users=(users_text(row) for row in state.shown_rows if row.changed_users),
            marks=(mark_text(row.mark) for row in state.shown_rows if row.mark is not None),
            is_idle=not state.busy,
            has_ages=any(row.shown_saved for row in state.shown_rows),
        )
        lines = [_titles_line("key", columns, width, theme)]
        for key in self._visible_keys:
            line = self._row_line(frame, entries[key], columns, theme, width, at_cursor=key == self._selection.cursor)
            lines.append(self._highlighted(line, key, width))
        return lines

    def _highlighted(self, line: Content, key: EntryKey, width: int) -> Content:
        if key != self._selection.cursor or not self.has_focus:
            return line
        return line.pad_right(max(0, width - line.cell_length)).stylize("reverse")

    def _line_of_keys(self, state: UiState, line: int, width: int, theme: ThemeStyles) -> Content:
        """Return the key of the default scenarios, and those of the scenarios without a row, as many as fit."""
        listed = {row.scenario.name for row in state.shown_rows}
        others = [row.scenario for row in state.supported_rows if row.scenario.name not in listed]
        keys_and_names = tuple((scenario.key, scenario.name) for scenario in others)
        content, ends = _fitted_keys(keys_and_names, shown_key("suite", state.keymap), width, theme.accent, theme.dim)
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
        theme: ThemeStyles,
        width: int,
        *,
        at_cursor: bool,
    ) -> Content:
        fields = row_fields(frame, row)
        running = row.status is RowStatus.RUNNING
        marker = RUNNING_MARKER if running else "  "
        styles = {"failed": f"bold {theme.alarm}"} if row.failures else {}
        # A row that is queued again still has its last verdict, which must not be taken for the next run's.
        if row.verdict is not None and row.status not in (RowStatus.RUNNING, RowStatus.QUEUED):
            badge = badge_of(row.verdict)
            marker = f"{badge.glyph} "
            if row.verdict.reasons and not _shares_its_only_warning(row, frame.state):
                styles["scenario"] = verdict_style(badge, theme)
        elif (saved := row.shown_saved) is not None and saved.verdict is not None:
            marker = f"{badge_of(saved.verdict).glyph} "
        fields["scenario"] = marker + distinct_name(row, frame.state)
        values = (
            f"{CURSOR if at_cursor else ' '}{row.scenario.key}",
            *(fields.get(column.title, "") for column in columns),
        )
        # Only a row from before a hunt or an experiment has a history of its own. It is dimmed as out of date.
        is_current = row.status is not RowStatus.NOT_RUN and row.history is None
        base = theme.accent if running else (theme.text if is_current else theme.dim)
        if row.is_paced_by_think_time:
            styles["req/s"] = theme.dim
        if row.mark is not None:
            styles["compared"] = mark_style(row.mark, theme)
        return table_line(values, columns, f"bold {theme.accent}", base, width, tuple(styles.items()))


def _titles_line(first: str, columns: tuple[ScenarioColumn, ...], width: int, theme: ThemeStyles) -> Content:
    return table_line((first, *(column.title for column in columns)), columns, theme.dim, theme.dim, width)


def _shares_its_only_warning(row: Row, state: UiState) -> bool:
    """Return whether only a limit of this machine is wrong with several rows. The border then says that once."""
    limits = [shown.verdict.only_local_limit for shown in state.shown_rows if shown.verdict is not None]
    own_limit = "" if row.verdict is None else row.verdict.only_local_limit
    return bool(own_limit) and limits.count(own_limit) > 1


def _local_limit_parts(steps: Steps) -> list[Part]:
    counts = Counter(step.local_limit for step in steps.entries if step.local_limit)
    return [Part(f"▲ {limit} in {counted(count, steps.noun)}", short=f"▲ {limit}") for limit, count in counts.items()]


def _pace_parts(state: UiState, selected: Row) -> list[Part]:
    """Say why the selected run's rate is dimmed or else, once nothing runs, why that of other runs is."""
    paced_rows = [row for row in state.shown_rows if row.is_paced_by_think_time]
    if selected.is_paced_by_think_time:
        subject = distinct_name(selected, state)
        pace = pace_text(state, selected)
    elif paced_rows and not state.busy:
        subject = name_list([distinct_name(row, state) for row in paced_rows])
        pace = pace_text(state, paced_rows[0])
    else:
        return []
    text = f"{subject}: paced by {pace}"
    terse = ("dimmed: think time",)
    return [Part(text, rank=PartRank.PRIMARY, short=f"dimmed: {pace}", short_rank=PartRank.SUPPORTING, terse=terse)]


def _warning_parts(state: UiState, selected: Row) -> list[Part]:
    """Return the selected run's warning or else, with its name, that of the first run that has one."""
    for row in (selected, *state.rows.values()):
        if row.result is None or row.verdict is None or not row.verdict.main_reason:
            continue
        reason = row.verdict.main_label
        if row is not selected:
            return [Part(f"▲ {clean(distinct_name(row, state), 40)}: {reason}")]
        key = shown_key("details", state.keymap)
        return [Part(f"▲ {reason}: {key} for details", short=f"▲ {reason}", short_rank=PartRank.SECONDARY)]
    return []


@lru_cache(maxsize=4)
def _fitted_keys(
    keys_and_names: tuple[tuple[str, str], ...], suite_key: str, width: int, accent: str, dim: str
) -> tuple[Content, Sequence[tuple[int, str | None]]]:
    """Return the line of keys, and the (end column, scenario) of each entry."""
    entries = [(key, name, name) for key, name in keys_and_names]
    suite = (suite_key, "all defaults", None)
    last: list[tuple[str, str, str | None]] = []

    def ends() -> list[int]:
        return list(accumulate(cell_len(f"{key} {name}{GAP}") for key, name, _ in (suite, *entries, *last)))

    if ends()[-1] > width + 1:
        last.append(("…", "more", MORE))
    while entries and ends()[-1] > width + 1:
        entries.pop()
    shown = (suite, *entries, *last)
    spans = []
    for key, label, _ in shown:
        spans += [(f" {key}", f"bold {accent}"), (f" {label} ", dim)]
    return Content.assemble(*spans), [(end, name) for end, (_, _, name) in zip(ends(), shown, strict=True)]
