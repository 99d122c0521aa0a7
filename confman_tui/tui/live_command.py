"""Runs ``drill`` and ``capacity`` in the dashboard's live views. They do exactly what they do headless, and print the
same result once the dashboard has closed."""

from __future__ import annotations

import sys
from collections.abc import Callable
from functools import partial

from confman_tui import headless
from confman_tui.presentation.printed_summary import CommandOutput
from confman_tui.results.command import CommandResult
from confman_tui.session.cluster_access.demo_start import MakeDemo
from confman_tui.session.event_printer import Printer
from confman_tui.session.events import Event, Level, NoticeGiven
from confman_tui.session.session_thread import SessionCommand, SessionThread
from confman_tui.settings import ResolvedSettings, Settings
from confman_tui.settings.command_table import DRILL
from confman_tui.tui.interactive import run_dashboard
from confman_tui.tui.shutdown_notices import is_in_summary


class DeferredPrinter(Printer):
    """Keeps a command's warnings, errors and result until the terminal is free."""

    def __init__(self) -> None:
        super().__init__(sys.stderr)
        self._bar = None  # the dashboard shows the progress
        self._notices: list[NoticeGiven] = []
        self._has_summary = False
        self._waiting: list[Callable[[], None]] = []

    def __call__(self, event: Event) -> None:
        if isinstance(event, NoticeGiven) and event.level is not Level.INFO:
            self._notices.append(event)

    def print_line(self, text: str) -> None:
        self._waiting.append(partial(super().print_line, text))

    def print_result(self, output: CommandOutput, *, as_json: bool) -> None:
        self._has_summary = not as_json
        self._waiting.append(partial(super().print_result, output, as_json=as_json))

    def flush(self, result: CommandResult) -> None:
        """Print the warnings that the summary of ``result`` lacks, and then all the rest."""
        rest = self._waiting
        self._waiting = []
        for notice in self._notices:
            if not (self._has_summary and result.parts and is_in_summary(notice, result)):
                super().__call__(notice)
        self._waiting += rest
        while self._waiting:
            self._waiting.pop(0)()


def run_live_command(resolved: ResolvedSettings, make_demo: MakeDemo) -> int:
    """Run the command until it ends or the user stops it, and return its exit code."""
    printer = DeferredPrinter()

    def run_task(settings: Settings, make_demo: MakeDemo, task: headless.SessionTask, _: Printer) -> int:
        command = SessionCommand(partial(headless.run_and_close, task=task, printer=printer), printer)
        session = SessionThread(settings, make_demo, command)
        return run_dashboard(resolved, session, print_result=lambda: printer.flush(session.result))[0]

    front_end = headless.run_drill if resolved.settings.command == DRILL else headless.run_capacity
    return front_end(resolved.settings, make_demo, printer, run_task)
