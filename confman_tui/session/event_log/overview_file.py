"""Writes the overview of a run's event log (`confman_tui.storage.runs.event_overview`), in the format of that log."""

import gzip
from pathlib import Path

import msgspec

from confman_tui.session.event_log.event_codec import EventCodec, without_secrets
from confman_tui.session.event_log.thinning import Thinner
from confman_tui.session.events import Event
from confman_tui.storage.files.event_lines import PART_END_LINE, dropped_events_line

MIN_PART_S = 60.0
MIN_PART_EVENTS = 400
"""A part of the log ends once it has both. A watch saves few events, and short parts would compress badly."""


class OverviewWriter:
    """Follows the events that are written to the log, and says when a part of that should end."""

    def __init__(self, path: Path, header_line: bytes, codec: EventCodec) -> None:
        """The file is created when the first part ends, so a short run has none."""
        self._path = path
        self._unwritten_header = header_line
        self._codec = codec
        self._thinner = Thinner()
        self._part_began_at = 0.0
        self._latest_at = 0.0
        self._events_in_part = 0
        self._has_failed = False

    def add(self, at: float, event: Event) -> None:
        if not self._events_in_part:
            self._part_began_at = at
        self._events_in_part += 1
        self._latest_at = max(self._latest_at, at)
        self._thinner.add(at, event)

    @property
    def is_part_full(self) -> bool:
        return self._events_in_part >= MIN_PART_EVENTS and self._latest_at - self._part_began_at >= MIN_PART_S

    def end_part(self, log_offset: int, dropped_events: int) -> None:
        """Append the part that ends at this offset of the log. After an error, the overview ends there and nobody is
        told: the run only opens more slowly, and a full disk is reported by the log."""
        lines = [self._codec.encode(at, event) for at, event in self._thinner.take_part()]
        if dropped_events:
            lines.append(dropped_events_line(dropped_events))
        lines.append(msgspec.json.encode((self._latest_at, PART_END_LINE, log_offset)))
        self._events_in_part = 0
        if self._has_failed:
            return
        try:
            with self._path.open("wb" if self._unwritten_header else "ab") as file:
                file.write(gzip.compress(self._unwritten_header + without_secrets(lines)))
        except OSError:
            self._has_failed = True
        self._unwritten_header = b""
