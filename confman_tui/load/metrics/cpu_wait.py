"""Measures the CPU use of the load's thread or a worker, and its wait for a core.

The two are added up to tell whether the load generator is at its limit, so they must cover the same time. A thread that
works all the time may run for 70 % of one second and wait for 30 %, and for 50 % each in the next. That second's use
and the first one's wait would add up to 80 %, as if it had time to spare.
"""

import threading
import time
from typing import NamedTuple

from confman_tui.core.clock import now
from confman_tui.core.machine.core_wait import run_queue_wait_s
from confman_tui.load.metrics.second_counts import SecondCounts


class ThreadMoment(NamedTuple):
    """A time on the clock, with how long the calling thread has run and has waited for a core until then."""

    at: float
    cpu_s: float
    wait_s: float | None
    """None outside Linux."""

    @classmethod
    def now(cls) -> ThreadMoment:
        return cls(now(), time.thread_time(), run_queue_wait_s(threading.get_native_id()))

    def measure(self, second: SecondCounts, since: ThreadMoment) -> None:
        """Store in ``second`` for which shares of its length the thread has run and waited since an earlier moment."""
        seconds = second.end - second.start
        if seconds <= 0:
            return
        second.engine_cpu = (self.cpu_s - since.cpu_s) / seconds
        if self.wait_s is not None and since.wait_s is not None:
            second.engine_wait = min(1.0, (self.wait_s - since.wait_s) / seconds)


class WorkerCpu:
    """Measures a worker's CPU use, and how long the thread of its users waits for a core."""

    def __init__(self, worker: str) -> None:
        self._worker, self._last = worker, self._read()

    def _read(self) -> tuple[float, float, float | None]:
        return time.monotonic(), time.process_time(), run_queue_wait_s(threading.get_native_id())

    def measure(self, second: SecondCounts) -> None:
        """Store both in ``second``, as shares of the time since the previous call."""
        since, cpu_before, wait_before = self._last
        at, cpu, wait = self._last = self._read()
        seconds = max(at - since, 1e-3)
        second.worker_cpu = {self._worker: (cpu - cpu_before) / seconds}
        if wait is not None and wait_before is not None:
            # the kernel counts a wait when it ends, also the part of it that lay in the second before
            second.worker_wait = {self._worker: min(1.0, (wait - wait_before) / seconds)}
