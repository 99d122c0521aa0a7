"""Turns the workers' per-second counts into a run's samples: merges them, adds them up and passes them on."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable

from confman_tui.core.clock import now
from confman_tui.load.run_model import SecondSample
from confman_tui.load.second import SecondCounts
from confman_tui.load.totals import RunTotals
from confman_tui.load.workers.merge import SecondsMerger


class MergedSeconds(SecondsMerger):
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
        self._cpu_then = time.thread_time()

    def pass_on_due(self) -> None:
        self._pass_on(self.due(now()))

    def pass_on_rest(self) -> None:
        self._pass_on(self.rest())

    def _pass_on(self, seconds: Iterable[SecondCounts]) -> None:
        for second in seconds:
            # the CPU is this thread's, but the lag is only the workers': a late hub there delays requests, while a late
            # master only delays the samples
            cpu = time.thread_time()
            second.engine_cpu = (cpu - self._cpu_then) / max(second.end - second.start, 1e-9)
            self._cpu_then = cpu
            try:
                self._on_sample(self.totals.add(second))
            except BaseException as error:
                self._on_error(error)
