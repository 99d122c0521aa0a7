"""Starts a killed node again as it ran, if the user has no ``--restart-cmd``."""

from __future__ import annotations

import os
import threading
from collections import deque
from pathlib import Path
from typing import NamedTuple

from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.core.child_process.pipes import receive
from confman_tui.core.child_process.start import start
from confman_tui.core.clock import Clock
from confman_tui.core.machine.processes import exists, identity_of, still_runs
from confman_tui.core.supervision import start_thread
from confman_tui.core.text.untrusted import printable_line
from confman_tui.faults.local_process import accepts_connections
from confman_tui.faults.own_processes.recording import check_startable, find_twin, record_start
from confman_tui.faults.own_processes.start_record import NotStartableError, StartOutcome, StartRecord

STARTER_MODULE = "confman_tui.faults.own_processes.starter"
_STARTER_TIMEOUT_S = 10.0
_WATCH_EVERY_S = 0.2


class StartedProcess(NamedTuple):
    node: str
    pid: int
    identity: str

    def has_ended(self) -> bool:
        return still_runs(self.pid, self.identity) is False if self.identity else not exists(self.pid)


def _refusal_text(error: NotStartableError) -> str:
    return f"{printable_line(str(error))}; start it again {'in its terminal' if error.has_terminal else 'yourself'}"


def why_not_startable(pid: int) -> str:
    """Return a clause that says why this process could not be started again after a kill; empty if it could."""
    try:
        record_start(pid)
    except NotStartableError as error:
        return printable_line(str(error))
    return ""


class Restarter:
    """Remembers how each killed node ran. The nodes that it starts are the user's, and outlive this program."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._records: dict[str, StartRecord | str] = {}
        """By node: how its last killed process ran, or why that can't be repeated."""
        self.started: dict[str, StartedProcess] = {}
        """The latest process that was started for each node."""
        self._unreported: deque[StartedProcess] = deque()
        self._starts: list[threading.Thread] = []
        self._closed = threading.Event()

    def remember(self, node: str, pid: int) -> None:
        """Read how the node's process runs. Call this before the signal."""
        try:
            self._records[node] = record_start(pid)
        except NotStartableError as error:
            self._records[node] = _refusal_text(error)

    def why_never(self, node: str) -> str:
        """Return the part of `why_not` that was known before the kill, and can't change."""
        record = self._records.get(node, "it is not known how it ran")
        return record if isinstance(record, str) else ""

    def why_not(self, node: str) -> str:
        """Return a clause that says why the node can't be started now; empty if it can."""
        if accepts_connections(node):
            return "a process listens there already"
        record = self._records.get(node)
        if not isinstance(record, StartRecord):
            return self.why_never(node)
        try:
            check_startable(record)
        except NotStartableError as error:
            return _refusal_text(error)
        twin = find_twin(record)
        return "" if twin is None else f"it runs already, as pid {twin}"

    def start(self, node: str) -> FaultCommand:
        """Start the node, which `why_not` must have allowed. The command returns only if the start fails. Its line
        has no arguments, because it is saved with a run."""
        record = self._records[node]
        assert isinstance(record, StartRecord)
        command = FaultCommand(f"{printable_line(Path(os.fsdecode(record.program)).name)}, as it ran before")
        self._starts.append(start_thread(self._run, node, record, command, name=f"start of {node}"))
        return command

    def take_started(self) -> list[StartedProcess]:
        """Return the processes that were started since the last call."""
        return [self._unreported.popleft() for _ in range(len(self._unreported))]

    def close(self) -> None:
        """Wait until the nodes that were asked for have been started, and forget how they ran."""
        self._closed.set()
        for thread in self._starts:
            thread.join(_STARTER_TIMEOUT_S)
        self._records.clear()

    def _run(self, node: str, record: StartRecord, command: FaultCommand) -> None:
        outcome = _run_starter(record)
        if outcome.problem:
            command.problem = f"can't be run: {printable_line(outcome.problem)}"
            command.returned = self._clock()
            return
        process = StartedProcess(node, outcome.pid, identity_of(outcome.pid))
        self.started[node] = process
        self._unreported.append(process)
        if self._ends_unseen(process, command):
            # The log is not quoted: it may hold secrets that we don't know.
            log = os.fsdecode(record.streams[2].path)
            where = "" if log == os.devnull else f"; see {printable_line(log)}"
            command.problem = f"ended before the node responded{where}"
            command.returned = self._clock()

    def _ends_unseen(self, process: StartedProcess, command: FaultCommand) -> bool:
        """Wait, and return True if the process ends before polls have seen the node respond."""
        while not process.has_ended():
            if self._closed.wait(_WATCH_EVERY_S) or command.seen is not None:
                return False
        return True


def _run_starter(record: StartRecord) -> StartOutcome:
    try:
        starter = start(STARTER_MODULE, own_session=True, is_supervised=False)
    except OSError as error:
        return StartOutcome(problem=str(error.strerror))
    try:
        assert starter.stdout is not None
        starter.send(record)
        return receive(starter.stdout.fileno(), StartOutcome, _STARTER_TIMEOUT_S)
    except (OSError, EOFError, ValueError):
        return StartOutcome(problem=f"the process that starts it has failed ({starter.exit_status_text()})")
    finally:
        starter.end(1.0)
