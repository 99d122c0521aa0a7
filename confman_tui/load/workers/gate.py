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

from __future__ import annotations

import contextlib
import itertools
import logging
import socket
from typing import Any, Protocol

import gevent
import zmq
from gevent.event import Event

from confman_tui.load.workers import envelope
from confman_tui.load.workers.envelope import MOST_FROM_WORKER
from confman_tui.load.workers.listeners import private_pair

HANDSHAKE_S = 5.0
MOST_HELD = 2 * MOST_FROM_WORKER
"""The limit per connection. As empty parts, this many bytes take 9 MB of memory."""
MOST_IN_HANDSHAKE = 4096
"""The limit until the peer has proved that it has the token; an honest worker sends some 900 bytes until then."""
ENDLESS = f"a message that goes on after {MOST_HELD >> 10} KB"
CHUNK = 1 << 16
_SIGNATURE = 10
"""The length of the signature that a ZMTP connection begins with (rfc.zeromq.org/spec/23); its first byte is 0xFF."""
_UNTIL_READY = 64 + 170
"""Bytes of the master's greeting and WELCOME (rfc.zeromq.org/spec/26, a header of 2 with it). Next it sends READY, but
only to a worker that has the token."""
_LOOKS = 15
LOOKS_S = 1.5
"""A message counts as endless when a full connection delivers nothing for this long and `_STUCK_CHECKS` checks."""
_END_S = 5.0
"""How long libzmq may take to read the rest after a connection has ended."""
_DRAIN_S = 0.005

log = logging.getLogger(__name__)

_numbers = itertools.count()


class BadSender(Exception):
    """A connection must be closed because of what it sent; the text says why."""


class Gatekeeper(Protocol):
    """The owner of the master's port, which receives the messages and events of its connections."""

    context: Any
    secret: bytes
    """The secret key of CURVE, in Z85."""

    @property
    def behind(self) -> bool: ...

    def make_room(self, connection: Connection) -> None:
        """Make room for more bytes from a connection. Raises BadSender if the connection is no longer allowed."""

    def on_message(self, connection: Connection, data: bytes) -> None:
        """Queue a whole message, waiting for room. Its consumer must call `GatedConnection.on_consumed`."""

    def on_bad(self, connection: Connection, why: str) -> None:
        """Handle a connection that is being closed because it sent something that no worker sends."""

    def on_closed(self, connection: Connection, *, refused: bool) -> None:
        """Handle a connection's end; ``refused`` if libzmq rejected it for a missing token or another protocol."""


def on_the_wire(size: int) -> int:
    """Return the minimum bytes that a message part of this size takes on the wire.

    CurveZMQ adds 33 (rfc.zeromq.org/spec/26: name, nonce, box, flags), and ZMTP 2 or 9 (rfc.zeromq.org/spec/23).
    """
    return size + 33 + (2 if size + 33 <= 255 else 9)


