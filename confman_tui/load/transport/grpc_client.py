"""The gRPC client of one user: a persistent connection to each node, each request sent once."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from time import perf_counter

from confman_tui.clients.grpc.errors import GrpcError, NotProcessedError
from confman_tui.clients.grpc.framing import Channel
from confman_tui.clients.grpc.gateway import Route
from confman_tui.clients.tls import http2_context
from confman_tui.load.transport.client_pool import ClientPool
from confman_tui.load.transport.http_client import RawResponse
from confman_tui.load.transport.node_socket import ClientOptions, NodeSocket
from confman_tui.systems.interface import HttpRequest

_MAX_CACHED_ROUTES = 64
_IDLE_READ_TIMEOUT_S = 0.1


class _GrpcConnection(NodeSocket):
    def __init__(self, node: str, options: ClientOptions) -> None:
        super().__init__(node, replace(options, tls=lambda: http2_context(options.tls())))
        self._max_body_bytes = options.max_body_bytes
        self._channel = Channel(self._max_body_bytes)
        self._routes: dict[tuple[str, int, int], tuple[Route, object]] = {}
        """Cached gRPC routes, keyed by the path and the ``id()`` of both header mappings. Each value also holds those
        mappings, so that Python can't reuse their ids."""

    def send_request(self, request: HttpRequest, auth_headers: Mapping[str, str], deadline: float) -> RawResponse:
        _, path, body, headers = request
        route, _ = self._routes.get((path, id(auth_headers), id(headers))) or self._add_route(
            path, auth_headers, headers
        )
        message = route.encode(body or b"{}")
        try:
            if self.socket is None or self.is_readable():
                self._ensure_ready(deadline)
            channel = self._channel
            self.send(channel.start(route.headers, message), deadline)
            while channel.status is None:
                if reply := channel.receive(self.receive(deadline)):
                    self.send(reply, deadline)
            response = RawResponse(*route.response(channel), channel.headers)
        except BaseException:
            self.close()
            raise
        if not channel.reusable:
            self.close()
        return response

    def _ensure_ready(self, deadline: float) -> None:
        """Process data that arrived while idle, and reconnect if the connection is closed or can't be reused."""
        if self.socket is not None:
            with suppress(OSError, GrpcError):
                while self.is_readable():
                    # a short wait: under TLS, what has arrived need not be data
                    self._process_incoming(min(deadline, perf_counter() + _IDLE_READ_TIMEOUT_S))
                if self._channel.reusable:
                    return
        try:
            with self.connecting(deadline):
                self.open()
                self._channel = Channel(self._max_body_bytes)
                self.send(self._channel.preface(), deadline)
                while not self._channel.ready:
                    self._process_incoming(deadline)
        except (OSError, GrpcError) as error:
            raise NotProcessedError("no connection") from error

    def _process_incoming(self, deadline: float) -> None:
        if reply := self._channel.receive(self.receive(deadline)):
            self.send(reply, deadline)

    def _add_route(
        self, path: str, auth_headers: Mapping[str, str], headers: Mapping[str, str]
    ) -> tuple[Route, object]:
        """Cache and return (the path's gRPC route, the header mappings, held so that their ids are not reused)."""
        if len(self._routes) >= _MAX_CACHED_ROUTES:
            self._routes.clear()
        route = Route(self.secure, self.host, path, {**auth_headers, **headers}.items())
        return self._routes.setdefault((path, id(auth_headers), id(headers)), (route, (auth_headers, headers)))


class GrpcClient(ClientPool[RawResponse]):
    _connect = _GrpcConnection
