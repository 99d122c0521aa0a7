"""Connections that the users of an open loop share.

Its users take turns, and most are idle. With connections of their own, hundreds of requests would include a TCP and TLS
handshake that a real client does not make. Here a connection is opened only if all others to that node are busy.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Mapping
from typing import Protocol

from confman_tui.load.connection import ClientOptions
from confman_tui.load.http_client import Answer
from confman_tui.systems.interface import Request


class AnyClient(Protocol):
    """Sends requests over HTTP or gRPC."""

    def ask(self, node: str, request: Request, identity: Mapping[str, str], deadline: float) -> Answer:
        """Send a request once and read its response."""

    def close(self) -> None:
        """Close the connections that are not in use."""


class ClientPool:
    """An `AnyClient` for many greenlets of one thread."""

    def __init__(self, make_client: Callable[[ClientOptions], AnyClient], options: ClientOptions) -> None:
        self._make_client, self._options = make_client, options
        self._idle = defaultdict[str, list[AnyClient]](list)
        """By node, the most recently used one last."""

    def ask(self, node: str, request: Request, identity: Mapping[str, str], deadline: float) -> Answer:
        """Send a request on the node's most recently used free connection."""
        idle = self._idle[node]
        client = idle.pop() if idle else self._make_client(self._options)
        try:
            return client.ask(node, request, identity, deadline)
        finally:
            idle.append(client)

    def close(self) -> None:
        """Close the free connections. Each user does so when it stops, which leaves none after the last."""
        for idle in self._idle.values():
            while idle:
                idle.pop().close()
