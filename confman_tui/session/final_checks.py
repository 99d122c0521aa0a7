"""Decides how long the checks go on once the user has quit.

Two checks may be open then: that of the run which quitting stops, and the last reading of rejected writes. After ``q``
they have no time limit, because a read-back takes as long as its run was large. They are cut short in three ways: the
user skips them, a signal arrives, or nothing has advanced for `STALL_TIMEOUT_S`. The first cause is recorded, so that
the result can say why something was not checked. The cleanup follows in every case.
"""

import asyncio
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from confman_tui.core.clock import Clock
from confman_tui.core.event_loop import start_task
from confman_tui.history.write_verdict import StopCause
from confman_tui.session.shutdown_deadline import CHECK_INTERVAL_S, STALL_TIMEOUT_S

_HANG_TIMEOUT_S = STALL_TIMEOUT_S + 1.0
"""A stall would have been acted on by then, so the session itself hangs."""


class FinalChecks:
    """The state of the checks at the program's end. Used on the session's loop; any thread may read `are_advancing`."""

    def __init__(self, clock: Clock) -> None:
        self.stop_cause: StopCause | None = None
        self.stopped = asyncio.Event()
        """Set when the checks must end, together with `stop_cause`."""
        self._clock = clock
        self._progressed_at = clock()
        self._is_in_bounded_step = False
        self._watchdog: asyncio.Task[None] | None = None

    @property
    def are_advancing(self) -> bool:
        """Whether the program's end should wait: the checks go on, or save what they found until they were stopped."""
        return self._watchdog is not None and self._clock() - self._progressed_at < _HANG_TIMEOUT_S

    def begin(self, is_load_stopping: Callable[[], bool], on_stall: Callable[[], None]) -> None:
        """Follow the progress until `end`. A load that is stopping has time limits of its own."""
        self.note_progress()
        self._watchdog = start_task(self._follow_progress(is_load_stopping, on_stall), name="final checks")

    def end(self) -> None:
        if self._watchdog is not None:
            self._watchdog.cancel()
            self._watchdog = None

    def stop(self, cause: StopCause) -> None:
        self.stop_cause = self.stop_cause or cause
        self.stopped.set()
        self.note_progress()

    def note_progress(self) -> None:
        self._progressed_at = self._clock()

    @contextmanager
    def bounded_step(self) -> Iterator[None]:
        """Count a step as progress that reports none but ends by itself: a computation, or a wait with a time limit."""
        self._is_in_bounded_step = True
        try:
            yield
        finally:
            self._is_in_bounded_step = False

    async def compute[**P, Result](self, work: Callable[P, Result], *arguments: P.args, **keywords: P.kwargs) -> Result:
        """Do work that may take seconds on a thread, where it neither blocks the session nor counts as a stall."""
        with self.bounded_step():
            return await asyncio.to_thread(work, *arguments, **keywords)

    async def _follow_progress(self, is_load_stopping: Callable[[], bool], on_stall: Callable[[], None]) -> None:
        while True:
            if self._is_in_bounded_step or (self.stop_cause is None and is_load_stopping()):
                self.note_progress()
            elif self.stop_cause is None and self._clock() - self._progressed_at >= STALL_TIMEOUT_S:
                on_stall()
            await asyncio.sleep(CHECK_INTERVAL_S)
