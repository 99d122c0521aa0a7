"""Runs a user's fault command in the guard process, and says what went wrong."""

from __future__ import annotations

import os
import signal
import subprocess
import tempfile
import threading
from collections.abc import Callable, Sequence
from contextlib import suppress
from math import inf
from time import monotonic, sleep
from typing import IO

from confman_tui.core.secret import hide
from confman_tui.faults.local_process import accepts_connections

_MAX_OUTPUT_CHARS = 200
_CHECK_EVERY_S = 0.1
NODE_START_S = 30.0
"""How long after a shared restart command has returned its node may take to listen."""
FELLOW_START_S = 5.0
"""How much later than that node another may listen, if the same run of the command has started both."""


def run_command(argv: Sequence[str], timeout_s: Callable[[], float], log_path: str = "") -> str:
    """Run a command in its own process session, and return an error text; empty on success. It is ended after
    ``timeout_s``, which may change while it runs. Its output is appended to ``log_path``, if that is given."""
    began = monotonic()
    try:
        with open(log_path, "ab+", opener=_open_owner_only) if log_path else tempfile.TemporaryFile() as output:
            process = subprocess.Popen(
                argv, stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True
            )
            while process.poll() is None:
                took = monotonic() - began
                if took >= timeout_s():
                    with suppress(ProcessLookupError, PermissionError):
                        os.killpg(process.pid, signal.SIGKILL)
                    process.wait()
                    return f"did not return for {took:.0f} s and was ended{_last_output_line(output)}"
                with suppress(subprocess.TimeoutExpired):
                    process.wait(_CHECK_EVERY_S)
            code = process.returncode
            how = f"ended with code {code}" if code > 0 else f"was ended by signal {-code}"
            return how + _last_output_line(output) if code else ""
    except (OSError, ValueError) as error:
        return f"can't be run: {argv[0]}: {getattr(error, 'strerror', None) or error}"


class SharedRestart:
    """Runs a restart command that names no node, and so may start any that is down: one at a time, and only if the
    node is still down when its turn comes. Thread-safe."""

    def __init__(self) -> None:
        self.waiting: set[str] = set()
        """The nodes for which the command is due, but has not begun."""
        self._turn = threading.Lock()
        self._last_start: tuple[str, float] | None = None
        """The node of the last run, if that succeeded, and when it returned."""

    def run(self, node: str, argv: Sequence[str], log_path: str) -> str:
        """Return as `run_command` does. A node that needs no start any more is a success."""
        self.waiting.add(node)
        try:
            while not self._turn.acquire(timeout=_CHECK_EVERY_S):
                if accepts_connections(node):
                    return ""
            try:
                return "" if self._comes_up_unaided(node) else self._run_now(node, argv, log_path)
            finally:
                self._turn.release()
        finally:
            self.waiting.discard(node)

    def _comes_up_unaided(self, node: str) -> bool:
        """Return whether the node listens, once the last run has had its effect: it may return before that."""
        if self._last_start is not None and self._last_start[0] != node:
            other, other_up_at = self._last_start
            deadline = other_up_at + NODE_START_S
            while monotonic() < deadline and not (accepts_connections(other) or accepts_connections(node)):
                sleep(_CHECK_EVERY_S)
                other_up_at = monotonic()
            while monotonic() < other_up_at + FELLOW_START_S and not accepts_connections(node):
                sleep(_CHECK_EVERY_S)
        return accepts_connections(node)

    def _run_now(self, node: str, argv: Sequence[str], log_path: str) -> str:
        self.waiting.discard(node)
        problem = run_command(argv, lambda: inf, log_path)
        self._last_start = None if problem else (node, monotonic())
        return problem


def _open_owner_only(path: str, flags: int) -> int:
    return os.open(path, flags, 0o600)


def _last_output_line(output: IO[bytes]) -> str:
    end = output.seek(0, os.SEEK_END)
    output.seek(max(0, end - 4096))
    lines = hide(output.read().decode("utf-8", "replace")).split("\n")
    last = next((line.strip() for line in reversed(lines) if line.strip()), "")
    return f": {''.join(char if char.isprintable() else '?' for char in last[:_MAX_OUTPUT_CHARS])}" if last else ""
