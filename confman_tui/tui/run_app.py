"""Runs the app, and afterwards prints the summary, errors and the reasons for the exit code."""

from __future__ import annotations

import sys
import traceback

from confman_tui.core.streams import try_print
from confman_tui.presentation.page import ResultPage
from confman_tui.results.command import CommandResult
from confman_tui.results.shown_names import NO_NAMES, NodeNames
from confman_tui.results.verdict import Verdict
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.text import clean
from confman_tui.wording.verdicts import exit_code_lines


def _printable_line_with_indent(line: str) -> str:
    return line[: len(line) - len(line.lstrip())] + clean(line, 400)


def run_and_report(app: ConfmanApp) -> None:
    """Run the app, and print its traceback if it crashes."""
    app.run()
    if app.crash is not None:
        app.session.quit()
        reason = clean(f"{type(app.crash).__name__}: {app.crash}", 400)
        for line in traceback.format_exception(app.crash):
            sys.stderr.write("".join(f"{_printable_line_with_indent(part)}\n" for part in line.splitlines()))
        sys.stderr.write(f"confman-tui: internal error in the dashboard: {reason}\n")


def print_summary(app: ConfmanApp, result: CommandResult, watch_page: ResultPage | None = None) -> None:
    """Print the result of a session that has ended, and what went wrong in ending it. ``watch_page`` is the result of
    a watch that was closed in order."""
    summarized = CommandResult()
    if app.state.command:
        app.shutdown_problems.clear()  # the command prints them, and its result
    elif summary := app.summary(result, watch_page):
        try_print(summary)
        summarized = result
    if message := app.exit_message(summarized, has_verdict=watch_page is not None):
        try_print(f"confman-tui: {message}")
    if app.skipped_cleanup:
        sys.stderr.write(f"confman-tui: left at once; {clean(app.skipped_cleanup, 1000)}\n")


def print_exit_reasons(verdict: Verdict, names: NodeNames = NO_NAMES) -> None:
    for line in exit_code_lines(verdict, names):
        sys.stderr.write(f"confman-tui: {clean(line, 2500)}\n")
