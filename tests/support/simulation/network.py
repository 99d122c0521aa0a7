"""TCP in memory: the listeners and connections of a `SimulatedLoop`."""

import asyncio
import errno
import socket
from collections import deque
from typing import NamedTuple

HOST = "127.0.0.1"
ONE_WAY_S = 0.0001
"""How long data takes to reach the other end of a connection."""
_CLIENT_PORT = 40_000


class _Socket(NamedTuple):
    """What libraries ask of a transport's socket."""

    port: int
    peer_port: int = 0
    family = socket.AF_INET

    def getsockname(self):
        return HOST, self.port

    def getpeername(self):
        return HOST, self.peer_port

    def fileno(self):
        return -1


class _Transport(asyncio.Transport):
    """One end of a connection. It has no limit on buffered data."""

    peer: _Transport

    def __init__(self, protocol, port, peer_port):
        super().__init__({"socket": _Socket(port, peer_port), "sockname": (HOST, port), "peername": (HOST, peer_port)})
        self._loop = asyncio.get_running_loop()
        self._protocol = protocol
        self._closing = False
        self._arriving = deque()

    def write(self, data):
        if data and not self._closing:
            self.peer._arrive_later(bytes(data))

    def write_eof(self):
        self.peer._arrive_later(b"")

    def close(self):
        self._end(None, b"")

    def abort(self):
        self._end(None, ConnectionResetError(errno.ECONNRESET, "Connection reset by peer"))

    def is_closing(self):
        return self._closing

    def set_write_buffer_limits(self, high=None, low=None):
        pass

    def pause_reading(self):
        pass

    def resume_reading(self):
        pass

    def _end(self, own_error, for_peer):
        if not self._closing:
            self._closing = True
            self._loop.call_soon(self._protocol.connection_lost, own_error)
            self.peer._arrive_later(for_peer)

    def _arrive_later(self, item):
        # Timers of the same moment run in any order, so the queue keeps the order.
        if not self._closing:
            self._arriving.append(item)
            self._loop.call_later(ONE_WAY_S, self._arrive)

    def _arrive(self):
        """Hand over the next item: data, b"" for the end of the data, or the error of a reset."""
        item = self._arriving.popleft()
        if self._closing:
            return
        if isinstance(item, OSError):
            self._end(item, b"")
        elif item:
            self._protocol.data_received(item)
        elif not self._protocol.eof_received():
            self.close()


class Listener(asyncio.AbstractServer):
    """A server's port."""

    def __init__(self, port, make_protocol):
        self.port = port
        self.sockets = (_Socket(port),)
        self.accepts = True
        self.is_stuck = False
        """Whether new connections are never served, as when the server has no open files left."""
        self._make_protocol = make_protocol
        self._accepted = []

    def connect(self, client_protocol):
        """Return the client's end of a new connection."""
        server_protocol = asyncio.Protocol() if self.is_stuck else self._make_protocol()
        server_end = _Transport(server_protocol, self.port, _CLIENT_PORT)
        client_end = _Transport(client_protocol, _CLIENT_PORT, self.port)
        server_end.peer = client_end
        client_end.peer = server_end
        self._accepted = [*(end for end in self._accepted if not end.is_closing()), server_end]
        server_protocol.connection_made(server_end)
        client_protocol.connection_made(client_end)
        return client_end

    @property
    def open_connections(self):
        return sum(not end.is_closing() for end in self._accepted)

    def reset_connections(self):
        for end in self._accepted:
            end.abort()

    def close(self):
        self.accepts = False

    async def wait_closed(self):
        pass
