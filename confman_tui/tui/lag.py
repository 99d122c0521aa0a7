"""Measures the TUI's event-loop lag: a busy TUI would disturb the load and falsify its latencies."""

import asyncio
from collections import deque


class LagMeter:
    """Schedules a wake-up every 200 ms, and keeps the delays of the last second's wake-ups."""

    INTERVAL_S = 0.2

    def __init__(self) -> None:
        self._lags_s: deque[float] = deque(maxlen=5)
        self._handle: asyncio.TimerHandle | None = None

    def start(self) -> None:
        loop = asyncio.get_running_loop()
        due = loop.time() + self.INTERVAL_S
        self._handle = loop.call_at(due, self._record_lag, due)

    def _record_lag(self, scheduled_at: float) -> None:
        self._lags_s.append(max(0.0, asyncio.get_running_loop().time() - scheduled_at))
        self.start()

    def stop(self) -> None:
        if self._handle is not None:
            self._handle.cancel()

    def restart(self) -> None:
        self.stop()
        self._lags_s.clear()
        self.start()

    def worst(self) -> float:
        """Return the greatest lag of the last second, in seconds."""
        return max(self._lags_s, default=0.0)
