"""Runs a dashboard with its session, and afterwards prints the summary, errors and the reasons for the exit code."""

import sys
import threading
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import TypeGuard

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core import errors, signals
from confman_tui.core.machine.local_limits import exit_reason_of
from confman_tui.core.streams import is_same_as_stdout, print_last_line, try_print
from confman_tui.findings.finding import Finding
from confman_tui.presentation.building.headline import badge_of
from confman_tui.results.command import CommandResult
from confman_tui.results.reasons.own_findings import INTERRUPTION
from confman_tui.results.verdict import Verdict
from confman_tui.results.watch_outcome import WatchOutcome
from confman_tui.session.events import Event, Level, NoticeGiven
from confman_tui.session.session_thread import JOIN_TIMEOUT_S, SessionThread
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.runners.outcomes import StageOutcome, overall_verdict
from confman_tui.tui.terminal.restoring import terminal_restorer
from confman_tui.tui.text import clean
from confman_tui.wording.verdicts import exit_code_lines, reason_text

SHORT_JOIN_TIMEOUT_S = 0.1
"""Longest wait for the session if the user quit immediately or the shutdown has already timed out."""
DEMO_SHUTDOWN_TIMEOUT_S = 0.6
"""Longest wait for the end of the demo cluster's processes when the session did not end."""
_UNFINISHED_CLEANUP = "quit before cleanup had finished"


def run_session(
    app: ConfmanApp,
    session: SessionThread,
    earlier: Sequence[StageOutcome],
    print_command_result: Callable[[], None] = lambda: None,
) -> StageOutcome:
    """Show a dashboard until it closes, and make sure that its session ends too."""
    has_ended = _show_until_closed(app, session, earlier)
    if session.failure_notice is not None:  # its toast has closed with the dashboard
        app.shutdown_problems.append(session.failure_notice)
    result = session.conclude([*app.findings(), *_findings_on_the_session(app, session, has_ended=has_ended)])
    verdict = result.verdict
    has_answer = result.parts or any(reason.finding != INTERRUPTION for reason in verdict.reasons)

    def print_result() -> None:
        print_summary(app, result, session.watch_outcome)
        print_command_result()
        _print_how_the_session_ended(app, session, has_ended=has_ended)
        if not has_ended:
            _print_impaired_nodes(session)

    return StageOutcome(
        "session",
        verdict,
        badge_of(verdict) if has_answer else None,
        print_result,
        app.state.names,
        ends_program=app.quit_without_waiting or app.has_failed or _ends_program(verdict, app),
        is_abandoned=not has_ended,
        has_summary=bool(result.results) and not app.state.command,
    )


def _ends_program(verdict: Verdict, app: ConfmanApp) -> bool:
    """Return whether the session was interrupted or has crashed. After a bug in a dialog, the next stage follows."""
    reasons = [reason for reason in verdict.failures if reason.finding not in app.bug_findings()]
    return any(reason.code in (errors.EXIT_INTERRUPTED, errors.EXIT_CRASH) for reason in reasons)


def _show_until_closed(app: ConfmanApp, session: SessionThread, earlier: Sequence[StageOutcome]) -> bool:
    """Run the app, and return whether its session has ended too."""
    restore = terminal_restorer()
    tui_closed = False

    def before_forced_exit() -> None:
        session.abandon(DEMO_SHUTDOWN_TIMEOUT_S / 2)
        restore()
        print_earlier_failure(earlier)
        _print_impaired_nodes(session)

    def on_first_signal(name: str) -> None:
        if app.requested_stage is not None:  # it must not begin, even if the app has closed and takes no more requests
            app.signal_exit_code = errors.EXIT_INTERRUPTED
        if app.quit_started_at is None:
            is_second_request = tui_closed
        else:  # a terminal that closes makes the app quit, and sends a signal too
            is_second_request = app.options.clock() - app.quit_started_at >= signals.SAME_REQUEST_S
        if is_second_request:
            signals.schedule_forced_exit(before_forced_exit)
            app.request_quit_now(errors.EXIT_INTERRUPTED)
            return
        app.request_quit(errors.EXIT_INTERRUPTED)
        session.quit()  # on its own, since a terminal that accepts no output blocks the TUI

    with signals.handle_exit_signals(
        on_first_signal, lambda name: app.request_quit_now(errors.EXIT_INTERRUPTED), before_forced_exit
    ):
        try:
            run_and_report(app)
        finally:
            tui_closed = True
            if app.has_failed and not app.quit_without_waiting:
                session.join(threading.TIMEOUT_MAX)  # its checks and its cleanup have their own time limits
                app.shutdown_problems += [event for event in app.mailbox.drain() if _is_problem(event)]
            session.quit()
            ended = session.join(SHORT_JOIN_TIMEOUT_S if app.quit_without_waiting else JOIN_TIMEOUT_S)
            if not ended:
                session.abandon(DEMO_SHUTDOWN_TIMEOUT_S)
    return ended


