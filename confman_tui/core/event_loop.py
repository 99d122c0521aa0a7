"""Runs asyncio on uvloop where available, and runs blocking calls in threads that can be abandoned."""

from __future__ import annotations

import asyncio
import contextlib
import os
import threading
from collections.abc import Callable, Coroutine
from typing import Any, TypeVar

_new_loop: Callable[[], asyncio.AbstractEventLoop] = asyncio.new_event_loop
with contextlib.suppress(ImportError):  # not every system has a build of it
    import uvloop

    _new_loop = uvloop.new_event_loop

try:
    getattr(os, "process_cpu_count", os.cpu_count)()
except OSError:
    # From Python 3.13 on, every loop's pool of threads asks for it, and fails where the kernel refuses.
    vars(os)["process_cpu_count"] = os.cpu_count

_Result = TypeVar("_Result")


def run(main: Coroutine[Any, Any, _Result]) -> _Result:
    """Run like `asyncio.run`, but on uvloop if available, so that polls and probes take less CPU from the load."""
    with asyncio.Runner(loop_factory=_new_loop) as runner:
        return runner.run(main)


async def in_daemon_thread(work: Callable[[], _Result]) -> _Result:
    """Run a call that may hang (a DNS lookup) like `asyncio.to_thread`, but never wait for it after a cancellation."""
    loop = asyncio.get_running_loop()
    ended: asyncio.Future[_Result] = loop.create_future()

    def keep(result: _Result | None, error: BaseException | None) -> None:
        if ended.done():
            return  # cancelled
        if error is not None:
            ended.set_exception(error)
        else:
            ended.set_result(result)  # type: ignore[arg-type]

    def do() -> None:
        result, error = None, None
        try:
            result = work()
        except BaseException as caught:
            error = caught
        with contextlib.suppress(RuntimeError):  # the loop has ended in the meantime
            loop.call_soon_threadsafe(keep, result, error)

    threading.Thread(target=do, name="may-hang", daemon=True).start()
    return await ended
