"""Finds and signals all processes of a launched node. They are in the node's process group, unless they have left it,
as daemons do; those are found by a variable that they inherit."""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path

import psutil

FOLDER_VARIABLE = "CONFMAN_TUI_NODE_DIR"
"""Holds the folder of the node that a process belongs to."""


def processes_of(folder: Path, group: int | None = None) -> list[psutil.Process]:
    """Return the live processes of the nodes in or below ``folder``, and those of the process ``group``."""
    found = []
    for pid in psutil.pids():
        with suppress(psutil.Error, OSError):
            process = psutil.Process(pid)
            if (os.getpgid(pid) == group or _belongs_to(process, folder)) and is_alive(process):
                found.append(process)
    return found


def _belongs_to(process: psutil.Process, folder: Path) -> bool:
    own = process.environ().get(FOLDER_VARIABLE)
    return own is not None and Path(own).is_relative_to(folder)


def is_alive(process: psutil.Process) -> bool:
    try:
        return process.is_running() and process.status() != psutil.STATUS_ZOMBIE
    except psutil.Error:
        return False


def signal_all(folder: Path, group: int | None, number: int) -> list[psutil.Process]:
    """Signal the processes that `processes_of` finds, the group first and at once. Return those that were found."""
    if group is not None:
        with suppress(OSError):
            os.killpg(group, number)
    found = processes_of(folder, group)
    for process in found:
        with suppress(psutil.Error, OSError):
            if os.getpgid(process.pid) != group:
                process.send_signal(number)
    return found
