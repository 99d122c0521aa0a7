"""``confman-tui export ID``: records the replay of a saved run as an asciicast, without a terminal."""

import asyncio
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from confman_tui.core.errors import EXIT_OK, ResultsError
from confman_tui.session.event_log.recorded_events import RecordedEvents
from confman_tui.settings import Settings
from confman_tui.settings.setting import PROGRAM
from confman_tui.storage.files.output_folder import replacing
from confman_tui.tui.base_app import Panes
from confman_tui.tui.mailbox import EventsArrived
from confman_tui.tui.replay.app import ReplayApp
from confman_tui.tui.replay.asciicast import Asciicast
from confman_tui.tui.replay.bookmarks import Bookmark, bookmarks
from confman_tui.tui.replay.run import recording_of, replay_options, requested_run
from confman_tui.tui.start_options import UiOptions
from confman_tui.tui.text import clean
from confman_tui.tui.textual_hacks import shown_rows

STDOUT = Path("-")
DEFAULT_FILE_NAME = "replay.cast"
MAX_FRAMES = 1_200
"""Drawing this many frames takes about two minutes."""
MAX_BYTES = 64 << 20
"""The asciicast is cut off once it exceeds this size."""
STEP_S, NEAR_MARK_STEP_S = 1.0, 0.25
"""Seconds between frames: normally, and near a fault or an election."""
NEAR_MARK_BEFORE_S, NEAR_MARK_AFTER_S = 1.0, 6.0
"""The period before and after a fault or an election in which frames are `NEAR_MARK_STEP_S` apart."""
GRAPH_TIMEOUT_S = 5.0
"""How long each frame waits for its graphs to be drawn."""
_FRAMES_PER_LOG_LINE = 50
_GRAPH_POLL_INTERVAL_S = 0.004
_MAX_MARKER_LENGTH = 200


def run_export(settings: Settings) -> tuple[str, int]:
    """Write the recording; return stdout's text and the exit code. May raise `UsageError` or `ResultsError`."""
    run = requested_run(settings)
    recording = recording_of(run)
    title = f"{run.manifest.scenario} · {run.id}"
    # the default keys, so that recordings match the help whatever the user's own keymap is
    options = replace(replay_options(settings, run), keymap={}, remember_theme=None)
    cast = asyncio.run(
        render_asciicast(recording, options, settings.size, title, f"{PROGRAM} replay {run.id}", _print_progress)
    )
    if recording.skipped_events_text:
        sys.stderr.write(f"{PROGRAM}: {clean(recording.skipped_events_text, 400)}\n")
    if settings.output == STDOUT:
        return cast.decode().rstrip("\n"), EXIT_OK
    path = settings.output or run.folder / DEFAULT_FILE_NAME
    with replacing(path) as stream:
        stream.write(cast.decode())
    return f"recording: {path}", EXIT_OK


def _print_progress(done: int, total: int) -> None:
    if sys.stderr.isatty():
        sys.stderr.write(f"\r{PROGRAM}: frame {done} of {total}" + ("\n" if done == total else ""))
    elif done % _FRAMES_PER_LOG_LINE == 0:
        sys.stderr.write(f"{PROGRAM}: frame {done} of {total}\n")
    sys.stderr.flush()


def frame_times(start: float, end: float, marks: Sequence[Bookmark]) -> list[float]:
    """Return frame times: one a second, four near a fault or election, and fewer if over `MAX_FRAMES` in all."""
    scale = 1.0
    while True:
        near_marks = _times_near_marks(start, end, marks, NEAR_MARK_STEP_S * scale)
        found = sorted({*_regular_times(start, end, STEP_S * scale), *near_marks, end})
        if len(found) <= MAX_FRAMES:
            return found
        scale *= max(1.1, len(found) / MAX_FRAMES)


def _regular_times(start: float, end: float, step: float) -> Iterator[float]:
    return (start + number * step for number in range(int((end - start) / step) + 1))


def _times_near_marks(start: float, end: float, marks: Sequence[Bookmark], step: float) -> Iterator[float]:
    for mark in marks:
        first = max(0, int((mark.at - NEAR_MARK_BEFORE_S - start) / step))
        last = int((min(mark.at + NEAR_MARK_AFTER_S, end) - start) / step)
        yield from (start + number * step for number in range(first, last + 1))


async def render_asciicast(
    recording: RecordedEvents,
    options: UiOptions,
    size: tuple[int, int],
    title: str,
    command: str,
    on_progress: Callable[[int, int], object],
) -> bytes:
    """Render the recording as an asciicast of ``size`` (columns, rows), or raise `ResultsError`. ``title`` and
    ``command`` go into its header; ``on_progress`` is called with (frames done, total frames)."""
    passed = 0.0
    app = ReplayApp(recording, options, wall_clock=lambda: passed)
    marks = bookmarks(recording, app.states.at(recording.end).state.names)
    wanted = frame_times(recording.start, recording.end, marks)
    cast = Asciicast(size, recording.start, title, command)
    async with app.run_test(size=size, notifications=False) as pilot:
        await pilot.pause()
        waiting = list(marks)
        for number, at in enumerate(wanted, 1):
            while waiting and waiting[0].at <= at:
                mark = waiting.pop(0)
                cast.add_marker(mark.at - recording.start, clean(mark.label, _MAX_MARKER_LENGTH))
            passed = at - recording.start
            app.on_events_arrived(EventsArrived())
            app.draw(Panes.ALL)
            await _wait_for_graphs(app)
            await pilot.pause()
            if app.crash is not None:
                break
            cast.add_frame(passed, shown_rows(app))
            on_progress(number, len(wanted))
            if cast.byte_count > MAX_BYTES:
                break
    if app.crash is not None:
        raise ResultsError(f"the dashboard could not be drawn: {app.bug_text}") from app.crash
    return cast.finish(passed)


async def _wait_for_graphs(app: ReplayApp) -> None:
    for _ in range(round(GRAPH_TIMEOUT_S / _GRAPH_POLL_INTERVAL_S)):
        if app.renderer.idle:
            return
        await asyncio.sleep(_GRAPH_POLL_INTERVAL_S)
