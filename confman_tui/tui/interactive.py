"""The TUI front end: connects the app to a session on another thread, and makes sure that both end. A hunt or an
experiment runs between two sessions, so that nothing else polls or writes meanwhile."""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, TypeGuard

from confman_tui.core import errors, signals
from confman_tui.core.forced_exit import exit_now
from confman_tui.core.machine.local_limits import exit_reason_of
from confman_tui.core.streams import print_last_line
from confman_tui.history.finding import Finding
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.presentation.building.headline import badge_of
from confman_tui.results.command import CommandResult
from confman_tui.results.reasons.own_findings import INTERRUPTION
from confman_tui.results.shown_names import NodeNames
from confman_tui.results.verdict import Verdict
from confman_tui.session.events import Event, Level, NoticeGiven, Phase
from confman_tui.settings import ResolvedSettings, Settings, check_key_bindings, themes
from confman_tui.settings.command_table import CAPACITY_TRIAL_S, FrontEnd
from confman_tui.settings.sources.origins import Rank
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.first_frame import FirstApp, LazySession, create_session
from confman_tui.tui.keys.table import binding_ids
from confman_tui.tui.run_app import print_exit_reasons, print_summary, run_and_report
from confman_tui.tui.runners.earlier_results import carry_over
from confman_tui.tui.runners.outcomes import StageOutcome, overall_verdict, print_results
from confman_tui.tui.start_options import QUIT_TIMEOUT_S, PlanExperiment, PlanHunt, UiOptions, runs_check_reads
from confman_tui.tui.terminal.restoring import terminal_restorer
from confman_tui.wording.verdicts import reason_text

if TYPE_CHECKING:
    from confman_tui.session.cluster_access.demo_start import MakeDemo
    from confman_tui.session.experiment.plan import ExperimentPlan
    from confman_tui.session.hunt.plan import HuntPlan
    from confman_tui.session.session_thread import SessionThread
    from confman_tui.tui.runners.app import RunnerApp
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
    """Run the TUI until the user quits, a signal arrives or the terminal closes. Return the exit code of all its
    sessions, hunts and experiments."""
    options = replace(_prepare_dashboard(resolved), plan_experiment=plan_experiment, plan_hunt=plan_hunt)
    stages = _Stages(options, make_demo)
    try:
        with signals.handle_exit_signals(stages.on_signal, stages.on_signal):
            stages.run(resolved.settings)
    except Exception:
        print_results(stages.outcomes)
        raise
    return _finish(stages.outcomes)


def run_dashboard(resolved: ResolvedSettings, session: SessionThread, print_result: Callable[[], None]) -> int:
    """Show a command's session until both have ended, call ``print_result``, and return the exit code."""
    prepare_locust()
    options = _prepare_dashboard(resolved)
    lazy = LazySession(lambda: session)
    return _finish([_run_session(ConfmanApp(lazy.get(), options), lazy, (), print_result)])


def run_live_runner(plan: HuntPlan | ExperimentPlan, make_demo: MakeDemo) -> int:
    """Run ``hunt`` or ``ab`` on the dashboard's screen, print the result, and return the exit code."""
    prepare_locust()
    from confman_tui.tui.runners.run import make_runner_app, run_to_end

    app = make_runner_app(plan, make_demo, plan.settings.theme)
    sys.stderr.write(f"{plan.announcement}\n")
    return _finish([run_to_end(app, lambda: None)])


