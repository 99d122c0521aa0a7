"""The trials of a capacity search in the dashboard's table."""

from dataclasses import replace

from confman_tui.features.capacity.page.tables import trial_outcome_text
from confman_tui.features.capacity.result import CapacitySearch
from confman_tui.features.capacity.trials import MAX_TRIALS, Trial, TrialOutcome, expected_trial_count
from confman_tui.results.model import ScenarioResult
from confman_tui.results.verdict import verdict_of
from confman_tui.session.events import Event, ScenarioStarted, SeriesEnded, SeriesStepEnded
from confman_tui.settings.command_table import CAPACITY
from confman_tui.tui.state.step_cells import RESULT_COLUMN, RUN_COLUMNS, with_result
from confman_tui.tui.state.steps import ListedStep, StepColumn, Steps


def first_steps(started: ScenarioStarted) -> Steps:
    # With `step_s`, the first trial would show "at most … left". That would be no true maximum, because `step_s`
    # covers only a trial's load and not the checks after it.
    return Steps(
        "capacity",
        "trial",
        (StepColumn("rate"), *RUN_COLUMNS),
        started.at,
        planned=MAX_TRIALS,
        may_end_sooner=True,
        are_of_session=True,
        feature_name=CAPACITY,
    )


def steps_after(event: Event, steps: Steps) -> Steps:
    match event:
        case SeriesStepEnded(CapacitySearch() as search):
            return replace(_with_last_trial(steps, search), expected=expected_trial_count(search.capacity))
        case SeriesEnded(CapacitySearch() as search):
            return replace(_with_last_trial(steps.ended(), search), answer_index=search.capacity.best_trial_index)
        case _:
            return steps


def _with_last_trial(steps: Steps, search: CapacitySearch) -> Steps:
    """Add to the last step whether its trial sustained the rate, which the search decides after the run has ended."""
    # Steps and trials are matched by position. A step is listed when its run starts, but a trial is recorded only
    # when the search has evaluated that run.
    trials = search.capacity.trials
    if not trials or len(trials) != len(steps.entries):
        return steps
    *earlier, last = steps.entries
    return replace(steps, entries=(*earlier, with_trial(last, search.results[-1], trials[-1])))


def with_trial(step: ListedStep, result: ScenarioResult, trial: Trial) -> ListedStep:
    """Fill a step with its run's result. A failed check, such as a lost write, outranks the trial's outcome."""
    step = with_result(step, result)
    if verdict_of(result).exit_code:
        return step
    text = trial_outcome_text(trial)
    cells = {**step.cells, RESULT_COLUMN.title: text}
    return replace(step, cells=cells, summary=text, tone="good" if trial.outcome is TrialOutcome.SUSTAINED else "warn")
