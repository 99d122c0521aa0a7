"""What the tests of the replay share: its screen over a file of events, with a clock that is a value."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

from textual.pilot import Pilot

from confman_tui.session.event_log.recorded_events import RecordedEvents
from confman_tui.tui.base_app import Panes
from confman_tui.tui.lag import LagMeter
from confman_tui.tui.mailbox import EventsArrived
from confman_tui.tui.replay.app import ReplayApp
from confman_tui.tui.start_options import UiOptions
from confman_tui.tui.textual_hacks import shown_rows
from tests.support.screen import NOTES_STAY_S, draw_in_process
from tests.support.waiting import until


@dataclass
class ReplayUnderTest:
    """All that a test holds of one replay. Its time stands still but for `wait`."""

    app: ReplayApp
    pilot: Pilot[int]
    passed: list[float]

    async def wait(self, seconds: float) -> None:
        """So much time passes for the person."""
        self.passed[0] += seconds
        self.app.on_events_arrived(EventsArrived(draw_gauges=True))
        await self.pilot.pause()

    async def press(self, *keys: str) -> None:
        """Press keys and let their effects happen."""
        await self.pilot.press(*keys)
        await self.pilot.pause()

    async def drawn(self) -> None:
        """Draw all of the present moment and wait for the graphs' child process."""
        self.app.draw(Panes.ALL)
        await self.pilot.pause()
        while not self.app.renderer.idle:
            await until(lambda: self.app.renderer.idle, "graphs drawn")
            await self.pilot.pause()

    @property
    def position(self) -> float:
        """Seconds from the start."""
        return self.app.clock.elapsed_s

    def lines(self) -> list[str]:
        """The screen as text."""
        return ["".join(segment.text for segment in strip) for strip in shown_rows(self.app)]

    def toasts(self) -> list[str]:
        """What the notes over the screen say."""
        return [note.message for note in self.app._notifications]


@asynccontextmanager
async def open_replay(
    path: Path, size: tuple[int, int] = (120, 40), *, lag: LagMeter | None = None, **options: object
) -> AsyncIterator[ReplayUnderTest]:
    """A running replay of that file, at its start."""
    passed = [0.0]
    made = UiOptions(path.parent, **options)  # type: ignore[arg-type]
    app = ReplayApp(RecordedEvents(path), made, wall_clock=lambda: passed[0], lag=lag)
    draw_in_process(app.renderer)
    notify = app.notify
    app.notify = lambda message, **options: notify(message, **{**options, "timeout": NOTES_STAY_S})  # type: ignore[method-assign]
    async with app.run_test(size=size, notifications=True) as pilot:
        await pilot.pause()
        yield ReplayUnderTest(app, pilot, passed)
