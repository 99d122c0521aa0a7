"""Reads how long a thread was ready to run but had no core, which its CPU share alone does not show."""

from __future__ import annotations

import threading
import time
from pathlib import Path

from confman_tui.load.metrics.second_counts import SecondCounts


def run_queue_wait_s(thread: int) -> float | None:
    """Return the seconds that a thread (by native ID) has waited for a core, or None if unavailable. Linux's schedstat
    lists the ns spent running, then the ns spent waiting."""
    try:
        fields = Path(f"/proc/self/task/{thread}/schedstat").read_text(encoding="ascii").split()
        return int(fields[1]) / 1e9
    except (OSError, ValueError, IndexError):
        return None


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
