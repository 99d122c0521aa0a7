"""Keeps the log output of Locust and gevent off stderr, where it would corrupt the TUI."""

from __future__ import annotations

import logging
from pathlib import Path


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
            try:
                handler = logging.FileHandler(self._path, encoding="utf-8", delay=False)
            except OSError:
                handler = logging.NullHandler()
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

    def stream(self) -> LogStream:
        return LogStream()


class LogStream:
    """A file-like object that logs the text written to it as errors; gevent prints its exceptions to it."""

    def write(self, text: str) -> None:
        if text.strip():
            logging.getLogger(__name__).error("%s", text.rstrip())

    def flush(self) -> None:
        """Do nothing: lines are logged at once."""
