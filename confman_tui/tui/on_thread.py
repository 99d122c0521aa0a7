"""Runs slow work off the TUI's thread."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import TypeVar

T = TypeVar("T")


async def on_thread(function: Callable[[], T], thread_name: str) -> T:
    """Await ``function`` on a new thread. Unlike `asyncio.to_thread`, the thread does not delay the program's exit."""
    loop = asyncio.get_running_loop()
    done: asyncio.Future[T] = loop.create_future()

    def give(value: T) -> None:
        if not done.cancelled():
            done.set_result(value)

    def fail(error: BaseException) -> None:
        if not done.cancelled():
            done.set_exception(error)

    def run() -> None:
        try:
            value = function()
        except BaseException as error:
            failure = error
            with suppress(RuntimeError):  # the app has ended in the meantime
                loop.call_soon_threadsafe(fail, failure)
            return
        with suppress(RuntimeError):
            loop.call_soon_threadsafe(give, value)

    threading.Thread(target=run, name=thread_name, daemon=True).start()
    return await done
