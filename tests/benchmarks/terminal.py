"""The program in a pseudo-terminal, as a person's terminal runs it."""

import contextlib
import fcntl
import os
import pty
import select
import struct
import subprocess
import termios
import time
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SIZE, WIDE = (120, 40), (200, 50)
"""Columns and rows."""


@contextlib.contextmanager
def in_terminal(
    command: list[str], size: tuple[int, int] = SIZE, environment: Mapping[str, str] = os.environ
) -> Iterator[tuple[int, subprocess.Popen[bytes]]]:
    """Run it as a person's terminal does; gives the other end of the pseudo-terminal."""
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", size[1], size[0], 0, 0))
    environment = {**environment, "TERM": "xterm-256color", "COLORTERM": "truecolor"}
    process = subprocess.Popen(
        command, cwd=ROOT, env=environment, stdin=theirs, stdout=theirs, stderr=theirs, start_new_session=True
    )
    os.close(theirs)
    try:
        yield ours, process
    finally:
        if process.poll() is None:
            process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(10)
        if process.poll() is None:
            process.kill()
            process.wait()
        os.close(ours)


def wait(
    condition: Callable[[], bool], terminal: int, process: subprocess.Popen[bytes], seconds: float, *, every_s: float
) -> None:
    """Wait for a condition, reading what the program draws meanwhile, as a terminal would."""
    deadline = time.monotonic() + seconds
    due = 0.0
    while True:
        if time.monotonic() >= due:
            if condition():
                return
            due = time.monotonic() + every_s
        if time.monotonic() > deadline:
            raise TimeoutError(f"the program did not get there within {seconds:g} s (exit: {process.poll()})")
        if select.select([terminal], [], [], max(0.0, due - time.monotonic()))[0]:
            with contextlib.suppress(OSError):
                os.read(terminal, 65536)


def leave(terminal: int, process: subprocess.Popen[bytes]) -> None:
    """Press ``q`` until it ends, confirming where it asks."""
    os.write(terminal, b"q")
    asked = time.monotonic()

    def left() -> bool:
        if process.poll() is None and time.monotonic() - asked > 2:
            with contextlib.suppress(OSError):
                os.write(terminal, b"y")
        return process.poll() is not None

    wait(left, terminal, process, 30, every_s=0.5)


def read_for(terminal: int, process: subprocess.Popen[bytes], seconds: float) -> None:
    """Read what the program draws for a while."""
    until = time.monotonic() + seconds
    wait(lambda: time.monotonic() >= until, terminal, process, seconds + 5, every_s=0.25)
