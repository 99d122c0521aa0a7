"""The headless front end: runs each command on a session, and prints its events and its result.

A `Session` holds one command's connection to the cluster, its runs and its findings. A command is described by a
`SessionTask`, which a `TaskRunner` runs. The ``run_*`` functions take the runner as an argument, so that another front
end can run the same task. A command that starts many clusters is a `RunnerCommand` instead.

What only one command needs is imported in its function, so that the other commands start sooner.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import sys
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

import msgspec

from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.core import errors, event_loop, signals
from confman_tui.core.errors import Reason
from confman_tui.core.event_loop import start_task
from confman_tui.core.forced_exit import exit_now
from confman_tui.core.streams import progress_without_blocking, write_result
from confman_tui.findings.finding import Finding
from confman_tui.headless_status import run_status
from confman_tui.presentation.building.command_pages import command_pages, led_by_verdict
from confman_tui.presentation.page import ResultPage
from confman_tui.presentation.printed_summary import CommandOutput
from confman_tui.printing.event_printer import Printer
from confman_tui.printing.json_lines_printer import JsonLinesPrinter
from confman_tui.printing.progress_bar import ProgressBar
from confman_tui.printing.watch_lines import summary_json_line
from confman_tui.results.command import CommandResult
from confman_tui.results.parent import ParentResult
from confman_tui.results.reasons.own_findings import INTERRUPTION
from confman_tui.session.cleanup import leftover_data_text
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.session.opening import connect, open_cluster
from confman_tui.session.running import changes
from confman_tui.session.running.series import measure_for_command
from confman_tui.session.session import Session
from confman_tui.session.watch.watching import WatchSession, session_for
from confman_tui.settings import Settings
from confman_tui.settings.command_table import CLEAN, STATUS, WATCH
from confman_tui.storage.files.summary import json_document, with_verdict_of_command
from confman_tui.storage.runs.command_findings import save_command_findings
from confman_tui.storage.runs.result_files import files_of
from confman_tui.workloads.data.removal import nothing_to_remove_text, tiers_in_use_lines

if TYPE_CHECKING:
    pass


def _measurement_printer(settings: Settings) -> Printer:
    """Return the printer of a run, series or drill. With ``--json`` no summary is printed, so it prints the log."""
    rounds = (settings.rounds or 0) if settings.traits.runs_fault_rounds else 0
    bar = ProgressBar(len(settings.scenario_names), rounds)
    return Printer(
        sys.stderr,
        bar,
        with_log=settings.verbose or settings.json,
        verbose=settings.verbose,
        has_one_scenario=len(settings.scenario_names) == 1,
    )


class SessionTask(msgspec.Struct, frozen=True):
    """A command that runs on a session."""

    work: Callable[[Session], Awaitable[object]]
    """Does the command's work. It can detect an exit signal by `Session.stops.user_quit`."""
    output: Callable[[Session], CommandOutput | None] = lambda session: None
    """Gives what is printed once the session is closed, and the verdict is final."""


TaskRunner = Callable[[Settings, MakeLocalCluster, SessionTask, Printer], int]
"""Runs a task on a new session, and returns the exit code."""


@contextmanager
def _handling_signals(session: Session, task: SessionTask, printer: Printer) -> Iterator[None]:
    """Stop gracefully on the first signal and exit at once on the second."""

    def stop(name: str) -> None:
        session.interrupt()
        printer.print_line(f"{name}: stopping, saving and cleaning up (repeat to quit immediately)")

    repeated_signals: list[str] = []
    data_left = ""

    def print_what_is_left() -> None:
        if repeated_signals:
            left = (f"{repeated_signals.pop()} again: quitting immediately", data_left, session.impaired_nodes_text())
            repeated_signals.clear()
            printer.print_last_line("; ".join(filter(None, left)))

    def leave(name: str) -> None:
        # This runs in the signal handler itself, because the event loop may be busy.
        nonlocal data_left
        repeated_signals.append(name)
        data_left = leftover_data_text(session.connection)
        session.abandon()
        with contextlib.suppress(RuntimeError, errors.ConfmanTuiError):  # the signal may have interrupted a print
            if session.result.parts and session.is_open:
                session.tree.add_finding(INTERRUPTION)
                _print_result(session, task, printer)
        print_what_is_left()
        exit_now(errors.EXIT_INTERRUPTED)

    with signals.handle_exit_signals(event_loop.threadsafe(stop), leave, print_what_is_left):
        yield


