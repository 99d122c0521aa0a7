"""The replay app: the live dashboard's panes and dialogs, with playback keys and an adjustable clock."""

from collections.abc import Iterable
from dataclasses import replace
from typing import ClassVar

from textual.binding import BindingType

from confman_tui.core.clock import Clock, now
from confman_tui.core.importing import collector_paused
from confman_tui.session.event_log.recorded_events import RecordedEvents
from confman_tui.session.events import Event, GeneratorLimitReached, LateWritesFound, NoticeGiven, VerificationEnded
from confman_tui.session.replay import ReplayClock, ReplaySession
from confman_tui.tui.app import ConfmanApp, bindings
from confman_tui.tui.base_app import Panes
from confman_tui.tui.keys.availability import KeyContext
from confman_tui.tui.keys.hints import KeyHint
from confman_tui.tui.keys.table import CORE_KEYS, KeyTable, dashboard_keys
from confman_tui.tui.lag import LagMeter
from confman_tui.tui.mailbox import EventsArrived
from confman_tui.tui.replay.bookmarks import election_reports
from confman_tui.tui.replay.keyframes import ReplayStates
from confman_tui.tui.replay.keys import replay_keymap, replay_keys
from confman_tui.tui.start_options import UiOptions
from confman_tui.tui.state.frame import Frame, ReplayPosition
from confman_tui.tui.state.ui_state import UiState

PLAYBACK_TICK_S = 0.1
JUMP_LEAD_S = 2.0
"""A jump to an election stops this long before it, so that the election's beginning can be seen."""
JUMP_SLACK_S = 1.0
"""For this many seconds after a jump to an election, "previous" skips that election and goes to the one before."""
MAX_TOAST_SPEED = 4.0
"""The highest playback speed at which toasts are shown; nobody could read them at higher speeds."""
_TOAST_EVENTS = (NoticeGiven, VerificationEnded, LateWritesFound, GeneratorLimitReached)


class RecordedLag(LagMeter):
    """Reports the recorded TUI's event-loop lag; the replay's own lag does not matter."""

    seconds = 0.0

    def start(self) -> None:
        """Do nothing: no lag is measured."""

    def worst(self) -> float:
        """Return the lag, in seconds, that was recorded at the replay's current position."""
        return self.seconds


