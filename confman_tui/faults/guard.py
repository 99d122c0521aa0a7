"""The client of the guard: a process that runs fault commands, and undoes faults even if this program hangs, is
suspended or is killed. A lasting fault (a pause, an isolation, or a kill whose restart is planned) is registered before
injection, and undone at its deadline or when the guard's standard input ends. Times are on the monotonic clock, which
both processes share."""

import os
import threading
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from time import monotonic

import msgspec

from confman_tui.core.child_process.inside import STDERR
from confman_tui.core.child_process.pipes import receive_all
from confman_tui.core.child_process.start import ChildProcess, start
from confman_tui.core.environment import SECRET_VARIABLES
from confman_tui.core.secret import Secret, known_secrets
from confman_tui.core.supervision import start_thread
from confman_tui.core.text.command_lines import shown_command
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.own_processes.start_record import StartRecord
from confman_tui.settings.faults.kinds import PAST_TENSE, FaultKind

GUARD_MODULE = "confman_tui.faults.guard_process"
EXIT_TIMEOUT_S = 30.0
"""How long to wait for the guard to end all commands and undo all faults."""
_PING_TIMEOUT_S = 1.0


class Begin(msgspec.Struct, frozen=True, tag=True):
    """The first message to the guard: the commands' environment, decoded as Latin-1 so that any bytes can be sent."""

    environment: dict[str, str]
    secrets: tuple[Secret, ...] = ()
    """What to hide in the commands' output."""


class Undo(msgspec.Struct, frozen=True):
    """How to end a lasting fault: start the node from `start`, or run `argv`, or else send SIGCONT to `pid`."""

    argv: tuple[str, ...] = ()
    pid: int = 0
    """The process that was signalled. A restart waits until it has ended."""
    identity: str = ""
    """Tells that process from a later one with the same pid."""
    log_path: str = ""
    """The output file, if the command is a restart."""
    is_shared: bool = False
    """Whether the restart command is the same for all nodes."""
    start: StartRecord | None = None
    """How the signalled process ran, if the user has allowed a drill to start it again in that way."""


class Task(msgspec.Struct, frozen=True, tag=True):
    """A command for the guard to run, or a fault for it to register. Tasks for one node run in order."""

    node: str
    argv: tuple[str, ...] = ()
    """The command's argv; empty if the task only registers or clears a fault."""
    log_path: str = ""
    """The output file for a restart command, which may run indefinitely. Empty for commands with a timeout."""
    lasting_fault: FaultKind | None = None
    """A fault that this task causes, which the guard must undo: `PAUSE`, `ISOLATE`, or `KILL` for a stop too."""
    undo: Undo = Undo()
    ends_fault: FaultKind | None = None
    """The lasting fault that is over once this task has succeeded."""
    number: int = 0
    """The task's ID, which its `Done` message repeats."""
    undo_after_s: float | None = None
    """The fault's deadline, counted from the end of the command, until a `Deadline` replaces it; None: only at exit."""
    is_undo: bool = False
    """Whether the task does nothing but end ``ends_fault``, and so is left out if the guard has done that."""
    is_shared: bool = False
    """Whether the restart command is the same for all nodes."""
    starts_as_it_ran: bool = False
    """Whether the task is to carry out `undo`, which has a `Undo.start`, now."""


class Deadline(msgspec.Struct, frozen=True, tag=True):
    """Moves the deadline of a fault that has taken effect. With None, only a pause or isolation is undone, at exit."""

    node: str
    fault: FaultKind
    at: float | None


class Ping(msgspec.Struct, frozen=True, tag=True):
    """A message that the guard sends back at once, after all its earlier reports."""


class Ready(msgspec.Struct, frozen=True, tag=True):
    """The guard's first report. From then on it begins a task at once."""


class Done(msgspec.Struct, frozen=True, tag=True):
    """The guard's report that the task with this `number` has finished."""

    number: int
    problem: str
    """What went wrong, worded to complete the sentence "the command …"; empty on success."""
    at: float = 0.0
    pid: int = 0
    """The new process, if the task has started the node as it ran."""


class NodeStarted(msgspec.Struct, frozen=True, tag=True):
    """The guard's report that it has started a node as it ran: on request, at a deadline or at exit."""

    node: str
    pid: int

    @property
    def warning_text(self) -> str:
        return f"{self.node} was started again, and has the new pid {self.pid}"


class UndoBegan(msgspec.Struct, frozen=True, tag=True):
    """The guard's report that a fault's deadline has passed. The program's undo then only gets the outcome."""

    node: str
    fault: FaultKind
    at: float


class UndoFailed(msgspec.Struct, frozen=True, tag=True):
    """The guard's report that it could not undo the fault of ``task`` at exit."""

    task: Task
    problem: str

    @property
    def warning_text(self) -> str:
        fault = self.task.lasting_fault or FaultKind.ISOLATE
        state = "down" if fault.ends_process else PAST_TENSE[fault]
        way = f". Run it yourself: {shown_command(self.task.undo.argv)}" if self.task.undo.argv else ""
        return f"{self.task.node} may still be {state}: the command that ends that {self.problem}{way}"


Report = Ready | Done | NodeStarted | UndoBegan | UndoFailed | Ping


