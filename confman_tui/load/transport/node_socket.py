"""A user's persistent socket to a node, for HTTP/1.1 and gRPC. The one module with geventhttpclient's private names."""

from __future__ import annotations

import os
import select
import socket
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from math import inf
from time import perf_counter
from typing import Any
from urllib.parse import urlsplit

import gevent
import gevent.resolver.thread
import gevent.threadpool  # both now: gevent would import them within the first request to a name
from gevent.monkey import get_original
from geventhttpclient.connectionpool import ConnectionPool

from confman_tui.core.private_names import require_private_names

PRIVATE_NAMES = tuple(
    f"geventhttpclient.connectionpool:ConnectionPool.{name}"
    for name in ("_resolve", "_connect_socket", "_setup_proxy", "_connection_host", "_connection_port", "_request_host")
)
require_private_names("geventhttpclient", PRIVATE_NAMES, oldest="2.6.1", newest="2.7")

CONNECTION_TIMEOUT_S = 1.0
_RECEIVE_BYTES = 64 * 1024
_poll = get_original("select", "poll")
"""The standard library's ``poll``, because gevent's monkey-patched version would yield to other users."""
_getaddrinfo = get_original("socket", "getaddrinfo")
_READABLE = select.POLLIN | select.POLLPRI | select.POLLHUP | select.POLLERR


@dataclass(frozen=True, slots=True)
class ClientOptions:
    """The settings of one user's client. ``tls`` returns the TLS context, and ``proxy`` is (host, port)."""

    max_body_bytes: int
    timeout_s: float
    tls: Callable[[], Any]
    connect_timeout_s: float = CONNECTION_TIMEOUT_S
    headers: Mapping[str, str] = field(default_factory=dict)
    proxy: tuple[str, int] | None = None


class _SocketOpener(ConnectionPool):
    """Opens sockets. Of a host's IP addresses, the one that last accepted a connection is tried first, so that errors
    come from that address and not from one where the node never listened."""

    tls_context: Any = None
    uses_proxy_tunnel = False
    _last_good_address: Any = None

    def _resolve(self) -> list[Any]:
        host, port = self._connection_host, self._connection_port
        try:
            # gevent would hand even an address to a thread, which adds milliseconds to the request
            return list(_getaddrinfo(host.encode(), port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST))
        except socket.gaierror:
            return sorted(super()._resolve(), key=lambda info: bool(info[-1] != self._last_good_address))

    def _connect_socket(self, sock: Any, address: Any) -> Any:
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        sock.connect(address)
        self._last_good_address = address
        if self.uses_proxy_tunnel:
            self._setup_proxy(sock)
        tls = self.tls_context
        return sock if tls is None else tls.wrap_socket(sock, server_hostname=self._request_host)


class NodeSocket:
    """A socket to one node that can be reopened after it was closed. Deadlines use `time.perf_counter`."""

    def __init__(self, node: str, options: ClientOptions) -> None:
        parts = urlsplit(node)
        self.secure = parts.scheme == "https"
        address = parts.hostname or "", parts.port or (443 if self.secure else 80)
        self._pool = _SocketOpener(
            *(options.proxy or address),
            *address,
            size=1,
            connection_timeout=options.connect_timeout_s,
            network_timeout=options.timeout_s,
        )
        if self.secure:
            self._pool.tls_context, self._pool.uses_proxy_tunnel = options.tls(), options.proxy is not None
        self.host = parts.netloc.rpartition("@")[2]
        self.socket: Any = None
        self._poll = _poll()
        self._fd = -1
        self._hub: Any = None
        self._read_watcher: Any = None
        self._timer: Any = None
        self._timer_due = self._deadline = inf

    def open(self) -> None:
        """Connect, closing any previous socket. Raises OSError."""
        self.close()
        sock = self.socket = self._pool.get_socket()
        self._fd, self._hub = sock.fileno(), gevent.get_hub()
        self._poll = _poll()  # not `select`, which refuses file descriptors above 1,023
        self._poll.register(self._fd, _READABLE)
        self._read_watcher = self._hub.loop.io(self._fd, 1)

    def is_readable(self) -> bool:
        """Return, without waiting, whether data has arrived or the connection was closed or has failed."""
        return bool(self._poll.poll(0))

    def send(self, data: bytes, deadline: float) -> None:
        """Send all the data. A connection that the node closed is no error: its response may still be readable."""
        time_left_s = _seconds_left_or_raise(deadline)
        try:
            try:
                sent = 0 if self.secure else os.write(self._fd, data)
            except BlockingIOError:
                sent = 0
            if sent < len(data):
                self.socket.settimeout(time_left_s)
                self.socket.sendall(memoryview(data)[sent:])
        except (BrokenPipeError, ConnectionResetError):
            pass

    def receive(self, deadline: float) -> bytes:
        """Return the next bytes, which are empty at the end of the connection. Raises OSError."""
        if self.secure:
            self.socket.settimeout(_seconds_left_or_raise(deadline))
            return bytes(self.socket.recv(_RECEIVE_BYTES))
        # Wait first: to try to read first, as gevent's sockets do, costs a system call and an exception more.
        self._deadline = deadline
        if deadline < self._timer_due:
            self._restart_timer()
        self._read_watcher.start(gevent.getcurrent().switch, True)
        try:
            if not self._hub.switch():
                raise TimeoutError("timed out")
        finally:
            self._read_watcher.stop()
        try:
            return os.read(self._fd, _RECEIVE_BYTES)
        except BlockingIOError:
            return self.receive(deadline)

    def _restart_timer(self) -> None:
        """Set the timeout timer to the current deadline. Reusing one timer is cheaper than creating one per request."""
        self._stop_timer()
        # with the lower priority, a response that is already there comes first
        self._timer = self._hub.loop.timer(max(0.0, self._deadline - perf_counter()), priority=-1)
        self._timer.start(self._on_timer, update=True)
        self._timer_due = self._deadline

    def _on_timer(self) -> None:
        resume_reader = self._read_watcher.callback
        self._timer_due = inf
        if resume_reader is not None and perf_counter() < self._deadline:
            self._restart_timer()
        elif resume_reader is not None:
            resume_reader(False)

    def _stop_timer(self) -> None:
        timer, self._timer, self._timer_due = self._timer, None, inf
        if timer is not None:
            timer.close()

    def close(self) -> None:
        sock, self.socket, self._fd = self.socket, None, -1
        if sock is not None:
            self._stop_timer()
            self._read_watcher.close()
            self._pool.release_socket(sock)


def _seconds_left_or_raise(deadline: float) -> float:
    left = deadline - perf_counter()
    if left <= 0:
        raise TimeoutError("timed out")
    return left
