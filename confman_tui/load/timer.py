"""A gevent timer with microsecond precision. gevent's own timers wait in ``epoll_wait``, which counts whole
milliseconds: a median delay of 0.5 ms, which an open loop would add to each latency. With a timerfd (Linux), the median
delay is 40 µs. macOS has no timerfd, and delays a timer by up to a quarter of its wait (at most 5 ms) to save power."""

import contextlib
import ctypes
import os
from collections.abc import Callable
from time import perf_counter
from typing import Any, Protocol

_CLOCK_MONOTONIC = 1
_READ_EVENT = 1
_STEP_SHARE = 0.75
"""The share of the remaining time that one step waits: a quarter more than that still ends early."""
_LAST_STEP_S = 0.0002
"""A shorter time is waited for in one step, which macOS delays by at most 50 µs."""


class HubTimer(Protocol):
    """A one-shot timer whose callback runs in gevent's hub, and so must not block."""

    def set(self, seconds: float) -> None:
        """Fire after ``seconds`` (0 or less: as soon as possible), replacing any earlier setting."""

    def close(self) -> None: ...


class _Timespec(ctypes.Structure):
    _fields_ = (("seconds", ctypes.c_long), ("nanoseconds", ctypes.c_long))


class _Itimerspec(ctypes.Structure):
    _fields_ = (("every", _Timespec), ("first", _Timespec))


class TimerfdTimer:
    """A `HubTimer` on a timerfd. Raises OSError or AttributeError on systems without timerfd."""

    def __init__(self, loop: Any, callback: Callable[[], None]) -> None:
        library = ctypes.CDLL(None, use_errno=True)
        self._settime = library.timerfd_settime
        self._fd = library.timerfd_create(_CLOCK_MONOTONIC, os.O_NONBLOCK | os.O_CLOEXEC)
        if self._fd < 0:
            raise OSError(ctypes.get_errno(), "timerfd_create")
        self._interval = _Itimerspec()
        self._interval_pointer = ctypes.byref(self._interval)
        self._callback = callback
        self._watcher = loop.io(self._fd, _READ_EVENT)
        self._watcher.start(self._on_expired)

    def set(self, seconds: float) -> None:
        # a value of 0 would disarm the timer
        whole_seconds, nanoseconds = divmod(max(1, int(seconds * 1e9)), 1_000_000_000)
        first = self._interval.first
        first.seconds = whole_seconds
        first.nanoseconds = nanoseconds
        self._settime(self._fd, 0, self._interval_pointer, None)

    def _on_expired(self) -> None:
        try:
            os.read(self._fd, 8)
        except BlockingIOError:
            return  # set anew since it became readable
        self._callback()

    def close(self) -> None:
        if self._fd < 0:
            return
        self._watcher.stop()
        self._watcher.close()
        with contextlib.suppress(OSError):
            os.close(self._fd)
        self._fd = -1


class GeventTimer:
    """A `HubTimer` on gevent's timers, for systems without timerfd. It waits in shrinking steps, so that only the delay
    of the last and shortest step remains: 10 ms are 7.5, 1.9, 0.47 and 0.16 ms."""

    def __init__(self, loop: Any, callback: Callable[[], None], clock: Callable[[], float] = perf_counter) -> None:
        self._loop = loop
        self._callback = callback
        self._clock = clock
        self._timer: Any = None
        self._due = 0.0

    def set(self, seconds: float) -> None:
        self._due = self._clock() + seconds
        self._wait_one_step(seconds)

    def _wait_one_step(self, left_s: float) -> None:
        self.close()
        if left_s > _LAST_STEP_S:
            self._timer = self._loop.timer(left_s * _STEP_SHARE)
            self._timer.start(self._on_step_ended, update=True)
        else:
            self._timer = self._loop.timer(max(0.0, left_s))
            self._timer.start(self._callback, update=True)

    def _on_step_ended(self) -> None:
        left_s = self._due - self._clock()
        if left_s > 0:
            self._wait_one_step(left_s)
        else:
            self._callback()

    def close(self) -> None:
        if self._timer is not None:
            self._timer.stop()
            self._timer.close()
            self._timer = None


def make_timer(loop: Any, callback: Callable[[], None]) -> HubTimer:
    try:
        return TimerfdTimer(loop, callback)
    except OSError, AttributeError:
        return GeventTimer(loop, callback)
