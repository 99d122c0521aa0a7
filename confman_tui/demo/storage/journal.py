"""A node's Raft log on disk, with its term, vote and commit index.

This replaces PySyncObj's own journal (0.3.17), which can lose acknowledged entries in two ways. After a snapshot it
empties the file and writes the remaining entries again, so a SIGKILL in between loses them. And if it finds a snapshot
newer than the journal's beginning at its start (after a kill between the two), it discards the whole journal. Here
entries are only appended, cut off at the end, or copied to a new file that replaces the old one in a single rename.

Everything is written to the kernel before any message about it is sent, which survives a SIGKILL of all nodes at once.
With ``fsync`` it is also on the disk by then (`sync`), term and vote included, which survives a loss of power.
"""

import logging
import os
from collections.abc import Callable
from pathlib import Path
from time import perf_counter
from typing import overload

from pysyncobj.journal import Journal

from confman_tui.core.machine import disk
from confman_tui.demo.storage import journal_file, meta
from confman_tui.demo.storage.journal_file import FILE_HEADER_BYTES, EndMark, RaftEntry, encode_record

log = logging.getLogger(__name__)

JOURNAL_FILE, META_FILE = "journal", "meta.json"
_COPY_CHUNK_BYTES = 1024 * 1024


class NodeJournal(Journal):  # type: ignore[misc]  # the library has no types
    """PySyncObj's journal interface on an append-only file.

    Raises DamagedError (see `journal_file`), or OSError on a failed write, after which the node must exit.
    """

    def __init__(self, folder: Path, *, fsync: bool = False) -> None:
        self._path = folder / JOURNAL_FILE
        self._meta_path = folder / META_FILE
        self._fsync = fsync
        self.on_largest_command: Callable[[int], None] = lambda _bytes: None
        """Called with the size of a command that is the largest so far, before the command can be sent."""
        self.on_synced: Callable[[float], None] = lambda _seconds: None
        """Called with the seconds that an fsync took."""
        self.on_compacted: Callable[[int], None] = lambda _bytes: None
        """Called with the bytes that a log compaction removed from the file."""
        self._meta = meta.load(self._meta_path)
        self._meta_saved = True
        if not self._path.exists() and not self._path.is_symlink():
            disk.save_file(self._path, journal_file.encode_file_header(), fsync=fsync)
        self._fd = disk.open_regular_file(self._path, os.O_RDWR | os.O_APPEND)
        contents = journal_file.read(disk.read_regular_file(self._path), self._path)
        self._entries = contents.entries
        self._record_end_offsets = contents.end_offsets
        self.largest_command_bytes = max((len(command) for command, _, _ in self._entries), default=0)
        if contents.torn_tail:
            log.warning("%s: cut off %s", self._path.absolute(), contents.torn_tail)
            os.ftruncate(self._fd, self.file_size_bytes)
        self._end_mark = EndMark(self._path, self._fd)
        self.needs_fsync = fsync
        self.sync()
        self._end_mark.set(self.file_size_bytes)

    # -- entries

    def add(self, command: bytes, idx: int, term: int) -> None:
        entry = (command, idx, term)
        data = encode_record(entry)
        disk.write_all(self._fd, data)
        end = self.file_size_bytes + len(data)
        self._record_end_offsets.append(end)
        if self._fsync:
            self.needs_fsync = True
        else:
            self._end_mark.set(end)
        if len(command) > self.largest_command_bytes:
            self._set_largest_command_bytes(len(command))
        self._entries.append(entry)

    def sync(self) -> None:
        """Flush all entries to disk if ``fsync`` is on. Call this before sending a message about an entry."""
        if self.needs_fsync:
            began = perf_counter()
            disk.sync_file(self._fd)
            self.on_synced(perf_counter() - began)
            self.needs_fsync = False
            self._end_mark.set(self.file_size_bytes)

    @property
    def file_size_bytes(self) -> int:
        return self._record_end_offsets[-1] if self._record_end_offsets else FILE_HEADER_BYTES

    def _set_largest_command_bytes(self, size: int) -> None:
        self.largest_command_bytes = size
        self.on_largest_command(size)

    def clear(self) -> None:
        self._truncate(FILE_HEADER_BYTES, 1)
        self._entries.clear()
        self._record_end_offsets.clear()

    def deleteEntriesFrom(self, entryFrom: int) -> None:
        if entryFrom >= len(self._entries):
            return
        first = self._entries[0][1]
        self._truncate(
            self._record_end_offsets[entryFrom - 1] if entryFrom else FILE_HEADER_BYTES, max(1, first + entryFrom - 1)
        )
        del self._entries[entryFrom:]
        del self._record_end_offsets[entryFrom:]

    def _truncate(self, end: int, last_index: int) -> None:
        """Truncate the file to ``end`` bytes. To keep it valid, first lower the stored commit index and end offset."""
        if self._meta.commit > last_index:
            self._meta.commit = last_index
            self._save_meta()
        self.sync()
        self._end_mark.set(end)
        if self._fsync:
            disk.sync_file(self._fd)
        os.ftruncate(self._fd, end)
        self.needs_fsync = self._fsync

    def deleteEntriesTo(self, entryTo: int) -> None:
        """Drop the entries before list position ``entryTo``: a snapshot contains their effects."""
        if entryTo <= 0:
            return
        remaining = self._entries[entryTo:]
        fresh = self._path.with_suffix(".new")
        fd = disk.create(fresh, os.O_APPEND)
        disk.write_all(fd, journal_file.encode_file_header())
        ends, part, size = [], bytearray(), FILE_HEADER_BYTES
        for entry in remaining:
            part += encode_record(entry)
            ends.append(size + len(part))
            if len(part) >= _COPY_CHUNK_BYTES:
                disk.write_all(fd, part)
                size, part = size + len(part), bytearray()
        disk.write_all(fd, part)
        mark = EndMark(fresh, fd)
        if self._fsync:
            disk.sync_file(fd)
        mark.set(ends[-1] if ends else FILE_HEADER_BYTES)
        disk.rename(fresh, self._path, fsync=self._fsync)
        self._close_file()
        before = self.file_size_bytes
        self._fd, self._end_mark, self.needs_fsync = fd, mark, False
        self._entries, self._record_end_offsets = remaining, ends
        self._set_largest_command_bytes(max((len(command) for command, _, _ in remaining), default=0))
        self.on_compacted(before - self.file_size_bytes)

    @overload
    def __getitem__(self, item: int) -> RaftEntry: ...
    @overload
    def __getitem__(self, item: slice) -> list[RaftEntry]: ...
    def __getitem__(self, item: int | slice) -> RaftEntry | list[RaftEntry]:
        return self._entries[item]

    def __len__(self) -> int:
        return len(self._entries)

    def _destroy(self) -> None:
        """Save the commit index, sync and close the file. Despite PySyncObj's name for this, nothing is deleted."""
        self.onOneSecondTimer()
        self.sync()
        self._close_file()

    def _close_file(self) -> None:
        self._end_mark.close()
        os.close(self._fd)
        self._fd = -1

    # -- term, vote, commit index

    def setCurrentTerm(self, term: int, votedForNodeId: str | None) -> None:
        """Store the vote before returning: it must not be forgotten once it was sent (Raft, section 5.2)."""
        self._meta.term = term
        self._meta.vote = votedForNodeId
        self._save_meta()

    def getCurrentTerm(self) -> int:
        return self._meta.term

    def getVotedForNodeId(self) -> str | None:
        return self._meta.vote

    def setRaftCommitIndex(self, raftCommitIndex: int) -> None:
        if self._meta.commit != raftCommitIndex:
            self._meta.commit = raftCommitIndex
            self._meta_saved = False

    @property
    def stored_commit_index(self) -> int:
        return self._meta.commit

    def getRaftCommitIndex(self) -> int:
        """Return the stored commit index, capped at the log's end: missing entries must not count as committed."""
        last = self._entries[-1][1] if self._entries else 1
        return max(1, min(self._meta.commit, last))

    def onOneSecondTimer(self) -> None:
        """Save the commit index if it changed. It may lag on disk, because the leader sends it again."""
        if not self._meta_saved:
            self._save_meta()

    def _save_meta(self) -> None:
        # The commit index must not cover an entry that a power loss would remove.
        self.sync()
        meta.save(self._meta_path, self._meta, fsync=self._fsync)
        self._meta_saved = True
