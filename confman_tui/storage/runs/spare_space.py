"""Disk space that is kept free for ``run.json``, so that a run on a disk that has filled can still record that."""

import contextlib
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

_SPARE_BYTES = 64 * 1024


class SpareSpace:
    """Holds a file without a name, which ends with this process at the latest."""

    def __init__(self) -> None:
        self._file: BinaryIO | None = None

    def reserve(self, folder: Path) -> None:
        """Take as much of the space as there is on the folder's disk, unless it is held already."""
        if self._file is None:
            with contextlib.suppress(OSError):
                self._file = tempfile.TemporaryFile(dir=folder, buffering=0)  # noqa: SIM115 (`release` closes it)
                self._file.write(os.urandom(_SPARE_BYTES))  # zeros take no space on a disk that compresses

    def release(self) -> None:
        file = self._file
        self._file = None
        if file is not None:
            file.close()

    @contextlib.contextmanager
    def lent(self, folder: Path) -> Iterator[None]:
        """Free the space for this context, and then take what is left."""
        was_held = self._file is not None
        self.release()
        try:
            yield
        finally:
            if was_held:
                self.reserve(folder)
