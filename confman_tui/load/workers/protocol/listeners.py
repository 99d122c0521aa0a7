"""Opens the Locust master's TCP port, and the private Unix sockets that forward its connections to libzmq."""

import contextlib
import errno
import shutil
import socket
import tempfile
from pathlib import Path
from typing import Any

from gevent import socket as green

_BACKLOG = 128
_MAX_TEMP_FOLDER_PATH_LENGTH = 80
"""A Unix socket's path may have about a hundred characters."""


def listen(host: str, port: int) -> list[socket.socket]:
    """Listen on one port at all addresses of the host. Raises OSError if the port is taken or no address is usable."""
    if host == "*":
        both = socket.has_dualstack_ipv6()
        family = socket.AF_INET6 if both else socket.AF_INET
        return [socket.create_server(("", port), family=family, dualstack_ipv6=both, backlog=_BACKLOG)]
    addresses = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE)
    with contextlib.ExitStack() as undo:
        listeners: list[socket.socket] = []
        missing: OSError | None = None
        for family, _kind, _protocol, _name, address in dict.fromkeys(addresses):
            at = (str(address[0]), port or (listeners[0].getsockname()[1] if listeners else 0))
            try:
                listeners.append(undo.enter_context(socket.create_server(at, family=family, backlog=_BACKLOG)))
            except OSError as error:
                if error.errno not in (errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT):
                    raise
                missing = error  # a name may have an address of a family that this machine does not use
        if missing is not None and not listeners:
            raise missing
        undo.pop_all()
    return listeners


def private_socket_pair() -> tuple[socket.socket, Any, str]:
    """Return a listening Unix socket, a gevent socket connected to it, and its address in libzmq's form. Nobody else
    can connect: only this user can read its folder, which is removed before this returns. Raises OSError if no file
    descriptor is left, or no temporary folder is writable."""
    with contextlib.ExitStack() as undo:
        folder = Path(
            tempfile.mkdtemp(dir=None if len(tempfile.gettempdir()) <= _MAX_TEMP_FOLDER_PATH_LENGTH else "/tmp")
        )
        name = str(folder / "s")
        try:
            listener = undo.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_STREAM))
            listener.bind(name)
            listener.listen(1)
            end = green.socket(socket.AF_UNIX, socket.SOCK_STREAM)
            undo.callback(end.close)
            end.connect(name)
        finally:
            shutil.rmtree(folder, ignore_errors=True)
        undo.pop_all()
    return listener, end, f"ipc://{name}"
