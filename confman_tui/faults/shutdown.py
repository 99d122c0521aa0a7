"""Tracks a process that was sent SIGTERM until it has exited."""

import time
from collections.abc import Callable

from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.core.clock import Clock, now
from confman_tui.core.supervision import start_thread

EXIT_TIMEOUT_S = 30.0
_POLL_INTERVAL_S = 0.02


def track_shutdown(pid: int, alive: Callable[[], bool], clock: Clock = now) -> FaultCommand:
    """Return a `FaultCommand` that a thread marks as finished once the process has exited, like ``systemctl stop``.
    Polls can't tell when a server may be restarted: it closes its port before it releases its data directory."""
    command = FaultCommand(f"kill -TERM {pid}")

    def wait() -> None:
        deadline = time.monotonic() + EXIT_TIMEOUT_S
        while alive():
            if time.monotonic() > deadline:
                command.problem = f"did not end the process within {EXIT_TIMEOUT_S:g} s"
                break
            time.sleep(_POLL_INTERVAL_S)
        command.returned = clock()

    start_thread(wait, name=f"shutdown of {pid}")
    return command
