"""Checks whether a local process exists and when it started, even on systems without ``/proc``."""

from __future__ import annotations

import os

import psutil

PROCESS_ERRORS = (psutil.Error, OSError, RuntimeError, SystemError)
"""What psutil may raise when asked about a process. On macOS, it passes on the errors of its system calls as they are,
for one that may not be read or is exiting. Catch them for each process, so that one does not hide the others."""


def exists(pid: int) -> bool:
    if pid <= 0:
        return False  # to the system, these name groups of processes
    try:
        os.kill(pid, 0)
    except (ProcessLookupError, OverflowError):
        return False
    except PermissionError:
        return True
    return True


def still_runs(pid: int, created: float, tolerance_s: float) -> bool | None:
    """Return whether the process that was ``created`` then still runs; None if one with its pid can't be read."""
    try:
        process = psutil.Process(pid)
        return bool(abs(process.create_time() - created) < tolerance_s and process.status() != psutil.STATUS_ZOMBIE)
    except psutil.Error:
        return False
    except PROCESS_ERRORS:
        return None if exists(pid) else False


def started_at(pid: int) -> float | None:
    """Return a process's start in epoch seconds, or None if unknown. Raises ProcessLookupError if it doesn't exist."""
    if not exists(pid):
        raise ProcessLookupError(f"there is no process {pid}")
    try:
        return psutil.Process(pid).create_time()
    except PROCESS_ERRORS:
        return None
