"""Runs ``drill`` and ``capacity`` in the dashboard's live views. They do exactly what they do headless, and print the
same result once the dashboard has closed."""

from functools import partial

from confman_tui import headless
from confman_tui.printing.event_printer import Printer
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.session.session_thread import SessionCommand, SessionThread
from confman_tui.settings import ResolvedSettings, Settings
from confman_tui.tui.interactive import run_dashboard
from confman_tui.tui.runners.outcomes import DeferredPrinter


def run_live_command(resolved: ResolvedSettings, make_local_cluster: MakeLocalCluster) -> int:
    """Run the command until it ends or the user stops it, and return its exit code."""
    printer = DeferredPrinter()

    def run_task(
        settings: Settings, make_local_cluster: MakeLocalCluster, task: headless.SessionTask, _: Printer
    ) -> int:
        command = SessionCommand(partial(headless.run_and_close, task=task, printer=printer), printer)
        session = SessionThread(settings, make_local_cluster, command)
        return run_dashboard(resolved, session, print_result=lambda: printer.flush(session.result))

    return headless.run_measurement(resolved.settings, make_local_cluster, printer, run_task)
