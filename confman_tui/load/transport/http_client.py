"""The HTTP/1.1 client of one user: a persistent connection to each node, each request sent once.

Locust's client, geventhttpclient, is not used, for three reasons:

- Silent replay. When a connection is closed before the response, it sends GET, PUT and DELETE again, so that one
  request can cause twelve writes. Here a connection that was closed while idle is noticed before sending.
- Bounds. It reads headers and bodies of any size, for as long as a byte comes within each timeout.
- Cost. It parses the address and merges the headers anew for each request, and indexes all response headers.
"""

from collections.abc import Mapping
from typing import Any

import httptools
from geventhttpclient.response import HTTPConnectionClosed, HTTPParseError
from msgspec import Struct

from confman_tui.load.transport.client_pool import ClientPool
from confman_tui.load.transport.node_socket import ClientOptions, NodeSocket
from confman_tui.systems.interface import HttpRequest

MAX_HEADER_BYTES = 32 * 1024
"""The size limit of a response's headers, interim responses included. A node normally sends about 300 bytes."""
_MAX_CACHED_HEADER_SETS = 64
_MAX_PARSED_HEADS = 8


class ResponseTooLarge(HTTPParseError):
    """A response exceeds one of its bounds; the text says which."""


class RawResponse(Struct, gc=False):
    status_code: int
    content: bytes
    fields: Mapping[bytes, bytes]
    """The headers by lower-case name; the values of a repeated header are joined by newlines."""

    def header(self, name: bytes) -> str:
        """Return a header by its lower-case name; empty if it is missing or repeated."""
        value = self.fields.get(name, b"")
        return "" if b"\n" in value else value.decode("latin-1").strip()

    def headers(self) -> list[tuple[str, str]]:
        return [
            (name.decode("latin-1"), value)
            for name, values in self.fields.items()
            for value in values.decode("latin-1").split("\n")
        ]


class _HttpConnection(NodeSocket):
    """An HTTP/1.1 connection to one node. httptools' parser calls the ``on_`` methods."""

    def __init__(self, node: str, options: ClientOptions) -> None:
        super().__init__(node, options)
        self._max_body_bytes = options.max_body_bytes
        self._origin = f"http://{self.host}" if options.proxy and not self.secure else ""
        self._parser: Any = None
        self._response: RawResponse | None = None
        self._fields: dict[bytes, bytes] = {}
        self._body: list[bytes] = []
        self.on_body = self._body.append
        self._status = 0
        """The response's status code; 0 until the headers are complete."""
        self._keep_alive = False
        self._parsed_heads: dict[int, tuple[bytes, int, Mapping[bytes, bytes]]] = {}
        """By the whole size of a recent response: what came before its body, and the status and headers in that."""
        self._default_headers = options.headers
        self._header_lines: dict[tuple[int, int], tuple[bytes, object]] = {}
        """Cached encoded headers, keyed by the ``id()`` of both header mappings. Each value also holds those mappings,
        so that Python can't reuse their ids."""

    def send_request(self, request: HttpRequest, auth_headers: Mapping[str, str], deadline: float) -> RawResponse:
        method, path, body, headers = request
        lines, _ = self._header_lines.get((id(auth_headers), id(headers))) or self._encode(auth_headers, headers)
        start = f"{method} {self._origin}{path} HTTP/1.1\r\nHost: {self.host}".encode("ascii")
        end = b"\r\n\r\n" if body is None else b"\r\nContent-Length: %d\r\n\r\n%b" % (len(body), body)
        self._response, self._status, self._keep_alive = None, 0, False
        try:
            # an idle connection that is readable was closed, or brings what belongs to no request
            if self.socket is None or self.is_readable():
                with self.connecting(deadline):
                    self.open()
                self._parser = httptools.HttpResponseParser(self)
            self.send(start + lines + end, deadline)
            return self._read_response(deadline)
        except httptools.HttpParserError, httptools.HttpParserUpgrade:
            self._keep_alive = False
            raise HTTPParseError("malformed response", 0) from None
        finally:
            self._body.clear()
            if not self._keep_alive:
                self.close()

    def _encode(self, auth_headers: Mapping[str, str], request_headers: Mapping[str, str]) -> tuple[bytes, object]:
        """Cache and return (the encoded header lines, the header mappings whose ``id()`` is their cache key)."""
        headers = {**self._default_headers, **auth_headers, **request_headers}
        text = "".join(f"\r\n{name}: {value}" for name, value in headers.items())
        if text.count("\n") != len(headers) or text.count("\r") != len(headers):
            raise ValueError("a header with a line break")
        if len(self._header_lines) >= _MAX_CACHED_HEADER_SETS:
            self._header_lines.clear()
        entry = text.encode("latin-1"), (auth_headers, request_headers)
        return self._header_lines.setdefault((id(auth_headers), id(request_headers)), entry)

    def _read_response(self, deadline: float) -> RawResponse:
        received_bytes = 0
        while self._response is None:
            if received_bytes > MAX_HEADER_BYTES and self._status < 200:
                raise ResponseTooLarge(f"more than {MAX_HEADER_BYTES // 1024} KB of headers")
            try:
                data = self.receive(deadline)
            except ConnectionResetError:
                if received_bytes:
                    raise
                data = b""
            if not data:
                return self._response_at_eof(received_bytes)
            if not received_bytes and (parsed := self._parsed_heads.get(len(data))):
                # Most responses repeat a recent one's headers, and parsing them is a tenth of a request's CPU time.
                head, status, fields = parsed
                if data.startswith(head):
                    self._keep_alive = True
                    return RawResponse(status, data[len(head) :], fields)
            received_bytes += len(data)
            if received_bytes > MAX_HEADER_BYTES + self._max_body_bytes:
                raise ResponseTooLarge("a body larger than any key with its value")
            self._parser.feed_data(data)
        head = data[: data.find(b"\r\n\r\n") + 4]
        if self._keep_alive and received_bytes == len(data) == len(head) + len(self._response.content):
            if len(self._parsed_heads) >= _MAX_PARSED_HEADS:
                self._parsed_heads.clear()
            self._parsed_heads[len(data)] = head, self._response.status_code, self._response.fields
        return self._response

    def _response_at_eof(self, received_bytes: int) -> RawResponse:
        if not received_bytes:
            raise HTTPConnectionClosed("connection closed.")
        if self._status < 200 or self._fields.keys() & {b"content-length", b"transfer-encoding"}:
            raise HTTPParseError("connection closed before the end of the response")
        return RawResponse(self._status, b"".join(self._body), self._fields)

    def on_message_begin(self) -> None:
        if self._response is not None:
            raise ValueError("more than one response")
        self._fields, self._status = {}, 0
        self._body.clear()

    def on_header(self, name: bytes, value: bytes) -> None:
        fields, name = self._fields, name.lower()
        if not self._status:  # otherwise a trailer
            fields[name] = fields[name] + b"\n" + value if name in fields else value

    def on_headers_complete(self) -> None:
        self._status = self._parser.get_status_code()

    def on_message_complete(self) -> None:
        if self._status >= 200:  # otherwise an interim response
            self._response = RawResponse(self._status, b"".join(self._body), self._fields)
            self._keep_alive = self._parser.should_keep_alive()


class Http1Client(ClientPool[RawResponse]):
    _connect = _HttpConnection