def _is_problem(event: Event) -> TypeGuard[NoticeGiven]:
    return isinstance(event, NoticeGiven) and event.level is not Level.INFO


def _print_impaired_nodes(session: SessionThread) -> None:
    if text := session.impaired_nodes_text():
        print_last_line(f"confman-tui: {text}")


def _findings_on_the_session(app: ConfmanApp, session: SessionThread, *, has_ended: bool) -> list[Finding]:
    findings = []
    if not has_ended:
        findings.append(Finding.of_reason(errors.EXIT_INTERRUPTED, errors.Reason.INTERRUPTED, _UNFINISHED_CLEANUP))
    if session.crash is not None:
        findings.append(Finding.of_saved_reason(exit_reason_of(session.crash, app.traceback_folder)))
    return findings


def _print_how_the_session_ended(app: ConfmanApp, session: SessionThread, *, has_ended: bool) -> None:
    lines = []
    if not (has_ended or app.quit_without_waiting):
        lines.append("; ".join(filter(None, (_UNFINISHED_CLEANUP, session.leftover_data_text()))))
    if session.what_stays_text:
        lines.append(session.what_stays_text)
    if session.crash is not None:
        lines.append(exit_reason_of(session.crash, app.traceback_folder).text)
    for line in lines:
        sys.stderr.write(f"confman-tui: {line}\n")


def print_earlier_failure(outcomes: Sequence[StageOutcome]) -> None:
    """Name the worst failure so far before a forced exit, which has no time for the summary."""
    if failures := overall_verdict(outcomes).failures:
        print_last_line(f"confman-tui: earlier (by itself exit code {failures[0].code}): {reason_text(failures[0])}")


def run_and_report(app: ConfmanApp) -> None:
    """Run the app. If it fails, undo the faults, end the session as ``q`` does, and say so."""
    app.run()
    if app.has_failed:
        if not app.options.read_only:
            app.session.revive(if_any=True)  # whatever the state says, since it may be what has failed
        app.session.quit(finish_checks=not app.state.are_checks_stopped)
        with suppress(OSError):  # the terminal has closed
            sys.stderr.write("confman-tui: the dashboard has failed; stopping, checking and cleaning up\n")


def print_summary(app: ConfmanApp, result: CommandResult, watch_outcome: WatchOutcome | None = None) -> None:
    """Print the result of a session that has ended, and what went wrong in ending it. ``watch_outcome`` is that of
    a watch that was closed in order."""
    summarized = CommandResult()
    if app.state.command:
        app.shutdown_problems.clear()  # the command prints them, and its result
    elif summary := app.summary(result, watch_outcome):
        try_print(summary)
        summarized = result
    if message := app.exit_message(summarized, has_verdict=watch_outcome is not None):
        try_print(f"confman-tui: {message}")
    if app.skipped_cleanup:
        sys.stderr.write(f"confman-tui: left at once; {clean(app.skipped_cleanup, 1000)}\n")


def print_exit_reasons(verdict: Verdict, names: NodeNames = NO_NAMES, *, has_summary: bool = False) -> None:
    """With ``has_summary``, the failures' sentences were printed, and are repeated only to another stream."""
    for line in exit_code_lines(verdict, names, below_summary=has_summary and is_same_as_stdout(sys.stderr)):
        sys.stderr.write(f"confman-tui: {clean(line, 2500)}\n")
