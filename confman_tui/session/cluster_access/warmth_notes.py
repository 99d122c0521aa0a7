"""Notes in the user's state folder what a node's commits don't tell of its warmth, for later commands.

Each process has a file, to which lines are only appended, so that two programs at once need no lock:

    uncounted 105     so many commits came from seeding, or from a warm-up that was not finished
    warm              it has had the warm-up, or a minute of load

Any other line is ignored. Without a folder that can be written, nothing is noted.
"""

import contextlib
import os
import re
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from confman_tui.core.paths import ensure_folder

MAX_FILES = 64
MAX_FILE_BYTES = 16 * 1024
"""Enough for a thousand seedings. Nothing is added to a file of this size."""
_WARM = b"warm"
_UNCOUNTED = re.compile(rb"uncounted ([0-9]{1,12})")


class WarmthNote(NamedTuple):
    is_warm: bool = False
    uncounted_commits: int = 0


class WarmthNotes:
    """The notes in one folder. A process is given by a name that no other process has."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def read(self, process: str) -> WarmthNote:
        try:
            with (self._folder / process).open("rb") as file:
                lines = file.read(2 * MAX_FILE_BYTES).splitlines()
        except OSError:
            return WarmthNote()
        counts = filter(None, map(_UNCOUNTED.fullmatch, lines))
        return WarmthNote(_WARM in lines, sum(int(count[1]) for count in counts))

    def add_warm(self, processes: Iterable[str]) -> None:
        self._append(processes, _WARM)

    def add_uncounted(self, processes: Iterable[str], commits: int) -> None:
        self._append(processes, b"uncounted %d" % commits)

    def _append(self, processes: Iterable[str], line: bytes) -> None:
        with contextlib.suppress(OSError):
            for process in processes:
                with (ensure_folder(self._folder) / process).open("ab", buffering=0) as file:
                    if os.fstat(file.fileno()).st_size < MAX_FILE_BYTES:
                        file.write(b"\n" + line)  # the break comes first, in case the last line was cut short
                self._remove_oldest()

    def _remove_oldest(self) -> None:
        with contextlib.suppress(OSError):  # another program may be doing the same
            newest_first = sorted(self._folder.iterdir(), key=lambda path: path.stat().st_mtime_ns, reverse=True)
            for path in newest_first[MAX_FILES:]:
                path.unlink()
