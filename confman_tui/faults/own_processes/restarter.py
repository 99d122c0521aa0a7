"""Starts a killed node again as it ran, if the user has no ``--restart-cmd``."""

import os
import threading
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple

from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.core.child_process.pipes import receive
from confman_tui.core.child_process.start import start
from confman_tui.core.clock import Clock
from confman_tui.core.machine.processes import exists, identity_of, still_runs
from confman_tui.core.supervision import start_thread
from confman_tui.core.text.untrusted import printable_line
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.local_process import ListeningProcess, accepts_connections, find_listener
from confman_tui.faults.own_processes.recording import check_startable, find_twin
from confman_tui.faults.own_processes.start_record import NotStartableError, StartOutcome, StartRecord
from confman_tui.faults.own_processes.way_back import WayBack

STARTER_MODULE = "confman_tui.faults.own_processes.starter"
_STARTER_TIMEOUT_S = 10.0
_WATCH_EVERY_S = 0.2
_PORT_TAKEN_TEXT = "a process listens there already"


class StartedProcess(NamedTuple):
    node: str
    pid: int
    identity: str

    def has_ended(self) -> bool:
        return still_runs(self.pid, self.identity) is False if self.identity else not exists(self.pid)


def _refusal_text(why: str, has_terminal: bool) -> str:
    return f"{why}; start it again {'in its terminal' if has_terminal else 'yourself'}"


def why_not_startable_now(node: str, record: StartRecord) -> str:
    """Return a clause that says why the node can't be started from this record now; empty if it can."""
    if accepts_connections(node):
        return _PORT_TAKEN_TEXT
    try:
        check_startable(record)
    except NotStartableError as error:
        return _refusal_text(printable_line(str(error)), error.has_terminal)
    twin = find_twin(record)
    return "" if twin is None else f"it runs already, as pid {twin}"


class Restarter:
    """Remembers how each killed node ran. The nodes that it starts are the user's, and outlive this program."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._records: dict[str, StartRecord | str] = {}
        """By node: how its last killed process ran, or why that can't be repeated."""
        self.started: dict[str, StartedProcess] = {}
        """The latest process that was started for each node."""
        self._started_by_command: dict[str, str] = {}
        """By node, the identity of the process that `follow_command` has found."""
        self._unreported: deque[StartedProcess] = deque()
        self._starts: list[threading.Thread] = []
        self._closed = threading.Event()

    def remember(self, node: str, way: WayBack) -> None:
        """Keep how the node's process runs, which must be read before the signal."""
        self._records[node] = way.record or _refusal_text(way.why_not, way.has_terminal)

    def record_of(self, node: str) -> StartRecord | None:
        record = self._records.get(node)
        return record if isinstance(record, StartRecord) else None

    def why_never(self, node: str) -> str:
        """Return the part of `why_not` that was known before the kill, and can't change."""
        record = self._records.get(node, "it is not known how it ran")
        return record if isinstance(record, str) else ""

    def why_not(self, node: str) -> str:
        """Return a clause that says why the node can't be started now; empty if it can."""
        if (record := self.record_of(node)) is not None:
            return why_not_startable_now(node, record)
        return _PORT_TAKEN_TEXT if accepts_connections(node) else self.why_never(node)

    def start(self, node: str, await_start: Callable[[], StartOutcome] | None = None) -> FaultCommand:
        """Start the node, which `why_not` must have allowed; or follow the guard's start of it, for which
        ``await_start`` waits. The command returns only if the start fails. Its line has no arguments, because it is
        saved with a run."""
        record = self._records[node]
        assert isinstance(record, StartRecord)
        command = FaultCommand(f"{printable_line(Path(os.fsdecode(record.program)).name)}, as it ran before")
        await_start = await_start or partial(run_starter, record)
        self._starts.append(start_thread(self._run, node, record, command, await_start, name=f"start of {node}"))
        return command

    def note_started(self, node: str, pid: int) -> None:
        """Record a new process once, although both the guard and the thread that waits for it may tell of it."""
        if node in self.started and self.started[node].pid == pid:
            return
        process = StartedProcess(node, pid, identity_of(pid))
        self.started[node] = process
        self._unreported.append(process)

    def follow_command(self, node: str, command: FaultCommand) -> None:
        """Learn which process the user's restart command starts: the one that listens when the node first responds."""

        def follow() -> None:
            while command.seen is None:
                if self._closed.wait(_WATCH_EVERY_S) or command.problem:
                    return
            with suppress(FaultRefusedError):
                self._started_by_command[node] = find_listener(node).identity

        self._starts.append(start_thread(follow, name=f"restart command of {node}"))

    def has_started(self, node: str, process: ListeningProcess) -> bool:
        if node in self.started and self.started[node].identity == process.identity:
            return True
        return self._started_by_command.get(node) == process.identity

    def take_started(self) -> list[StartedProcess]:
        """Return the processes that were started since the last call."""
        return [self._unreported.popleft() for _ in range(len(self._unreported))]

    def close(self) -> None:
        """Wait until the nodes that were asked for have been started, and forget how they ran."""
        self._closed.set()
        for thread in self._starts:
            thread.join(_STARTER_TIMEOUT_S)
        self._records.clear()

    def _run(
        self, node: str, record: StartRecord, command: FaultCommand, await_start: Callable[[], StartOutcome]
    ) -> None:
        outcome = await_start()
        if outcome.problem:
            command.problem = f"can't be run: {printable_line(outcome.problem)}"
            command.returned = self._clock()
            return
        self.note_started(node, outcome.pid)
        if self._ends_unseen(self.started[node], command):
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


def run_starter(record: StartRecord) -> StartOutcome:
    try:
        starter = start(STARTER_MODULE, own_session=True, is_supervised=False)
    except OSError as error:
        return StartOutcome(problem=str(error.strerror))
    try:
        assert starter.stdout is not None
        starter.send(record)
        return receive(starter.stdout.fileno(), StartOutcome, _STARTER_TIMEOUT_S)
    except OSError, EOFError, ValueError:
        return StartOutcome(problem=f"the process that starts it has failed ({starter.exit_status_text()})")
    finally:
        starter.end(1.0)
