"""One run of a log command: a process without a terminal, whose output is read at a limited rate."""

import os
import select
import subprocess
import threading
from collections import deque
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from confman_tui.core.clock import Clock
from confman_tui.core.supervision import start_thread

MAX_BYTES_PER_S = 4 * 1024 * 1024
MAX_LINES_PER_S = 20_000
"""A command that prints more has to wait, so that it takes little CPU from the load."""
_READ_BYTES = 32 * 1024
_MIN_REST_S = 0.025
"""Between two reads of a command that has caught up, so that a chatty one wakes the reader less often."""
_BACKED_UP_BYTES = 16 * 1024
"""A read that gets this much at once probably leaves more waiting."""
_IDLE_CHECK_S = 0.05
_NICENESS = 10
_END_WITH_READER = """
read -r _
kill -s TERM -- "-$0"; pkill -TERM -s "$0"
sleep 0.1
kill -s KILL -- "-$0"; pkill -KILL -s "$0"
"""
"""Waits for the end of its input, and then ends the session ``$0``. The kernel closes that input however the reader
ends, so not even the children of a command outlive a program that was killed."""


class OutputChunk(NamedTuple):
    arrived_at: float
    data: bytes

    @property
    def is_backed_up(self) -> bool:
        return len(self.data) >= _BACKED_UP_BYTES


class CommandProcess:
    def __init__(self, argv: Sequence[str], clock: Clock) -> None:
        """Start the command. Its standard error counts as output, since ``docker logs`` prints a server's there.
        Raises OSError or ValueError."""
        self._clock = clock
        self._chunks: deque[OutputChunk] = deque()
        self._ending = threading.Event()
        self._process = subprocess.Popen(
            argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True
        )
        try:
            self._ender = subprocess.Popen(
                ["/bin/sh", "-c", _END_WITH_READER, str(self._process.pid)],
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                start_new_session=True,
            )
        except OSError:
            with self._process:
                self._process.kill()
            raise
        with suppress(OSError):
            os.setpriority(os.PRIO_PGRP, self._process.pid, _NICENESS)
        self._thread = start_thread(self._read_until_exit, name="log command")

    @property
    def exit_code(self) -> int | None:
        """Negative for a signal; None until the command has ended, and all its output has arrived."""
        return None if self._thread.is_alive() else self._process.returncode

    def take_output(self) -> list[OutputChunk]:
        return [self._chunks.popleft() for _ in range(len(self._chunks))]

    def begin_ending(self) -> None:
        """End the command and all that it has started, without waiting."""
        assert self._ender.stdin is not None
        self._ending.set()
        self._ender.stdin.close()

    def wait_until_ended(self, timeout_s: float) -> None:
        self._thread.join(timeout_s)

    def _read_until_exit(self) -> None:
        assert self._process.stdout is not None
        with self._process.stdout as output:
            while not self._ending.is_set():
                has_exited = self._process.poll() is not None
                has_read = select.select([output], [], [], _IDLE_CHECK_S)[0] and self._read(output.fileno())
                if has_exited and not has_read:
                    break
            self.begin_ending()
            self._ender.wait()
        self._process.wait()

    def _read(self, descriptor: int) -> bool:
        data = os.read(descriptor, _READ_BYTES)
        if not data:
            self._ending.wait(_IDLE_CHECK_S)
            return False
        chunk = OutputChunk(self._clock(), data)
        self._chunks.append(chunk)
        rest_s = 0.0 if chunk.is_backed_up else _MIN_REST_S
        self._ending.wait(max(rest_s, len(data) / MAX_BYTES_PER_S, data.count(b"\n") / MAX_LINES_PER_S))
        return True
