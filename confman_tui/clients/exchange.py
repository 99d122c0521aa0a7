"""Sends one request to a node and reads its response, within limits on size, time and redirects."""

import asyncio
import ssl
from collections import defaultdict
from collections.abc import AsyncGenerator, Mapping, Sequence
from contextlib import aclosing, asynccontextmanager, nullcontext
from dataclasses import replace
from functools import cached_property
from typing import Final, cast

import httpx
import msgspec

from confman_tui.clients import bounds
from confman_tui.clients.errors import OversizedError, UnknownSystemError
from confman_tui.clients.light_transport import MAX_BODY_BYTES, LightTransport
from confman_tui.clients.login.sender import LoginSender
from confman_tui.clients.policy import Credentials, NextAction, RequestPolicy
from confman_tui.clients.redirects import NO_ALIASES, target_of
from confman_tui.clients.responses import NodeResponse, redirected_again_error, redirected_away_error
from confman_tui.clients.throttle import Throttle, WhenThrottled, retry_after_s
from confman_tui.clients.tls import plain_context
from confman_tui.core.clock import now
from confman_tui.core.sizes import KB, format_size
from confman_tui.core.text.untrusted import printable_line
from confman_tui.systems.interface import GRPC, Access, HttpRequest, Refusal, ResponseOutcome
from confman_tui.systems.refusals import outcome_of

BLOCK_BYTES: Final = 16 * KB
"""The body of a stream is passed on in blocks of at least this size, even if a node sends single bytes."""


class OpenResponse(msgspec.Struct, frozen=True):
    """A response whose body may still be unread."""

    node: str
    response: httpx.Response
    redirected: bool
    body: bytes | None = None
    """The body if it was already read, which is the case unless the status is 200."""
    outcome: ResponseOutcome | None = None
    """Set only if a login failed: the login's outcome. ``response`` and ``body`` then belong to that login."""


def compression_of(headers: Mapping[str, str]) -> str:
    coding = headers.get("content-encoding", "").strip().lower()
    return "" if coding in ("", "identity") else printable_line(coding, 20)


def transport_for(protocol: str, tls: ssl.SSLContext) -> LightTransport:
    if protocol != GRPC:
        return LightTransport(tls)
    from confman_tui.clients.grpc.transport import GrpcTransport  # only now: protobuf costs each process memory

    return GrpcTransport(tls)


def _pooled_transport(tls: ssl.SSLContext, max_idle_connections: int) -> httpx.AsyncBaseTransport:
    from confman_tui.clients.pooled_transport import PooledTransport  # only now: polls do without httpcore and anyio

    return PooledTransport(tls, max_idle_connections)


