"""Reads all events of a run back from its file."""

from __future__ import annotations

from pathlib import Path

from confman_tui.session.event_log.event_codec import EventCodec
from confman_tui.storage.migrations.event_logs import UpgradedEventLines


class EventsReader(UpgradedEventLines):
    """Reads and decodes a run's event file. Raises ResultsError if it is unreadable, too large or not an event log."""

    def __init__(self, path: Path) -> None:
        super().__init__(path, EventCodec())
