"""Decides whether this program can start a node again after a kill or a stop.

The dashboard's keys, drills, rolling restarts, schedules and the Python API all ask `way_back`: first before they
begin, and again just before each signal.
"""

from pathlib import Path

import msgspec

from confman_tui.core.text.untrusted import printable_line
from confman_tui.faults.local_process import ListeningProcess
from confman_tui.faults.own_processes.recording import record_start
from confman_tui.faults.own_processes.start_record import NotStartableError, ServiceError, StartRecord
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind


class WayBack(msgspec.Struct, frozen=True):
    """How a node is started again once its process has ended."""

    why_not: str = ""
    """A clause that says why this program can't start the node; empty if it can."""
    record: StartRecord | None = None
    """How the process runs, if the node is to be started as it ran."""
    caveat: str = ""
    """A sentence on what the node needs besides that start, or ""."""
    is_service: bool = False
    has_terminal: bool = False

    def is_left_to_service(self, kind: FaultKind) -> bool:
        """Return whether systemd or launchd is likely to start the node after this fault. Only a kill counts: SIGTERM
        is a clean exit, after which the usual ``Restart=on-failure`` leaves a service down."""
        return self.is_service and kind is FaultKind.KILL


def way_back(methods: FaultInjectionMethods, process: ListeningProcess | None) -> WayBack:
    """Return how a node can be started again. ``process`` is the one that will be signalled, if any.

    - A demo or launched cluster starts its nodes itself, and ``--restart-cmd`` starts the user's.
    - Without either, a node that a command ends has no way back, since its process is not known.
    - A signalled process is started as it ran, unless that can't be repeated: for example, it writes to a pipe, runs in
      a container, or belongs to a service.
    """
    why_no_command = methods.why_unsupported(FaultKind.RESTART)
    if not why_no_command or process is None:
        return WayBack(why_no_command)
    try:
        return WayBack(record=record_start(process.pid), caveat=start_caveat_of(process))
    except NotStartableError as error:
        is_service = isinstance(error, ServiceError)
        return WayBack(printable_line(str(error)), is_service=is_service, has_terminal=error.has_terminal)


def start_caveat_of(process: ListeningProcess) -> str:
    """Return a sentence on what the process needs besides a start, or ""."""
    is_vault = Path(process.arguments[0]).name in ("vault", "bao")
    return "It starts sealed, unless it has auto-unseal." if is_vault else ""
