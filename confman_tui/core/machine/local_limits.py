"""Recognises failures caused by a resource limit of this machine, rather than by the cluster or by a bug."""

import errno
import socket
import ssl
import threading
from collections.abc import Iterator
from enum import StrEnum
from pathlib import Path

from confman_tui.core.errors import EXIT_CRASH, EXIT_USAGE, ExitReason
from confman_tui.core.supervision import ChildError, start_thread

_MAX_CHAINED_EXCEPTIONS = 50


class LocalLimit(StrEnum):
    """A resource or permission that this machine or process can lack. The values are shown to the user."""

    FILES = "out of file descriptors"
    PORTS = "no free local port"
    MEMORY = "out of memory"
    THREADS = "no further thread or process allowed"
    NETWORK = "no network"
    DNS = "no answer from the name service"
    PERMISSION = "not allowed to connect"


_LIMIT_BY_ERRNO = {
    errno.EMFILE: LocalLimit.FILES,
    errno.ENFILE: LocalLimit.FILES,
    errno.EADDRNOTAVAIL: LocalLimit.PORTS,
    errno.EADDRINUSE: LocalLimit.PORTS,
    errno.ENOMEM: LocalLimit.MEMORY,
    errno.ENOBUFS: LocalLimit.MEMORY,
    errno.ENETDOWN: LocalLimit.NETWORK,
    errno.ENETUNREACH: LocalLimit.NETWORK,
    errno.EACCES: LocalLimit.PERMISSION,
    errno.EPERM: LocalLimit.PERMISSION,
}
_HOW_TO_RAISE_LIMIT = {
    LocalLimit.THREADS: "`ulimit -u`, or the container's limit of processes, by 64 or more",
    LocalLimit.FILES: "`ulimit -n` to 1024 or more",
    LocalLimit.MEMORY: "`ulimit -v`, or the container's limit of memory",
}
_LIMIT_BY_DNS_ERROR = {socket.EAI_AGAIN: LocalLimit.DNS, socket.EAI_MEMORY: LocalLimit.MEMORY}


def local_limit_of(error: BaseException) -> LocalLimit | None:
    """Return the limit that made a request, or the start of a thread or process, fail; None for other errors."""
    if isinstance(error, BlockingIOError):
        return LocalLimit.THREADS  # of a fork; among an error's causes it only says that a socket had to wait
    causes = tuple(error_chain(error))
    # a host name can have an IPv6 address that this machine can't use, beside the address that reached the node
    refused = any(isinstance(cause, ConnectionRefusedError) for cause in causes)
    for cause in causes:
        if isinstance(cause, MemoryError):
            return LocalLimit.MEMORY
        if isinstance(cause, RuntimeError) and "can't start new thread" in str(cause):
            return LocalLimit.THREADS
        # the numbers of TLS errors are OpenSSL's
        if isinstance(cause, OSError) and cause.errno is not None and not isinstance(cause, ssl.SSLError):
            found = (_LIMIT_BY_DNS_ERROR if isinstance(cause, socket.gaierror) else _LIMIT_BY_ERRNO).get(cause.errno)
            if found is not None and not (refused and found in (LocalLimit.PORTS, LocalLimit.NETWORK)):
                return found
    return None


def error_chain(error: BaseException) -> Iterator[BaseException]:
    pending: list[BaseException | None] = [error]
    seen: set[int] = set()
    while pending and len(seen) < _MAX_CHAINED_EXCEPTIONS:
        current = pending.pop()
        if current is None or id(current) in seen:
            continue
        seen.add(id(current))
        yield current
        pending += [current.__cause__, current.__context__]
        if isinstance(current, BaseExceptionGroup):
            pending += current.exceptions


def check_can_start_threads(count: int) -> None:
    """Raise RuntimeError unless ``count`` more threads can start. It is checked in advance because some libraries abort
    the process when a thread can't start, which would leave benchmark data on the cluster."""
    over, started = threading.Event(), []
    try:
        for _ in range(count):
            started.append(start_thread(over.wait, name="spare"))
    finally:
        over.set()
        for thread in started:
            thread.join()


def exit_reason_of(error: BaseException, folder: Path | None = None) -> ExitReason:
    """Return the exit reason for an unexpected error: a local limit, or else our own bug, whose traceback is saved
    in ``folder`` or the state folder."""
    if (reason := exit_reason_of_limit(error)) is not None:
        return reason
    from confman_tui.core.traceback_file import error_summary, report_bug  # slow to import and rarely needed

    return ExitReason(EXIT_CRASH, f"internal error ({error_summary(error)}): {report_bug(error, folder)}")


def exit_reason_of_limit(error: BaseException) -> ExitReason | None:
    if isinstance(error, ChildError):
        return error.reason
    if isinstance(error, OSError) and error.errno == errno.ENOSPC:
        return ExitReason(EXIT_USAGE, f"this machine's disk is full: {error}")
    limit = local_limit_of(error)
    if limit is not None and limit in _HOW_TO_RAISE_LIMIT:
        return ExitReason(EXIT_USAGE, f"this machine can't run it ({limit}): raise {_HOW_TO_RAISE_LIMIT[limit]}")
    return None
