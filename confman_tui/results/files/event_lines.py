"""Reads a run's events back from the file that `confman_tui.session.event_log.event_file` wrote, as far as it is
undamaged.

Whoever reads them says which kinds of events they want; `confman_tui.session.event_log.event_codec` knows all.
"""

from __future__ import annotations

import math
import zlib
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from confman_tui.results.files.output_folder import ResultsError, os_error_text

FORMAT = 1
"""The version of the format. It stays when events or fields are added, and rises when older programs would misread the
lines."""
GZIP = 31
MOST_FILE_BYTES = 1 << 29
"""A larger file is not read."""
MOST_PLAIN_BYTES = 1 << 31
"""Most bytes that are unpacked; the rest is not read."""
MOST_LINE_BYTES = 1 << 23
"""Longer lines are skipped."""
LATEST = 4_102_444_800.0
"""Events from 2100 or later are skipped: arithmetic with such times would fail."""
_MAGIC = b"\x1f\x8b\x08"
_PIECE = 1 << 16


class EventLine(NamedTuple):
    """A line whose event is not decoded yet."""

    at: float
    name: str
    """The name of the event's class."""
    fields: msgspec.Raw


class Header(msgspec.Struct):
    """The first line of the file."""

    confman_tui_events: int
    started: float = 0.0
    program: str = ""


class EventLineError(ValueError):
    """A line is not an event of this version."""


class UnknownEventError(EventLineError):
    """The line is valid, but the event is not among the known ones."""


class LineDecoder:
    """Decodes lines. Its decoders are created once and reused."""

    def __init__(self, kinds: Iterable[type]) -> None:
        """``kinds``: the classes of the known events."""
        self._split = msgspec.json.Decoder(tuple[float, str, msgspec.Raw]).decode
        self._decoders: dict[str, Callable[..., Any]] = {
            kind.__name__: msgspec.json.Decoder(kind, dec_hook=_rich).decode for kind in kinds
        }

    def split(self, line: bytes) -> tuple[float, str, msgspec.Raw]:
        """Split a line into the time, the event's name and its fields, for `decode`.

        Raises:
            EventLineError: the line is not valid.
        """
        try:
            return self._split(line)
        except msgspec.MsgspecError as error:
            raise EventLineError(str(error)) from error

    def decode(self, name: str, fields: msgspec.Raw | bytes) -> Any:
        """Decode the event.

        Raises:
            UnknownEventError: there is no event of that name.
            EventLineError: the event has another form.
        """
        decoder = self._decoders.get(name)
        if decoder is None:
            raise UnknownEventError(f"no event {name[:40]!r}")
        try:
            return decoder(fields)
        except (msgspec.MsgspecError, RecursionError) as error:
            raise EventLineError(str(error)) from error


def _rich(kind: type, value: Any) -> Any:
    if kind is Path and isinstance(value, str):
        return Path(value)
    raise TypeError(f"no {kind.__name__} is made of a {type(value).__name__}")


