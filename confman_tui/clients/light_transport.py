"""An httpx transport for small responses that needs less CPU time than httpx's own.

Each node is polled several times a second during a run, and a poll's CPU time shows in a fast reader's p99.
"""

import asyncio
import ssl
from collections import deque
from collections.abc import Callable, Sequence
from typing import Any, Final, cast

import httptools
import httpx

from confman_tui.clients.bounds import MAX_ERROR_BYTES
from confman_tui.clients.http_failures import ClosedEarlyError
from confman_tui.core.sizes import MB

MAX_BODY_BYTES: Final = MB
"""A larger body is cut off just past this size, so that callers still see that it is too large."""
MAX_FRAMING_BYTES: Final = MAX_ERROR_BYTES
"""Limit on everything but the body: headers, interim responses, chunk sizes, trailers."""
_FIRST_ATTEMPT_S: Final = 1.0
"""How long each of a host's several addresses may stay silent at first, before the next one is tried."""

Origin = tuple[str, str, int]


def origin_of(url: httpx.URL) -> Origin:
    return url.scheme, url.host, url.port or (443 if url.scheme == "https" else 80)


class _Connection(asyncio.Protocol):
    def __init__(self) -> None:
        self._transport: asyncio.Transport | None = None
        self._parser: Any = None
        self._response: asyncio.Future[httpx.Response] | None = None
        self._headers: list[tuple[bytes, bytes]] = []
        self._body = bytearray()
        self._bytes_received = 0
        self._in_body = False
        self._failure: httpx.HTTPError | None = None
        self.reusable = False

    # -- asyncio's protocol

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)  # uvloop's transport is one in all but name
        self.reusable = True

    def data_received(self, data: bytes) -> None:
        if self._response is None or self._response.done():
            self._fail(httpx.RemoteProtocolError("an unsolicited response"))
            return
        self._bytes_received += len(data)
        try:
            self._parser.feed_data(data)
        except httptools.HttpParserUpgrade:
            self._fail(httpx.RemoteProtocolError("a response that switches protocols"))
        except httptools.HttpParserError as error:
            self._fail(httpx.RemoteProtocolError(str(error)))
        else:
            if len(self._body) > MAX_BODY_BYTES:
                self._complete_response(reusable=False)
            elif self._bytes_received - len(self._body) > MAX_FRAMING_BYTES:
                self._fail(httpx.RemoteProtocolError("endless headers or chunks"))

    def eof_received(self) -> None:
        names = {name.lower() for name, _ in self._headers}
        if self._in_body and not names & {b"content-length", b"transfer-encoding"}:
            self._complete_response(reusable=False)  # such a body ends with the connection

    def connection_lost(self, exc: Exception | None) -> None:
        self.reusable = False
        if exc is not None:
            error: httpx.HTTPError = httpx.ReadError(str(exc))
            error.__cause__ = exc
        elif self._bytes_received:
            error = ClosedEarlyError("the server closed connection before the response was complete")
        else:
            error = ClosedEarlyError("the server disconnected without a response")
        self._fail(error)

    # -- httptools' protocol

    def on_message_begin(self) -> None:
        if self._response is not None and self._response.done():
            self.close()  # a second response to one request

    def on_header(self, name: bytes, value: bytes) -> None:
        if not self._in_body:  # trailers say nothing that matters here
            self._headers.append((name, value))

    def on_headers_complete(self) -> None:
        self._in_body = True

    def on_body(self, body: bytes) -> None:
        self._body += body

    def on_message_complete(self) -> None:
        status = self._parser.get_status_code()
        if status < 100:
            self._fail(httpx.RemoteProtocolError(f"status {status}"))
        elif status < 200:
            self._clear()  # an interim response, which the real one follows
        else:
            self._complete_response(reusable=self._parser.should_keep_alive())

    # -- requests

    async def send(self, request: bytes) -> httpx.Response:
        """Send a request and return the whole response, or raise httpx.HTTPError. Cancelling closes the connection."""
        assert self._transport is not None
        if self._failure is not None:
            raise self._failure  # it was closed before the request
        self._parser = httptools.HttpResponseParser(self)
        self._clear()
        self._bytes_received = 0
        self._response = asyncio.get_running_loop().create_future()
        try:
            self._transport.write(request)
            return await self._response
        except asyncio.CancelledError:
            self.close()
            raise
        finally:
            self._response = None

    def _clear(self) -> None:
        self._headers, self._body, self._in_body = [], bytearray(), False

    def _complete_response(self, *, reusable: bool) -> None:
        if self._response is not None and not self._response.done():
            status, stream = self._parser.get_status_code(), httpx.ByteStream(bytes(self._body))
            self._response.set_result(httpx.Response(status, headers=self._headers, stream=stream))
        if not reusable:
            self.close()

    def _fail(self, error: httpx.HTTPError) -> None:
        self._failure = self._failure or error
        if self._response is not None and not self._response.done():
            self._response.set_exception(error)
        self.close()

    def close(self) -> None:
        self.reusable = False
        if self._transport is not None:
            self._transport.abort()


