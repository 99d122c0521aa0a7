"""Shows a running experiment. The runner has a thread of its own, and the view closes when the runner ends."""

from __future__ import annotations

import contextlib
import os
import sys
import threading
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import replace
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.message import Message

from confman_tui.core import errors, event_loop, signals
from confman_tui.headless import Printer, finish_experiment
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.presentation.page import Headline, Remark, ResultPage
from confman_tui.results.comparison.experiment import ExperimentResult
from confman_tui.session.cluster_access.connection import MakeDemo
from confman_tui.session.experiment.plan import ExperimentPlan, time_text
from confman_tui.session.experiment.runner import ExperimentProgress, ExperimentRunner
from confman_tui.settings.setting import AB, PROGRAM
from confman_tui.tui.base_app import STYLESHEET_DIR
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.experiment.dialog import ExperimentDialog, ShownExperiment
from confman_tui.tui.terminal import capabilities
from confman_tui.tui.terminal.restoring import terminal_restorer
from confman_tui.tui.textual_hacks import CrashRecordingApp, write_only_changes

_MAX_NOTICES = 3


class ExperimentAdvanced(Message):
    def __init__(self, shown: ShownExperiment, progress: ExperimentProgress) -> None:
        super().__init__()
        self.shown, self.progress = shown, progress


class ExperimentEnded(Message):
    pass


class LiveExperiment(ExperimentDialog):
    BINDINGS: ClassVar[list[BindingType]] = [Binding("s,q", "app.stop", "Stop", show=False)]

    def __init__(self, plan: ExperimentPlan) -> None:
        super().__init__(ShownExperiment.of(ExperimentResult(plan.experiment)), f"{PROGRAM} {AB}", ChartRenderer())
        self.status = plan.announcement
        self.notices: list[str] = []

    @property
    def border_keys(self) -> str:
        return "← → metric · ↑ ↓ scroll · s stop and keep the finished pairs"

    def shown_page(self) -> ResultPage:
        """Return the page of the pairs so far, with the progress and the latest notices."""
        page = self.shown.page
        badge = page.head.badge if self.shown.history else replace(page.head.badge, glyph="…", tone="plain")
        head = Headline(replace(badge, state=f"so far: {badge.state}"), self.status)
        notices = (Remark("experiment", "warning", text) for text in self.notices)
        return replace(page, head=head, warnings=(*page.warnings, *notices))

    def action_dismiss_dialog(self) -> None:
        """Stay open, since there is nothing behind this screen."""


class ExperimentApp(CrashRecordingApp):
    TITLE = PROGRAM
    CSS_PATH = STYLESHEET_DIR / "dialogs.tcss"
    CSS = "#experiment-text { width: 100%; max-width: 100%; height: 100%; padding: 0 1; }"
    ENABLE_COMMAND_PALETTE = ALLOW_SELECT = False
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+c", "interrupt", show=False, priority=True),
        Binding("ctrl+q", "stop", show=False, priority=True),
    ]

    def __init__(self, plan: ExperimentPlan, make_demo: MakeDemo, leave_at_once: Callable[[], object]) -> None:
        capabilities.drop_misleading_variables(os.environ)
        super().__init__()
        self.view = LiveExperiment(plan)
        self.runner = ExperimentRunner(plan, make_demo, self._post_progress)
        self.outcome = Future[ExperimentResult]()
        self.worker_thread = threading.Thread(target=self._run_experiment, name="experiment", daemon=True)
        self._leave_at_once = leave_at_once
        self._latest = self.view.shown
        self._stopping = False
        write_only_changes()
        if plan.settings.theme in self.available_themes:
            self.theme = plan.settings.theme

    def get_default_screen(self) -> LiveExperiment:
        return self.view

    def on_mount(self) -> None:
        self.worker_thread.start()

    def _run_experiment(self) -> None:
        try:
            self.outcome.set_result(event_loop.run(self.runner.run()))
        except BaseException as error:
            self.outcome.set_exception(error)
        self._post(ExperimentEnded())

    def _post_progress(self, progress: ExperimentProgress) -> None:
        """Hand the progress to the view. Runs on the runner's thread, and computes only between two samples."""
        if progress.result is not self._latest.result:
            self._latest = ShownExperiment.of(progress.result)
        self._post(ExperimentAdvanced(self._latest, progress))

    def _post(self, message: Message) -> None:
        with contextlib.suppress(RuntimeError):  # the view's loop has closed
            self.post_message(message)

    def on_experiment_advanced(self, message: ExperimentAdvanced) -> None:
        view, progress = self.view, message.progress
        view.shown = message.shown
        if progress.notice:
            view.notices = [*view.notices, progress.notice][-_MAX_NOTICES:]
        if not self._stopping:
            view.status = f"{progress.place}: {progress.activity} · {time_text(progress.left_s)} left"
        view.update_content()

    def on_experiment_ended(self) -> None:
        self.exit()

    def action_stop(self, interrupted: bool = False) -> None:
        self._stopping = True
        self.runner.stop(interrupted=interrupted)
        self.view.status = "stopping the cluster and saving the finished pairs (^C quits at once)"
        self.view.update_content()

    def action_interrupt(self) -> None:
        if self._stopping:
            self._leave_at_once()
        self.action_stop(interrupted=True)

    def copy(self, text: str, label: str) -> None:
        """Copy ``text`` to the clipboard; ``label`` is unused."""
        if not capabilities.copy_via_tmux(text):
            self.copy_to_clipboard(text)


def run_live_experiment(plan: ExperimentPlan, make_demo: MakeDemo) -> int:
    """Run the experiment in its live view, then print its result; return the exit code."""
    prepare_locust()  # on the main thread, since importing Locust registers a signal handler
    printer, restore = Printer(sys.stderr), terminal_restorer()

    def before_exit() -> None:
        app.runner.abandon()
        restore()

    def leave_at_once(signal_name: str = "") -> None:
        before_exit()
        os._exit(errors.EXIT_INTERRUPTED)

    app = ExperimentApp(plan, make_demo, leave_at_once)
    printer.print_line(plan.announcement)
    with signals.handle_exit_signals(lambda name: app.runner.stop(interrupted=True), leave_at_once, before_exit):
        try:
            app.run()
        finally:
            if app.worker_thread.is_alive() and not app.outcome.done():  # the terminal has closed, or the view failed
                app.runner.stop(interrupted=True)
                app.worker_thread.join()
        if app.crash is not None:
            raise app.crash
        return finish_experiment(plan, app.outcome.result(0), printer)