class _Stages:
    """Runs a session, the hunt or experiment that it ends with, a new session, and so on."""

    def __init__(self, options: UiOptions, make_demo: MakeDemo) -> None:
        self.outcomes: list[StageOutcome] = []
        self._options = options
        self._make_demo = make_demo
        self._latest_app: ConfmanApp | None = None
        self._is_interrupted = False

    def on_signal(self, name: str) -> None:
        """Take a signal between two stages, which have their own handlers. The results so far are still printed."""
        self._is_interrupted = True
        if self._latest_app is not None:
            self._latest_app.request_quit(errors.EXIT_INTERRUPTED)

    def run(self, settings: Settings) -> None:
        session = LazySession(partial(create_session, settings, self._make_demo))
        app: ConfmanApp = FirstApp(session, self._options)
        while self._run_stage(app, partial(_run_session, app, session, self.outcomes)):
            if app.next_settings is not None:
                self._drop_session_without_result(app, session.get())
                self._options = replace(self._options, cluster_settings=app.next_settings, theme=app.theme)
                session = LazySession(partial(create_session, app.next_settings, self._make_demo))
                needs_cluster = app.needs_cluster
                app = ConfmanApp(session.get(), self._options)
                app.needs_cluster = needs_cluster
                continue
            if app.next_plan is None:
                return
            from confman_tui.tui.runners.run import make_runner_app, run_to_end

            runner_app = make_runner_app(app.next_plan, self._make_demo, app.theme)
            on_forced_exit = partial(_print_earlier_failure, self.outcomes)
            if not self._run_stage(runner_app, partial(run_to_end, runner_app, on_forced_exit)):
                return
            session = LazySession(session.get().successor)
            app = _app_after(runner_app, app, session.get(), self._options)

    def _drop_session_without_result(self, app: ConfmanApp, session: SessionThread) -> None:
        has_no_result = self.outcomes[-1].badge is None and not app.state.cluster_found
        if (has_no_result or session.discard_empty_watch()) and app.crash is None:
            self.outcomes.pop()

    def _run_stage(self, app: ConfmanApp, run: Callable[[], StageOutcome]) -> bool:
        """Return whether another stage may follow."""
        self._latest_app = app
        if self._is_interrupted:
            self.outcomes.append(StageOutcome("", CommandResult((), (INTERRUPTION,)).verdict))
        else:
            self.outcomes.append(run())
        return not self.outcomes[-1].ends_program


def _app_after(runner_app: RunnerApp, before: ConfmanApp, session: SessionThread, options: UiOptions) -> ConfmanApp:
    """Return the dashboard that shows the runner's result, or why it has none, with what ``before`` had."""
    from confman_tui.tui.runners.app import ReturnedApp

    options = replace(options, theme=runner_app.theme)
    follower = runner_app.follower
    app: ConfmanApp
    if (error := runner_app.runner_thread.error) is None:
        app = ReturnedApp(session, options, follower)
    else:
        app = ConfmanApp(session, options)
        app.mailbox.put(NoticeGiven(Level.ERROR, f"the {follower.status.name} could not run: {error}", options.clock()))
    carry_over(before.state, before.history, app.state, follower.status.name, options.clock())
    app.needs_cluster = False
    app.drill_plan = before.drill_plan
    app.sweep_sizes = before.sweep_sizes
    app.last_capacity_choice = before.last_capacity_choice
    return app


def _finish(outcomes: Sequence[StageOutcome]) -> int:
    verdict = overall_verdict(outcomes)
    names = {url: name for outcome in outcomes for url, name in outcome.names.by_url.items()}
    with suppress(OSError):  # the terminal has closed
        print_results(outcomes)
        print_exit_reasons(verdict, NodeNames(names))
        sys.stderr.flush()
    if any(outcome.is_abandoned for outcome in outcomes):
        exit_now(verdict.exit_code)
    return verdict.exit_code


def _print_earlier_failure(outcomes: Sequence[StageOutcome]) -> None:
    """Name the worst failure so far before a forced exit, which has no time for the summary."""
    if failures := overall_verdict(outcomes).failures:
        print_last_line(f"confman-tui: earlier (by itself exit code {failures[0].code}): {reason_text(failures[0])}")


def _prepare_dashboard(resolved: ResolvedSettings) -> UiOptions:
    check_key_bindings(resolved, binding_ids())
    settings = resolved.settings
    command = settings.command if settings.traits.front_end is FrontEnd.LIVE_VIEW else ""
    return UiOptions(
        output_dir=settings.output_dir,
        theme=settings.theme,
        keymap=settings.keys,
        remember_theme=themes.save_chosen_theme,
        drill_fault=settings.fault,
        drill_rounds=settings.rounds,
        workload=settings.workload_scenario,
        locustfiles=settings.locustfile_scenarios,
        first_scenarios=settings.scenario_names if resolved.origins["scenario"].rank is Rank.FLAG else (),
        thresholds=settings.thresholds,
        max_rate=settings.max_rate,
        cluster_settings=None if settings.demo or command else settings,
        launches=settings.launch_spec is not None,
        launch=settings.launch or "",
        trial_s=settings.step_s if resolved.origins["step"].rank else CAPACITY_TRIAL_S,
        sweep_sizes=settings.entries,
        checks_reads=runs_check_reads(settings),
        verbose=settings.verbose,
        max_unavailable_s=settings.max_unavailable_s,
        read_only=settings.traits.only_monitors,
        first_phase=Phase.STARTING if settings.demo else Phase.FINDING,
        ends_after_s=settings.watch_s,
        command=command,
        quit_timeout_s=COMMAND_QUIT_TIMEOUT_S if command else QUIT_TIMEOUT_S,
    )


