"""Brings back a file that somebody removed while we were writing it, as ``git clean`` does with the output folder."""

import shutil
from pathlib import Path


class HeldFile:
    """Keeps a file open for reading, so that its content outlives its name."""

    def __init__(self, path: Path) -> None:
        """Call this as soon as the file exists. Raises OSError."""
        self._path = path
        self._content = path.open("rb")

    def put_back(self) -> None:
        """Write the file again if it is gone but its folder is there, and let go of it. Call this once the file is
        complete. Raises OSError."""
        with self._content:
            if self._path.parent.is_dir() and not self._path.exists():
                with self._path.open("xb") as copy:
                    shutil.copyfileobj(self._content, copy)

    def release(self) -> None:
        self._content.close()
