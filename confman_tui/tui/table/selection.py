"""The table's cursor, and the finished run or step that the dashboard shows because the user has selected it."""

from confman_tui.tui.charts.axis import TimeWindow
from confman_tui.tui.state.rows import Row, RowStatus
from confman_tui.tui.state.steps import ListedStep, Steps
from confman_tui.tui.state.ui_state import UiState

TableEntry = Row | ListedStep
EntryKey = str | tuple[float, int]
"""Identifies an entry while others come and go: a scenario's name, or a step's (start of its command, index)."""


def scenario_entries(state: UiState) -> dict[EntryKey, Row]:
    return {row.scenario.name: row for row in state.shown_rows}


def step_entries(steps: Steps) -> dict[EntryKey, ListedStep]:
    return {(steps.started_at, index): step for index, step in enumerate(steps.entries)}


def table_entries(state: UiState) -> dict[EntryKey, TableEntry]:
    """Return the entries in the cursor's order, although the table lists only one kind at a time."""
    return {**scenario_entries(state), **({} if state.steps is None else step_entries(state.steps))}


def _present_key(state: UiState) -> EntryKey | None:
    """Return the entry that runs, or else the one whose numbers the dashboard shows by itself."""
    rows = [(row.start_event.at, row.scenario.name) for row in state.shown_rows if row.start_event is not None]
    last_start, last_row = max(rows, default=(0.0, None))
    steps = state.steps
    if steps is None or not steps.entries:
        return last_row
    if steps.has_ended and last_row is not None and (last_start > steps.entries[-1].start or not steps.are_of_session):
        return last_row  # a hunt or an experiment returns to the results that the dashboard had
    return steps.started_at, len(steps.entries) - 1 if steps.answer_index is None else steps.answer_index


class TableSelection:
    """The cursor follows what runs until the user selects a finished entry. The time window then shows that entry,
    and whatever returns the window to the present also ends the selection."""

    def __init__(self, window: TimeWindow) -> None:
        self._window = window
        self.cursor: EntryKey | None = None
        self._followed: object = None
        self._shown_span: tuple[float, float] | None = None

    def at_cursor(self, state: UiState) -> TableEntry | None:
        return None if self.cursor is None else table_entries(state).get(self.cursor)

    def listed_steps(self, state: UiState) -> Steps | None:
        """Return the steps if the table lists them, or None if it lists the scenarios."""
        steps = state.steps
        if steps is None or isinstance(self.cursor, str) or (steps.has_ended and not steps.entries):
            return None
        return steps

    def update(self, state: UiState) -> TableEntry | None:
        """Follow the state's changes; return the selected finished entry, or None for the present."""
        entry = self.at_cursor(state)
        if self._window.shows_selection:
            if entry is not None and entry.span == self._shown_span:
                return entry
            self._window.go_back()  # it runs again, or is no longer listed
        present = _present_key(state)
        running = next((row.start_event for row in state.shown_rows if row.status is RowStatus.RUNNING), None)
        if entry is None or self._shown_span is not None or (present, running) != self._followed:
            self.cursor = present or next(iter(table_entries(state)), None)
        self._followed = (present, running)
        self._shown_span = None
        return None

    def move(self, state: UiState, rows: int) -> None:
        if keys := list(table_entries(state)):
            index = keys.index(self.cursor) if self.cursor in keys else 0
            self.select(state, keys[max(0, min(len(keys) - 1, index + rows))])

    def select(self, state: UiState, key: EntryKey) -> None:
        entry = table_entries(state).get(key)
        if entry is None:
            return
        self._window.go_back()
        self.update(state)
        self.cursor = key
        self._shown_span = entry.span
        if entry.span is not None:
            self._window.show_selection(entry.name, *entry.span)
