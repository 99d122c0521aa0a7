"""The Raft links between the nodes: PySyncObj's `Transport` on Unix sockets, in the server's own event loop.

Unix sockets in the nodes' folders, rather than TCP: they need no second set of ports, nodes find each other whatever
their HTTP ports are, and the folder's permissions keep other users out. Each node opens one connection to each other
node for its own messages, so each direction keeps its order. Nothing polls: a message is handled when it arrives.
"""

import asyncio
import pickle
import struct
from collections.abc import Callable
from pathlib import Path
from typing import Any, cast

from pysyncobj.node import Node
from pysyncobj.transport import Transport

from confman_tui.core.event_loop import sleep_or_until_set, start_task
from confman_tui.core.link_impairment import Impair
from confman_tui.demo.node_contract import Heal, Isolate, NodeCommand, Partition
from confman_tui.demo.raft.impairment import Impairment
from confman_tui.demo.raft.log_matching import Message, plain_loads

SOCKET_NAME = "raft.sock"
RECONNECT_INTERVAL_S = 0.1
MAX_QUEUED_BYTES = 4 * 1024 * 1024
"""Beyond this, log entries for a node that doesn't read are dropped; the node requests them later."""
_LENGTH_PREFIX = struct.Struct("<Q")


class _FramedConnection(asyncio.Protocol):
    """A connection that carries length-prefixed, pickled messages."""

    def __init__(
        self, on_message: Callable[[_FramedConnection, Any], None], on_lost: Callable[[_FramedConnection], None]
    ) -> None:
        self._on_message = on_message
        self._on_lost = on_lost
        self._buffer = bytearray()
        self.transport: asyncio.Transport | None = None
        self.peer: Node | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)  # uvloop's transport is one in all but name

    def data_received(self, data: bytes) -> None:
        buffer = self._buffer
        buffer += data
        at = 0
        while len(buffer) - at >= _LENGTH_PREFIX.size:
            (size,) = _LENGTH_PREFIX.unpack_from(buffer, at)
            end = at + _LENGTH_PREFIX.size + size
            if end > len(buffer):
                break
            # a view, to avoid copying a message with large values
            with memoryview(buffer) as view, view[at + _LENGTH_PREFIX.size : end] as part:
                message = plain_loads(part)
            at = end
            self._on_message(self, message)
        if at:
            del buffer[:at]

    def connection_lost(self, exc: Exception | None) -> None:
        self._on_lost(self)

    def send(self, message: Any) -> None:
        if self.transport is not None and not self.transport.is_closing():
            data = pickle.dumps(message, protocol=5)
            self.transport.write(_LENGTH_PREFIX.pack(len(data)))
            self.transport.write(data)

    @property
    def queued_bytes(self) -> int:
        return self.transport.get_write_buffer_size() if self.transport is not None else 0

    def abort(self) -> None:
        if self.transport is not None:
            self.transport.abort()


