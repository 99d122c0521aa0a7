"""Records how a process runs, and refuses one that could not be started again in the same way."""

import os
import sys
from contextlib import suppress
from pathlib import Path

import psutil

from confman_tui.core.machine.processes import PROCESS_ERRORS
from confman_tui.faults.own_processes.invocation import Invocation, file_version
from confman_tui.faults.own_processes.one_time_flags import one_time_setting
from confman_tui.faults.own_processes.start_record import NotStartableError, StartRecord

if sys.platform == "linux":
    from confman_tui.faults.own_processes.on_linux import read_invocation, read_start
else:
    from confman_tui.faults.own_processes.on_macos import read_invocation, read_start


def record_start(pid: int) -> StartRecord:
    """Return how the process runs. Raises NotStartableError."""
    try:
        record = read_start(pid)
    except PermissionError, psutil.AccessDenied:
        raise NotStartableError("the system does not show how it was started") from None
    except (*PROCESS_ERRORS, KeyError):
        raise NotStartableError("its process can't be read any more") from None
    check_startable(record)
    return record


def check_startable(record: StartRecord) -> None:
    """Raise NotStartableError if the program or folder is no longer the same, or a one-time setting is in force."""
    invocation = Invocation.of(record)
    if file_version(Path(os.fsdecode(record.program))) != record.program_version:
        raise NotStartableError("its program was deleted or replaced")
    if not os.path.isdir(invocation.folder):  # noqa: PTH112 (it never raises)
        raise NotStartableError("its folder was deleted")
    if setting := one_time_setting(invocation.words, invocation.variables, invocation.folder):
        raise NotStartableError(f"it has {setting}, which is meant for one start only")


def find_twin(record: StartRecord) -> int | None:
    """Return a process with the same arguments, environment and folder, such as a node that does not listen yet."""
    invocation = Invocation.of(record)
    for pid in psutil.pids():
        with suppress(*PROCESS_ERRORS):
            if read_invocation(pid) == invocation:
                return pid
    return None
