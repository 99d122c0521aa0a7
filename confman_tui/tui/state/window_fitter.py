"""Fits the time window of the timeline and the graphs to the current run, and afterwards to the last run."""

from dataclasses import replace
from math import inf

from confman_tui.cluster.states import Fact, FactKind
from confman_tui.results.model import ScenarioResult
from confman_tui.session.events import (
    ClusterChanged,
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
        self._leader: str | None = None
        self._leader_changed_at = -inf
        """When a leader was last lost or elected."""

    def continue_from(self, other: WindowFitter) -> None:
        """Take over what the other one knows, as a replay does when it jumps."""
        self.last_fitted_result = other.last_fitted_result
        self._leader = other._leader
        self._leader_changed_at = other._leader_changed_at

    def apply(self, event: Event, state: UiState) -> None:
        """Adjust the window for an event already applied to ``state``.

        - When the session becomes idle with a new result, the window is fitted to that run, unless the leader has
          changed since the run's end. That happens while its writes are read back, and after a restart of the cluster,
          whose check amends the result.
        - A window on a finished run returns to the present when a run starts, a fault is injected, or a leader is lost
          or elected. The view of the cluster tells that too, since the fact is held back while no node responds.
        - A run that the user has selected stays in view when the next run starts, or an election ends. While a long
          command goes on by itself, it also stays through faults: the user can study round 1 while round 2 kills the
          leader.
        """
        self._update_current_run(event, state)
        is_selection_kept = self._window.shows_selection and state.has_open_steps
        match event:
            case ScenarioStarted():
                self._leave_finished_run(stays=self._window.shows_selection)
            case FaultCaused():
                self._leave_finished_run(stays=is_selection_kept)
            case FactObserved(fact=Fact(kind=FactKind.LEADER_LOST, at=at)):
                self._leader_changed_at = max(self._leader_changed_at, at)
                self._leave_finished_run(stays=is_selection_kept)
            case FactObserved() if is_selection_kept:
                self._leave_finished_run(stays=True)
            case ClusterChanged(view) if view.leader != self._leader:
                ends_election = self._leader is None
                self._leader = view.leader
                self._leader_changed_at = view.at
                self._leave_finished_run(stays=self._window.shows_selection if ends_election else is_selection_kept)
            case PhaseChanged(phase=Phase.IDLE) if (
                last := state.last_result
            ) is not None and last is not self.last_fitted_result:
                self.last_fitted_result = last
                if self._leader_changed_at <= last.outcome.ended:
                    self._fit_last_run(state, last)

    def _update_current_run(self, event: Event, state: UiState) -> None:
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

    def _leave_finished_run(self, *, stays: bool) -> None:
        """Return to the present. If the window ``stays`` as it is, Escape leads there."""
        self._window.last_run = None
        if self._window.rests_on_finished_run and not stays:
            self._window.go_live()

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
