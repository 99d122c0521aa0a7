"""Imports Locust once in each process that generates load. Call `prepare_locust` on the main thread, because importing
Locust replaces the SIGWINCH handler. `LogCapture` keeps the log output of Locust and gevent off stderr,
where it would corrupt the TUI."""

import importlib
import logging
import os
import shutil
import signal
import threading
from contextlib import suppress
from pathlib import Path

from confman_tui.core.importing import collector_paused

_prepared = False


def prepare_locust() -> None:
    """Import Locust once, without monkey patching, and restore the SIGWINCH handler. Main thread only. Raises
    UsageError if the installed Locust lacks a private name that this program needs."""
    global _prepared
    if _prepared:
        return
    if threading.current_thread() is not threading.main_thread():
        raise RuntimeError("prepare_locust() must be called on the main thread")
    variable = "LOCUST_SKIP_MONKEY_PATCH"
    variable_before = os.environ.get(variable)
    handler_before = signal.getsignal(signal.SIGWINCH)
    size_before = shutil.get_terminal_size()
    os.environ[variable] = "1"
    try:
        with collector_paused():
            importlib.import_module("confman_tui.load.locust_support.locust_hacks").check_private_names()
            importlib.import_module("confman_tui.load.run")
    finally:
        # a child process that wants Locust with its patches must not inherit this
        if variable_before is None:
            del os.environ[variable]
        else:
            os.environ[variable] = variable_before
        signal.signal(signal.SIGWINCH, handler_before)
    if shutil.get_terminal_size() != size_before:  # Locust's own handler may have taken the signal
        signal.raise_signal(signal.SIGWINCH)
    _prepared = True


class LogCapture:
    """Sends Locust's and the root logger's records to a file, or nowhere."""

    def __init__(self, path: Path | None) -> None:
        self._path = path
        self._handler: logging.Handler | None = None

    def install(self) -> None:
        """Start capturing. Without a file, or when the file can't be opened, records are dropped."""
        if self._handler is not None:
            return
        handler: logging.Handler = logging.NullHandler()
        if self._path is not None:
            with suppress(OSError):
                handler = logging.FileHandler(self._path, encoding="utf-8")
            handler.setFormatter(logging.Formatter("%(asctime)s %(levelname)s %(name)s: %(message)s"))
        self._handler = handler
        # a record of "locust" climbs to the root logger: one handler there takes both, and a handler, even one that
        # drops everything, keeps logging from writing to stderr by itself
        logging.getLogger().addHandler(handler)

    def remove(self) -> None:
        if self._handler is not None:
            logging.getLogger().removeHandler(self._handler)
            self._handler.close()
            self._handler = None


class LogStream:
    """A file-like object that logs the text written to it as errors; gevent prints its exceptions to it."""

    def write(self, text: str) -> None:
        if text.strip():
            logging.getLogger(__name__).error("%s", text.rstrip())

    def flush(self) -> None:
        """Do nothing: lines are logged at once."""
