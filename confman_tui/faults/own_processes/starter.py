"""Starts a node as its `StartRecord` says, and exits. The node is then no descendant of this program, has a session of
its own and no terminal, and so outlives the program however that ends."""

import errno
import os
import resource
import signal
import stat
import subprocess
import sys
from contextlib import suppress

from confman_tui.core.child_process.inside import STDIN, STDOUT
from confman_tui.core.child_process.pipes import receive_all, send
from confman_tui.faults.own_processes.start_record import StartOutcome, StartRecord, Stream


def _open(stream: Stream, flags: int) -> int:
    """Open a stream's file, unless a link, a pipe or a device has taken its place."""
    descriptor = os.open(stream.path, flags | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_NOCTTY, stream.mode)
    if not stat.S_ISREG(os.fstat(descriptor).st_mode) and stream.path != os.fsencode(os.devnull):
        raise OSError(errno.EINVAL, "Not a regular file", stream.path)
    os.set_blocking(descriptor, True)
    return descriptor


def _take_on_attributes(record: StartRecord) -> None:
    """Set what the node inherits from this process, as far as this user may."""
    if record.umask is not None:
        os.umask(record.umask)
    signal.pthread_sigmask(signal.SIG_SETMASK, ())
    for number in signal.valid_signals() - {signal.SIGKILL, signal.SIGSTOP}:
        signal.signal(number, signal.SIG_IGN if number in record.ignored_signals else signal.SIG_DFL)
    for kind, limits in record.limits.items():
        with suppress(OSError, ValueError):
            resource.setrlimit(kind, limits)
    with suppress(OSError):
        os.setpriority(os.PRIO_PROCESS, 0, record.niceness)
    if sys.platform == "linux":
        with suppress(OSError):
            os.sched_setaffinity(0, record.processors)


def _start(record: StartRecord) -> StartOutcome:
    source, *outputs = record.streams
    try:
        stdin = _open(source, os.O_RDONLY)
        stdout, stderr = (_open(output, os.O_WRONLY | os.O_APPEND | os.O_CREAT) for output in outputs)
        _take_on_attributes(record)
        node = subprocess.Popen(
            record.arguments,
            executable=record.program,
            cwd=record.folder,
            env=record.environment,
            stdin=stdin,
            stdout=stdout,
            stderr=stderr,
            restore_signals=False,
            start_new_session=True,
        )
    except OSError as error:
        return StartOutcome(problem=f"{os.fsdecode(error.filename or record.program)!r}: {error.strerror}")
    return StartOutcome(node.pid)


if __name__ == "__main__":
    for message in receive_all(STDIN, StartRecord):
        send(STDOUT, _start(message))
