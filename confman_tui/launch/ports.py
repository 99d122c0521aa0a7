"""Chooses the ports of a local cluster, and reserves them against other clusters.

A node does not listen while it starts or is killed, so another cluster could take its port then. To reserve a port, we
bind a UDP port that stands for it, which the system frees with our process. For a client port, that is the UDP port of
the same number. A node may need that one itself for its other ports, as Consul's gossip does, so for those it is the
UDP port `_STAND_IN_OFFSET` away.
"""

import contextlib
import errno
import os
import random
import socket
from collections.abc import Sequence
from pathlib import Path
from typing import Literal

from confman_tui.core.errors import UsageError

HOST = "127.0.0.1"
FIRST_PORT = 6100
PORT_STEP = 100
_STAND_IN_OFFSET = 2**15
_MAX_CANDIDATES = 1000


def choose_ports(nodes: int, ports: Sequence[int] | Literal["auto"] | None) -> tuple[int, ...]:
    """Return a port for each node. "auto" picks free ports; None picks 6100, 6200 and so on, or free ports if one of
    those is taken. Raises UsageError."""
    if ports is None:
        usual = tuple(FIRST_PORT + PORT_STEP * number for number in range(nodes))
        try:
            for port in usual:
                check_free(port)
        except UsageError:
            return free_ports(nodes)
        return usual
    if ports == "auto":
        return free_ports(nodes)
    given = tuple(int(port) for port in ports)
    if len(given) != nodes:
        raise UsageError(f"--demo-ports names {len(given)} ports for {nodes} nodes; name one for each node, or auto.")
    for port in given:
        if not 1 <= port <= 65535:
            raise UsageError(f"--demo-ports: {port} is not a port; ports go from 1 to 65535.")
        if given.count(port) > 1:
            raise UsageError(f"--demo-ports names {port} twice; each node needs a port of its own.")
    return given


def free_ports(count: int, besides: Sequence[int] = ()) -> tuple[int, ...]:
    """Return free ports below the ephemeral range, so that no outgoing connection takes the port of a killed node."""
    low = 32768
    with contextlib.suppress(OSError, ValueError):
        low = int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    allowed = range(10_000, low) if low > 11_000 else range(20_000, 32_000)
    # Not the module's generator: programs that seed it alike would all choose the same ports.
    candidates = random.Random().sample(allowed, _MAX_CANDIDATES)
    found: list[int] = []
    for port in candidates:
        if len(found) == count:
            return tuple(sorted(found))
        if port in besides:
            continue
        with contextlib.suppress(UsageError):
            reserve_peer_port(port).close()
            check_free(port)
            found.append(port)
    raise UsageError(f"The demo cluster finds no {count} free ports on {HOST}; name them with --demo-ports.")


def check_free(port: int) -> None:
    reserve(port).close()


def reserve(port: int) -> socket.socket:
    """Reserve a free client port until the returned socket is closed. Raises UsageError."""
    reservation = socket.socket(type=socket.SOCK_DGRAM)
    try:
        reservation.bind((HOST, port))
        # On macOS and BSD, SO_REUSEADDR lets loopback be bound beside a server on all addresses, and takes its clients.
        if has_listener(port):
            raise OSError(errno.EADDRINUSE, os.strerror(errno.EADDRINUSE))
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            probe.bind((HOST, port))
    except OSError as error:
        reservation.close()
        raise port_taken_error(port, error.strerror) from None
    return reservation


def reserve_peer_port(port: int) -> socket.socket:
    """Keep `free_ports` from choosing a port until the returned socket is closed, and leave the port itself free for
    both TCP and UDP. Raises UsageError."""
    reservation = socket.socket(type=socket.SOCK_DGRAM)
    try:
        reservation.bind((HOST, (port + _STAND_IN_OFFSET) % 2**16))
    except OSError as error:
        reservation.close()
        raise UsageError(
            f"Port {port} on {HOST} was chosen for a node but can't be reserved ({error.strerror}); start again."
        ) from None
    return reservation


def has_listener(port: int) -> bool:
    with socket.socket() as probe:
        probe.settimeout(0.5)
        # A port in the ephemeral range may be connected to itself.
        return probe.connect_ex((HOST, port)) == 0 and probe.getsockname() != (HOST, port)


def port_taken_error(port: int | str, why: str | None) -> UsageError:
    return UsageError(
        f"Port {port} on {HOST} can't be used for the demo cluster ({why}); "
        "use --demo-ports auto, or name free ports with --demo-ports."
    )
