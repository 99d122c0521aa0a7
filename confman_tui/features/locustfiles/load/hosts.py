"""Tells which of a locustfile's ``host`` values mean the cluster, and replaces their address with a node's.

Each user class of a locustfile has a ``host``. We normally point it at a node: ``http://old:2379/v3`` becomes
``http://127.0.0.1:6100/v3``. But a file may also have classes for another service, and those keep their host.
"""

import re
from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple
from urllib.parse import urlsplit

_URL = re.compile(r"(?P<scheme>[A-Za-z][\w+.-]*)://(?P<credentials>[^/?#]*@)?[^/?#]*(?P<rest>.*)", re.DOTALL)
"""Such as ``http://me:secret@127.0.0.1:6100/path``; the group *rest* is what follows the port."""
_CREDENTIALS = re.compile(r"(?<=://)[^/]*@")
_ADDRESS = re.compile(r"([\w.-]+|\[[\w:.]+\]):\d+")
_DEFAULT_PORTS = {"http": 80, "https": 443}


def on_node(host: str, node: str, *, is_url: bool = False) -> str:
    """Return ``host`` with the address of ``node``, a base URL. Its credentials and base path are kept. So are a scheme
    other than HTTP and the bare form ``name:port``, unless ``is_url`` says that an HTTP client needs the result."""
    node_scheme, _, node_address = node.partition("://")
    if url := _URL.fullmatch(host):
        is_http = is_url or url["scheme"].lower() in ("http", "https")
        scheme = node_scheme if is_http else url["scheme"]
        credentials = url["credentials"] or ""
        return f"{scheme}://{credentials}{node_address}{url['rest']}"
    if _ADDRESS.fullmatch(host) and not is_url:
        return node_address
    return node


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
        name = url.hostname
        port = url.port or _DEFAULT_PORTS.get(url.scheme)
    except ValueError:
        return None
    if not name:
        return None
    if name in ("localhost", "::1"):
        name = "127.0.0.1"
    return Address(name, port)


def other_services(
    hosts: Mapping[str, object], nodes: Iterable[str], usual_ports: Collection[int]
) -> tuple[set[str], list[str]]:
    """Given each user class's host by class name, return the classes that keep theirs, and remarks for the user.

    A host means the cluster if it is a node or has one of the system's usual ports. Any other host is kept only if
    some class does mean the cluster. If none does, the file may have been written for another cluster, and must not
    send its load there.
    """
    node_addresses = {address_of(node) for node in nodes}
    addresses = {class_name: address_of(host) for class_name, host in hosts.items()}

    def means_cluster(address: Address) -> bool:
        return address in node_addresses or address.port in usual_ports

    some_class_means_cluster = any(means_cluster(address) for address in addresses.values() if address is not None)

    kept = set()
    remarks = []
    redirected = []
    for class_name, address in sorted(addresses.items()):
        if address is None or address in node_addresses:
            continue
        if some_class_means_cluster and not means_cluster(address):
            kept.add(class_name)
            remarks.append(f"{class_name} sends to its own host {address}, which is not a node of the cluster")
        else:
            redirected.append(f"{class_name} ({address})")

    # It is worth a remark only if classes with different hosts now all send to the cluster.
    replaced_addresses = {address for class_name, address in addresses.items() if class_name not in kept}
    if redirected and len(replaced_addresses) > 1:
        classes = ", ".join(redirected)
        remarks.append(
            f"the requests of {classes} go to the cluster; a class keeps its host if another one's is a node"
        )
    return kept, remarks
