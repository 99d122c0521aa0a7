"""Runs a user's fault command in the guard process, and says what went wrong."""

import os
import signal
import subprocess
import tempfile
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from time import monotonic
from typing import IO

from confman_tui.core.secret import hide

_MAX_OUTPUT_CHARS = 200
_OUTPUT_TAIL_BYTES = 4096
_CHECK_EVERY_S = 0.1


def run_command(argv: Sequence[str], timeout_s: Callable[[], float], log_path: str = "") -> str:
    """Run a command in its own process session, and return an error text; empty on success. It is ended after
    ``timeout_s``, which may change while it runs. Its output is appended to ``log_path``, if that is given."""
    began = monotonic()
    try:
        with _open_output(log_path) as output:
            process = subprocess.Popen(
                argv, stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True
            )
            problem = _wait_for(process, began, timeout_s)
            if not problem:
                return ""
            last_line = _last_output_line(output)
            return f"{problem}: {last_line}" if last_line else problem
    except (OSError, ValueError) as error:
        reason = getattr(error, "strerror", None) or error
        return f"can't be run: {argv[0]}: {reason}"


def _open_output(log_path: str) -> IO[bytes]:
    if not log_path:
        return tempfile.TemporaryFile()
    owner_only = partial(os.open, mode=0o600)
    return open(log_path, "ab+", opener=owner_only)


def _wait_for(process: subprocess.Popen[bytes], began: float, timeout_s: Callable[[], float]) -> str:
    """Wait for the process, and kill its whole group at the timeout. Return what went wrong; empty on success."""
    while process.poll() is None:
        took_s = monotonic() - began
        if took_s >= timeout_s():
            with suppress(ProcessLookupError, PermissionError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            return f"did not return for {took_s:.0f} s and was ended"
        with suppress(subprocess.TimeoutExpired):
            process.wait(_CHECK_EVERY_S)

    if process.returncode > 0:
        return f"ended with code {process.returncode}"
    if process.returncode < 0:
        return f"was ended by signal {-process.returncode}"
    return ""


def _last_output_line(output: IO[bytes]) -> str:
    """Return the last line that is not blank: without secrets, shortened and printable. Empty if there is none."""
    size = output.seek(0, os.SEEK_END)
    output.seek(max(0, size - _OUTPUT_TAIL_BYTES))
    tail = hide(output.read().decode("utf-8", "replace"))
    last_line = tail.rstrip().rpartition("\n")[2].strip()
    return "".join(char if char.isprintable() else "?" for char in last_line[:_MAX_OUTPUT_CHARS])
