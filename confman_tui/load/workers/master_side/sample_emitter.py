"""Turns the workers' per-second counts into a run's samples: merges them, adds them up and passes them on."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable

from confman_tui.core.clock import now
from confman_tui.load.metrics.second_counts import SecondCounts
from confman_tui.load.metrics.totals import RunTotals
from confman_tui.load.run_model import SecondSample
from confman_tui.load.workers.master_side.merge import SecondsMerger


class SampleEmitter(SecondsMerger):
    """Adds each merged second to `totals` and passes its sample to ``on_sample``. Used on the engine's thread."""

    def __init__(
        self,
        started: float,
        warmup_s: float,
        on_sample: Callable[[SecondSample], None],
        on_error: Callable[[BaseException], None],
    ) -> None:
        """``on_error`` receives the errors raised by ``on_sample`` or while adding up."""
        super().__init__(started)
        self.totals = RunTotals(started, warmup_s)
        self._on_sample = on_sample
        self._on_error = on_error
        self._last_thread_cpu_s = time.thread_time()

    def emit_complete(self) -> None:
        self._emit(self.pop_complete(now()))

    def emit_remaining(self) -> None:
        self._emit(self.pop_remaining())

    def _emit(self, seconds: Iterable[SecondCounts]) -> None:
        for second in seconds:
            # the CPU is this thread's, but the lag is only the workers': a late hub there delays requests, while a late
            # master only delays the samples
            cpu = time.thread_time()
            second.engine_cpu = (cpu - self._last_thread_cpu_s) / max(second.end - second.start, 1e-9)
            self._last_thread_cpu_s = cpu
            try:
                self._on_sample(self.totals.add(second))
            except BaseException as error:
                self._on_error(error)
