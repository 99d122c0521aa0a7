"""The ``response`` of Locust's request event. Only what a listener reads is computed."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cached_property
from typing import TYPE_CHECKING, Any

from geventhttpclient.header import Headers

from confman_tui.load.http_client import Answer
from confman_tui.systems.interface import Request

if TYPE_CHECKING:
    FastResponse = object  # its annotations allow neither lazy attributes nor a missing body
else:
    from locust.contrib.fasthttp import FastResponse


class Response(FastResponse):
    """A `FastResponse` over our own client's response. Without a response, the status is 0 and there is no content."""

    status_code = 0
    content: bytes | None = None
    error: BaseException | None = None
    """What ``raise_for_status`` raises."""
    elapsed = None
    history = ()

    def __init__(self, node: str, request: Request, identity: Mapping[str, str], answer: Answer | None) -> None:
        self._sent = node, request, identity
        self._answer = answer
        if answer is not None:
            self.status_code = answer.status_code
            self.content = answer.content

    @cached_property
    def headers(self) -> Any:
        return None if self._answer is None else Headers(self._answer.headers())

    @cached_property
    def request(self) -> Any:
        from locust.contrib.fasthttp import FastRequest

        node, (method, path, body, headers), identity = self._sent
        return FastRequest(node + path, method, Headers({**identity, **headers}), body)

    @property
    def ok(self) -> bool:
        return 0 < self.status_code < 400

    def __len__(self) -> int:
        return len(self.content or b"")

    def __bool__(self) -> bool:
        return self._answer is not None

    def read(self, n: int | None = None) -> bytes:
        return (self.content or b"")[:n]

    def release(self) -> None:
        """Do nothing: the body has already been read."""
