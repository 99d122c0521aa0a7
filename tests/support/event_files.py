"""Events as files: written by the real writer, and read back."""

from collections.abc import Iterable
from math import inf
from pathlib import Path

from confman_tui.session.event_log.event_codec import EventCodec
from confman_tui.session.event_log.event_file import EventsWriter
from confman_tui.session.event_log.recorded_events import RecordedEvents
from confman_tui.session.events import Event
from confman_tui.storage.migrations.event_logs import UpgradedEventLines


def record(folder: Path, story: Iterable[tuple[float, Event]], started: float = 0.0) -> Path:
    """The file of these events, in that folder."""
    path = folder / "events.ndjson.gz"
    writer = EventsWriter(path, started)
    for at, event in story:
        writer.write(at, event)
    writer.close()
    assert not writer.error
    assert writer.dropped_events == 0
    return path


def read_log(path: Path) -> UpgradedEventLines:
    """Iterates over (time, event) of the whole log."""
    return UpgradedEventLines(path, EventCodec())


def played(recording: RecordedEvents) -> list[tuple[float, Event]]:
    """All events, as a replay gets them."""
    return list(recording.events_of(recording.lines_after(-inf)))
