"""Locust's two sockets with CURVE, ZeroMQ's encryption: without the workers' token, nobody can send or read anything.

The master's key pair is derived from the token. A worker needs its public half, which is never sent, for its very first
message (CurveZMQ, rfc.zeromq.org/spec/26, encrypts it to that key), and only the master can respond. Each connection
has keys of its own, and each message a number that must rise. So:

- nobody without the token can join or have a message decoded: libzmq drops the connection in the handshake, even if it
  asks for an older protocol or for no encryption;
- nobody in between can read, change, forge or repeat a message in either direction, pass one worker's off as another's
  or send it back to its source; a recording can't be decrypted later, even with the token;
- anyone with the token counts as a worker, and its metrics are trusted as far as they are possible
  (`confman_tui.load.workers.protocol.plausibility`). The number of connections, and the memory that each can occupy in
  the master, are bounded (`confman_tui.load.workers.protocol.gate`): libzmq alone would collect the parts of a message
  without limit.

Chosen over an HMAC of our own because Locust's sockets (`locust.rpc.zmqrpc`) are plain pyzmq ones, and pyzmq's wheels
hold libzmq with CURVE. For a message of 100 bytes the cost is lost in the noise of the 21 µs that it takes without
encryption; one of 50 KB takes 55 µs more. A worker sends some sixty messages a second, most of them small.
"""

import contextlib
import errno
import hmac
import socket
import struct
from collections.abc import Callable
from typing import Any

import gevent
import zmq
import zmq.green
from gevent import socket as green
from gevent.queue import Queue
from locust.exception import RPCError
from locust.rpc import Message
from locust.rpc.zmqrpc import BaseSocket
from zmq.utils import z85

from confman_tui.core.supervision import start_thread
from confman_tui.load.workers.protocol import envelope
from confman_tui.load.workers.protocol.envelope import MAX_MASTER_MESSAGE_BYTES, InvalidMessage
from confman_tui.load.workers.protocol.gate import HANDSHAKE_TIMEOUT_S, BadSender, GatedConnection
from confman_tui.load.workers.protocol.listeners import listen, private_socket_pair
from confman_tui.settings.values import format_host_port

MAX_UNJOINED_CONNECTIONS = 128
"""The limit on connections of workers not yet admitted. All possible workers (64 local, 64 remote) fit at once."""
MAX_UNJOINED_BYTES = 8 << 20
"""The limit of buffered bytes for all unjoined connections together."""
_MAX_QUEUED_MESSAGES = 32
"""The size of the queue of received messages; further messages wait in their connections' buffers."""
_KEEPALIVE_IDLE_S = 30
_CONNECT_TIMEOUT_MS = 3000
_ACCEPT_RETRY_S = 0.1
_CONTEXT_END_TIMEOUT_S = 2.0
_HANDSHAKE_FAILED_EVENTS = (
    zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL | zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL | zmq.EVENT_HANDSHAKE_FAILED_AUTH
)
_MONITOR_ADDRESS = "inproc://handshakes"


def master_keys(token: str) -> tuple[bytes, bytes]:
    """Derive the master's public and secret key, in Z85, from a hex token. A Curve25519 secret key is any 32 bytes, so
    a keyed hash of a label suffices (as in HKDF's expansion, RFC 5869)."""
    secret = z85.encode(hmac.digest(bytes.fromhex(token), b"confman-tui workers: key of the master", "sha256"))
    return zmq.curve_public(secret), secret


class ListenError(RPCError):
    """The master can't listen. The text avoids Locust's wording for a taken port, which would make Locust exit."""

    def __init__(self, error: OSError) -> None:
        super().__init__(error.strerror or str(error))
        self.port_taken = error.errno == errno.EADDRINUSE


