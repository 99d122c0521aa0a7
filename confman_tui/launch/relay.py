"""The process that carries the Raft traffic between the demo's etcd members, and delays or blocks it. Each ordered pair
of members has its own socket, so the relay knows both ends of a connection without reading it. A cut link buffers its
bytes, as TCP does while packets are dropped. The process's argument is the folder for the sockets."""

from __future__ import annotations

import asyncio
import itertools
import math
import os
from collections import deque
from collections.abc import Sequence
from functools import partial
from time import monotonic
from typing import cast

import msgspec

from confman_tui.core import event_loop
from confman_tui.core.child_process.inside import STDIN, STDOUT, end_with_program
from confman_tui.core.child_process.pipes import MessagePipe, receive

MAX_BUFFERED_BYTES = 4 * 1024 * 1024
"""The buffer limit for each direction of a connection. Beyond it the relay stops reading, so the sender has to wait."""
_CHUNK_OVERHEAD_BYTES = 128
"""The memory that a buffered chunk needs besides its data."""


class LinkStates(msgspec.Struct, frozen=True):
    """A message to the relay with the state of all links. The relay responds with ``true`` once it is applied."""

    delay_s: dict[str, float]
    """The one-way delay of what each member sends, by member name."""
    cut: frozenset[tuple[str, str]] = frozenset()
    """Pairs of members, in either order, between which nothing passes."""


def socket_name(caller: str, callee: str) -> str:
    return f"{caller}-to-{callee}"


class _MemberConnection(asyncio.Protocol):
    """The relay's connection with one member. What that member sends is passed on to `other`."""

    other: _MemberConnection

    def __init__(self, relay: Relay, member: str) -> None:
        self._relay = relay
        self._member = member
        self._transport: asyncio.Transport | None = None
        self._buffer: deque[tuple[float, bytes]] = deque()
        """Chunks that wait to be forwarded, with their arrival times. An empty chunk marks the end of the stream."""
        self._buffer_bytes = 0
        self._timer: asyncio.TimerHandle | None = None
        self._delay_s = 0.0
        self._cut = self._congested = self._reading_paused = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        if self not in self._relay.open_sides:
            # The other end is gone already. Left open, this connection would keep the member from dialing again.
            self.close()
            return
        self.apply_link_states()
        self.other.forward()

    def apply_link_states(self) -> None:
        network, pair = self._relay.network, (self._member, self.other._member)
        self._delay_s, self._cut = network.delay_s[self._member], pair in network.cut or pair[::-1] in network.cut
        self.forward()

    def data_received(self, data: bytes) -> None:
        target = self.other._transport
        if target is not None and not (self._buffer or self._delay_s or self._cut or self.other._congested):
            target.write(data)
            return
        self._buffer.append((monotonic(), data))
        self._buffer_bytes += len(data) + _CHUNK_OVERHEAD_BYTES
        self.forward()

    def connection_lost(self, exc: Exception | None) -> None:
        self._transport = None
        # Members keep reconnecting over a cut link: what they have given up on must not pile up.
        if self._cut or self.other not in self._relay.open_sides:
            self.close()
        else:
            self.data_received(b"")

    def pause_writing(self) -> None:
        self._congested = True

    def resume_writing(self) -> None:
        self._congested = False
        self.other.forward()

    def forward(self) -> None:
        """Send the buffered chunks whose delay has passed to the other member, and set a timer for the next chunk."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        target = self.other._transport
        while self._buffer and target is not None and not (self._cut or self.other._congested):
            if (wait_s := self._buffer[0][0] + self._delay_s - monotonic()) > 0:
                # Timers have a resolution of milliseconds.
                self._timer = asyncio.get_running_loop().call_later(math.ceil(wait_s * 1000) / 1000, self.forward)
                break
            _, data = self._buffer.popleft()
            self._buffer_bytes -= len(data) + _CHUNK_OVERHEAD_BYTES
            if data:
                target.write(data)
            else:
                self.close()
        if self._transport is not None and self._reading_paused != (self._buffer_bytes > MAX_BUFFERED_BYTES):
            self._reading_paused = not self._reading_paused
            (self._transport.pause_reading if self._reading_paused else self._transport.resume_reading)()

    def close(self) -> None:
        """Close the connections with both members, and drop the buffered data."""
        for end in (self, self.other):
            self._relay.open_sides.discard(end)
            end._buffer.clear()
            transport, end._transport = end._transport, None
            if transport is not None:
                transport.close()


class Relay:
    """All connections between the members. Member NAME listens on ``../NAME/NAME:0``."""

    def __init__(self, network: LinkStates) -> None:
        self.network = network
        self.open_sides: set[_MemberConnection] = set()
        """Both ends of each relayed connection that has not been closed."""
        self._servers: list[asyncio.Server] = []
        """Kept only as references, because uvloop closes a Unix server that nothing refers to."""
        self._connect_tasks: set[asyncio.Task[None]] = set()

    async def listen(self, members: Sequence[str]) -> None:
        for pair in itertools.permutations(members, 2):
            accept = partial(self._accept, *pair)
            self._servers.append(await asyncio.get_running_loop().create_unix_server(accept, socket_name(*pair)))

    def apply(self, network: LinkStates) -> None:
        self.network = network
        for end in tuple(self.open_sides):
            end.apply_link_states()

    def _accept(self, caller: str, callee: str) -> _MemberConnection:
        near, far = _MemberConnection(self, caller), _MemberConnection(self, callee)
        near.other, far.other = far, near
        self.open_sides.update((near, far))
        task = asyncio.get_running_loop().create_task(self._dial(far, f"../{callee}/{callee}:0"))
        self._connect_tasks.add(task)
        task.add_done_callback(self._connect_tasks.discard)
        return near

    async def _dial(self, callee_side: _MemberConnection, path: str) -> None:
        try:
            await asyncio.get_running_loop().create_unix_connection(lambda: callee_side, path)
        except OSError:
            callee_side.close()


async def _serve(network: LinkStates) -> None:
    relay, ended = Relay(network), asyncio.Event()
    await relay.listen(tuple(network.delay_s))

    def on_network(changed: LinkStates) -> None:
        relay.apply(changed)
        pipe.send(True)

    pipe = MessagePipe(asyncio.get_running_loop(), STDIN, STDOUT, LinkStates, on_network, ended.set)
    pipe.send(True)
    await ended.wait()


def main() -> None:
    (folder,) = end_with_program()
    os.chdir(folder)  # a socket's path may have only about a hundred characters
    event_loop.run(_serve(receive(STDIN, LinkStates)))


if __name__ == "__main__":
    main()
