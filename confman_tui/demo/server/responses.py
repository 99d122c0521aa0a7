"""Builds HTTP responses in Confman's format."""

import asyncio
import json
from collections.abc import Iterable
from itertools import islice
from typing import Any

from starlette.types import Receive, Scope, Send

from confman_tui.demo.server import dotnet
from confman_tui.systems.builtin import confman_metrics as names

_JSON_HEADER = (b"content-type", b"application/json; charset=utf-8")
_PROBLEM_JSON_HEADER = (b"content-type", b"application/problem+json; charset=utf-8")
_ZERO_LENGTH_HEADER = (b"content-length", b"0")
_ITEMS_PER_CHUNK = 200

_RFC_9110_SECTIONS = {400: "15.5.1", 404: "15.5.5", 415: "15.5.16", 503: "15.6.4"}

_encode = json.JSONEncoder(ensure_ascii=False, separators=(",", ":")).encode


class AsgiResponse:
    """A complete response, as an ASGI application. Without Content-Length the body is chunked, as by Confman."""

    __slots__ = ("_body", "headers", "status")

    def __init__(self, status: int, headers: list[tuple[bytes, bytes]], body: bytes = b"") -> None:
        self.status = status
        self.headers = headers
        self._body = body

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        await send({"type": "http.response.start", "status": self.status, "headers": self.headers})
        await send({"type": "http.response.body", "body": self._body})


def metrics_response(text: str) -> AsgiResponse:
    return AsgiResponse(200, [(b"content-type", names.CONTENT_TYPE.encode())], text.encode())


def json_response(data: Any, status: int = 200) -> AsgiResponse:
    return AsgiResponse(status, [_JSON_HEADER], _encode(data).encode("utf-8", "replace"))


class StreamedList:
    """A JSON list sent in chunks: encoding 50 MB at once would block the node until its peers elect a new leader."""

    def __init__(self, items: Iterable[Any]) -> None:
        self._items = iter(items)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        await send({"type": "http.response.start", "status": 200, "headers": [_JSON_HEADER]})
        opening = "["
        while piece := list(islice(self._items, _ITEMS_PER_CHUNK)):
            text = opening + _encode(piece)[1:-1]
            opening = ","
            await send({"type": "http.response.body", "body": text.encode("utf-8", "replace"), "more_body": True})
            # With a reader that keeps up, sending never yields, so yield here.
            await asyncio.sleep(0)
        ending = b"[]" if opening == "[" else b"]"
        await send({"type": "http.response.body", "body": ending})


def no_content() -> AsgiResponse:
    return AsgiResponse(204, [])


def empty_response(status: int, *headers: tuple[bytes, bytes]) -> AsgiResponse:
    return AsgiResponse(status, [_ZERO_LENGTH_HEADER, *headers])


def method_not_allowed(allowed_methods: bytes, *, is_head_request: bool) -> AsgiResponse:
    return AsgiResponse(
        405, [(b"allow", allowed_methods)] if is_head_request else [_ZERO_LENGTH_HEADER, (b"allow", allowed_methods)]
    )


def preflight(headers: Iterable[tuple[bytes, bytes]]) -> AsgiResponse | None:
    """Allow any CORS preflight request; return None for other requests. The caller adds the allow-origin header."""
    sent = dict(headers)
    method = sent.get(b"access-control-request-method")
    if method is None or b"origin" not in sent:
        return None
    allowed = [(b"access-control-allow-methods", method)]
    wanted = sent.get(b"access-control-request-headers")
    return AsgiResponse(204, [*([(b"access-control-allow-headers", wanted)] if wanted else []), *allowed])


def redirect(address: str) -> AsgiResponse:
    """Return a 307, so that the client repeats the request at the leader with the same method and body."""
    return empty_response(307, (b"location", address.encode("ascii")))


def problem_details(
    status: int, title: str, detail: str | None = None, errors: dict[str, list[str]] | None = None
) -> AsgiResponse:
    data: dict[str, Any] = {
        "type": f"https://tools.ietf.org/html/rfc9110#section-{_RFC_9110_SECTIONS[status]}",
        "title": title,
        "status": status,
    }
    if detail is not None:
        data["detail"] = detail
    if errors is not None:
        data["errors"] = errors
    data["traceId"] = dotnet.trace_id()
    return AsgiResponse(status, [_PROBLEM_JSON_HEADER], _encode(data).encode("utf-8", "replace"))


def validation_failed(errors: dict[str, list[str]]) -> AsgiResponse:
    return problem_details(400, "One or more validation errors occurred.", errors=errors)


def unsupported_media_type() -> AsgiResponse:
    return problem_details(415, "Unsupported Media Type")


def no_leader() -> AsgiResponse:
    detail = "The cluster does not have a leader. Please try again later."
    return problem_details(503, "No leader available", detail)


def read_barrier_failed() -> AsgiResponse:
    """Return the 503 of a node that lacks log entries and so can't serve consistent reads."""
    response = problem_details(
        503, "Read barrier failed", "This node can't serve consistent reads now. Please try again later."
    )
    response.headers.append((b"retry-after", b"2"))
    return response


def replication_failed(detail: str) -> AsgiResponse:
    """Return the 503 of an indeterminate write, which may still be committed."""
    return problem_details(503, "Replication failed", detail)
