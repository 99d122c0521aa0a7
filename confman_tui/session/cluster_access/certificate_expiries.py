"""Keeps the expiry dates of the certificates up to date, so that a long ``watch`` notices their renewal."""

import asyncio

from confman_tui.clients.discovery.certificates import read_expiries
from confman_tui.clients.tls import TlsOptions
from confman_tui.core.clock import Clock
from confman_tui.core.event_loop import start_task
from confman_tui.session.monitors.cluster_monitor import Monitor

REFRESH_INTERVAL_S = 600.0
EXPIRED_REFRESH_INTERVAL_S = 30.0


class ExpiryReader:
    """Gives the dates to the monitor's health tracker. Used on the session's loop."""

    def __init__(self, monitor: Monitor, options: TlsOptions, clock: Clock) -> None:
        self._monitor = monitor
        self._options = options
        self._clock = clock
        self._next_reading: asyncio.TimerHandle | asyncio.Task[None] | None = None

    async def read_regularly(self) -> None:
        """Read the dates now, and again from time to time and whenever one is reached, until `stop`."""
        expiries = await read_expiries(self._monitor.nodes, self._options)
        self._monitor.health.tracker.record_certificates(expiries)
        wait_s = min([REFRESH_INTERVAL_S, *(expiry.at - self._clock() for expiry in expiries)])
        loop = asyncio.get_running_loop()
        self._next_reading = loop.call_later(max(wait_s, EXPIRED_REFRESH_INTERVAL_S), self._read_again)

    def _read_again(self) -> None:
        self._next_reading = start_task(self.read_regularly())

    def stop(self) -> None:
        if self._next_reading is not None:
            self._next_reading.cancel()
