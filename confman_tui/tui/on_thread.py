"""Runs slow work off the TUI's thread."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import TypeVar

T = TypeVar("T")


async def on_thread(function: Callable[[], T], thread_name: str) -> T:
    """Await ``function`` on a new thread. Unlike `asyncio.to_thread`, the thread does not delay the program's exit."""
    done: Future[T] = Future()
    done.set_running_or_notify_cancel()  # a thread can't be cancelled

    def run() -> None:
        try:
            done.set_result(function())
        except BaseException as error:
            done.set_exception(error)

    threading.Thread(target=run, name=thread_name, daemon=True).start()
    return await asyncio.wrap_future(done)
