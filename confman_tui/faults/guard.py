"""The client of the guard: a process that runs fault commands and undoes faults when we exit, even by SIGKILL. A
lasting fault (pause, isolation) is registered before injection, and undone when the guard's standard input ends."""

from __future__ import annotations

import os
import shlex
import threading
from concurrent.futures import Future
from contextlib import suppress

import msgspec

from confman_tui.core.child_process.inside import STDERR
from confman_tui.core.child_process.pipes import receive_all
from confman_tui.core.child_process.start import ChildProcess, start
from confman_tui.core.environment import SECRET_VARIABLES
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.local_process import redact_secrets
from confman_tui.settings.faults.kinds import FaultKind

GUARD_MODULE = "confman_tui.faults.guard_process"
EXIT_TIMEOUT_S = 30.0
"""How long to wait for the guard to end all commands and undo all faults."""


class Begin(msgspec.Struct, frozen=True, tag=True):
    """The first message to the guard: the commands' environment, decoded as Latin-1 so that any bytes can be sent."""

    environment: dict[str, str]


class Undo(msgspec.Struct, frozen=True):
    """How to end a lasting fault: run `argv` or, if that is empty, send SIGCONT to `pid`."""

    argv: tuple[str, ...] = ()
    pid: int = 0
    created: float = 0.0
    """When process `pid` was created, according to psutil. This tells it from a later process with the same pid."""


class Task(msgspec.Struct, frozen=True, tag=True):
    """A command for the guard to run, or a fault for it to register. Tasks for one node run in order."""

    node: str
    argv: tuple[str, ...] = ()
    """The command's argv; empty if the task only registers or clears a fault."""
    log_path: str = ""
    """The output file for a restart command, which may run indefinitely. Empty for commands with a timeout."""
    lasting_fault: FaultKind | None = None
    """A fault that this task causes, which the guard must undo at exit."""
    undo: Undo = Undo()
    ends_fault: FaultKind | None = None
    """The lasting fault that is over once this task has succeeded."""
    number: int = 0
    """The task's ID, which its `Done` message repeats."""


class Done(msgspec.Struct, frozen=True, tag=True):
    """The guard's report that the task with this `number` has finished."""

    number: int
    problem: str
    """What went wrong, worded to complete the sentence "the command …"; empty on success."""


class UndoFailed(msgspec.Struct, frozen=True, tag=True):
    """The guard's report that it could not undo the fault of ``task`` at exit."""

    task: Task
    problem: str

    @property
    def warning_text(self) -> str:
        state = "paused" if self.task.lasting_fault is FaultKind.PAUSE else "isolated"
        way = f". Run it yourself: {shlex.join(redact_secrets(self.task.undo.argv))}" if self.task.undo.argv else ""
        return f"{self.task.node} may still be {state}: the command that ends that {self.problem}{way}"


class Guard:
    """Starts the guard process on demand and sends it tasks. Thread-safe."""

    def __init__(self) -> None:
        self._process: ChildProcess | None = None
        self._listener = threading.Thread()
        self._tasks: dict[int, tuple[Task, Future[str]]] = {}
        self._lasting_faults: dict[tuple[str, FaultKind], Task] = {}
        """Registered again with a new guard process if the current one is killed."""
        self._failed_undos: list[UndoFailed] = []
        self._last_task_number = 0
        self._lock = threading.RLock()

    @property
    def pid(self) -> int | None:
        return None if self._process is None else self._process.pid

    def start(self) -> None:
        """Start the guard process unless it is running. Raises FaultRefusedError on failure."""
        with self._lock:
            if self._process is not None and self._process.poll() is None:
                return
            if self._listener.ident is not None:
                self._listener.join()
            # for the guard's warnings, if this program is killed
            terminal = os.dup(STDERR)
            try:
                self._process = process = start(GUARD_MODULE, str(terminal), own_session=True, inherit=(terminal,))
                variables = {key.decode("latin-1"): text.decode("latin-1") for key, text in os.environb.items()}
                process.send(Begin({key: text for key, text in variables.items() if key not in SECRET_VARIABLES}))
            except OSError as error:
                raise FaultRefusedError(f"nothing was done: the guard can't be started ({error.strerror})") from error
            finally:
                os.close(terminal)
            self._listener = threading.Thread(
                target=self._receive_results, args=(process,), name="fault guard", daemon=True
            )
            self._listener.start()
            for task in tuple(self._lasting_faults.values()):
                self.submit(Task(task.node, lasting_fault=task.lasting_fault, undo=task.undo))

    def submit(self, task: Task) -> Future[str]:
        """Send a task to the guard; the future's result is `Done.problem`. May raise FaultRefusedError."""
        with self._lock:
            self.start()
            assert self._process is not None
            self._last_task_number += 1
            task = msgspec.structs.replace(task, number=self._last_task_number)
            future: Future[str] = Future()
            self._tasks[task.number] = task, future
            if task.lasting_fault is not None:
                self._lasting_faults[task.node, task.lasting_fault] = task
            try:
                self._process.send(task)
            except OSError as error:
                raise FaultRefusedError("nothing was done: the guard that would undo it has ended") from error
            return future

    def close(self) -> tuple[UndoFailed, ...]:
        """End the guard, wait until it has undone the remaining faults, and return the failures."""
        with self._lock:
            if self._lasting_faults:
                with suppress(FaultRefusedError):
                    self.start()
            process, self._process = self._process, None
        if process is None:
            return ()
        process.close_input()
        self._listener.join(EXIT_TIMEOUT_S)
        process.end(1.0)
        return tuple(self._failed_undos)

    def _receive_results(self, process: ChildProcess) -> None:
        assert process.stdout is not None
        with suppress(OSError, ValueError):
            for message in receive_all(process.stdout.fileno(), Done | UndoFailed):
                if isinstance(message, UndoFailed):
                    self._failed_undos.append(message)
                    continue
                task, future = self._tasks.pop(message.number)
                if task.ends_fault is not None and not message.problem:
                    self._lasting_faults.pop((task.node, task.ends_fault), None)
                future.set_result(message.problem)
        while self._tasks:
            self._tasks.popitem()[1][1].set_result("was lost with the guard that ran it")
