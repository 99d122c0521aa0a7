"""Keeps a limit of this machine, such as that it is busy, from filling the event log with each run of a suite."""

from dataclasses import replace

from confman_tui.results.verdict import verdict_of
from confman_tui.session.events import Event, GeneratorLimitReached, Level, ScenarioEnded
from confman_tui.tui.state.event_log import LogLine
from confman_tui.tui.state.ui_state import UiState


def without_repeated_limit(line: LogLine, event: Event, state: UiState) -> LogLine | None:
    """Drop the warning of a limit that an earlier run of the command had, and its colour from the run's last line."""
    if isinstance(event, GeneratorLimitReached) and event.bound.bottleneck.label in state.limits_of_earlier_runs:
        return None
    if isinstance(event, ScenarioEnded) and verdict_of(event.result).only_local_limit in state.limits_of_earlier_runs:
        return replace(line, level=Level.INFO)
    return line
