"""One connection through the relay. A cut link buffers its bytes, as TCP does while packets are dropped.

The relay is a proxy between the nodes of a local cluster, which can cut or delay the link between two nodes. The
*caller* opens a connection, and the *callee* is the node that it wants to reach. The relay has a socket with each of
them (`_Side`): the *near* side with the caller, and the *far* side with the callee.
"""

import asyncio
import time
from collections import deque
from collections.abc import Callable
from typing import Protocol, cast

from confman_tui.core.event_loop import start_task
from confman_tui.launch.links.link_states import Address, LinkStates
from confman_tui.launch.ports import HOST

MAX_BUFFERED_BYTES = 4 * 1024 * 1024
"""The buffer limit for each direction of a connection. Beyond it the relay stops reading, so the sender has to wait."""
NO_NODE = ""
"""The caller of a connection whose socket belongs to none of the nodes, such as a client's."""
_CHUNK_OVERHEAD_BYTES = 128
"""The memory that a buffered chunk needs besides its data."""
_TIMER_RESOLUTION_S = 0.001
_WAKE_UP_S = 0.0003
"""About how long the relay takes to wake up and send a delayed chunk. It starts that much early, but by no more than
`_MAX_EARLY_SHARE` of the delay."""
_MAX_EARLY_SHARE = 0.06


class Network(Protocol):
    """What a connection needs from the relay."""

    states: LinkStates
    connections: set[RelayedConnection]
    seen_nodes: set[str]
    """The nodes whose traffic with a peer has passed."""

    @property
    def needs_callers(self) -> bool:
        """Whether a connection has to wait until its caller is known."""


class RelayedConnection:
    """Connects a caller, whose socket gets the protocol `near`, to the node ``callee``. ``caller`` is None until it is
    known. ``on_dialed`` learns whether the callee accepted the connection, before any of its data is passed on."""

    def __init__(
        self,
        network: Network,
        caller: str | None,
        callee: str,
        target: Address,
        on_dialed: Callable[[bool], None] = lambda accepted: None,
    ) -> None:
        self.caller = caller
        self.is_blocked = True
        self.is_closed = False
        self.near, self._far = _Side(self), _Side(self)
        self.near.other, self._far.other = self._far, self.near
        self._network, self._callee, self._target, self._on_dialed = network, callee, target, on_dialed
        self._dialing: asyncio.Task[None] | None = None
        network.connections.add(self)

    def on_connected(self, side: _Side) -> None:
        if self.is_closed:
            # Left open, this connection would keep the node from dialing again.
            side.close()
            return
        if side is self._far:
            self._on_dialed(True)
        self.apply_link_states()

    def apply_link_states(self) -> None:
        if self.is_closed:
            return
        states, caller, callee = self._network.states, self.caller, self._callee
        has_ended = self.near.has_ended or self._far.has_ended
        if caller is None:
            self.is_blocked = self._network.needs_callers
        elif caller == NO_NODE:
            # A socket that is closed has no owner any more, so this may have been a peer.
            self.is_blocked = self.near.has_ended and any(callee in pair for pair in states.cut)
        else:
            self.is_blocked = states.is_cut(caller, callee)
        if self.is_blocked and has_ended and caller is not None:
            self.close()  # nodes keep reconnecting over a cut link: what they have given up on must not pile up
            return
        between_nodes = caller not in (NO_NODE, callee)
        self.near.delay_s = states.delay_s[caller or callee] if between_nodes else 0.0
        self._far.delay_s = states.delay_s[callee] if between_nodes else 0.0
        if caller and between_nodes and self._far.transport is not None:
            self._network.seen_nodes.update((caller, callee))
        # A partition drops the SYN. A server that had accepted would wait for the silent caller's handshake.
        if self._dialing is None and not self.is_blocked and self.near.transport is not None:
            self._dialing = start_task(self._dial())
        self.near.forward()
        self._far.forward()

    async def _dial(self) -> None:
        loop = asyncio.get_running_loop()
        try:
            if isinstance(self._target, int):
                await loop.create_connection(lambda: self._far, HOST, self._target)
            else:
                await loop.create_unix_connection(lambda: self._far, self._target)
        except OSError:
            if not self.is_closed:
                self._on_dialed(False)
            self.close()

    def close(self) -> None:
        """Close both sockets, and drop the buffered data."""
        self.is_closed = True
        self._network.connections.discard(self)
        self.near.close()
        self._far.close()


