"""Reads through psutil how a process runs. macOS shows neither its umask, limits and ignored signals, nor a standard
stream that is not a regular file."""

import os
import stat
from collections.abc import Mapping
from pathlib import Path

import psutil
from msgspec.structs import replace

from confman_tui.core.child_process.inside import STDERR, STDIN, STDOUT
from confman_tui.core.machine.processes import output_of_tool
from confman_tui.faults.own_processes.invocation import Invocation
from confman_tui.faults.own_processes.start_record import (
    NO_STREAM,
    NotStartableError,
    ServiceError,
    StartRecord,
    Stream,
)

_JOB_VARIABLE = "XPC_SERVICE_NAME"
"""launchd sets it to a job's label. Below a terminal, it is 0 or the label of that application."""
_START_TIME_TOLERANCE_S = 2.0


def read_invocation(pid: int) -> Invocation:
    process = psutil.Process(pid)
    if not (folder := process.cwd()):
        raise psutil.AccessDenied(pid)
    return Invocation(process.cmdline(), process.environ(), Path(folder))


def read_start(pid: int) -> StartRecord:
    process = psutil.Process(pid)
    if process.uids() != psutil.Process().uids():
        raise NotStartableError("it runs as another user")
    if process.gids() != psutil.Process().gids():
        raise NotStartableError("it runs with another group than this program")
    invocation = read_invocation(pid)
    if not (invocation.variables and process.exe()):  # a protected program's environment reads as empty
        raise psutil.AccessDenied(pid)
    if label := _launchd_job(process, invocation.variables):
        raise ServiceError(f"it belongs to the launchd job {label}")
    if any(word.startswith("confman_tui.") for word in invocation.words):  # a demo node, whose pipe is not shown
        raise NotStartableError(f"pid {process.ppid()} started it, and controls it through a pipe")
    program = Path(process.exe())
    # The file that it runs can't be examined, only the one that is at its path now.
    if not program.is_file() or program.stat().st_mtime > process.create_time() + _START_TIME_TOLERANCE_S:
        raise NotStartableError("its program was deleted or replaced")
    invocation.check_repeatable(program)
    return replace(invocation.as_record(program, _streams(process, invocation)), niceness=process.nice())


def _streams(process: psutil.Process, invocation: Invocation) -> tuple[Stream, Stream, Stream]:
    files = {
        file.fd: Stream(os.fsencode(file.path), stat.S_IMODE(Path(file.path).stat().st_mode))
        for file in process.open_files()
        if file.fd in (STDIN, STDOUT, STDERR)
    }
    if STDOUT not in files or STDERR not in files:
        # psutil lists the terminals only once, and so would miss a window that was opened later.
        terminal = output_of_tool("ps", "-o", "tty=", "-p", str(process.pid)).strip("? \n")
        raise NotStartableError("its output does not go to a file", has_terminal=bool(terminal))
    if STDIN not in files:
        invocation.check_needs_no_input()
    return files.get(STDIN, NO_STREAM), files[STDOUT], files[STDERR]


def _launchd_job(process: psutil.Process, variables: Mapping[str, str]) -> str:
    """Return the label of the job that runs the process; empty if none does. Parent 1 alone does not show a job, since
    every orphan has it. ``launchctl list`` has the user's jobs, each with the pid that leads its process group. It
    lacks the system's, which only their variable shows."""
    pids = {str(pid) for pid in (process.pid, os.getpgid(process.pid)) if pid != os.getpgid(0)}
    rows = (line.split() for line in output_of_tool("launchctl", "list").splitlines())
    labels = [row[-1] for row in rows if row and row[0] in pids]
    if process.ppid() == 1:
        labels.append(variables.get(_JOB_VARIABLE, ""))
    no_job = ("", "0", os.environ.get(_JOB_VARIABLE))
    return next((label for label in labels if label not in no_job and not label.startswith("application.")), "")
