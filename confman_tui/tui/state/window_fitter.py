"""Fits the time window of the timeline and the graphs to the current run, and afterwards to the last run."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.cluster.states import Fact, FactKind
from confman_tui.results.model import ScenarioResult
from confman_tui.session.events import (
    Event,
    FactObserved,
    FaultCaused,
    Phase,
    PhaseChanged,
    SampleRecorded,
    ScenarioStarted,
    UsersChanged,
)
from confman_tui.tui.charts.axis import CurrentRun, TimeWindow
from confman_tui.tui.state.ui_state import UiState


class WindowFitter:
    def __init__(self, window: TimeWindow) -> None:
        self._window = window
        self.last_fitted_result: ScenarioResult | None = None

    def apply(self, event: Event, state: UiState) -> None:
        """Adjust the window for an event already applied to ``state``.

        The first half keeps the window's current run up to date. The second half decides what is in view:

        - When the session becomes idle with a new result, the window is fitted to that run.
        - A fitted window returns to the present when a run starts, a fault is injected or the leader is lost.
        - A run that the user has selected stays in view when the next run starts. While a long command goes on by
          itself, it also stays through faults: the user can study round 1 while round 2 kills the leader. Only
          `last_run` is cleared, so that Escape leads to the present.
        """
        if isinstance(event, ScenarioStarted):
            planned_s = event.duration_s and event.warmup_s + event.duration_s
            self._window.current_run = CurrentRun(event.shown_name, event.at, planned_s)
        elif isinstance(event, UsersChanged) and self._window.current_run is not None:
            self._window.current_run = replace(self._window.current_run, name=state.running_name)
        elif isinstance(event, SampleRecorded):
            self._count_from_first_request(event.sample.start)
        elif isinstance(event, PhaseChanged) and event.phase in (
            Phase.IDLE,
            Phase.OFFLINE,
            Phase.SEEDING,
            Phase.WARMING,
        ):
            self._window.current_run = None
        match event:
            case ScenarioStarted() if self._window.shows_selection:
                self._window.last_run = None
            case FaultCaused() | FactObserved() if self._window.shows_selection and state.has_open_steps:
                self._window.last_run = None
            case ScenarioStarted() | FaultCaused() | FactObserved(fact=Fact(kind=FactKind.LEADER_LOST)):
                self._window.last_run = None
                if self._window.fitted_run is not None:
                    self._window.go_live()
            case PhaseChanged(phase=Phase.IDLE) if (
                last := state.last_result
            ) is not None and last is not self.last_fitted_result:
                self.last_fitted_result = last
                self._fit_last_run(state, last)

    def _fit_last_run(self, state: UiState, last: ScenarioResult) -> None:
        """Show what the verdict is about: a run, or all trials of a search."""
        steps = state.steps
        if last.is_trial and steps is not None and steps.are_of_session:
            self._window.fit(steps.title, steps.started_at, last.outcome.ended)
        elif (span := state.last_run_span) is not None:
            self._window.fit(last.shown_name, *span)

    def _count_from_first_request(self, sample_start: float) -> None:
        """Move the axis' zero to that of the result's times: a run is announced before its users have started."""
        if (run := self._window.current_run) is not None and not run.has_sample:
            self._window.current_run = replace(run, start=sample_start, has_sample=True)
