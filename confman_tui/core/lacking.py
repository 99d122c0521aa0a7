"""Recognises failures caused by a limit of this machine. They say nothing about the cluster, and are no bugs."""

from __future__ import annotations

import errno
import socket
import ssl
import threading
from collections.abc import Iterator
from enum import StrEnum

from confman_tui.core.errors import EXIT_CRASH, EXIT_USAGE, ExitReason

_MOST_CAUSES = 50


class Lack(StrEnum):
    """A resource or permission that this machine or process can lack. The values are shown to the user."""

    FILES = "out of file descriptors"
    PORTS = "no free local port"
    MEMORY = "out of memory"
    THREADS = "no further thread or process allowed"
    NETWORK = "no network"
    NAMES = "no answer from the name service"
    PERMISSION = "not allowed to connect"


_BY_ERRNO = {
    errno.EMFILE: Lack.FILES,
    errno.ENFILE: Lack.FILES,
    errno.EADDRNOTAVAIL: Lack.PORTS,
    errno.EADDRINUSE: Lack.PORTS,
    errno.ENOMEM: Lack.MEMORY,
    errno.ENOBUFS: Lack.MEMORY,
    errno.ENETDOWN: Lack.NETWORK,
    errno.ENETUNREACH: Lack.NETWORK,
    errno.EACCES: Lack.PERMISSION,
    errno.EPERM: Lack.PERMISSION,
}
_LIMITS = {
    Lack.THREADS: "`ulimit -u`, or the container's limit of processes, by 64 or more",
    Lack.FILES: "`ulimit -n` to 1024 or more",
    Lack.MEMORY: "`ulimit -v`, or the container's limit of memory",
}
_BY_RESOLVER = {socket.EAI_AGAIN: Lack.NAMES, socket.EAI_MEMORY: Lack.MEMORY}


def lacking(error: BaseException) -> Lack | None:
    """Return the limit that made a request, or the start of a thread or process, fail; None for other errors."""
    if isinstance(error, BlockingIOError):
        return Lack.THREADS  # of a fork; among an error's causes it only says that a socket had to wait
    causes = tuple(chain(error))
    # a host name can have an IPv6 address that this machine can't use, beside the address that reached the node
    refused = any(isinstance(one, ConnectionRefusedError) for one in causes)
    for one in causes:
        if isinstance(one, MemoryError):
            return Lack.MEMORY
        if isinstance(one, RuntimeError) and "can't start new thread" in str(one):
            return Lack.THREADS
        # the numbers of TLS errors are OpenSSL's
        if isinstance(one, OSError) and one.errno is not None and not isinstance(one, ssl.SSLError):
            found = (_BY_RESOLVER if isinstance(one, socket.gaierror) else _BY_ERRNO).get(one.errno)
            if found is not None and not (refused and found in (Lack.PORTS, Lack.NETWORK)):
                return found
    return None


def chain(error: BaseException) -> Iterator[BaseException]:
    """Yield an error, its causes and contexts, and the members of exception groups, each once."""
    pending: list[BaseException | None] = [error]
    seen: set[int] = set()
    while pending and len(seen) < _MOST_CAUSES:
        current = pending.pop()
        if current is None or id(current) in seen:
            continue
        seen.add(id(current))
        yield current
        pending += [current.__cause__, current.__context__]
        if isinstance(current, BaseExceptionGroup):
            pending += current.exceptions


def check_threads(count: int) -> None:
    """Raise RuntimeError unless this many more threads or processes are allowed. Some libraries abort the process when
    they can't start one, which would leave data on the cluster."""
    over, started = threading.Event(), []
    try:
        for _ in range(count):
            thread = threading.Thread(target=over.wait, daemon=True)
            thread.start()
            started.append(thread)
    finally:
        over.set()
        for thread in started:
            thread.join()


def reason_of(error: BaseException) -> ExitReason:
    """Return the exit reason for an unexpected error: a local limit, or else an internal error."""
    lack = lacking(error)
    if lack is not None and lack in _LIMITS:
        return ExitReason(EXIT_USAGE, f"this machine can't run it ({lack}): raise {_LIMITS[lack]}")
    return ExitReason(EXIT_CRASH, f"internal error: {type(error).__name__}: {error}")
