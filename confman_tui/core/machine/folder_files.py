"""Lists and opens the files that belong to a node's folder alone, without ever reaching a file outside it."""

import os
import stat
from collections import Counter
from collections.abc import Collection, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

_OPEN_FLAGS = os.O_NOFOLLOW | os.O_CLOEXEC | os.O_NONBLOCK


class FolderFile(NamedTuple):
    folder: Path
    name: str
    """The path below ``folder``."""
    status: os.stat_result

    @property
    def identity(self) -> tuple[int, int]:
        """The device and the inode."""
        return self.status.st_dev, self.status.st_ino

    @contextmanager
    def opened(self, mode: int = os.O_RDONLY) -> Iterator[int]:
        """Yield the file's descriptor. Raises OSError, also if the name now leads to another file."""
        fd = os.open(self.folder / self.name, mode | _OPEN_FLAGS)
        try:
            found = os.fstat(fd)
            if (found.st_dev, found.st_ino) != self.identity:
                raise FileNotFoundError(f"{self.name} was replaced")
            yield fd
        finally:
            os.close(fd)


def files_in(folder: Path, left_out: Collection[str] = ()) -> list[FolderFile]:
    """Return the regular files in and below ``folder``, sorted by name. Symbolic links are not followed. Omitted are
    other file systems, files with a hard link elsewhere, and the paths in ``left_out``, which are relative."""
    skipped = {os.path.normpath(name) for name in left_out}
    files = [file for file in _regular_files(folder) if file.name not in skipped]
    links = Counter(file.identity for file in files)
    return sorted((file for file in files if links[file.identity] == file.status.st_nlink), key=lambda file: file.name)


def _regular_files(folder: Path) -> Iterator[FolderFile]:
    try:
        top = folder.lstat()
    except OSError:
        return
    pending = [""] if stat.S_ISDIR(top.st_mode) else []
    while pending:
        parent = pending.pop()
        for name, status in _entries(folder / parent):
            path = f"{parent}/{name}" if parent else name
            if status.st_dev != top.st_dev:
                continue
            if stat.S_ISDIR(status.st_mode):
                pending.append(path)
            elif stat.S_ISREG(status.st_mode):
                yield FolderFile(folder, path, status)


def _entries(folder: Path) -> Iterator[tuple[str, os.stat_result]]:
    """Yield each entry's name and status. A running node may remove any of them meanwhile."""
    with suppress(OSError), os.scandir(folder) as entries:
        for entry in entries:
            with suppress(OSError):
                yield entry.name, entry.stat(follow_symlinks=False)
