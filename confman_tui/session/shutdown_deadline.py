"""Limits the wait for the cleanup at shutdown: it is cancelled if it stalls, and sooner if the user quits during it."""

import asyncio
from collections.abc import Coroutine
from typing import Any

from confman_tui.core.clock import Clock
from confman_tui.core.event_loop import start_task
from confman_tui.session.election_wait import ElectionWait

STALL_TIMEOUT_S = 10.0
"""How long the cleanup may stall after the user has quit, unless it waits for an election."""
HURRIED_STALL_TIMEOUT_S = 0.8
"""How long the cleanup may stall if the user quits while it is already running."""
CHECK_INTERVAL_S = 0.1
_HANG_TIMEOUT_S = 1.0
"""A wait for an election that was not renewed for this long is over, or the session hangs."""


class ShutdownDeadline:
    """Runs cleanup work and cancels it when it stalls or takes too long. Used on the session's loop."""

    def __init__(self, clock: Clock) -> None:
        self.quit_during_shutdown = asyncio.Event()
        self._clock = clock
        self._progressed_at = clock()
        self._hurried_at: float | None = None
        self._awaited_election_at = float("-inf")

    @property
    def is_awaiting_election(self) -> bool:
        """Whether the time limits are suspended for an election. Thread-safe."""
        return self._clock() - self._awaited_election_at < _HANG_TIMEOUT_S

    def note_progress(self) -> None:
        self._progressed_at = self._clock()

    def shorten_stall_timeout(self) -> None:
        """Record that the user has quit during the cleanup, which may now stall for only `HURRIED_STALL_TIMEOUT_S`."""
        self._hurried_at = self._clock()
        self.quit_during_shutdown.set()

    async def run_until_stalled(
        self,
        work: Coroutine[Any, Any, object],
        within_s: float,
        *,
        interrupted: bool,
        election: ElectionWait | None = None,
    ) -> str:
        """Run ``work`` for at most ``within_s``; if ``interrupted`` (the user quit), only while `note_progress` keeps
        being called. Return why it was cancelled, or "" if it finished. Exceptions of ``work`` propagate.

        While an ``election`` may end a stall, the stall may last as long as that, and the other limits then start
        anew. Example: ``within_s`` is 4.5 s, and elections take up to 25 s. With a leader after 12 s, the work has
        until 16.5 s. Without a leader, it ends after 25 s; without a majority, after 4.5 s.
        """
        began = self._clock()
        task = start_task(work, caller_handles=(Exception,))
        try:
            while not (await asyncio.wait({task}, timeout=CHECK_INTERVAL_S))[0]:
                now = self._clock()
                stalled_s = now - max(began, self._progressed_at)
                if election is not None:
                    election.show(stalled_s)
                    if election.may_help and stalled_s < election.limit_s:
                        self._awaited_election_at = now
                    elif election.may_help and interrupted and stalled_s >= min(within_s, STALL_TIMEOUT_S):
                        return f"no leader responded for {stalled_s:.0f} s"
                limits_began = max(began, self._awaited_election_at)
                if now - limits_began >= within_s:
                    return f"not done within {within_s:g} s"
                still_since = max(limits_began, self._progressed_at)
                if self._hurried_at is not None and now - max(still_since, self._hurried_at) >= HURRIED_STALL_TIMEOUT_S:
                    return "stopped"
                if interrupted and now - still_since >= STALL_TIMEOUT_S:
                    return f"no answer for {STALL_TIMEOUT_S:g} s"
            await task
            return ""
        finally:
            task.cancel()
            await asyncio.wait({task}, timeout=CHECK_INTERVAL_S)
