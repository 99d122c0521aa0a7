"""Finds the nodes that run on this machine, and their processes, and tells those from tunnels and proxies.

The process that listens at a node's address need not be the node: it may be ``ssh -L``, Docker's proxy or a load
balancer, whose CPU and memory say nothing about the node. `processes_of` leaves out such forwarders by their names.
`NodeIdentifier` also finds those of other names, by their TCP connections ("links") and open files.
"""

import ipaddress
import socket
import sys
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress

import msgspec
import psutil

from confman_tui.clients.addresses import host_of, is_loopback, port_of
from confman_tui.core.machine.processes import PROCESS_ERRORS, identity_of
from confman_tui.faults.local_process import WILDCARD_ADDRESSES, listening_sockets, strip_ipv4_mapped_prefix

_FORWARDERS = frozenset(
    {
        "docker-proxy",
        "rootlessport",
        "rootlesskit",
        "slirp4netns",
        "pasta",
        "ssh",
        "socat",
        "kubectl",
        "com.docker.backend",
        "gvproxy",
        "vpnkit",
        "passt",
        "pasta.avx2",
        "sshd",
        "stunnel",
        "haproxy",
        "nginx",
        "envoy",
        "caddy",
        "traefik",
    }
)
"""Proxies that may listen in place of a node: their CPU is not the node's."""
_BRIDGE_PREFIXES = ("docker", "br-", "veth", "virbr", "cni", "podman", "lxc", "lxd", "incus")
"""The names of the interfaces to this machine's containers and virtual machines."""
_MIN_RETRY_S = 0.5
_MAX_RETRY_S = 60.0

_Subnet = ipaddress.IPv4Network | ipaddress.IPv6Network


def _resolve_host(node: str) -> frozenset[str]:
    """Return the IP addresses of the node's host; empty if the lookup fails."""
    try:
        entries = socket.getaddrinfo(host_of(node), port_of(node), type=socket.SOCK_STREAM)
    except OSError:
        return frozenset()
    return frozenset(_without_zone(str(socket_address[0])) for *_, socket_address in entries)


def _without_zone(address: str) -> str:
    """Strip the interface from an IPv6 address such as ``fe80::1%eth0``."""
    return address.partition("%")[0]


def local_nodes(nodes: Iterable[str]) -> tuple[str, ...]:
    """Return the nodes at a loopback or local address. Blocks on DNS lookups, so not for an event loop."""
    own_addresses: set[str] = set()
    with suppress(*PROCESS_ERRORS):
        for addresses in psutil.net_if_addrs().values():
            for address in addresses:
                if address.family in (socket.AF_INET, socket.AF_INET6):
                    own_addresses.add(_without_zone(address.address))
    return tuple(node for node in nodes if is_loopback(node) or _resolve_host(node) & own_addresses)


def bridged_nodes(nodes: Iterable[str]) -> tuple[str, ...]:
    """Return the nodes in this machine's containers or virtual machines, by their subnet. Blocks on DNS lookups."""
    try:
        subnets = _bridge_subnets()
    except (*PROCESS_ERRORS, ValueError):
        return ()
    bridged = []
    for node in nodes:
        if any(_is_in_subnet(node, subnet) for subnet in subnets):
            bridged.append(node)
    return tuple(bridged)


def _bridge_subnets() -> list[_Subnet]:
    subnets = []
    for interface, addresses in psutil.net_if_addrs().items():
        if not interface.startswith(_BRIDGE_PREFIXES):
            continue
        for address in addresses:
            if address.family == socket.AF_INET:
                subnets.append(ipaddress.ip_network(f"{address.address}/{address.netmask}", strict=False))
    return subnets


def _is_in_subnet(node: str, subnet: _Subnet) -> bool:
    return any(ipaddress.ip_address(address) in subnet for address in _resolve_host(node))


def processes_of(nodes: Sequence[str]) -> dict[str, psutil.Process]:
    """Return the process that listens at each node's address, where visible. Blocks for up to a few hundred ms."""
    try:
        sockets = listening_sockets()
    except PROCESS_ERRORS:
        return {}
    processes: dict[str, psutil.Process] = {}
    for node in nodes:
        listeners_at_port = [
            (strip_ipv4_mapped_prefix(address), pid)
            for address, port, pid in sockets
            if port == port_of(node) and pid is not None
        ]
        addresses = _resolve_host(node)
        pids = {pid for address, pid in listeners_at_port if address in addresses}
        if not pids:
            pids = {pid for address, pid in listeners_at_port if address in WILDCARD_ADDRESSES}
        if not pids:
            continue
        with suppress(*PROCESS_ERRORS):
            process = psutil.Process(min(pids))
            if not is_known_forwarder(process):
                processes[node] = process
    return processes


class LocalNodeProcess(msgspec.Struct, frozen=True):
    name: str
    """Tells it from every other node's process, and can be a file's name."""
    started_at: float
    """In epoch seconds."""


def local_node_processes(nodes: Collection[str]) -> dict[str, LocalNodeProcess]:
    """Return each node's process. Return none if any node is on another machine, or may be behind a tunnel: a process
    with a forwarder's name, or one that has connected to others and is not known to be a node. Blocks as
    `processes_of` does."""
    processes = processes_of(local_nodes(nodes))
    if len(processes) < len(nodes):
        return {}
    unproven = processes.keys() - _nodes_themselves(processes)
    with suppress(*PROCESS_ERRORS):
        if not any(_Sockets.of(processes[node]).has_connected for node in unproven):
            return {node: _described(node, process) for node, process in processes.items()}
    return {}


