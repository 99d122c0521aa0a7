"""Counts the exceptions of a locustfile's code, in a worker, with a limit on distinct tracebacks."""

import logging
import os
import sys
import traceback
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import locust
from locust.exception import StopTest, StopUser

from confman_tui.features.locustfiles.load.loader import is_library_file
from confman_tui.load.locust_support import locust_hacks
from confman_tui.load.workers.protocol.messages import sanitize_own_text
from confman_tui.measurement.outcome import TaskError

MAX_TRACEBACKS, MAX_FRAMES = 10, 10
"""Limits on distinct tracebacks, and on the stack frames of one traceback."""
_LOCUST_FOLDER = os.path.dirname(locust.__file__) + os.sep  # noqa: PTH120


class TaskErrorCounter:
    """Counts each exception once, even if Locust reports it in several ways. Only the first exception from one place
    reaches the log: there may be thousands per second."""

    def __init__(self, sanitize: Callable[[object, int], str]) -> None:
        """``sanitize`` makes a text printable and cuts it to a length."""
        self.errors: dict[tuple[str, ...], TaskError] = {}
        """The exceptions by type and traceback."""
        self._sanitize = sanitize
        self._last_error: BaseException | None = None
        self._last_was_first = True

    def listen(self, events: Any) -> None:
        events.user_error.add_listener(lambda exception, **_: self._count(exception))
        # Exceptions of listeners and of on_stop are only logged, and those that end a greenlet only printed.
        for name in ("root", "locust.user.task", "locust.user.users"):
            logging.getLogger(name).addFilter(self._count_logged)
        locust_hacks.filter_printed_errors(self._count)

    def _count_logged(self, record: logging.LogRecord) -> bool:
        from_locust = record.levelno >= logging.ERROR and record.pathname.startswith(_LOCUST_FOLDER)
        return not from_locust or self._count(sys.exception())

    def _count(self, exception: BaseException | None) -> bool:
        """Count the exception, and return whether to log it."""
        if exception is None or isinstance(exception, StopUser | StopTest | SystemExit):
            return True
        if exception is self._last_error:
            return self._last_was_first
        places = [(frame.f_code.co_filename, line) for frame, line in traceback.walk_tb(exception.__traceback__)]
        key: tuple[str, ...] = (type(exception).__name__, str(places))
        if key not in self.errors and len(self.errors) >= MAX_TRACEBACKS:
            self.errors.setdefault(key := ("",), TaskError(0, "further exceptions", ()))
        error = self.errors.get(key) or self._describe(exception)
        self.errors[key] = replace(error, count=error.count + 1)
        self._last_error, self._last_was_first = exception, not error.count
        return self._last_was_first

    def _describe(self, exception: BaseException) -> TaskError:
        frames = traceback.extract_tb(exception.__traceback__)
        first = next((place for place, frame in enumerate(frames) if not is_library_file(frame.filename)), 0)
        shown = frames[first:] if len(frames) - first <= MAX_FRAMES else [frames[first], *frames[1 - MAX_FRAMES :]]
        lines = (
            sanitize_own_text(
                f"{frame.filename}:{frame.lineno} in {frame.name}: {self._sanitize(frame.line, 300)}", 300
            )
            for frame in shown
        )
        return TaskError(0, self._sanitize(f"{type(exception).__name__}: {exception}", 200), tuple(lines))
