"""The headless front end: runs each command on a session, and prints its events and its result."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import sys
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.core import errors, event_loop, signals
from confman_tui.core.clock import now
from confman_tui.core.errors import ExitReason, Reason
from confman_tui.core.streams import write_result
from confman_tui.presentation.building.comparisons import experiment_page
from confman_tui.presentation.building.run_pages import drill_page, session_pages
from confman_tui.presentation.printed_summary import CommandOutput
from confman_tui.presentation.renderers.plain_text import render_text
from confman_tui.presentation.tables.terminal import terminal_of
from confman_tui.results.comparison.experiment import ExperimentResult
from confman_tui.results.comparison.experiment_text import sample_text
from confman_tui.session.cleanup import leftover_data_text
from confman_tui.session.cluster_access.connection import MakeDemo
from confman_tui.session.event_printer import PLAIN_PROGRESS_INTERVAL_S as PLAIN_PROGRESS_INTERVAL_S
from confman_tui.session.event_printer import PROGRESS_UNITS as PROGRESS_UNITS
from confman_tui.session.event_printer import QUIET_PHASES as QUIET_PHASES
from confman_tui.session.event_printer import TOPIC_PREFIXES as TOPIC_PREFIXES
from confman_tui.session.event_printer import WARMUP_LABEL as WARMUP_LABEL
from confman_tui.session.event_printer import Printer as Printer
from confman_tui.session.events import (
    Event,
    Level,
    NoticeGiven,
)
from confman_tui.session.exit_reasons import ExitReasons
from confman_tui.session.experiment.plan import ExperimentPlan, time_text
from confman_tui.session.experiment.runner import ExperimentProgress, ExperimentRunner
from confman_tui.session.progress_bar import ProgressBar
from confman_tui.session.running import changes
from confman_tui.session.running.capacity_search import run_capacity_search as search_capacity
from confman_tui.session.running.drill import run_drill as run_session_drill
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.session.running.series import run_sweep as run_session_sweep
from confman_tui.session.saving.run_recorder import INTERRUPTED_EXIT_REASON
from confman_tui.session.session import Session
from confman_tui.session.watch.status import print_status
from confman_tui.session.watch.watch_lines import json_lines_of as watch_lines_of
from confman_tui.session.watch.watch_lines import summary_json_line
from confman_tui.session.watch.watching import WatchSession, session_for
from confman_tui.settings import Settings
from confman_tui.settings.setting import CAPACITY, CLEAN, DRILL, STATUS, SWEEP, WATCH
from confman_tui.storage.files.drill_files import drill_document
from confman_tui.storage.files.series_files import series_document
from confman_tui.storage.files.summary import json_document
from confman_tui.workloads.data.removal import nothing_to_remove_text, tiers_in_use_lines


def _measurement_printer(settings: Settings) -> Printer:
    """Return the printer of a run, series or drill. With ``--json`` no summary is read, so the log stays."""
    rounds = (settings.rounds or 0) if settings.command == DRILL else 0
    bar = ProgressBar(len(settings.scenario_names), rounds)
    return Printer(sys.stderr, bar, with_log=settings.verbose or settings.json)


@contextmanager
def _handling_signals(session: Session, printer: Printer) -> Iterator[None]:
    """Stop gracefully on the first signal and exit at once on the second."""

    def stop(name: str) -> None:
        session.interrupt()
        printer.print_line(f"{name}: stopping, saving and cleaning up (repeat to quit immediately)")

    def leave(name: str) -> None:
        # printed in the handler itself, since the loop may be busy
        left = leftover_data_text(session.connection)
        with contextlib.suppress(RuntimeError):  # it may have interrupted the writing of a line
            printer.print_line(f"{name} again: quitting immediately" + (f"; {left}" if left else ""))
        session.abandon()
        os._exit(errors.EXIT_INTERRUPTED)

    with signals.handle_exit_signals(event_loop.threadsafe(stop), leave):
        yield


SessionTask = Callable[[Session], Awaitable[None]]
"""An async function that runs a command on a session. It can detect an exit signal by `Session.user_quit`."""
TaskRunner = Callable[[Settings, MakeDemo, SessionTask, Printer], int]
"""Runs a task on a new session, and returns the exit code."""


def _run_task(settings: Settings, make_demo: MakeDemo, task: SessionTask, printer: Printer) -> int:
    return event_loop.run(run_in_session(session_for(settings, printer, make_demo), task, printer))


async def run_in_session(session: Session, task: SessionTask, printer: Printer) -> int:
    """Run the task until it ends or a signal stops it, close the session, and return the exit code."""
    with _handling_signals(session, printer):
        await run_and_close(session, task, printer)
        printer.print_exit_reasons(session.exit_reasons)
    return session.exit_reasons.exit_code


async def run_and_close(session: Session, task: SessionTask, printer: Printer) -> None:
    """Run the task, close the session and write the reports. Expected errors become exit reasons."""
    settings, reasons, began = session.settings, session.exit_reasons, session.clock()
    failure = ""
    try:
        await task(session)
    except StoppedError:
        pass
    except errors.ConfmanTuiError as error:
        if not session.user_quit.is_set():
            failure = f"confman-tui: {error}"
            reasons.add(error.exit_code, str(error), printed=True)
    finally:
        await session.close()
        printer.end_progress_bar()
        if failure:  # after the cluster's last events, which come until the session is closed
            printer.print_line(failure)
        _write_reports(settings, began, reasons, printer)
    if session.user_quit.is_set():
        reasons.add(errors.EXIT_INTERRUPTED, "interrupted", printed=True)


def _write_reports(settings: Settings, started_at: float, reasons: ExitReasons, printer: Printer) -> None:
    """Write the reports for ``--report``, once all files of the runs are complete."""
    if not settings.reports:
        return
    from confman_tui.presentation.commands.report_files import write_reports_for_own_runs  # imports jinja2

    try:
        for line in write_reports_for_own_runs(settings.output_dir, settings.reports, started_at, os.environ):
            printer.print_line(line)
    except errors.ConfmanTuiError as error:
        printer.print_line(f"confman-tui: {error}")
        reasons.add(errors.EXIT_SAVE_FAILED, str(error), printed=True)


def _run_measurement(
    settings: Settings,
    make_demo: MakeDemo,
    measure: Callable[[Session], Awaitable[object]],
    printer: Printer | None,
    run_task: TaskRunner,
) -> int:
    output = printer or _measurement_printer(settings)
    return run_task(settings, make_demo, lambda session: _measure_and_print(session, settings, measure, output), output)


async def _measure_and_print(
    session: Session, settings: Settings, measure: Callable[[Session], Awaitable[object]], printer: Printer
) -> None:
    """Open the session, measure, and always print the results so far, as JSON or tables."""
    aborted: list[ExitReason] = []
    try:
        await session.open()
        try:
            await measure(session)
        finally:
            await session.check_late_writes()
    except Exception as error:
        code = error.exit_code if isinstance(error, errors.ConfmanTuiError) else errors.EXIT_CRASH
        aborted += [] if isinstance(error, StoppedError) else [ExitReason(code, str(error), Reason.ABORTED)]
        raise
    finally:
        results, series = session.results, session.series
        others = [*aborted, *session.exit_reasons, *[INTERRUPTED_EXIT_REASON] * session.interrupted]
        output = CommandOutput.of_pages(
            lambda: json_document(
                session.cluster_summary(), settings.tier, results, series=[series_document(one) for one in series]
            ),
            lambda: session_pages([*((one, None) for one in results), *((one, None) for one in series)], others),
            [*results, *(run for one in series for run in one.results)],
            verbose=settings.verbose,
        )
        printer.print_result(output, as_json=settings.json)
    if not (session.results or session.series):
        session.exit_reasons.add(errors.EXIT_NO_SUCCESS, "nothing was run")


def run_headless(
    settings: Settings, make_demo: MakeDemo, printer: Printer | None = None, run_task: TaskRunner = _run_task
) -> int:
    """Run the selected scenarios in turn. Return the exit code, as all ``run_*`` functions here do."""
    return _run_measurement(
        settings, make_demo, lambda session: run_scenarios_in_turn(session, settings.scenario_names), printer, run_task
    )


def run_sweep(settings: Settings, make_demo: MakeDemo, run_task: TaskRunner = _run_task) -> int:
    return _run_measurement(settings, make_demo, run_session_sweep, None, run_task)


def run_capacity(
    settings: Settings, make_demo: MakeDemo, printer: Printer | None = None, run_task: TaskRunner = _run_task
) -> int:
    wanted = (settings.scenario_names[0], settings.thresholds, settings.step_s)
    return _run_measurement(settings, make_demo, lambda session: search_capacity(session, *wanted), printer, run_task)


def run_drill(
    settings: Settings, make_demo: MakeDemo, printer: Printer | None = None, run_task: TaskRunner = _run_task
) -> int:
    output = printer or _measurement_printer(settings)

    async def work(session: Session) -> None:
        await session.open()
        await run_session_drill(session)
        await session.check_late_writes()
        if session.drill is None:
            session.exit_reasons.add(errors.EXIT_INTERRUPTED, "the drill was stopped before it began")
            return
        ended, load = session.drill, session.drill_load
        result = CommandOutput.of_pages(
            lambda: drill_document(ended, session.cluster_summary(), settings.tier),
            lambda: [drill_page(ended, load)],
            [load] if load is not None else [],
            verbose=settings.verbose,
        )
        output.print_result(result, as_json=settings.json)

    return run_task(settings, make_demo, work, output)


def run_experiment(plan: ExperimentPlan, make_demo: MakeDemo, printer: Printer | None = None) -> int:
    """Run ``confman-tui ab``, with a line for each sample. Raises UsageError or ClusterError if none can be taken."""
    output, printed_samples = printer or Printer(sys.stderr), 0

    def print_progress(progress: ExperimentProgress) -> None:
        nonlocal printed_samples
        if progress.notice:
            output.print_line(progress.notice)
        for sample in progress.result.experiment.samples[printed_samples:]:
            printed_samples += 1
            left = f"; {time_text(progress.left_s)} left" if progress.left_s and sample.finished else ""
            output.print_line(f"{progress.place}: {sample_text(progress.result.experiment, sample)}{left}")

    def stop(name: str) -> None:
        runner.stop(interrupted=True)
        with contextlib.suppress(RuntimeError):  # it may have interrupted the writing of a line
            output.print_line(f"{name}: stopping, and keeping the finished pairs (repeat to quit immediately)")

    def leave(name: str) -> None:
        runner.abandon()
        os._exit(errors.EXIT_INTERRUPTED)

    runner = ExperimentRunner(plan, make_demo, print_progress)
    output.print_line(plan.announcement)
    with signals.handle_exit_signals(stop, leave):
        return finish_experiment(plan, event_loop.run(runner.run()), output)


def finish_experiment(plan: ExperimentPlan, result: ExperimentResult, printer: Printer) -> int:
    """Print an experiment's result, write its reports, and return the exit code."""
    reasons = ExitReasons()
    for reason in result.verdict.reasons:
        if reason.code:
            reasons.add(reason.code, reason.text)
    output = CommandOutput.of_pages(result.document, lambda: [experiment_page(result)])
    printer.print_result(output, as_json=plan.settings.json)
    if result.experiment.samples:
        printer.print_line(f"saved as {result.experiment.run_id} in {plan.settings.output_dir}")
        _write_reports(plan.settings, plan.made_at, reasons, printer)
    printer.print_exit_reasons(reasons)
    return reasons.exit_code