class LightTransport(httpx.AsyncBaseTransport):
    """HTTP/1.1 over keep-alive connections, one per concurrent request, without proxies. Bound to one event loop.

    Responses are read whole, up to `MAX_BODY_BYTES`. Only httpx's connect timeout applies; the caller limits the rest.
    """

    def __init__(self, tls: ssl.SSLContext) -> None:
        self._tls = tls
        self._idle_connections: dict[Origin, list[_Connection]] = {}
        self._first_address_index: dict[Origin, int] = {}
        """Per host, which address to try first: the last that worked, or the one after a failed address."""

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        idle = self._idle_connections.setdefault(origin_of(request.url), [])
        head = _encode_request_head(request)
        body = b"".join([part async for part in cast(httpx.AsyncByteStream, request.stream)])
        while idle:
            connection = idle.pop()
            if connection.reusable:
                break
        else:
            connection = await self._connect(request, _Connection, self._tls)
        response = await connection.send(head + body)
        if connection.reusable:
            idle.append(connection)
        return response

    async def _connect[P: asyncio.Protocol](
        self, request: httpx.Request, protocol: Callable[[], P], tls: ssl.SSLContext
    ) -> P:
        try:
            async with asyncio.timeout(request.extensions.get("timeout", {}).get("connect")):
                return await self._connect_to_any_address(origin_of(request.url), protocol, tls)
        except TimeoutError:
            raise httpx.ConnectTimeout("") from None
        except OSError as error:
            raise httpx.ConnectError(str(error)) from error

    async def _connect_to_any_address[P: asyncio.Protocol](
        self, node: Origin, protocol: Callable[[], P], tls: ssl.SSLContext
    ) -> P:
        """Try the host's addresses in turn. One that is silent at first gets the remaining time after the others."""
        loop = asyncio.get_running_loop()
        scheme, host, port = node
        secure = scheme == "https"
        addresses: Sequence[Any] = await loop.getaddrinfo(host, port, type=1)
        first = self._first_address_index.get(node, 0)
        first_limit_s = _FIRST_ATTEMPT_S if len(addresses) > 1 else None
        attempts = deque((place, first_limit_s) for place in range(first, first + len(addresses)))
        failure: OSError | None = None
        while attempts:
            place, limit_s = attempts.popleft()
            address = addresses[place % len(addresses)][-1]
            self._first_address_index[node] = place + 1  # if this one is silent, the time may end here
            try:
                async with asyncio.timeout(limit_s) as limit:
                    _, connection = await loop.create_connection(
                        protocol,
                        address[0],
                        port,
                        ssl=tls if secure else None,
                        server_hostname=host if secure else None,
                    )
            except OSError as error:
                if limit.expired():
                    attempts.append((place, None))
                else:
                    failure = failure or error  # the first address is the one that last worked
            else:
                self._first_address_index[node] = place
                return connection
        raise failure or OSError("the host name has no address")

    async def aclose(self) -> None:
        for idle in self._idle_connections.values():
            for connection in idle:
                connection.close()
        self._idle_connections.clear()


def _encode_request_head(request: httpx.Request) -> bytes:
    lines = [b" ".join((request.method.encode("ascii"), request.url.raw_path, b"HTTP/1.1"))]
    lines += [name + b": " + value for name, value in request.headers.raw]
    head = b"\r\n".join(lines)
    if head.count(b"\n") != len(lines) - 1 or head.count(b"\r") != len(lines) - 1:
        raise httpx.LocalProtocolError("a line break in a header")
    return head + b"\r\n\r\n"
