"""Connections shared by the users of an open loop (fixed request rate), most of whom are idle at any time. With
connections per user, hundreds of requests would include a TCP and TLS handshake that a real client does not make. Here
a connection is opened only if all others to that node are busy."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Mapping
from typing import Protocol

from confman_tui.load.transport.http_client import RawResponse
from confman_tui.load.transport.node_socket import ClientOptions
from confman_tui.systems.interface import HttpRequest


class RequestClient(Protocol):
    """Sends requests over HTTP or gRPC. ``node`` is a base URL, and ``deadline`` a `time.perf_counter` value."""

    def send_request(
        self, node: str, request: HttpRequest, auth_headers: Mapping[str, str], deadline: float
    ) -> RawResponse: ...

    def close(self) -> None: ...


class ClientPool:
    """A `RequestClient` that many greenlets of one thread share."""

    def __init__(self, make_client: Callable[[ClientOptions], RequestClient], options: ClientOptions) -> None:
        self._make_client, self._options = make_client, options
        self._idle = defaultdict[str, list[RequestClient]](list)

    def send_request(
        self, node: str, request: HttpRequest, auth_headers: Mapping[str, str], deadline: float
    ) -> RawResponse:
        idle = self._idle[node]
        client = idle.pop() if idle else self._make_client(self._options)
        try:
            return client.send_request(node, request, auth_headers, deadline)
        finally:
            idle.append(client)

    def close(self) -> None:
        """Close the idle connections. Each user calls this when it stops, so none is left after the last user."""
        for idle in self._idle.values():
            while idle:
                idle.pop().close()
