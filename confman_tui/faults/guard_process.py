"""The guard process: runs the commands that inject faults, and undoes each fault at its deadline or when the program
ends (see `confman_tui.faults.guard`). It must outlive the program, so it ignores terminal and user signals.

A *lasting* fault is one that the guard has to undo: a pause, an isolation, or a kill whose restart is planned. To start
a node *as it ran* is to use the command line, folder and environment of its killed process.
"""

import os
import signal
import sys
import threading
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from math import inf
from time import monotonic, sleep

import msgspec

from confman_tui.core.child_process.error_pipe import pass_errors_to_program
from confman_tui.core.child_process.inside import STDIN, STDOUT
from confman_tui.core.child_process.pipes import receive_all, send
from confman_tui.core.machine.processes import still_runs
from confman_tui.core.secret import remember
from confman_tui.core.supervision import reporting_unexpected, start_thread
from confman_tui.core.text.untrusted import printable_line
from confman_tui.faults.commands.running import run_command
from confman_tui.faults.commands.shared_restart import SharedRestart
from confman_tui.faults.guard import (
    Begin,
    Deadline,
    Done,
    NodeStarted,
    Ping,
    Ready,
    Report,
    Task,
    Undo,
    UndoBegan,
    UndoFailed,
)
from confman_tui.faults.local_process import accepts_connections
from confman_tui.faults.own_processes.restarter import run_starter, why_not_startable_now
from confman_tui.faults.own_processes.start_record import StartOutcome
from confman_tui.settings.faults.kinds import FaultKind

COMMAND_TIMEOUT_S = 30.0
COMMAND_TIMEOUT_AT_EXIT_S = 5.0
UNDO_ATTEMPTS_AT_EXIT = 3
SHUTDOWN_WAIT_AT_EXIT_S = 20.0
"""How long after a kill or stop the guard waits, at its exit, for the node to go down before it restarts the node."""
_SHUTDOWN_CHECK_EVERY_S = 0.2
_PORT_RELEASE_S = 2.0
"""A process counts as ended with its main thread, while its other threads may hold its port a little longer."""


class _LastingFault(msgspec.Struct):
    task: Task
    deadline: float = inf
    """When the guard undoes the fault, on the monotonic clock."""
    injected_at: float = 0.0
    has_failed: bool = False
    """Whether its command had a problem."""
    is_confirmed: bool = False
    """Whether the program has seen it take effect."""


