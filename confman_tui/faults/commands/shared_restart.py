"""A restart command that names no node, and so may start any that is down."""

import threading
from collections.abc import Sequence
from math import inf
from time import monotonic, sleep

from confman_tui.faults.commands.running import run_command
from confman_tui.faults.local_process import accepts_connections

NODE_START_S = 30.0
"""How long after a shared restart command has returned its node may take to listen."""
FELLOW_START_S = 5.0
"""How much later than that node another may listen, if the same run of the command has started both."""
_CHECK_EVERY_S = 0.1


class SharedRestart:
    """Runs the command one at a time, and only if the node is still down when its turn comes. Thread-safe."""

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
