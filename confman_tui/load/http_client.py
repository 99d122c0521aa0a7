"""The HTTP client of one user: a kept connection to each node, each request sent once, each answer within bounds.

It has the sockets and the parser of geventhttpclient, but not its client, for three reasons:

- No silent replay. When a connection is closed or reset before an answer, the library sends GET, PUT and DELETE again,
  unseen, up to its pool's size plus one times. One request would then stand for up to twelve writes. Here it is sent
  once; what follows is the caller's decision. A kept connection that the server closed while it was idle is still
  noticed before the request is sent.
- Bounds. The library reads headers and bodies of any size, for as long as a byte comes within each timeout.
- Cost. The library takes an address apart several times for each request, merges the same headers five times and checks
  them twice: half of the time of a core that makes load. Here what stays the same between requests is made once.

Written for geventhttpclient 2.6, whose parser and pool are extended through methods that they call private. Unnecessary
once the library sends a request once, takes such bounds, and costs no more.
"""

from __future__ import annotations

import select
import socket
from collections.abc import Callable
from time import perf_counter
from typing import Any
from urllib.parse import urlsplit

import gevent
import gevent.resolver.thread
import gevent.threadpool  # both now: gevent would import them within the first request to a name
from gevent.monkey import get_original
from gevent.socket import wait
from geventhttpclient.connectionpool import ConnectionPool
from geventhttpclient.response import HTTPConnectionClosed, HTTPParseError, HTTPResponse

from confman_tui.systems.interface import Request

HEADER_BYTES = 32 * 1024
"""Most bytes of an answer before its body, interim answers included; those of nodes are some 300."""
CONNECTION_TIMEOUT_S = 1.0
_FIRST_BYTES = 8 * 1024
"""What is asked for at first: the whole answer, when a value is of a few KB."""
_NEXT_BYTES = 64 * 1024
_poll = get_original("select", "poll")
"""That of the standard library also under the stock command, where gevent's, which lets other users run, stands in its
place."""
_getaddrinfo = get_original("socket", "getaddrinfo")
_READABLE = select.POLLIN | select.POLLPRI | select.POLLHUP | select.POLLERR


class AnswerTooLarge(HTTPParseError):
    """An answer exceeds one of its bounds; the text says which."""


class _Pool(ConnectionPool):
    """Opens sockets. Of a name's addresses, the one that answered last is tried first: its error is then the one that
    is raised, and not that of an address where the node never listened."""

    tls: Any = None
    """The context of connections under TLS."""
    _answered: Any = None

    def _resolve(self) -> list[Any]:
        host, port = self._connection_host, self._connection_port
        try:
            # gevent would hand even an address to a thread, which adds milliseconds to the request
            return list(_getaddrinfo(host.encode(), port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST))
        except socket.gaierror:
            return sorted(super()._resolve(), key=lambda info: bool(info[-1] != self._answered))

    def _connect_socket(self, sock: Any, address: Any) -> Any:
        sock.connect(address)
        self._answered = address
        return sock if self.tls is None else self.tls.wrap_socket(sock, server_hostname=self._request_host)


class Answer(HTTPResponse):
    """An answer, which is whole when `Client.ask` returns it."""

    whole = False

    def _on_message_begin(self) -> None:
        if self.whole:
            raise HTTPParseError("more than one answer", 0)
        super()._on_message_begin()

    def _on_message_complete(self) -> None:
        self.message_complete = True
        # a 1xx answer is only interim: the final one follows
        self.whole = self.get_code() >= 200

    @property
    def content(self) -> bytes:
        """The body, as it was sent."""
        return bytes(self._body_buffer)

    def header(self, name: str) -> str:
        """A header, by its name in lower case; empty when there is none, or more than one."""
        found = self.info().getlist(name) if name in self else ()
        return found[0] if len(found) == 1 else ""


