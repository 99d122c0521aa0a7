"""Handles the signals that end the program, SIGINT (^C), SIGTERM and SIGHUP, during the program's whole lifetime.

The first signal starts a graceful shutdown, a further one ends the program at once. Signals that arrive within a moment
are one request. Outside `handle_exit_signals`, the first signal also ends the program at once. The exit code is always
130. A signal that was ignored when the program started stays ignored: ``nohup`` does that with SIGHUP, and shells do it
with SIGINT for commands in the background.
This module imports next to nothing, so that its handlers are installed before anything else is imported."""

import _thread
import atexit
import contextlib
import os
import signal
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import NoReturn

from confman_tui.core.forced_exit import exit_now

EXIT_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
FORCED_EXIT_DELAY_S = 0.7
"""After the second signal the program ends within this time, even if the graceful shutdown hangs."""
SAME_REQUEST_S = 0.5
"""A signal within this time of a request repeats it: ``timeout`` and CI runners deliver one cancellation twice."""
EXIT_INTERRUPTED = 130
"""The exit code after a signal, repeated from `confman_tui.core.errors`, which takes longer to import."""
_latest_request_at = float("-inf")


def is_new_request() -> bool:
    """Count a signal that has just arrived, and return False if it only repeats the request of a moment ago."""
    global _latest_request_at
    if time.monotonic() - _latest_request_at < SAME_REQUEST_S:
        return False
    _latest_request_at = time.monotonic()
    return True


def unignored_exit_signals() -> tuple[signal.Signals, ...]:
    return tuple(number for number in EXIT_SIGNALS if signal.getsignal(number) is not signal.SIG_IGN)


def install_exit_handlers() -> None:
    """Make each exit signal end the program at once from now on. Main thread only."""
    for number in unignored_exit_signals():
        signal.signal(number, _exit_immediately)
    # If this was ignored, the system would forget how child processes ended.
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    # The mask is inherited from whichever thread started the program, and says nothing of what its user wants.
    signal.pthread_sigmask(signal.SIG_SETMASK, ())


def _exit_immediately(number: int, frame: FrameType | None) -> None:
    if is_new_request():
        exit_now(EXIT_INTERRUPTED)


@contextmanager
def handle_exit_signals(
    on_first: Callable[[str], object],
    on_repeat: Callable[[str], object],
    before_exit: Callable[[], object] = lambda: None,
) -> Iterator[None]:
    """Call ``on_first`` with the first signal's name, and ``on_repeat`` for each further request. Main thread only.

    Both may run between any two steps of the main thread. The program is forced to exit 0.7 s after the second signal,
    for instance if the terminal accepts no output; ``before_exit`` is called just before, on another thread.
    """
    received = 0

    def on_signal(number: int, frame: FrameType | None) -> None:
        nonlocal received
        if not is_new_request() and received:
            return
        received += 1
        if received == 2:
            schedule_forced_exit(before_exit)
        (on_first if received == 1 else on_repeat)(signal.Signals(number).name)

    before = {number: signal.signal(number, on_signal) for number in unignored_exit_signals()}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


def schedule_forced_exit(before_exit: Callable[[], object] = lambda: None) -> None:
    """After 0.7 s, call ``before_exit`` and exit with code 130, whatever the threads are waiting for."""

    def wait_and_end() -> None:
        time.sleep(FORCED_EXIT_DELAY_S)
        try:
            before_exit()
        finally:
            exit_now(EXIT_INTERRUPTED)

    # Not `threading.Thread`: the handler may have interrupted code that holds a lock which `Thread` needs.
    _thread.start_new_thread(wait_and_end, ())


def exit_program(code: int) -> NoReturn:
    """Exit after the atexit functions, skipping Python's shutdown, in which a signal would change the exit code."""
    if sys.flags.dev_mode:
        sys.exit(code)  # with this option, resource warnings are wanted, and only a full shutdown prints them
    atexit._run_exitfuncs()
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(OSError, ValueError, AttributeError):
            stream.flush()
    os._exit(code)