def _run_task(settings: Settings, make_local_cluster: MakeLocalCluster, task: SessionTask, printer: Printer) -> int:
    return event_loop.run(run_in_session(session_for(settings, printer, make_local_cluster), task, printer))


async def run_in_session(session: Session, task: SessionTask, printer: Printer) -> int:
    """Run the task until it ends or a signal stops it, close the session, and return the exit code."""
    with _handling_signals(session, task, printer):
        await run_and_close(session, task, printer)
        printer.print_exit_reasons(session.result.verdict, session.node_names)
    return session.result.verdict.exit_code


async def run_and_close(session: Session, task: SessionTask, printer: Printer) -> None:
    """Run the task and close the session; then save the result, write its reports, and print it. Any error becomes
    a finding."""
    began = session.clock()
    error_lines: list[str] = []
    try:
        with progress_without_blocking(), event_loop.supervising(session.fail):
            await _work_and_close(session, task, error_lines)
    finally:
        # A signal is the only way to end `watch` without --for, so there it is no interruption.
        is_open_ended = session.settings.traits.streams_events and session.settings.watch_s is None
        if session.was_ended_by_user and not is_open_ended:
            session.tree.add_finding(INTERRUPTION)
        saved, report_lines = save_and_report(session.settings, began, session.result)
        session.tree.conclude(saved)
        try:
            _print_result(session, task, printer)
        except errors.ConfmanTuiError as error:
            error_lines.append(f"confman-tui: {error}")
            session.tree.add_finding(Finding.of_reason(error.exit_code, Reason.ABORTED, str(error)))
            saved, report_lines = save_and_report(session.settings, began, session.result)
            session.tree.conclude(saved)
        # These lines are printed last, because the cluster's events keep coming until the session is closed.
        for line in (*error_lines, *report_lines):
            printer.print_line(line)
    if session.was_ended_by_user:
        session.tree.add_finding(INTERRUPTION)


async def _work_and_close(session: Session, task: SessionTask, error_lines: list[str]) -> None:
    try:
        with session.naming_nodes_in_errors():
            await task.work(session)
    except StoppedError:
        pass
    except errors.ConfmanTuiError as error:
        if not session.stops.user_quit.is_set():
            error_lines.append(f"confman-tui: {error}")
            session.tree.add_finding(Finding.of_reason(error.exit_code, Reason.ABORTED, str(error)))
    except Exception as error:
        session.fail(error)
    finally:
        await session.close()


def _print_result(session: Session, task: SessionTask, printer: Printer) -> None:
    printer.end_progress_bar()
    if (output := task.output(session)) is not None:
        printer.print_result(output, as_json=session.settings.json)


def save_and_report(settings: Settings, started_at: float, result: CommandResult) -> tuple[CommandResult, list[str]]:
    """Save the command's own findings, and write the reports for ``--report``. Return the result, with a finding for
    each file that could not be written, and the lines that name the reports."""
    result = save_command_findings(settings.output_dir, result)
    if not settings.reports:
        return result, []
    from confman_tui.commands.report_files import write_command_reports  # imports jinja2

    result, lines = write_command_reports(
        settings.output_dir, settings.reports, started_at, os.environ, result, verbose=settings.verbose
    )
    return save_command_findings(settings.output_dir, result), lines


def run_measurement(
    settings: Settings,
    make_local_cluster: MakeLocalCluster,
    printer: Printer | None = None,
    run_task: TaskRunner = _run_task,
) -> int:
    """Run the selected scenarios in turn, or a feature's command. Return the exit code, as all ``run_*`` functions here
    do."""

    async def work(session: Session) -> None:
        await open_cluster(session)
        try:
            await measure_for_command(session)
        finally:
            await session.check_late_writes()
        if not (session.result.parts or session.stops.user_quit.is_set()):
            session.tree.add_finding(Finding.of_reason(errors.EXIT_NO_SUCCESS, Reason.ERROR, "nothing was run"))

    task = SessionTask(work, _measurement_output)
    return run_task(settings, make_local_cluster, task, printer or _measurement_printer(settings))


