"""The process that carries the traffic between launched nodes, and delays or blocks it. It reads none of it: the
entrance gives the callee, and the entrance or the process that owns the calling socket gives the caller. The process's
argument is the cluster's folder."""

import asyncio
import os
from functools import partial
from pathlib import Path

from confman_tui.core import event_loop
from confman_tui.core.child_process.error_pipe import pass_errors_to_program
from confman_tui.core.child_process.inside import STDIN, STDOUT, allow_many_open_files, end_with_program
from confman_tui.core.child_process.pipes import MessagePipe, receive, send
from confman_tui.core.event_loop import start_task
from confman_tui.launch.links.link_states import Entrance, LinkStates, RelayPlan
from confman_tui.launch.links.relayed_connection import NO_NODE, RelayedConnection
from confman_tui.launch.links.socks import SocksHandshake
from confman_tui.launch.ports import HOST
from confman_tui.launch.process_tree import SocketOwners

_IDLE_LOOKUP_INTERVAL_S = 0.2
"""While no connection waits for it, callers are looked up this seldom: each look-up reads all sockets of the host."""
_LISTEN_BACKLOG = 1024


class Relay:
    """All connections between the nodes; implements `Network`."""

    def __init__(self, folder: Path) -> None:
        self.states = LinkStates({})
        self.connections: set[RelayedConnection] = set()
        self.seen_nodes: set[str] = set()
        self._owners = SocketOwners(folder)
        self._servers: list[asyncio.Server] = []
        """Kept only as references, because uvloop closes a Unix server that nothing refers to."""
        self._lookup: asyncio.Task[None] | None = None
        self._states_changed = asyncio.Event()

    @property
    def needs_callers(self) -> bool:
        return self.states.has_faults or not self.seen_nodes >= self.states.delay_s.keys()

    async def listen(self, plan: RelayPlan) -> None:
        loop = asyncio.get_running_loop()
        listen_on_port = partial(loop.create_server, host=HOST, backlog=_LISTEN_BACKLOG)
        targets = {port: (node, port) for port, node in plan.node_ports.items()}
        for entrance in plan.entrances:
            accept = partial(self._accept, entrance)
            if isinstance(entrance.address, int):
                targets[entrance.address] = (entrance.callee, int(entrance.target))
                self._servers.append(await listen_on_port(accept, port=entrance.address))
            else:
                self._servers.append(await loop.create_unix_server(accept, entrance.address))
        for node, port in plan.proxies.items():
            self._servers.append(await listen_on_port(partial(SocksHandshake, self, node, targets), port=port))

    def apply(self, states: LinkStates) -> None:
        self.states = states
        self._states_changed.set()
        for connection in tuple(self.connections):
            connection.apply_link_states()

    def _accept(self, entrance: Entrance) -> asyncio.Protocol:
        connection = RelayedConnection(self, entrance.caller, entrance.callee, entrance.target)
        if entrance.caller is None and (self._lookup is None or self._lookup.done()):
            self._lookup = start_task(self._find_callers())
        return connection.near

    async def _find_callers(self) -> None:
        while unknown := [one for one in self.connections if one.caller is None]:
            ports = {one: _ports_of(one.near.transport) for one in unknown if one.near.transport is not None}
            owners = await asyncio.to_thread(self._owners.find, set(ports.values()), self.states.process_groups)
            for connection in unknown:
                if connection in ports or connection.near.has_ended:
                    connection.caller = owners.get(ports.get(connection, (0, 0)), NO_NODE)
                    connection.apply_link_states()
            if not self.needs_callers:
                self._states_changed.clear()
                await event_loop.sleep_or_until_set(_IDLE_LOOKUP_INTERVAL_S, self._states_changed)


def _ports_of(transport: asyncio.Transport) -> tuple[int, int]:
    """Return the local and the remote port as the caller sees them; 0 if the socket is gone."""
    caller, own = (transport.get_extra_info(name) or ("", 0) for name in ("peername", "sockname"))
    return caller[1], own[1]


async def _serve(folder: Path, plan: RelayPlan) -> None:
    relay, ended = Relay(folder), asyncio.Event()
    relay.apply(receive(STDIN, LinkStates))
    await relay.listen(plan)

    def on_states(states: LinkStates) -> None:
        relay.apply(states)
        pipe.send(relay.seen_nodes)

    send(STDOUT, relay.seen_nodes)
    pipe = MessagePipe(asyncio.get_running_loop(), STDIN, STDOUT, LinkStates, on_states, ended.set)
    await ended.wait()


def main() -> None:
    (folder,) = end_with_program()
    pass_errors_to_program()
    allow_many_open_files()
    os.chdir(folder)  # a socket's path may have only about a hundred characters
    event_loop.run(_serve(Path(folder), receive(STDIN, RelayPlan)))


if __name__ == "__main__":
    main()
