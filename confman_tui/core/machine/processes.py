"""Checks whether a local process exists and when it started, even on systems without ``/proc``."""

from __future__ import annotations

import os

import psutil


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


def started_at(pid: int) -> float | None:
    """Return a process's start in epoch seconds, or None if unknown. Raises ProcessLookupError if it doesn't exist."""
    if not exists(pid):
        raise ProcessLookupError(f"there is no process {pid}")
    try:
        return psutil.Process(pid).create_time()
    except (psutil.Error, OSError):
        return None