class _Side(asyncio.Protocol):
    """The relay's socket with one end of a connection. What that end sends is passed on to `other`."""

    other: _Side

    def __init__(self, connection: RelayedConnection) -> None:
        self.transport: asyncio.Transport | None = None
        self.delay_s = 0.0
        self.has_ended = False
        """Whether this end will send nothing more."""
        self._connection = connection
        self._buffer: deque[tuple[float, bytes]] = deque()
        """Chunks that wait to be forwarded, with their arrival times."""
        self._buffer_bytes = 0
        self._ended_at = 0.0
        self._timer: asyncio.TimerHandle | asyncio.Future[None] | None = None
        self._congested = self._reading_paused = self._end_forwarded = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)
        self._connection.on_connected(self)

    def data_received(self, data: bytes) -> None:
        other, is_held = self.other, self._buffer or self.delay_s or self._connection.is_blocked
        if other.transport is not None and not (is_held or other._congested):
            other._write(data)
            return
        self._buffer.append((time.monotonic(), data))
        self._buffer_bytes += len(data) + _CHUNK_OVERHEAD_BYTES
        if self._timer is None:
            self.forward()
        else:
            self._limit_buffer()

    def eof_received(self) -> bool:
        """Keep the socket open, because an end that has sent everything may still wait for a response."""
        if not self.has_ended:
            self.has_ended, self._ended_at = True, time.monotonic()
        self._connection.apply_link_states()
        return True

    def connection_lost(self, exc: Exception | None) -> None:
        self.transport = None
        if self.other.transport is None:
            self._connection.close()
        self.eof_received()

    def pause_writing(self) -> None:
        self._congested = True

    def resume_writing(self) -> None:
        self._congested = False
        self.other.forward()

    def forward(self) -> None:
        """Send the other end what has been delayed for long enough, and set a timer for the rest.

        Nothing is sent while the link is cut, the other end is not connected, or its socket is congested. This method
        is called again when such a state ends, so only a delay needs the timer.

        The end of the stream is passed on like a last chunk, after all data and with the same delay. Otherwise a node
        that responds and closes at once would lose its response on a delayed link.
        """
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        other, hold_s = self.other, self.delay_s - min(_WAKE_UP_S, _MAX_EARLY_SHARE * self.delay_s)
        while other.transport is not None and not (self._connection.is_blocked or other._congested):
            if not (self._buffer or self.has_ended):
                break
            arrived_at = self._buffer[0][0] if self._buffer else self._ended_at
            if (wait_s := arrived_at + hold_s - time.monotonic()) > 0:
                self._forward_after(wait_s)
                break
            if not self._buffer:
                self._forward_end(other.transport)
                break
            _, data = self._buffer.popleft()
            self._buffer_bytes -= len(data) + _CHUNK_OVERHEAD_BYTES
            other._write(data)
        self._limit_buffer()

    def _write(self, data: bytes) -> None:
        if self.transport is not None and not self.transport.is_closing():
            self.transport.write(data)

    def _forward_end(self, target: asyncio.Transport) -> None:
        if self.transport is None or self.other._end_forwarded or target.is_closing():
            self._connection.close()
        elif not self._end_forwarded:
            self._end_forwarded = True
            target.write_eof()

    def _forward_after(self, wait_s: float) -> None:
        """The loop's timers count whole milliseconds, so a thread sleeps through the last of them."""
        loop = asyncio.get_running_loop()
        if wait_s > 2 * _TIMER_RESOLUTION_S:
            self._timer = loop.call_later(wait_s - 1.5 * _TIMER_RESOLUTION_S, self.forward)
        else:
            self._timer = loop.run_in_executor(None, _sleep_until, time.monotonic() + wait_s)
            self._timer.add_done_callback(lambda timer: None if timer.cancelled() else self.forward())

    def _limit_buffer(self) -> None:
        is_full = self._buffer_bytes > MAX_BUFFERED_BYTES
        if self.transport is not None and not self.has_ended and self._reading_paused != is_full:
            self._reading_paused = is_full
            (self.transport.pause_reading if is_full else self.transport.resume_reading)()

    def close(self) -> None:
        self._buffer.clear()
        transport, self.transport = self.transport, None
        if transport is not None:
            transport.close()


def _sleep_until(moment: float) -> None:
    time.sleep(max(0.0, moment - time.monotonic()))
