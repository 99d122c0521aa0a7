"""Saves the traceback of our own bug, without values: variables and an exception's message may hold a secret."""

import os
import platform
import time
import traceback
from contextlib import suppress
from pathlib import Path

from confman_tui import __version__
from confman_tui.core.paths import ensure_output_folder, state_dir
from confman_tui.core.secret import hide_in_message, hide_in_output
from confman_tui.core.supervision import ChildError

_FILE_NAME = f"traceback-{time.strftime('%Y%m%d-%H%M%S')}-{os.getpid()}.txt"
"""A process has one file, with each of its different tracebacks."""


def error_summary(error: BaseException) -> str:
    """Return the exception's type and message, without known secrets."""
    kind = "" if isinstance(error, ChildError) else type(error).__name__
    return hide_in_message(": ".join(filter(None, (kind, str(error)))))


def traceback_text(error: BaseException) -> str:
    """Return the lines of code that led to the exception and to its causes, each with the exception's type."""
    if isinstance(error, ChildError):
        return hide_in_output(error.traceback)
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
            ensure_output_folder(candidate)
            with path.open("a+", encoding="utf-8", errors="replace") as file:
                file.seek(0)
                if (text := traceback_text(error)) not in file.read():
                    file.write(text)
            return path
    return None


def report_bug(error: BaseException, folder: Path | None) -> str:
    """Save the traceback, and return the sentence that says so. If it can't be saved, the sentence contains it."""
    path = save_traceback(error, folder)
    where = f"could not be saved:\n{traceback_text(error)}" if path is None else f"is in {path}"
    return f"this is a bug in confman-tui; the traceback {where}"
