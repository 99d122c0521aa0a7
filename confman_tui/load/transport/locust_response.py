"""The ``response`` for Locust's request event. Its headers and request are built only when a listener reads them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import cached_property
from http.client import HTTPMessage
from http.cookiejar import CookieJar
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

from geventhttpclient.header import Headers

from confman_tui.load.transport.http_client import RawResponse
from confman_tui.systems.interface import HttpRequest

if TYPE_CHECKING:
    FastResponse = object  # its annotations allow neither lazy attributes nor a missing body
else:
    from locust.contrib.fasthttp import FastResponse


class LocustResponse(FastResponse):
    """A `FastResponse` over our own client's response. Without a response, the status is 0 and there is no content."""

    status_code = 0
    content: bytes | None = None
    error: BaseException | None = None
    """What ``raise_for_status`` raises."""
    member: str | None = None
    """For a request to a load balancer, the name of the member that responded, or empty if that is unknown."""
    elapsed = None
    history = ()

    def __init__(
        self, node: str, request: HttpRequest, auth_headers: Mapping[str, str], raw_response: RawResponse | None
    ) -> None:
        self._request_parts = node, request, auth_headers
        self._raw_response = raw_response
        if raw_response is not None:
            self.status_code = raw_response.status_code
            self.content = raw_response.content

    @cached_property
    def headers(self) -> Any:
        return None if self._raw_response is None else Headers(self._raw_response.headers())

    @cached_property
    def request(self) -> Any:
        from locust.contrib.fasthttp import FastRequest

        node, (method, path, body, headers), identity = self._request_parts
        return FastRequest(node + path, method, Headers({**identity, **headers}), body)

    @cached_property
    def cookies(self) -> CookieJar:
        jar = CookieJar()
        if self._raw_response is not None:
            headers = HTTPMessage()
            for name, value in self._raw_response.headers():
                headers[name] = value
            urllib_response: Any = SimpleNamespace(info=lambda: headers)
            jar.extract_cookies(urllib_response, self.request)
        return jar

    @property
    def ok(self) -> bool:
        return 0 < self.status_code < 400

    def __len__(self) -> int:
        return len(self.content or b"")

    def __bool__(self) -> bool:
        return self._raw_response is not None

    def read(self, n: int | None = None) -> bytes:
        return (self.content or b"")[:n]

    def __iter__(self) -> Iterator[bytes]:
        return iter([self.content] if self.content else [])

    # The stream is at its end, as that of Locust's own response is when the request event fires.

    def iter_content(self, chunk_size: int = 1024, decode_content: bool = True) -> Iterator[bytes]:
        return iter(())

    def readline(self) -> bytes:
        return b""

    def isclosed(self) -> bool:
        return True

    def release(self) -> None:
        """Do nothing: the body has already been read."""
