"""The child's side of a child process: makes the child exit when its parent does, and reserves stdout for messages."""

import contextlib
import ctypes
import os
import resource
import signal
import sys

EXIT_ORPHANED = 1
STDIN = 0
STDOUT = 1
STDERR = 2

_PR_SET_PDEATHSIG = 1
"""The prctl(2) option that sets the signal a process gets when its parent dies; Linux only."""
_OPEN_FILE_LIMITS = (65_536, 10_240)
"""macOS may refuse more than the second, whatever its hard limit says."""


def end_with_program() -> list[str]:
    """Have the kernel kill this child when its parent ends, and return the arguments that the parent passed. Call this
    first, before slow imports. Exits at once if the parent is already gone. Also unblocks inherited signals, so that
    the parent can stop the child. Outside Linux, the child only notices the end of its standard input."""
    if sys.platform == "linux":
        with contextlib.suppress(AttributeError, OSError):  # not every C library has it
            ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0)
    signal.pthread_sigmask(signal.SIG_SETMASK, ())
    if os.getppid() != int(sys.argv[1]):
        os._exit(EXIT_ORPHANED)
    return sys.argv[2:]


def allow_many_open_files() -> None:
    """Raise the soft limit of open files, which is 256 in a terminal on macOS, for a server with many clients."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    for wanted in _OPEN_FILE_LIMITS:
        limit = wanted if hard == resource.RLIM_INFINITY else min(wanted, hard)
        with contextlib.suppress(OSError, ValueError):
            if soft != resource.RLIM_INFINITY and soft < limit:
                resource.setrlimit(resource.RLIMIT_NOFILE, (limit, hard))
            return


def reserve_stdout_for_messages() -> int:
    """Return a descriptor for the original stdout, and redirect whatever libraries print to stderr."""
    sink = os.dup(STDOUT)
    os.dup2(STDERR, STDOUT)
    return sink
