"""An asyncio transport for httpx that sends requests written for etcd's JSON gateway over gRPC."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import contextmanager
from functools import lru_cache
from typing import Final, cast

import httpx

from confman_tui.clients.bounds import MAX_BUFFERED_BYTES, MB
from confman_tui.clients.grpc.errors import GrpcError, InterruptedCallError
from confman_tui.clients.grpc.framing import Channel
from confman_tui.clients.grpc.gateway import RangeStreamTranslator, Route
from confman_tui.clients.light_transport import LightTransport, Origin, origin_of
from confman_tui.clients.tls import http2_context

STREAMING_THRESHOLD_BYTES: Final = MB
"""A larger range response is streamed, and read from the socket only as fast as the caller consumes it."""


class _Http2Connection(asyncio.Protocol):
    _transport: asyncio.Transport

    def __init__(self) -> None:
        self.channel = Channel(MAX_BUFFERED_BYTES)
        self.failure: Exception | None = None
        self._data_or_failure_arrived = asyncio.Event()
        self._paused = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        self.send(self.channel.preface())

    def data_received(self, data: bytes) -> None:
        if self.failure is not None:
            return
        try:
            self.send(self.channel.receive(data))
        except GrpcError as error:
            self.close(error)
            return
        self._data_or_failure_arrived.set()
        if len(self.channel.body) > STREAMING_THRESHOLD_BYTES and self.channel.status is None and not self._paused:
            self._paused = True
            self._transport.pause_reading()

    def connection_lost(self, exc: Exception | None) -> None:
        self.failure = self.failure or exc or InterruptedCallError("connection closed")
        self._data_or_failure_arrived.set()

    def send(self, data: bytes) -> None:
        if data and not self._transport.is_closing():
            self._transport.write(data)

    async def wait_for_data(self) -> None:
        """Wait for new data. A failure is raised only after the data that preceded it was consumed."""
        if not self._data_or_failure_arrived.is_set():
            if self.failure is not None:
                raise self.failure
            if self._paused and not self._transport.is_closing():
                self._paused = False
                self._transport.resume_reading()
            await self._data_or_failure_arrived.wait()
        self._data_or_failure_arrived.clear()

    def close(self, error: Exception | None = None) -> None:
        self.connection_lost(error)
        self._transport.abort()


@contextmanager
def _httpx_errors() -> Iterator[None]:
    try:
        yield
    except (InterruptedCallError, OSError) as error:
        raise httpx.ReadError(str(error)) from error
    except GrpcError as error:
        raise httpx.RemoteProtocolError(str(error)) from error


class _StreamedBody(httpx.AsyncByteStream):
    def __init__(
        self, connection: _Http2Connection, read_part: Callable[[Channel], bytes], on_close: Callable[[], None]
    ) -> None:
        self._connection, self._read_next_part, self._release = connection, read_part, on_close

    async def __aiter__(self) -> AsyncIterator[bytes]:
        channel = self._connection.channel
        with _httpx_errors():
            while True:
                ended = channel.status is not None
                if part := self._read_next_part(channel):
                    yield part
                if ended:
                    return
                await self._connection.wait_for_data()

    async def aclose(self) -> None:
        self._release()


class GrpcTransport(LightTransport):
    """Sends requests for etcd's API over gRPC, and others, such as ``/metrics``, over HTTP/1.1."""

    def __init__(self, tls: ssl.SSLContext) -> None:
        super().__init__(tls)
        self._http2_tls = http2_context(tls)
        self._idle_grpc_connections: dict[Origin, list[_Http2Connection]] = {}
        self.max_streams: int | None = None
        """The limit of calls per connection of the server that was called last; None if it names none."""
        self._cached_route = lru_cache(maxsize=128)(Route)

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        url = request.url
        if not url.path.startswith("/v3/"):
            return await super().handle_async_request(request)
        headers = tuple(field for field in request.headers.multi_items() if field[0] != "content-length")
        route = self._cached_route(url.scheme == "https", url.netloc.decode(), url.path, headers)
        message, origin = route.encode(request.content), origin_of(url)
        connection = self._take_idle_connection(origin) or await self._connect(
            request, _Http2Connection, self._http2_tls
        )
        try:
            with _httpx_errors():
                return await self._call(origin, connection, route, message)
        except BaseException:
            connection.close()
            raise

    async def _call(self, origin: Origin, connection: _Http2Connection, route: Route, message: bytes) -> httpx.Response:
        channel = connection.channel
        while not channel.ready:
            await connection.wait_for_data()
        self.max_streams = channel.max_streams
        connection.send(channel.start(route.headers, message, keep_open=route.streaming))
        while channel.status is None:
            if route.one_reply:
                if reply := route.take_json_lines(channel):
                    connection.send(channel.finish())
                    self._release(origin, connection)
                    return httpx.Response(200, stream=httpx.ByteStream(reply))
            elif (route.streaming and channel.body) or (
                route.is_range and len(channel.body) > STREAMING_THRESHOLD_BYTES
            ):
                more = route.take_json_lines if route.streaming else RangeStreamTranslator(route, channel).next_part
                return httpx.Response(
                    200, stream=_StreamedBody(connection, more, lambda: self._release(origin, connection))
                )
            await connection.wait_for_data()
        status, body = route.response(channel)
        self._release(origin, connection)
        return httpx.Response(status, stream=httpx.ByteStream(body))

    def _take_idle_connection(self, origin: Origin) -> _Http2Connection | None:
        idle = self._idle_grpc_connections.setdefault(origin, [])
        while idle:
            connection = idle.pop()
            if connection.failure is None and connection.channel.reusable:
                return connection
            connection.close()
        return None

    def _release(self, origin: Origin, connection: _Http2Connection) -> None:
        if connection.channel.reusable and origin in self._idle_grpc_connections:
            self._idle_grpc_connections[origin].append(connection)
        else:
            connection.close()

    async def aclose(self) -> None:
        await super().aclose()
        while self._idle_grpc_connections:
            for connection in self._idle_grpc_connections.popitem()[1]:
                connection.close()