class Guard:
    """Starts the guard process on demand and sends it tasks. Thread-safe."""

    def __init__(self, on_node_started: Callable[[str, int], None] = lambda node, pid: None) -> None:
        self._on_node_started = on_node_started
        self._process: ChildProcess | None = None
        self._listener: threading.Thread | None = None
        self._tasks: dict[int, tuple[Task, Future[Done]]] = {}
        self._lasting_faults: dict[tuple[str, FaultKind], Task] = {}
        """Registered again with a new guard process if the current one is killed."""
        self._deadlines: dict[tuple[str, FaultKind], Deadline] = {}
        self._begun_undos: deque[UndoBegan] = deque()
        self._pinged = threading.Event()
        self._start_is_over = threading.Event()
        """Set once the latest guard process is ready, or has ended."""
        self._failed_undos: list[UndoFailed] = []
        self._last_task_number = 0
        self._lock = threading.RLock()

    def start(self) -> None:
        """Start the guard process unless it is running. Raises FaultRefusedError on failure."""
        with self._lock:
            if self._process is not None and self._process.poll() is None:
                return
            if self._listener is not None:
                self._listener.join()
            # for the guard's warnings, if this program is killed
            terminal = os.dup(STDERR)
            try:
                self._process = process = start(GUARD_MODULE, str(terminal), own_session=True, inherit=(terminal,))
                variables = {key.decode("latin-1"): text.decode("latin-1") for key, text in os.environb.items()}
                environment = {key: text for key, text in variables.items() if key not in SECRET_VARIABLES}
                process.send(Begin(environment, known_secrets()))
            except OSError as error:
                raise FaultRefusedError(f"nothing was done: the guard can't be started ({error.strerror})") from error
            finally:
                os.close(terminal)
            self._start_is_over.clear()
            self._listener = start_thread(self._receive_results, process, name="fault guard")
            for task in tuple(self._lasting_faults.values()):
                self.submit(msgspec.structs.replace(task, argv=(), ends_fault=None))
            for deadline in tuple(self._deadlines.values()):
                self.move_deadline(deadline)

    def wait_until_ready(self, timeout_s: float) -> None:
        """Wait until the started guard is `Ready`. A task that is submitted sooner waits for the rest of that start,
        which would count as its command's time."""
        self._start_is_over.wait(timeout_s)

    def submit(self, task: Task) -> Future[Done]:
        """Send a task to the guard. May raise FaultRefusedError."""
        with self._lock:
            self.start()
            assert self._process is not None
            self._last_task_number += 1
            task = msgspec.structs.replace(task, number=self._last_task_number)
            future: Future[Done] = Future()
            self._tasks[task.number] = task, future
            if task.lasting_fault is not None:
                self._lasting_faults[task.node, task.lasting_fault] = task
            if task.log_path or task.starts_as_it_ran:
                self._forget(task.node, FaultKind.KILL)
            try:
                self._process.send(task)
            except OSError as error:
                raise FaultRefusedError("nothing was done: the guard that would undo it has ended") from error
            return future

    def move_deadline(self, deadline: Deadline) -> None:
        """Send a deadline, to a new guard process if the last one was killed."""
        key = (deadline.node, deadline.fault)
        with self._lock, suppress(FaultRefusedError, OSError):
            if key not in self._lasting_faults:
                return
            self.start()
            assert self._process is not None
            self._deadlines[key] = deadline
            if deadline.at is None and deadline.fault is FaultKind.KILL:
                self._forget(*key)
            self._process.send(deadline)

    def take_begun_undos(self, *, wait_for_reports: bool) -> list[UndoBegan]:
        """Return the undos that the guard has begun by itself since the last call. After this program was held up,
        their reports may not have been read yet: ``wait_for_reports`` waits for them, which takes a moment."""
        with self._lock, suppress(OSError):
            if wait_for_reports and self._process is not None:
                self._pinged.clear()
                self._process.send(Ping())
                self._pinged.wait(_PING_TIMEOUT_S)
        return [self._begun_undos.popleft() for _ in range(len(self._begun_undos))]

    def _forget(self, node: str, fault: FaultKind) -> None:
        self._lasting_faults.pop((node, fault), None)
        self._deadlines.pop((node, fault), None)

    def close(self) -> tuple[UndoFailed, ...]:
        """End the guard, wait until it has undone the remaining faults, and return the failures."""
        with self._lock:
            if self._lasting_faults:
                with suppress(FaultRefusedError):
                    self.start()
            process = self._process
            self._process = None
        if process is None or self._listener is None:
            return ()
        process.close_input()
        self._listener.join(EXIT_TIMEOUT_S)
        process.end(1.0)
        return tuple(self._failed_undos)

    def _receive_results(self, process: ChildProcess) -> None:
        assert process.stdout is not None
        with suppress(OSError, ValueError):
            for report in receive_all(process.stdout.fileno(), Report):
                self._on_report(report)
        self._start_is_over.set()
        while self._tasks:
            number, (_, future) = self._tasks.popitem()
            future.set_result(Done(number, "was lost with the guard that ran it", monotonic()))

    def _on_report(self, report: Report) -> None:
        match report:
            case Ready():
                self._start_is_over.set()
            case Ping():
                self._pinged.set()
            case NodeStarted():
                self._on_node_started(report.node, report.pid)
            case UndoBegan():
                self._begun_undos.append(report)
            case UndoFailed():
                self._failed_undos.append(report)
            case Done():
                task, future = self._tasks.pop(report.number)
                if task.ends_fault is not None and not report.problem:
                    fault = self._lasting_faults.get((task.node, task.ends_fault))
                    if fault is not None and fault.number < task.number:
                        self._forget(task.node, task.ends_fault)
                future.set_result(report)
