"""What the tests of the screen share: an app over a fake session, with a clock that is a value."""

import os
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager, nullcontext
from dataclasses import dataclass
from itertools import takewhile
from pathlib import Path
from unittest.mock import patch

from rich.color import Color
from textual.pilot import Pilot

from confman_tui.session.events import Event, Phase, PhaseChanged, SampleRecorded, ScenarioEnded, ScenarioStarted
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.base_app import Panes
from confman_tui.tui.charts.rendering.drawing import draw
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.lag import LagMeter
from confman_tui.tui.mailbox import EventsArrived
from confman_tui.tui.start_options import UiOptions
from confman_tui.tui.textual_hacks import PasteTimeoutParser
from tests.support import screen_story
from tests.support.fake_session import FakeSession
from tests.support.passing_frames import skip_passing_frames

# What they copy must not end up with whoever runs the tests.
for _variable in ("TMUX", "TERM_PROGRAM", "__CFBundleIdentifier"):
    os.environ.pop(_variable, None)

NOTES_STAY_S = 3600.0


@dataclass
class TestClock:
    """Now, as set by the test."""

    __test__ = False
    now: float = screen_story.START

    def __call__(self) -> float:
        return self.now


class NoLag(LagMeter):
    """A loop that is never late, so that pictures do not differ."""

    def worst(self) -> float:
        return 0.0004


@dataclass
class ScreenUnderTest:
    """All that a test holds of one app."""

    app: ConfmanApp
    session: FakeSession
    clock: TestClock
    pilot: Pilot[int]

    async def emit(self, *events: Event) -> None:
        """Emit events and let the app take them in."""
        self.session.emit(*events)
        await self.pilot.pause()
        self.app.on_events_arrived(EventsArrived(draw_gauges=True))
        await self.pilot.pause()

    async def play(self, timed: Iterable[tuple[float, Event]], until: float = 1e12) -> None:
        """Emit a story's events at their times, as a screen that keeps pace takes them in.

        Of the samples, only the last is drawn. To draw each one, play one event at a time.
        """
        story = list(takewhile(lambda step: step[0] <= until, timed))
        samples = [index for index, (_, event) in enumerate(story) if isinstance(event, SampleRecorded)]
        passing_samples = set(samples[:-1])
        for index, (at, event) in enumerate(story):
            self.clock.now = at
            self.session.emit(event)
            with patch.object(self.app, "draw", lambda *panes: None) if index in passing_samples else nullcontext():
                self.app.on_events_arrived(EventsArrived())
        await self.pilot.pause()

    async def after_a_run(self) -> None:
        """Let a scenario run and end, so that graphs and table replace the menu."""
        now = self.clock.now
        started = ScenarioStarted("write-1u", now - 1, 1, 1.0, 100, 1024)
        await self.emit(
            started, ScenarioEnded(screen_story.result("write-1u", 1, now - 1, now)), PhaseChanged(Phase.IDLE, now)
        )
        await self.drawn()

    async def press(self, *keys: str) -> None:
        """Press keys and let their effects happen."""
        await self.pilot.press(*keys)
        await self.pilot.pause()

    async def send(self, text: str) -> None:
        """Send keys and mouse codes in one packet, and let their effects happen."""
        await self.pilot.pause()
        send_at_once(self.app, text)
        await self.pilot.pause()

    async def click_on(self, text: str) -> None:
        """Click on the lowest place of the screen that shows this text."""
        spots = [(line.index(text), row) for row, line in enumerate(self.lines()) if text in line]
        assert spots, f"{text!r} is not on the screen:\n{self.text()}"
        await self.pilot.click(offset=spots[-1])
        await self.pilot.pause()

    async def drawn(self) -> None:
        """Draw all of the present moment."""
        self.app.draw(Panes.ALL)
        await self.pilot.pause()

    def lines(self) -> list[str]:
        """The screen as text."""
        strips = self.app.screen._compositor.render_strips()
        return ["".join(segment.text for segment in strip) for strip in strips]

    def text(self) -> str:
        """The screen as one text."""
        return "\n".join(self.lines())

    def usable_keys(self) -> str:
        """The last line of the screen without its dimmed keys."""
        dimmed = Color.parse(ThemeStyles(self.app.current_theme.dark).disabled)
        last_line = self.app.screen._compositor.render_strips()[-1]
        return "".join(segment.text for segment in last_line if segment.style.color != dimmed)

    def toasts(self) -> list[str]:
        """What the notes over the screen say."""
        return [note.message for note in self.app._notifications]

    def at_home(self) -> bool:
        """Whether no dialog is open."""
        return self.app.screen is self.app.dashboard

    def asked(self, command: str) -> list[tuple[object, ...]]:
        """The calls of one command to the session."""
        return [call for call in self.session.calls if call[0] == command]


def send_at_once(app, text: str) -> None:
    """Give the app these keys and mouse codes as its driver does when they come in one read."""
    for message in PasteTimeoutParser().feed(text) if text else ():
        app._driver.process_message(message)


def draw_in_process(renderer) -> None:
    """Let plotext draw at once in the test's process: a renderer process for each app would take most of its time."""
    renderer.start = lambda: None
    renderer.request = lambda key, spec, on_drawn: on_drawn(draw(spec))


def make_app(folder: Path, session: FakeSession, clock: TestClock, **options: object) -> ConfmanApp:
    """An app over the fake session."""
    app = ConfmanApp(session, UiOptions(folder, clock=clock, **options), lag=NoLag())  # type: ignore[arg-type]
    draw_in_process(app.renderer)
    # Notes stay: the five seconds after which they go are those of the wall clock.
    notify = app.notify
    app.notify = lambda message, **options: notify(message, **{**options, "timeout": NOTES_STAY_S})  # type: ignore[method-assign]
    return app


@asynccontextmanager
async def open_screen(
    folder: Path, size: tuple[int, int] = (120, 40), *, found: bool = True, every_frame: bool = False, **options: object
) -> AsyncIterator[ScreenUnderTest]:
    """A running app; by default the demo cluster is found and idle. It paints only at rest, unless ``every_frame``."""
    session, clock = FakeSession(), TestClock()
    app = make_app(folder, session, clock, **options)
    if not every_frame:
        skip_passing_frames(app)
    async with app.run_test(size=size, notifications=True) as pilot:
        made = ScreenUnderTest(app, session, clock, pilot)
        if found:
            clock.now = screen_story.START + 3
            await made.emit(*screen_story.found())
        yield made
