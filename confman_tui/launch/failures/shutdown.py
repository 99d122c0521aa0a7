"""Decides whether a node crashed after our SIGTERM: by a signal that we did not send, or a panic or fatal line in its
log. The exit code alone says nothing, since a sound Consul exits with 1."""

import re
import signal
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import psutil

from confman_tui.core.node_log import LogLevel
from confman_tui.core.secret import hide
from confman_tui.core.text.log_lines import level_of, message_of
from confman_tui.launch.failures.orphans import adopt_orphans, reap_orphans
from confman_tui.launch.node_exit import MAX_MESSAGE_CHARS, log_tail, short_exit_reason

_PROGRAM_ERRORS = (signal.SIGSEGV, signal.SIGABRT, signal.SIGBUS, signal.SIGILL, signal.SIGFPE, signal.SIGTRAP)
"""The signals that count as a crash of a node's child process. Other signals don't, because a node's processes may end
each other with them."""
_OF_A_RUNTIME = re.compile(
    r"thread .* panicked at |Unhandled exception\. |Exception in thread \"main\"|terminate called |SIG(SEGV|ABRT|BUS): "
    r"|==\d+==ERROR: AddressSanitizer|# A fatal error has been detected"
    r"|(.*: +\d+ )?(Segmentation fault|Bus error|Illegal instruction|Floating point exception|Aborted)( +\(core|  |$)"
)
"""How Rust, .NET, Java, C++ and Go report a crash, such as ``thread 'main' panicked at src/log.rs:3:5:``, and how a
shell reports that of its child: ``node.sh: line 3:  4711 Segmentation fault      (core dumped) ./server``."""
_FATAL_WITHOUT_LEVEL = re.compile(r"(?i)(\S*[\d:\]]Z? ){0,3}(panic|fatal|fatal error): ")
"""Such as ``2026/01/02 10:00:00 panic: nil map``."""
_ORDINARY_SENTENCE = re.compile(r"[Cc]ritical \w|[Pp]anic (handler|hook|recovery)")
"""A line whose first word only looks like a fatal level, such as ``critical section left``."""


class Shutdown:
    """One node's shutdown. Create it just before SIGTERM is sent."""

    def __init__(self, log: Path, group: int | None) -> None:
        self.processes: Sequence[psutil.Process] = ()
        """The processes of a launched node that have got the signal."""
        self._log = log
        self._log_offset = 0
        self._group = group
        with suppress(OSError):
            self._log_offset = log.stat().st_size
        if group is not None:
            adopt_orphans(group)

    def conclude(self, exit_code: int | None) -> str:
        """Return the cause of a crash, or "". Call this once all the node's processes have ended. ``exit_code`` is that
        of the node's command; None if this program had to kill it."""
        orphans = [] if self._group is None else reap_orphans(self._group)
        line = fatal_line(log_tail(self._log, self._log_offset))
        signals = [-code for code in orphans if -code in _PROGRAM_ERRORS]
        expected = [signal.SIGTERM]
        if len(self.processes) > 1 or orphans:
            expected.append(signal.SIGPIPE)  # our signal has also ended the `tee` that it writes to
        if exit_code is not None and exit_code < 0 and -exit_code not in expected:
            signals.append(-exit_code)
        if not signals:
            return line
        how = short_exit_reason(-signals[0])
        return f"{line} ({how})" if line else how


def fatal_line(lines: Sequence[str]) -> str:
    """Return the message of the first panic or fatal line, without secrets; empty if there is none."""
    for number, line in enumerate(lines):
        if _is_fatal(line):
            message = message_of(hide(line))
            if message.endswith(":"):
                message = " ".join([message, *map(hide, lines[number + 1 : number + 2])])
            return message.strip()[:MAX_MESSAGE_CHARS] or hide(line)[:MAX_MESSAGE_CHARS]
    return ""


def _is_fatal(line: str) -> bool:
    if _OF_A_RUNTIME.match(line, 0, MAX_MESSAGE_CHARS):
        return True
    if (level := level_of(line)) is None:
        return _FATAL_WITHOUT_LEVEL.match(line) is not None
    return level is LogLevel.FATAL and not _ORDINARY_SENTENCE.match(line)
