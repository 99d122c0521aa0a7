"""A copy of a running node's folder that only its owner can read, and that can be brought up to date."""

import os
from collections.abc import Callable, Collection
from contextlib import suppress
from pathlib import Path

from confman_tui.core.machine import disk
from confman_tui.core.machine.folder_files import FolderFile, files_in

_CHUNK_BYTES = 1024**2
_BLOCK_BYTES = 4096


class CopyStoppedError(Exception):
    """The caller has asked to stop."""


class FolderCopy:
    """Copies what `files_in` finds. Holes and reserved space take no room. Methods raise OSError."""

    def __init__(self, source: Path, target: Path, left_out: Collection[str]) -> None:
        self._source = source
        self._target = target
        self._left_out = left_out
        self._copied: set[str] = set()

    def needed_bytes(self) -> int:
        total = 0
        for file in files_in(self._source, self._left_out):
            with suppress(FileNotFoundError), file.opened() as fd:
                total += max(_BLOCK_BYTES, _data_bytes(fd))
        return total

    def update(self, should_stop: Callable[[], bool]) -> bool:
        """Make the copy equal to the source, and return whether it differed. If it did not, no file has changed since
        it was read before, so the copy is the folder as it was at one moment. Contents are compared, since a write to
        mapped memory changes no time stamp. Raises CopyStoppedError."""
        files = files_in(self._source, self._left_out)
        names = {file.name for file in files}
        has_changed = names != self._copied
        for name in self._copied - names:
            (self._target / name).unlink(missing_ok=True)
        self._copied = names
        for file in files:
            try:
                has_changed |= self._update_file(file, should_stop)
            except FileNotFoundError:  # the node has removed or replaced it
                has_changed = True
        return has_changed

    def sync(self) -> None:
        """Write the copy to the disk now. The kernel would do that in half a minute, during another run."""
        for file in files_in(self._target):
            with file.opened() as fd:
                disk.sync_file(fd)

    def _update_file(self, file: FolderFile, should_stop: Callable[[], bool]) -> bool:
        for parent in reversed(Path(file.name).parents):
            (self._target / parent).mkdir(mode=0o700, exist_ok=True)
        with file.opened() as source:
            target = os.open(self._target / file.name, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)
            try:
                return _update_content(source, target, should_stop)
            finally:
                os.close(target)


def _update_content(source: int, target: int, should_stop: Callable[[], bool]) -> bool:
    size = os.fstat(source).st_size
    has_changed = size != os.fstat(target).st_size
    os.ftruncate(target, size)
    offset = 0
    while not should_stop():
        offset = min(disk.next_data(source, offset), disk.next_data(target, offset))
        if offset >= size:
            return has_changed
        length = min(_CHUNK_BYTES, size - offset)
        chunk = os.pread(source, length, offset)
        if chunk != (old := os.pread(target, length, offset)):
            has_changed = True
            os.lseek(target, offset, os.SEEK_SET)
            disk.write_all(target, chunk if old != bytes(length) else chunk.rstrip(b"\0"))
        offset += length
    raise CopyStoppedError


def _data_bytes(fd: int) -> int:
    size = os.fstat(fd).st_size
    total = 0
    end = 0
    while (start := disk.next_data(fd, end)) < size:
        try:
            end = os.lseek(fd, start, os.SEEK_HOLE)
        except OSError:  # the file has shrunk
            break
        total += end - start
    return total
