"""The program's clock: epoch seconds that never jump."""

import time
from collections.abc import Callable

Clock = Callable[[], float]
"""Returns seconds since the epoch. Injected wherever time matters, so that tests can set the time."""


def steady_clock() -> Clock:
    """Return a monotonic clock in epoch seconds, anchored to the wall clock once and unaffected by its changes."""
    anchor = time.time() - time.monotonic()
    monotonic = time.monotonic
    return lambda: anchor + monotonic()


now: Clock = steady_clock()
"""The program's clock. All timestamps of a run come from this clock, so they are comparable."""


def suspended_s() -> float:
    """Return a count of the seconds for which the machine has slept. The program's clock stands still meanwhile."""
    # On macOS, CLOCK_MONOTONIC goes on during sleep, unlike `time.monotonic`.
    return time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)) - time.monotonic()
