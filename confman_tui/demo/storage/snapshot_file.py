"""The snapshot file format: a header, then the key-value pairs in slices, all MessagePack with fixed types. Each slice
has its length and a running checksum, which reveals parts that are damaged, missing or from another file."""

import os
import struct
import zlib
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Annotated, Any, BinaryIO

import msgspec

from confman_tui.core.machine import disk
from confman_tui.core.machine.disk import DamagedError
from confman_tui.demo.storage import log_entries
from confman_tui.demo.storage.journal_file import RaftEntry

MAGIC = b"confman-demo-snapshot-2\n"
_MAGIC_PREFIX = b"confman-demo-snapshot-"
_FRAME_HEADER = struct.Struct("<II")
"""The length of the slice that follows, and the checksum up to the slice's end."""

NamespaceRow = tuple[str, str | None, str, str]
"""A namespace's path, description, owner and creation time."""
EntryRow = tuple[str, str, str, str, int, str, str]
"""Namespace and key, then the fields of `StoredEntry`."""


class SnapshotHeader(msgspec.Struct, frozen=True, array_like=True, forbid_unknown_fields=True):
    last: RaftEntry
    previous: RaftEntry
    """`last` is the last log entry that the snapshot includes, and `previous` the entry before it."""
    namespaces: list[NamespaceRow]
    row_count: Annotated[int, msgspec.Meta(ge=0)]
    """The number of key-value pairs after this header."""


_decode_header = msgspec.msgpack.Decoder(SnapshotHeader).decode
_decode_slice = msgspec.msgpack.Decoder(list[EntryRow]).decode


class SnapshotWriter:
    """Writes a snapshot into an open file. Raises OSError."""

    def __init__(self, file: BinaryIO, header: SnapshotHeader) -> None:
        self._file = file
        self._crc = zlib.crc32(MAGIC)
        file.write(MAGIC)
        self._write_frame(header)

    def write_slice(self, rows: Sequence[Any]) -> None:
        self._write_frame(rows)

    def _write_frame(self, data: Any) -> None:
        payload = log_entries.encode_msgpack(data)
        size = len(payload).to_bytes(4, "little")
        self._crc = zlib.crc32(payload, zlib.crc32(size, self._crc))
        self._file.write(_FRAME_HEADER.pack(len(payload), self._crc))
        self._file.write(payload)


class SnapshotReader:
    """Reads a snapshot once, from beginning to end. Raises DamagedError or OSError."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._file = os.fdopen(disk.open_regular_file(path, os.O_RDONLY), "rb")
        try:
            self._unread_bytes = os.fstat(self._file.fileno()).st_size
            self._crc = zlib.crc32(MAGIC)
            self._offset = 0
            begin = self._read_exactly(len(MAGIC))
            if begin != MAGIC:
                other = begin.startswith(_MAGIC_PREFIX)
                raise DamagedError(
                    path, "another version of this program wrote it" if other else "it is not a snapshot", 0
                )
            self.header: SnapshotHeader = self._read_frame(_decode_header)
            for command, index, _ in (self.header.previous, self.header.last):
                self._validate_log_entry(command, index)
        except BaseException:
            self._file.close()
            raise

    def _validate_log_entry(self, command: bytes, index: int) -> None:
        try:
            log_entries.check(command)
        except ValueError as error:
            raise DamagedError(self._path, f"entry {index} can't be used: {error}", len(MAGIC)) from None

    def entries(self) -> Iterator[EntryRow]:
        with self._file:
            missing = self.header.row_count
            while missing:
                rows: list[EntryRow] = self._read_frame(_decode_slice)
                missing -= len(rows)
                if missing < 0 or not rows:
                    raise DamagedError(
                        self._path, f"it holds other entries than the {self.header.row_count} of its head", self._offset
                    )
                yield from rows
            if self._unread_bytes:
                raise DamagedError(self._path, f"{self._unread_bytes} extra bytes follow its end", self._offset)

    def _read_frame(self, decode: Any) -> Any:
        begin = self._offset
        size, crc = _FRAME_HEADER.unpack(self._read_exactly(_FRAME_HEADER.size))
        payload = self._read_exactly(size)
        self._crc = zlib.crc32(payload, zlib.crc32(size.to_bytes(4, "little"), self._crc))
        if self._crc != crc:
            raise DamagedError(self._path, "the data there is corrupt", begin)
        try:
            return decode(payload)
        except (msgspec.DecodeError, RecursionError, UnicodeDecodeError) as error:
            raise DamagedError(self._path, f"the data there is not part of a snapshot ({error})", begin) from None

    def _read_exactly(self, size: int) -> bytes:
        if size > self._unread_bytes:
            raise DamagedError(
                self._path, f"it ends {size - self._unread_bytes} bytes too soon", self._offset + self._unread_bytes
            )
        data = self._file.read(size)
        if len(data) != size:
            raise DamagedError(self._path, "it became shorter while it was read", self._offset + len(data))
        self._unread_bytes -= size
        self._offset += size
        return data
