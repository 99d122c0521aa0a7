"""Imports Locust once in each process that generates load. Call `prepare_locust` on the main thread, because importing
Locust replaces the SIGWINCH handler. `LogCapture` keeps the log output of Locust and gevent off stderr,
where it would corrupt the TUI."""

from __future__ import annotations

import contextlib
import importlib
import logging
import os
import signal
import sys
import threading
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from types import ModuleType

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
    os.environ[variable] = "1"
    try:
        with _skip_web_ui_and_ca_certificates():
            importlib.import_module("confman_tui.load.locust_support.locust_hacks").check_private_names()
            importlib.import_module("confman_tui.load.run")
    finally:
        # a child process that wants Locust with its patches must not inherit this
        if variable_before is None:
            del os.environ[variable]
        else:
            os.environ[variable] = variable_before
        signal.signal(signal.SIGWINCH, handler_before)
    _prepared = True


class _StubTlsContext:
    """A stand-in for a TLS context that is never used, and so loads no certificates."""

    def load_verify_locations(self, cafile: str) -> None:
        """Do nothing: the context is never used."""


@contextlib.contextmanager
def _skip_web_ui_and_ca_certificates() -> Iterator[None]:
    """Keep Locust from importing Flask and from loading the CA certificates for `HttpUser`: both are unused here, and
    they double its import time. Unnecessary once Locust loads them on demand."""
    if "locust" in sys.modules:
        yield
        return
    import urllib3.util

    pages = sys.modules["locust.web"] = ModuleType("locust.web")
    pages.WebUI = None  # type: ignore[attr-defined]
    make_context = urllib3.util.create_urllib3_context
    urllib3.util.create_urllib3_context = lambda: _StubTlsContext()  # type: ignore[assignment, misc]
    try:
        yield
    finally:
        urllib3.util.create_urllib3_context = make_context
        del sys.modules["locust.web"]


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
