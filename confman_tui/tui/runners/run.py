"""Runs a hunt or an experiment on the dashboard's screen, and makes sure that its cluster ends with it.

`confman_tui.tui.interactive` calls `make_runner_app` and then `run_to_end`, on the main thread.
"""

import sys
import threading
from collections.abc import Callable
from dataclasses import replace

from confman_tui.core import errors, signals
from confman_tui.feature import feature_named
from confman_tui.findings.finding import Finding
from confman_tui.presentation.building.command_pages import led_by_verdict
from confman_tui.presentation.building.headline import badge_of
from confman_tui.presentation.printed_summary import CommandOutput
from confman_tui.printing.event_printer import Printer
from confman_tui.results.command import CommandResult
from confman_tui.results.reasons.own_findings import INTERRUPTION
from confman_tui.results.verdict import verdict_of_reasons
from confman_tui.runner_command import RunnerPlan
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.tui.dashboard_feature import dashboard_of
from confman_tui.tui.runners.app import RunnerApp
from confman_tui.tui.runners.follower import RunnerPresenter
from confman_tui.tui.runners.outcomes import DeferredPrinter, StageOutcome
from confman_tui.tui.start_options import common_options
from confman_tui.tui.terminal.restoring import terminal_restorer


def make_runner_app(plan: RunnerPlan, make_local_cluster: MakeLocalCluster, theme: str | None) -> RunnerApp:
    """Return the app for the plan, with its presenter and runner. Nothing starts until the app runs."""
    settings = plan.settings
    options = replace(common_options(settings), theme=theme, command=settings.command)
    follower = dashboard_of(feature_named(settings.command)).follower(plan, make_local_cluster)
    return RunnerApp(follower, follower.adapted(options))


def run_to_end(app: RunnerApp, on_forced_exit: Callable[[], None]) -> StageOutcome:
    """Show the app until it closes, and return the stage's outcome. Raises the runner's unexpected error.

    The app closes in three ways:

    - The runner has ended, by itself or because the user or a first signal has stopped it.
    - The user leaves at once, as with a second signal. The cluster is ended, but the runner's thread is not waited for.
    - The app has failed with a bug. The runner is stopped and waited for, and the bug is added to the verdict.

    ``on_forced_exit`` is called on another thread if the program has to be forced to exit after a second signal.
    """
    runner = app.follower.runner
    restore = terminal_restorer()

    def before_forced_exit() -> None:
        restore()
        on_forced_exit()

    def leave_at_once(signal_name: str) -> None:
        runner.abandon()
        app.request_quit_now(errors.EXIT_INTERRUPTED)

    with signals.handle_exit_signals(lambda name: app.request_quit(), leave_at_once, before_forced_exit):
        try:
            app.run()
        finally:
            # The runner has ended already, unless the app has failed or was left at once.
            runner.stop(interrupted=app.was_interrupted or not app.has_failed)
            if app.quit_without_waiting:
                runner.abandon()
            else:
                app.runner_thread.join(threading.TIMEOUT_MAX)
        error = app.runner_thread.error
        if error is None:
            outcome = _outcome_of(app)
        elif isinstance(error, errors.ConfmanTuiError):
            outcome = _outcome_of_error(app.follower, error)
        else:
            raise error
    if bugs := app.bug_findings():
        reasons = (*outcome.verdict.reasons, *CommandResult((), tuple(bugs)).verdict.reasons)
        outcome = replace(outcome, verdict=verdict_of_reasons(reasons))
    return replace(outcome, ends_program=app.ends_program or app.quit_without_waiting or app.has_failed)


def _outcome_of(app: RunnerApp) -> StageOutcome:
    """Write the reports, and mark the presenter's status and steps as ended, for the dashboard that may follow.

    If the user has left at once, no report is written, and the result so far counts as interrupted. Printing is left to
    the end of the program.
    """
    follower = app.follower
    printer = DeferredPrinter()
    page = follower.final_page()
    if app.quit_without_waiting:
        result = CommandResult((follower.runner.result,), (INTERRUPTION,))
        printer.print_result(CommandOutput.of_pages(dict, lambda: led_by_verdict(result, [page])), as_json=False)
    else:
        result = follower.report(printer)
    head = led_by_verdict(result, [page])[0].head
    follower.status = replace(follower.status, answer=head, has_ended=True)
    follower.steps = replace(follower.steps.ended(), title=follower.status.name)
    return StageOutcome(
        follower.status.name,
        result.verdict,
        head.badge,
        lambda: printer.flush(result),
        is_abandoned=app.quit_without_waiting,
    )


def _outcome_of_error(follower: RunnerPresenter, error: errors.ConfmanTuiError) -> StageOutcome:
    """Return the outcome of a runner that raised an expected error, as when its first cluster does not start."""
    finding = Finding.of_reason(error.exit_code, errors.Reason.ABORTED, str(error))
    verdict = CommandResult((), (finding,)).verdict
    line = f"confman-tui: {error}"
    return StageOutcome(follower.status.name, verdict, badge_of(verdict), lambda: Printer(sys.stderr).print_line(line))
