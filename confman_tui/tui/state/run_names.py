"""Names runs in the table and in events. The session's events have the names of its files and its catalogue."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

from confman_tui.session import events
from confman_tui.tui.state.rows import Row
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import clean

_EventOfARun = (
    events.CheckEnded
    | events.GeneratorLimitReached
    | events.ReadsJudged
    | events.ThresholdsChanged
    | events.VerificationEnded
)


def distinct_name(row: Row, state: UiState) -> str:
    """Return the row's name and, if another row has that name too, the scenario that it is a run of.

    With 4 users, two scenarios are ``write-4u (write-1u)`` and ``write-4u (write-10u)``. With 10 users, they are
    ``write-10u (write-1u)`` and ``write-10u``. No two rows are of the same scenario.
    """
    rows_by_name = Counter(shown.name for shown in state.shown_rows)
    if rows_by_name[row.name] < 2 or row.name == row.scenario.name:
        return row.name
    return f"{row.name} ({clean(row.scenario.name)})"


def with_shown_name(event: events.Event, state: UiState) -> events.Event:
    if isinstance(event, events.ScenarioStarted):
        return replace(event, name=event.shown_name)
    if isinstance(event, events.ScenarioEnded):
        return replace(event, result=replace(event.result, name=event.result.shown_name))
    if isinstance(event, _EventOfARun) and state.running_name:
        return replace(event, scenario=state.running_name)
    return event
