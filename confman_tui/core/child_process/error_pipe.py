"""The one pipe through which all supervised children pass their unexpected exceptions to the program."""

import functools
import os
import sys
from contextlib import suppress
from types import TracebackType

import msgspec

from confman_tui.core.child_process.pipes import send
from confman_tui.core.errors import ConfmanTuiError, ExitReason
from confman_tui.core.supervision import ChildError, add_supervisor, report_unexpected, start_thread, take_unexpected

ERROR_PIPE_VARIABLE = "_CONFMAN_TUI_ERROR_PIPE"
_USUAL_ENDINGS = (ConfmanTuiError, EOFError, BrokenPipeError, KeyboardInterrupt)
"""The program has gone, or it explains the child's end by itself."""


class _ErrorReport(msgspec.Struct, frozen=True):
    text: str
    traceback: str
    limit: ExitReason | None = None


@functools.cache
def error_pipe() -> int:
    """Return the descriptor for the children to inherit."""
    source, sink = os.pipe()
    start_thread(_receive_errors, source, name="errors of children")
    return sink


def _receive_errors(source: int) -> None:
    with os.fdopen(source, "rb") as lines:
        for line in lines:
            try:
                report = msgspec.json.decode(line, type=_ErrorReport)
            except ValueError:  # a long write to a pipe is not atomic
                report = _ErrorReport("several child processes failed at once", "Their tracebacks got mixed up.\n")
            report_unexpected(ChildError(report.text, report.traceback, report.limit))


def pass_errors_to_program(*, of_main_thread: bool = True) -> None:
    """Send this child's first unexpected error to the program. The child goes on, since the cleanup may need it."""
    if ERROR_PIPE_VARIABLE not in os.environ:
        return
    sink = int(os.environ.pop(ERROR_PIPE_VARIABLE))
    os.set_inheritable(sink, False)
    has_reported = False

    def send_first_error() -> None:
        nonlocal has_reported
        for error in take_unexpected():
            if not has_reported:
                has_reported = True
                with suppress(OSError):
                    send(sink, _report_on(error))

    add_supervisor(send_first_error)
    if of_main_thread:
        sys.excepthook = _report_uncaught


def _report_on(error: BaseException) -> _ErrorReport:
    # slow to import and rarely needed
    from confman_tui.core.machine.local_limits import exit_reason_of_limit
    from confman_tui.core.traceback_file import error_summary, traceback_text

    text = error_summary(error).encode(errors="replace").decode()
    traceback = traceback_text(error).encode(errors="replace").decode()
    return _ErrorReport(text, traceback, exit_reason_of_limit(error))


def _report_uncaught(kind: type[BaseException], error: BaseException, traceback: TracebackType | None) -> None:
    if not isinstance(error, _USUAL_ENDINGS):
        report_unexpected(error)
    sys.__excepthook__(kind, error, traceback)
