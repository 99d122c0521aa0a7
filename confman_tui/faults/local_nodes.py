"""Finds the nodes that run on this machine, and their processes, and tells those from tunnels and proxies."""

from __future__ import annotations

import ipaddress
import socket
import sys
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress

import msgspec
import psutil

from confman_tui.clients.addresses import host_of, is_loopback, port_of
from confman_tui.core.machine.processes import PROCESS_ERRORS
from confman_tui.faults.local_process import WILDCARD_ADDRESSES, listening_sockets, strip_ipv4_mapped_prefix

_FORWARDERS = frozenset(
    {
        *("docker-proxy", "rootlessport", "rootlesskit", "slirp4netns", "pasta", "ssh", "socat", "kubectl"),
        *("com.docker.backend", "gvproxy", "vpnkit", "passt", "pasta.avx2", "sshd", "stunnel"),
        *("haproxy", "nginx", "envoy", "caddy", "traefik"),
    }
)
"""Proxies that may listen in place of a node: their CPU is not the node's."""
_BRIDGE_PREFIXES = ("docker", "br-", "veth", "virbr", "cni", "podman", "lxc", "lxd", "incus")
"""The names of the interfaces to this machine's containers and virtual machines."""
_MIN_RETRY_S = 0.5
_MAX_RETRY_S = 60.0


def _resolve_host(node: str) -> frozenset[str]:
    """Return the IP addresses of the node's host; empty if the lookup fails."""
    try:
        found = socket.getaddrinfo(host_of(node), port_of(node), type=socket.SOCK_STREAM)
    except OSError:
        return frozenset()
    return frozenset(str(entry[4][0]).partition("%")[0] for entry in found)


def local_nodes(nodes: Iterable[str]) -> tuple[str, ...]:
    """Return the nodes at a loopback or local address. Blocks on DNS lookups, so not for an event loop."""
    own: set[str] = set()
    with suppress(*PROCESS_ERRORS):
        own = {
            address.address.partition("%")[0]
            for addresses in psutil.net_if_addrs().values()
            for address in addresses
            if address.family in (socket.AF_INET, socket.AF_INET6)
        }
    return tuple(node for node in nodes if is_loopback(node) or _resolve_host(node) & own)


def bridged_nodes(nodes: Iterable[str]) -> tuple[str, ...]:
    """Return the nodes in this machine's containers or virtual machines, by their subnet. Blocks on DNS lookups."""
    subnets = []
    with suppress(*PROCESS_ERRORS, ValueError):
        subnets = [
            ipaddress.ip_network(f"{address.address}/{address.netmask}", strict=False)
            for name, addresses in psutil.net_if_addrs().items()
            for address in addresses
            if name.startswith(_BRIDGE_PREFIXES) and address.family == socket.AF_INET
        ]
    return tuple(
        node
        for node in nodes
        if any(ipaddress.ip_address(host) in subnet for subnet in subnets for host in _resolve_host(node))
    )


def processes_of(nodes: Sequence[str]) -> dict[str, psutil.Process]:
    """Return the process that listens at each node's address, where visible. Blocks for up to a few hundred ms."""
    try:
        sockets = listening_sockets()
    except PROCESS_ERRORS:
        return {}
    found: dict[str, psutil.Process] = {}
    for node in nodes:
        here = [
            (strip_ipv4_mapped_prefix(address), pid)
            for address, port, pid in sockets
            if port == port_of(node) and pid is not None
        ]
        addresses = _resolve_host(node)
        exact = {pid for address, pid in here if address in addresses}
        pids = exact or {pid for address, pid in here if address in WILDCARD_ADDRESSES}
        if not pids:
            continue
        with suppress(*PROCESS_ERRORS):
            process = psutil.Process(min(pids))
            if not is_known_forwarder(process):
                found[node] = process
    return found


def is_known_forwarder(process: psutil.Process) -> bool:
    return process.name() in _FORWARDERS


def only_relays(process: psutil.Process) -> bool:
    """Return whether the process is seen to have opened connections to others, and to store nothing."""
    with suppress(*PROCESS_ERRORS):
        sockets = _Sockets.of(process)
        has_connected = bool(sockets.links) and not sockets.has_only_clients
        return has_connected and sys.platform == "linux" and not _writes_a_file(process)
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
        if now >= self._retry_at and any(self._identified.get(node) is not processes[node] for node in processes):
            self._retry_at = now + self._retry_s
            self._retry_s = min(2 * self._retry_s, _MAX_RETRY_S)
            self._identified |= {node: processes[node] for node in _nodes_themselves(processes)}
        return {node: process for node, process in processes.items() if self._identified.get(node) is process}


def _nodes_themselves(processes: Mapping[str, psutil.Process]) -> set[str]:
    """Return the nodes whose listening process is known to be the node, and not a tunnel or proxy of any name.

    A tunnel is connected to what lies behind it, and stores nothing. A node is connected to another node or else, if it
    is alone or has its peers on other sockets, to nothing but its clients, and writes a file. One whose peers
    run elsewhere has a database: a file that it both reads and writes, unlike a tunnel's log. Blocks for some ms."""
    pids = [process.pid for process in processes.values()]
    sockets = {}
    for node, process in processes.items():
        with suppress(*PROCESS_ERRORS):
            if pids.count(process.pid) == 1:
                sockets[node] = _Sockets.of(process)
    owners = {link: node for node, own in sockets.items() for link in own.links}
    return {
        node
        for node, own in sockets.items()
        if _is_linked_like_a_node(node, sockets, owners)
        or (own.has_only_clients and _writes_a_file(processes[node]))
        or "r+" in _modes_of_files(processes[node])
    }


def _is_linked_like_a_node(node: str, sockets: Mapping[str, _Sockets], owners: Mapping[tuple[int, int], str]) -> bool:
    """Return whether the process is connected to another node, unless it only opens connections to one port of one of
    several others, as a tunnel to a listed node does. ``owners`` names the node at the local end of each link."""
    own = sockets[node]
    links = [(local, remote) for local, remote in own.links if owners.get((remote, local), node) != node]
    is_called = any(local in own.ports for local, _ in links)
    return bool(links) and (is_called or len({remote for _, remote in links}) > 1 or len(sockets) == 2)


class _Sockets(msgspec.Struct, frozen=True):
    """A process's TCP sockets: the ``ports`` that it listens on, and (local port, remote port) of its connections."""

    ports: frozenset[int]
    links: frozenset[tuple[int, int]]

    @classmethod
    def of(cls, process: psutil.Process) -> _Sockets:
        found = process.net_connections(kind="tcp")
        return cls(
            frozenset(connection.laddr.port for connection in found if connection.status == psutil.CONN_LISTEN),
            frozenset((connection.laddr.port, connection.raddr.port) for connection in found if connection.raddr),
        )

    @property
    def has_only_clients(self) -> bool:
        """Whether it has connections, and opened none of them, except to itself."""
        own = (local in self.ports or (remote, local) in self.links for local, remote in self.links)
        return bool(self.links) and all(own)


def _writes_a_file(process: psutil.Process) -> bool:
    return bool(_modes_of_files(process) - {"r"})


def _modes_of_files(process: psutil.Process) -> set[str]:
    """Return how the process has opened its files, besides its standard streams. Only Linux tells."""
    with suppress(*PROCESS_ERRORS):
        return {getattr(file, "mode", "r") for file in process.open_files() if file.fd > 2}
    return set()
