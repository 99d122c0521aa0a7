"""Ports for real servers that a test starts, and may restart."""

from confman_tui.launch import ports

_given: set[int] = set()


def server_port() -> int:
    """A free port that was not given out before. It is outside the range of outgoing connections, one of which could
    take it while the server is down."""
    while True:
        (port,) = ports.choose_ports(1, "auto")
        if port not in _given:
            _given.add(port)
            return port
