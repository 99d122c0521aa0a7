"""Reads all events of a run back from its file."""

from __future__ import annotations

from pathlib import Path

from confman_tui.results.files.event_lines import EventLine as EventLine
from confman_tui.results.files.event_lines import EventLines
from confman_tui.session.event_log.event_codec import EventCodec


class EventsReader(EventLines):
    """Reads a file of events; see `EventLines`."""

    def __init__(self, path: Path) -> None:
        """Read the header; raises as `EventLines` does."""
        super().__init__(path, EventCodec())