class ReplayApp(ConfmanApp, inherit_bindings=False):
    """The app that replays a recording. `run` returns the exit code; ``crash`` holds an unexpected exception."""

    BINDINGS: ClassVar[list[BindingType]] = bindings(replay_keys(CORE_KEYS))

    def __init__(
        self, recording: RecordedEvents, options: UiOptions, *, wall_clock: Clock = now, lag: LagMeter | None = None
    ) -> None:
        """Raises `UsageError` for a bad keymap. The replay advances by the clock ``wall_clock``, not ``options.clock``.
        ``lag`` defaults to the recorded lag."""
        self.clock = ReplayClock(recording.start, recording.end, wall_clock)
        self.recording = recording
        self.replay_session = ReplaySession(recording, self.clock)
        self._recorded_lag = RecordedLag()
        self._last_jump_target = recording.start
        keymap = replay_keymap(options.keymap)
        super().__init__(
            self.replay_session, replace(options, clock=self.clock, keymap=keymap), lag=lag or self._recorded_lag
        )
        self.states = ReplayStates(recording, self.initial_state())
        self._election_reports = election_reports(recording)
        self._election_origins = sorted(self._election_reports)
        self._has_warned_of_skipped_events = False

    def initial_key_table(self) -> KeyTable:
        return replay_keys(dashboard_keys())

    def initial_state(self) -> UiState:
        state = super().initial_state()
        state.is_replay = True
        state.lists_steps = self.recording.is_of_series
        return state

    # -- time -------------------------------------------------------------------------------------------------------

    def on_mount(self) -> None:
        # the panes, which show the state before the recording's start, are mounted later
        self.call_after_refresh(self._start_playback)

    def _start_playback(self) -> None:
        self.seek(self.recording.start)
        self.set_interval(PLAYBACK_TICK_S, self._play_on)
        self._warn_of_skipped_events()

    def _play_on(self) -> None:
        if not self.clock.paused:
            self.on_events_arrived(EventsArrived())
        self._warn_of_skipped_events()
        self.states.prepare_further()

    def _warn_of_skipped_events(self) -> None:
        """Warn once. In a long run, damage is found only when its part is read."""
        if self.recording.skipped_events_text and not self._has_warned_of_skipped_events:
            self._has_warned_of_skipped_events = True
            self.toast(self.recording.skipped_events_text, "warning")

    def apply_event(self, at: float, event: Event) -> bool:
        with self.recording.skipping_if_impossible(at, event):
            return super().apply_event(at, event)
        return False

    def take_events(self) -> Iterable[tuple[float, Event]]:
        """Return the recorded events that are due, after showing the app's own queued notices as toasts."""
        for event in self.mailbox.drain():
            if isinstance(event, NoticeGiven):
                self.toast(event.text, "warning")
        return self.replay_session.pop_due_events()

    def announce(self, event: Event) -> None:
        """Show a toast if the event is one of `_TOAST_EVENTS`, unless playback is faster than `MAX_TOAST_SPEED`."""
        if self.clock.speed <= MAX_TOAST_SPEED and isinstance(event, _TOAST_EVENTS):
            super().announce(event)

    def seek(self, at: float) -> None:
        with collector_paused():
            keyframe = self.states.at(self.replay_session.seek(at))
        self.state = keyframe.state
        self.history = keyframe.history
        self.window.unfreeze()
        zoomed = self.window.zoomed
        self.window.go_live()
        self.window.current_run = keyframe.window.current_run
        self.window.zoomed = zoomed
        if keyframe.window.fitted_run is not None:
            self.window.fit(*keyframe.window.fitted_run)
        self.window_fitter.continue_from(keyframe.window_fitter)
        self.clear_notifications()
        self.dashboard.timeline.reset_scales()
        self.draw(Panes.ALL)

    @property
    def session_ended(self) -> bool:
        """Always False: a replay stays at its end until the user quits."""
        return False

    def current_frame(self) -> Frame:
        clock = self.clock
        generator = self.state.generator_sample
        if generator is not None:
            self._recorded_lag.seconds = generator.screen_lag_s or 0.0
        mark = ReplayPosition(clock.elapsed_s, self.recording.duration_s, clock.speed, clock.paused, clock.ended)
        return replace(super().current_frame(), replay=mark)

    # -- keys -------------------------------------------------------------------------------------------------------

    def why_unavailable_in(self, action: str, context: KeyContext) -> str | None:
        match action:
            case "replay.next" if self._adjacent_election(1) is None:
                return "No election begins after this moment."
            case "replay.previous" if self._adjacent_election(-1) is None:
                return "No election begins before this moment."
            case "series" if self.state.series is None:
                return "No step of a series has ended yet."
            case "details" if context.selected_node is not None:
                return None
            case "details" if context.selected_row is None:
                return "It has not run yet."
            case _ if action.startswith("replay."):
                return None
        return super().why_unavailable_in(action, context)

    def key_hints(self) -> tuple[KeyHint, ...]:
        found = super().key_hints()
        going = "restart" if self.clock.ended else "resume" if self.clock.paused else "pause"
        return tuple(replace(hint, label=going) if hint.action == "replay.pause" else hint for hint in found)

    def _adjacent_election(self, direction: int) -> float | None:
        """Return when the next (``direction`` 1) or previous (-1) election began."""
        here = self.clock()
        origins = self._election_origins
        if direction > 0:
            # the election jumped to is still ahead, since a jump stops before it
            after = self._last_jump_target if here < self._last_jump_target <= here + JUMP_LEAD_S + 0.001 else here
            return next((origin for origin in origins if origin > after), None)
        return next((origin for origin in reversed(origins) if origin < here + JUMP_LEAD_S - JUMP_SLACK_S), None)

    def _end_of_election_ahead(self) -> float | None:
        here = self.clock()
        return next((last for first, last in self._election_reports.values() if first > here), None)

    def has_election_ahead(self) -> bool:
        return self._end_of_election_ahead() is not None

    def skip_to_election_ahead(self) -> None:
        if (end := self._end_of_election_ahead()) is not None:
            self.seek(end)

    def action_replay_pause(self) -> None:
        if self.clock.ended:
            self.clock.pause(False)
            self.seek(self.recording.start)
        else:
            self.clock.pause(not self.clock.paused)
        self.draw()

    def action_replay_speed(self, direction: int) -> None:
        """Play one step faster (``direction`` 1) or slower (-1)."""
        if not self.clock.change_speed(direction):
            self.toast("64 × is the fastest." if direction > 0 else "0.25 × is the slowest.")
        self.draw()

    def action_replay_by(self, offset_s: float) -> None:
        self.seek(self.clock() + offset_s)

    def action_replay_tenth(self, tenth: int) -> None:
        self.seek(self.recording.start + self.recording.duration_s * tenth / 10)

    def action_replay_election(self, direction: int) -> None:
        """Jump to the next (``direction`` 1) or previous (-1) election."""
        origin = self._adjacent_election(direction)
        if origin is not None:
            self._last_jump_target = origin
            self.seek(origin - JUMP_LEAD_S)

    # -- leaving ----------------------------------------------------------------------------------------------------

    async def action_quit(self) -> None:
        self.begin_quit()

    def begin_quit(self) -> None:
        self.exit()
