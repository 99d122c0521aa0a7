"""Tells which of a locustfile's ``host`` values mean the cluster, and replaces their address with a node's."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple
from urllib.parse import urlsplit

_URL = re.compile(r"(?P<scheme>[A-Za-z][\w+.-]*)://(?P<credentials>[^/?#]*@)?[^/?#]*(?P<rest>.*)", re.DOTALL)
_CREDENTIALS = re.compile(r"(?<=://)[^/]*@")
_ADDRESS = re.compile(r"([\w.-]+|\[[\w:.]+\]):\d+")


def on_node(host: str, node: str, *, is_url: bool = False) -> str:
    """Return ``host`` with the address of ``node``, a base URL. Its credentials and base path are kept. So are a scheme
    other than HTTP and the bare form ``name:port``, unless ``is_url`` says that an HTTP client needs the result."""
    scheme, _, address = node.partition("://")
    if url := _URL.fullmatch(host):
        if not (is_url or url["scheme"].lower() in ("http", "https")):
            scheme = url["scheme"]
        return f"{scheme}://{url['credentials'] or ''}{address}{url['rest']}"
    return address if _ADDRESS.fullmatch(host) and not is_url else node


def without_credentials(host: str) -> str:
    return _CREDENTIALS.sub("", host)


class Address(NamedTuple):
    name: str
    port: int | None

    def __str__(self) -> str:
        return f"{self.name}:{self.port}" if self.port else self.name


def address_of(host: object) -> Address | None:
    """Return the server that a ``host`` names, without credentials and with one name for loopback; None if none."""
    if not isinstance(host, str):
        return None
    try:
        url = urlsplit(host if "://" in host else f"//{host}")
        name, port = url.hostname, url.port or {"http": 80, "https": 443}.get(url.scheme)
    except ValueError:
        return None
    return Address("127.0.0.1" if name in ("localhost", "::1") else name, port) if name else None


def other_services(
    hosts: Mapping[str, object], nodes: Iterable[str], usual_ports: Collection[int]
) -> tuple[set[str], list[str]]:
    """Given each user class's host, return the classes that keep theirs, and remarks for the user.

    A host means the cluster if it is a node or has one of the system's usual ports. The others keep their address only
    beside such a one: a file that was written for another cluster must not send its load there."""
    addresses, known = {name: address_of(host) for name, host in hosts.items()}, set(map(address_of, nodes))
    foreign = {name: one for name, one in sorted(addresses.items()) if one is not None and one not in known}
    names_cluster = any(one is not None and (one in known or one.port in usual_ports) for one in addresses.values())
    kept = {name: one for name, one in foreign.items() if names_cluster and one.port not in usual_ports}
    remarks = [f"{name} sends to its own host {one}, which is not a node of the cluster" for name, one in kept.items()]
    moved = [f"{name} ({one})" for name, one in foreign.items() if name not in kept]
    if moved and len({one for name, one in addresses.items() if name not in kept}) > 1:
        remarks.append(
            f"the requests of {', '.join(moved)} go to the cluster; a class keeps its host if another one's is a node"
        )
    return set(kept), remarks
