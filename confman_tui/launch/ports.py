"""Chooses the demo nodes' HTTP ports: the defaults, the user's choice, or free ports."""

from __future__ import annotations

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
    candidates = list(range(10_000, low)) if low > 11_000 else list(range(20_000, 32_000))
    random.shuffle(candidates)
    found: list[int] = []
    for port in candidates:
        if len(found) == count:
            return tuple(sorted(found))
        with contextlib.suppress(UsageError):
            check_free(port)
            found += [] if port in besides else [port]
    raise UsageError(f"The demo cluster finds no {count} free ports on {HOST}; name them with --demo-ports.")


def check_free(port: int) -> None:
    reserve(port).close()


def reserve(port: int) -> socket.socket:
    """Reserve a free port against other demo clusters until the returned socket is closed; raises UsageError. A node
    does not listen while it starts or is killed, so the UDP port of the same number stands for it."""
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
