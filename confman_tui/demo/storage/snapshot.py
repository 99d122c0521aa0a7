"""A node's snapshot: the state as of one log entry, so that the log before it can be dropped.

Replaces PySyncObj's `Serializer`, which compresses everything in a forked process: with 10,000 entries of 1 KB that
keeps a core busy for a third of a second on each node, which would distort a benchmark. Here the event loop writes one
slice at a time between requests, so that no pause is longer than a few milliseconds.

A snapshot is used only after all of it was read and checked (`snapshot_file`), both at the start and before one from
the leader replaces the node's own. PySyncObj would continue with an empty store if one can't be loaded.
"""

import asyncio
import logging
import os
from collections.abc import Hashable, Iterator
from pathlib import Path
from typing import Any, BinaryIO, NamedTuple

from pysyncobj.config import SERIALIZER_STATE

from confman_tui.core.machine import disk
from confman_tui.core.machine.disk import DamagedError
from confman_tui.demo.storage.journal_file import RaftEntry
from confman_tui.demo.storage.snapshot_file import SnapshotHeader, SnapshotReader, SnapshotWriter
from confman_tui.demo.storage.store import Store, StoredEntry

log = logging.getLogger(__name__)

SLICE_ROWS = 200
SLICE_CHARACTERS = 512 * 1024
"""A snapshot is written in slices of at most this many rows and characters of values, so that each takes only a few ms.
A slice's last row may exceed the character limit."""
SLICE_PAUSE_S = 0.004
TRANSFER_CHUNK_BYTES = 1024 * 1024
RETRY_INTERVAL_S = 10.0
"""Seconds until the next attempt after a failed snapshot; the journal just grows in the meantime."""

SnapshotChunk = tuple[bytes, int, bool]
"""A chunk of a snapshot in transfer: (bytes, file offset, is end of file). The final chunk has no bytes."""


class _SnapshotInProgress(NamedTuple):
    file: BinaryIO
    writer: SnapshotWriter
    slices: Iterator[list[tuple[Any, ...]]]
    entry_count: int


class LastEntries(NamedTuple):
    """The last two log entries that a snapshot includes."""

    previous: RaftEntry
    last: RaftEntry


