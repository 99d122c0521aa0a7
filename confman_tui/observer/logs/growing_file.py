"""Reads what is appended to a file, also after it was truncated, renamed or deleted."""

import os
import stat
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

_REMEMBERED_BYTES = 256


class FileIdentity(NamedTuple):
    device: int
    inode: int


def regular_file_at(path: Path) -> FileIdentity | None:
    """Return None unless the path leads to a regular file. Opens nothing: that could take a pipe's or a terminal's
    data from its real reader."""
    with suppress(OSError):
        found = path.stat()
        if stat.S_ISREG(found.st_mode):
            return FileIdentity(found.st_dev, found.st_ino)
    return None


class GrowingFile:
    def __init__(self, path: Path, identity: FileIdentity) -> None:
        """Raises OSError, also if the path no longer leads to that file."""
        self.identity = identity
        self._descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_NOCTTY)
        found = os.fstat(self._descriptor)
        if (found.st_dev, found.st_ino) != identity:
            self.close()
            raise FileNotFoundError(path)
        self._offset = 0
        self._last_bytes = b""
        """Those before the offset. If they change, the file was truncated, even if it has grown again since."""

    @property
    def size(self) -> int:
        return os.fstat(self._descriptor).st_size

    @property
    def is_deleted(self) -> bool:
        return os.fstat(self._descriptor).st_nlink == 0

    @property
    def is_within_line(self) -> bool:
        return self._last_bytes[-1:] not in (b"", b"\n")

    def skip_to(self, offset: int) -> None:
        self._offset = offset
        count = min(offset, _REMEMBERED_BYTES)
        self._last_bytes = os.pread(self._descriptor, count, offset - count)

    def rewind_if_truncated(self) -> bool:
        """Go back to the start if the file has lost what was read. Return whether it has."""
        count = len(self._last_bytes)
        if os.pread(self._descriptor, count, self._offset - count) == self._last_bytes:
            return False
        self.skip_to(0)
        return True

    def read(self, end: int, max_bytes: int) -> tuple[bytes, int]:
        """Return the last ``max_bytes`` of the new bytes before the offset ``end``, and how many it has passed over."""
        passed_over = max(0, end - self._offset - max_bytes)
        if passed_over:
            self.skip_to(self._offset + passed_over)
        data = os.pread(self._descriptor, max(0, end - self._offset), self._offset)
        self._offset += len(data)
        self._last_bytes = (self._last_bytes + data[-_REMEMBERED_BYTES:])[-_REMEMBERED_BYTES:]
        # A server that does not append goes on at its old offset after a truncation, and leaves a hole before it.
        return data.lstrip(b"\0"), passed_over

    def close(self) -> None:
        os.close(self._descriptor)
