"""Awaits a coroutine, but cancels it when the user requests a stop."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable
from typing import TypeVar

from confman_tui.clients.leader_requests import StoppedError

_T = TypeVar("_T")

GRACE_S = 0.5
"""How long work may continue after a stop, so that most responses in flight are not lost."""
CANCEL_TIMEOUT_S = 0.7


async def unless_stopped(work: Awaitable[_T], stop: asyncio.Event, grace_s: float = GRACE_S) -> _T:
    """Return the work's result. ``grace_s`` after ``stop`` is set, cancel the work and raise StoppedError."""
    task = asyncio.ensure_future(work)
    stopped = asyncio.ensure_future(stop.wait())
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
