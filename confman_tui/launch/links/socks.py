"""The relay's entrance for a node's own calls: the part of SOCKS5 (RFC 1928) that connects without authentication.

The relay stands between the nodes of a launched cluster, so that links can be cut or delayed. A node that has it as
its proxy sends two messages, and each gets a reply. Fields are one byte long, unless a length is given:

    greeting   version, number of methods, the authentication methods
    request    version, command, 0, address type, address (4, 16, or a length byte and a name), port (2)

All later bytes are the node's own traffic.
"""

import asyncio
import ipaddress
from collections.abc import Mapping
from typing import cast

from confman_tui.launch.links.relayed_connection import Network, RelayedConnection
from confman_tui.launch.ports import HOST

_VERSION = 5
_CONNECT = 1
_ADDRESS_OFFSET = 4
"""Where the address begins in a request."""

# authentication methods
_NO_AUTHENTICATION = 0
_NO_ACCEPTABLE_METHOD = 0xFF

# address types
_IPV4 = 1
_DOMAIN = 3
_IPV6 = 4

# replies to a request
_SUCCEEDED = 0
_NOT_ALLOWED = 2
_REFUSED = 5
_COMMAND_NOT_SUPPORTED = 7

_OWN_HOSTS = (HOST, "localhost")


class SocksHandshake(asyncio.Protocol):
    """Reads where the node ``caller`` wants to connect, and hands its socket to a `RelayedConnection`. ``targets`` has
    the node and its real port for each port that may be asked for."""

    _transport: asyncio.Transport

    def __init__(self, network: Network, caller: str, targets: Mapping[int, tuple[str, int]]) -> None:
        self._network = network
        self._caller = caller
        self._targets = targets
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
        if self._is_greeted and len(self._received) > _ADDRESS_OFFSET:
            self._read_request()

    def _read_greeting(self) -> None:
        """Reply to the greeting, once all of it has arrived."""
        data = self._received
        if len(data) < 2:
            return
        method_count = data[1]
        end = 2 + method_count
        if len(data) < end:
            return
        methods = data[2:end]
        self._received = data[end:]
        if _NO_AUTHENTICATION in methods:
            self._is_greeted = True
            self._transport.write(bytes((_VERSION, _NO_AUTHENTICATION)))
        else:
            self._transport.write(bytes((_VERSION, _NO_ACCEPTABLE_METHOD)))
            self._transport.close()

    def _read_request(self) -> None:
        """Connect or refuse, once all of the request has arrived."""
        data = self._received
        command = data[1]
        address_type = data[3]
        address_length = {_IPV4: 4, _IPV6: 16, _DOMAIN: 1 + data[_ADDRESS_OFFSET]}.get(address_type)
        if address_length is None or command != _CONNECT:
            self._reply(_COMMAND_NOT_SUPPORTED)
            return
        port_offset = _ADDRESS_OFFSET + address_length
        end = port_offset + 2
        if len(data) < end:
            return

        address = data[_ADDRESS_OFFSET:port_offset]
        port = int.from_bytes(data[port_offset:end])
        target = self._targets.get(port)
        if target is None or _host_of(address_type, address) not in _OWN_HOSTS:
            self._reply(_NOT_ALLOWED)
            return
        callee, real_port = target
        self._hand_over(callee, real_port, early_data=data[end:])

    def _hand_over(self, callee: str, port: int, early_data: bytes) -> None:
        """Pass the socket, and what has arrived after the request, to a new connection to the node ``callee``."""

        def reply(is_accepted: bool) -> None:
            self._reply(_SUCCEEDED if is_accepted else _REFUSED)

        connection = RelayedConnection(self._network, self._caller, callee, port, reply)
        self._transport.set_protocol(connection.near)
        connection.near.connection_made(self._transport)
        if early_data:
            connection.near.data_received(early_data)

    def _reply(self, code: int) -> None:
        if not self._transport.is_closing():
            no_address_and_port = bytes(6)
            self._transport.write(bytes((_VERSION, code, 0, _IPV4)) + no_address_and_port)
        if code != _SUCCEEDED:
            self._transport.close()


def _host_of(address_type: int, address: bytes) -> str:
    if address_type == _DOMAIN:
        return address[1:].decode("ascii", "replace").lower()
    if address_type == _IPV4:
        return str(ipaddress.IPv4Address(address))
    return str(ipaddress.IPv6Address(address).ipv4_mapped)
