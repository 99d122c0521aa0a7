"""Saves the traceback of a bug in the TUI, without values: variables and an exception's message may hold a secret."""

from __future__ import annotations

import os
import platform
import time
import traceback
from contextlib import suppress
from pathlib import Path

from confman_tui import __version__
from confman_tui.core.paths import state_dir
from confman_tui.core.secret import hide_in_output

_FILE_NAME = f"traceback-{time.strftime('%Y%m%d-%H%M%S')}-{os.getpid()}.txt"
"""The same for all apps of a process, which so saves only its first traceback."""


def traceback_text(error: BaseException) -> str:
    """Return the lines of code that led to the exception and to its causes, each with the exception's type."""
    chain: list[BaseException] = []
    cause: BaseException | None = error
    while cause is not None and cause not in chain:
        chain.append(cause)
        cause = cause.__cause__ or cause.__context__
    parts = [f"confman-tui {__version__}, Python {platform.python_version()}\n"]
    for link in reversed(chain):
        frames = "".join(traceback.format_tb(link.__traceback__))
        parts.append(f"Traceback (most recent call last):\n{frames}{type(link).__qualname__}\n")
    return hide_in_output("\n".join(parts))


def save_traceback(error: BaseException, folder: Path | None) -> Path | None:
    """Save the traceback in ``folder`` or else in the state folder. Return its file; None if neither is writable."""
    for candidate in filter(None, (folder, state_dir())):
        path = candidate.absolute() / _FILE_NAME
        with suppress(OSError):
            candidate.mkdir(parents=True, exist_ok=True)
            if not path.exists():
                path.write_text(traceback_text(error), encoding="utf-8", errors="replace")
            return path
    return None