class RequestSender:
    """Sends a `ClusterClient`'s requests, following redirects and logging in. Bound to one event loop. ``light``
    selects our own HTTP transport. Each ``limit`` is a response's max bytes. Raises httpx.HTTPError, TimeoutError,
    OversizedError, UnknownSystemError (for a compressed response), RedirectedAgainError and RedirectedAwayError."""

    def __init__(
        self,
        access: Access,
        api_key: str,
        nodes: Sequence[str],
        *,
        timeout_s: float,
        connect_s: float,
        concurrency: int,
        tls: ssl.SSLContext | None,
        light: bool,
        when_throttled: WhenThrottled = WhenThrottled.WAIT,
    ) -> None:
        tls = tls if tls is not None else plain_context()
        self.nodes = tuple(nodes)
        self.aliases: Mapping[str, str] = NO_ALIASES
        """Maps other names of the nodes to the configured ones (`confman_tui.clients.node_names`)."""
        self.credentials = Credentials(access, api_key)
        self.logins = LoginSender(self.credentials, self._send_login, connect_s + timeout_s)
        self._tls = tls
        self._when_throttled = when_throttled
        self._throttles = defaultdict[str, Throttle](Throttle)
        self._throttled_responses: dict[str, NodeResponse] = {}
        self._waiting_lines = defaultdict[str, asyncio.Lock](asyncio.Lock)
        self._timeout_s = timeout_s
        self._connect_s = connect_s
        self._concurrency_limit = asyncio.Semaphore(concurrency)
        self._grpc = access.protocol == GRPC
        self._light_transport = transport_for(access.protocol, tls)
        self._needs_pool = not (light or self._grpc)
        self._concurrency = concurrency

    @cached_property
    def _http(self) -> httpx.AsyncClient:
        """Created for the first request, so that polling can begin before the pool's libraries are imported."""
        return httpx.AsyncClient(
            timeout=httpx.Timeout(self._timeout_s, connect=None, pool=None),
            transport=_pooled_transport(self._tls, self._concurrency) if self._needs_pool else self._light_transport,
            follow_redirects=False,
            trust_env=False,
        )

    async def aclose(self) -> None:
        await self._http.aclose()
        await self._light_transport.aclose()

    async def send(
        self, node: str, request: HttpRequest, limit: int, *, bulk: bool = False, once: RequestPolicy | None = None
    ) -> NodeResponse:
        """Send a request and read the whole response, of at most ``limit`` bytes. A ``bulk`` request is exempt from the
        concurrency limit, so the caller must apply its own. If its ``limit`` is small, it also bypasses httpx's
        connection pool, which takes more CPU time per request than a node does. With ``once``, a `new_policy` that then
        describes the attempts, throttling never makes the request wait or repeat."""
        waits = self._when_throttled is WhenThrottled.WAIT and once is None
        while True:
            if waits:
                await self._wait_for_turn(node)
            elif not self._throttles[node].take_turn(now()):
                return replace(self._throttled_responses[node], sent=False)
            sent_at = now()
            opened, response = await self._exchange(once or self.new_policy(node), request, limit, bulk=bulk)
            if not (self._record_response(node, sent_at, opened, response) and waits):
                return response

    def new_policy(self, node: str) -> RequestPolicy:
        """Return the redirect and login state for one request to ``node``."""
        return RequestPolicy(
            node, self.credentials, lambda location, at: target_of(location, at, self.nodes, self.aliases)
        )

    async def _wait_for_turn(self, node: str) -> None:
        throttle = self._throttles[node]
        async with self._waiting_lines[node]:
            while not throttle.take_turn(now()):  # noqa: ASYNC110 (the time moves on with each throttled response)
                await asyncio.sleep(throttle.next_at - now())

    def _record_response(self, node: str, sent_at: float, opened: OpenResponse, response: NodeResponse | None) -> bool:
        """Adjust the pace of requests to ``node``; return whether this request was throttled and is worth repeating."""
        throttle = self._throttles[node]
        if (
            response is None
            or response.refusal is not Refusal.THROTTLED
            or self._when_throttled is WhenThrottled.KEEP_PACE
        ):
            throttle.record_served()
            return False
        self._throttled_responses[node] = response
        throttle.record_throttled(sent_at, now(), retry_after_s(opened.response.headers.get("retry-after", "")))
        return not throttle.is_hopeless(sent_at)

    async def _exchange(
        self, call: RequestPolicy, request: HttpRequest, limit: int, *, bulk: bool
    ) -> tuple[OpenResponse, NodeResponse]:
        sent = len(request.body or b"")
        turn = nullcontext() if bulk else self._concurrency_limit
        async with turn, asyncio.timeout(self._connect_s + self._timeout_s + bounds.transfer_time_s(sent + limit)):
            opened = await self._open(
                call, request, limit, self._light_transport if bulk and limit <= MAX_BODY_BYTES else None
            )
            return opened, await self._read_response(opened, limit)

    @asynccontextmanager
    async def stream(
        self, node: str, request: HttpRequest, limit: int
    ) -> AsyncGenerator[tuple[OpenResponse, AsyncGenerator[bytes]]]:
        """Open a response and an iterator over its body's blocks, counting as one concurrent request. If the status is
        not 200, read the body with `read_error_response` instead."""
        async with self._concurrency_limit:
            opened = await self._open_in_turn(node, request)
            try:
                async with aclosing(self._read_body_blocks(opened, limit)) as blocks:
                    yield opened, blocks
            finally:
                await opened.response.aclose()

    async def _open_in_turn(self, node: str, request: HttpRequest) -> OpenResponse:
        while True:
            await self._wait_for_turn(node)
            sent_at = now()
            async with asyncio.timeout(self._connect_s + self._timeout_s):
                opened = await self._open(self.new_policy(node), request, bounds.MAX_ERROR_BYTES)
            failed = None if opened.body is None else await self.read_error_response(opened)
            if not self._record_response(node, sent_at, opened, failed):
                return opened

    @asynccontextmanager
    async def stream_lines(
        self, node: str, request: HttpRequest, limit: int
    ) -> AsyncGenerator[tuple[OpenResponse, AsyncGenerator[bytes]]]:
        """Open an endless response and an iterator over its lines, each of at most ``limit`` bytes. It uses a new
        connection without a read deadline."""
        tls = self._tls
        transport = transport_for(GRPC, tls) if self._grpc else _pooled_transport(tls, max_idle_connections=1)
        async with transport:
            async with asyncio.timeout(self._connect_s + self._timeout_s):
                opened = await self._open(self.new_policy(node), request, bounds.MAX_ERROR_BYTES, transport)
            async with aclosing(opened.response), aclosing(_read_lines(opened, limit)) as lines:
                yield opened, lines

    async def read_error_response(self, opened: OpenResponse) -> NodeResponse:
        return await self._read_response(opened, bounds.MAX_ERROR_BYTES)

    async def _read_response(self, opened: OpenResponse, limit: int) -> NodeResponse:
        status, body = opened.response.status_code, opened.body
        if body is None:
            body = await self._read_body(opened, limit)
        outcome = opened.outcome or outcome_of(self.credentials.system, status, body)
        return NodeResponse(opened.node, status, body, opened.redirected, outcome)

    async def _open(
        self, call: RequestPolicy, request: HttpRequest, limit: int, transport: httpx.AsyncBaseTransport | None = None
    ) -> OpenResponse:
        """Send a request, and resend it after a redirect or a login. ``limit``: max bytes of a non-200 body."""
        while True:
            node, sent = call.node, self.credentials.headers
            response = await self._send(node, request, sent, transport)
            opened = OpenResponse(node, response, call.redirected)
            if response.status_code == 200:
                return opened
            body, location = await self._read_body(opened, limit), response.headers.get("location", "")
            match call.next_action(sent, response.status_code, location, body):
                case NextAction.FINISH:
                    return OpenResponse(node, response, call.redirected, body)
                case NextAction.REDIRECTED_AGAIN:
                    raise redirected_again_error(node, location)
                case NextAction.REDIRECTED_AWAY:
                    raise redirected_away_error(node, response.status_code, location)
                case NextAction.LOG_IN:
                    if refusal := await self.logins.log_in(node, sent):
                        status, body, outcome = refusal
                        return OpenResponse(node, httpx.Response(status), call.redirected, body, outcome)

    async def _send(
        self,
        node: str,
        request: HttpRequest,
        auth_headers: Mapping[str, str],
        transport: httpx.AsyncBaseTransport | None,
    ) -> httpx.Response:
        headers = {**auth_headers, **request.headers}
        built = self._http.build_request(request.method, node + request.path, content=request.body, headers=headers)
        if transport is None:
            response = await self._http.send(built, stream=True)
        else:
            response = await transport.handle_async_request(built)
        if compression := compression_of(response.headers):
            await response.aclose()
            raise UnknownSystemError(f"{node} sent an unrequested compressed response ({compression})")
        return response

    async def _send_login(self, node: str, request: HttpRequest) -> tuple[int, bytes]:
        response = await self._send(node, request, self.credentials.anonymous_headers, None)
        return response.status_code, await self._read_body(OpenResponse(node, response, False), bounds.MAX_ERROR_BYTES)

    async def _read_body(self, opened: OpenResponse, limit: int) -> bytes:
        response, body = opened.response, bytearray()
        try:
            async for chunk in response.aiter_raw():
                body += chunk
                if len(body) > limit:
                    raise oversized_error(opened.node, limit)
        finally:
            await response.aclose()
        return bytes(body)

    async def _read_body_blocks(self, opened: OpenResponse, limit: int) -> AsyncGenerator[bytes]:
        """Yield the body in blocks. Only time spent waiting for the node counts towards the timeout."""
        time = asyncio.get_running_loop().time
        left, size, block = self._timeout_s, 0, bytearray()
        async with aclosing(cast(AsyncGenerator[bytes], opened.response.aiter_raw())) as chunks:
            while True:
                began = time()
                async with asyncio.timeout(max(0.0, left)):
                    chunk = await anext(chunks, None)
                if chunk is None:
                    break
                size += len(chunk)
                left += bounds.transfer_time_s(len(chunk)) - (time() - began)
                if size > limit:
                    raise oversized_error(opened.node, limit)
                if left <= 0:
                    # if the node sends faster than the pieces are processed, the timeout never gets a chance
                    raise TimeoutError
                block += chunk
                if len(block) >= BLOCK_BYTES:
                    yield bytes(block)
                    block.clear()
        if block:
            yield bytes(block)


async def _read_lines(opened: OpenResponse, limit: int) -> AsyncGenerator[bytes]:
    pending = bytearray()
    async with aclosing(cast(AsyncGenerator[bytes], opened.response.aiter_raw())) as chunks:
        async for chunk in chunks:
            pending += chunk
            if b"\n" in chunk:
                *lines, pending = pending.split(b"\n")
                for line in filter(None, lines):
                    yield bytes(line)
            if len(pending) > limit:
                raise oversized_error(opened.node, limit)
    if pending:
        yield bytes(pending)


def oversized_error(node: str, limit: int) -> OversizedError:
    return OversizedError(f"{node} answers with more than {format_size(limit)}, which is the limit")
