"""The base of the presenters, which turn a runner's progress into what the dashboard shows.

The runner calls its presenter on the runner's thread. Rows and result pages are computed there between two steps, so
that this work never competes with a step's load. The app gets immutable snapshots, as `RunnerAdvanced` messages.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any

from textual.message import Message

from confman_tui.core.clock import now
from confman_tui.presentation.page import ResultPage, Tone
from confman_tui.printing.event_printer import Printer
from confman_tui.results.command import CommandResult
from confman_tui.results.timeline.incidents import first_request_at
from confman_tui.session.events import Event, Level, NoticeGiven
from confman_tui.session.fresh_cluster.fresh_run import StoppableRunner
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.mailbox import Mailbox
from confman_tui.tui.screens.result_dialog import ResultDialog
from confman_tui.tui.start_options import UiOptions
from confman_tui.tui.state.runner_status import RunnerStatus, StepResult
from confman_tui.tui.state.steps import ListedStep, Steps
from confman_tui.tui.time_series.store import History

STEPS_WITH_GRAPHS = 40
"""Earlier steps lose their graphs unless they failed, so that a night's hunt does not fill the memory."""
MAX_NOTICES = 50
_LEVEL_BY_TONE: dict[Tone, Level] = {"bad": Level.ERROR, "warn": Level.WARNING}


@dataclass
class RunnerAdvanced(Message):
    """A step has begun or ended. The message has all that the app shows of the runner."""

    status: RunnerStatus
    steps: Steps
    mailbox: Mailbox
    """Has the events of the latest step's session, and of no other."""
    notices: tuple[NoticeGiven, ...]
    """The runner's announcement, its warnings and a line for each ended step. A step's event log begins with them."""


class RunnerPresenter(ABC):
    """Keeps the table of steps and the status of one runner, and sends them to the app.

    A subclass creates its runner, and gives it a callback for progress. That callback calls `begin_step` or `end_step`,
    and then `publish`. The abstract methods are called on the main thread.
    """

    compares_sides = False
    """Whether the steps' speeds are compared. Drawing must then slow each alike, and the arrows open the result."""

    def __init__(
        self,
        announcement: str,
        runner: StoppableRunner[Any],
        status: RunnerStatus,
        steps: Steps,
    ) -> None:
        self.announcement = announcement
        self.runner = runner
        self.status = status
        self.steps = steps
        self.post: Callable[[Message], object] = lambda message: None
        """Sends a message to the app from any thread. `RunnerApp` sets this before the runner starts."""
        self._mailbox = Mailbox(self.post)
        self._notices: tuple[NoticeGiven, ...] = ()
        runner.event_sink = self._pass_on
        self.note(announcement, title=f"{status.name} started")

    @abstractmethod
    def adapted(self, options: UiOptions) -> UiOptions:
        """Return the options with what the steps' runs check, for which the dashboard keeps room."""

    @abstractmethod
    def final_page(self) -> ResultPage:
        """Return the page of the runner's result, worded as final and not as "so far"."""

    @abstractmethod
    def report(self, printer: Printer) -> CommandResult:
        """Write the reports of the runner's result, and print it."""

    @abstractmethod
    def result_dialog(self, renderer: ChartRenderer) -> ResultDialog:
        """Return the dialog of the runner's result. While the runner runs, the dialog updates after each step."""

    def note(self, text: str, tone: Tone = "plain", *, title: str = "") -> None:
        """Add a line to the event logs of the steps that begin from now on."""
        notice = NoticeGiven(_LEVEL_BY_TONE.get(tone, Level.INFO), text, now(), title=title)
        self._notices = (*self._notices, notice)[-MAX_NOTICES:]

    def begin_step(self, title: str, aim: str, cells: dict[str, str]) -> None:
        """Add a running step to the table, with an empty history for its graphs and a new mailbox for its events.

        ``title`` and ``aim`` go into the header. ``cells`` are the row's texts that are known already, by column title.
        """
        name = f"{self.steps.noun} {len(self.steps.entries) + 1}"
        self.steps = self.steps.with_step(ListedStep(name, cells, now(), history=History()))
        self.status = replace(self.status, step_title=title, aim=aim)
        self._mailbox = Mailbox(self.post)

    def end_step(self, runs: CommandResult, summary: str, tone: Tone, cells: dict[str, str]) -> None:
        """Complete the running step's row with the ``runs`` of its session and the remaining ``cells``.

        The step's start moves to its first request, so that its graphs leave out the start of the cluster.
        """
        step = self.steps.entries[-1]
        ended = replace(
            step,
            cells={**step.cells, **cells},
            start=min(map(first_request_at, runs.runs), default=step.start),
            end=now(),
            tone=tone,
            summary=summary,
            result=StepResult(self.status.aim, runs),
        )
        self.steps = self.steps.with_step(ended)
        self.note(f"{step.name}: {summary}", tone, title=f"{step.name}: {cells.get('outcome', 'ended')}")
        oldest = len(self.steps.entries) - STEPS_WITH_GRAPHS - 1
        if oldest >= 0 and self.steps.entries[oldest].tone != "bad":
            self._drop_graphs(oldest)

    def _drop_graphs(self, index: int) -> None:
        step = self.steps.entries[index]
        summary = f"{step.summary} · its graphs are in the run history"
        self.replace_step(index, replace(step, history=History(), summary=summary))

    def replace_step(self, index: int, step: ListedStep) -> None:
        entries = self.steps.entries
        self.steps = replace(self.steps, entries=(*entries[:index], step, *entries[index + 1 :]))

    def publish(self) -> None:
        """Send the present steps and status to the app."""
        with suppress(RuntimeError):  # the app's loop has closed
            self.post(RunnerAdvanced(self.status, self.steps, self._mailbox, self._notices))

    def _pass_on(self, event: Event) -> None:
        """Put an event of the running step's session into that step's mailbox."""
        self._mailbox.put(event)
