"""Reports the progress of seeding, reading back and cleaning up."""

from confman_tui.core.clock import Clock
from confman_tui.session.events import Phase, ProgressMade, Sink

PROGRESS_EVERY_S = 0.1
MIN_ELAPSED_FOR_ESTIMATE_S = 0.5
"""The remaining time is estimated only after this long, because the first write is slower than the others."""


class ProgressReporter:
    """Turns counts into `ProgressMade` events with a rate and the time left."""

    def __init__(self, activity: Phase, emit: Sink, clock: Clock) -> None:
        self._clock = clock
        self._activity = activity
        self._emit = emit
        self._began = self._emitted_at = clock()
        self._initial_done_count: int | None = None
        self._emitted_counts: tuple[int, int] | None = None

    def __call__(self, done: int, total: int) -> None:
        at = self._clock()
        if self._initial_done_count is None:
            self._initial_done_count = done
        has_just_finished = done >= total and self._emitted_counts != (done, total)
        if not has_just_finished and at - self._emitted_at < PROGRESS_EVERY_S:
            return
        self._emitted_counts = (done, total)
        self._emitted_at = at
        elapsed = at - self._began
        rate = (done - self._initial_done_count) / elapsed if elapsed > 0 else 0.0
        left = (total - done) / rate if rate > 0 and elapsed >= MIN_ELAPSED_FOR_ESTIMATE_S else None
        self._emit(ProgressMade(self._activity, done, total, rate, left))
