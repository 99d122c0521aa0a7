"""Emits what is known of write downtime as events, and keeps each period as it was last reported."""

from __future__ import annotations

from collections import deque
from dataclasses import replace
from math import inf
from typing import TYPE_CHECKING

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.cluster.downtime.write_stream import WriteActivity
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.core.clock import Clock
from confman_tui.core.periods import covered_s
from confman_tui.core.silence import LATE_ACK_S
from confman_tui.results.timeline.observed_events import WindowClosed, WindowRevised, WritesAcknowledged
from confman_tui.results.timeline.roles import MAX_RECORDS

if TYPE_CHECKING:
    from confman_tui.session.events import Sink


class DowntimeReporter:
    """Turns each drain of the writes into events. Used on the session's loop."""

    def __init__(self, recorder: HistoryRecorder, emit: Sink, clock: Clock) -> None:
        self.ongoing: WriteWindow | None = None
        self.drained_at = -inf
        """When `ongoing` was last updated."""
        self._load_ended_at = -inf
        self._recorder = recorder
        self._emit = emit
        self._clock = clock
        self._ended: dict[float | None, WriteWindow] = {}
        """The latest periods that have ended, with their reasons, by their end."""
        self._freezes: deque[tuple[float, float]] = deque(maxlen=64)

    def record_freeze(self, start: float, end: float) -> None:
        """Record that this process's event loop was noticeably blocked in this period."""
        self._freezes.append((start, end))

    def record_end_of_load(self, at: float) -> None:
        self._load_ended_at = at

    def report(self, drained: WriteActivity, acknowledging_nodes: tuple[str, ...]) -> None:
        was_open = self.ongoing is not None
        self.ongoing = drained.open_window
        self.drained_at = drained.at
        if drained.counts or was_open or self.ongoing is not None:
            self._emit(
                WritesAcknowledged(drained.counts, drained.at, self.ongoing, drained.retracted, acknowledging_nodes)
            )
        for window in drained.disproved:
            record = self._recorder.stream.record
            stalls = (*record.own_stalls, *record.load_standstills)
            unobserved_s = covered_s(stalls, window.start, window.end or drained.at)
            reported = replace(self._ended.pop(window.end, window), unobserved_s=unobserved_s)
            self._emit(WindowRevised(reported, is_downtime=False))
        for window in drained.revised:
            self._emit(WindowRevised(self._keep(window)))
        for window in drained.closed:
            outlasted_load = window.start < self._load_ended_at < (window.end or inf) - LATE_ACK_S
            self._emit(WindowClosed(self._keep(window), outlasted_load))

    def _keep(self, window: WriteWindow) -> WriteWindow:
        """Store the period, with the time for which this program stood still in it, and return it."""
        ended_at = window.end or window.start
        still_s = max((min(end, ended_at) - max(start, window.start) for start, end in self._freezes), default=0.0)
        if still_s > (window.seconds or 0.0) / 2:
            window = replace(window, reason=None, parts=())
        window = self._ended[window.end] = replace(window, stood_still_s=max(still_s, 0.0))
        if len(self._ended) > MAX_RECORDS:
            del self._ended[next(iter(self._ended))]
        return window

    def ended_since(self, at: float) -> list[WriteWindow]:
        return [window for end, window in self._ended.items() if end is not None and end > at]

    def since(self, at: float) -> tuple[WriteWindow, ...]:
        """Return all write downtime that reaches past this time, in order, with the periods that have no end."""
        unfinished = [
            self._recorder.downtime_explainer.explain(
                window, window.end_bounds[1] if window.end_bounds else self._clock()
            )
            for window in self._recorder.stream.windows
            if window.end is None and (window.end_bounds is None or window.end_bounds[1] > at)
        ]
        return tuple(sorted((*self.ended_since(at), *unfinished), key=lambda window: window.start))