class Links(Transport):  # type: ignore[misc]  # the library has no types
    """Connects this node to its peers. Their messages go to `on_message`; `deliver` passes a message on to PySyncObj.
    The working directory must be the node's folder: socket paths are relative to stay below about 100 characters."""

    def __init__(self, name: str, peers: tuple[str, ...], silence_timeout_s: float, rtt_s: float = 0.0) -> None:
        super().__init__(None, None, [])
        self.node = Node(name)
        self.peers = {peer: Node(peer) for peer in peers}
        self.on_message: Callable[[Node, Message], None] = lambda _node, _message: None
        self.before_sending: Callable[[Node, Message], Message] = lambda _node, message: message
        """Called for each outgoing message; returns the message to send in its place."""
        self.on_link_lost: Callable[[Node], None] = lambda _node: None
        """Called when an outgoing link closes; messages in transit may have been lost."""
        self._silence_timeout_s = silence_timeout_s
        self._outgoing: dict[str, _FramedConnection] = {}
        """Links that the peer has accepted."""
        self._incoming: set[_FramedConnection] = set()
        self._connected: set[str] = set()
        self._last_message_at: dict[str, float] = {}
        self._reconnect_events: dict[str, asyncio.Event] = {}
        self._tasks: list[asyncio.Task[None]] = []
        self._server: asyncio.AbstractServer | None = None
        self._blocked_peers: set[str] = set()
        self._impairment = Impairment(rtt_s / 2)
        """Simulates network delay and message loss on these links."""

    # -- lifecycle

    async def open(self) -> None:
        loop = asyncio.get_running_loop()
        Path(SOCKET_NAME).unlink(missing_ok=True)  # noqa: ASYNC240  # once, before anything is served
        self._server = await loop.create_unix_server(self._accept, SOCKET_NAME)
        for name in self.peers:
            self._reconnect_events[name] = asyncio.Event()
            self._tasks.append(start_task(self._keep_connected(name)))

    def destroy(self) -> None:
        for task in self._tasks:
            task.cancel()
        self._impairment.close()
        if self._server is not None:
            self._server.close()
        self._abort_all_connections()

    def _abort_all_connections(self) -> None:
        for link in (*self._outgoing.values(), *self._incoming):
            link.abort()

    # -- faults

    def apply_fault(self, command: NodeCommand) -> None:
        match command:
            case Isolate():
                self._blocked_peers.update(self.peers)
                self._abort_all_connections()
            case Partition(peer):
                self._blocked_peers.add(peer)
                incoming = (link for link in self._incoming if link.peer is self.peers[peer])
                for link in (self._outgoing.get(peer), *incoming):
                    if link is not None:
                        link.abort()
            case Impair():
                self._impairment.add(command)
            case Heal():
                self._blocked_peers.clear()
                self._impairment.heal()
                for event in self._reconnect_events.values():
                    event.set()

    # -- outgoing

    async def _keep_connected(self, name: str) -> None:
        loop = asyncio.get_running_loop()
        node, wake = self.peers[name], self._reconnect_events[name]
        path = f"../{name}/{SOCKET_NAME}"
        while True:
            if name not in self._blocked_peers:
                welcomed, lost = asyncio.Event(), asyncio.Event()
                frames = _FramedConnection(lambda _link, _message, e=welcomed: e.set(), lambda _link, e=lost: e.set())  # type: ignore[misc]
                try:
                    await loop.create_unix_connection(lambda f=frames: f, path)  # type: ignore[misc]
                except OSError:
                    pass
                else:
                    frames.send(self.node.id)
                    await self._serve_link(name, node, frames, welcomed, lost)
            wake.clear()
            await sleep_or_until_set(RECONNECT_INTERVAL_S, wake)

    async def _serve_link(
        self, name: str, node: Node, connection: _FramedConnection, handshake_done: asyncio.Event, lost: asyncio.Event
    ) -> None:
        waiting = [start_task(handshake_done.wait()), start_task(lost.wait())]
        try:
            await asyncio.wait(waiting, return_when=asyncio.FIRST_COMPLETED)
            if handshake_done.is_set() and not lost.is_set() and name not in self._blocked_peers:
                self._outgoing[name] = connection
                self._last_message_at[name] = asyncio.get_running_loop().time()
                self._set_connected(name, True)
                await lost.wait()
        finally:
            for task in waiting:
                task.cancel()
            connection.abort()
            if self._outgoing.get(name) is connection:
                del self._outgoing[name]
                self.on_link_lost(node)
                self._set_connected(name, False)

    # -- incoming

    def _accept(self) -> _FramedConnection:
        link = _FramedConnection(self._on_received, self._incoming.discard)
        self._incoming.add(link)
        return link

    def _on_received(self, link: _FramedConnection, message: Any) -> None:
        if link.peer is None:
            link.peer = self.peers.get(message) if isinstance(message, str) else None
            if link.peer is None or link.peer.id in self._blocked_peers:
                link.abort()
                return
            link.send("welcome")
            self._reconnect_events[link.peer.id].set()  # the node is there: don't wait for the next attempt
            return
        name = link.peer.id
        if name in self._blocked_peers or self._impairment.drops_incoming_message(message):
            return
        self._last_message_at[name] = asyncio.get_running_loop().time()
        if name in self._outgoing:
            self._set_connected(name, True)
        if message["type"] == "ping":
            self.send(link.peer, {"type": "pong"})
        elif message["type"] != "pong":
            self.on_message(link.peer, message)

    # -- connected peers

    def _set_connected(self, name: str, connected: bool) -> None:
        if connected == (name in self._connected):
            return
        if connected:
            self._connected.add(name)
            self._onNodeConnected(self.peers[name])
        else:
            self._connected.discard(name)
            self._onNodeDisconnected(self.peers[name])

    @property
    def connected(self) -> frozenset[str]:
        """The nodes that are connected and have sent something recently."""
        return frozenset(self._connected)

    def ping_peers(self) -> None:
        for node in self.peers.values():
            self.send(node, {"type": "ping"})

    def disconnect_silent_peers(self, *, reset_timers: bool) -> None:
        """Count peers as disconnected after a long silence, which is needed because a paused node's sockets stay open.
        A node that sees no peer starts no elections, so terms don't rise while the others are paused. ``reset_timers``
        resets the silence timers instead; pass it when this process itself was paused."""
        now = asyncio.get_running_loop().time()
        for name in tuple(self._connected):
            if reset_timers:
                self._last_message_at[name] = now
            elif now - self._last_message_at[name] > self._silence_timeout_s:
                self._set_connected(name, False)

    # -- sending

    def send(self, node: Node, message: Message) -> bool:
        """Send a message, or drop it and return False if the link is down or congested; Raft tolerates that."""
        link = self._outgoing.get(node.id)
        if link is None:
            return False
        if (link.queued_bytes > MAX_QUEUED_BYTES or self._impairment.queue_full) and "prevLogIdx" in message:
            return False
        self._impairment.send(link.send, self.before_sending(node, message))
        return True

    def deliver(self, node: Node, message: Message) -> None:
        self._onMessageReceived(node, message)
