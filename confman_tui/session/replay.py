"""Replays a recorded run as a source of events, in place of a session. The live TUI starts a replay as a separate
program (`confman-tui replay ID`), so that it neither affects the session nor takes CPU from the load."""

from collections.abc import Iterator
from math import inf

from confman_tui.core.clock import Clock, now
from confman_tui.session.commands import RefusingSession
from confman_tui.session.event_log.recorded_events import RecordedEvents
from confman_tui.session.events import Event
from confman_tui.storage.files.event_lines import RawEventLine

SPEEDS = (0.25, 0.5, 1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0)
"""Playback speeds, as multiples of real time."""
REFUSAL_TEXT = "This is a replay: it is not connected to a cluster."


class ReplayClock:
    """The playback time of a replay, in seconds since the epoch. Stops at the recording's end."""

    def __init__(self, start: float, end: float, real_clock: Clock = now) -> None:
        self.start, self.end = start, end
        self._real_clock = real_clock
        self._real_and_replay_time_at_seek = (real_clock(), start)
        self.speed = 1.0
        self.paused = False

    def __call__(self) -> float:
        since, position = self._real_and_replay_time_at_seek
        if self.paused:
            return position
        return min(self.end, position + (self._real_clock() - since) * self.speed)

    @property
    def elapsed_s(self) -> float:
        return self() - self.start

    @property
    def ended(self) -> bool:
        return self() >= self.end

    def seek(self, at: float) -> None:
        self._real_and_replay_time_at_seek = (self._real_clock(), min(max(at, self.start), self.end))

    def pause(self, paused: bool = True) -> None:
        self.seek(self())
        self.paused = paused

    def change_speed(self, step: int) -> bool:
        """Switch to the next faster (``step`` 1) or slower (-1) of `SPEEDS`; return False if there is none."""
        place = SPEEDS.index(self.speed) + step
        if not 0 <= place < len(SPEEDS):
            return False
        self.seek(self())
        self.speed = SPEEDS[place]
        return True


class ReplaySession(RefusingSession):
    """Implements `SessionCommands` for a replay: supplies the recorded events, and refuses all commands."""

    refusal_text = REFUSAL_TEXT

    def __init__(self, recording: RecordedEvents, clock: ReplayClock) -> None:
        self.recording = recording
        self.clock: ReplayClock = clock
        self._next_line: RawEventLine | None
        self._continue_after(-inf)

    def pop_due_events(self) -> Iterator[tuple[float, Event]]:
        """Yield (time, event) for the events that the clock has reached since the last call."""
        until = self.clock()
        due = []
        while self._next_line is not None and self._next_line.at <= until:
            due.append(self._next_line)
            self._next_line = next(self._later_lines, None)
        return self.recording.events_of(due)

    def seek(self, at: float) -> float:
        """Jump to this time, so that only later events are due. Returns the time, moved into the recording."""
        self.clock.seek(at)
        reached = self.clock()
        self._continue_after(reached)
        return reached

    def _continue_after(self, at: float) -> None:
        self._later_lines = self.recording.lines_after(at)
        self._next_line = next(self._later_lines, None)
