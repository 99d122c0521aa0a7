"""Moves full chunks of the operation log to a temporary file until verification reads them."""

from __future__ import annotations

import os
import tempfile
import weakref
from dataclasses import dataclass
from threading import Lock


@dataclass(frozen=True, slots=True)
class Spilled:
    """A reference to a block in a `SpillFile`."""

    file: SpillFile
    offset: int
    length: int

    def __len__(self) -> int:
        return self.length

    def __bytes__(self) -> bytes:
        """Read the block from disk. Raises OSError."""
        return self.file.read(self.offset, self.length)


class SpillFile:
    """An unnamed temporary file of blocks. It disappears with its last user or with the process. Thread-safe."""

    def __init__(self) -> None:
        self._descriptor: int | None = None
        self._end = 0
        self._lock = Lock()

    def put(self, block: bytes) -> Spilled:
        """Append a block. Raises OSError if the block can't be written completely."""
        with self._lock:
            if self._descriptor is None:
                with tempfile.TemporaryFile() as file:
                    self._descriptor = os.dup(file.fileno())
                weakref.finalize(self, os.close, self._descriptor)
            offset, written = self._end, 0
            while written < len(block):
                written += os.pwrite(self._descriptor, block[written:], offset + written)
            self._end = offset + written
        return Spilled(self, offset, written)

    def read(self, offset: int, length: int) -> bytes:
        assert self._descriptor is not None
        data = os.pread(self._descriptor, length, offset)
        if len(data) != length:
            raise OSError(f"{len(data)} of {length} bytes are left of a temporary file")
        return data
