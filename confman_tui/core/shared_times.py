"""Timestamps of the load's latest writes, which one process sets and another reads, without locks."""

import mmap
import os
import sys
import tempfile
import weakref
from contextlib import suppress
from struct import Struct

_IN_MEMORY = "/dev/shm"
_TIMESTAMP_FORMAT = Struct("d")
"""Eight aligned bytes, which the processors supported by Python load and store atomically."""


class SharedWriteTimes:
    """When the load last started a write and last had one acknowledged, in memory shared between processes. The times
    are in seconds, and 0 until set. They are stored in a memory-mapped anonymous file, which disappears with its last
    process. The file stays open as long as this object exists, so that a thread can still set times after other threads
    have ended."""

    def __init__(self, descriptor: int | None = None) -> None:
        """Attach to the `descriptor` inherited from another process, or create a new file if None."""
        self.descriptor = _create_anonymous_file() if descriptor is None else descriptor
        weakref.finalize(self, os.close, self.descriptor)
        self._map = mmap.mmap(self.descriptor, mmap.PAGESIZE)
        self._write = _TIMESTAMP_FORMAT.pack_into
        self._read = _TIMESTAMP_FORMAT.unpack_from

    def set_started(self, at: float) -> None:
        self._write(self._map, 0, at)

    def set_acknowledged(self, at: float, started: float) -> None:
        """Record that a write which began at ``started`` was acknowledged at ``at``."""
        self._write(self._map, _TIMESTAMP_FORMAT.size, at)
        self._write(self._map, 2 * _TIMESTAMP_FORMAT.size, started)

    @property
    def last_started_at(self) -> float:
        return self._read_timestamp(0)

    @property
    def last_acknowledged_at(self) -> float:
        return self._read_timestamp(1)

    @property
    def acknowledged_start(self) -> float:
        """When the latest acknowledged write was started."""
        return self._read_timestamp(2)

    def _read_timestamp(self, index: int) -> float:
        number: float = self._read(self._map, index * _TIMESTAMP_FORMAT.size)[0]
        return number


def _create_anonymous_file() -> int:
    descriptor = None
    if sys.platform == "linux":
        with suppress(AttributeError, OSError):  # Pythons built for older systems and some sandboxes lack it
            descriptor = os.memfd_create("confman-tui-stamp")
    if descriptor is None:
        with tempfile.TemporaryFile(dir=_IN_MEMORY if os.access(_IN_MEMORY, os.W_OK) else None) as file:
            descriptor = os.dup(file.fileno())
    os.write(descriptor, bytes(mmap.PAGESIZE))  # on a full disk, a store into a mapped hole would raise SIGBUS
    return descriptor
