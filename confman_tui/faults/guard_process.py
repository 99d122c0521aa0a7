"""The guard process: runs the commands that inject faults, on one thread per node, and undoes the faults when the
program ends (see `confman_tui.faults.guard`). It must outlive the program, so it ignores terminal and user signals."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import tempfile
import threading
from collections import defaultdict
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from time import monotonic, sleep
from typing import IO

import psutil

from confman_tui.core.child_process.inside import STDIN, STDOUT
from confman_tui.core.child_process.pipes import receive_all, send
from confman_tui.faults.guard import Begin, Done, Task, Undo, UndoFailed
from confman_tui.settings.faults.kinds import FaultKind

COMMAND_TIMEOUT_S = 30.0
COMMAND_TIMEOUT_AT_EXIT_S = 5.0
UNDO_ATTEMPTS_AT_EXIT = 3
_CREATION_TIME_TOLERANCE_S = 2.0
"""A paused pid is resumed if its creation time matches this closely: clocks change, and a stray SIGCONT is harmless."""
_MAX_OUTPUT_CHARS = 200


class _NodeTasks:
    """One node's queue of commands, run in order. ``lasting_faults`` are its pauses and isolations to undo at exit."""

    def __init__(self) -> None:
        self.executor = ThreadPoolExecutor(1)
        self.lasting_faults: dict[FaultKind, Task] = {}


class GuardProcess:
    """Runs the tasks that the parent program sends, and undoes the remaining faults when standard input closes."""

    def __init__(self, terminal_fd: int) -> None:
        """Warnings are written to ``terminal_fd`` once the parent program has exited."""
        self._terminal = terminal_fd
        self._nodes: defaultdict[str, _NodeTasks] = defaultdict(_NodeTasks)
        self._ending = threading.Event()
        self._send_lock = threading.Lock()

    def serve(self) -> None:
        for message in receive_all(STDIN, Begin | Task):
            if isinstance(message, Task):
                node = self._nodes[message.node]
                node.executor.submit(self._run_task, node, message)
                continue
            os.environb.clear()
            for key, text in message.environment.items():
                os.environb[key.encode("latin-1")] = text.encode("latin-1")
        self._ending.set()
        for node in self._nodes.values():
            node.executor.submit(self._undo_all, node)
        for node in self._nodes.values():
            node.executor.shutdown()

    def _report(self, message: Done | UndoFailed) -> bool:
        """Send a message to the parent program; return False if the parent has exited."""
        with self._send_lock, suppress(OSError):
            send(STDOUT, message)
            return True
        return False

    def _run_task(self, node: _NodeTasks, task: Task) -> None:
        if task.lasting_fault is not None:
            if self._ending.is_set():
                return
            # before it runs, since it may have its effect and never return
            node.lasting_faults[task.lasting_fault] = task
        if task.log_path:
            # later tasks don't wait for a command that goes on with the node that it has started
            threading.Thread(
                target=lambda: self._report(Done(task.number, self._run_command(task.argv, task.log_path))), daemon=True
            ).start()
            return
        problem = self._run_command(task.argv) if task.argv else ""
        if not problem and task.ends_fault is not None:
            node.lasting_faults.pop(task.ends_fault, None)
        self._report(Done(task.number, problem))

    def _run_command(self, argv: Sequence[str], log_path: str = "") -> str:
        """Run a command in its own process session, and return an error text; empty on success."""
        began = monotonic()
        try:
            with open(log_path, "ab+", opener=_open_owner_only) if log_path else tempfile.TemporaryFile() as output:
                process = subprocess.Popen(
                    argv, stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True
                )
                while process.poll() is None:
                    took = monotonic() - began
                    if not log_path and took >= (
                        COMMAND_TIMEOUT_AT_EXIT_S if self._ending.is_set() else COMMAND_TIMEOUT_S
                    ):
                        with suppress(ProcessLookupError, PermissionError):
                            os.killpg(process.pid, signal.SIGKILL)
                        process.wait()
                        return f"did not return for {took:.0f} s and was ended{_last_output_line(output)}"
                    with suppress(subprocess.TimeoutExpired):
                        process.wait(None if log_path else 0.1)
                code = process.returncode
                how = f"ended with code {code}" if code > 0 else f"was ended by signal {-code}"
                return how + _last_output_line(output) if code else ""
        except (OSError, ValueError) as error:
            return f"can't be run: {argv[0]}: {getattr(error, 'strerror', None) or error}"

    def _undo_all(self, node: _NodeTasks) -> None:
        for task in node.lasting_faults.values():
            for tried in range(UNDO_ATTEMPTS_AT_EXIT):
                sleep(float(tried > 0))
                if not (problem := self._undo(task.undo)):
                    break
            else:
                left = UndoFailed(task, problem)
                if not self._report(left):
                    with suppress(OSError):
                        os.write(self._terminal, f"\r\nconfman-tui: {left.warning_text}\r\n".encode())

    def _undo(self, undo: Undo) -> str:
        """Undo a fault, and return an error text; empty on success."""
        if undo.argv:
            return self._run_command(undo.argv)
        with suppress(psutil.Error, ProcessLookupError, PermissionError):
            if abs(psutil.Process(undo.pid).create_time() - undo.created) < _CREATION_TIME_TOLERANCE_S:
                os.kill(undo.pid, signal.SIGCONT)
        return ""


def _open_owner_only(path: str, flags: int) -> int:
    return os.open(path, flags, 0o600)


def _last_output_line(output: IO[bytes]) -> str:
    end = output.seek(0, os.SEEK_END)
    output.seek(max(0, end - 4096))
    lines = output.read().decode("utf-8", "replace").split("\n")
    last = next((line.strip() for line in reversed(lines) if line.strip()), "")
    return f": {''.join(char if char.isprintable() else '?' for char in last[:_MAX_OUTPUT_CHARS])}" if last else ""


if __name__ == "__main__":
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT, signal.SIGTSTP):
        # a handler and not SIG_IGN, which the commands would inherit
        signal.signal(number, lambda *_: None)
    GuardProcess(int(sys.argv[2])).serve()
