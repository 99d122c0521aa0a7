"""Runs the app, and afterwards prints the summary, errors and the reasons for the exit code."""

from __future__ import annotations

import sys
import traceback

from confman_tui.core.errors import EXIT_CRASH
from confman_tui.core.streams import try_print
from confman_tui.session.exit_reasons import ExitReasons
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import clean


def _printable_line_with_indent(line: str) -> str:
    return line[: len(line) - len(line.lstrip())] + clean(line, 400)


def run_and_report(app: ConfmanApp) -> None:
    app.run()
    if app.crash is not None:
        app.session.quit()
        reason = clean(f"{type(app.crash).__name__}: {app.crash}", 400)
        for line in traceback.format_exception(app.crash):
            sys.stderr.write("".join(f"{_printable_line_with_indent(part)}\n" for part in line.splitlines()))
        sys.stderr.write(f"confman-tui: internal error in the dashboard: {reason}\n")
        app.state.exit_reasons.add(EXIT_CRASH, reason, printed=True)
        return
    if app.state.command:
        app.shutdown_problems.clear()  # the command prints them, and its result
    elif not app.state.is_replay and (summary := app.summary()):
        try_print(summary)
    if message := app.exit_message():
        try_print(f"confman-tui: {message}")
    if app.skipped_cleanup:
        sys.stderr.write(f"confman-tui: left at once; {clean(app.skipped_cleanup, 1000)}\n")


def report_exit_code(state: UiState, session_reasons: ExitReasons) -> int:
    """Print the exit reasons of TUI and session (whose last events the TUI may miss); return the exit code."""
    state.exit_reasons.merge(session_reasons)
    for line in state.exit_reasons.lines():
        sys.stderr.write(f"confman-tui: {clean(line, 2500)}\n")
    return state.exit_code
