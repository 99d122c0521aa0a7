"""The inputs of one redraw of the dashboard's panes: state, history, time and the user's choices."""

from dataclasses import dataclass

from confman_tui.measurement.sample import SecondSample
from confman_tui.results.model import ScenarioResult
from confman_tui.tui.state.rows import Row
from confman_tui.tui.state.runner_status import StepResult
from confman_tui.tui.state.steps import ListedStep
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.time_series.store import LOAD_PHASES, History

MAX_SAMPLE_AGE_S = 3.0


@dataclass(frozen=True, slots=True)
class ReplayPosition:
    position_s: float
    length_s: float
    speed: float
    paused: bool
    ended: bool


@dataclass(frozen=True, slots=True)
class Frame:
    """A snapshot from which the panes are drawn. Times are epoch seconds; ``replay`` is None in a live session."""

    state: UiState
    history: History
    now: float
    events_behind: int | None = None
    """Events that have arrived since the view was frozen; None while it is live."""
    tui_lag_s: float = 0.0
    """The worst recent lag of the TUI's own event loop."""
    quit_started_at: float | None = None
    replay: ReplayPosition | None = None
    selected: Row | ListedStep | None = None
    """The finished run or step that the graphs show because the user has selected it."""

    @property
    def is_before_first_run(self) -> bool:
        """Whether the user starts the runs, and has yet to start one."""
        state = self.state
        if state.is_replay or state.command or state.watch_summary is not None or state.runner is not None:
            return False
        return all(row.shown_saved for row in state.shown_rows) and state.step_row is None and state.steps is None

    @property
    def live_sample(self) -> SecondSample | None:
        """The last second of the load that is running; None if it has ended, or its reports have stopped. A run lasts
        longer than its load: its writes are still read back."""
        sample = self.state.sample
        if sample is None or self.state.phase not in LOAD_PHASES:
            return None
        return sample if self.now - sample.end <= MAX_SAMPLE_AGE_S else None

    @property
    def selected_result(self) -> ScenarioResult | None:
        result = None if self.selected is None else self.selected.result
        if isinstance(result, StepResult) and len(result.runs.runs) == 1:
            return result.runs.runs[0]
        return result if isinstance(result, ScenarioResult) else None
