"""Starts the dashboard in the order that shows the leader soonest.

1. The session starts, on its own thread. It starts the demo cluster if there is to be one, identifies the nodes, and
   starts the process that polls them. Most of that is waiting for other processes.
2. Meanwhile the main thread imports the dashboard, and opens it. So this module must not import Textual.
3. Once the cluster is shown, or at the first key, `FirstApp` imports Locust, which polling does not need.
"""

import os
import threading
from dataclasses import replace

from confman_tui.core import signals
from confman_tui.core.importing import collector_paused
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.session.session_thread import JOIN_TIMEOUT_S, SessionThread
from confman_tui.settings import ResolvedSettings
from confman_tui.settings.resolution import Flags
from confman_tui.tui.start_options import dashboard_options
from confman_tui.tui.terminal.capabilities import drop_misleading_variables


def run_interactive(resolved: ResolvedSettings, flags: Flags, make_local_cluster: MakeLocalCluster) -> int:
    """Run the TUI until the user quits, a signal arrives or the terminal closes. Return the exit code of all its
    sessions, hunts and experiments."""
    options = replace(dashboard_options(resolved), flags=flags)
    drop_misleading_variables(os.environ)  # before the session's thread reads them
    session = SessionThread(resolved.settings, make_local_cluster)
    interrupted = threading.Event()

    def on_signal(name: str) -> None:
        interrupted.set()
        session.quit()

    with signals.handle_exit_signals(on_signal, on_signal):
        session.start_before_locust()
        try:
            with collector_paused():
                from confman_tui.tui.interactive import DashboardStage, FirstApp, Stages

                first = DashboardStage(FirstApp(session, options), session, options)
        except Exception:
            session.quit()
            session.join(JOIN_TIMEOUT_S)
            raise
        return Stages(make_local_cluster, interrupted).run(first)