class Snapshots:
    """Writes, loads, sends and receives snapshots, with the interface of PySyncObj's `Serializer`."""

    def __init__(self, store: Store, file: Path, *, fsync: bool = False) -> None:
        self._store = store
        self._file = file
        self._fsync = fsync
        self._new_file = file.with_suffix(".new")
        self._incoming_file = file.with_suffix(".incoming")
        self._writing: _SnapshotInProgress | None = None
        self._state: int = SERIALIZER_STATE.NOT_SERIALIZING
        self._entry_id: int | None = None
        self._retry_at = 0.0
        self._outgoing: dict[Hashable, BinaryIO] = {}
        self._incoming: BinaryIO | None = None
        self._loaded: LastEntries | None = None
        """Set if the store has already loaded the snapshot, so that the next `deserialize` need not read it."""
        self.rejection_reason = ""
        """Why the leader's last snapshot was unusable, or empty. While set, this node lacks that snapshot's data."""

    # -- writing

    def checkSerializing(self) -> tuple[int, int | None]:
        """Return (`SERIALIZER_STATE`, the ``id`` given to `serialize`); success or failure is reported only once."""
        state = self._state
        if state in (SERIALIZER_STATE.SUCCESS, SERIALIZER_STATE.FAILED):
            self._state = SERIALIZER_STATE.NOT_SERIALIZING
            for file in self._outgoing.values():
                file.close()
            self._outgoing.clear()
        return state, self._entry_id

    def serialize(self, data: tuple[Any, RaftEntry, RaftEntry, Any], id: int) -> None:
        """Start writing a snapshot. ``data`` is PySyncObj's (state, last log entry, previous log entry, members)."""
        loop = asyncio.get_running_loop()
        if loop.time() < self._retry_at:
            return
        log.info("snapshot begun")
        self._entry_id = id
        _, last, previous, _ = data
        namespaces, entries = self._store.snapshot_rows()
        try:
            file = os.fdopen(disk.create(self._new_file), "wb")
            writer = SnapshotWriter(file, SnapshotHeader(last, previous, namespaces, len(entries)))
        except OSError as error:
            self._on_write_error(error)
            return
        self._writing = _SnapshotInProgress(file, writer, row_slices(entries), len(entries))
        self._state = SERIALIZER_STATE.SERIALIZING
        loop.call_later(SLICE_PAUSE_S, self._write_slice, self._writing)

    def _write_slice(self, writing: _SnapshotInProgress) -> None:
        if writing is not self._writing:
            return
        loop = asyncio.get_running_loop()
        try:
            rows = next(writing.slices, None)
            if rows is not None:
                writing.writer.write_slice(rows)
                loop.call_later(SLICE_PAUSE_S, self._write_slice, writing)
                return
            writing.file.flush()
        except OSError as error:
            self._on_write_error(error)
            return
        if self._fsync:
            # In another thread: syncing a large file takes so long that the others would elect another leader.
            synced = loop.run_in_executor(None, disk.sync_file, writing.file.fileno())
            synced.add_done_callback(lambda done: self._finish_writing(writing, done.exception()))
        else:
            self._finish_writing(writing, None)

    def _finish_writing(self, writing: _SnapshotInProgress, error: BaseException | None) -> None:
        if writing is not self._writing:
            return
        try:
            if error is not None:
                raise error
            size_bytes = writing.file.tell()
            writing.file.close()
            disk.rename(self._new_file, self._file, fsync=self._fsync)
        except OSError as failure:
            self._on_write_error(failure)
        else:
            self._writing = None
            self._state = SERIALIZER_STATE.SUCCESS
            log.info("snapshot written: %d bytes, %d entries", size_bytes, writing.entry_count)

    def _on_write_error(self, error: OSError) -> None:
        log.error("no snapshot could be written: %s", error)
        self._retry_at = asyncio.get_running_loop().time() + RETRY_INTERVAL_S
        self._abort_writing()
        self._state = SERIALIZER_STATE.FAILED

    def _abort_writing(self) -> None:
        writing, self._writing = self._writing, None
        if writing is not None:
            writing.file.close()

    # -- reading

    def load(self) -> LastEntries | None:
        """Load any snapshot file before PySyncObj starts. Raises DamagedError or OSError with the store unchanged."""
        if not self._file.exists() and not self._file.is_symlink():
            return None
        self._loaded = self._load(self._file)
        return self._loaded

    def _load(self, file: Path) -> LastEntries:
        reader = SnapshotReader(file)
        head = reader.header
        self._store.load(head.namespaces, reader.entries())
        return LastEntries(head.previous, head.last)

    def deserialize(self) -> tuple[None, RaftEntry, RaftEntry, tuple[()]]:
        """Load the snapshot file if it was not just loaded, and return PySyncObj's tuple: no state (the store holds
        it), the last two log entries, and no member list (membership is fixed)."""
        loaded, self._loaded = self._loaded, None
        if loaded is None:
            loaded = self._load(self._file)
        return None, loaded.last, loaded.previous, ()

    # -- sending and receiving

    def getTransmissionData(self, transmissionID: Hashable) -> SnapshotChunk | None:
        """Return the snapshot's next chunk for a follower. PySyncObj itself reads only the end-of-file flag."""
        file = self._outgoing.get(transmissionID)
        if file is None:
            if not self._file.exists():
                return None
            file = self._outgoing[transmissionID] = os.fdopen(disk.open_regular_file(self._file, os.O_RDONLY), "rb")
        offset = file.tell()
        data = file.read(TRANSFER_CHUNK_BYTES)
        if not data:
            self.cancelTransmisstion(transmissionID)
        return data, offset, not data

    def cancelTransmisstion(self, id: Hashable) -> None:
        """Make the next transfer to this node start from the beginning. The misspelling is PySyncObj's."""
        file = self._outgoing.pop(id, None)
        if file is not None:
            file.close()

    def setTransmissionData(self, data: SnapshotChunk | None) -> bool:
        """Store a snapshot chunk from the leader. Return True once the snapshot is complete and in use."""
        if data is None:
            return False
        part, offset, ended = data
        if offset == 0:
            self._close_incoming_file()
            self._incoming = os.fdopen(disk.create(self._incoming_file), "wb")
        if self._incoming is None or self._incoming.tell() != offset:
            # A part was lost with a link. Without a response, the leader will start again.
            self._close_incoming_file()
            return False
        self._incoming.write(part)
        if not ended:
            return False
        if self._fsync:
            self._incoming.flush()
            disk.sync_file(self._incoming.fileno())
        self._close_incoming_file()
        try:
            loaded = self._load(self._incoming_file)
        except DamagedError as error:
            # Without a response the leader sends it again.
            if not self.rejection_reason:
                log.error("not ready, because the snapshot that the leader sent can't be taken: %s", error)
            self.rejection_reason = str(error)
            return False
        # A snapshot that is being written here is older, and must not replace this one.
        self._abort_writing()
        self._state = SERIALIZER_STATE.NOT_SERIALIZING
        disk.rename(self._incoming_file, self._file, fsync=self._fsync)
        self._loaded, self.rejection_reason = loaded, ""
        log.info("snapshot restored from the leader")
        return True

    def _close_incoming_file(self) -> None:
        if self._incoming is not None:
            self._incoming.close()
            self._incoming = None


def row_slices(entries: list[tuple[tuple[str, str], StoredEntry]]) -> Iterator[list[tuple[Any, ...]]]:
    """Yield the ((namespace, key), entry) pairs as batches of flat snapshot rows."""
    rows: list[tuple[Any, ...]] = []
    characters = 0
    for place, entry in entries:
        rows.append((*place, *entry))
        characters += len(entry.value)
        if len(rows) == SLICE_ROWS or characters >= SLICE_CHARACTERS:
            yield rows
            rows, characters = [], 0
    if rows:
        yield rows
