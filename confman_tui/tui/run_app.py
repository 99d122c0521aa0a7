"""Runs the app, and afterwards prints the summary, errors and the reasons for the exit code."""

from __future__ import annotations

import sys
from contextlib import suppress

from confman_tui.core.streams import try_print
from confman_tui.presentation.page import ResultPage
from confman_tui.results.command import CommandResult
from confman_tui.results.shown_names import NO_NAMES, NodeNames
from confman_tui.results.verdict import Verdict
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.text import clean
from confman_tui.wording.verdicts import exit_code_lines


def run_and_report(app: ConfmanApp) -> None:
    """Run the app. If it fails, undo the faults, end the session as ``q`` does, and say so."""
    app.run()
    if app.has_failed:
        if not app.options.read_only:
            app.session.revive(if_any=True)  # whatever the state says, since it may be what has failed
        app.session.quit(finish_checks=not app.state.are_checks_stopped)
        with suppress(OSError):  # the terminal has closed
            sys.stderr.write("confman-tui: the dashboard has failed; stopping, checking and cleaning up\n")


def print_summary(
    app: ConfmanApp, result: CommandResult, watch_page: ResultPage | None = None, earlier_runs: int = 0
) -> None:
    """Print the result of a session that has ended, and what went wrong in ending it. ``watch_page`` is the result of
    a watch that was closed in order."""
    summarized = CommandResult()
    if app.state.command:
        app.shutdown_problems.clear()  # the command prints them, and its result
    elif summary := app.summary(result, watch_page, earlier_runs):
        try_print(summary)
        summarized = result
    if message := app.exit_message(summarized, has_verdict=watch_page is not None):
        try_print(f"confman-tui: {message}")
    if app.skipped_cleanup:
        sys.stderr.write(f"confman-tui: left at once; {clean(app.skipped_cleanup, 1000)}\n")


def print_exit_reasons(verdict: Verdict, names: NodeNames = NO_NAMES) -> None:
    for line in exit_code_lines(verdict, names):
        sys.stderr.write(f"confman-tui: {clean(line, 2500)}\n")