class MasterSocket:
    """The master's encrypted socket, in place of ``locust.rpc.zmqrpc.Server``. Used on one hub's thread."""

    def __init__(
        self,
        host: str,
        port: int,
        token: str,
        on_refused: Callable[[], None],
        on_invalid_message: Callable[[str | None, str], None],
        has_joined: Callable[[str], bool],
    ) -> None:
        """Listen on ``host`` (``*``: all interfaces) and ``port`` (0: a free port). Raises ListenError. ``on_refused``
        is called when libzmq drops a connection, usually in the handshake. ``on_invalid_message`` gets a connection's
        ID (None if invalid) and the reason why its message was dropped."""
        self.secret = master_keys(token)[1]
        self._on_refused = on_refused
        self._on_invalid = on_invalid_message
        self._has_joined = has_joined
        self._connections: dict[int, GatedConnection] = {}
        self._by_client_id: dict[str, GatedConnection] = {}
        """The latest connection with each id. Only a worker and its master know the worker's id."""
        self._queue: Any = Queue(_MAX_QUEUED_MESSAGES)
        self._closing = False
        try:
            for each in private_socket_pair()[:2]:
                each.close()  # fails early if there is no writable temporary folder
            listeners = listen(host, port)
        except OSError as error:
            raise ListenError(error) from None
        self.port: int = listeners[0].getsockname()[1]
        self.context: Any = zmq.green.Context()
        self._listeners = [green.socket(fileno=each.detach()) for each in listeners]
        self._acceptors = [gevent.spawn(self._accept, each) for each in self._listeners]

    def recv_from_client(self) -> tuple[str, Message]:
        """Return the next valid message with its connection's id. Raises RPCError once the socket is closed."""
        while not self._closing:
            connection, data = self._queue.get()
            if connection is None:
                break
            connection.on_consumed(len(data))
            client_id = connection.client_id
            try:
                if client_id is None:
                    raise InvalidMessage("its connection has no proper name")
                return client_id, envelope.decode_from_worker(client_id, data)
            except InvalidMessage as error:
                self._on_invalid(client_id, str(error))
        raise RPCError("the socket was closed")

    def send_to_client(self, message: Message) -> None:
        """Send a message to the worker that it names, if that is connected. Never waits. Raises RPCError."""
        connection = self._by_client_id.get(message.node_id)
        if connection is None:
            return
        try:
            connection.send(message.serialize())  # type: ignore[no-untyped-call]
        except zmq.ZMQError as error:
            raise RPCError("ZMQ sent failure") from error

    def close(self, linger: int | None = None) -> None:
        """Close all connections and ZeroMQ's context. Queued messages have ``linger`` milliseconds to go out."""
        if self._closing:
            return
        self._closing = True
        gevent.killall(self._acceptors)
        for listener in self._listeners:
            listener.close()
        connections = list(self._connections.values())
        leaving = [each.flush(linger or 0) for each in connections]
        if linger:
            gevent.joinall([each for each in leaving if each is not None], timeout=linger / 1000)
        for each in connections:
            each.close()
        # libzmq may never return from this, and it would take the engine's thread with it.
        ending = start_thread(self.context.term, name="end of the workers' port")
        ending.join((linger or 0) / 1000 + _CONTEXT_END_TIMEOUT_S)
        if not self._queue.full():
            self._queue.put((None, b""))

    # -- see Gatekeeper

    @property
    def has_backlog(self) -> bool:
        """Whether received messages are waiting for `recv_from_client`."""
        return not self._queue.empty()

    def free_buffer_space(self, connection: GatedConnection) -> None:
        """Close the connections of workers not yet admitted, largest buffer first, while together they exceed
        `MAX_UNJOINED_BYTES`, so that they can't crowd out other connections."""
        if not self._is_unjoined(connection):
            return
        unjoined = [each for each in self._connections.values() if self._is_unjoined(each)]
        while sum(each.buffered_bytes for each in unjoined) > MAX_UNJOINED_BYTES:
            largest = max(unjoined, key=lambda each: each.buffered_bytes)
            why = f"more than {MAX_UNJOINED_BYTES >> 20} MB of nobody who has joined"
            if largest is connection:
                raise BadSender(why)
            self.on_invalid(largest, why)
            largest.close()
            unjoined.remove(largest)

    def on_message(self, connection: GatedConnection, data: bytes) -> None:
        if connection.client_id is not None:
            self._register_client_id(connection, connection.client_id)
        self._queue.put((connection, data))

    def on_invalid(self, connection: GatedConnection, reason: str) -> None:
        if connection.authenticated and not self._closing:
            self._on_invalid(connection.client_id, reason)

    def on_closed(self, connection: GatedConnection, *, refused: bool) -> None:
        self._connections.pop(connection.number, None)
        if self._by_client_id.get(connection.client_id or "") is connection:
            del self._by_client_id[connection.client_id or ""]
        if refused and not self._closing:
            self._on_refused()

    # --

    def _register_client_id(self, connection: GatedConnection, client_id: str) -> None:
        known = self._by_client_id.get(client_id)
        if known is None or known.number < connection.number:
            self._by_client_id[client_id] = connection

    def _is_unjoined(self, connection: GatedConnection) -> bool:
        client_id = connection.client_id
        return (
            client_id is None or self._by_client_id.get(client_id) is not connection or not self._has_joined(client_id)
        )

    def _accept(self, listener: Any) -> None:
        while True:
            try:
                peer_socket, _address = listener.accept()
                peer_socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                peer_socket.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
                if hasattr(socket, "TCP_KEEPIDLE"):
                    peer_socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, _KEEPALIVE_IDLE_S)
            except OSError:
                gevent.sleep(_ACCEPT_RETRY_S)  # out of file descriptors, or the connection is gone already
                continue
            connection = GatedConnection(peer_socket, self)
            self._connections[connection.number] = connection
            unjoined = [each for each in self._connections.values() if self._is_unjoined(each)]
            if len(unjoined) > MAX_UNJOINED_CONNECTIONS:
                # drop connections that have not proved the token, the oldest first: a worker proves it within
                # milliseconds
                min(unjoined, key=lambda each: (each.authenticated, each.number)).close(refused=True)
            gevent.sleep(0)


