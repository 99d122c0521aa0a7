"""Where an unexpected exception goes if nobody waits for the work that raised it.

Background work starts only through `start_thread`, `event_loop.start_task` or `load.greenlets`, and these call
`report_unexpected`. The process's innermost supervisor then decides: a session ends in order with exit code 70, and a
child process passes the error to the program. Without a supervisor, the error waits for the next one, or for the exit.
"""

import threading
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from confman_tui.core.errors import ExitReason

_MAX_WAITING_ERRORS = 20
_ERRORS_OF_WRONG_CODE = (AssertionError, AttributeError, LookupError, NameError, TypeError, ZeroDivisionError)
_NETWORK_LIBRARIES = {"anyio", "asyncio", "gevent", "geventhttpclient", "h11", "hpack", "httpcore", "httpx", "ssl"}
"""They may raise any error about a connection that breaks at a bad moment."""

_waiting_errors: deque[BaseException] = deque()
_supervisors: list[Callable[[], None]] = []


class ChildError(Exception):
    """An unexpected exception in one of our child processes. Its message begins with that exception's type."""

    def __init__(self, text: str, traceback: str, reason: ExitReason | None) -> None:
        super().__init__(text)
        self.traceback = traceback
        self.reason = reason
        """Set if the cause is no bug, such as a limit of this machine."""


def report_unexpected(error: BaseException) -> None:
    """Hand the error to the supervisor. Thread-safe."""
    if len(_waiting_errors) < _MAX_WAITING_ERRORS:
        _waiting_errors.append(error)
    for wake in _supervisors[-1:]:
        wake()


def take_unexpected() -> Iterator[BaseException]:
    """Yield the errors that wait for a supervisor, oldest first, each only once."""
    with suppress(IndexError):
        while True:
            yield _waiting_errors.popleft()


def add_supervisor(wake: Callable[[], None]) -> None:
    """Have ``wake`` called, on any thread, whenever there is something to `take_unexpected`."""
    _supervisors.append(wake)
    if _waiting_errors:
        wake()


def remove_supervisor(wake: Callable[[], None]) -> None:
    _supervisors.remove(wake)


@contextmanager
def reporting_unexpected() -> Iterator[None]:
    try:
        yield
    except Exception as error:
        report_unexpected(error)


def report_if_bug(error: BaseException) -> None:
    """Report a request's error if our code was wrong, so that it does not pass for a failure of the node."""
    if not isinstance(error, _ERRORS_OF_WRONG_CODE) or (innermost := error.__traceback__) is None:
        return
    while innermost.tb_next is not None:
        innermost = innermost.tb_next
    package = innermost.tb_frame.f_globals.get("__name__", "").partition(".")[0]
    if package not in _NETWORK_LIBRARIES:
        report_unexpected(error)


def start_thread[*Arguments](
    work: Callable[[*Arguments], object], *arguments: *Arguments, name: str
) -> threading.Thread:
    """Start a supervised thread, for which the program's exit does not wait."""

    def run() -> None:
        with reporting_unexpected():
            work(*arguments)

    thread = threading.Thread(target=run, name=name, daemon=True)
    thread.start()
    return thread
