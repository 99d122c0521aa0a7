"""Opens, creates and syncs a node's files, and defines the error for damaged ones.

Someone else may have created a node's folder. So symbolic links are not followed and only regular files are accepted,
and nothing outside the folder is read or written.
"""

import errno
import os
import stat
import sys
from pathlib import Path

from confman_tui.core.machine.atomic_file import atomic_write

_SAFE_OPEN_FLAGS = os.O_NOFOLLOW | os.O_CLOEXEC | os.O_NONBLOCK
"""Don't follow links, don't pass the file to child processes, and don't wait for the other end of a pipe."""


class DamagedError(Exception):
    """A node's stored data is damaged, so the node must not start."""

    def __init__(self, path: Path, why: str, at: int | None = None) -> None:
        """The message is "PATH is damaged: WHY". ``at`` is the offset of the first damaged byte, if known."""
        place = "" if at is None else f" at byte {at}"
        super().__init__(f"{path.absolute()} is damaged{place}: {why}")
        self.path = path
        self.at = at


def open_regular_file(path: Path, flags: int) -> int:
    """Return a file's descriptor (a new file gets mode 0600). Raises OSError, or DamagedError if it is not regular."""
    try:
        fd = os.open(path, flags | _SAFE_OPEN_FLAGS, 0o600)
    except OSError:
        if path.is_symlink():
            raise DamagedError(path, "it is a link to another file") from None
        raise
    if not stat.S_ISREG(os.fstat(fd).st_mode):
        os.close(fd)
        raise DamagedError(path, "it is not a regular file")
    return fd


def read_regular_file(path: Path, limit: int | None = None) -> bytes:
    """Return the file's content, at most ``limit`` bytes. Raises like `open_regular_file`."""
    with os.fdopen(open_regular_file(path, os.O_RDONLY), "rb") as file:
        return file.read() if limit is None else file.read(limit)


def next_data(fd: int, offset: int) -> int:
    """Skip holes and reserved space, of which etcd has 128 MB. Return an offset beyond any file if no data follows."""
    try:
        return os.lseek(fd, offset, os.SEEK_DATA)
    except OSError as error:
        if error.errno != errno.ENXIO:
            raise
        return sys.maxsize


def create(path: Path, flags: int = 0) -> int:
    """Create an empty file, replacing any old file, and return its descriptor. Raises OSError."""
    path.unlink(missing_ok=True)
    return os.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW | os.O_CLOEXEC | flags, 0o600)


def write_all(fd: int, data: bytes | bytearray) -> None:
    view = memoryview(data)
    while view:
        view = view[os.write(fd, view) :]


def rename(source: Path, target: Path, *, fsync: bool) -> None:
    source.replace(target)
    if fsync:
        sync_folder(target.parent)


def save_file(path: Path, data: bytes, *, fsync: bool) -> None:
    """Write a node's file atomically. Its temporary name is fixed, so that kills leave at most one. Raises OSError."""
    with atomic_write(path, fsync=fsync, mode=0o600, partial=path.with_suffix(".new")) as file:
        write_all(file.fileno(), data)
    if fsync:
        sync_folder(path.parent)


def sync_file(fd: int) -> None:
    """Flush the file's data to disk (fdatasync). Raises OSError."""
    getattr(os, "fdatasync", os.fsync)(fd)


def sync_folder(path: Path) -> None:
    """Flush a folder's entries to disk, as needed after a rename. Raises OSError."""
    fd = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        os.fsync(fd)
    finally:
        os.close(fd)