def _measurement_output(session: Session) -> CommandOutput | None:
    """Return the results so far. They are read from the session only when they are printed, which the dashboard does
    after it has added its own findings."""
    settings = session.settings
    if settings.traits.runs_fault_rounds and not any(isinstance(part, ParentResult) for part in session.result.parts):
        return None

    def document() -> dict[str, Any]:
        result = session.result
        cluster = session.cluster_summary()
        parents = [part for part in result.parts if isinstance(part, ParentResult)]
        of_parents = [files_of(parent).printed_document(parent, cluster, settings.tier) for parent in parents]
        if settings.traits.runs_fault_rounds:  # they are the whole of its result
            return with_verdict_of_command(of_parents[-1], result)
        measured = json_document(cluster, settings.tier, result.scenarios, series=of_parents)
        return with_verdict_of_command(measured, result)

    runs = [*session.result.scenarios, *(step for series in session.result.series for step in series.results)]
    return CommandOutput.of_pages(
        document,
        lambda: command_pages(session.result) if session.result.parts else [],
        runs or session.result.runs,
        verbose=settings.verbose,
        comparison=lambda: _comparison_with_previous_suite(session),
    )


def _comparison_with_previous_suite(session: Session) -> ResultPage | None:
    scenarios = session.result.scenarios
    if len(scenarios) < 2 or not any(result.comparison for result in scenarios):
        return None
    from confman_tui.commands.compare import overview_of_suite
    from confman_tui.storage.runs.run_store import RunStore

    return overview_of_suite(RunStore(session.settings.output_dir), scenarios[-1].run_id)


def run_watch(settings: Settings, make_local_cluster: MakeLocalCluster, run_task: TaskRunner = _run_task) -> int:
    """Monitor the cluster until ``--for`` elapses, a signal arrives or stdout is closed."""
    lines = JsonLinesPrinter() if settings.json else None

    async def work(session: Session) -> None:
        assert isinstance(session, WatchSession)
        await open_cluster(session)
        ends: list[asyncio.Task[object]] = [start_task(session.stops.user_quit.wait())]
        if lines is not None:
            ends.append(start_task(lines.wait_until_closed()))
        if settings.watch_s is not None:
            ends.append(start_task(asyncio.sleep(settings.watch_s)))
        other_system = start_task(session.wait_for_other_system(), caller_handles=(Exception,))
        try:
            await asyncio.wait([*ends, other_system], return_when=asyncio.FIRST_COMPLETED)
            if other_system.done():
                other_system.result()
                session.prepare_to_reopen()
                await open_cluster(session)
                await asyncio.wait(ends, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for task in (*ends, other_system):
                task.cancel()
        if lines is not None:
            lines.print_summary(summary_json_line(session))

    def output(session: Session) -> CommandOutput | None:
        from confman_tui.presentation.building.saved import ended_watch_page

        assert isinstance(session, WatchSession)
        if lines is not None:
            lines.wait_until_printed()
        if lines is not None or session.outcome is None:
            return None
        pages = led_by_verdict(session.result, [ended_watch_page(session.outcome)])
        if not settings.verbose:
            pages = [page.brief("") for page in pages]
        return CommandOutput.of_pages(dict, lambda: pages, verbose=True)

    return run_task(
        settings,
        make_local_cluster,
        SessionTask(work, output),
        lines or Printer(sys.stderr, verbose=settings.verbose, with_times=True),
    )


def run_clean(settings: Settings, make_local_cluster: MakeLocalCluster, run_task: TaskRunner = _run_task) -> int:
    """List this program's namespaces on the cluster and, with ``--yes``, remove them."""

    async def work(session: Session) -> None:
        cluster = await connect(session)
        survey = await unless_stopped(cluster.leftovers.find_benchmark_data(), session.stops.activity)
        namespaces = survey.unclaimed_namespaces
        cluster.dataset.permanent_space.report_what_clean_leaves()
        for line in tiers_in_use_lines(survey):
            write_result(line)
        if not namespaces:
            write_result(nothing_to_remove_text(survey, settings.clean_tier))
            return
        write_result("\n".join(namespaces))
        if not settings.yes:
            write_result(f"{len(namespaces)} namespaces would be removed; --yes removes them")
            return
        await changes.remove_leftovers(session)
        if not session.stops.user_quit.is_set():
            write_result(f"{len(namespaces)} namespaces {await cluster.dataset.removal_text(namespaces)}")

    return run_task(settings, make_local_cluster, SessionTask(work), Printer(sys.stderr))


def run_command(settings: Settings, make_local_cluster: MakeLocalCluster, run_task: TaskRunner = _run_task) -> int:
    """Run the command that the settings name; without one, the selected scenarios."""
    if settings.command == STATUS:
        return run_status(settings, make_local_cluster)
    commands: dict[str, Callable[..., int]] = {CLEAN: run_clean, WATCH: run_watch}
    return commands.get(settings.command, run_measurement)(settings, make_local_cluster, run_task=run_task)
