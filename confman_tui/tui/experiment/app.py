"""Shows a running experiment."""

from __future__ import annotations

import sys
from collections.abc import Callable
from dataclasses import replace
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.message import Message

from confman_tui.headless import Printer, finish_experiment
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.presentation.page import Headline, Remark, ResultPage
from confman_tui.results.comparison.experiment import ExperimentResult
from confman_tui.session.cluster_access.demo_start import MakeDemo
from confman_tui.session.experiment.plan import ExperimentPlan, time_text
from confman_tui.session.experiment.runner import ExperimentProgress, ExperimentRunner
from confman_tui.settings.command_table import AB
from confman_tui.settings.setting import PROGRAM
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.experiment.dialog import ExperimentDialog, ShownExperiment
from confman_tui.tui.experiment.runner_app import RunnerApp, run_to_end
from confman_tui.tui.keys.border import SCROLL, BorderKeys

_MAX_NOTICES = 3


class ExperimentAdvanced(Message):
    def __init__(self, shown: ShownExperiment, progress: ExperimentProgress) -> None:
        super().__init__()
        self.shown = shown
        self.progress = progress


class LiveExperiment(ExperimentDialog):
    BINDINGS: ClassVar[list[BindingType]] = [Binding("s,q", "app.stop", "Stop", show=False)]

    def __init__(self, plan: ExperimentPlan) -> None:
        super().__init__(ShownExperiment.of(ExperimentResult(plan.experiment)), f"{PROGRAM} {AB}", ChartRenderer())
        self.status = plan.announcement
        self.notices: list[str] = []

    @property
    def border_keys(self) -> BorderKeys:
        return (("← →", "metric"), SCROLL, ("s", "stop and keep the finished pairs"))

    def shown_page(self) -> ResultPage:
        """Return the page of the pairs so far, with the progress and the latest notices."""
        page = self.shown.page
        badge = page.head.badge if self.shown.history else replace(page.head.badge, glyph="…", tone="plain")
        head = Headline(replace(badge, state=f"so far: {badge.state}"), self.status)
        notices = (Remark("experiment", "warning", text) for text in self.notices)
        return replace(page, head=head, warnings=(*page.warnings, *notices))

    def action_dismiss_dialog(self) -> None:
        """Stay open, since there is nothing behind this screen."""


class ExperimentApp(RunnerApp[ExperimentResult]):
    def __init__(self, plan: ExperimentPlan, make_demo: MakeDemo, leave_at_once: Callable[[], object]) -> None:
        super().__init__(plan.settings.theme, leave_at_once)
        self.view = LiveExperiment(plan)
        self.runner = ExperimentRunner(plan, make_demo, self._post_progress)
        self._latest = self.view.shown

    def get_default_screen(self) -> LiveExperiment:
        return self.view

    def _post_progress(self, progress: ExperimentProgress) -> None:
        """Hand the progress to the view. Runs on the runner's thread, and computes only between two samples."""
        if progress.result is not self._latest.result:
            self._latest = ShownExperiment.of(progress.result)
        self.post_from_runner(ExperimentAdvanced(self._latest, progress))

    def on_experiment_advanced(self, message: ExperimentAdvanced) -> None:
        view = self.view
        progress = message.progress
        view.shown = message.shown
        if progress.notice:
            view.notices = [*view.notices, progress.notice][-_MAX_NOTICES:]
        if not self.is_stopping:
            view.status = f"{progress.place}: {progress.activity} · {time_text(progress.left_s)} left"
        view.update_content()

    def show_stopping(self) -> None:
        self.view.status = "stopping the cluster and saving the finished pairs (^C quits at once)"
        self.view.update_content()


def run_live_experiment(plan: ExperimentPlan, make_demo: MakeDemo) -> int:
    """Run the experiment in its live view, then print its result; return the exit code."""
    prepare_locust()  # on the main thread, since importing Locust registers a signal handler
    printer = Printer(sys.stderr)
    printer.print_line(plan.announcement)
    return run_to_end(
        lambda leave_at_once: ExperimentApp(plan, make_demo, leave_at_once),
        lambda result: finish_experiment(plan, result, printer),
    )