def _described(node: str, process: psutil.Process) -> LocalNodeProcess:
    started_at = process.create_time()
    return LocalNodeProcess(f"{port_of(node)}-{identity_of(process.pid) or started_at}", started_at)


def is_known_forwarder(process: psutil.Process) -> bool:
    return process.name() in _FORWARDERS


def only_relays(process: psutil.Process) -> bool:
    """Return whether the process is seen to have opened connections to others, and to store nothing. Only Linux
    shows whether a process writes its files."""
    with suppress(*PROCESS_ERRORS):
        return _Sockets.of(process).has_connected and sys.platform == "linux" and not _writes_a_file(process)
    return False


class NodeIdentifier:
    """Tells the processes that are nodes from those that only listen in their place. Not thread-safe."""

    def __init__(self) -> None:
        self._identified: dict[str, psutil.Process] = {}
        self._candidates: dict[str, psutil.Process] = {}
        self._retry_at = 0.0
        self._retry_s = _MIN_RETRY_S

    def nodes_among(self, processes: Mapping[str, psutil.Process], now: float) -> dict[str, psutil.Process]:
        """Return the processes that are known to be nodes. The others are examined again, less and less often."""
        if processes != self._candidates:
            self._candidates = dict(processes)
            self._retry_at = now
            self._retry_s = _MIN_RETRY_S
        if now >= self._retry_at and len(self._identified_among(processes)) < len(processes):
            self._retry_at = now + self._retry_s
            self._retry_s = min(2 * self._retry_s, _MAX_RETRY_S)
            self._identified |= {node: processes[node] for node in _nodes_themselves(processes)}
        return self._identified_among(processes)

    def _identified_among(self, processes: Mapping[str, psutil.Process]) -> dict[str, psutil.Process]:
        return {node: process for node, process in processes.items() if self._identified.get(node) is process}


def _nodes_themselves(processes: Mapping[str, psutil.Process]) -> set[str]:
    """Return the nodes whose listening process is known to be the node, and not a tunnel or proxy of any name.

    A tunnel is connected to what lies behind it, and stores nothing. So any of these signs shows a node:

    - It is connected to another node.
    - It is connected only to its clients, and writes a file. Such a node is alone, or has its peers on other sockets.
    - It has a database: a file that it both reads and writes, unlike a tunnel's log. Its peers may run elsewhere.

    Blocks for some ms.
    """
    pids = [process.pid for process in processes.values()]
    sockets_by_node = {}
    for node, process in processes.items():
        if pids.count(process.pid) == 1:  # a process that listens for several nodes is none of them
            with suppress(*PROCESS_ERRORS):
                sockets_by_node[node] = _Sockets.of(process)

    owners: dict[tuple[int, int], str] = {}
    for node, sockets in sockets_by_node.items():
        owners.update(dict.fromkeys(sockets.links, node))

    return {
        node
        for node, sockets in sockets_by_node.items()
        if _is_linked_like_a_node(node, sockets_by_node, owners) or _stores_like_a_node(processes[node], sockets)
    }


def _stores_like_a_node(process: psutil.Process, sockets: _Sockets) -> bool:
    if sockets.has_only_clients and _writes_a_file(process):
        return True
    return "r+" in _modes_of_files(process)


def _is_linked_like_a_node(node: str, sockets: Mapping[str, _Sockets], owners: Mapping[tuple[int, int], str]) -> bool:
    """Return whether the process is connected to another node, and not just as a tunnel to that node would be.
    ``owners`` names the node at the local end of each link."""
    own = sockets[node]
    links_to_nodes = []
    for local_port, remote_port in own.links:
        node_at_other_end = owners.get((remote_port, local_port))
        if node_at_other_end not in (None, node):
            links_to_nodes.append((local_port, remote_port))
    if not links_to_nodes:
        return False

    # A tunnel to a listed node accepts no connection from a node, and opens all of its own to one port. If there are
    # only two nodes, a real one may look the same, so any link counts then.
    is_called = any(local_port in own.ports for local_port, _ in links_to_nodes)
    remote_ports = {remote_port for _, remote_port in links_to_nodes}
    return is_called or len(remote_ports) > 1 or len(sockets) == 2


class _Sockets(msgspec.Struct, frozen=True):
    """A process's TCP sockets: the ``ports`` that it listens on, and (local port, remote port) of its connections."""

    ports: frozenset[int]
    links: frozenset[tuple[int, int]]

    @classmethod
    def of(cls, process: psutil.Process) -> _Sockets:
        ports = set()
        links = set()
        for connection in process.net_connections(kind="tcp"):
            if connection.status == psutil.CONN_LISTEN:
                ports.add(connection.laddr.port)
            if connection.raddr:
                links.add((connection.laddr.port, connection.raddr.port))
        return cls(frozenset(ports), frozenset(links))

    @property
    def has_only_clients(self) -> bool:
        """Whether it has connections, and opened none of them, except to itself."""
        for local_port, remote_port in self.links:
            was_accepted = local_port in self.ports
            leads_to_itself = (remote_port, local_port) in self.links
            if not (was_accepted or leads_to_itself):
                return False
        return bool(self.links)

    @property
    def has_connected(self) -> bool:
        """Whether it has opened a connection to another process."""
        return bool(self.links) and not self.has_only_clients


def _writes_a_file(process: psutil.Process) -> bool:
    return bool(_modes_of_files(process) - {"r"})


def _modes_of_files(process: psutil.Process) -> set[str]:
    """Return how the process has opened its files, besides its standard streams. Only Linux tells."""
    with suppress(*PROCESS_ERRORS):
        return {getattr(file, "mode", "r") for file in process.open_files() if file.fd > 2}
    return set()
