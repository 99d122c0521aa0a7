"""Notices that this program was suspended or stalled, or that the clock jumped, while a sample was taken."""

import contextlib
import signal
import threading
import time
from collections.abc import Callable
from typing import NamedTuple, Self

from confman_tui.core.errors import Bottleneck
from confman_tui.core.machine.core_wait import StarvationMeter, cause_of_starvation
from confman_tui.core.machine.cpu_use import CpuUse
from confman_tui.core.supervision import start_thread
from confman_tui.results.pauses import Disturbance

MIN_PAUSE_S = 0.3
MIN_UNSIGNALLED_PAUSE_S = 3.0
"""Without a SIGCONT to prove it, a shorter standstill may be a busy machine's, which both sides have to bear."""
_TICK_S = 0.1


class Clocks(NamedTuple):
    """A reading of three clocks, in seconds. The monotonic one stands still while the machine sleeps."""

    monotonic: float
    wall: float
    process_cpu: float


def read_clocks() -> Clocks:
    """Read the clocks, again if this thread was held up between two of them, which would look like a jump."""
    while True:
        reading = Clocks(time.monotonic(), time.time(), time.process_time())
        if time.monotonic() - reading.monotonic < _TICK_S:
            return reading


class Pause(NamedTuple):
    cause: Disturbance
    seconds: float
    stalled_by: Bottleneck = Bottleneck.NOT_RECORDED
    """Set for a standstill without a SIGCONT, which need not have been a suspension."""


class PauseDetector:
    """A context manager that reads the clocks on a thread of its own, since the event loop may be busy. On the main
    thread it also listens for SIGCONT."""

    def __init__(self, read: Callable[[], Clocks] = read_clocks, starvation: StarvationMeter | None = None) -> None:
        self.pause: Pause | None = None
        """Set when the context is left."""
        self._read = read
        self._starvation = starvation or StarvationMeter()
        self._was_starved = False
        self._longest_standstill_s = self._largest_jump_s = 0.0
        self._was_continued = False
        self._ended = threading.Event()
        self._cleanup = contextlib.ExitStack()

    def __enter__(self) -> Self:
        if threading.current_thread() is threading.main_thread():
            before = signal.signal(signal.SIGCONT, self._on_continued)
            self._cleanup.callback(signal.signal, signal.SIGCONT, before or signal.SIG_DFL)
        thread = start_thread(self._read_clocks_until_stopped, self._read(), name="pause detector")
        self._cleanup.callback(thread.join)
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        self._cleanup.close()
        if self._longest_standstill_s >= (MIN_PAUSE_S if self._was_continued else MIN_UNSIGNALLED_PAUSE_S):
            stalled_by = Bottleneck.NOT_RECORDED if self._was_continued else Bottleneck.UNKNOWN
            self.pause = Pause(Disturbance.SUSPENDED, self._longest_standstill_s, stalled_by)
        elif self._largest_jump_s >= MIN_PAUSE_S:
            self.pause = Pause(Disturbance.CLOCK_JUMPED, self._largest_jump_s)

    def pause_on(self, machine: CpuUse | None) -> Pause | None:
        """Return `pause`, with who filled the machine if this program waited for a core."""
        if self.pause is None or not (self.pause.stalled_by and self._was_starved):
            return self.pause
        return self.pause._replace(stalled_by=cause_of_starvation(machine))

    def _on_continued(self, *_: object) -> None:
        self._was_continued = True

    def _read_clocks_until_stopped(self, before: Clocks) -> None:
        has_ended = False
        while not has_ended:
            self._starvation.note_running(before.monotonic)
            has_ended, after = self._ended.wait(_TICK_S), self._read()
            elapsed, computed = after.monotonic - before.monotonic, after.process_cpu - before.process_cpu
            # a reading is also late if another thread has computed meanwhile
            standstill_s = elapsed - _TICK_S - computed
            if standstill_s > self._longest_standstill_s:
                self._longest_standstill_s = standstill_s
                self._was_starved = standstill_s >= MIN_UNSIGNALLED_PAUSE_S and self._starvation.was_starved(
                    standstill_s
                )
            self._largest_jump_s = max(self._largest_jump_s, abs(after.wall - before.wall - elapsed))
            before = after
