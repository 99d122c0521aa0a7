"""Reads a saved run's event log (`confman_tui.session.event_log`), skipping damaged parts."""

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.core.limits import UNPACKED_EVENTS
from confman_tui.storage.files.packed_lines import PackedLines

FORMAT_VERSION = 1
"""Increased only when the lines change their meaning, not when events or fields are added."""
MAX_EVENT_TIME = 4_102_444_800.0
"""Events from 2100 or later are skipped: arithmetic with such times would fail."""
DROPPED_EVENTS_LINE = "EventsDropped"
"""The name of a line whose fields are only the number of events that the writer has had to drop so far."""
PART_END_LINE = "PartEnded"
"""The name of an overview's line whose fields are only the offset at which a part of the log ends."""
_SAVED_NAMES = {
    "DrillResult": "DrillEnded",
    "CpuUseSampled": "GeneratorWatched",
    "PollingModeChanged": "WatchModeChanged",
}
"""The events whose class has another name than in the files."""


def saved_name(event_class: type) -> str:
    """Return the name by which an event's line says what it is."""
    return _SAVED_NAMES.get(event_class.__name__, event_class.__name__)


class RawEventLine(NamedTuple):
    """A line's time in epoch seconds, the name of its event class, and the event's undecoded JSON fields."""

    at: float
    name: str
    fields: msgspec.Raw

    @property
    def identity(self) -> tuple[float, str, bytes]:
        return self.at, self.name, bytes(self.fields)

    @classmethod
    def of_fields(cls, at: float, name: str, fields: object) -> RawEventLine:
        return cls(at, name, msgspec.Raw(msgspec.json.encode(fields)))


class EventLogHeader(msgspec.Struct):
    """The log's first line: format version (``confman_tui_events``), start in epoch seconds, and program version."""

    confman_tui_events: int
    started: float = 0.0
    program: str = ""


class EventLineError(ValueError):
    """A line of the event log can't be decoded."""


class UnknownEventError(EventLineError):
    """The line is valid, but its event class is unknown."""


class LineDecoder:
    """Decodes event log lines into instances of the given event classes."""

    def __init__(self, event_classes: Iterable[type], **classes_by_event: type) -> None:
        """A class decodes the event of its own name, or that of its keyword."""
        self._decode_envelope = msgspec.json.Decoder(tuple[float, str, msgspec.Raw]).decode
        self._decoders: dict[str, Callable[..., Any]] = {}
        self.learn(classes_by_event | {saved_name(kind): kind for kind in event_classes})

    def learn(self, classes_by_event: Mapping[str, type]) -> None:
        for name, kind in classes_by_event.items():
            self._decoders[name] = msgspec.json.Decoder(kind, dec_hook=decode_path_field).decode

    def knows(self, name: str) -> bool:
        return name in self._decoders

    def split(self, line: bytes) -> tuple[float, str, msgspec.Raw]:
        """Split a line into its time, event name and raw fields. Raises EventLineError."""
        try:
            return self._decode_envelope(line)
        except (msgspec.MsgspecError, RecursionError) as error:
            raise EventLineError(str(error)) from error

    def decode(self, name: str, fields: msgspec.Raw | bytes) -> Any:
        """Decode an event. Raises UnknownEventError for an unknown name, EventLineError for invalid fields."""
        if not self.knows(name):
            raise UnknownEventError(f"no event {name[:40]!r}")
        try:
            return self._decoders[name](fields)
        except (msgspec.MsgspecError, RecursionError) as error:
            raise EventLineError(str(error)) from error


def decode_path_field(kind: type, value: Any) -> Any:
    if kind is Path and isinstance(value, str):
        return Path(value)
    raise TypeError(f"no {kind.__name__} is made of a {type(value).__name__}")


def dropped_events_line(count: int) -> bytes:
    return msgspec.json.encode((0.0, DROPPED_EVENTS_LINE, count))


def dropped_events_text(count: int) -> str:
    return f"{'an event' if count == 1 else f'{count:,} events'} could not be saved, so a replay is incomplete"


class EventLines:
    """Iterates over (epoch seconds, event) of an event log. Damaged lines or compressed blocks, and lines of an unknown
    event class, are skipped. `damaged` and `unknown` count each of them once, however often it is read."""

    def __init__(self, path: Path, codec: LineDecoder) -> None:
        """Read the header. Raises ResultsError if the file is unreadable, too large or not an event log."""
        self.path = path
        self.codec = codec
        self.packed = PackedLines(path)
        self.dropped = 0
        """The number of events that were never written; known only after reading."""
        self._damaged_lines: set[int] = set()
        self._unknown_lines: set[int] = set()
        try:
            self.header = msgspec.json.decode(self.packed.first_line(), type=EventLogHeader)
        except msgspec.MsgspecError, RecursionError:
            raise ResultsError(f"{path} is not an event log, or its beginning is damaged") from None

    @property
    def damaged(self) -> int:
        return len(self._damaged_lines) + len(self.packed.damaged_offsets)

    @property
    def unknown(self) -> int:
        return len(self._unknown_lines)

    @property
    def is_incomplete(self) -> bool:
        """Whether a part that should have been read was cut off, damaged or beyond the limit."""
        return self.packed.truncated or self.packed.over_read_limit or self.damaged > 0

    @property
    def skipped_parts_warning(self) -> str:
        """A warning that says which parts of the file were skipped so far; empty if none were."""
        parts = []
        if (version := self.header.confman_tui_events) > FORMAT_VERSION:
            parts.append(f"it is of a newer version ({version}; this program reads {FORMAT_VERSION})")
        if self.damaged:
            parts.append(
                "a damaged part was left out" if self.damaged == 1 else f"{self.damaged} damaged parts were left out"
            )
        if self.unknown:
            what = "an event" if self.unknown == 1 else f"{self.unknown} events"
            parts.append(f"{what} of a kind that this version does not know")
        if self.dropped:
            parts.append(dropped_events_text(self.dropped))
        if self.packed.truncated:
            parts.append("it is truncated, so later events are missing")
        if self.packed.over_read_limit:
            parts.append(f"it {UNPACKED_EVENTS.refusal}, so later events are missing")
        return f"{self.path.name}: {'; '.join(parts)}" if parts else ""

    def __iter__(self) -> Iterator[tuple[float, Any]]:
        return self.decoded(self.lines())

    def decoded(self, lines: Iterable[RawEventLine]) -> Iterator[tuple[float, Any]]:
        for line in lines:
            try:
                yield line.at, self.codec.decode(line.name, line.fields)
            except UnknownEventError:
                self._unknown_lines.add(hash((line.at, line.name)))
            except EventLineError:
                self.count_damage(line.identity)

    def lines(self, offset: int = 0) -> Iterator[RawEventLine]:
        """Yield the undecoded lines from the gzip member at this offset on. Raises ResultsError beyond a limit."""
        texts = self.packed.lines(offset)
        if offset == 0:
            next(texts, None)  # the header
        latest = 0.0
        for text in filter(None, texts):
            try:
                at, name, fields = self.codec.split(text)
                if name == DROPPED_EVENTS_LINE:
                    self.dropped = max(self.dropped, msgspec.json.decode(fields, type=int))
                    continue
            except EventLineError, msgspec.MsgspecError:
                self.count_damage(text)
                continue
            if not 0.0 <= at < MAX_EVENT_TIME:
                self.count_damage(text)
                continue
            latest = max(latest, at)
            yield RawEventLine(latest, name, fields)

    def count_damage(self, identity: Hashable) -> None:
        """Count a line that is left out; ``identity`` tells it from others."""
        self._damaged_lines.add(hash(identity))
