"""An event loop whose time is a value: it moves when nothing is left to do, and then at once to the next timer.

What runs on it may take as long as it likes: on a busy machine, too, a timer rings at its very moment. Only for servers
and clients on the same loop: what another process does takes no time here.
"""

import asyncio
import selectors
import socket
from collections.abc import Callable, Coroutine
from typing import Any

SETTLE_S = 0.02
"""Real seconds without an event after which nothing is under way any more between two sockets of this loop."""


class _Selector(selectors.DefaultSelector):
    """Never waits for a timer, but says by how much the time has to move for it."""

    move: Callable[[float], None]
    settle_s: Callable[[], float]

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        if timeout is None or timeout <= 0:
            return super().select(timeout)
        ready = super().select(self.settle_s())
        if not ready:
            self.move(timeout)
        return ready


class SteppedLoop(asyncio.SelectorEventLoop):
    """`time` begins at 1,000 s."""

    def __init__(self) -> None:
        self._seconds = 1000.0
        selector = _Selector()
        selector.move = self.stall
        selector.settle_s = self.settle_s
        super().__init__(selector)

    def time(self) -> float:
        """Seconds, which only waiting moves."""
        return self._seconds

    def settle_s(self) -> float:
        """Return the real seconds to wait for an event before the time moves."""
        return SETTLE_S

    async def getaddrinfo(self, host, port, **hints):
        """Not on a thread, which the time would not wait for."""
        return socket.getaddrinfo(host, port, **hints)

    def stall(self, seconds: float) -> None:
        """Let time pass in which nothing runs."""
        self._seconds += seconds


def run_stepped[T](main: Coroutine[Any, Any, T]) -> T:
    """Run it to its end on such a loop."""
    with asyncio.Runner(loop_factory=SteppedLoop) as runner:
        return runner.run(main)
