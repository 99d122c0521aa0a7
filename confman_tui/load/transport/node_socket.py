"""A user's persistent socket to a node, for HTTP/1.1 and gRPC. The one module with geventhttpclient's private names."""

import os
import select
import socket
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext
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

_FIRST_ATTEMPT_S = 1.0
"""How long each of a host's several IP addresses may stay silent at first, before the next one is tried."""
_ATTEMPT_S = 2.0
"""After this long, a new socket replaces a silent one. The kernel repeats its SYN after 1 s, but then ever more rarely,
so that a node which is reachable again would be reached seconds late."""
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
    connect_timeout_s: float = inf
    """A limit for connecting, in addition to the request's deadline."""
    headers: Mapping[str, str] = field(default_factory=dict)
    proxy: tuple[str, int] | None = None
    while_connecting: Callable[[], AbstractContextManager[None]] = nullcontext
    """Returns the context in which a connection is opened, which may interrupt that."""


class _SocketOpener(ConnectionPool):
    """Opens sockets. Of a host's IP addresses, the one that last accepted a connection is tried first, so that errors
    come from that address and not from one where the node never listened. Silent addresses are tried last."""

    tls_context: Any = None
    uses_proxy_tunnel = False
    _last_good_address: Any = None

    _has_several_addresses = False
    _has_timed_out = False
    _has_reached_node = False

    def __init__(self, *arguments: Any, **keywords: Any) -> None:
        super().__init__(*arguments, **keywords)
        self._unanswered_attempts = Counter[Any]()
        """By address, since its last answer."""

    def open_socket(self) -> Any:
        """Try the addresses for as long as the node may be at a silent one. The caller sets the time limit."""
        while True:
            self._has_timed_out = False
            self._has_reached_node = False
            try:
                return self.get_socket()
            except OSError:
                if self._has_reached_node or not self._has_timed_out:
                    raise

    def _resolve(self) -> list[Any]:
        host, port = self._connection_host, self._connection_port
        try:
            # gevent would hand even an address to a thread, which adds milliseconds to the request
            return list(_getaddrinfo(host.encode(), port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST))
        except socket.gaierror:
            found = sorted(super()._resolve(), key=lambda info: self._rank_of(info[-1]))
            self._has_several_addresses = len(found) > 1
            return found

    def _rank_of(self, address: Any) -> tuple[int, bool]:
        return self._unanswered_attempts[address], address != self._last_good_address

    def _connect_socket(self, sock: Any, address: Any) -> Any:
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._connect_tcp(sock, address)
        sock.settimeout(None)
        if self.uses_proxy_tunnel:
            self._setup_proxy(sock)
        if self.tls_context is None:
            return sock
        secure = self.tls_context.wrap_socket(sock, server_hostname=self._request_host, do_handshake_on_connect=False)
        try:
            secure.do_handshake()
        except BaseException:
            secure.close()
            raise
        return secure

    def _connect_tcp(self, sock: Any, address: Any) -> None:
        is_first_of_several = self._has_several_addresses and not self._unanswered_attempts[address]
        sock.settimeout(_FIRST_ATTEMPT_S if is_first_of_several else _ATTEMPT_S)
        self._unanswered_attempts[address] += 1  # beforehand, because the caller's limit may end the attempt
        try:
            sock.connect(address)
        except TimeoutError:
            self._has_timed_out = True
            raise
        except OSError:
            self._note_answer(address)
            raise
        self._last_good_address = address
        self._note_answer(address)

    def _note_answer(self, address: Any) -> None:
        del self._unanswered_attempts[address]
        if address == self._last_good_address:
            self._has_reached_node = True


class NodeSocket:
    """A socket to one node that can be reopened after it was closed. Deadlines use `time.perf_counter`."""

    def __init__(self, node: str, options: ClientOptions) -> None:
        parts = urlsplit(node)
        self.secure = parts.scheme == "https"
        address = parts.hostname or "", parts.port or (443 if self.secure else 80)
        self._pool = _SocketOpener(*(options.proxy or address), *address, size=1, network_timeout=options.timeout_s)
        self._connect_timeout_s = options.connect_timeout_s
        self._while_connecting = options.while_connecting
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

    @contextmanager
    def connecting(self, deadline: float) -> Iterator[None]:
        """Limit the time for `open` and any further handshake. Raises TimeoutError."""
        # Not an OSError until it is out of the pool, which would go on to the next address.
        limit = gevent.Timeout(min(self._connect_timeout_s, _seconds_left_or_raise(deadline)))
        try:
            with limit, self._while_connecting():
                yield
        except gevent.Timeout as error:
            if error is not limit:
                raise
            raise TimeoutError("timed out") from None

    def open(self) -> None:
        """Connect, closing any previous socket. Call this within `connecting`. Raises OSError."""
        self.close()
        sock = self.socket = self._pool.open_socket()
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
        except BrokenPipeError, ConnectionResetError:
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
