"""Finds and signals all processes of a launched node. They are in the node's process group, unless they have left it,
as daemons do; those are found by a variable that they inherit."""

import os
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

import psutil

from confman_tui.core.machine.processes import PROCESS_ERRORS

FOLDER_VARIABLE = "CONFMAN_TUI_NODE_DIR"
"""Holds the folder of the node that a process belongs to."""
_STOP_POLL_INTERVAL_S = 0.001
_NOT_RUNNING = (psutil.STATUS_STOPPED, psutil.STATUS_TRACING_STOP, psutil.STATUS_ZOMBIE, psutil.STATUS_DEAD)


def processes_of(folder: Path, group: int | None = None) -> list[psutil.Process]:
    """Return the live processes of the nodes in or below ``folder``, and those of the process ``group``."""
    return _processes_of_trees([(folder, group)])[0]


def present_processes() -> frozenset[tuple[int, int]]:
    """Return (pid, process group) of all processes. None of them belongs to a node that starts later."""
    found = set()
    for pid in psutil.pids():
        with suppress(OSError):
            found.add((pid, os.getpgid(pid)))
    return frozenset(found)


def _processes_of_trees(
    trees: Sequence[tuple[Path, int | None]], strangers: Collection[tuple[int, int]] = ()
) -> list[list[psutil.Process]]:
    """Look at each process of the machine once. Under load that is slow, as each system call gives up the GIL."""
    found: list[list[psutil.Process]] = [[] for _ in trees]
    for pid in psutil.pids():
        with suppress(*PROCESS_ERRORS):
            own_group = os.getpgid(pid)  # 0 for a thread of the kernel
            is_in_a_group = any(own_group == group for _, group in trees)
            if not is_in_a_group and (not own_group or (pid, own_group) in strangers):
                continue
            process = psutil.Process(pid)
            own_folder = None if is_in_a_group else _folder_of(process)
            for processes, (folder, group) in zip(found, trees, strict=True):
                if (own_group == group or (own_folder and own_folder.is_relative_to(folder))) and is_alive(process):
                    processes.append(process)
    return found


def _folder_of(process: psutil.Process) -> Path | None:
    folder = process.environ().get(FOLDER_VARIABLE)
    return None if folder is None else Path(folder)


def is_alive(process: psutil.Process) -> bool:
    try:
        return process.is_running() and process.status() != psutil.STATUS_ZOMBIE
    except PROCESS_ERRORS:
        return False


def signal_all(folder: Path, group: int | None, number: int) -> list[psutil.Process]:
    """Signal the processes that `processes_of` finds, and return them."""
    return signal_trees([(folder, group)], number)[0]


def signal_trees(
    trees: Sequence[tuple[Path, int | None]], number: int, strangers: Collection[tuple[int, int]] = ()
) -> list[list[psutil.Process]]:
    """Do `signal_all` for several folders and groups. All groups get the signal before the slow search for others,
    which skips ``strangers``: the `present_processes` of before the nodes' start."""
    for _, group in trees:
        if group is not None:
            with suppress(OSError):
                os.killpg(group, number)
    found = _processes_of_trees(trees, strangers)
    for processes, (_, group) in zip(found, trees, strict=True):
        for process in processes:
            with suppress(*PROCESS_ERRORS):
                if os.getpgid(process.pid) != group:
                    process.send_signal(number)
    return found


def stop_completely(send_sigstop: Callable[[], Collection[int]], timeout_s: float) -> bool:
    """Call ``send_sigstop``, which returns the pids that it has signalled, until every thread of these has stopped and
    no new process has appeared. Return False on timeout: a thread stops only when its disk I/O has ended."""
    deadline = time.monotonic() + timeout_s
    stopped: set[int] = set()
    while not (pids := set(send_sigstop())) <= stopped:
        while not all(map(_has_stopped, pids)):
            if time.monotonic() > deadline:
                return False
            time.sleep(_STOP_POLL_INTERVAL_S)
        stopped = pids
    return True


def _has_stopped(pid: int) -> bool:
    try:
        # only Linux has a status for each thread
        threads = [thread.id for thread in psutil.Process(pid).threads()] if psutil.LINUX else [pid]
    except PROCESS_ERRORS:
        return not psutil.pid_exists(pid)
    for thread in threads:
        try:
            if psutil.Process(thread).status() not in _NOT_RUNNING:
                return False
        except psutil.NoSuchProcess:
            continue
        except PROCESS_ERRORS:
            return False
    return True


def program_with_hidden_sockets(folder: Path, group: int | None) -> str:
    """Return the name of a node's process whose sockets this user may not list; empty if there is none. Linux hides
    those of a program that has a file capability or is setuid, even from the user who has started it."""
    for process in processes_of(folder, group):
        with suppress(*PROCESS_ERRORS):
            try:
                process.net_connections("tcp")
            except psutil.AccessDenied:
                if is_alive(process):
                    return str(process.name())
    return ""


class SocketOwners:
    """Finds the node whose processes own a TCP socket, unless `program_with_hidden_sockets` names them."""

    def __init__(self, cluster_folder: Path) -> None:
        self._folder = cluster_folder
        self._processes: dict[str, list[psutil.Process]] = {}

    def find(self, sockets: Collection[tuple[int, int]], groups: Mapping[str, int]) -> dict[tuple[int, int], str]:
        """Return the node's name for those ``sockets`` (local port, remote port) that belong to one. ``groups`` has
        each node's process group."""
        owners = self._owners_among_known_processes() if sockets else {}
        if not owners.keys() >= set(sockets):
            self._processes = {node: processes_of(self._folder / node, group) for node, group in groups.items()}
            owners |= self._owners_among_known_processes()
        return owners

    def _owners_among_known_processes(self) -> dict[tuple[int, int], str]:
        owners: dict[tuple[int, int], str] = {}
        for node, processes in self._processes.items():
            for process in filter(is_alive, processes):
                with suppress(*PROCESS_ERRORS):
                    owners |= {
                        (one.laddr[1], one.raddr[1]): node for one in process.net_connections("tcp") if one.raddr
                    }
        return owners
