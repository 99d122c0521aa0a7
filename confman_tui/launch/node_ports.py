"""The ports of a launched cluster's nodes and of the relay in front of them."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.launch.links.link_states import Entrance, RelayPlan
from confman_tui.launch.ports import HOST, free_ports
from confman_tui.systems.launch import LaunchSpec
from confman_tui.systems.placeholders import PROXY, RELAY_PREFIX, relay_placeholders


class NodePorts:
    """Chooses free ports for a launch's named ports and, with ``relay``, for the relay's entrances that it uses."""

    def __init__(self, spec: LaunchSpec, client_ports: Sequence[int], *, relay: bool) -> None:
        self._own_names = ("port", *spec.ports)
        self._relay_names = relay_placeholders(spec) if relay else ()
        names = (*spec.ports, *self._relay_names)
        free = iter(free_ports(len(client_ports) * len(names), besides=client_ports))
        self._by_node = [{"port": port, **{name: next(free) for name in names}} for port in client_ports]

    @property
    def peer_ports(self) -> list[int]:
        """All ports of the nodes and the relay but the client ports."""
        return [port for ports in self._by_node for name, port in ports.items() if name != "port"]

    def named(self, index: int) -> list[int]:
        """Return a node's ports for `LaunchSpec.ports`."""
        return [self._by_node[index][name] for name in self._own_names[1:]]

    def relay_values(self, index: int) -> dict[str, str]:
        """Return a node's values of the placeholders that lead to the relay."""
        ports = self._by_node[index]
        return {name: (f"socks5://{HOST}:" if name == PROXY else "") + str(ports[name]) for name in self._relay_names}

    def relay_plan(self, node_names: Sequence[str]) -> RelayPlan:
        nodes = dict(zip(node_names, self._by_node, strict=True))
        return RelayPlan(
            tuple(
                Entrance(ports[name], ports[name.removeprefix(RELAY_PREFIX)], node)
                for node, ports in nodes.items()
                for name in self._relay_names
                if name != PROXY
            ),
            {node: ports[PROXY] for node, ports in nodes.items() if PROXY in self._relay_names},
            {ports[name]: node for node, ports in nodes.items() for name in self._own_names},
        )