def _run_session(
    app: ConfmanApp,
    lazy_session: LazySession,
    earlier: Sequence[StageOutcome],
    print_command_result: Callable[[], None] = lambda: None,
) -> StageOutcome:
    has_ended = _show_until_closed(app, lazy_session, earlier)
    session = lazy_session.get()
    result = session.conclude([*app.findings(), *_findings_on_the_session(app, session, has_ended=has_ended)])
    verdict = result.verdict
    earlier_runs = sum(outcome.run_count for outcome in earlier)
    has_answer = result.parts or any(reason.finding != INTERRUPTION for reason in verdict.reasons)

    def print_result() -> None:
        print_summary(app, result, session.watch_page, earlier_runs)
        print_command_result()
        _print_how_the_session_ended(app, session, has_ended=has_ended)
        if not has_ended:
            _print_impaired_nodes(session)

    return StageOutcome(
        "session",
        verdict,
        badge_of(verdict) if has_answer else None,
        print_result,
        NodeNames(app.state.chosen_names),
        ends_program=app.quit_without_waiting or app.has_failed or _ends_program(verdict, app),
        is_abandoned=not has_ended,
        run_count=len(result.results),
    )


def _ends_program(verdict: Verdict, app: ConfmanApp) -> bool:
    """Return whether the session was interrupted or has crashed. After a bug in a dialog, the next stage follows."""
    reasons = [reason for reason in verdict.failures if reason.finding not in app.bug_findings()]
    return any(reason.code in (errors.EXIT_INTERRUPTED, errors.EXIT_CRASH) for reason in reasons)


def _show_until_closed(app: ConfmanApp, lazy_session: LazySession, earlier: Sequence[StageOutcome]) -> bool:
    """Run the app, and return whether its session has ended too."""
    restore = terminal_restorer()
    tui_closed = False

    def before_forced_exit() -> None:
        session = lazy_session.created
        if session is not None:
            session.abandon(DEMO_SHUTDOWN_TIMEOUT_S / 2)
        restore()
        _print_earlier_failure(earlier)
        if session is not None:
            _print_impaired_nodes(session)

    def on_first_signal(name: str) -> None:
        if app.next_plan is not None:  # it must not begin, even if the app has closed and takes no more requests
            app.signal_exit_code = errors.EXIT_INTERRUPTED
        app.next_settings = None
        quit_at = app.quit_started_at
        # A terminal that closes makes the app quit, and sends a signal too.
        if tui_closed if quit_at is None else app.options.clock() - quit_at >= signals.SAME_REQUEST_S:
            signals.schedule_forced_exit(before_forced_exit)
            app.request_quit_now(errors.EXIT_INTERRUPTED)
            return
        app.request_quit(errors.EXIT_INTERRUPTED)
        app.session.quit()  # on its own, since a terminal that accepts no output blocks the TUI

    with signals.handle_exit_signals(
        on_first_signal, lambda name: app.request_quit_now(errors.EXIT_INTERRUPTED), before_forced_exit
    ):
        try:
            run_and_report(app)
        finally:
            tui_closed = True
            session = lazy_session.get()
            if app.has_failed and not app.quit_without_waiting:
                session.join(threading.TIMEOUT_MAX)  # its checks and its cleanup have their own time limits
                app.shutdown_problems += [event for event in app.mailbox.drain() if _is_problem(event)]
            session.quit()
            ended = session.join(SHORT_JOIN_TIMEOUT_S if app.quit_without_waiting else SESSION_JOIN_TIMEOUT_S)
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
