"""Sends many requests to the leader with bounded concurrency, retrying across elections until the user stops."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from typing import Any, Concatenate

from confman_tui.clients.errors import RETRYABLE, NoLeaderError
from confman_tui.core.errors import ClusterError
from confman_tui.core.event_loop import sleep_or_until_set, start_task

LeaderGetter = Callable[[], str | None]
ProgressCallback = Callable[[int, int], None]
"""A progress callback, called with (finished items, total items)."""

STALL_TIMEOUT_S = 30.0
_FIRST_BACKOFF_S = 0.05
_MAX_BACKOFF_S = 0.5
_LEADER_CHECK_INTERVAL_S = 0.1
_IN_FLIGHT_REQUEST_GRACE_S = 0.4
_INITIAL_CONCURRENCY = 4
_FAST_RESPONSE_S = 1.0
"""Each item done within this time adds 1 to the concurrency; starting at the maximum would swamp a slow cluster."""


STOP_GRACE_S = 0.5
"""How long `unless_stopped` lets work continue after a stop, so that most responses in flight are not lost."""
CANCEL_TIMEOUT_S = 0.7
"""How long `unless_stopped` waits for the work to end after cancelling it."""


class StoppedError(Exception):
    """The user stopped the work, so no message is needed."""


class LeaderRequests:
    """Retries requests on the current leader until they succeed or all have stalled for ``stall_timeout_s``.

    Requests must be idempotent: one may be sent twice, and an abandoned one may still take effect.
    """

    def __init__(
        self,
        get_leader: LeaderGetter,
        stop: asyncio.Event | None = None,
        *,
        stall_timeout_s: float = STALL_TIMEOUT_S,
        finish_s: float = 0.0,
    ) -> None:
        """``get_leader`` returns the leader's URL. Once ``stop`` is set, requests continue for ``finish_s`` seconds."""
        self._leader_of = get_leader
        self._stop = stop
        self._stall_timeout_s = stall_timeout_s
        self._continue_after_stop_s = finish_s
        self._stopped_at: float | None = None
        self._last_success_at = asyncio.get_running_loop().time()

    def _raise_if_stopped(self, grace_s: float = 0.0) -> None:
        if self._stop is None or not self._stop.is_set():
            return
        at = asyncio.get_running_loop().time()
        self._stopped_at = at if self._stopped_at is None else self._stopped_at
        if at - self._stopped_at >= self._continue_after_stop_s + grace_s:
            raise StoppedError

    async def run_on_leader[**P, T](
        self, action: Callable[Concatenate[str, P], Awaitable[T]], *arguments: P.args, **keywords: P.kwargs
    ) -> T:
        """Call ``action(leader, ...)``, retrying through elections. Raise StoppedError or ClusterError."""
        loop = asyncio.get_running_loop()
        pause, why = _FIRST_BACKOFF_S, "no leader is known"
        while True:
            self._raise_if_stopped()
            leader = self._leader_of()
            if leader is not None:
                try:
                    result = await self._run_while_leader(action(leader, *arguments, **keywords), leader)
                except RETRYABLE as error:
                    why = str(error)
                else:
                    self._last_success_at = loop.time()
                    return result
            waited = loop.time() - self._last_success_at
            if waited > self._stall_timeout_s:
                raise ClusterError(f"the cluster accepted no request for {waited:.0f} s: {why}")
            await self._sleep_unless_stopped(pause)
            pause = min(2 * pause, _MAX_BACKOFF_S)

    async def _run_while_leader[T](self, action: Awaitable[T], leader: str) -> T:
        """Run the action, but abandon it after a stop or a leader change: a paused leader never responds."""
        task = _start_awaited(action)
        try:
            while not (await asyncio.wait({task}, timeout=_LEADER_CHECK_INTERVAL_S))[0]:
                self._raise_if_stopped(_IN_FLIGHT_REQUEST_GRACE_S)
                if self._is_leader_lost(leader):
                    raise NoLeaderError("the leader was lost with a request in progress")
            return task.result()
        finally:
            task.cancel()

    def _is_leader_lost(self, leader: str) -> bool:
        """Return whether to abandon a request to ``leader``: another node leads, or none does and the work was stopped
        or has stalled. Until then, a slow leader may still respond."""
        current = self._leader_of()
        if current == leader:
            return False
        waited = asyncio.get_running_loop().time() - self._last_success_at
        stopped = self._stop is not None and self._stop.is_set()
        return current is not None or stopped or waited > self._stall_timeout_s

    async def _sleep_unless_stopped(self, seconds: float) -> None:
        if self._stop is None or self._stop.is_set():
            await asyncio.sleep(seconds)
        else:
            await sleep_or_until_set(seconds, self._stop)

    async def for_each[T](self, items: Iterable[T], work: Callable[[T], Awaitable[None]], concurrency: int) -> None:
        """Do ``work`` for each item, up to ``concurrency`` at a time. The first error cancels all and is raised.

        After a stop, work in progress gets a moment to finish, so that its outcome is known; then raises StoppedError.
        """
        rest = iter(items)
        stopped = False
        admitted, clock = asyncio.Semaphore(_INITIAL_CONCURRENCY), asyncio.get_running_loop().time

        async def worker() -> None:
            nonlocal stopped
            try:
                await admitted.acquire()
                for item in rest:
                    began = clock()
                    await work(item)
                    if clock() - began < _FAST_RESPONSE_S:
                        admitted.release()
            except StoppedError:
                stopped = True
            admitted.release()

        tasks = [_start_awaited(worker()) for _ in range(concurrency)]
        hurry = start_task(self._cancel_after_stop(tasks))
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

    async def _cancel_after_stop(self, tasks: Iterable[asyncio.Future[None]]) -> None:
        if self._stop is not None:
            await self._stop.wait()
            await asyncio.sleep(self._continue_after_stop_s + _IN_FLIGHT_REQUEST_GRACE_S)
            for task in tasks:
                task.cancel()


def _start_awaited[T](work: Awaitable[T]) -> asyncio.Future[T]:
    """Start work whose result or exception the caller passes on, unless it gives the work up."""
    future = asyncio.ensure_future(
        work
    )  # A cancelled `asyncio.gather` ends with an exception, which asyncio would print unless it is retrieved.
    future.add_done_callback(lambda future: future.cancelled() or future.exception())
    return future


async def unless_stopped[T](work: Awaitable[T], stop: asyncio.Event, grace_s: float = STOP_GRACE_S) -> T:
    """Await ``work``; if it still runs ``grace_s`` seconds after ``stop`` is set, cancel it and raise StoppedError."""
    task = _start_awaited(work)
    stopped: asyncio.Future[Any] = start_task(stop.wait())
    try:
        await asyncio.wait({task, stopped}, return_when=asyncio.FIRST_COMPLETED)
        if not task.done():
            await asyncio.wait({task}, timeout=grace_s)
        if not task.done():
            task.cancel()
            await asyncio.wait({task}, timeout=CANCEL_TIMEOUT_S)
            raise StoppedError
        return task.result()
    finally:
        stopped.cancel()
        task.cancel()
