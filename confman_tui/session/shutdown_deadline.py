"""Limits the wait for the cleanup at shutdown: it is cancelled if it stalls, and sooner if the user quits during it."""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine
from typing import Any

from confman_tui.core.clock import Clock
from confman_tui.core.event_loop import start_task

STALL_TIMEOUT_S = 10.0
"""How long the cleanup may stall after the user has quit; longer than an election takes."""
HURRIED_STALL_TIMEOUT_S = 0.8
"""How long the cleanup may stall if the user quits while it is already running."""
CHECK_INTERVAL_S = 0.1


class ShutdownDeadline:
    """Runs cleanup work and cancels it when it stalls or takes too long. Used on the session's loop."""

    def __init__(self, clock: Clock) -> None:
        self.quit_during_shutdown = asyncio.Event()
        self._clock = clock
        self._progressed_at = clock()
        self._hurried_at: float | None = None

    def note_progress(self) -> None:
        self._progressed_at = self._clock()

    def shorten_stall_timeout(self) -> None:
        """Record that the user has quit during the cleanup, which may now stall for only `HURRIED_STALL_TIMEOUT_S`."""
        self._hurried_at = self._clock()
        self.quit_during_shutdown.set()

    async def run_until_stalled(self, work: Coroutine[Any, Any, object], within_s: float, *, interrupted: bool) -> str:
        """Run ``work`` for at most ``within_s``; if ``interrupted`` (the user quit), only while `note_progress` keeps
        being called. Return why it was cancelled, or "" if it finished. Exceptions of ``work`` propagate."""
        began = self._clock()
        task = start_task(work, caller_handles=(Exception,))
        try:
            while not (await asyncio.wait({task}, timeout=CHECK_INTERVAL_S))[0]:
                now = self._clock()
                if now - began >= within_s:
                    return f"not done within {within_s:g} s"
                still_since = max(began, self._progressed_at)
                if self._hurried_at is not None and now - max(still_since, self._hurried_at) >= HURRIED_STALL_TIMEOUT_S:
                    return "stopped"
                if interrupted and now - still_since >= STALL_TIMEOUT_S:
                    return f"no answer for {STALL_TIMEOUT_S:g} s"
            await task
            return ""
        finally:
            task.cancel()
            await asyncio.wait({task}, timeout=CHECK_INTERVAL_S)
