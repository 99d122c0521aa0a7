"""Tells when a run must stop, so that its writes don't use up the cluster's storage quota."""

from __future__ import annotations

from confman_tui.workloads.data.space import QuotaSpace

MAX_STOP_DELAY_S = 3.0
"""How long writes may go on after a sample shows that the run must stop because the storage quota is nearly full."""


class QuotaGuard:
    """Counts a run's writes of ``value_bytes`` each against the quota that was free before it."""

    def __init__(self, free_before_run: QuotaSpace, value_bytes: int) -> None:
        self._free_before_run = free_before_run
        self._value_bytes = value_bytes
        self._successful_writes = 0

    def add_second(self, successful_writes: int, free_now: QuotaSpace) -> bool:
        """Count a second's writes, and return whether those until a stop still fit. ``free_now`` follows from the
        polled size, which includes what other clients write."""
        self._successful_writes += successful_writes
        writes_until_stop = MAX_STOP_DELAY_S * successful_writes
        fits_own_share = self._free_before_run.fits(self._successful_writes + writes_until_stop, self._value_bytes)
        return fits_own_share and free_now.fits(writes_until_stop, self._value_bytes)
