"""Notices that this program was suspended, or that the clock jumped, while a sample was taken."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from typing import NamedTuple, Self

from confman_tui.results.comparison.experiment_model import Disturbance

MIN_PAUSE_S = 0.5
_TICK_S = 0.1


class Clocks(NamedTuple):
    """A reading of three clocks, in seconds. The monotonic one stands still while the machine sleeps."""

    monotonic: float
    wall: float
    process_cpu: float


def read_clocks() -> Clocks:
    return Clocks(time.monotonic(), time.time(), time.process_time())


class Pause(NamedTuple):
    cause: Disturbance
    seconds: float


def pause_between(before: Clocks, after: Clocks) -> Pause | None:
    """Return what happened between two readings that were due a tick apart. A reading that is late because another of
    this program's threads computed is no pause."""
    elapsed = after.monotonic - before.monotonic
    if elapsed - _TICK_S - (after.process_cpu - before.process_cpu) >= MIN_PAUSE_S:
        return Pause(Disturbance.SUSPENDED, elapsed - _TICK_S)
    jump = abs(after.wall - before.wall - elapsed)
    return Pause(Disturbance.CLOCK_JUMPED, jump) if jump >= MIN_PAUSE_S else None


class PauseWatch:
    """A context manager that reads the clocks on a thread of its own, since the event loop may be busy."""

    def __init__(self, read: Callable[[], Clocks] = read_clocks) -> None:
        self.pause: Pause | None = None
        """The first pause; final once the context has been left."""
        self._read = read
        self._ended = threading.Event()

    def __enter__(self) -> Self:
        self._thread = threading.Thread(target=self._watch, args=(self._read(),), name="pause watch", daemon=True)
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        self._thread.join()

    def _watch(self, before: Clocks) -> None:
        has_ended = False
        while self.pause is None and not has_ended:
            has_ended, after = self._ended.wait(_TICK_S), self._read()
            self.pause, before = pause_between(before, after), after
