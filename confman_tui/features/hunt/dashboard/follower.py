"""The presenter of a hunt: lists its trials for the dashboard, and keeps its answer so far.

A hunt first *searches*: it tries each named pattern of faults, and then perhaps random patterns. If a trial fails, the
hunt *shrinks* that trial's setup, to find a smaller one that still fails. A shrinking trial has an empty ``pattern``.
"""

from dataclasses import replace
from math import ceil
from statistics import fmean

from confman_tui.core.clock import now
from confman_tui.core.errors import Bottleneck
from confman_tui.features.hunt import words
from confman_tui.features.hunt.command import report_hunt
from confman_tui.features.hunt.dashboard.dialogs import LiveHunt
from confman_tui.features.hunt.model import HuntTrial
from confman_tui.features.hunt.page import hunt_page, page_so_far, trial_tone
from confman_tui.features.hunt.search.plan import HuntPlan
from confman_tui.features.hunt.search.runner import HuntProgress, HuntRunner
from confman_tui.presentation.page import ResultPage
from confman_tui.printing.event_printer import Printer
from confman_tui.results.command import CommandResult
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.settings.command_table import HUNT
from confman_tui.settings.faults.patterns import RANDOM
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.runners.follower import RunnerPresenter
from confman_tui.tui.screens.result_dialog import ResultDialog
from confman_tui.tui.start_options import UiOptions
from confman_tui.tui.state.runner_status import RunnerStatus
from confman_tui.tui.state.steps import StepColumn, Steps

_COLUMNS = (
    StepColumn("pattern", left_aligned=True),
    StepColumn("outcome", left_aligned=True),
    StepColumn("writes", 2),
    StepColumn("time", 1),
)
_USUAL_TRIAL_S = 17.0
"""For the estimate until the first trial has ended."""


class HuntFollower(RunnerPresenter):
    def __init__(self, plan: HuntPlan, make_local_cluster: MakeLocalCluster) -> None:
        self._plan = plan
        self._hunt_runner = HuntRunner(plan, make_local_cluster, self.take)
        self._page = page_so_far(self._hunt_runner.result)
        steps = Steps(HUNT, "trial", _COLUMNS, now(), step_s=_USUAL_TRIAL_S)
        super().__init__(plan.announcement, self._hunt_runner, RunnerStatus(HUNT, self._page.head), steps)

    def take(self, progress: HuntProgress) -> None:
        """Take a report of the runner, on the runner's thread: a trial's start, or its end with ``ended_runs``."""
        trial = progress.trial
        # A hunt that keeps going searches on after a failed trial, so its page must not say yet that it shrinks.
        is_searching = bool(trial.pattern) and progress.result.hunt.keep_going
        self._page = page_so_far(progress.result, is_searching=is_searching)
        if progress.ended_runs is None:
            self.steps = self._steps_with_outlook(progress)
            self.begin_step(words.stage_and_title(trial), words.aim_text(trial), {"pattern": words.trial_title(trial)})
        else:
            self._end_trial(trial, progress.ended_runs)
            if progress.warning:
                self.note(progress.warning, "warn", title=Bottleneck.OTHER_PROGRAMS.label)
            self.status = replace(self.status, answer=self._page.head)
        self.publish()

    def _end_trial(self, trial: HuntTrial, runs: CommandResult) -> None:
        cells = {
            "outcome": words.outcome_text(trial),
            "writes": words.writes_text(trial),
            "time": f"{trial.seconds:.0f} s",
        }
        summary = f"{words.stage_and_title(trial)} · {words.explained_outcome_text(trial)}"
        self.end_step(runs, summary, trial_tone(trial), cells)

    def _steps_with_outlook(self, progress: HuntProgress) -> Steps:
        """Return the steps with what is known of the hunt's end, from which the table estimates the time left.

        - Shrinking and random patterns have a time limit, but no number of trials.
        - The named patterns have a number: one trial each, and a second one for each first trial that did not count. If
          random patterns follow, the number of all trials is estimated from the mean length of a trial.
        """
        plan = self._plan
        hunt = progress.result.hunt
        unplanned = replace(self.steps, planned=None, expected=None)
        if not progress.trial.pattern:
            last = hunt.search_trials[-1]
            deadline = last.started + last.seconds + plan.settings.shrink_s
            return replace(unplanned, title=f"{HUNT}, {words.shrinking_stage(progress.trial)}", deadline=deadline)
        search_ends_at = hunt.started + plan.search_s
        if progress.trial.pattern == RANDOM:
            return replace(unplanned, title=f"{HUNT}, random patterns", deadline=search_ends_at)
        first_attempts = hunt.trials[: len(hunt.planned_patterns)]
        retries = sum(bool(trial.why_not_counted) for trial in first_attempts)
        planned = len(hunt.planned_patterns) + retries
        steps = replace(unplanned, planned=planned)
        if plan.settings.watch_s is not None:
            steps = replace(steps, deadline=search_ends_at)
        if not plan.has_random_trials:
            return steps
        trial_s = fmean([trial.seconds for trial in hunt.trials] or [_USUAL_TRIAL_S])
        expected = max(planned, ceil(plan.search_s / max(trial_s, 1.0)))
        return replace(steps, title=f"{HUNT}, named patterns", expected=expected)

    def adapted(self, options: UiOptions) -> UiOptions:
        return replace(options, checks_reads=self._plan.settings.check_reads != "off")

    def final_page(self) -> ResultPage:
        return hunt_page(self._hunt_runner.result)

    def report(self, printer: Printer) -> CommandResult:
        return report_hunt(self._plan, self._hunt_runner.result, printer)

    def result_dialog(self, renderer: ChartRenderer) -> ResultDialog:
        if self.status.has_ended:
            self._page = self.final_page()
        return LiveHunt(lambda: self._page, self._page.title, renderer)
