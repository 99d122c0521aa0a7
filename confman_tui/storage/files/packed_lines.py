"""Unpacks the lines of a file of several gzip members (independently compressed parts), and goes on after damage."""

import mmap
import zlib
from collections.abc import Iterator
from pathlib import Path

from confman_tui.core.errors import ResultsError
from confman_tui.core.limits import EVENT_LINE, EVENT_LOG, MAX_EXPANSION, UNPACKED_EVENTS
from confman_tui.core.reading_progress import report_progress
from confman_tui.storage.files.output_folder import os_error_text

GZIP_WBITS = 31
_GZIP_MAGIC = b"\x1f\x8b\x08"
_CHUNK_BYTES = 1 << 16
_BYTES_OF_ANY_EXPANSION = 16 << 20
"""This much may be unpacked from however few bytes, since a short log can be very repetitive."""


class PackedLines:
    """The file as it was when it was opened. Only the members that are unpacked are read from the disk."""

    def __init__(self, path: Path) -> None:
        """Raises ResultsError if the file is unreadable or too large."""
        self._path = path
        self._data = _mapped(path)
        self.damaged_offsets: set[int] = set()
        """Where the members with damage begin, as far as they have been read."""
        self.truncated = False
        """Whether the file's end is missing; known only once that has been read."""
        self.over_read_limit = False
        """Whether reading has stopped at the limit for unpacked events."""

    def is_between_members(self, offset: int) -> bool:
        return offset == len(self._data) or self._data[offset : offset + len(_GZIP_MAGIC)] == _GZIP_MAGIC

    @property
    def size(self) -> int:
        return len(self._data)

    def first_line(self) -> bytes:
        return next(filter(None, _GzipMember(self._data, 0)), b"").partition(b"\n")[0]

    def lines(self, offset: int = 0) -> Iterator[bytes]:
        """Yield the whole lines from the member at this offset on. Raises ResultsError if they expand too much."""
        pending = b""
        for member, piece in self._pieces(offset):
            if piece is None:
                pending = b""
                continue
            *lines, pending = (pending + piece).split(b"\n")
            for line in lines:
                if len(line) <= EVENT_LINE.max_bytes:
                    yield line
                else:
                    self.damaged_offsets.add(member.start)
            pending = pending[: EVENT_LINE.max_bytes + 1]
        if pending and not self.over_read_limit:
            self.damaged_offsets.add(self.size)

    def _pieces(self, offset: int) -> Iterator[tuple[_GzipMember, bytes | None]]:
        """Yield the unpacked data with its member, and None where the rest of a member is damaged."""
        first = offset
        unpacked_bytes = 0
        while 0 <= offset < self.size:
            member = _GzipMember(self._data, offset)
            for piece in member:
                unpacked_bytes += len(piece)
                if unpacked_bytes > max(_BYTES_OF_ANY_EXPANSION, MAX_EXPANSION * (member.end - first)):
                    raise ResultsError(f"{self._path} unpacks to more than {MAX_EXPANSION} times its size, the limit")
                if unpacked_bytes > UNPACKED_EVENTS.max_bytes:
                    self.over_read_limit = True
                    return
                report_progress(f"reading {self._path.name}", (member.end - first) / (self.size - first))
                yield member, piece
            if member.damaged:
                self.damaged_offsets.add(offset)
                yield member, None
                offset = self._next_member_after(offset)
            else:
                offset = member.end
                self.truncated = member.truncated

    def _next_member_after(self, offset: int) -> int:
        """Return -1 if there is none."""
        while True:
            offset = self._data.find(_GZIP_MAGIC, offset + 1)
            if offset < 0 or _GzipMember(self._data, offset).has_valid_start:
                return offset


def _mapped(path: Path) -> mmap.mmap | bytes:
    try:
        if not path.is_file():
            raise ResultsError(f"{path} is missing: the run's events were not saved")
        size = path.stat().st_size
        if size > EVENT_LOG.max_bytes:
            raise ResultsError(f"{path} {EVENT_LOG.refusal}")
        with path.open("rb") as file:
            return mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ, trackfd=False) if size else b""
    except OSError as error:
        raise ResultsError(f"{path} can't be read: {os_error_text(error)}") from error


class _GzipMember:
    """Unpacks the member that begins at the byte offset ``start``."""

    def __init__(self, data: mmap.mmap | bytes, start: int) -> None:
        self._data = data
        self.start = start
        self.end = start
        """How far the member has been unpacked."""
        self.damaged = False
        self.truncated = False

    @property
    def has_valid_start(self) -> bool:
        """Whether the data unpacks to the start of a line; after damage, other bytes may look like a gzip header."""
        try:
            first = zlib.decompressobj(GZIP_WBITS).decompress(self._data[self.start : self.start + 4096], 1)
        except zlib.error:
            return False
        return first in (b"[", b"{")

    def __iter__(self) -> Iterator[bytes]:
        unpacker = zlib.decompressobj(GZIP_WBITS)
        while not unpacker.eof:
            packed = self._data[self.end : self.end + _CHUNK_BYTES]
            if not packed:
                self.truncated = True
                return
            try:
                piece = unpacker.decompress(packed, _CHUNK_BYTES * 16)
            except zlib.error:
                self.damaged = True
                return
            self.end += len(packed) - len(unpacker.unused_data or unpacker.unconsumed_tail)
            yield piece
