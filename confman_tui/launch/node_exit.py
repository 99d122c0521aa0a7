"""Explains why a node's process ended, from its exit code and its log.

A launched node can be any program, so its log has no known format. The last line is often not the cause, but part of a
stack trace or of a usage text.
"""

import os
import re
import signal
from pathlib import Path

from confman_tui.core.machine import disk
from confman_tui.core.machine.disk import DamagedError
from confman_tui.core.node_log import LOG_FILE, LogLevel
from confman_tui.core.secret import hide
from confman_tui.core.text.log_lines import is_exception, level_of, message_of, printable, time_of
from confman_tui.core.text.stack_traces import without_frames
from confman_tui.launch.exit_codes import EXIT_DAMAGED, EXIT_DISK

_LOG_TAIL_BYTES = 1024 * 1024
"""Go prints the stack of every goroutine after a fatal error."""
MAX_MESSAGE_CHARS = 600
_SIGNALS_FROM_OUTSIDE = (signal.SIGKILL, signal.SIGTERM, signal.SIGINT, signal.SIGHUP)
"""Another process sends these signals, so the node's log does not explain such an exit."""
_USAGE = re.compile(r"(?i)\s*usage( of \S+)?:")
"""The first line of a usage text, such as ``Usage: s [OPTIONS]``."""
_COMPLAINT = re.compile(r"(?i)(==> )?([\w./-]+: )?(error:|flag (provided|needs)|(unknown|unrecognized|invalid) \w)")
"""An error without a log level, such as ``flag provided but not defined: -x`` or
``s: error: unrecognized arguments: --x``."""
_NAMES_A_MISTAKE = re.compile(r"(?i)error|flag|option|argument|unknown|invalid|missing|required|expected|must|\bnot\b")
"""Words that suggest that a line says why a usage text follows, as in ``Error: unknown flag: --x``."""
_HINT = re.compile(
    r"(?i)\s*(note: .*backtrace|stack backtrace:|(for more information|try|run|see|use)\b.*(--help|\s-h)\b"
    r"|exit status \d+$|Node\.js v\d|[{}]$|\^+$|panic: \(\*logrus\.Entry\))"
)
"""A line that follows an error but names no cause, such as ``For more information, try '--help'.``, ``Node.js v20.1.0``
or ``panic: (*logrus.Entry) 0xc000``."""
_RUST_PANIC = re.compile(r"thread .* panicked at ")
_TAKEN_PORT = re.compile(r"(?i)(address|port)\b.{0,40}\b(in use|already (taken|bound|allocated))|addr(ess)?_?in_?use")
"""As in ``bind: address already in use`` or ``EADDRINUSE``."""
_LAST_MESSAGES = 20
HOW_TO_RESTART = "r in the dashboard, or the next start"


def exit_reason(folder: Path, code: int, log_offset: int = 0) -> str:
    """Describe an exit by the last error that was logged after ``log_offset``, and its exit code or signal."""
    if -code in _SIGNALS_FROM_OUTSIDE:
        return short_exit_reason(code)
    how = short_exit_reason(code) if code < 0 else f"exit code {code}"
    return f"{last_error(folder / LOG_FILE, log_offset)} ({how})"


def tells_of_taken_port(log: Path, offset: int) -> bool:
    """Return whether one of a log's last messages is an error about a port in use."""
    last = _messages([line for line in log_tail(log, offset) if line.strip()])[-_LAST_MESSAGES:]
    return any(_TAKEN_PORT.search(line) for line in last if level_of(line) in (None, LogLevel.ERROR, LogLevel.FATAL))


