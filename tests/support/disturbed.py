"""Repeats a run only if this machine stalled during it, as measured by a process that knows nothing of the program.

The program's own complaint is never enough: a bug that strikes half the time would produce the same one. Every retry
is a warning in pytest's summary.
"""

import subprocess
import sys
import warnings
from collections.abc import Callable
from pathlib import Path

TRIES = 3
STALL_S = 0.15
"""Half of the shortest election timeout that the repeated runs use."""
DISTURBED = (
    " inconclusive: too few writes",
    " inconclusive: the leader was lost before the fault",
    "no node leads, so there is no leader to kill",
)
"""What a stall does to a drill."""

_WITNESS = """
import os, select, sys, tempfile, time
longest = 0.0
with tempfile.TemporaryFile(dir=sys.argv[1], buffering=0) as file:
    began = time.monotonic()
    print(flush=True)
    while True:
        ended = select.select([0], [], [], 0.05)[0]
        os.pwrite(file.fileno(), b"x", 0)
        os.fsync(file.fileno())
        before, began = began, time.monotonic()
        longest = max(longest, began - before - 0.05)
        if ended:
            break
print(longest)
"""


class StallRetry(UserWarning):
    """A run was repeated."""


class Witness:
    """A process that wakes up and syncs a file twenty times a second, as a Raft node does, and notes how late it is."""

    def __init__(self, folder: Path) -> None:
        command = [sys.executable, "-I", "-S", "-c", _WITNESS, str(folder)]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert self.process.stdout is not None
        self.process.stdout.readline()

    def end(self) -> float:
        """Its longest delay in seconds."""
        return float(self.process.communicate()[0])


def undisturbed[T](
    run: Callable[[Path], T], home: Path, spoiled: Callable[[T], object], witness: Callable[[Path], Witness] = Witness
) -> tuple[T, Path]:
    """Call ``run`` with a folder of its own, and again if its result is ``spoiled`` and the machine stalled.

    Returns the last result and its folder, spoiled or not: the test's assertions decide.
    """
    for number in range(1, TRIES + 1):
        folder = home / f"try-{number}"
        folder.mkdir()
        watching = witness(home)
        try:
            result = run(folder)
        finally:
            stall_s = watching.end()
        if stall_s < STALL_S or number == TRIES or not spoiled(result):
            break
        warnings.warn(StallRetry(f"try {number} was repeated: the machine stalled for {stall_s:.2f} s"), stacklevel=2)
    return result, folder


def drill_was_disturbed(log: str) -> bool:
    """Whether a drill's log shows what a stall would do to it."""
    return any(words in log for words in DISTURBED)
