"""Imports Locust once in each process that generates load. Call `prepare_locust` on the main thread before the TUI
starts, because importing Locust replaces the SIGWINCH handler."""

from __future__ import annotations

import contextlib
import importlib
import os
import signal
import sys
import threading
from collections.abc import Iterator
from types import ModuleType

_prepared = False


def prepare_locust() -> None:
    """Import Locust once, without monkey patching, and restore the SIGWINCH handler. Main thread only."""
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