def last_error(log: Path, offset: int = 0) -> str:
    """Return the last fatal message in a log, else its last error, else its last line. Stack traces, usage texts and
    hints on how to get them don't count."""
    lines = _messages([hide(line) for line in log_tail(log, offset) if line.strip()])
    if not lines:
        return "it left no message"
    levels = [_severity_of(line) for line in lines]
    if (worst := max(levels)) < LogLevel.ERROR:
        return message_of(lines[-1])[:MAX_MESSAGE_CHARS]
    at = max(index for index, level in enumerate(levels) if level is worst)
    if at > 0 and lines[at].startswith("panic: ") and lines[at].removeprefix("panic: ") in lines[at - 1]:
        return message_of(lines[at - 1])[:MAX_MESSAGE_CHARS]  # Go repeats the message, without its error
    if at + 1 < len(lines) and is_exception(lines[at + 1]):
        at += 1  # .NET logs "terminated unexpectedly", and the cause on the next line
    message = message_of(lines[at])[:MAX_MESSAGE_CHARS]
    if worst is LogLevel.FATAL or at == len(lines) - 1:
        return message
    return f"{message}; its last line: {message_of(lines[-1])[:MAX_MESSAGE_CHARS]}"


def _severity_of(line: str) -> LogLevel:
    if _RUST_PANIC.match(line):
        return LogLevel.FATAL
    is_error = is_exception(line.removeprefix("Caused by: ")) or _COMPLAINT.match(line)
    return LogLevel.ERROR if is_error else level_of(line) or LogLevel.DEBUG


def _is_logged(line: str) -> bool:
    """Return whether a line after the beginning of a usage text is a message, and not a part of that text."""
    return bool(time_of(line) or (not line[0].isspace() and _severity_of(line) > LogLevel.DEBUG))


def _messages(lines: list[str]) -> list[str]:
    """Return the lines that can name a cause, with each error that ends in a colon joined to its next line.

    Stack frames and hints are dropped. A usage text is dropped too, and the cause is found around it:

    - Before it, as in Go: ``flag provided but not defined: -x``, then ``Usage:``.
    - After it, as in Python: ``usage: s [-h]``, then ``s: error: unrecognized arguments: --x``.
    - Nowhere: the first line of the usage text is kept, such as ``usage: server PORT``.

    Rust prints ``thread 'main' panicked at a.rs:2:5:``, and ``no disk`` on the next line. These become one message.
    """
    usage_at = next((at for at, line in enumerate(lines) if _USAGE.match(line)), len(lines))
    complaints = [line for line in lines[usage_at + 1 :] if _is_logged(line)]
    is_explained = complaints or any(_NAMES_A_MISTAKE.search(line) for line in lines[:usage_at][-2:])
    messages: list[str] = []
    for line in without_frames((*lines[: usage_at if is_explained else usage_at + 1], *complaints)):
        if _HINT.match(line):
            continue
        if (
            messages
            and messages[-1].endswith(":")
            and _severity_of(messages[-1]) >= LogLevel.ERROR > _severity_of(line)
        ):
            messages[-1] += f" {line.strip()}"
        else:
            messages.append(line.rstrip())
    return messages


def log_tail(log: Path, offset: int = 0) -> list[str]:
    """Return the lines at the end of a log, without control characters; none if it can't be read."""
    try:
        with os.fdopen(disk.open_regular_file(log, os.O_RDONLY), "rb") as file:
            start = max(offset, os.fstat(file.fileno()).st_size - _LOG_TAIL_BYTES)
            file.seek(start)
            lines = file.read().decode(errors="replace").split("\n")
    except OSError, DamagedError:
        return []
    return list(map(printable, lines[start > offset :]))  # a line that was cut may begin within a secret


def short_exit_reason(code: int) -> str:
    """Name the signal that killed a node, or the meaning of a demo node's exit code."""
    if code >= 0:
        return {EXIT_DAMAGED: "data damaged", EXIT_DISK: "disk failed"}.get(code, f"ended, code {code}")
    return f"killed by {signal.Signals(-code).name if -code in tuple(signal.Signals) else f'signal {-code}'}"


def recovery_advice(folder: Path, code: int | None, kept_logs: Path | None = None, how: str = HOW_TO_RESTART) -> str:
    """Tell the user how to bring back the node in ``folder``. ``code`` is a demo node's exit code."""
    if code == EXIT_DAMAGED:
        return (
            f"to continue without what it stored, remove the folder {folder} while the other nodes run, and bring the "
            f"node back ({how}): it catches up from them"
        )
    if code == EXIT_DISK:
        return f"check the disk, then bring the node back ({how})"
    log = folder / LOG_FILE if kept_logs is None else kept_logs / f"{folder.name}.log"
    return f"bring it back ({how}); its log is {log}"
