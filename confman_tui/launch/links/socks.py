"""The relay's entrance for a node's own calls: the part of SOCKS5 (RFC 1928) that connects without authentication."""

from __future__ import annotations

import asyncio
import ipaddress
from collections.abc import Mapping
from typing import cast

from confman_tui.launch.links.relayed_connection import Network, RelayedConnection
from confman_tui.launch.ports import HOST

_VERSION, _NO_AUTHENTICATION, _NO_ACCEPTABLE_METHOD, _CONNECT = 5, 0, 0xFF, 1
_IPV4, _DOMAIN, _IPV6 = 1, 3, 4
_SUCCEEDED, _NOT_ALLOWED, _REFUSED, _COMMAND_NOT_SUPPORTED = 0, 2, 5, 7
_OWN_HOSTS = (HOST, "localhost")


class SocksHandshake(asyncio.Protocol):
    """Reads where the node ``caller`` wants to connect, and hands its socket to a `RelayedConnection`. ``targets`` has
    the node and its real port for each port that may be asked for."""

    _transport: asyncio.Transport

    def __init__(self, network: Network, caller: str, targets: Mapping[int, tuple[str, int]]) -> None:
        self._network, self._caller, self._targets = network, caller, targets
        self._received = b""
        self._is_greeted = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)

    def data_received(self, data: bytes) -> None:
        self._received += data
        if self._received[0] != _VERSION:
            self._transport.close()
            return
        if not self._is_greeted:
            self._read_greeting()
        if self._is_greeted and len(self._received) > 4:
            self._read_request()

    def _read_greeting(self) -> None:
        data = self._received
        if len(data) < 2 or len(data) < (end := 2 + data[1]):
            return
        self._is_greeted, self._received = _NO_AUTHENTICATION in data[2:end], data[end:]
        self._transport.write(bytes((_VERSION, _NO_AUTHENTICATION if self._is_greeted else _NO_ACCEPTABLE_METHOD)))
        if not self._is_greeted:
            self._transport.close()

    def _read_request(self) -> None:
        data = self._received
        port_at = {_IPV4: 8, _IPV6: 20, _DOMAIN: 5 + data[4]}.get(data[3])
        if port_at is None or data[1] != _CONNECT:
            self._reply(_COMMAND_NOT_SUPPORTED)
            return
        if len(data) < port_at + 2:
            return
        target = self._targets.get(int.from_bytes(data[port_at : port_at + 2]))
        if target is None or _host_of(data[3], data[4:port_at]) not in _OWN_HOSTS:
            self._reply(_NOT_ALLOWED)
            return
        connection = RelayedConnection(
            self._network, self._caller, *target, lambda accepted: self._reply(_SUCCEEDED if accepted else _REFUSED)
        )
        self._transport.set_protocol(connection.near)
        connection.near.connection_made(self._transport)
        if early_data := data[port_at + 2 :]:
            connection.near.data_received(early_data)

    def _reply(self, code: int) -> None:
        if not self._transport.is_closing():
            self._transport.write(bytes((_VERSION, code, 0, _IPV4)) + bytes(6))
        if code != _SUCCEEDED:
            self._transport.close()


def _host_of(kind: int, address: bytes) -> str:
    if kind == _DOMAIN:
        return address[1:].decode("ascii", "replace").lower()
    return str(ipaddress.IPv4Address(address) if kind == _IPV4 else ipaddress.IPv6Address(address).ipv4_mapped)
