"""Tells folders on a disk from those in memory, where fsync costs nothing."""

import os
import tempfile
from pathlib import Path
from typing import NamedTuple

import platformdirs
import psutil

from confman_tui.core.machine.processes import PROCESS_ERRORS
from confman_tui.core.paths import APP_NAME

_TYPES_IN_MEMORY = ("tmpfs", "ramfs", "devtmpfs", "mfs")
_DEVICES_IN_MEMORY = ("/dev/zram", "/dev/ram")
_LASTING_TEMPORARY_FOLDER = Path("/var/tmp")


class FileSystem(NamedTuple):
    name: str = ""
    """Its type, such as ``ext4``; empty if unknown."""
    in_memory: bool = False


def file_system_of(path: Path) -> FileSystem:
    """Return the file system that holds ``path``, or would if it existed."""
    real = Path(os.path.realpath(path))
    try:
        mounts = [one for one in psutil.disk_partitions(all=True) if real.is_relative_to(one.mountpoint)]
    except PROCESS_ERRORS:
        mounts = []
    # of two mounts on one folder, the later hides the earlier
    mount = max(reversed(mounts), key=lambda one: len(one.mountpoint), default=None)
    if mount is None:
        return FileSystem()
    return FileSystem(mount.fstype, mount.fstype in _TYPES_IN_MEMORY or mount.device.startswith(_DEVICES_IN_MEMORY))


def folders_for_temporary_data() -> list[Path]:
    """Return the folders that may hold nodes' temporary data, the best first: the temporary folder, ``/var/tmp`` and
    the user's cache folder if they are on a disk, and last the temporary folder if it is in memory."""
    temporary = Path(tempfile.gettempdir())
    usual = temporary, _LASTING_TEMPORARY_FOLDER, platformdirs.user_cache_path(APP_NAME, appauthor=False)
    return list(dict.fromkeys([*(one for one in usual if not file_system_of(one).in_memory), temporary]))
