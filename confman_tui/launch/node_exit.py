"""Explains why a node's process ended, from its exit code and its log."""

from __future__ import annotations

import os
import signal
from pathlib import Path

from confman_tui.core import disk
from confman_tui.core.disk import DamagedError
from confman_tui.core.log_lines import LOG_FILE, LogLevel, is_exception, is_stack_frame, level_of, message_of, printable
from confman_tui.launch.exit_codes import EXIT_DAMAGED, EXIT_DISK

_LOG_TAIL_BYTES = 1024 * 1024
"""Go prints the stack of every goroutine after a fatal error."""
_MAX_MESSAGE_CHARS = 600
_SIGNALS_FROM_OUTSIDE = (signal.SIGKILL, signal.SIGTERM, signal.SIGINT, signal.SIGHUP)
"""A node's log does not explain these."""
_HOW_TO_RESTART = "(r in the dashboard, or the next start)"


def exit_reason(folder: Path, code: int, log_offset: int = 0) -> str:
    """Describe a node's exit by the last error that it logged after ``log_offset``, and its exit code or signal."""
    if -code in _SIGNALS_FROM_OUTSIDE:
        return short_exit_reason(code)
    return (
        f"{last_error(folder / LOG_FILE, log_offset)} ({short_exit_reason(code) if code < 0 else f'exit code {code}'})"
    )


def last_error(log: Path, offset: int = 0) -> str:
    """Return the last fatal message in a log, else its last error, else its last line that is no stack frame."""
    lines = [line for line in _tail(log, offset) if line.strip() and not is_stack_frame(line)]
    if not lines:
        return "it left no message"
    levels = [LogLevel.ERROR if is_exception(line) else level_of(line) or LogLevel.DEBUG for line in lines]
    if (worst := max(levels)) < LogLevel.ERROR:
        return message_of(lines[-1])[:_MAX_MESSAGE_CHARS]
    at = max(index for index, level in enumerate(levels) if level is worst)
    if at > 0 and lines[at].startswith("panic: ") and lines[at].removeprefix("panic: ") in lines[at - 1]:
        return message_of(lines[at - 1])[:_MAX_MESSAGE_CHARS]  # Go repeats the message, without its error
    if at + 1 < len(lines) and is_exception(lines[at + 1]):
        at += 1  # .NET logs "terminated unexpectedly", and the cause on the next line
    message = message_of(lines[at])[:_MAX_MESSAGE_CHARS]
    if worst is LogLevel.FATAL or at == len(lines) - 1:
        return message
    return f"{message}; its last line: {message_of(lines[-1])[:_MAX_MESSAGE_CHARS]}"


def _tail(log: Path, offset: int) -> list[str]:
    try:
        with os.fdopen(disk.open_regular_file(log, os.O_RDONLY), "rb") as file:
            file.seek(max(offset, os.fstat(file.fileno()).st_size - _LOG_TAIL_BYTES))
            return [printable(line) for line in file.read().decode(errors="replace").split("\n")]
    except (OSError, DamagedError):
        return []


def short_exit_reason(code: int) -> str:
    """Name the signal that killed a node, or the meaning of a demo node's exit code."""
    if code >= 0:
        return {EXIT_DAMAGED: "data damaged", EXIT_DISK: "disk failed"}.get(code, f"ended, code {code}")
    return f"killed by {signal.Signals(-code).name if -code in tuple(signal.Signals) else f'signal {-code}'}"


def recovery_advice(folder: Path, code: int | None) -> str:
    """Tell the user how to bring back the node in ``folder``. ``code`` is a demo node's exit code."""
    if code == EXIT_DAMAGED:
        return (
            f"to continue without what it stored, remove the folder {folder} while the other nodes run, and bring the "
            f"node back {_HOW_TO_RESTART}: it catches up from them"
        )
    if code == EXIT_DISK:
        return f"check the disk, then bring the node back {_HOW_TO_RESTART}"
    return f"bring it back {_HOW_TO_RESTART}; its log is {folder / LOG_FILE}"
