"""The ports of a launched cluster's nodes, and of the relay that stands between them to cut or delay their links.

A launch's templates refer to ports by placeholder, and each node has its own port for each name:

    {port}         the node's client port, which is given
    {peer}         any name in `LaunchSpec.ports`: another port at which the node listens
    {relay:peer}   a port of the relay (an "entrance") that leads to the node's ``peer`` port
    {proxy}        the relay's SOCKS5 proxy for the node's own calls
"""

from collections.abc import Sequence

from confman_tui.launch.links.link_states import Entrance, RelayPlan
from confman_tui.launch.ports import HOST, free_ports
from confman_tui.systems.launch import LaunchSpec
from confman_tui.systems.placeholders import PROXY, RELAY_PREFIX, relay_placeholders

_CLIENT_PORT = "port"


class NodePorts:
    """Chooses free ports for a launch's named ports and, with ``relay``, for the relay's entrances that it uses."""

    def __init__(self, spec: LaunchSpec, client_ports: Sequence[int], *, relay: bool) -> None:
        self._spec_names = tuple(spec.ports)
        self._relay_names = relay_placeholders(spec) if relay else ()
        self._by_node: list[dict[str, int]] = []
        """Each node's ports by name."""

        names = (*self._spec_names, *self._relay_names)
        free = iter(free_ports(len(client_ports) * len(names), besides=client_ports))
        for client_port in client_ports:
            ports = {_CLIENT_PORT: client_port}
            for name in names:
                ports[name] = next(free)
            self._by_node.append(ports)

    @property
    def peer_ports(self) -> list[int]:
        """All ports of the nodes and the relay but the client ports."""
        peer_ports = []
        for ports in self._by_node:
            peer_ports += [port for name, port in ports.items() if name != _CLIENT_PORT]
        return peer_ports

    def named(self, index: int) -> list[int]:
        """Return a node's ports for `LaunchSpec.ports`."""
        return [self._by_node[index][name] for name in self._spec_names]

    def relay_values(self, index: int) -> dict[str, str]:
        """Return a node's values of the placeholders that lead to the relay."""
        ports = self._by_node[index]
        values = {name: str(ports[name]) for name in self._relay_names}
        if PROXY in values:
            values[PROXY] = f"socks5://{HOST}:{ports[PROXY]}"
        return values

    def relay_plan(self, node_names: Sequence[str]) -> RelayPlan:
        """Return where the relay listens, and where each of its ports leads."""
        entrances = []
        proxy_by_node = {}
        node_by_port = {}
        for node, ports in zip(node_names, self._by_node, strict=True):
            for name in self._relay_names:
                if name == PROXY:
                    proxy_by_node[node] = ports[name]
                else:
                    target_port = ports[name.removeprefix(RELAY_PREFIX)]
                    entrances.append(Entrance(ports[name], target_port, node))
            for name in (_CLIENT_PORT, *self._spec_names):
                node_by_port[ports[name]] = node
        return RelayPlan(entrances=tuple(entrances), proxies=proxy_by_node, node_ports=node_by_port)
