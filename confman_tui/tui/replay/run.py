"""``confman-tui replay ID``: replays a saved run in the TUI."""

import sys
from dataclasses import replace

from confman_tui.core import signals
from confman_tui.core.errors import EXIT_CRASH, EXIT_INTERRUPTED, EXIT_OK, UsageError
from confman_tui.core.importing import collector_paused
from confman_tui.core.paths import EVENT_LOG_NAME
from confman_tui.printing.reading_bar import reading_bar
from confman_tui.results.run_kind import RunKind
from confman_tui.session.event_log.recorded_events import RecordedEvents
from confman_tui.settings import ResolvedSettings, Settings
from confman_tui.storage.runs.run_store import RunStore, StoredRun
from confman_tui.tui.replay.app import ReplayApp
from confman_tui.tui.start_options import UiOptions, common_options
from confman_tui.tui.text import clean


def requested_run(settings: Settings) -> StoredRun:
    """Return the run that the command line names. Raises `UsageError` unless it names exactly one saved run."""
    if len(settings.words) != 1:
        few = "names no run" if not settings.words else f"takes one run, not {len(settings.words)}"
        raise UsageError(
            f"{settings.command} {few}: give it an ID, latest or a directory; `confman-tui runs` lists them"
        )
    return RunStore(settings.output_dir).find(settings.words[0])


def recording_of(run: StoredRun) -> RecordedEvents:
    kind = run.manifest.kind
    if kind.starts_own_clusters:
        raise UsageError(
            f"{run.id} is {kind.noun}: name one of its {kind.step_noun}s, which `confman-tui runs show` lists"
        )
    return RecordedEvents(run.path(EVENT_LOG_NAME))


def replay_options(settings: Settings, run: StoredRun) -> UiOptions:
    return replace(common_options(settings), read_only=run.manifest.kind is RunKind.WATCH)


def run_replay(resolved: ResolvedSettings) -> int:
    """Replay the run until the user quits; return the exit code. May raise `UsageError` or `ResultsError`."""
    run = requested_run(resolved.settings)
    with reading_bar(), collector_paused():
        app = ReplayApp(recording_of(run), replay_options(resolved.settings, run))

    def leave(name: str) -> None:
        app.request_quit(EXIT_INTERRUPTED)

    with signals.handle_exit_signals(leave, leave):
        app.run()
    if app.crash is not None:
        app.print_bug()
        return EXIT_CRASH
    if app.recording.skipped_events_text:
        sys.stderr.write(f"confman-tui: {clean(app.recording.skipped_events_text, 400)}\n")
    return EXIT_OK if app.signal_exit_code is None else app.signal_exit_code