class EventLines:
    """Reads a file of events. Damaged and unknown lines are skipped and counted."""

    def __init__(self, path: Path, codec: LineDecoder) -> None:
        """Read the header. ``codec``: decodes the events.

        Raises:
            ResultsError: the file is missing, unreadable, too large, or not a file of events.
        """
        self.path = path
        self.codec = codec
        self.damaged = 0
        """Damaged lines or parts found so far."""
        self.unknown = 0
        """Events of unknown kinds found so far."""
        self.cut = False
        """Whether the file holds more than this class reads."""
        self.truncated = False
        """Whether its end is missing; known once it was read."""
        self._packed = self._read_whole()
        first = next(self._plain_lines(), b"")
        try:
            header = msgspec.json.decode(first, type=Header)
        except msgspec.MsgspecError:
            raise ResultsError(f"{path} is not an event log, or its beginning is damaged") from None
        self.version = header.confman_tui_events
        self.started = header.started
        """The run's start, in seconds since the epoch."""
        self.program = header.program
        """The version of confman-tui that wrote it."""
        self.damaged = 0

    def _read_whole(self) -> bytes:
        try:
            if not self.path.is_file():
                raise ResultsError(f"{self.path} is missing: the run's events were not saved")
            if self.path.stat().st_size > MOST_FILE_BYTES:
                raise ResultsError(f"{self.path} is larger than {MOST_FILE_BYTES >> 20} MB, and is not read")
            return self.path.read_bytes()
        except OSError as error:
            raise ResultsError(f"{self.path} can't be read: {os_error_text(error)}") from error

    @property
    def newer(self) -> bool:
        """Whether a later version of this program wrote it in a newer format."""
        return self.version > FORMAT

    @property
    def remark(self) -> str:
        """A remark on what was skipped; empty if nothing was."""
        parts = []
        if self.newer:
            parts.append(f"it is of a newer version ({self.version}; this program reads {FORMAT})")
        if self.damaged:
            parts.append(
                "a damaged part was left out" if self.damaged == 1 else f"{self.damaged} damaged parts were left out"
            )
        if self.unknown:
            what = "an event" if self.unknown == 1 else f"{self.unknown} events"
            parts.append(f"{what} of a kind that this version does not know")
        if self.truncated:
            parts.append("it is truncated, so later events are missing")
        if self.cut:
            parts.append("it exceeds the read limit, so later events are missing")
        return f"{self.path.name}: {'; '.join(parts)}" if parts else ""

    def __iter__(self) -> Iterator[tuple[float, Any]]:
        """Each event with the time it was emitted, in order."""
        for line in self.lines():
            try:
                yield line.at, self.codec.decode(line.name, line.fields)
            except EventLineError as error:
                self.count(error)

    def lines(self) -> Iterator[EventLine]:
        """The lines, to be decoded later with `codec`; errors are to be passed to `count`."""
        self.damaged = self.unknown = 0
        self.cut = False
        plain, latest = self._plain_lines(), 0.0
        next(plain, None)
        for text in plain:
            if not text:
                continue
            try:
                at, name, fields = self.codec.split(text)
            except EventLineError as error:
                self.count(error)
                continue
            if not (math.isfinite(at) and 0.0 <= at < LATEST):
                self.damaged += 1
                continue
            latest = max(latest, at)
            yield EventLine(latest, name, fields)

    def count(self, error: ValueError) -> None:
        """Count a line that can't be decoded."""
        if isinstance(error, UnknownEventError):
            self.unknown += 1
        else:
            self.damaged += 1

    def _plain_lines(self) -> Iterator[bytes]:
        """The lines of all members; damaged and overlong ones are skipped and counted."""
        held = b""
        for piece in self._pieces():
            if piece is None:
                held = b""
                self.damaged += 1
                continue
            first, *more = piece.split(b"\n")
            held += first
            for following in more:
                if len(held) <= MOST_LINE_BYTES:
                    yield held
                else:
                    self.damaged += 1
                held = following
            if len(held) > MOST_LINE_BYTES:
                held = held[: MOST_LINE_BYTES + 1]
        if held and not self.cut:
            self.damaged += 1

    def _pieces(self) -> Iterator[bytes | None]:
        """The unpacked members, piece by piece; None for a part that can't be read."""
        data, left, place = self._packed, MOST_PLAIN_BYTES, 0
        while 0 <= place < len(data):
            member = _Member(data, place)
            for piece in member:
                left -= len(piece)
                if left < 0:
                    self.cut = True
                    return
                yield piece
            if member.damaged:
                yield None
                place = data.find(_MAGIC, place + 1)
                while 0 <= place < len(data) and not _Member(data, place).begins_well:
                    place = data.find(_MAGIC, place + 1)
            else:
                place, self.truncated = member.end, member.truncated


class _Member:
    """One member of a gzip file."""

    def __init__(self, data: bytes, start: int) -> None:
        self._data, self._start = data, start
        self.end = len(data)
        """The position after it, once it is read."""
        self.damaged = self.truncated = False

    @property
    def begins_well(self) -> bool:
        """Whether its beginning can be unpacked and looks like a line. After damage, other bytes may look like a
        member."""
        try:
            first = zlib.decompressobj(GZIP).decompress(self._data[self._start : self._start + 4096], 1)
        except zlib.error:
            return False
        return first in (b"[", b"{")

    def __iter__(self) -> Iterator[bytes]:
        unpack, place = zlib.decompressobj(GZIP), self._start
        tail = b""
        try:
            while not unpack.eof:
                if not tail:
                    tail = self._data[place : place + _PIECE]
                    place += len(tail)
                    if not tail:
                        self.truncated = True
                        return
                yield unpack.decompress(tail, _PIECE * 16)
                tail = unpack.unconsumed_tail
        except zlib.error:
            self.damaged = True
            return
        self.end = place - len(unpack.unused_data)
