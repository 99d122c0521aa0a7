"""Runs asyncio on uvloop where available, and connects an event loop with other threads."""

from __future__ import annotations

import asyncio
import contextlib
import os
import threading
from collections.abc import Callable, Coroutine, Iterable
from concurrent.futures import Future
from typing import Any, TypeVar, TypeVarTuple

_new_loop: Callable[[], asyncio.AbstractEventLoop] = asyncio.new_event_loop
with contextlib.suppress(ImportError):  # not every system has a build of it
    import uvloop

    _new_loop = uvloop.new_event_loop

try:
    getattr(os, "process_cpu_count", os.cpu_count)()
except OSError:
    # From Python 3.13 on, every loop's pool of threads asks for it, and fails where the kernel refuses.
    vars(os)["process_cpu_count"] = os.cpu_count

DAEMON_THREAD_NAME = "may-hang"

_Result = TypeVar("_Result")
_Arguments = TypeVarTuple("_Arguments")


def run(main: Coroutine[Any, Any, _Result]) -> _Result:
    """Run like `asyncio.run`, but on uvloop if available, so that polls and probes take less CPU from the load."""
    with asyncio.Runner(loop_factory=_new_loop) as runner:
        return runner.run(main)


async def in_daemon_thread(work: Callable[[], _Result], thread_name: str = DAEMON_THREAD_NAME) -> _Result:
    """Run a slow call like `asyncio.to_thread`, but never wait for it after a cancellation or at the program's exit."""
    ended: Future[_Result] = Future()
    ended.set_running_or_notify_cancel()

    def do() -> None:
        try:
            ended.set_result(work())
        except BaseException as error:
            ended.set_exception(error)

    threading.Thread(target=do, name=thread_name, daemon=True).start()
    return await asyncio.wrap_future(ended)


def threadsafe(callback: Callable[[*_Arguments], object]) -> Callable[[*_Arguments], None]:
    """Return a function with which any thread can schedule ``callback`` on the loop that is running now. Calls are
    dropped once the loop is closed, as it is when the user quits at once."""
    loop = asyncio.get_running_loop()

    def schedule(*arguments: *_Arguments) -> None:
        with contextlib.suppress(RuntimeError):
            loop.call_soon_threadsafe(callback, *arguments)

    return schedule


async def sleep_or_until_set(seconds: float, event: asyncio.Event) -> None:
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await event.wait()


async def cancel_and_wait(tasks: Iterable[asyncio.Task[Any] | None]) -> None:
    """Cancel the tasks, skipping any None, and wait until they have ended. Their errors are ignored."""
    running = [task for task in tasks if task is not None]
    for task in running:
        task.cancel()
    await asyncio.gather(*running, return_exceptions=True)
