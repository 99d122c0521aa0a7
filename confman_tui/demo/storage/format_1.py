"""Converts a demo node's files from storage format 1, which used pickle, to the current format."""

import io
import os
import pickle
import struct
import zlib
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import msgspec

from confman_tui.core.machine import disk
from confman_tui.core.machine.disk import DamagedError
from confman_tui.demo.storage import journal_file, log_entries, meta
from confman_tui.demo.storage.journal import JOURNAL_FILE, META_FILE
from confman_tui.demo.storage.journal_file import RaftEntry
from confman_tui.demo.storage.snapshot import row_slices
from confman_tui.demo.storage.snapshot_file import SnapshotHeader, SnapshotReader, SnapshotWriter
from confman_tui.demo.storage.startup import SNAPSHOT_FILE
from confman_tui.demo.storage.store import Store

_V1_JOURNAL_MAGIC = b"confman-demo-journal-1\n"
_V1_SNAPSHOT_MAGIC = b"confman-demo-snapshot-1\n"
_V1_RECORD_HEADER = struct.Struct("<IIQQ")
"""A record's header: the command's length, the checksum of the rest of the record, index and term."""


class _MetaV1(msgspec.Struct):
    term: int
    vote: str | None
    commit: int


def rewrite(node_folder: Path, new_path: Callable[[Path], Path]) -> None:
    """Write a node's files in the current format, each to ``new_path(file)``. Raises DamagedError or OSError."""
    if not (node_folder / JOURNAL_FILE).exists():
        return
    entries = _read_journal(node_folder / JOURNAL_FILE)
    if (node_folder / SNAPSHOT_FILE).exists():
        _write_snapshot(node_folder / SNAPSHOT_FILE, new_path(node_folder / SNAPSHOT_FILE))
    old = _read_meta(node_folder / META_FILE)
    # As version 1 did at its start: what a loss of power took from the log does not count as committed.
    last = entries[-1][1] if entries else 1
    term = max([old.term, *(entry[2] for entry in entries)])
    new = meta.Meta(term, old.vote if term == old.term else None, max(1, min(old.commit, last)))
    meta.save(new_path(node_folder / META_FILE), new, fsync=True)
    records = b"".join(map(journal_file.encode_record, entries))
    header = journal_file.encode_file_header(len(records))
    disk.save_file(new_path(node_folder / JOURNAL_FILE), header + records, fsync=True)


def _write_snapshot(old_path: Path, new_path: Path) -> None:
    with os.fdopen(disk.open_regular_file(old_path, os.O_RDONLY), "rb") as file:
        if file.read(len(_V1_SNAPSHOT_MAGIC)) != _V1_SNAPSHOT_MAGIC:
            raise DamagedError(old_path, "it does not begin as a snapshot of the demo cluster does", 0)
        store = Store()
        try:
            last, previous, namespaces = _PlainUnpickler(file).load()
            store.load(namespaces, _read_rows(file))
            head = SnapshotHeader(
                _convert_entry(*last), _convert_entry(*previous), store.snapshot_rows()[0], len(store)
            )
        except _UNPICKLING_ERRORS as error:
            raise DamagedError(old_path, f"it is not a whole snapshot ({error})", file.tell()) from None
    with os.fdopen(disk.create(new_path), "wb") as written:
        writer = SnapshotWriter(written, head)
        for rows in row_slices(store.snapshot_rows()[1]):
            writer.write_slice(rows)
        written.flush()
        disk.sync_file(written.fileno())
    try:
        for _ in SnapshotReader(new_path).entries():
            pass  # checks the type of each value
    except DamagedError as error:
        raise DamagedError(old_path, f"it holds other values than the store's ({error})") from None


def _read_rows(file: io.BufferedReader) -> Iterator[tuple[Any, ...]]:
    while (rows := _PlainUnpickler(file).load()) is not None:
        yield from rows


def _read_meta(path: Path) -> _MetaV1:
    if not path.exists():
        return _MetaV1(0, None, 1)
    try:
        return msgspec.json.decode(disk.read_regular_file(path), type=_MetaV1)
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        raise DamagedError(path, f"it does not contain a valid term and vote ({error})") from None


def _read_journal(path: Path) -> list[RaftEntry]:
    data = disk.read_regular_file(path)
    if not data.startswith(_V1_JOURNAL_MAGIC):
        if _V1_JOURNAL_MAGIC.startswith(data):
            return []  # killed while the first bytes were written
        raise DamagedError(path, "it does not begin as a journal of the demo cluster does", 0)
    entries: list[RaftEntry] = []
    at = len(_V1_JOURNAL_MAGIC)
    while at + _V1_RECORD_HEADER.size <= len(data):
        size, crc, index, term = _V1_RECORD_HEADER.unpack_from(data, at)
        begin = at + _V1_RECORD_HEADER.size
        if begin + size > len(data) or not any(data[at:]):
            break  # cut short by a kill or a loss of power: it was never acknowledged
        if zlib.crc32(data[at + 8 : begin + size]) != crc:
            raise DamagedError(path, f"entry {index} is corrupt", at)
        try:
            entries.append(_convert_entry(data[begin : begin + size], index, term))
        except _UNPICKLING_ERRORS as error:
            raise DamagedError(path, f"entry {index} can't be used: {error}", at) from None
        at = begin + size
    return entries


def _convert_entry(command: bytes, index: int, term: int) -> RaftEntry:
    if command[:1] == bytes([log_entries.REGULAR]):
        command = command[:1] + log_entries.dumps(_PlainUnpickler(io.BytesIO(command[1:])).load())
    log_entries.check(command)
    return command, index, term


class _PlainUnpickler(pickle.Unpickler):
    """Loads containers, numbers and strings only: any other pickle could run code."""

    def find_class(self, module: str, name: str) -> Any:
        raise pickle.UnpicklingError(f"{module}.{name} is not a plain value")


_UNPICKLING_ERRORS = (
    pickle.UnpicklingError,
    EOFError,
    ValueError,
    TypeError,
    AttributeError,
    LookupError,
    MemoryError,
    OverflowError,
)
