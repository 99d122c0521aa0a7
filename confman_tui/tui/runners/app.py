"""The dashboard while a hunt or an experiment runs (`RunnerApp`), and the dashboard after it (`ReturnedApp`).

Both list the runner's steps and can open its result; `AppWithRunner` has what they share. The package's docstring
explains the words and the threads. Only `RunnerThread._run_to_end` runs on the runner's thread.
"""

import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from typing import Any, ClassVar

from textual.binding import Binding, BindingType
from textual.command import CommandPalette
from textual.message import Message

from confman_tui.core import event_loop
from confman_tui.core.clock import now
from confman_tui.core.supervision import start_thread
from confman_tui.session.commands import RefusingSession, SessionCommands
from confman_tui.session.events import Event, Sink
from confman_tui.session.fresh_cluster.fresh_run import StoppableRunner
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.base_app import Panes
from confman_tui.tui.keys.availability import KeyContext, changes_cluster
from confman_tui.tui.keys.feature_actions import OPEN_RESULT
from confman_tui.tui.mailbox import EventsArrived
from confman_tui.tui.runners.dialogs import FinishedStepDialog, RunnerDialog
from confman_tui.tui.runners.follower import RunnerAdvanced, RunnerPresenter
from confman_tui.tui.screens.help import HelpDialog
from confman_tui.tui.start_options import UiOptions
from confman_tui.tui.state import updates
from confman_tui.tui.state.runner_status import StepResult
from confman_tui.tui.state.steps import ListedStep
from confman_tui.tui.state.ui_state import UiState

_NOT_BESIDE_A_RUNNER = ("demo", "retry", "history", "series")
"""The actions that are refused until the runner has ended, beside those that change the cluster."""
_OUTLIVE_A_CLUSTER = (RunnerDialog, HelpDialog, CommandPalette)
"""The dialogs that stay open when the next step begins, because they do not show the live cluster."""


class RunnerEnded(Message):
    """The runner has returned or raised. Its thread posts this message last."""


class RunnerThread(RefusingSession):
    """Runs the runner on a thread of its own, and takes the place of the app's session.

    The app starts its session when it is mounted, and so starts the runner. Every command, such as a fault or a new
    rate, is refused, so that none reaches the session of a step.
    """

    refusal_text = "Not during a hunt or an experiment: it would disturb the measurement."

    def __init__(self, runner: StoppableRunner[Any], post: Callable[[Message], object]) -> None:
        self.clock = now
        self.error: BaseException | None = None
        """What the runner has raised, if anything. `run.run_to_end` reports it on the main thread."""
        self._runner = runner
        self._post = post
        self._thread: threading.Thread | None = None

    def start(self, sink: Sink) -> None:
        super().start(sink)
        self._thread = start_thread(self._run_to_end, name="runner")

    def _run_to_end(self) -> None:
        try:
            event_loop.run(self._runner.run())
        except BaseException as error:
            self.error = error
        with suppress(RuntimeError):  # the app's loop has closed
            self._post(RunnerEnded())

    def join(self, timeout_s: float) -> bool:
        """Wait for the runner's thread; return False if it still runs after ``timeout_s``."""
        if self._thread is None:
            return True
        self._thread.join(timeout_s)
        return not self._thread.is_alive()


class AppWithRunner(ConfmanApp):
    """A dashboard that lists a runner's steps, and opens them and its result."""

    def __init__(self, session: SessionCommands, options: UiOptions, follower: RunnerPresenter) -> None:
        self.follower = follower
        super().__init__(session, options)

    def initial_state(self) -> UiState:
        state = super().initial_state()
        state.runner = self.follower.status
        state.steps = self.follower.steps
        return state

    def why_unavailable_in(self, action: str, context: KeyContext) -> str | None:
        """Return why the action's key does nothing now, or None if the action is available.

        A runner changes the dashboard's rules in three ways:

        - A finished trial or sample has its failures in its own dialog, so the key for failures points there.
        - The key for a feature's result opens that of the runner.
        - While the runner runs, no key may start load or inject a fault. The stop key works at any time, since it stops
          the runner and not a run. In an experiment the right arrow works even at the present time, since it opens the
          result.
        """
        state = context.state
        selected = context.selected_row
        if action == "failures" and isinstance(selected, ListedStep) and isinstance(selected.result, StepResult):
            return f"The failures of {selected.name} are in its details: {self.shown_key('details')} opens them."
        if action == OPEN_RESULT.id and self._shows_runners_result(context) and not context.quitting:
            return None
        if state.is_step_of_runner:
            if action == "stop" or (action == "forward" and self.follower.compares_sides):
                return None
            if changes_cluster(action) or action in _NOT_BESIDE_A_RUNNER:
                return f"Not during the {self.follower.status.name}; {self.shown_key('stop')} stops it."
        return super().why_unavailable_in(action, context)

    def _shows_runners_result(self, context: KeyContext) -> bool:
        """Return whether the key for a result opens the runner's, and not that of a row such as a drill's.

        The dashboard after a runner can have both results. The selected row then decides.
        """
        selected = context.selected_row
        if isinstance(selected, ListedStep) and isinstance(selected.result, StepResult):
            return True
        return context.state.runner is not None and not context.is_row_of_feature_selected

    def action_feature(self, action: str) -> None:
        if action != OPEN_RESULT.id or not self._shows_runners_result(self.key_context()):
            super().action_feature(action)
        elif self.screen is self.dashboard:
            self.push_screen(self.follower.result_dialog(self.renderer))

    def open_step(self, step: ListedStep) -> None:
        if isinstance(step.result, StepResult):
            self.push_screen(FinishedStepDialog(step, step.result, self.renderer))
        else:
            super().open_step(step)


