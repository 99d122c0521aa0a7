"""The app of a command that starts its own clusters: its runner has a thread of its own, and the view closes when the
runner ends."""

from __future__ import annotations

import contextlib
import os
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import ClassVar, Generic, TypeVar

from textual.binding import Binding, BindingType
from textual.message import Message

from confman_tui.core import errors, event_loop, signals
from confman_tui.session.experiment.fresh_run import StoppableRunner
from confman_tui.settings.setting import PROGRAM
from confman_tui.tui.base_app import STYLESHEET_DIR
from confman_tui.tui.terminal import capabilities
from confman_tui.tui.terminal.restoring import terminal_restorer
from confman_tui.tui.textual_hacks import CrashRecordingApp, write_only_changes

_Result = TypeVar("_Result")


class RunnerEnded(Message):
    pass


class RunnerApp(CrashRecordingApp, Generic[_Result]):
    """Subclasses set `runner`, and give the default screen."""

    TITLE = PROGRAM
    CSS_PATH = STYLESHEET_DIR / "dialogs.tcss"
    CSS = "#experiment-text, #hunt-text { width: 100%; max-width: 100%; height: 100%; padding: 0 1; }"
    ENABLE_COMMAND_PALETTE = ALLOW_SELECT = False
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+c", "interrupt", show=False, priority=True),
        Binding("ctrl+q", "stop", show=False, priority=True),
    ]
    runner: StoppableRunner[_Result]

    def __init__(self, theme: str | None, leave_at_once: Callable[[], object]) -> None:
        capabilities.drop_misleading_variables(os.environ)
        super().__init__()
        self.outcome = Future[_Result]()
        self.worker_thread = threading.Thread(target=self._run_to_end, name="runner", daemon=True)
        self.is_stopping = False
        self._leave_at_once = leave_at_once
        write_only_changes()
        if theme is not None and theme in self.available_themes:
            self.theme = theme

    def show_stopping(self) -> None:
        raise NotImplementedError

    def on_mount(self) -> None:
        self.worker_thread.start()

    def _run_to_end(self) -> None:
        try:
            self.outcome.set_result(event_loop.run(self.runner.run()))
        except BaseException as error:
            self.outcome.set_exception(error)
        self.post_from_runner(RunnerEnded())

    def post_from_runner(self, message: Message) -> None:
        with contextlib.suppress(RuntimeError):  # the view's loop has closed
            self.post_message(message)

    def on_runner_ended(self) -> None:
        self.exit()

    def action_stop(self, interrupted: bool = False) -> None:
        self.is_stopping = True
        self.runner.stop(interrupted=interrupted)
        self.show_stopping()

    def action_interrupt(self) -> None:
        if self.is_stopping:
            self._leave_at_once()
        self.action_stop(interrupted=True)

    def copy(self, text: str, label: str) -> None:
        """Copy ``text`` to the clipboard; ``label`` is unused."""
        if not capabilities.copy_via_tmux(text):
            self.copy_to_clipboard(text)


def run_to_end(make_app: Callable[[Callable[[], None]], RunnerApp[_Result]], finish: Callable[[_Result], int]) -> int:
    """Show the app until its runner has ended, and return the exit code that ``finish`` gives for the result.
    ``make_app`` gets the function that ends the program at once."""
    restore = terminal_restorer()

    def before_exit() -> None:
        app.runner.abandon()
        restore()

    def leave_at_once(signal_name: str = "") -> None:
        before_exit()
        os._exit(errors.EXIT_INTERRUPTED)

    app = make_app(leave_at_once)
    with signals.handle_exit_signals(lambda name: app.runner.stop(interrupted=True), leave_at_once, before_exit):
        try:
            app.run()
        finally:
            if app.worker_thread.is_alive() and not app.outcome.done():  # the terminal has closed, or the view failed
                app.runner.stop(interrupted=True)
                app.worker_thread.join()
        if app.crash is not None:
            raise app.crash
        return finish(app.outcome.result(0))
