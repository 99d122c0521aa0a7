"""The front end of ``confman-tui status``. It stands apart from `headless`, whose imports take longer than a status."""

import os
import sys
from functools import partial

from confman_tui.clients.leader_requests import StoppedError
from confman_tui.core import errors, event_loop, signals
from confman_tui.core.machine.local_limits import exit_reason_of
from confman_tui.core.streams import progress_without_blocking
from confman_tui.findings.finding import Finding
from confman_tui.printing.line_printer import WarningsOnlyPrinter
from confman_tui.printing.status import print_status
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.session.watch.status_session import StatusSession
from confman_tui.settings import Settings


def run_status(
    settings: Settings, make_local_cluster: MakeLocalCluster, printer: WarningsOnlyPrinter | None = None
) -> int:
    """Print the cluster's health, and return the exit code."""
    printer = printer or WarningsOnlyPrinter(sys.stderr)
    return event_loop.run(run_status_session(StatusSession(settings, printer, make_local_cluster), printer))


async def run_status_session(session: StatusSession, printer: WarningsOnlyPrinter) -> int:
    def stop(signal_name: str) -> None:
        session.stop_requested.set()
        printer.print_line(f"{signal_name}: stopping (repeat to quit immediately)")

    def leave(signal_name: str) -> None:
        session.abandon()
        os._exit(errors.EXIT_INTERRUPTED)

    unexpected_errors: list[BaseException] = []

    def fail(error: BaseException) -> None:
        unexpected_errors.append(error)
        session.stop_requested.set()

    with signals.handle_exit_signals(event_loop.threadsafe(stop), leave):
        with progress_without_blocking(), event_loop.supervising(fail):
            await _print_and_close(session, printer)
        if unexpected_errors:
            reason = exit_reason_of(unexpected_errors[0])
            printer.print_line(f"confman-tui: {reason.text}")
            return reason.code
        return _exit_code(session, printer)


async def _print_and_close(session: StatusSession, printer: WarningsOnlyPrinter) -> None:
    try:
        await print_status(session, partial(printer.print_result, as_json=session.settings.json))
    except StoppedError:
        pass
    except errors.ConfmanTuiError as error:
        if not session.stop_requested.is_set():
            printer.print_line(f"confman-tui: {error}")
            session.findings.append(Finding.of_reason(error.exit_code, errors.Reason.ABORTED, str(error)))
    finally:
        await session.close()


def _exit_code(session: StatusSession, printer: WarningsOnlyPrinter) -> int:
    is_interrupted = session.stop_requested.is_set()
    if not (session.findings or is_interrupted):
        return errors.EXIT_OK
    # slow to import
    from confman_tui.results.command import CommandResult
    from confman_tui.results.reasons.own_findings import INTERRUPTION

    result = CommandResult().with_finding(*session.findings)
    if is_interrupted:
        result = result.with_finding(INTERRUPTION)
    printer.print_exit_reasons(result.verdict)
    return result.verdict.exit_code
