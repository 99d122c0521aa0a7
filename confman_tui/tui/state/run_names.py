"""Names the run in an event as the table does. The session's events have the names of its files and its catalogue."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.session import events
from confman_tui.tui.state.ui_state import UiState

_EventOfARun = (
    events.CheckEnded
    | events.GeneratorLimitReached
    | events.ReadsJudged
    | events.ThresholdsChanged
    | events.VerificationEnded
)


def with_shown_name(event: events.Event, state: UiState) -> events.Event:
    if isinstance(event, events.ScenarioStarted):
        return replace(event, name=event.shown_name)
    if isinstance(event, events.ScenarioEnded):
        return replace(event, result=replace(event.result, name=event.result.shown_name))
    if isinstance(event, _EventOfARun) and state.running_name:
        return replace(event, scenario=state.running_name)
    return event
