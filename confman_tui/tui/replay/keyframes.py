"""Gives the TUI's state at any moment of a recording, from snapshots that are made along the way."""

from bisect import bisect_right
from collections.abc import Sequence
from operator import attrgetter

from confman_tui.core.reading_progress import report_progress
from confman_tui.session.event_log.recorded_events import RecordedEvents
from confman_tui.session.events import Event
from confman_tui.storage.files.event_lines import RawEventLine
from confman_tui.storage.runs.event_overview import LOG_START
from confman_tui.tui.charts.axis import ZOOM_SPANS_S, TimeWindow
from confman_tui.tui.state import updates
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.state.window_fitter import WindowFitter
from confman_tui.tui.time_series.store import History

MIN_EVENTS_APART = 500
"""The minimum number of events between keyframes; applying them takes some 30 ms."""
MAX_KEYFRAMES = 200
DETAIL_S = ZOOM_SPANS_S[-1]
"""For how long before a moment all events are applied: the widest view of a run in progress."""


class Keyframe:
    """The TUI's complete state after some of the events."""

    def __init__(self, state: UiState) -> None:
        self.state = state
        self.history = History()
        self.window = TimeWindow()
        self.window_fitter = WindowFitter(self.window)
        """Sizes `window` to show the current or last run."""

    def apply(self, at: float, event: Event) -> None:
        self.history.apply(event)
        updates.apply(self.state, event, at)
        self.window_fitter.apply(event, self.state)

    def copy(self) -> Keyframe:
        clone = Keyframe(self.state.copy())
        clone.history = self.history.copy()
        clone.window.current_run = self.window.current_run
        if (run := self.window.fitted_run) is not None:
            clone.window.fit(*run)
        clone.window_fitter.continue_from(self.window_fitter)
        return clone


class _Keyframes:
    """Snapshots at equal distances along some lines of a recording. Each is made when it is first needed."""

    def __init__(self, recording: RecordedEvents, lines: Sequence[RawEventLine], first: Keyframe) -> None:
        self._recording = recording
        self._lines = lines
        self._apart = max(MIN_EVENTS_APART, len(lines) // MAX_KEYFRAMES)
        self._keyframes = [first]

    def at(self, moment: float) -> Keyframe:
        return self.after_lines(bisect_right(self._lines, moment, key=attrgetter("at")))

    def after_lines(self, count: int) -> Keyframe:
        number = count // self._apart
        while len(self._keyframes) <= number:
            self.make_next()
            report_progress("preparing the replay", (len(self._keyframes) - 1) / number)
        return self._continued(number, count)

    def make_next(self) -> None:
        """Do nothing if all are made."""
        count = len(self._keyframes) * self._apart
        if count <= len(self._lines):
            self._keyframes.append(self._continued(len(self._keyframes) - 1, count))

    def _continued(self, number: int, line_count: int) -> Keyframe:
        """Return a copy of this keyframe, with the further events up to the count."""
        keyframe = self._keyframes[number].copy()
        for at, event in self._recording.events_of(self._lines[number * self._apart : line_count]):
            with self._recording.skipping_if_impossible(at, event):
                keyframe.apply(at, event)
        return keyframe


class ReplayStates:
    """The state at a moment comes from the overview up to `DETAIL_S` before it, and from all events after that. So a
    jump costs the same in a run of any length. Without an overview, all events are applied once, at the start."""

    def __init__(self, recording: RecordedEvents, initial_state: UiState) -> None:
        self._recording = recording
        self._of_overview = _Keyframes(recording, recording.overview, Keyframe(initial_state))
        self._thinned_until = LOG_START
        self._of_detail = self._detail_keyframes()
        if not recording.overview:
            self.at(recording.end)

    def prepare_further(self) -> None:
        """Do a short piece of the work that the first jump far ahead would otherwise wait for."""
        self._of_overview.make_next()

    def at(self, moment: float) -> Keyframe:
        thinned_until = self._recording.part_end_before(moment - DETAIL_S)
        if thinned_until != self._thinned_until:
            self._thinned_until = thinned_until
            self._of_detail = self._detail_keyframes()
        return self._of_detail.at(moment)

    def _detail_keyframes(self) -> _Keyframes:
        first = self._of_overview.after_lines(self._thinned_until.overview_lines)
        first.history.note_thinning(self._thinned_until.at)
        return _Keyframes(self._recording, self._recording.lines_beyond(self._thinned_until, DETAIL_S), first)
