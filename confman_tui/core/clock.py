"""The program's clock: epoch seconds that never jump."""

from __future__ import annotations

import time
from collections.abc import Callable

Clock = Callable[[], float]
"""Returns seconds since the epoch. Injected wherever time matters, so that tests can set the time."""


def steady_clock() -> Clock:
    """Return a monotonic clock in epoch seconds, anchored to the wall clock once so that later changes have no
    effect."""
    anchor = time.time() - time.monotonic()
    monotonic = time.monotonic
    return lambda: anchor + monotonic()


now: Clock = steady_clock()
"""The program's clock: all times of a run come from it, so that they can be compared."""
