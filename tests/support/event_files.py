"""Made-up events as files: written by the real writer."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

from confman_tui.session.event_log.event_file import EventsWriter
from confman_tui.session.events import Event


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
