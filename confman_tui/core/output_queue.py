"""Writes to a stream on a thread of its own, so that nothing else waits for a reader who has stopped reading."""

import time
from collections import deque
from math import inf
from queue import SimpleQueue
from typing import TextIO

from confman_tui.core.secret import hide_in_output
from confman_tui.core.supervision import start_thread
from confman_tui.core.text.glyphs import drawable

MAX_WAITING_TEXTS = 10_000
_CHECK_EVERY_S = 0.002


class OutputQueue:
    """Texts that wait for one stream, in order. It takes no lock, so a signal's handler may use it too."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._waiting: deque[str] = deque()
        """The first text is being written."""
        self._wakeups: SimpleQueue[None] = SimpleQueue()
        self._written = 0
        self.dropped = 0
        """How many texts `offer` has left out."""
        self.error: OSError | None = None
        """The latest error in writing; that text is lost."""
        self._thread = start_thread(self._write_forever, name="output")

    @property
    def is_empty(self) -> bool:
        return not self._waiting

    def put(self, text: str) -> None:
        self._waiting.append(text)
        self._wakeups.put(None)

    def offer(self, text: str) -> None:
        """Queue a text, or drop it if too many are waiting."""
        if len(self._waiting) < MAX_WAITING_TEXTS:
            self.put(text)
        else:
            self.dropped += 1

    def wait_until_written(self, stall_timeout_s: float = inf) -> None:
        """Wait until all texts are written, or the stream has taken none for ``stall_timeout_s``."""
        while self._waiting:
            written = self._written
            deadline = time.monotonic() + stall_timeout_s
            while self._waiting and self._written == written:
                if time.monotonic() >= deadline or not self._thread.is_alive():
                    return
                time.sleep(_CHECK_EVERY_S)

    def _write_forever(self) -> None:
        while True:
            self._wakeups.get()
            try:
                self._stream.write(drawable(hide_in_output(self._waiting[0]), self._stream))
                self._stream.flush()
            except OSError as error:
                self.error = error
            except ValueError:  # the stream is closed
                self.error = BrokenPipeError()
            self._waiting.popleft()
            self._written += 1
