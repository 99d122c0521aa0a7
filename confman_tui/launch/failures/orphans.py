"""Gets the exit status of a server behind a wrapper shell.

SIGTERM ends ``sh node.sh`` at once, while the server that it has started is still shutting down. The server would then
pass to init, which discards its exit status. On Linux, this program can adopt it instead.
"""

import ctypes
import os
import sys
import threading
from contextlib import suppress

_PR_SET_CHILD_SUBREAPER = 36
_lock = threading.Lock()
_awaited_groups: set[int] = set()


def adopt_orphans(group: int) -> None:
    """Become the parent of orphaned descendants, until `reap_orphans` is called for this process group."""
    with _lock:
        _awaited_groups.add(group)
        _update_subreaper()


def reap_orphans(group: int) -> list[int]:
    """Return the exit codes of the group's adopted processes that have ended, a signal as a negative number. The
    process that this program has started itself must have been waited for."""
    codes = []
    with suppress(ChildProcessError):
        while (ended := os.waitpid(-group, os.WNOHANG))[0]:
            codes.append(os.waitstatus_to_exitcode(ended[1]))
    with _lock:
        if group in _awaited_groups:
            _awaited_groups.remove(group)
            _update_subreaper()
    return codes


def _update_subreaper() -> None:
    if sys.platform == "linux":
        with suppress(AttributeError, OSError):  # not every C library has it
            ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, int(bool(_awaited_groups)), 0, 0, 0)