class JsonLinesPrinter(Printer):
    """Prints the events of the ``watch`` command on stdout, one JSON object per line."""

    def __init__(self) -> None:
        super().__init__(sys.stderr)
        self.output_closed = asyncio.Event()
        """Set when the output can't be written any more."""
        self.error: OSError | None = None
        """The write error; None if the reader merely closed the pipe."""

    def __call__(self, event: Event) -> None:
        for line in watch_lines_of(event, now()):
            self.print_json_line(line)

    def print_json_line(self, line: dict[str, Any]) -> None:
        try:
            print(json.dumps(line), flush=True)
        except OSError as error:
            self.error = None if isinstance(error, BrokenPipeError) else error
            self.output_closed.set()


def run_watch(settings: Settings, make_demo: MakeDemo, run_task: TaskRunner = _run_task) -> int:
    """Monitor the cluster until ``--for`` elapses, a signal arrives or stdout is closed."""
    lines = JsonLinesPrinter() if settings.json else None

    async def work(session: Session) -> None:
        assert isinstance(session, WatchSession)
        await session.open()
        ends = [
            asyncio.create_task(one.wait()) for one in (session.user_quit, *([lines.output_closed] if lines else []))
        ]
        await asyncio.wait(ends, timeout=settings.watch_s, return_when=asyncio.FIRST_COMPLETED)
        for end in ends:
            end.cancel()
        if lines is not None:
            lines.print_json_line(summary_json_line(session))
            if lines.error is not None:
                raise errors.UsageError(f"standard output can't be written: {lines.error.strerror}")
        else:
            write_result(render_text([session.page().brief("")], terminal_of(sys.stdout)))

    return run_task(settings, make_demo, work, lines or Printer(sys.stderr))


