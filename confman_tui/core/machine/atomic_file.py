"""Replaces a file so that a failed write or a kill leaves either its old or its new content."""

import errno
import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import BinaryIO

from confman_tui.core.forced_exit import partial_file

PARTIAL_SUFFIX = ".part"


@contextmanager
def atomic_write(
    path: Path, *, fsync: bool = True, mode: int = 0o666, partial: Path | None = None
) -> Iterator[BinaryIO]:
    """Open a file that takes the place of ``path`` if the block succeeds, and is removed otherwise. Raises OSError.

    It gets the permissions of the file that it replaces, or else ``mode`` less the umask. A link is replaced, not
    followed. Until then its name is ``partial``, by default a hidden one with this process's pid.
    """
    partial = partial or path.with_name(f".{path.name}.{os.getpid()}{PARTIAL_SUFFIX}")
    with partial_file(partial, mode) as file:
        _copy_permissions(path, file.fileno())
        yield file
        file.flush()
        if fsync:
            os.fsync(file.fileno())
        file.close()
        try:
            partial.replace(path)
        except OSError as error:
            if error.errno != errno.EBUSY:
                raise
            shutil.copyfile(partial, path)  # a file that is mounted into a container can't be replaced


def _copy_permissions(source: Path, target_fd: int) -> None:
    """Copy mode and ownership, as far as this user is allowed to."""
    with suppress(OSError):
        found = source.stat()
        os.fchmod(target_fd, found.st_mode & 0o777)
        os.fchown(target_fd, found.st_uid if os.geteuid() == 0 else -1, found.st_gid)
