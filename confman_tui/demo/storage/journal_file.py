"""The format of the journal's file, and the recovery of a file with an incomplete end.

The header holds magic bytes and the end mark: the offset after the last complete record that another node or a
client may know of. The mark is moved once a record is complete, by a store into mapped memory, which survives SIGKILL
like a write but costs no system call. So the state of the file is never ambiguous:

- Anything wrong or missing before the mark is damage, and the node must not start: others rely on these entries.
- An incomplete record after the mark (cut short, zeros or garbage) is the remainder of one that was never acknowledged
  when a kill or a loss of power came, and is cut off. It only counts as damage if complete records follow it, since
  after a loss of power the mark itself may be old.

A record is a header (tag, length, index, term, checksum of the command), the header's own checksum, and the command.
Because the header has its own checksum, a damaged length can't look like a record that was cut short.
"""

import binascii
import mmap
import os
import struct
import zlib
from pathlib import Path
from typing import NamedTuple

from confman_tui.core.machine import disk
from confman_tui.core.machine.disk import DamagedError
from confman_tui.demo.storage import log_entries

RaftEntry = tuple[bytes, int, int]
"""Command, index and term, in the form that PySyncObj uses."""

MAGIC = b"confman-demo-journal-2\n\0"
_MAGIC_PREFIX = b"confman-demo-journal-"
FILE_HEADER_BYTES = len(MAGIC) + 8
"""The size of the file's header: the magic bytes and the end mark."""

_RECORD_TAG = b"\xc5REC"
"""Marks the beginning of a record, so that records can be found in a damaged file."""
_RECORD_HEADER = struct.Struct("<4sIQQI")
_RECORD_HEADER_CHECKSUM = struct.Struct("<I")
_RECORD_HEADER_BYTES = _RECORD_HEADER.size + _RECORD_HEADER_CHECKSUM.size


def encode_mark(end: int) -> int:
    """Pack an offset (48 bits) and its checksum (16 bits) into one word, which a kill can't leave half written."""
    return end << 16 | binascii.crc_hqx(end.to_bytes(6, "little"), 0xFFFF)


