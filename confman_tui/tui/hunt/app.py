"""Shows a running hunt: the present trial's graphs, and a row for each trial."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container
from textual.message import Message
from textual.widgets import Static

from confman_tui.headless import Printer, finish_hunt
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.presentation.building.hunt_page import trials_table
from confman_tui.presentation.graphs.of_trial import trial_graphs
from confman_tui.presentation.page import Tone
from confman_tui.results.hunt.result import HuntResult
from confman_tui.session.cluster_access.demo_start import MakeDemo
from confman_tui.session.hunt.plan import HuntPlan
from confman_tui.session.hunt.runner import HuntProgress, HuntRunner
from confman_tui.settings.command_table import HUNT
from confman_tui.settings.setting import PROGRAM
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.experiment.runner_app import RunnerApp, run_to_end
from confman_tui.tui.keys.border import SCROLL, BorderKeys
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.result_dialog import ResultDialog, text_block
from confman_tui.wording import of_hunts as words

_STOPPING = "stopping the cluster and saving the trials (^C quits at once)"


class HuntAdvanced(Message):
    def __init__(self, progress: HuntProgress) -> None:
        super().__init__()
        self.progress = progress


class LiveHunt(ResultDialog):
    BINDINGS: ClassVar[list[BindingType]] = [Binding("s,q", "app.stop", "Stop", show=False)]

    def __init__(self, announcement: str, renderer: ChartRenderer) -> None:
        super().__init__(renderer)
        self.progress: HuntProgress | None = None
        self.is_stopping = False
        self._announcement = announcement

    @property
    def border_keys(self) -> BorderKeys:
        return (SCROLL, ("s", "stop and show the result so far"))

    def compose(self) -> ComposeResult:
        with Box(f"{PROGRAM} {HUNT}", self.border_keys, wide=True, id="hunt-text"):
            yield Static(id="verdict", markup=False)
            yield Container(id="graphs")
            yield Static(id="rest", markup=False)

    def content_version(self) -> object:
        return self.progress, self.is_stopping

    def update_content(self) -> None:
        progress = self.progress
        if progress is None:
            self.write("verdict", text_block((self._announcement, "plain")))
            return
        tone: Tone = "plain" if progress.result.violation is None else "bad"
        status = _STOPPING if self.is_stopping else words.running_trial_text(progress.trial, progress.activity)
        aim = words.aim_text(progress.trial)
        self.write("verdict", text_block((words.so_far_text(progress.result), tone), (status, "warn"), (aim, "plain")))
        self.draw(trial_graphs(progress.load))
        self.write("rest", trials_table(progress.result, latest_first=True))

    def action_dismiss_dialog(self) -> None:
        """Stay open, since there is nothing behind this screen."""


class HuntApp(RunnerApp[HuntResult]):
    def __init__(self, plan: HuntPlan, make_demo: MakeDemo, leave_at_once: Callable[[], object]) -> None:
        super().__init__(plan.settings.theme, leave_at_once)
        self._chart_renderer = ChartRenderer()
        self.view = LiveHunt(plan.announcement, self._chart_renderer)
        self.runner = HuntRunner(plan, make_demo, lambda progress: self.post_from_runner(HuntAdvanced(progress)))

    def get_default_screen(self) -> LiveHunt:
        return self.view

    def on_unmount(self) -> None:
        self._chart_renderer.close()

    def on_hunt_advanced(self, message: HuntAdvanced) -> None:
        self.view.progress = message.progress

    def show_stopping(self) -> None:
        self.view.is_stopping = True
        self.view.update_content()


def run_live_hunt(plan: HuntPlan, make_demo: MakeDemo) -> int:
    """Run the hunt in its live view, then print its result; return the exit code."""
    prepare_locust()  # on the main thread, since importing Locust registers a signal handler
    printer = Printer(sys.stderr)
    printer.print_line(plan.announcement)
    return run_to_end(
        lambda leave_at_once: HuntApp(plan, make_demo, leave_at_once), lambda result: finish_hunt(plan, result, printer)
    )
