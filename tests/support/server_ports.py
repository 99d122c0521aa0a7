"""Ports that no other test takes, in whichever process it runs."""

from contextlib import ExitStack

from confman_tui.launch import ports

_reservations = ExitStack()


def server_port() -> int:
    """Reserve a port on which nobody listens, until the test's module ends. It stays ours while its server is down,
    since it is also outside the range that the system gives to outgoing connections and to servers on port 0."""
    (port,) = ports.free_ports(1)
    _reservations.enter_context(ports.reserve_peer_port(port))
    return port


def release_ports() -> None:
    _reservations.close()