class _Connection:
    """One user's connection to one node, which is kept between its requests."""

    __slots__ = ("_arrived", "_idle", "_poll", "_pool", "_socket", "host")

    def __init__(self, node: str, timeout_s: float, tls: Callable[[], Any]) -> None:
        parts = urlsplit(node)
        secure = parts.scheme == "https"
        host, port = parts.hostname or "", parts.port or (443 if secure else 80)
        self._pool = _Pool(
            *(host, port, host, port), size=1, connection_timeout=CONNECTION_TIMEOUT_S, network_timeout=timeout_s
        )
        if secure:
            self._pool.tls = tls()
        self.host = parts.netloc.rpartition("@")[2].encode()
        """As the requests name it."""
        self._socket: Any = None
        self._idle = False
        """Whether the last answer was read to its end, so that the next bytes belong to the next one."""
        self._poll = _poll()
        self._arrived: Any = None
        """gevent's watcher for bytes from the node."""

    def ask(self, request: bytes, deadline: float, most_bytes: int) -> Answer:
        """Send a request and read its answer."""
        try:
            sock = self._take()
            try:
                sent = sock.send(request)
                if sent < len(request):
                    sock.sendall(memoryview(request)[sent:])
            except (BrokenPipeError, ConnectionResetError):
                # a node may answer before a request is whole, and close: its answer can still be there
                pass
            answer = self._read(sock, deadline, most_bytes)
        except BaseException:
            self.close()
            raise
        if answer.should_close():
            self.close()
        self._idle = True
        return answer

    def _take(self) -> Any:
        """The socket for the next request: the kept one, or a new one if the node has closed that meanwhile."""
        if self._socket is not None:
            # a connection that can be read while nothing is asked for was closed, or brings what belongs to no request;
            # not `select`, which refuses file descriptors above 1,023
            if self._idle and not self._poll.poll(0):
                self._idle = False
                return self._socket
            self.close()
        sock = self._socket = self._pool.get_socket()
        self._poll = _poll()
        self._poll.register(sock.fileno(), _READABLE)
        self._arrived = gevent.get_hub().loop.io(sock.fileno(), 1)
        self._idle = False
        return sock

    def _read(self, sock: Any, deadline: float, most_bytes: int) -> Answer:
        answer, seen = Answer(), 0
        while not answer.whole:
            left = deadline - perf_counter()
            if left <= 0:
                raise TimeoutError("timed out")
            if self._pool.tls is None:
                # to try to read first, as gevent's sockets do, costs a system call and an exception more
                wait(self._arrived, left, TimeoutError("timed out"))
            else:
                # what was received can be in the socket object already
                sock.settimeout(left)
            try:
                data = sock.recv(_NEXT_BYTES if seen else _FIRST_BYTES)
            except ConnectionResetError:
                if seen:
                    raise
                data = b""
            if not data and not seen:
                raise HTTPConnectionClosed("connection closed.")
            answer.feed(data)
            seen += len(data)
            if not answer.whole:
                if not data:
                    raise HTTPParseError("connection closed before the end of the answer")
                if seen > HEADER_BYTES and (not answer.headers_complete or answer.get_code() < 200):
                    raise AnswerTooLarge(f"more than {HEADER_BYTES // 1024} KB of headers")
                if seen > HEADER_BYTES + most_bytes:
                    raise AnswerTooLarge("a body larger than an entry's")
        return answer

    def close(self) -> None:
        """Close the socket, if there is one; the next request opens another."""
        sock, self._socket = self._socket, None
        if sock is not None:
            self._arrived.close()
            self._pool.release_socket(sock)


class Client:
    """Sends one user's requests, one at a time."""

    def __init__(self, most_bytes: int, timeout_s: float, tls: Callable[[], Any]) -> None:
        """
        Args:
            most_bytes: of an answer's body.
            timeout_s: the longest time that sending may stand still.
            tls: gives the context for nodes with TLS.
        """
        self._most_bytes = most_bytes
        self._options = (timeout_s, tls)
        self._connections: dict[str, _Connection] = {}

    def ask(self, node: str, request: Request, headers: bytes, deadline: float) -> Answer:
        """Send a request once and read its answer.

        Args:
            node: base URL.
            request: what is sent; its own headers are left aside.
            headers: all header lines but ``Host`` and the length, each with the line break before it.
            deadline: when the answer must be whole, on the clock `time.perf_counter`.

        Raises:
            OSError, HTTPParseError: there was no answer, or none that is within the bounds. The connection is closed.
        """
        connection = self._connections.get(node)
        if connection is None:
            connection = self._connections[node] = _Connection(node, *self._options)
        method, path, body, _ = request
        whole = b"%b %b HTTP/1.1\r\nHost: %b%b" % (method.encode(), path.encode("ascii"), connection.host, headers)
        whole += b"\r\n\r\n" if body is None else b"\r\nContent-Length: %d\r\n\r\n%b" % (len(body), body)
        return connection.ask(whole, deadline, self._most_bytes)

    def close(self) -> None:
        """Close all connections."""
        for connection in self._connections.values():
            connection.close()
