"""Checks whether a local process exists and when it started, even on systems without ``/proc``."""

import os
import subprocess
import sys
import time

import psutil

from confman_tui.core.private_names import require_private_names

PRIVATE_NAMES = ("psutil:_psplatform",)
require_private_names("psutil", PRIVATE_NAMES, oldest="7.1.2", newest="7.2")

PROCESS_ERRORS = (psutil.Error, OSError, RuntimeError, SystemError)
"""What psutil may raise when asked about a process. On macOS, it passes on the errors of its system calls as they are,
for one that may not be read or is exiting. Catch them for each process, so that one does not hide the others."""
_TOOL_TIMEOUT_S = 2.0


def exists(pid: int) -> bool:
    if pid <= 0:
        return False  # to the system, these name groups of processes
    try:
        os.kill(pid, 0)
    except ProcessLookupError, OverflowError:
        return False
    except PermissionError:
        return True
    return True


def identity_of(pid: int) -> str:
    """Return what tells a process from a later one with its pid; empty if it can't be read. Unlike `started_at`, this
    does not move when the wall clock is set."""
    try:
        return _identity(psutil.Process(pid))
    except PROCESS_ERRORS:
        return ""


def _identity(process: psutil.Process) -> str:
    """Hash the pid and the start time as the kernel has recorded it: since the boot on Linux, by the clock of that
    moment on macOS. psutil has no public name for that time, and from 8.0 on hashes a process by its pid alone.

    Saved claims and runs hold the result, so the formula must stay. Numbers hash alike in every process."""
    return f"{abs(hash((process.pid, _kernels_start(process)))):x}"


def _kernels_start(process: psutil.Process) -> float:
    return float(psutil._psplatform.Process(process.pid).create_time(monotonic=True))  # type: ignore[attr-defined]


def still_runs(pid: int, identity: str) -> bool | None:
    """Return whether the process with this `identity_of` still runs; None if one with its pid can't be read."""
    try:
        process = psutil.Process(pid)
        return _identity(process) == identity and process.status() != psutil.STATUS_ZOMBIE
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


def precise_start(process: psutil.Process) -> float:
    """Return a process's start in epoch seconds, to compare with the times of files. On Linux, `started_at` is up to a
    second early, since psutil adds the time of the boot in whole seconds. Raises one of `PROCESS_ERRORS`."""
    if sys.platform == "linux":
        return time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + _kernels_start(process)
    return process.create_time()


def output_of_tool(*words: str) -> str:
    """Return what a tool of the system prints, for what psutil does not tell; empty if it can't be run."""
    try:
        ended = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, timeout=_TOOL_TIMEOUT_S)
    except OSError, subprocess.TimeoutExpired:
        return ""
    return ended.stdout.decode(errors="replace")