class _NodeGuard:
    """One node's commands and lasting faults. All its work is done in order on one thread, so that no undo overtakes
    its fault, and the program's undo and the guard's own never both run."""

    def __init__(self, report: Callable[[Report], None], ending: threading.Event, shared: SharedRestart) -> None:
        self.executor = ThreadPoolExecutor(1)
        self._shared_restart = shared
        self._report = report
        self._ending = ending
        self._faults: dict[FaultKind, _LastingFault] = {}
        self._own_undos: dict[FaultKind, Done] = {}
        """The outcome of each undo at a deadline, until the program asks for that undo."""
        self._timer: threading.Timer | None = None

    def queue(self, work: Callable[..., None], *arguments: object) -> None:
        """Do the work on the node's thread, which survives a bug in it and can still undo the faults."""

        def run() -> None:
            with reporting_unexpected():
                work(*arguments)

        self.executor.submit(run)

    def run_task(self, task: Task) -> None:
        """Carry out one of the program's tasks, and report its outcome. Two kinds of task are not run:

        - The command of a lasting fault that is still queued when the program has ended. A task without a command is
          still registered, because the program sends that signal itself, and may have done so.
        - An undo that the guard has run at its deadline. If the program hangs, the guard restarts n1; when the program
          then asks for that restart, it gets the stored outcome, and n1 is not started twice.
        """
        if task.lasting_fault is not None and self._ending.is_set() and task.argv:
            return
        own_undo = None if task.ends_fault is None else self._own_undos.pop(task.ends_fault, None)
        if own_undo is not None and task.is_undo:
            self._report(Done(task.number, own_undo.problem, own_undo.at, own_undo.pid))
        elif task.starts_as_it_ran:
            self._faults.pop(FaultKind.KILL, None)
            self._report(self._undo_with_outcome(task))
        elif task.log_path:  # a restart command
            self._faults.pop(FaultKind.KILL, None)
            self._restart(task.node, task, lambda problem: self._report_done(task, problem))
        else:
            self._report_done(task, self._inject_or_undo(task))
        self._set_timer()

    def _report_done(self, task: Task, problem: str) -> None:
        self._report(Done(task.number, problem, monotonic()))

    def _inject_or_undo(self, task: Task) -> str:
        problem = self._run_command(task.argv) if task.argv else ""
        if task.ends_fault in self._faults and not problem:
            del self._faults[task.ends_fault]
        elif task.ends_fault in self._faults and task.is_undo:
            self._faults[task.ends_fault].deadline = inf  # the program reports the failure; the next try is at exit
        if task.lasting_fault is not None:
            # even after a problem, since a command may have its effect and never return
            fault = _LastingFault(task, injected_at=monotonic(), has_failed=bool(problem))
            if task.undo_after_s is not None:
                fault.deadline = fault.injected_at + task.undo_after_s
            if (earlier := self._faults.get(task.lasting_fault)) is not None:
                fault.deadline = min(fault.deadline, earlier.deadline)
            self._faults[task.lasting_fault] = fault
            self._own_undos.pop(task.lasting_fault, None)
        return problem

    def move_deadline(self, deadline: Deadline) -> None:
        if deadline.at is None and deadline.fault is FaultKind.KILL:
            self._faults.pop(FaultKind.KILL, None)
            self._own_undos.pop(FaultKind.KILL, None)
        elif deadline.fault in self._faults and deadline.fault not in self._own_undos:
            fault = self._faults[deadline.fault]
            fault.deadline = inf if deadline.at is None else deadline.at
            fault.is_confirmed = True
        self._set_timer()

    # -- at a deadline

    def _set_timer(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        deadline = min((fault.deadline for fault in self._faults.values()), default=inf)
        if deadline < inf:
            self._timer = threading.Timer(deadline - monotonic(), self._on_timer)
            self._timer.daemon = True
            self._timer.start()

    def _on_timer(self) -> None:
        with suppress(RuntimeError):  # the guard is ending, and undoes everything
            self.queue(self._undo_overdue_faults)

    def _undo_overdue_faults(self) -> None:
        for kind, fault in self._faults_in_order_of_undoing():
            if fault.deadline > monotonic():
                continue
            if kind is FaultKind.KILL and _is_running(fault.task.undo):
                fault.deadline = monotonic() + _SHUTDOWN_CHECK_EVERY_S
            elif kind is FaultKind.KILL and _needs_no_restart(fault):
                del self._faults[kind]
            else:
                self._undo_overdue(kind, fault)
        self._set_timer()

    def _undo_overdue(self, kind: FaultKind, fault: _LastingFault) -> None:
        fault.deadline = inf
        self._report(UndoBegan(fault.task.node, kind, monotonic()))
        done = self._own_undos[kind] = self._undo_with_outcome(fault.task)
        if kind is FaultKind.KILL or not done.problem:
            del self._faults[kind]

    # -- at the exit

    def undo_all(self) -> None:
        for kind, fault in self._faults_in_order_of_undoing():
            if kind is not FaultKind.KILL:
                problem = self._undo(fault.task)
            elif not self._wait_for_shutdown(fault):
                problem = "was not run, since the node's process has not ended"
            else:
                problem = "" if _needs_no_restart(fault) else self._undo(fault.task)
            if problem:
                self._report(UndoFailed(fault.task, problem))
        self._faults.clear()

    def _wait_for_shutdown(self, fault: _LastingFault) -> bool:
        """Wait for a killed or stopped node to go down. Return False if its process is known to be running."""
        undo = fault.task.undo
        while monotonic() < fault.injected_at + SHUTDOWN_WAIT_AT_EXIT_S:
            may_be_up = not (undo.pid or fault.is_confirmed or fault.has_failed)
            if not (_is_running(undo) or (may_be_up and accepts_connections(fault.task.node))):
                break
            sleep(_SHUTDOWN_CHECK_EVERY_S)
        return not _is_running(undo)

    # -- commands

    def _faults_in_order_of_undoing(self) -> list[tuple[FaultKind, _LastingFault]]:
        """Return the faults with a restart last: a paused process can't finish its shutdown."""
        return sorted(self._faults.items(), key=lambda item: item[0] is FaultKind.KILL)

    def _undo_with_outcome(self, task: Task) -> Done:
        if task.undo.start is None:
            problem = self._undo(task)
            return Done(task.number, problem, monotonic())
        outcome = self._start_as_it_ran(task.node, task.undo)
        return Done(task.number, outcome.problem, monotonic(), outcome.pid)

    def _start_as_it_ran(self, node: str, undo: Undo) -> StartOutcome:
        """Start the node once its old process has ended. A drill that is stopped may ask right after its signal."""
        assert undo.start is not None
        _wait_while(lambda: _is_running(undo), SHUTDOWN_WAIT_AT_EXIT_S)
        _wait_while(lambda: accepts_connections(node), _PORT_RELEASE_S)
        if _is_running(undo):
            return StartOutcome(problem="the node's process has not ended")
        if why := why_not_startable_now(node, undo.start):
            return StartOutcome(problem=why)
        outcome = run_starter(undo.start)
        if not outcome.problem:
            self._report(NodeStarted(node, outcome.pid))
        return outcome

    def _undo(self, task: Task) -> str:
        """Undo the fault of ``task``, and return an error text; empty on success.

        - A killed node is started as it ran, or by the restart command. Either gets only one attempt. The command may
          be the server itself and never return, so one that still runs after `COMMAND_TIMEOUT_AT_EXIT_S` counts as a
          success.
        - A process that was paused by a signal gets SIGCONT, unless it has ended.
        - A resume or heal command gets `UNDO_ATTEMPTS_AT_EXIT` attempts, at a deadline too.
        """
        undo = task.undo
        if undo.start is not None:
            problem = self._start_as_it_ran(task.node, undo).problem
            return problem and f"can't be run: {printable_line(problem)}"
        if undo.log_path:
            problems: list[str] = []
            self._restart(task.node, undo, problems.append).join(COMMAND_TIMEOUT_AT_EXIT_S)
            # A command that names no node runs for one node at a time. At exit, this node's turn may never come.
            if self._ending.is_set() and task.node in self._shared_restart.waiting:
                return "was not run, since it has just been run for another node"
            return "".join(problems)
        if not undo.argv:
            with suppress(ProcessLookupError, PermissionError):
                if _is_running(undo):
                    os.kill(undo.pid, signal.SIGCONT)
            return ""
        problem = self._run_command(undo.argv)
        for _ in range(UNDO_ATTEMPTS_AT_EXIT - 1):
            if problem:
                sleep(1.0)
                problem = self._run_command(undo.argv)
        return problem

    def _run_command(self, argv: Sequence[str]) -> str:
        return run_command(argv, lambda: COMMAND_TIMEOUT_AT_EXIT_S if self._ending.is_set() else COMMAND_TIMEOUT_S)

    def _restart(self, node: str, command: Task | Undo, on_end: Callable[[str], None]) -> threading.Thread:
        """Run a restart command on another thread and without a timeout, since it may be the node itself."""

        def run() -> str:
            if command.is_shared:
                return self._shared_restart.run(node, command.argv, command.log_path)
            return run_command(command.argv, lambda: inf, command.log_path)

        return start_thread(lambda: on_end(run()), name=f"restart of {node}")


def _wait_while(condition: Callable[[], bool], timeout_s: float) -> None:
    deadline = monotonic() + timeout_s
    while condition() and monotonic() < deadline:
        sleep(_SHUTDOWN_CHECK_EVERY_S)


def _is_running(undo: Undo) -> bool:
    """Return whether the process that was signalled is known, and has not ended."""
    return bool(undo.pid) and still_runs(undo.pid, undo.identity) is not False


def _needs_no_restart(fault: _LastingFault) -> bool:
    """Return whether a supervisor has restarted a signalled node, or a failed command has left the node running."""
    may_be_up = bool(fault.task.undo.pid) or (fault.has_failed and not fault.is_confirmed)
    if fault.task.undo.start is not None:
        _wait_while(lambda: accepts_connections(fault.task.node), _PORT_RELEASE_S)
    return may_be_up and accepts_connections(fault.task.node)


class GuardProcess:
    """Hands the parent program's messages to each node's thread, and undoes all faults when standard input closes."""

    def __init__(self, terminal_fd: int) -> None:
        """Warnings are written to ``terminal_fd`` once the parent program has exited."""
        self._terminal = terminal_fd
        self._nodes: dict[str, _NodeGuard] = {}
        self._ending = threading.Event()
        self._send_lock = threading.Lock()
        self._shared_restart = SharedRestart()

    def serve(self) -> None:
        with reporting_unexpected():
            self._handle_messages()
        self._ending.set()
        for node in self._nodes.values():
            node.queue(node.undo_all)
        for node in self._nodes.values():
            node.executor.shutdown()

    def _handle_messages(self) -> None:
        for message in receive_all(STDIN, Begin | Task | Deadline | Ping):
            match message:
                case Begin():
                    remember(message.secrets)
                    os.environb.clear()
                    for key, text in message.environment.items():
                        os.environb[key.encode("latin-1")] = text.encode("latin-1")
                    self._report(Ready())
                case Task():
                    node = self._guard_of(message.node)
                    node.queue(node.run_task, message)
                case Deadline():
                    node = self._guard_of(message.node)
                    node.queue(node.move_deadline, message)
                case Ping():
                    self._report(message)

    def _guard_of(self, node: str) -> _NodeGuard:
        if node not in self._nodes:
            self._nodes[node] = _NodeGuard(self._report, self._ending, self._shared_restart)
        return self._nodes[node]

    def _report(self, message: Report) -> None:
        """Send a message to the parent program. If that has exited, a failed undo or a new pid is printed instead."""
        with self._send_lock, suppress(OSError):
            send(STDOUT, message)
            return
        if isinstance(message, UndoFailed | NodeStarted):
            with suppress(OSError):
                os.write(self._terminal, f"\r\nconfman-tui: {message.warning_text}\r\n".encode())


if __name__ == "__main__":
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT, signal.SIGTSTP):
        # a handler and not SIG_IGN, which the commands would inherit
        signal.signal(number, lambda *_: None)
    pass_errors_to_program()
    GuardProcess(int(sys.argv[2])).serve()
