"""Makes printing safe on standard streams that are closed, full, without a reader, or not being read."""

import codecs
import contextlib
import errno
import io
import os
import stat
import sys
from collections.abc import Iterator, Mapping
from math import inf
from typing import Any, TextIO, cast

from confman_tui.core.errors import UsageError
from confman_tui.core.output_queue import OutputQueue
from confman_tui.core.secret import hide_in_output
from confman_tui.core.text import glyphs

ASCII_ERROR_HANDLER = "confman-tui-ascii"
"""The name under which this module registers its encoding error handler with `codecs`."""
PROGRESS_STALL_TIMEOUT_S = 2.0
"""How long the result, or the program's exit, waits for progress lines that nobody reads."""
_LAST_LINE_TIMEOUT_S = 0.2


def open_missing_streams() -> None:
    """Open the null device for each closed standard stream (``2>&-``), so that no socket gets its descriptor."""
    for number in range(3):
        try:
            os.fstat(number)
        except OSError:
            # This gets the stream's own descriptor: the lowest free one, since all below are open by now.
            os.open(os.devnull, os.O_RDWR)
    if sys.stdin is None:
        sys.stdin = open(0, encoding="utf-8", closefd=False)  # noqa: SIM115 (lives as long as the program)
    if sys.stdout is None:
        sys.stdout = open(1, "w", encoding="utf-8", closefd=False)  # noqa: SIM115
    if sys.stderr is None:
        sys.stderr = open(2, "w", encoding="utf-8", closefd=False)  # noqa: SIM115
    _install_ascii_substitutes()
    if sys.stderr is sys.__stderr__:
        sys.stderr = _BestEffortStream(cast(TextIO, sys.stderr))


class _BestEffortStream:
    """Standard error that drops what can't be written, so that a closed terminal never changes the exit code."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self.queue: OutputQueue | None = None
        self.may_block = True

    def write(self, text: str) -> int:
        if self.queue is not None and not self.may_block:
            self.queue.offer(text)
            return len(text)
        if self.queue is not None:
            self.queue.wait_until_written()
        with contextlib.suppress(OSError):
            self._stream.write(glyphs.drawable(hide_in_output(text), self._stream))
        return len(text)

    def flush(self) -> None:
        if self.may_block and (self.queue is None or self.queue.is_empty):
            with contextlib.suppress(OSError):
                self._stream.flush()

    def stop_blocking(self) -> OutputQueue:
        self.queue = self.queue or OutputQueue(self._stream)
        self.may_block = False
        return self.queue

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


@contextlib.contextmanager
def progress_without_blocking() -> Iterator[None]:
    """Within this context, writing to standard error never waits: its text is queued, and dropped if there is much."""
    stream = sys.stderr
    if not isinstance(stream, _BestEffortStream):
        yield
        return
    queue = stream.stop_blocking()
    try:
        yield
    finally:
        if queue.dropped:
            queue.put(f"confman-tui: {queue.dropped:,} lines of progress were dropped, since they were not read\n")
            queue.dropped = 0
        queue.wait_until_written(PROGRESS_STALL_TIMEOUT_S)
        stream.may_block = True


def print_last_line(text: str) -> None:
    """Print on standard error just before a forced exit, which a blocked stream delays only by a moment."""
    if isinstance(sys.stderr, _BestEffortStream):
        queue = sys.stderr.stop_blocking()
    else:
        queue = OutputQueue(sys.__stderr__ or sys.stderr)  # Textual has replaced the stream
    queue.put(text + "\n")
    queue.wait_until_written(_LAST_LINE_TIMEOUT_S)


def _wait_for_earlier_progress() -> None:
    """Keep the order of standard error and output. Unless they are one file, the result does not wait for long."""
    if isinstance(sys.stderr, _BestEffortStream) and sys.stderr.queue is not None:
        sys.stderr.queue.wait_until_written(inf if os.path.sameopenfile(1, 2) else PROGRESS_STALL_TIMEOUT_S)


def _install_ascii_substitutes() -> None:
    """Make standard output and error replace what their encoding lacks, instead of raising."""
    codecs.register_error(ASCII_ERROR_HANDLER, _replace_with_ascii)
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(errors=ASCII_ERROR_HANDLER)


def _replace_with_ascii(error: UnicodeError) -> tuple[str, int]:
    if not isinstance(error, UnicodeEncodeError):
        raise error
    return glyphs.to_ascii(error.object[error.start : error.end]), error.end


def check_terminal_supports_tui(environ: Mapping[str, str]) -> None:
    """Raise UsageError if the terminal can't move its cursor or has no size: the TUI might redraw endlessly."""
    if environ.get("TERM") == "dumb":
        raise UsageError("the dashboard needs a terminal that can move its cursor, and TERM is dumb: use --headless")
    try:
        columns, rows = os.get_terminal_size(1)
    except OSError:
        return
    given = [environ.get(name, "") for name in ("COLUMNS", "LINES")]
    if (columns == 0 or rows == 0) and not all(size.isdecimal() and int(size) > 0 for size in given):
        raise UsageError(
            f"the dashboard needs a terminal with a size, and this one has {columns} columns and {rows} rows: "
            "use --headless, or set it with stty cols 120 rows 40"
        )


def write_result(text: str) -> None:
    """Print a result on stdout. Raises UsageError on failure (a full disk), except for a closed pipe."""
    _wait_for_earlier_progress()
    try:
        print(glyphs.drawable(hide_in_output(text), sys.stdout), flush=True)
    except BrokenPipeError:
        _discard_stdout()
    except OSError as error:
        hung_up = error.errno == errno.EIO and stat.S_ISCHR(os.fstat(1).st_mode)
        _discard_stdout()
        if not hung_up:
            raise UsageError(f"standard output can't be written: {error.strerror}") from None


def is_same_as_stdout(stream: TextIO) -> bool:
    """Return whether what is written to the stream goes to the same terminal, pipe or file as stdout."""
    try:
        return os.path.sameopenfile(stream.fileno(), sys.stdout.fileno())
    except AttributeError, OSError, ValueError:  # one of them is closed, or no file
        return False


def try_print(text: str) -> None:
    """Print a line on stdout; a closed or full stream is not an error."""
    with contextlib.suppress(UsageError):
        write_result(text)


def _discard_stdout() -> None:
    """Drop buffered output, so that Python's flush at exit does not raise again."""
    with contextlib.suppress(OSError):
        os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
