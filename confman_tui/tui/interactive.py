"""The TUI front end: connects the app to a session on another thread, and makes sure that both end."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from typing import TYPE_CHECKING

from confman_tui.core import errors, signals
from confman_tui.core.machine.local_limits import exit_reason_of
from confman_tui.core.streams import print_last_line
from confman_tui.history.finding import Finding
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.results.shown_names import NodeNames
from confman_tui.session.cluster_access.demo_start import MakeDemo
from confman_tui.session.session_thread import SessionThread
from confman_tui.settings import ResolvedSettings, check_key_bindings, themes
from confman_tui.settings.command_table import CAPACITY_TRIAL_S, FrontEnd
from confman_tui.tui.terminal.restoring import terminal_restorer

if TYPE_CHECKING:
    from confman_tui.tui.app import ConfmanApp
    from confman_tui.tui.start_options import PlanExperiment, PlanHunt

SESSION_JOIN_TIMEOUT_S = 8.0
"""Longest wait for the session's thread after the TUI has closed; more than the session's own shutdown timeouts."""
COMMAND_QUIT_TIMEOUT_S = 30.0
"""Longest wait for a stopped drill or capacity search, which checks and saves what it has."""
SHORT_JOIN_TIMEOUT_S = 0.1
"""Longest wait for the session if the user quit immediately or the shutdown has already timed out."""
DEMO_SHUTDOWN_TIMEOUT_S = 0.6
"""Longest wait for the end of the demo cluster's processes when the session did not end."""
_UNFINISHED_CLEANUP = "quit before cleanup had finished"


def run_interactive(
    resolved: ResolvedSettings,
    make_demo: MakeDemo,
    plan_experiment: PlanExperiment | None = None,
    plan_hunt: PlanHunt | None = None,
) -> int:
    """Run the TUI until the user quits, a signal arrives or the terminal closes, and then the experiment or hunt that
    the user has started, if any. Return the exit code."""
    code, app = run_dashboard(
        resolved, SessionThread(resolved.settings, make_demo), plan_experiment, plan_hunt=plan_hunt
    )
    if app.quit_without_waiting or code in (errors.EXIT_INTERRUPTED, errors.EXIT_CRASH):
        return code
    next_code = errors.EXIT_OK
    if app.next_experiment is not None:
        from confman_tui.tui.experiment.app import run_live_experiment

        next_code = run_live_experiment(app.next_experiment, make_demo)
    elif app.next_hunt is not None:
        from confman_tui.tui.hunt.app import run_live_hunt

        next_code = run_live_hunt(app.next_hunt, make_demo)
    return code or next_code


def _make_app(
    resolved: ResolvedSettings,
    session: SessionThread,
    plan_experiment: PlanExperiment | None,
    plan_hunt: PlanHunt | None,
) -> ConfmanApp:
    # Before the app, and on the main thread: importing Locust registers a signal handler.
    prepare_locust()
    from confman_tui.tui.app import ConfmanApp
    from confman_tui.tui.keys.table import binding_ids
    from confman_tui.tui.start_options import QUIT_TIMEOUT_S, UiOptions

    check_key_bindings(resolved, binding_ids())
    settings = resolved.settings
    command = settings.command if settings.traits.front_end is FrontEnd.LIVE_VIEW else ""
    return ConfmanApp(
        session,
        UiOptions(
            output_dir=settings.output_dir,
            theme=settings.theme,
            keymap=settings.keys,
            remember_theme=themes.save_chosen_theme,
            drill_fault=settings.fault,
            drill_rounds=settings.rounds,
            workload=settings.workload_scenario,
            locustfiles=settings.locustfile_scenarios,
            thresholds=settings.thresholds,
            max_rate=settings.max_rate,
            launches=settings.launch_spec is not None,
            launch=settings.launch or "",
            plan_experiment=plan_experiment,
            plan_hunt=plan_hunt,
            trial_s=settings.step_s if resolved.origins["step"].rank else CAPACITY_TRIAL_S,
            sweep_sizes=settings.entries,
            checks_reads=settings.check_reads != "off" if settings.check_reads else settings.traits.runs_fault_rounds,
            verbose=settings.verbose,
            max_unavailable_s=settings.max_unavailable_s,
            read_only=settings.traits.only_monitors,
            ends_after_s=settings.watch_s,
            command=command,
            quit_timeout_s=COMMAND_QUIT_TIMEOUT_S if command else QUIT_TIMEOUT_S,
        ),
    )


def run_dashboard(
    resolved: ResolvedSettings,
    session: SessionThread,
    plan_experiment: PlanExperiment | None = None,
    print_result: Callable[[], None] = lambda: None,
    plan_hunt: PlanHunt | None = None,
) -> tuple[int, ConfmanApp]:
    """Show the session until both have ended, and call ``print_result``. Return the exit code and the closed app."""
    app = _make_app(resolved, session, plan_experiment, plan_hunt)
    from confman_tui.tui.run_app import print_exit_reasons, print_summary, run_and_report

    restore = terminal_restorer()
    tui_closed = False

    def before_forced_exit() -> None:
        session.abandon(DEMO_SHUTDOWN_TIMEOUT_S / 2)
        restore()
        _print_impaired_nodes(session)

    def on_first_signal(name: str) -> None:
        quit_at = app.quit_started_at
        # A terminal that closes makes the app quit, and sends a signal too.
        if tui_closed if quit_at is None else app.options.clock() - quit_at >= signals.SAME_REQUEST_S:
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
            session.quit()
            ended = session.join(SHORT_JOIN_TIMEOUT_S if app.quit_without_waiting else SESSION_JOIN_TIMEOUT_S)
            if not ended:
                session.abandon(DEMO_SHUTDOWN_TIMEOUT_S)
    result = session.conclude([*app.findings(), *_findings_on_the_session(session, has_ended=ended)])
    print_summary(app, result, session.watch_page)
    print_result()
    _print_how_the_session_ended(app, session, has_ended=ended)
    print_exit_reasons(result.verdict, NodeNames(app.state.chosen_names))
    code = result.verdict.exit_code
    if not ended:
        # without waiting for its thread
        sys.stderr.flush()
        _print_impaired_nodes(session)
        os._exit(code)
    return code, app


def _print_impaired_nodes(session: SessionThread) -> None:
    if text := session.impaired_nodes_text():
        print_last_line(f"confman-tui: {text}")


def _findings_on_the_session(session: SessionThread, *, has_ended: bool) -> list[Finding]:
    findings = []
    if not has_ended:
        findings.append(Finding.of_reason(errors.EXIT_INTERRUPTED, errors.Reason.INTERRUPTED, _UNFINISHED_CLEANUP))
    if session.crash is not None:
        findings.append(Finding.of_saved_reason(exit_reason_of(session.crash)))
    return findings


def _print_how_the_session_ended(app: ConfmanApp, session: SessionThread, *, has_ended: bool) -> None:
    lines = []
    if not (has_ended or app.quit_without_waiting):
        lines.append("; ".join(filter(None, (_UNFINISHED_CLEANUP, session.leftover_data_text()))))
    if session.what_stays_text:
        lines.append(session.what_stays_text)
    if session.crash is not None:
        lines.append(exit_reason_of(session.crash).text)
    for line in lines:
        sys.stderr.write(f"confman-tui: {line}\n")