class EndMark:
    """Writes the header field that says where an open journal's complete records end. Raises OSError."""

    def __init__(self, path: Path, fd: int) -> None:
        self._words: memoryview | None = None
        self._fd = -1
        try:
            self._words = memoryview(mmap.mmap(fd, FILE_HEADER_BYTES)).cast("Q")
        except OSError:
            # Some network file systems don't support mapping. Not through `fd`, which only appends.
            self._fd = disk.open_regular_file(path, os.O_WRONLY)

    def set(self, end: int) -> None:
        if self._words is not None:
            self._words[len(MAGIC) // 8] = encode_mark(end)
        else:
            os.pwrite(self._fd, struct.pack("=Q", encode_mark(end)), len(MAGIC))

    def close(self) -> None:
        if self._words is not None:
            self._words.release()
        else:
            os.close(self._fd)


def encode_file_header(record_bytes: int = 0) -> bytes:
    """Return the header of a journal that has ``record_bytes`` bytes of complete records."""
    return MAGIC + struct.pack("=Q", encode_mark(FILE_HEADER_BYTES + record_bytes))


def encode_record(entry: RaftEntry) -> bytes:
    command, index, term = entry
    head = _RECORD_HEADER.pack(_RECORD_TAG, len(command), index, term, zlib.crc32(command))
    return head + _RECORD_HEADER_CHECKSUM.pack(zlib.crc32(head)) + command


class JournalContents(NamedTuple):
    entries: list[RaftEntry]
    end_offsets: list[int]
    """The byte offset at which each entry's record ends."""
    torn_tail: str
    """A description of the incomplete end that must be cut off; empty if there is none."""


class _BadRecordError(Exception):
    """There is no complete, valid record at an offset of the journal; the message says why."""

    def __init__(self, why: str, *, truncated: bool) -> None:
        super().__init__(why)
        self.truncated = truncated
        """Whether the record is valid up to the end of the file, but incomplete."""


def read(data: bytes, path: Path) -> JournalContents:
    """Parse a journal's file. Raises DamagedError."""
    mark = _read_end_mark(data, path)
    entries: list[RaftEntry] = []
    ends: list[int] = []
    at = FILE_HEADER_BYTES
    while at < len(data):
        try:
            entry, end = _read_record_and_end(data, at)
        except _BadRecordError as bad:
            _check_is_torn_tail(data, path, at, mark, entries, bad)
            return JournalContents(entries, ends, _torn_tail_text(data, at, bad))
        if entries and entry[1] != entries[-1][1] + 1:
            raise DamagedError(path, f"entry {entry[1]} follows entry {entries[-1][1]}", at)
        try:
            log_entries.check(entry[0])
        except ValueError as error:
            raise DamagedError(path, f"entry {entry[1]} can't be used: {error}", at) from None
        entries.append(entry)
        ends.append(end)
        at = end
    if at < mark:
        raise DamagedError(path, f"it ends there, {mark - at} bytes too soon, {_journal_position_text(entries)}", at)
    return JournalContents(entries, ends, "")


def _read_end_mark(data: bytes, path: Path) -> int:
    if not data.startswith(MAGIC):
        if data.startswith(_MAGIC_PREFIX):
            raise DamagedError(path, "another version of this program wrote it, and this one does not read it", 0)
        raise DamagedError(path, "it does not begin as a journal of the demo cluster does", 0)
    if len(data) < FILE_HEADER_BYTES:
        raise DamagedError(path, "it ends within its head", len(data))
    (word,) = struct.unpack_from("=Q", data, len(MAGIC))
    mark: int = word >> 16
    if encode_mark(mark) != word:
        raise DamagedError(path, "the mark of its end is corrupt", len(MAGIC))
    return mark


def _read_record_and_end(data: bytes, at: int) -> tuple[RaftEntry, int]:
    if len(data) - at < _RECORD_HEADER_BYTES:
        raise _BadRecordError("a record's head is cut short", truncated=True)
    if not _is_valid_record_header(data, at):
        raise _BadRecordError("a record's head is corrupt", truncated=False)
    _, size, index, term, crc = _RECORD_HEADER.unpack_from(data, at)
    begin = at + _RECORD_HEADER_BYTES
    end = begin + size
    if end > len(data):
        raise _BadRecordError(f"entry {index} is cut short", truncated=True)
    command = data[begin:end]
    if zlib.crc32(command) != crc:
        raise _BadRecordError(f"entry {index} is corrupt", truncated=False)
    return (command, index, term), end


def _is_valid_record_header(data: bytes, at: int) -> bool:
    if len(data) - at < _RECORD_HEADER_BYTES:
        return False
    (check,) = _RECORD_HEADER_CHECKSUM.unpack_from(data, at + _RECORD_HEADER.size)
    return data.startswith(_RECORD_TAG, at) and zlib.crc32(data[at : at + _RECORD_HEADER.size]) == check


def _check_is_torn_tail(
    data: bytes, path: Path, offset: int, mark: int, entries: list[RaftEntry], error: _BadRecordError
) -> None:
    """Raise DamagedError unless the bytes from ``offset`` on are an incomplete record that was never acknowledged."""
    if offset < mark:
        raise DamagedError(path, f"{error}, {_journal_position_text(entries)}", offset)
    if error.truncated:
        return
    later = data.find(_RECORD_TAG, offset + 1)
    while later >= 0:
        if _is_valid_record_header(data, later):
            raise DamagedError(
                path, f"{error}, {_journal_position_text(entries)}, and further records follow at byte {later}", offset
            )
        later = data.find(_RECORD_TAG, later + 1)


def _journal_position_text(entries: list[RaftEntry]) -> str:
    return f"after entry {entries[-1][1]}" if entries else "before its first entry"


def _torn_tail_text(data: bytes, offset: int, error: _BadRecordError) -> str:
    rest = data[offset:]
    what = "all zero" if not rest.strip(b"\0") else str(error)
    return f"the last {len(rest)} bytes, from byte {offset} on: {what}"
