"""Finds the nodes that run on this machine, and their processes, to measure their CPU (never to signal them)."""

from __future__ import annotations

import socket
from collections.abc import Iterable, Sequence
from contextlib import suppress

import psutil

from confman_tui.clients.addresses import host_of, is_loopback, port_of
from confman_tui.faults.local_process import WILDCARD_ADDRESSES, listening_sockets, strip_ipv4_mapped_prefix

_FORWARDERS = frozenset(
    {"docker-proxy", "rootlessport", "rootlesskit", "slirp4netns", "pasta", "ssh", "socat", "kubectl"}
)
"""Proxies that may listen in place of a node: their CPU is not the node's."""


def _resolve_host(node: str) -> frozenset[str]:
    """Return the IP addresses of the node's host; empty if the lookup fails."""
    try:
        found = socket.getaddrinfo(host_of(node), port_of(node), type=socket.SOCK_STREAM)
    except OSError:
        return frozenset()
    return frozenset(str(entry[4][0]).partition("%")[0] for entry in found)


def local_nodes(nodes: Iterable[str]) -> tuple[str, ...]:
    """Return the nodes at a loopback or local address. Blocks on DNS lookups, so not for an event loop."""
    own = {
        address.address.partition("%")[0]
        for addresses in psutil.net_if_addrs().values()
        for address in addresses
        if address.family in (socket.AF_INET, socket.AF_INET6)
    }
    return tuple(node for node in nodes if is_loopback(node) or _resolve_host(node) & own)


def processes_of(nodes: Sequence[str]) -> dict[str, psutil.Process]:
    """Return the process that listens at each node's address, where visible. Blocks for up to a few hundred ms."""
    try:
        sockets = listening_sockets()
    except (psutil.Error, OSError):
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
        with suppress(psutil.Error):
            process = psutil.Process(min(pids))
            if process.name() not in _FORWARDERS:
                found[node] = process
    return found
