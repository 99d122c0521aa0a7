"""Sends many requests to the leader, a bounded number at a time, and continues through elections."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from typing import TypeVar

from confman_tui.clients.api import RETRYABLE, NoLeaderError
from confman_tui.core.errors import ClusterError

T = TypeVar("T")

LeaderOf = Callable[[], str | None]
"""Returns the present leader, or None."""
Progress = Callable[[int, int], None]
"""Called with the number of finished pieces of work and their total."""

PATIENCE_S = 30.0
"""After this many seconds without any progress, the work fails."""
_FIRST_PAUSE_S = 0.05
_LONGEST_PAUSE_S = 0.5
_LOOK_S = 0.1
"""Seconds between checks whether a request's node still leads and whether a stop was requested."""
_GRACE_S = 0.4
"""How long requests in progress may continue after a stop (and after `finish_s`)."""
_FIRST_AT_ONCE = 4
_BRISK_S = 1.0
"""Each piece of work that is done within this time lets one more run at once. A slow cluster that got them all from the
start would answer none in time, and get them all again."""


class StoppedError(Exception):
    """The user asked to stop, so this needs no message."""


class LeaderRequests:
    """Sends requests to the leader, and repeats each until it succeeds; all requests of one piece of work share its
    time limit.

    A request may be sent more than once, and one that was given up may still take effect, so only repeatable requests
    are allowed.
    """

    def __init__(
        self,
        leader_of: LeaderOf,
        stop: asyncio.Event | None = None,
        *,
        patience_s: float = PATIENCE_S,
        finish_s: float = 0.0,
    ) -> None:
        """
        Args:
            leader_of: called before each attempt, so that work follows the leader.
            stop: ends the work with `StoppedError` before its next attempt.
            patience_s: see `PATIENCE_S`.
            finish_s: seconds that work continues after a stop, for work that must not be left half done.
        """
        self._leader_of = leader_of
        self._stop = stop
        self._patience_s = patience_s
        self._finish_s = finish_s
        self._stopped_at: float | None = None
        self._progress_at = asyncio.get_running_loop().time()

    def _check_stop(self, grace_s: float = 0.0) -> None:
        """Raise StoppedError if a stop was requested and the time allowed after it is over."""
        if self._stop is None or not self._stop.is_set():
            return
        at = asyncio.get_running_loop().time()
        self._stopped_at = at if self._stopped_at is None else self._stopped_at
        if at - self._stopped_at >= self._finish_s + grace_s:
            raise StoppedError

    async def do(self, action: Callable[[str], Awaitable[T]]) -> T:
        """Run an action on the leader, and repeat it after errors that end with an election.

        Raises:
            StoppedError: it was stopped first.
            ClusterError: no progress within `patience_s`, or an error that a retry can't solve.
        """
        loop = asyncio.get_running_loop()
        pause, why = _FIRST_PAUSE_S, "no leader is known"
        while True:
            self._check_stop()
            leader = self._leader_of()
            if leader is not None:
                try:
                    result = await self._watched(action, leader)
                except RETRYABLE as error:
                    why = str(error)
                else:
                    self._progress_at = loop.time()
                    return result
            waited = loop.time() - self._progress_at
            if waited > self._patience_s:
                raise ClusterError(f"the cluster accepted no request for {waited:.0f} s: {why}")
            await self._pause(pause)
            pause = min(2 * pause, _LONGEST_PAUSE_S)

    async def _watched(self, action: Callable[[str], Awaitable[T]], leader: str) -> T:
        """The action's result. It is given up after a stop, and when another node leads, because a paused leader never
        answers."""
        task = asyncio.ensure_future(action(leader))
        try:
            while not (await asyncio.wait({task}, timeout=_LOOK_S))[0]:
                self._check_stop(_GRACE_S)
                if self._is_lost(leader):
                    raise NoLeaderError("the leader was lost with a request in progress")
            return task.result()
        finally:
            task.cancel()

    def _is_lost(self, leader: str) -> bool:
        """Whether to stop waiting for an answer: another node leads, or none does and no time is left. A slow cluster
        may be without a known leader for a moment and still answer."""
        current = self._leader_of()
        if current == leader:
            return False
        waited = asyncio.get_running_loop().time() - self._progress_at
        stopped = self._stop is not None and self._stop.is_set()
        return current is not None or stopped or waited > self._patience_s

    async def _pause(self, seconds: float) -> None:
        if self._stop is None or self._stop.is_set():
            await asyncio.sleep(seconds)
            return
        try:
            async with asyncio.timeout(seconds):
                await self._stop.wait()
        except TimeoutError:
            pass

    async def each(self, items: Iterable[T], work: Callable[[T], Awaitable[None]], concurrency: int) -> None:
        """Do ``work`` for each item, up to ``concurrency`` at a time. The first error ends all work, and is raised once
        nothing runs any more. After a stop, work in progress gets a second to finish, so that its outcome is known.

        Raises:
            StoppedError: it was stopped first.
            Exception: the first that ``work`` raised.
        """
        rest = iter(items)
        stopped = False
        admitted, clock = asyncio.Semaphore(_FIRST_AT_ONCE), asyncio.get_running_loop().time

        async def worker() -> None:
            nonlocal stopped
            try:
                await admitted.acquire()
                for item in rest:
                    began = clock()
                    await work(item)
                    if clock() - began < _BRISK_S:
                        admitted.release()
            except StoppedError:
                stopped = True
            admitted.release()

        tasks = [asyncio.create_task(worker()) for _ in range(concurrency)]
        hurry = asyncio.create_task(self._cut_short(tasks))
        try:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_EXCEPTION)
        finally:
            hurry.cancel()
            for task in tasks:
                task.cancel()
            results = await asyncio.gather(*tasks, return_exceptions=True)
        for result in results:
            if isinstance(result, Exception):
                raise result
        if stopped or any(isinstance(result, asyncio.CancelledError) for result in results):
            raise StoppedError

    async def _cut_short(self, tasks: Iterable[asyncio.Task[None]]) -> None:
        if self._stop is not None:
            await self._stop.wait()
            await asyncio.sleep(self._finish_s + _GRACE_S)
            for task in tasks:
                task.cancel()
