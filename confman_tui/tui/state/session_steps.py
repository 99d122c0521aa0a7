"""Keeps the list of steps that the dashboard's table shows during a long activity, from the session's events.

The *steps* of a series (runs in which one setting changes) are runs of their own, whose live numbers `updates` keeps in
``state.step_row``. A feature may give such steps its own title and columns, or list steps within a single run, such as
the rounds of a drill. That row is then None.
"""

from dataclasses import replace

from confman_tui.results.model import ScenarioResult
from confman_tui.results.tree import with_run
from confman_tui.session import events
from confman_tui.session.events import Phase, ScenarioStarted
from confman_tui.tui.state import step_cells
from confman_tui.tui.state.steps import ListedStep, Steps
from confman_tui.tui.state.ui_state import UiState

_PHASES_AFTER_A_COMMAND = (Phase.IDLE, Phase.OFFLINE, Phase.CLOSED)


def steps_after(event: events.Event, state: UiState, now: float) -> Steps | None:
    """Return the new value of ``state.steps``. The event must already have been applied to the rest of the state."""
    steps = state.steps
    if steps is not None and not (steps.are_of_session or steps.has_ended):
        # A bug hunt or an A/B experiment is running. It lists its own steps, of which this whole session is only one.
        return steps
    match event:
        case ScenarioStarted() if state.step_row is not None:
            return _with_started_run(state, event)
        case ScenarioStarted() if (begun := _steps_of_feature(state, event)) is not None:
            return begun
        case events.RunAmended(run) if steps is not None:
            return replace(steps, entries=tuple(_amended(step, run) for step in steps.entries))
    if steps is None or steps.has_ended:
        return steps
    if isinstance(event, events.PhaseChanged) and event.phase in _PHASES_AFTER_A_COMMAND:
        return steps.ended()
    steps = _within_run_after(event, steps) if state.step_row is None else _series_after(event, state, steps)
    return state.feature_of_steps.steps_after(event, steps, state, now)


def _steps_of_feature(state: UiState, started: ScenarioStarted) -> Steps | None:
    return next(filter(None, (feature.first_steps(started, state) for feature in state.features.values())), None)


def _within_run_after(event: events.Event, steps: Steps) -> Steps:
    """End the steps within a run together with its load."""
    match event:
        case events.PhaseChanged(phase=Phase.VERIFYING) | events.ScenarioEnded() | ScenarioStarted():
            return steps.ended()
        case _:
            return steps


def _with_started_run(state: UiState, started: ScenarioStarted) -> Steps:
    steps = state.steps
    if steps is None or steps.has_ended:
        steps = _steps_of_feature(state, started) or _new_series(state, started)
    if started.run > 1:  # a step's row has its last repeat, as a scenario's row does
        steps = replace(steps, entries=steps.entries[:-1])
    name = f"{steps.noun} {len(steps.finished) + 1}"
    return steps.with_step(ListedStep(name, step_cells.setting_cells(started), started.at))


def _new_series(state: UiState, started: ScenarioStarted) -> Steps:
    """Return empty steps for the series of all scenarios that were started together."""
    steps = steps_of_series(started)
    if started.planned_steps and state.queued_scenarios:
        return replace(steps, noun="run", planned=started.planned_steps * (1 + len(state.queued_scenarios)))
    return steps


def steps_of_series(started: ScenarioStarted) -> Steps:
    """Return empty steps for the series that begins with this run."""
    step_s = started.duration_s and (started.warmup_s + started.duration_s) * started.runs
    columns = step_cells.series_columns(started.series_kind)
    return Steps(
        "series", "step", columns, started.at, planned=started.planned_steps, step_s=step_s, are_of_session=True
    )


def _series_after(event: events.Event, state: UiState, steps: Steps) -> Steps:
    row = state.step_row
    running = steps.running
    assert row is not None
    match event:
        case events.SampleRecorded() if running is not None:
            return steps.with_step(replace(running, cells={**running.cells, **step_cells.live_cells(row)}))
        case events.PhaseChanged(phase=Phase.VERIFYING) if running is not None and row.start_event is not None:
            return steps.with_step(replace(running, cells=step_cells.verifying_cells(row.start_event)))
        case events.ScenarioEnded(result) if running is not None:
            start, end = row.span or (running.start, result.outcome.ended)
            return steps.with_step(step_cells.with_result(replace(running, start=start, end=end), result))
        case events.SeriesEnded() if not state.queued_scenarios:
            return steps.ended()
    return steps


def _amended(step: ListedStep, run: ScenarioResult) -> ListedStep:
    """Return the step with a run's corrected result, or unchanged if that run is no part of the step."""
    if isinstance(step.result, ScenarioResult) and (result := with_run(step.result, run)) is not step.result:
        return step_cells.with_result(step, result)
    return step