class Connection:
    """One accepted connection, forwarded to its own ROUTER within the byte limit. Used on one hub's thread."""

    def __init__(self, outer: Any, keeper: Gatekeeper) -> None:
        self.number = next(_numbers)
        self.held = 0
        """Bytes forwarded to libzmq that are not yet part of a consumed message."""
        self.shaken = False
        self.client_id: str | None = None
        """The name from the connection's first whole message; None before that, or if the name is malformed."""
        self.closed = False
        self._address = b""
        self._keeper = keeper
        self._outer = outer
        self._inner_end: Any = None
        self._inner: Any = None
        self._sent_back = 0
        self._giving = False
        """Whether a whole message is waiting for room in the gatekeeper's queue."""
        self._ending = False
        self._dropped = False
        """Whether libzmq ended the connection, for a missing token, another protocol or an oversized part."""
        self._moved = Event()
        """Set when buffer space is freed, or the connection ends."""
        self._in: Any = gevent.spawn(self._live)
        self._out: Any = None
        self._reader: Any = None

    def taken(self, size: int) -> None:
        self.held = max(0, self.held - on_the_wire(size))
        self._moved.set()

    def send(self, data: bytes) -> None:
        """Send a message; never waits. Raises zmq.ZMQError."""
        self._inner.send_multipart([self._address, data])

    def flush(self, linger_ms: int) -> Any:
        """Stop reading and send what is queued. Return a greenlet that ends when that is done."""
        if self._inner is not None:
            self._reader.kill(block=False)
            self._inner.close(linger=linger_ms)
        return self._out

    def close(self, *, refused: bool = False) -> None:
        """End the connection at once, and free its buffers in libzmq."""
        if self.closed:
            return
        self.closed = True
        greenlets = (each for each in (self._in, self._out, self._reader) if each is not None)
        gevent.killall([each for each in greenlets if each is not gevent.getcurrent()], block=False)
        self._outer.close()
        if self._inner_end is not None:
            self._inner_end.close()
        if self._inner is not None:
            self._inner.close(linger=0)
        self._keeper.on_closed(self, refused=refused)

    # -- its greenlets

    def _live(self) -> None:
        try:
            first = b""
            with gevent.Timeout(HANDSHAKE_S, False):
                first = self._outer.recv(_SIGNATURE)
            if first[:1] == b"\xff":
                self._open()
                with contextlib.suppress(OSError):
                    self._carry_in(first)
                self._finish()
        except BadSender as error:
            self._keeper.on_bad(self, str(error))
        except (OSError, zmq.ZMQError) as error:
            log.warning("a connection at the workers' port was given up: %s", error)
        finally:
            self.close(refused=self._dropped or not self.shaken)

    def _open(self) -> None:
        listener, self._inner_end, endpoint = private_pair()
        try:
            inner = self._inner = self._keeper.context.socket(zmq.ROUTER)
            inner.setsockopt(zmq.HANDSHAKE_IVL, int(HANDSHAKE_S * 1000))
            inner.setsockopt(zmq.CURVE_SERVER, 1)
            inner.setsockopt(zmq.CURVE_SECRETKEY, self._keeper.secret)
            inner.setsockopt(zmq.MAXMSGSIZE, MOST_FROM_WORKER)
            inner.setsockopt(zmq.USE_FD, listener.fileno())
            inner.bind(endpoint)
        except BaseException:
            listener.close()
            raise
        listener.detach()  # libzmq closes it
        self._out = gevent.spawn(self._carry_out)
        self._reader = gevent.spawn(self._read)

    def _carry_in(self, data: bytes) -> None:
        """Forward the peer's bytes until either side closes (OSError). Raises BadSender for an endless message."""
        while data and not self._out.ready():
            self._keeper.make_room(self)
            self.held += len(data)
            self._inner_end.sendall(data)
            self._wait_for_room()
            data = self._outer.recv(max(1, min(CHUNK, self._room)))

    def _carry_out(self) -> None:
        with contextlib.suppress(OSError):
            while data := self._received():
                self._sent_back += len(data)
                if not self.shaken and self._sent_back > _UNTIL_READY:
                    # everything up to now was the handshake
                    self.shaken, self.held = True, 0
                    self._moved.set()
                self._outer.sendall(data)
        with contextlib.suppress(OSError):
            self._outer.shutdown(socket.SHUT_RD)  # wakes the greenlet that waits for room
        self._moved.set()

    def _received(self) -> bytes:
        data = b""
        with contextlib.suppress(OSError):
            data = self._inner_end.recv(CHUNK)
        self._dropped = not data and not self._ending
        return data

    def _read(self) -> None:
        inner = self._inner
        with contextlib.suppress(zmq.ZMQError):
            while True:
                address, data = inner.recv(), inner.recv()
                if not self._address:
                    self._address, self.client_id = address, envelope.connection_id(address)
                if inner.getsockopt(zmq.RCVMORE):
                    self._keeper.on_bad(self, "it has more than one part")
                    self.close()
                    return
                self._giving = True
                self._keeper.on_message(self, data)
                self._giving = False

    @property
    def _room(self) -> int:
        return (MOST_HELD if self.shaken else MOST_IN_HANDSHAKE) - self.held

    def _wait_for_room(self) -> None:
        """Wait until the buffer has room. Raises BadSender if it stays full without a whole message."""
        looks = 0
        while self._room <= 0 and not self._out.ready():
            self._moved.clear()
            # as long as a message waits to be taken, the connection is not stuck
            if self._moved.wait(LOOKS_S / _LOOKS) or self._keeper.behind or self._unread:
                looks = 0
                continue
            looks += 1
            if looks >= _LOOKS:
                raise BadSender(ENDLESS)

    @property
    def _unread(self) -> bool:
        return self._giving or bool(self._inner.getsockopt(zmq.EVENTS) & zmq.POLLIN)

    def _finish(self) -> None:
        """Deliver the messages that were complete before the peer closed the connection."""
        self._ending = True
        with contextlib.suppress(OSError):
            self._inner_end.shutdown(socket.SHUT_WR)
        # libzmq reads everything forwarded to it before it notices the end, and then closes its side
        self._out.join(_END_S)
        while self._unread and not self._reader.ready():
            gevent.sleep(_DRAIN_S)
