"""Looks at a node's process before a signal, for what that would reach besides the node.

Nothing shows what a parent will do when its child ends or stops, so these are warnings, from the tree of processes::

    tmux ─ zsh ─ honcho ┬ node 1     honcho may stop node 2 when node 1 is killed
                        └ node 2
    tmux ┬ zsh ─ node 1              zsh goes on to its next command when its node is paused
         └ zsh ─ node 2
    init ┬ dotnet run ─ node 1       no warning
         └ dotnet run ─ node 2
"""

import os
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from itertools import pairwise
from pathlib import Path

import psutil

from confman_tui.core.machine.processes import PROCESS_ERRORS, output_of_tool
from confman_tui.core.text.untrusted import printable_line
from confman_tui.settings.faults.kinds import FaultKind

_SHELLS = frozenset({"sh", "ash", "bash", "csh", "dash", "fish", "ksh", "mksh", "nu", "tcsh", "zsh"})
_SHELL_OPTIONS_WITH_VALUE = frozenset({"-o", "+o", "-O", "+O", "-C", "--rcfile", "--init-file", "--init-command"})
_TERMINAL_OR_INIT = re.compile(
    r"(?i)tmux.*|screen|zellij|sshd.*|login|.*terminal.*|iterm.*|konsole|kitty|alacritty|wezterm.*|ghostty|foot|xterm"
    r"|tilix|terminator|ptyxis.*|launchd|systemd|(docker-|dumb-)?init|tini|Relay\(\d+\)"
)
"""Matches a process name such as ``tmux: server`` or ``systemd``. ``Relay(12)`` is the init of a session in WSL."""
_FOREGROUND_GROUP_FIELD = 5
"""In ``/proc/PID/stat``, counted from the field after the name."""


def reach_warning(kind: FaultKind, pid: int, listening: Mapping[str, psutil.Process]) -> str:
    """Return a warning if the signal to the node's process may reach further, or "". ``listening`` has the process at
    each node's address."""
    with suppress(*PROCESS_ERRORS):
        process = psutil.Process(pid)
        if kind is FaultKind.PAUSE and _is_foreground_job(process):
            return f"The node with pid {pid} is a foreground job: a pause makes its shell run the next command."
        others = [other for other in listening.values() if other.pid != pid]
        if kind.ends_process and (runner := _shared_runner(process, others)) is not None:
            name = printable_line(runner.name())
            return f"The other nodes may stop too: they run under one process ({name}, pid {runner.pid})."
    return ""


def _shared_runner(process: psutil.Process, others: Iterable[psutil.Process]) -> psutil.Process | None:
    """Return the nearest process that runs this node and another, unless it has started this program too."""
    own = {os.getpid(), *(parent.pid for parent in psutil.Process().parents())}
    shared = {runner.pid for other in others for runner in _with_runners(other)} - own
    return next((runner for runner in _with_runners(process) if runner.pid in shared), None)


def _with_runners(process: psutil.Process) -> Iterator[psutil.Process]:
    """Yield the process and its ancestors below the first that outlives whatever it starts: an interactive shell, a
    terminal or init."""
    yield process
    with suppress(*PROCESS_ERRORS):
        for child, parent in pairwise((process, *process.parents())):
            if parent.pid <= 1 or _TERMINAL_OR_INIT.fullmatch(parent.name()):
                return
            if _is_job_of_shell(child, parent) and not _runs_script(parent):
                return
            yield parent


def _is_job_of_shell(process: psutil.Process, parent: psutil.Process) -> bool:
    """Return whether the parent is a shell with job control, which a script or a subshell lacks by default."""
    try:
        program = next(iter(parent.cmdline()), "")
    except psutil.AccessDenied:  # such as sudo, on macOS
        return False
    return Path(program).name.lstrip("-") in _SHELLS and os.getpgid(process.pid) != os.getpgid(parent.pid)


def _runs_script(shell: psutil.Process) -> bool:
    """Return whether the shell was given a file, or the text of ``-c``."""
    return any(
        not word.startswith(("-", "+")) and previous not in _SHELL_OPTIONS_WITH_VALUE
        for previous, word in pairwise(shell.cmdline())
    )


def _is_foreground_job(process: psutil.Process) -> bool:
    """Return whether a shell waits for the process itself. It notices no pause below a wrapper like ``dotnet run``."""
    parent = process.parent()
    if parent is None or not _is_job_of_shell(process, parent):
        return False
    try:
        fields = Path(f"/proc/{process.pid}/stat").read_text(errors="replace").rpartition(")")[2].split()
        foreground_group = fields[_FOREGROUND_GROUP_FIELD]
    except FileNotFoundError:
        foreground_group = output_of_tool("ps", "-o", "tpgid=", "-p", str(process.pid)).strip()
    return foreground_group == str(os.getpgid(process.pid))