class ReturnedApp(AppWithRunner):
    """The ordinary dashboard that follows a runner, with a new session. It opens with the runner's result on top."""

    def on_mount(self) -> None:
        self.call_after_refresh(self.action_feature, OPEN_RESULT.id)


class RunnerApp(AppWithRunner):
    """Shows each step's session in turn, and closes when the runner has ended.

    Stopping and quitting both ask the runner to stop, and the app stays open while the runner ends its cluster and
    saves. They differ in `ends_program`. Ctrl+C during that wait closes the app at once.
    """

    BINDINGS: ClassVar[list[BindingType]] = [Binding("ctrl+q", "quit", show=False, priority=True)]

    def __init__(self, follower: RunnerPresenter, options: UiOptions) -> None:
        self.runner_thread = RunnerThread(follower.runner, self.post_message)
        super().__init__(self.runner_thread, options, follower)
        self.ends_program = False
        """Whether the user has quit or a signal has arrived, so that no dashboard follows."""
        self.was_interrupted = False
        """Whether Ctrl+C or a signal has stopped the runner, whose result then says ``interrupted``."""
        self._is_stopping = False
        follower.post = self.post_message

    def initial_state(self) -> UiState:
        state = super().initial_state()
        state.cluster_found = True  # the panes stay while a step's cluster starts
        state.phase_since = self.options.clock()
        return state

    def on_runner_advanced(self, message: RunnerAdvanced) -> None:
        """Show that a step has begun or ended. A step that has just begun is known by its new mailbox."""
        self.on_events_arrived(EventsArrived())  # the last events of a step belong to its own history
        if message.mailbox is not self.mailbox:
            self._show_new_session(message)
        self.state.runner = replace(message.status, is_stopping=self._is_stopping)
        self.state.steps = message.steps
        self.on_events_arrived(EventsArrived())
        self.draw(Panes.ALL)

    def _show_new_session(self, message: RunnerAdvanced) -> None:
        """Switch to the new step's mailbox and history, with a fresh state that has nothing of the last cluster."""
        history = message.steps.entries[-1].history
        assert history is not None
        self._close_views_of_the_cluster()
        before = self.state
        self.state = self.initial_state()
        # The panes redraw when these counters change, so the counters must not start again from zero.
        self.state.event_count = before.event_count
        self.state.log.continue_revisions_of(before.log)
        for notice in message.notices:
            updates.apply(self.state, notice, notice.at)
        self.history = history
        self.mailbox = message.mailbox
        self.runner_thread.sink = self.mailbox.put
        self.frozen_frame = None
        self.window.unfreeze()
        self.window.current_run = None
        if not self.window.shows_selection:
            self.window.go_live()
            self.dashboard.timeline.action_drop_cursor()

    def _close_views_of_the_cluster(self) -> None:
        """Close the views of the last step's cluster, such as a node's view, with any dialog on top of them."""
        while len(self.screen_stack) > 1 and not isinstance(self.screen_stack[1], _OUTLIVE_A_CLUSTER):
            self.pop_screen()
            self.drop_typed_ahead()

    def on_runner_ended(self) -> None:
        self.exit()

    @property
    def session_ended(self) -> bool:
        """Always False: when a step's session ends, the runner may still have further steps."""
        return False

    @property
    def _is_measuring_a_sample(self) -> bool:
        """Whether this process generates the load of an experiment's sample now.

        Drawing takes CPU time from that load. If each event caused a redraw, the side with more events would be slowed
        more, and look worse than it is. So the app draws once per second, whatever happens.
        """
        return self.follower.compares_sides and self.state.loads_in_process

    @property
    def draws_once_per_second(self) -> bool:
        return self._is_measuring_a_sample or super().draws_once_per_second

    def draw_soon(self) -> None:
        if not self._is_measuring_a_sample:
            super().draw_soon()

    def announce(self, event: Event) -> None:
        """Show no toast and open no dialog: both would delay the step's requests. The event log has the news."""

    def action_earlier(self) -> None:
        if self.follower.compares_sides:
            self.action_feature(OPEN_RESULT.id)  # in the result, the arrows choose the metric
        else:
            super().action_earlier()

    def action_later(self) -> None:
        if self.follower.compares_sides:
            self.action_feature(OPEN_RESULT.id)
        else:
            super().action_later()

    def action_stop(self) -> None:
        self._is_stopping = True
        self.follower.runner.stop(interrupted=self.was_interrupted)
        self.state.runner = replace(self.follower.status, is_stopping=True)
        self.draw()

    async def action_quit(self) -> None:
        self.begin_quit()

    async def action_interrupt(self) -> None:
        self.was_interrupted = True
        if self._is_stopping:
            self.quit_now()
        else:
            self.begin_quit()

    def begin_quit(self) -> None:
        self.ends_program = True
        self.action_stop()

    def request_quit(self, exit_code: int | None = None) -> None:
        """Quit because of a signal.

        The base class only posts a message, which the app never handles while its terminal accepts no output. So the
        runner is also stopped directly, to end its cluster in any case.
        """
        self.ends_program = True
        self.was_interrupted = True
        self.follower.runner.stop(interrupted=True)
        super().request_quit(exit_code)
