"""Persistent connections, of which another is opened only if all to that node are busy. A user of a closed loop has a
pool of its own, and so one connection to each node. The users of an open loop (fixed request rate), most of whom are
idle at any time, share one: otherwise hundreds of requests would include a TCP and TLS handshake that a real client
does not make."""

from collections import defaultdict
from collections.abc import Callable, Mapping
from typing import Protocol

from confman_tui.load.transport.node_socket import ClientOptions
from confman_tui.systems.interface import HttpRequest


class RequestClient[Response](Protocol):
    """Sends one request at a time to one node, over HTTP or gRPC."""

    def send_request(self, request: HttpRequest, auth_headers: Mapping[str, str], deadline: float) -> Response: ...

    def close(self) -> None: ...


class ClientPool[Response]:
    """Sends the requests of one thread's greenlets."""

    _connect: Callable[[str, ClientOptions], RequestClient[Response]]

    def __init__(self, options: ClientOptions) -> None:
        self._options = options
        self._idle = defaultdict[str, list[RequestClient[Response]]](list)

    def send_request(
        self, node: str, request: HttpRequest, auth_headers: Mapping[str, str], deadline: float
    ) -> Response:
        """Send a request once to a base URL and read the response by ``deadline`` (`time.perf_counter`). Without a
        response within the limits, close the connection and raise OSError, HTTPParseError or GrpcError."""
        idle = self._idle[node]
        connection = idle.pop() if idle else self._connect(node, self._options)
        try:
            return connection.send_request(request, auth_headers, deadline)
        finally:
            idle.append(connection)

    def close(self) -> None:
        """Close the idle connections. Each user calls this when it stops, so none is left after the last user."""
        for idle in self._idle.values():
            while idle:
                idle.pop().close()
