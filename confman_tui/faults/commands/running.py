"""Runs a user's fault command in the guard process, and says what went wrong."""

from __future__ import annotations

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
_CHECK_EVERY_S = 0.1


def run_command(argv: Sequence[str], timeout_s: Callable[[], float], log_path: str = "") -> str:
    """Run a command in its own process session, and return an error text; empty on success. It is ended after
    ``timeout_s``, which may change while it runs. Its output is appended to ``log_path``, if that is given."""
    began = monotonic()
    owner_only = partial(os.open, mode=0o600)
    try:
        with open(log_path, "ab+", opener=owner_only) if log_path else tempfile.TemporaryFile() as output:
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


def _last_output_line(output: IO[bytes]) -> str:
    end = output.seek(0, os.SEEK_END)
    output.seek(max(0, end - 4096))
    lines = hide(output.read().decode("utf-8", "replace")).split("\n")
    last = next((line.strip() for line in reversed(lines) if line.strip()), "")
    return f": {''.join(char if char.isprintable() else '?' for char in last[:_MAX_OUTPUT_CHARS])}" if last else ""
