"""Reads how long threads were ready to run but had no core, which their CPU use alone does not show. Linux only."""

from collections.abc import Callable, Mapping
from math import inf
from pathlib import Path

from confman_tui.core.errors import Bottleneck
from confman_tui.core.machine.cpu_use import CpuUse

_BASELINE_INTERVAL_S = 0.5
_MIN_STARVED_SHARE = 0.5


def run_queue_wait_s(thread: int) -> float | None:
    """Return the seconds that a thread of any process (by native ID) has waited for a core, or None if unavailable.
    Linux's schedstat lists the ns spent running, then the ns spent waiting."""
    try:
        fields = Path(f"/proc/{thread}/schedstat").read_text(encoding="ascii").split()
        return int(fields[1]) / 1e9
    except OSError, ValueError, IndexError:
        return None


def own_thread_waits_s() -> dict[int, float | None]:
    """Return `run_queue_wait_s` for each thread of this process."""
    try:
        threads = [int(folder.name) for folder in Path("/proc/self/task").iterdir()]
    except OSError:
        return {}
    return {thread: run_queue_wait_s(thread) for thread in threads}


class StarvationMeter:
    """Tells a process that waited for a core from one that was stopped or blocked, which does not wait for one."""

    def __init__(self, read_waits_s: Callable[[], Mapping[int, float | None]] = own_thread_waits_s) -> None:
        self._read_waits_s = read_waits_s
        self._baseline: Mapping[int, float | None] = {}
        self._baseline_at = -inf

    def note_running(self, at: float) -> None:
        """Record that the process ran at this time. Reads a few files, at most twice a second."""
        if at - self._baseline_at >= _BASELINE_INTERVAL_S:
            self._baseline = self._read_waits_s()
            self._baseline_at = at

    def was_starved(self, stalled_s: float) -> bool:
        """Return whether a thread's wait since `note_running` explains most of a stall that has just ended."""
        return any(
            wait_s - before_s >= _MIN_STARVED_SHARE * stalled_s
            for thread, wait_s in self._read_waits_s().items()
            if wait_s is not None and (before_s := self._baseline.get(thread)) is not None
        )


def cause_of_starvation(machine: CpuUse | None) -> Bottleneck:
    """Return who took the core of a process that was starved."""
    return Bottleneck.UNKNOWN if machine is None or machine.filled_by is None else machine.filled_by


def stall_text(cause: Bottleneck) -> str:
    return "this program was stalled" if cause is Bottleneck.UNKNOWN else cause.label
