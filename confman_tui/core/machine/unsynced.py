"""Finds the blocks of a file that have never reached the disk, and zeroes them, as a loss of power would.

Linux tells any user which these are: its ``FIEMAP`` ioctl marks them as not yet allocated, or as allocated but never
written. An overwrite of a block that is on the disk does not show.
"""

import fcntl
import os
import struct
import sys
import tempfile
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from confman_tui.core.machine import disk
from confman_tui.core.machine.file_systems import file_system_of, folders_for_temporary_data
from confman_tui.core.paths import ensure_folder

_FS_IOC_FIEMAP = 0xC020660B
_REQUEST = struct.Struct("=QQIIII")
"""``struct fiemap``: start, length, flags, extents returned, room for extents, reserved."""
_EXTENT = struct.Struct("=QQQ16xI12x")
"""``struct fiemap_extent``: offset in the file, offset on the disk, length, flags."""
_LAST = 0x1
_DELALLOC = 0x4
_UNWRITTEN = 0x800
_EXTENTS_PER_CALL = 256
_CHUNK_BYTES = 1024**2
_PROBE_BYTES = 256 * 1024
_PROBE_ATTEMPTS = 3
"""Anybody's ``sync`` may write the probe's new blocks before they are looked at."""


def unsynced_ranges(fd: int) -> list[range]:
    """Return the byte ranges of the file that are not on the disk. Raises OSError."""
    size = os.fstat(fd).st_size
    found = []
    offset = 0
    while offset < size:
        reply = bytearray(_REQUEST.pack(offset, size - offset, 0, 0, _EXTENTS_PER_CALL, 0))
        reply += bytes(_EXTENT.size * _EXTENTS_PER_CALL)
        fcntl.ioctl(fd, _FS_IOC_FIEMAP, reply)
        count = _REQUEST.unpack_from(reply)[3]
        flags = _LAST
        for start, _, length, flags in _EXTENT.iter_unpack(reply[_REQUEST.size :][: count * _EXTENT.size]):
            offset = start + length
            if flags & (_DELALLOC | _UNWRITTEN) and start < size:
                found.append(range(start, min(offset, size)))
        if flags & _LAST:
            break
    return found


def zero_ranges(fd: int, ranges: Iterable[range]) -> int:
    """Overwrite the data in these byte ranges with zeros, and return its size. Space that was only reserved is neither
    written nor counted. Raises OSError."""
    lost_bytes = 0
    for unsynced in ranges:
        offset = unsynced.start
        while (offset := disk.next_data(fd, offset)) < unsynced.stop:
            chunk = os.pread(fd, min(_CHUNK_BYTES, unsynced.stop - offset), offset)
            if chunk != bytes(len(chunk)):
                used = len(chunk.rstrip(b"\0"))
                unused = len(chunk) - len(chunk.lstrip(b"\0"))
                os.lseek(fd, offset + unused, os.SEEK_SET)
                disk.write_all(fd, bytes(used - unused))
                lost_bytes += used - unused
            offset += _CHUNK_BYTES
    return lost_bytes


def why_unsynced_data_is_unknown(folder: Path | None = None) -> str:
    """Return why the file system of ``folder`` can't tell which data is unsynced; empty if it can. The default is the
    folder in which the nodes' temporary folders are created."""
    if sys.platform != "linux":
        return "only Linux tells which data has not reached the disk"
    problem = ""
    for parent in folders_for_temporary_data() if folder is None else [folder]:
        try:
            return _probe_folder(ensure_folder(parent))
        except OSError as error:
            problem = f"{parent} can't be written to: {error.strerror}"
    return problem


def _probe_folder(folder: Path) -> str:
    """Raises OSError if no file can be written there."""
    problem = ""
    for _ in range(_PROBE_ATTEMPTS):
        with tempfile.TemporaryFile(dir=folder) as file:
            if not (problem := _probe_file(file.fileno())):
                return ""
    name = file_system_of(folder).name
    return f"the file system of {folder}{f' ({name})' if name else ''} {problem}"


def _probe_file(fd: int) -> str:
    """Check that new blocks show as unsynced, and that synced data never does. A file system that copies on write, or
    keeps small files in their inodes, may show synced data as new; zeroing it would accuse a correct store."""
    synced_bytes = 0
    for size in (16, _PROBE_BYTES, 2 * _PROBE_BYTES):
        os.pwrite(fd, os.urandom(size), 0)
        ranges = []
        with suppress(OSError):
            ranges = unsynced_ranges(fd)
        if any(unsynced.start < synced_bytes for unsynced in ranges):
            return "shows synced data as unsynced once it is overwritten"
        if size >= _PROBE_BYTES and not any(size - 1 in unsynced for unsynced in ranges):
            return "does not tell which data has not reached the disk"
        disk.sync_file(fd)
        synced_bytes = size
    return ""
