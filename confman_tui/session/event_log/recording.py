"""Records the events of a run in the run's folder."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace

from confman_tui.cluster.node_logs import most_important
from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import EVENT_LOG_NAME
from confman_tui.session.event_log.event_file import EventsWriter
from confman_tui.session.events import (
    ClusterChanged,
    ConfigurationChanged,
    CpuUseSampled,
    Event,
    HealthChanged,
    LogSourcesChanged,
    MetricsScraped,
    NodesSampled,
    PhaseChanged,
    PollingModeChanged,
    RequestsCounted,
    UnsavedLinesRead,
)
from confman_tui.storage.files.event_lines import dropped_events_text
from confman_tui.storage.runs.run_folder import RunFolder

RECORD_AFTER_END_S = 5.0
"""Seconds of recording after a run's end, to include the recovery from a late election."""

MAX_RECORDED_LOG_CHARS = 4096
"""How much of the nodes' logs a replay has for each second; ``nodes.log`` has more."""
MAX_RECORDED_ELECTION_CHARS = 16 * 1024
"""How much it has in addition, for the lines of election events."""
UNCHANGED_READING_SAVE_INTERVAL_S = 30.0


class StateEvents:
    """Stores the latest event of each type that describes a state. A run's event file begins with these events."""

    _TYPES = (
        ConfigurationChanged,
        PhaseChanged,
        ClusterChanged,
        HealthChanged,
        PollingModeChanged,
        CpuUseSampled,
        LogSourcesChanged,
    )
    """Listed in the order in which a front end receives the events."""

    def __init__(self) -> None:
        self._latest: dict[type, Event] = {}

    def update(self, event: Event) -> None:
        if isinstance(event, self._TYPES):
            self._latest[type(event)] = event

    def __iter__(self) -> Iterator[Event]:
        return (self._latest[kind] for kind in self._TYPES if kind in self._latest)


class WatchEventFilter:
    """Thins out the events of the ``watch`` command, so that a week's recording stays small. Every change is saved, but
    periodic readings without a change are saved only every 30 s."""

    def __init__(self) -> None:
        self._fast_polling = True
        self._last_saved_at: dict[str, float] = {}

    def should_save(self, at: float, event: Event) -> bool:
        match event:
            case PollingModeChanged(alert):
                self._fast_polling = alert
                return True
            case CpuUseSampled():
                return False
            case ClusterChanged(news=False):
                return self._save_interval_elapsed("view", at)
            case HealthChanged(news=False):
                return self._save_interval_elapsed("health", at)
            case MetricsScraped(scrape) if not self._fast_polling:
                return self._save_interval_elapsed(scrape.node, at)
            case NodesSampled(lines=lines, snapshots=()) if not any(line.marked or line.relevance for line in lines):
                return self._save_interval_elapsed("nodes", at)
            case _:
                return True

    def _save_interval_elapsed(self, reading_key: str, at: float) -> bool:
        due = at - self._last_saved_at.get(reading_key, 0.0) >= UNCHANGED_READING_SAVE_INTERVAL_S
        if due:
            self._last_saved_at[reading_key] = at
        return due


class Recording:
    """Writes a run's events to its folder. Used on the session's loop."""

    def __init__(
        self,
        folder: RunFolder,
        at: float,
        state_events: Iterable[Event],
        on_error: Callable[[str], None],
        *,
        sparse: bool = False,
    ) -> None:
        """Open the file and write ``state_events`` with the timestamp ``at`` (epoch seconds). With ``sparse``, events
        pass through `WatchEventFilter`. ``on_error`` may be called from any thread."""
        self.folder = folder
        self._event_filter = WatchEventFilter() if sparse else None
        self._record_until: float | None = None
        self._writer: EventsWriter | None = None
        try:
            self._writer = EventsWriter(folder.path / EVENT_LOG_NAME, at, on_error=on_error)
        except ResultsError as error:
            on_error(str(error))
        for event in state_events:
            self.write(at, event)

    def write(self, at: float, event: Event) -> None:
        if isinstance(event, UnsavedLinesRead | RequestsCounted):
            return
        if isinstance(event, NodesSampled) and event.lines:
            election_chars = sum(line.size_chars for line in event.lines if line.relevance)
            max_chars = MAX_RECORDED_LOG_CHARS + min(election_chars, MAX_RECORDED_ELECTION_CHARS)
            kept = most_important(event.lines, max_chars)
            event = replace(event, lines=kept, skipped_lines=event.skipped_lines + len(event.lines) - len(kept))
        if self._writer is not None and (self._event_filter is None or self._event_filter.should_save(at, event)):
            self._writer.write(at, event)

    def schedule_end(self, at: float) -> None:
        """Schedule the recording's end for `RECORD_AFTER_END_S` after ``at``. Only the first call counts."""
        if self._record_until is None:
            self._record_until = at + RECORD_AFTER_END_S

    def is_past_scheduled_end(self, at: float) -> bool:
        return self._record_until is not None and at >= self._record_until

    def close(self) -> str:
        """Close the file. Return a warning if events were dropped without a reported write error, or else ""."""
        events, self._writer = self._writer, None
        if events is None:
            return ""
        events.close()
        lost = 0 if events.error else events.dropped_events
        return f"{self.folder.id}: {dropped_events_text(lost)}" if lost else ""
