"""Bounds the memory that one connection to the master's port can occupy in libzmq.

libzmq delivers a message when its last part has arrived. It bounds the size of a part (``ZMQ_MAXMSGSIZE``), but no
option bounds the number of parts or their sum (``ZMQ_RCVHWM`` counts whole messages). So this program listens at the
port itself, and forwards each connection to a ROUTER of its own through a private pair of Unix sockets. Forwarding
pauses while `MAX_BUFFERED_BYTES` have gone in that have not come out as whole messages. That is twice the largest
message, so the buffer always contains a whole message unless one never ends. An honest worker therefore waits only as
long as the master needs, and a hostile one can't exceed the bound, however fast it sends and however busy this
program's threads are.

With one ROUTER per connection, a message's sender is certain, and closing a connection frees all its buffers.
"""

import contextlib
import itertools
import logging
import socket
from typing import Any, Protocol

import gevent
import zmq
from gevent.event import Event

from confman_tui.load.workers.protocol import envelope
from confman_tui.load.workers.protocol.envelope import MAX_WORKER_MESSAGE_BYTES
from confman_tui.load.workers.protocol.listeners import private_socket_pair

HANDSHAKE_TIMEOUT_S = 5.0
MAX_BUFFERED_BYTES = 2 * MAX_WORKER_MESSAGE_BYTES
"""The limit per connection. In the worst case (a message of empty parts) it takes 9 MB of memory in libzmq."""
MAX_HANDSHAKE_BYTES = 4096
"""The buffer limit until the peer has proved that it has the token; a real worker's handshake is about 900 bytes."""
ENDLESS_MESSAGE_TEXT = f"a message that goes on after {MAX_BUFFERED_BYTES >> 10} KB"
CHUNK_BYTES = 1 << 16
_SIGNATURE_BYTES = 10
"""The length of the signature that a ZMTP connection begins with (rfc.zeromq.org/spec/23); its first byte is 0xFF."""
_BYTES_BEFORE_READY = 64 + 170
"""The size of the master's greeting and WELCOME command, including its 2-byte header (rfc.zeromq.org/spec/26). The next
command, READY, is sent only to a worker that has the token."""
_CHECKS_PER_STUCK_TIMEOUT = 15
STUCK_TIMEOUT_S = 1.5
"""A connection is closed when its buffer is full and no whole message arrives for this long."""
_DRAIN_TIMEOUT_S = 5.0
"""How long libzmq may take to read the rest after a connection has ended."""
_DRAIN_POLL_S = 0.005

log = logging.getLogger(__name__)

_connection_numbers = itertools.count()


class BadSender(Exception):
    """A connection must be closed because of what it sent; the text says why."""


class Gatekeeper(Protocol):
    """The owner of the master's port and of the ZeroMQ ``context``; receives its connections' messages and events."""

    context: Any
    secret: bytes
    """The master's secret key for ZeroMQ's CURVE encryption, encoded in Z85."""

    @property
    def has_backlog(self) -> bool:
        """Whether received messages are waiting in the queue for their consumer."""

    def free_buffer_space(self, connection: GatedConnection) -> None:
        """Free buffer space for a connection by closing others if needed. Raises BadSender if it must be closed."""

    def on_message(self, connection: GatedConnection, data: bytes) -> None:
        """Queue a message, blocking while the queue is full. Its consumer must call ``connection.on_consumed``."""

    def on_invalid(self, connection: GatedConnection, reason: str) -> None:
        """Handle a connection that is being closed because it sent something that no worker sends."""

    def on_closed(self, connection: GatedConnection, *, refused: bool) -> None:
        """Handle a connection's end; ``refused`` if libzmq rejected it for a missing token or another protocol."""


def min_wire_bytes(size: int) -> int:
    """Return the minimum wire size of a message part: CurveZMQ adds 33 bytes (rfc.zeromq.org/spec/26: name, nonce, box,
    flags), and ZMTP 2 or 9 (rfc.zeromq.org/spec/23)."""
    return size + 33 + (2 if size + 33 <= 255 else 9)


