"""Measures how late the session's event loop is: a task sleeps for a fixed time, and sees how late it wakes up."""

import asyncio
from collections.abc import Callable

from confman_tui.core.clock import Clock

LOOP_LAG_CHECK_INTERVAL_S = 0.25
QUIET_RUN_LOOP_LAG_CHECK_INTERVAL_S = 0.5
"""The interval during an undisturbed run: longer, because each wake-up of the event loop delays a request."""


class LoopLagMeter:
    def __init__(
        self, clock: Clock, is_undisturbed_run: Callable[[], bool], on_freeze: Callable[[float, float], None]
    ) -> None:
        """``on_freeze`` gets the start and end of each lag that is longer than `LOOP_LAG_CHECK_INTERVAL_S`."""
        self._clock = clock
        self._is_undisturbed_run = is_undisturbed_run
        self._on_freeze = on_freeze
        self.latest_s = 0.0
        self._max_s = 0.0

    async def measure_forever(self) -> None:
        loop = asyncio.get_running_loop()
        while True:
            wait_s = QUIET_RUN_LOOP_LAG_CHECK_INTERVAL_S if self._is_undisturbed_run() else LOOP_LAG_CHECK_INTERVAL_S
            due = loop.time() + wait_s
            await asyncio.sleep(wait_s)
            self.latest_s = max(0.0, loop.time() - due)
            self._max_s = max(self._max_s, self.latest_s)
            if self.latest_s > LOOP_LAG_CHECK_INTERVAL_S:
                self._on_freeze(self._clock() - self.latest_s, self._clock())

    def pop_max_s(self) -> float:
        """Return the greatest lag since the previous call."""
        max_s = self._max_s
        self._max_s = 0.0
        return max_s
