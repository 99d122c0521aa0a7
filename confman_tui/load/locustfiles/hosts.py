"""Replaces the address in a locustfile's ``host`` with a node's."""

from __future__ import annotations

import re

_URL = re.compile(r"(?P<scheme>[A-Za-z][\w+.-]*)://(?P<credentials>[^/?#]*@)?[^/?#]*(?P<rest>.*)", re.DOTALL)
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