class GatedConnection:
    """An accepted connection, forwarded to its own ZeroMQ ROUTER socket within the byte limit. Not thread-safe."""

    def __init__(self, peer_socket: Any, gatekeeper: Gatekeeper) -> None:
        self.number = next(_connection_numbers)
        self.buffered_bytes = 0
        """Bytes forwarded to libzmq that are not yet part of a consumed message."""
        self.authenticated = False
        self.client_id: str | None = None
        """The name from the connection's first whole message; None before that, or if the name is malformed."""
        self.closed = False
        self._address = b""
        self._gatekeeper = gatekeeper
        self._peer_socket = peer_socket
        self._unix_socket: Any = None
        self._router: Any = None
        self._bytes_to_peer = 0
        self._waiting_for_queue = False
        self._closed_by_peer = False
        self._dropped_by_libzmq = False
        """Whether libzmq ended the connection, for a missing token, another protocol or an oversized part."""
        self._buffer_space_freed = Event()
        """Set when buffer space is freed, or the connection ends."""
        self._inbound_greenlet: Any = gevent.spawn(self._serve)
        self._outbound_greenlet: Any = None
        self._reader: Any = None

    def on_consumed(self, size: int) -> None:
        """Free the buffer space of a message of ``size`` bytes that the master has taken from its queue."""
        self.buffered_bytes = max(0, self.buffered_bytes - min_wire_bytes(size))
        self._buffer_space_freed.set()

    def send(self, data: bytes) -> None:
        """Send a message; never waits. Raises zmq.ZMQError."""
        self._router.send_multipart([self._address, data])

    def flush(self, linger_ms: int) -> Any:
        """Stop reading and send what is queued. Return a greenlet that ends when that is done."""
        if self._router is not None:
            self._reader.kill(block=False)
            self._router.close(linger=linger_ms)
        return self._outbound_greenlet

    def close(self, *, refused: bool = False) -> None:
        if self.closed:
            return
        self.closed = True
        greenlets = (
            each for each in (self._inbound_greenlet, self._outbound_greenlet, self._reader) if each is not None
        )
        gevent.killall([each for each in greenlets if each is not gevent.getcurrent()], block=False)
        self._peer_socket.close()
        if self._unix_socket is not None:
            self._unix_socket.close()
        if self._router is not None:
            self._router.close(linger=0)
        self._gatekeeper.on_closed(self, refused=refused)

    # -- its greenlets

    def _serve(self) -> None:
        try:
            first = b""
            with gevent.Timeout(HANDSHAKE_TIMEOUT_S, False):
                first = self._peer_socket.recv(_SIGNATURE_BYTES)
            if first[:1] == b"\xff":
                self._open_router()
                with contextlib.suppress(OSError):
                    self._forward_to_libzmq(first)
                self._drain()
        except BadSender as error:
            self._gatekeeper.on_invalid(self, str(error))
        except (OSError, zmq.ZMQError) as error:
            log.warning("a connection at the workers' port was given up: %s", error)
        finally:
            self.close(refused=self._dropped_by_libzmq or not self.authenticated)

    def _open_router(self) -> None:
        listener, self._unix_socket, endpoint = private_socket_pair()
        try:
            router = self._router = self._gatekeeper.context.socket(zmq.ROUTER)
            router.setsockopt(zmq.HANDSHAKE_IVL, int(HANDSHAKE_TIMEOUT_S * 1000))
            router.setsockopt(zmq.CURVE_SERVER, 1)
            router.setsockopt(zmq.CURVE_SECRETKEY, self._gatekeeper.secret)
            router.setsockopt(zmq.MAXMSGSIZE, MAX_WORKER_MESSAGE_BYTES)
            router.setsockopt(zmq.USE_FD, listener.fileno())
            router.bind(endpoint)
        except BaseException:
            listener.close()
            raise
        listener.detach()  # libzmq closes it
        self._outbound_greenlet = gevent.spawn(self._forward_to_peer)
        self._reader = gevent.spawn(self._deliver_messages)

    def _forward_to_libzmq(self, data: bytes) -> None:
        while data and not self._outbound_greenlet.ready():
            self._gatekeeper.free_buffer_space(self)
            self.buffered_bytes += len(data)
            self._unix_socket.sendall(data)
            self._wait_for_buffer_space()
            data = self._peer_socket.recv(max(1, min(CHUNK_BYTES, self._free_bytes)))

    def _forward_to_peer(self) -> None:
        with contextlib.suppress(OSError):
            while data := self._receive_from_libzmq():
                self._bytes_to_peer += len(data)
                if not self.authenticated and self._bytes_to_peer > _BYTES_BEFORE_READY:
                    # everything up to now was the handshake
                    self.authenticated, self.buffered_bytes = True, 0
                    self._buffer_space_freed.set()
                self._peer_socket.sendall(data)
        with contextlib.suppress(OSError):
            self._peer_socket.shutdown(socket.SHUT_RD)  # wakes the greenlet that waits for room
        self._buffer_space_freed.set()

    def _receive_from_libzmq(self) -> bytes:
        data = b""
        with contextlib.suppress(OSError):
            data = self._unix_socket.recv(CHUNK_BYTES)
        self._dropped_by_libzmq = not data and not self._closed_by_peer
        return data

    def _deliver_messages(self) -> None:
        router = self._router
        with contextlib.suppress(zmq.ZMQError):
            while True:
                address, data = router.recv(), router.recv()
                if not self._address:
                    self._address, self.client_id = address, envelope.connection_id(address)
                if router.getsockopt(zmq.RCVMORE):
                    self._gatekeeper.on_invalid(self, "it has more than one part")
                    self.close()
                    return
                self._waiting_for_queue = True
                self._gatekeeper.on_message(self, data)
                self._waiting_for_queue = False

    @property
    def _free_bytes(self) -> int:
        return (MAX_BUFFERED_BYTES if self.authenticated else MAX_HANDSHAKE_BYTES) - self.buffered_bytes

    def _wait_for_buffer_space(self) -> None:
        checks = 0
        while self._free_bytes <= 0 and not self._outbound_greenlet.ready():
            self._buffer_space_freed.clear()
            # as long as a message waits to be taken, the connection is not stuck
            if (
                self._buffer_space_freed.wait(STUCK_TIMEOUT_S / _CHECKS_PER_STUCK_TIMEOUT)
                or self._gatekeeper.has_backlog
                or self._has_undelivered_message
            ):
                checks = 0
                continue
            checks += 1
            if checks >= _CHECKS_PER_STUCK_TIMEOUT:
                raise BadSender(ENDLESS_MESSAGE_TEXT)

    @property
    def _has_undelivered_message(self) -> bool:
        return self._waiting_for_queue or bool(self._router.getsockopt(zmq.EVENTS) & zmq.POLLIN)

    def _drain(self) -> None:
        """After the peer has closed the connection, wait until the messages that it had sent are delivered."""
        self._closed_by_peer = True
        with contextlib.suppress(OSError):
            self._unix_socket.shutdown(socket.SHUT_WR)
        # libzmq reads everything forwarded to it before it notices the end, and then closes its side
        self._outbound_greenlet.join(_DRAIN_TIMEOUT_S)
        while self._has_undelivered_message and not self._reader.ready():
            gevent.sleep(_DRAIN_POLL_S)
