"""Snapshots of the TUI's state along a recording, made once, so that any moment can be reached quickly."""

from __future__ import annotations

import copy
from bisect import bisect_right
from collections.abc import Callable
from dataclasses import dataclass, replace

from confman_tui.cluster.elections import Election
from confman_tui.session.event_log.replay import RecordedEvents
from confman_tui.session.events import ElectionAdvanced, ElectionMeasured, Event, FaultCaused
from confman_tui.tui import updates
from confman_tui.tui.charts.axis import TimeWindow
from confman_tui.tui.election_card import text as election_text
from confman_tui.tui.history.history import History
from confman_tui.tui.log import fault_words
from confman_tui.tui.run_fit import RunFit
from confman_tui.tui.state import UiState

EVENTS_APART = 1_500
"""Applying this many events takes some 30 ms."""
MOST = 200


class Picture:
    """The TUI's complete state after some of the events."""

    def __init__(self, state: UiState) -> None:
        self.state = state
        self.history = History()
        self.window = TimeWindow()
        self.fit = RunFit(self.window)

    def take(self, at: float, event: Event) -> None:
        self.history.apply(event)
        updates.apply(self.state, event, at)
        self.fit.take(event, self.state)

    def copy(self) -> Picture:
        state = self.state
        kept = Picture(replace(state.copy(), ended=dict(state.ended), exit_reasons=copy.deepcopy(state.exit_reasons)))
        kept.history = self.history.copy()
        kept.window.current_run = self.window.current_run
        if (run := self.window.run) is not None:
            kept.window.fit(*run)
        kept.fit.last = self.fit.last
        return kept


@dataclass(frozen=True, slots=True)
class Mark:
    """The time of a fault or an election, to which the user can jump."""

    at: float
    words: str


class Keyframes:
    """The keyframes of a recording."""

    def __init__(self, recording: RecordedEvents, first_state: Callable[[], UiState]) -> None:
        """Apply the whole recording once. An impossible event is left out from then on."""
        self._recording = recording
        self._numbers: list[int] = []
        self._pictures: list[Picture] = []
        elections: dict[float, Election] = {}
        self.faults: list[Mark] = []
        apart = max(EVENTS_APART, len(recording) // MOST)
        now = Picture(first_state())
        for number, at, event in recording.numbered(0, len(recording)):
            if number >= (self._numbers[-1] + apart if self._numbers else 0):
                self._numbers.append(number)
                self._pictures.append(now.copy())
            try:
                now.take(at, event)
            except Exception as error:  # the file may contain anything, and impossible events can raise any error
                recording.leave_out(number, ValueError(f"{type(event).__name__}: {error}"))
                continue
            if isinstance(event, FaultCaused):
                self.faults.append(Mark(event.fault.at, fault_words(event.fault, now.state.names)))
            elif isinstance(event, ElectionAdvanced | ElectionMeasured):
                elections[event.election.origin] = event.election
        names = now.state.names
        self.elections = [Mark(at, election_text(held, names)) for at, held in sorted(elections.items())]
        """The elections and stalls, by start time."""

    def at(self, count: int) -> Picture:
        """Return the TUI's state after the first ``count`` events."""
        place = max(0, bisect_right(self._numbers, count) - 1)
        picture = self._pictures[place].copy()
        for at, event in self._recording.events(self._numbers[place], count):
            picture.take(at, event)
        return picture