class WorkerSocket(BaseSocket):
    """A worker's encrypted socket, in place of ``locust.rpc.zmqrpc.Client``."""

    def __init__(self, host: str, port: int, identity: str, token: str, on_refused: Callable[[], None]) -> None:
        """Connect to the master under the name ``identity``. ``on_refused`` is called when a handshake fails."""
        super().__init__(zmq.DEALER, BaseSocket.ipv4_only(self, host, port))  # type: ignore[no-untyped-call]
        zmq_socket: Any = self.socket
        zmq_socket.setsockopt(zmq.HANDSHAKE_IVL, int(HANDSHAKE_TIMEOUT_S * 1000))
        zmq_socket.monitor(_MONITOR_ADDRESS, _HANDSHAKE_FAILED_EVENTS | zmq.EVENT_CONNECTED | zmq.EVENT_CONNECT_RETRIED)
        self._handshake_event_socket: Any = zmq_socket.context.socket(zmq.PAIR)
        # libzmq's own thread waits for room in this queue
        self._handshake_event_socket.setsockopt(zmq.RCVHWM, 0)
        self._handshake_event_socket.connect(_MONITOR_ADDRESS)
        self._on_refused = on_refused
        self._watcher = gevent.spawn(self._monitor_handshakes)
        zmq_socket.setsockopt(zmq.IDENTITY, identity.encode())
        public, secret = zmq.curve_keypair()
        zmq_socket.setsockopt(zmq.CURVE_PUBLICKEY, public)
        zmq_socket.setsockopt(zmq.CURVE_SECRETKEY, secret)
        zmq_socket.setsockopt(zmq.CURVE_SERVERKEY, master_keys(token)[0])
        zmq_socket.setsockopt(zmq.MAXMSGSIZE, MAX_MASTER_MESSAGE_BYTES)
        # the master accepts only a limited number at once; further messages wait here
        zmq_socket.setsockopt(zmq.SNDHWM, 0)
        zmq_socket.setsockopt(zmq.IPV6, 1)  # beside IPv4
        zmq_socket.setsockopt(zmq.CONNECT_TIMEOUT, _CONNECT_TIMEOUT_MS)
        self.host, self._port, self._unreachable = host, port, False
        zmq_socket.connect(f"tcp://{format_host_port(host, port)}")

    def try_next_address(self, name: str) -> None:
        """If connecting fails, go on to the next address of this host name. libzmq only ever tries one, IPv6 first."""
        if not self._unreachable:
            return
        try:
            found = socket.getaddrinfo(name, self._port, type=socket.SOCK_STREAM)
        except OSError:
            return
        hosts = sorted({str(info[-1][0]) for info in found})
        if len(hosts) == 1 and self.host == name:
            return
        zmq_socket: Any = self.socket
        zmq_socket.setsockopt(zmq.LINGER, 0)  # or it would keep trying to deliver to the old address
        with contextlib.suppress(zmq.ZMQError):
            zmq_socket.disconnect(f"tcp://{format_host_port(self.host, self._port)}")
        self.host = hosts[(hosts.index(self.host) + 1) % len(hosts)] if self.host in hosts else hosts[0]
        self._unreachable = False
        zmq_socket.connect(f"tcp://{format_host_port(self.host, self._port)}")

    def send(self, msg: Message) -> None:
        """Send without waiting. Raises RPCError if libzmq gave up because the peer speaks another protocol."""
        data = msg.serialize()  # type: ignore[no-untyped-call]
        socket: Any = self.socket
        try:
            socket.send(data, zmq.NOBLOCK)
        except zmq.ZMQError as error:
            raise RPCError("ZMQ sent failure") from error

    def recv(self) -> Message:
        """Return the next message. Raises RPCError if it is invalid, or the socket is broken."""
        socket: Any = self.socket
        try:
            data = socket.recv()
            while socket.getsockopt(zmq.RCVMORE):
                socket.recv()
                data = b""
        except zmq.ZMQError as error:
            raise RPCError("ZMQ network broken") from error
        try:
            return envelope.decode_from_master(data)
        except InvalidMessage as error:
            raise RPCError(f"no message of a master: {error}") from None

    def _monitor_handshakes(self) -> None:
        with contextlib.suppress(zmq.ZMQError):
            while True:
                event = self._handshake_event_socket.recv_multipart()
                kind = struct.unpack("=Hi", event[0])[0] if len(event[0]) == 6 else 0
                self._unreachable = kind == zmq.EVENT_CONNECT_RETRIED
                if kind & _HANDSHAKE_FAILED_EVENTS:
                    self._on_refused()

    def close(self, linger: int | None = None) -> None:
        """Close the socket, and wait up to ``linger`` milliseconds for its queued messages to go out."""
        self._watcher.kill(block=False)
        with contextlib.suppress(zmq.ZMQError):
            self.socket.disable_monitor()
        self._handshake_event_socket.close(linger=0)
        super().close(linger=linger)  # type: ignore[no-untyped-call]
        if linger:
            # Closing does not wait: libzmq sends on its own thread, which would end with the process.
            self.socket.context.term()
