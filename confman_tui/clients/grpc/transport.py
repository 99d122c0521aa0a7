"""An asyncio transport for httpx that sends requests written for etcd's JSON gateway over gRPC.

The caller sends HTTP and JSON, and gets HTTP and JSON back. In between:

- a `Route` translates one path's requests and responses between JSON and protobuf;
- a `Channel` speaks HTTP/2 without doing any I/O. It collects the response's bytes in ``body``, and its ``status`` is
  None until the call has ended;
- an `_Http2Connection` joins a channel to a socket. It carries one call at a time, and is kept for reuse afterwards.

Most responses are returned whole, when their call ends. A stream, such as a watch, and a large range are returned
early, with a `_StreamedBody` that goes on reading.
"""

import asyncio
import ssl
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import contextmanager
from functools import lru_cache
from typing import Final, cast

import httpx

from confman_tui.clients.bounds import MAX_BUFFERED_BYTES
from confman_tui.clients.grpc.errors import GrpcError, InterruptedCallError
from confman_tui.clients.grpc.framing import Channel
from confman_tui.clients.grpc.gateway import RangeStreamTranslator, Route
from confman_tui.clients.light_transport import LightTransport, Origin, origin_of
from confman_tui.clients.tls import http2_context
from confman_tui.core.sizes import MB

STREAMING_THRESHOLD_BYTES: Final = MB
"""A larger range response is streamed, and read from the socket only as fast as the caller consumes it."""


class _Http2Connection(asyncio.Protocol):
    """Feeds a socket's data to its `Channel`, and wakes the task that waits in `wait_for_data`."""

    _transport: asyncio.Transport

    def __init__(self) -> None:
        self.channel = Channel(MAX_BUFFERED_BYTES)
        self.failure: Exception | None = None
        self._data_or_failure_arrived = asyncio.Event()
        self._paused = False
        """Whether the socket is not read until the caller has consumed what has arrived."""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        self.send(self.channel.preface())

    def data_received(self, data: bytes) -> None:
        if self.failure is not None:
            return
        try:
            frames_in_reply = self.channel.receive(data)
            self.send(frames_in_reply)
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
    """Raise a failure of the connection or the protocol as the error that httpx's own transports would raise."""
    try:
        yield
    except (InterruptedCallError, OSError) as error:
        raise httpx.ReadError(str(error)) from error
    except GrpcError as error:
        raise httpx.RemoteProtocolError(str(error)) from error


class _StreamedBody(httpx.AsyncByteStream):
    """The body of a response whose call is still going on."""

    def __init__(
        self, connection: _Http2Connection, take_json: Callable[[Channel], bytes], on_close: Callable[[], None]
    ) -> None:
        """``take_json`` removes what it can translate from the channel's body, and returns that as JSON."""
        self._connection = connection
        self._take_json = take_json
        self._on_close = on_close

    async def __aiter__(self) -> AsyncIterator[bytes]:
        channel = self._connection.channel
        with _httpx_errors():
            while True:
                # Checked first: the call may end during the yield, and its last data must still be taken then.
                has_ended = channel.status is not None
                part = self._take_json(channel)
                if part:
                    yield part
                if has_ended:
                    return
                await self._connection.wait_for_data()

    async def aclose(self) -> None:
        self._on_close()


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
        # Without the length, the headers are the same for each request to a path, so that its route can be cached.
        headers = tuple(field for field in request.headers.multi_items() if field[0] != "content-length")
        route = self._cached_route(url.scheme == "https", url.netloc.decode(), url.path, headers)
        message = route.encode(request.content)
        origin = origin_of(url)
        connection = self._take_idle_connection(origin)
        if connection is None:
            connection = await self._connect(request, _Http2Connection, self._http2_tls)
        try:
            with _httpx_errors():
                return await self._call(origin, connection, route, message)
        except BaseException:
            connection.close()
            raise

    async def _call(self, origin: Origin, connection: _Http2Connection, route: Route, message: bytes) -> httpx.Response:
        """Send the message, and return as soon as there is a response to hand over."""
        channel = connection.channel
        while not channel.ready:  # a new connection waits for the server's settings
            await connection.wait_for_data()
        self.max_streams = channel.max_streams
        connection.send(channel.start(route.headers, message, keep_open=route.streaming))

        while channel.status is None:
            if route.one_reply:  # a stream of which only the first message is wanted, such as a lease's renewal
                reply = route.take_json_lines(channel)
                if reply:
                    connection.send(channel.finish())
                    self._release(origin, connection)
                    return httpx.Response(200, stream=httpx.ByteStream(reply))
            elif route.streaming and channel.body:
                return self._streamed_response(origin, connection, route.take_json_lines)
            elif route.is_range and len(channel.body) > STREAMING_THRESHOLD_BYTES:
                return self._streamed_response(origin, connection, RangeStreamTranslator(route, channel).next_part)
            await connection.wait_for_data()

        http_status, body = route.response(channel)
        self._release(origin, connection)
        return httpx.Response(http_status, stream=httpx.ByteStream(body))

    def _streamed_response(
        self, origin: Origin, connection: _Http2Connection, take_json: Callable[[Channel], bytes]
    ) -> httpx.Response:
        body = _StreamedBody(connection, take_json, on_close=lambda: self._release(origin, connection))
        return httpx.Response(200, stream=body)

    def _take_idle_connection(self, origin: Origin) -> _Http2Connection | None:
        idle = self._idle_grpc_connections.setdefault(origin, [])
        while idle:
            connection = idle.pop()
            if connection.failure is None and connection.channel.reusable:
                return connection
            connection.close()
        return None

    def _release(self, origin: Origin, connection: _Http2Connection) -> None:
        """Keep the connection for the next call, unless it is spent or `aclose` has emptied the pool meanwhile."""
        if connection.channel.reusable and origin in self._idle_grpc_connections:
            self._idle_grpc_connections[origin].append(connection)
        else:
            connection.close()

    async def aclose(self) -> None:
        await super().aclose()
        while self._idle_grpc_connections:
            _origin, connections = self._idle_grpc_connections.popitem()
            for connection in connections:
                connection.close()
