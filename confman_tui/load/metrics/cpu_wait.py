"""Measures a worker's CPU use and its wait for a core."""

from __future__ import annotations

import threading
import time

from confman_tui.core.machine.core_wait import run_queue_wait_s
from confman_tui.load.metrics.second_counts import SecondCounts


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