class WarningsOnlyPrinter(Printer):
    def __call__(self, event: Event) -> None:
        if isinstance(event, NoticeGiven) and event.level is not Level.INFO:
            super().__call__(event)


def run_status(
    settings: Settings, make_demo: MakeDemo, printer: Printer | None = None, run_task: TaskRunner = _run_task
) -> int:
    output = printer or WarningsOnlyPrinter(sys.stderr)
    show = partial(output.print_result, as_json=settings.json)
    return run_task(settings, make_demo, lambda session: print_status(session, show), output)


def run_clean(settings: Settings, make_demo: MakeDemo, run_task: TaskRunner = _run_task) -> int:
    """List this program's namespaces on the cluster and, with ``--yes``, remove them."""

    async def work(session: Session) -> None:
        cluster = await session.connect()
        survey = await unless_stopped(cluster.dataset.find_benchmark_data(), session.stop_requested)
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
        if not session.user_quit.is_set():
            write_result(f"{len(namespaces)} namespaces {await cluster.dataset.removal_text(namespaces)}")

    return run_task(settings, make_demo, work, Printer(sys.stderr))


def run_command(settings: Settings, make_demo: MakeDemo, run_task: TaskRunner = _run_task) -> int:
    """Run the command that the settings name; without one, the selected scenarios."""
    commands: dict[str, Callable[..., int]] = {
        CAPACITY: run_capacity,
        CLEAN: run_clean,
        DRILL: run_drill,
        SWEEP: run_sweep,
        STATUS: run_status,
        WATCH: run_watch,
    }
    return commands.get(settings.command, run_headless)(settings, make_demo, run_task=run_task)
