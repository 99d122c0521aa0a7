"""Names runs in the table and in events. The session's events have the names of its files and its catalogue."""

from dataclasses import replace

from confman_tui.session import events
from confman_tui.settings.scenarios import distinct_run_names
from confman_tui.tui.state.rows import Row
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import clean

_EventOfARun = events.CheckEnded | events.GeneratorLimitReached | events.ThresholdsChanged | events.VerificationEnded


def distinct_name(row: Row, state: UiState) -> str:
    """Return a name that no other row of the table has."""
    rows = (row, *state.shown_rows)
    names = distinct_run_names([each.name for each in rows], [clean(each.scenario.name, 60) for each in rows])
    return names[0]


def with_shown_name(event: events.Event, state: UiState) -> events.Event:
    if isinstance(event, events.ScenarioStarted):
        return replace(event, name=event.shown_name)
    if isinstance(event, events.ScenarioEnded):
        return replace(event, result=replace(event.result, name=event.result.shown_name))
    if isinstance(event, _EventOfARun) and state.running_name:
        return replace(event, scenario=state.running_name)
    return event
