"""Writes that wait for their commit on this node."""

import asyncio
from collections.abc import Callable

from pysyncobj import FAIL_REASON

from confman_tui.demo.raft.read_barrier import RPC_TIMEOUT_S
from confman_tui.demo.raft.values import WriteResult

CommitCallback = Callable[[bool | None, int], None]
"""PySyncObj's callback, called with the command's result and a FAIL_REASON."""


class PendingWrites:
    """Lets request handlers await the commit of their writes. Belongs to one event loop."""

    def __init__(self) -> None:
        self._futures: set[asyncio.Future[WriteResult]] = set()

    async def result_of(self, replicate: Callable[[CommitCallback], None]) -> WriteResult:
        """Start a write by calling ``replicate``, and wait for its commit or a timeout."""
        loop = asyncio.get_running_loop()
        future: asyncio.Future[WriteResult] = loop.create_future()
        self._futures.add(future)

        def done(found: bool | None, error: int) -> None:
            if not future.done():
                if error == FAIL_REASON.SUCCESS:
                    future.set_result(WriteResult.FOUND if found else WriteResult.MISSING)
                else:
                    future.set_result(WriteResult.UNKNOWN)

        replicate(done)
        timer = loop.call_later(RPC_TIMEOUT_S, done, None, FAIL_REASON.UNKNOWN_OUTCOME)
        try:
            return await future
        finally:
            timer.cancel()
            self._futures.discard(future)

    def abandon_all(self) -> None:
        """Resolve all pending writes as indeterminate, because the node no longer leads."""
        for future in self._futures:
            if not future.done():
                future.set_result(WriteResult.UNKNOWN)
