"""Parses and normalises node addresses. A node is identified by its base URL, such as ``http://127.0.0.1:6100``:
lower-case host (IPv6 in brackets), explicit port, no trailing slash."""

import ipaddress
import re
import socket
from functools import lru_cache
from urllib.parse import urlsplit

from confman_tui.core.errors import UsageError
from confman_tui.systems import CONFMAN, SYSTEMS

DEFAULT_ENDPOINT = f"http://127.0.0.1:{CONFMAN.facts.ports[0]}"
MAX_NODES = 9

_SCHEME_PORTS = {"http": 80, "https": 443}
_ADDRESS_FORMAT_HINT = f"write it as {DEFAULT_ENDPOINT}"
_MAX_ADDRESS_CHARS = 300
# RFC 1123 labels, and the underscore that container networks put into names.
_HOST_NAME_LABEL = re.compile(r"(?!-)[a-z0-9_-]{1,63}(?<!-)")


def _quote_for_display(text: str) -> str:
    plain = "".join(char if char.isprintable() else "?" for char in text)
    return repr(plain if len(plain) <= 80 else plain[:79] + "…")


def _normalise_host(raw_host: str, quoted_url: str) -> str:
    host = raw_host.lower()
    if ":" in host:
        try:
            return f"[{ipaddress.IPv6Address(host).compressed}]"
        except ValueError:
            raise UsageError(f"the address {quoted_url} has a malformed IPv6 host: {_ADDRESS_FORMAT_HINT}") from None
    trimmed = host.removesuffix(".")
    if not trimmed or len(trimmed) > 253 or not all(_HOST_NAME_LABEL.fullmatch(label) for label in trimmed.split(".")):
        raise UsageError(f"the address {quoted_url} has a malformed host name: {_ADDRESS_FORMAT_HINT}")
    return trimmed


def _parse_host_and_port(scheme: str, authority: str, shown: str) -> tuple[str, int]:
    """Split the part between ``://`` and the path. ``shown`` is the whole address, quoted for error messages."""
    if not authority.startswith("[") and authority.count(":") > 1:
        raise UsageError(f"the address {shown} has an IPv6 host without brackets: write it as http://[::1]:6100")
    try:
        parts = urlsplit(f"{scheme}://{authority}")
        raw_host = parts.hostname or ""
    except ValueError:
        raise UsageError(f"the address {shown} is malformed: {_ADDRESS_FORMAT_HINT}") from None
    host = _normalise_host(raw_host, shown)
    bare = authority.rpartition("]")[2] if authority.startswith("[") else authority
    if authority.startswith("[") and bare and not bare.startswith(":"):
        raise UsageError(f"the address {shown} is malformed: {_ADDRESS_FORMAT_HINT}")
    _, colon, port_text = bare.partition(":")
    if not colon:
        return host, _SCHEME_PORTS[scheme]
    if not (port_text.isascii() and port_text.isdigit() and len(port_text) <= 5 and 1 <= int(port_text) <= 65535):
        raise UsageError(f"the address {shown} has a port that is not a number from 1 to 65535")
    return host, int(port_text)


def parse_node(text: str) -> str:
    """Return a node's normalised base URL. Raise UsageError unless the text is ``http(s)://host[:port]``."""
    stripped = text.strip()
    shown = _quote_for_display(stripped)
    scheme, separator, rest = stripped.partition("://")
    scheme = scheme.lower()
    if "@" in stripped:
        # The part before the @ may be a password, so this sentence doesn't repeat the address.
        raise UsageError(f"an address of a node must not hold a user or a password: {_ADDRESS_FORMAT_HINT}")
    if not separator or scheme not in _SCHEME_PORTS:
        raise UsageError(
            f"the address {shown} is not HOST:PORT and has no http:// or https:// in front: {_ADDRESS_FORMAT_HINT}"
        )
    # urlsplit silently drops tabs and line breaks, which would change the address.
    if any(char.isspace() or not char.isprintable() for char in rest) or "\\" in rest:
        raise UsageError(f"the address {shown} contains an invalid character: {_ADDRESS_FORMAT_HINT}")
    authority, slash, path = rest.partition("/")
    if "?" in rest or "#" in rest:
        raise UsageError(f"the address {shown} must not have a query or a fragment: {_ADDRESS_FORMAT_HINT}")
    if slash and path:
        raise UsageError(f"the address {shown} must not have a path: {_ADDRESS_FORMAT_HINT}")
    host, port = _parse_host_and_port(scheme, authority, shown)
    return f"{scheme}://{host}:{port}"


def normalise(text: str) -> str | None:
    """Return the base URL of a URL that a node sent (its leader, a ``Location``), or None if it is malformed."""
    scheme, separator, rest = text.partition("://")
    if not separator:
        return None
    address = f"{scheme}://{re.split('[/?#]', rest, maxsplit=1)[0]}"
    return _parse_or_none(address) if len(address) <= _MAX_ADDRESS_CHARS else None


@lru_cache(maxsize=64)  # each poll names the leader
def _parse_or_none(address: str) -> str | None:
    try:
        return parse_node(address)
    except UsageError:
        return None


def port_of(node: str) -> int:
    return int(node.rpartition(":")[2])


def host_of(node: str) -> str:
    return node.partition("://")[2].rpartition(":")[0].strip("[]")


def parse_nodes(text: str) -> tuple[str, ...]:
    """Parse a comma-separated list of 1 to 9 distinct addresses into base URLs, or raise UsageError."""
    parts = [part.strip() for part in text.split(",")]
    if not any(parts):
        raise UsageError("the list of nodes is empty: name 1 to 9 addresses, separated by commas")
    if not all(parts):
        raise UsageError("the list of nodes has an empty address: name 1 to 9 addresses, separated by commas")
    if len(parts) > MAX_NODES:
        raise UsageError(f"the list of nodes has {len(parts)} addresses: 1 to {MAX_NODES} are allowed")
    nodes: list[str] = []
    for part in parts:
        node = parse_node(part)
        if {node.replace("//localhost:", "//127.0.0.1:"), node.replace("//127.0.0.1:", "//localhost:")} & {*nodes}:
            raise UsageError(f"the list of nodes names {node} twice: name each node once")
        nodes.append(node)
    return tuple(nodes)


def default_nodes(endpoint: str) -> tuple[str, ...]:
    """Guess a cluster's node URLs from one endpoint: the same host, with each default port of the system to which the
    endpoint's port belongs. Raise UsageError if that port is no system's default."""
    endpoint = parse_node(endpoint)
    base = endpoint.rpartition(":")[0]
    for system in SYSTEMS.values():
        if port_of(endpoint) in system.facts.ports:
            return tuple(f"{base}:{port}" for port in system.facts.ports)
    ports = ", ".join(str(port) for system in SYSTEMS.values() for port in system.facts.ports)
    raise UsageError(f"{endpoint} is not on one of the default ports {ports}: name the nodes with --nodes URL,URL,URL")


def check_resolves(node: str) -> None:
    """Raise UsageError if a node's host name does not resolve. The lookup blocks."""
    host = host_of(node)
    try:
        socket.getaddrinfo(host, port_of(node), type=socket.SOCK_STREAM)
    except OSError, UnicodeError:
        raise UsageError(f"the host {_quote_for_display(host)} of {node} does not resolve to an address") from None


def is_loopback(node: str) -> bool:
    """Return whether a node's host is a loopback address, without a DNS lookup."""
    host = host_of(node)
    if host == "localhost":
        return True
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return False
