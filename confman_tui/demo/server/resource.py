"""A path of the HTTP API: dispatches by method, checks the API key, and gives handlers an `AsgiRequest`."""

import hmac
from collections.abc import Awaitable, Callable, Mapping

from starlette.types import Receive, Scope, Send

from confman_tui.demo.raft.values import LogGapError
from confman_tui.demo.server import responses
from confman_tui.demo.server.responses import AsgiResponse, StreamedList

MAX_BODY_BYTES = 50 * 1024 * 1024

API_KEYS: dict[str, tuple[str, bool]] = {
    "confman_dev_abc123": ("Development Admin", True),
    "confman_dev_reader": ("Development Reader", False),
}
"""Maps each of Confman's development API keys to (user name, whether the user may write)."""


class AsgiRequest:
    __slots__ = ("_receive", "_scope", "user")

    def __init__(self, scope: Scope, receive: Receive) -> None:
        self._scope = scope
        self._receive = receive
        self.user = ""
        """The name of the API key's owner."""

    @property
    def path_params(self) -> Mapping[str, str]:
        params: Mapping[str, str] = self._scope["path_params"]
        return params

    @property
    def path(self) -> str:
        path: str = self._scope["path"]
        return path

    @property
    def query(self) -> str:
        query: bytes = self._scope["query_string"]
        return query.decode("latin-1")

    def header(self, name: bytes) -> bytes | None:
        for header, value in self._scope["headers"]:
            if header == name:
                return bytes(value)
        return None

    async def body(self) -> bytes | None:
        """Return the body, or None if it exceeds `MAX_BODY_BYTES`."""
        length = self.header(b"content-length")
        if length is not None and length.isdigit() and int(length) > MAX_BODY_BYTES:
            return None
        message = await self._receive()
        if not message.get("more_body"):
            return bytes(message.get("body", b""))
        data = bytearray(message.get("body", b""))
        while message.get("more_body"):
            message = await self._receive()
            data += message.get("body", b"")
            if len(data) > MAX_BODY_BYTES:
                return None
        return bytes(data)


Handler = Callable[[AsgiRequest], Awaitable[AsgiResponse | StreamedList]]


class Resource:
    """A path and its methods, as an ASGI application. Without ``open_to_all``, an API key is required."""

    def __init__(self, *, open_to_all: bool = False, **handlers: Handler) -> None:
        self._handlers = handlers
        self._allow_header = ", ".join(sorted(handlers)).encode()
        self._open_to_all = open_to_all

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        response = await self._dispatch(scope, receive)
        await response(scope, receive, send)

    async def _dispatch(self, scope: Scope, receive: Receive) -> AsgiResponse | StreamedList:
        method = scope["method"]
        handler = self._handlers.get(method)
        if handler is None:
            return responses.method_not_allowed(self._allow_header, is_head_request=method == "HEAD")
        request = AsgiRequest(scope, receive)
        if not self._open_to_all:
            who = _authenticate(request.header(b"x-api-key"))
            if who is None:
                return responses.empty_response(401)
            request.user, may_write = who
            if method != "GET" and not may_write:
                return responses.empty_response(403)
        try:
            return await handler(request)
        except LogGapError:
            return responses.read_barrier_failed()


def _authenticate(key: bytes | None) -> tuple[str, bool] | None:
    """Return (user name, whether the user may write), or None for a missing or unknown API key."""
    if key is None:
        return None
    for known, who in API_KEYS.items():
        if hmac.compare_digest(known.encode(), key):
            return who
    return None
