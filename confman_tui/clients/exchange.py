"""Sends one request to a node and reads its answer, within bounds on size, time and redirects.

httpx follows no redirects, since each carries the API key. A 307 or 308 is followed here once, by sending the same
request again to the configured node that it names (`confman_tui.clients.redirects`). With an account, a request whose
token is missing or has expired is sent again with a new one.

`confman_tui.clients.client` interprets the answers.
"""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import AsyncGenerator, Mapping, Sequence
from contextlib import aclosing, asynccontextmanager, nullcontext
from dataclasses import dataclass, replace
from typing import Final, cast

import httpx

from confman_tui.clients import bounds
from confman_tui.clients.answers import Answer, redirected_again, redirected_away
from confman_tui.clients.api import NotConfmanError, OversizedError
from confman_tui.clients.http_failures import plain
from confman_tui.clients.light_transport import MOST_BYTES, LightTransport
from confman_tui.clients.redirects import FOLLOWED, NO_OTHERS, OTHERS, target_of
from confman_tui.clients.tls import plain_context
from confman_tui.settings.values import size_words
from confman_tui.systems.interface import UNKNOWN_CLIENT, Account, Request, System

BLOCK_BYTES: Final = 16 * bounds.KB
"""The body of a stream is passed on in blocks of at least this size, even if a node sends single bytes."""


@dataclass(frozen=True, slots=True)
class Opened:
    """An answer whose body has not been read."""

    node: str
    """The node that gave it."""
    response: httpx.Response
    redirected: bool
    body: bytes | None = None
    """The body, if it has been read after all, because it told whether to log in."""
    of_login: bool = False
    """Whether this is a failed login's answer. The request itself was refused before."""


def compression_of(headers: Mapping[str, str]) -> str:
    """The compression of an answer's body; empty if there is none."""
    coding = headers.get("content-encoding", "").strip().lower()
    return "" if coding in ("", "identity") else plain(coding, 20)


class Exchange:
    """Sends requests. Raises httpx.HTTPError, TimeoutError, and the subclasses of `ClusterError` that it names.

    It belongs to the event loop that first uses it.
    """

    def __init__(
        self,
        system: System,
        api_key: str,
        account: Account | None,
        nodes: Sequence[str],
        *,
        timeout_s: float,
        connect_s: float,
        concurrency: int,
        tls: ssl.SSLContext | None,
        light: bool,
    ) -> None:
        """See `ConfmanClient`."""
        tls = tls if tls is not None else plain_context()
        self.nodes = tuple(nodes)
        """The configured nodes: redirects may lead only to them."""
        self.others: Mapping[str, str] = NO_OTHERS
        """Which of them other names mean (`confman_tui.clients.node_names`)."""
        self._system = system
        self.account = account
        self._headers = system.headers(api_key)
        self._login = asyncio.Lock()
        self._timeout_s = timeout_s
        self._connect_s = connect_s
        self._turns = asyncio.Semaphore(concurrency)
        self._light = LightTransport(tls)
        self._http = httpx.AsyncClient(
            timeout=httpx.Timeout(timeout_s, connect=connect_s, pool=None),
            # the semaphore bounds the number of connections
            limits=httpx.Limits(max_connections=None, max_keepalive_connections=concurrency, keepalive_expiry=30.0),
            verify=tls,
            transport=self._light if light else None,
            follow_redirects=False,
            trust_env=False,
        )

    async def aclose(self) -> None:
        """Close all connections."""
        await self._http.aclose()
        await self._light.aclose()

    async def send(self, node: str, request: Request, limit: int, *, bulk: bool = False) -> Answer:
        """The whole answer to a request.

        Args:
            node: base URL.
            request: to send.
            limit: most bytes of the answer's body.
            bulk: it is one of very many, and the caller bounds how many are in progress. If its answer is small it
                passes httpx's pool, which takes more CPU time for a request than a node does.

        Raises:
            TimeoutError: it was not complete in time.
            OversizedError: it is larger.
            RedirectedAgainError, RedirectedAwayError, NotConfmanError: see `_open`.
        """
        sent = len(request.body or b"")
        turn = nullcontext() if bulk else self._turns
        async with turn, asyncio.timeout(self._connect_s + self._timeout_s + bounds.time_for(sent + limit)):
            opened = await self._open(node, request, light=bulk and limit <= MOST_BYTES)
            return await self._whole(opened, limit)

    @asynccontextmanager
    async def stream(
        self, node: str, request: Request, limit: int
    ) -> AsyncGenerator[tuple[Opened, AsyncGenerator[bytes]]]:
        """An answer and the blocks of its body, which are read as they come. If the status is not 200, the caller reads
        it with `read_problem`. Raises as `send` does.

        It counts as a request in progress until the context ends.
        """
        async with self._turns:
            async with asyncio.timeout(self._connect_s + self._timeout_s):
                opened = await self._open(node, request)
            try:
                async with aclosing(self._blocks(opened, limit)) as blocks:
                    yield opened, blocks
            finally:
                await opened.response.aclose()

    async def read_problem(self, opened: Opened) -> Answer:
        """Read an opened answer completely, within the bound of a problem. Raises as `send` does."""
        async with asyncio.timeout(self._timeout_s):
            return await self._whole(opened, bounds.PROBLEM_BYTES)

    async def _whole(self, opened: Opened, limit: int) -> Answer:
        status, body = opened.response.status_code, opened.body
        if body is None:
            body = await self._read(opened, limit)
        outcome = self._system.outcome(status, body)
        if opened.of_login:
            outcome = outcome._replace(not_done=True)
        return Answer(opened.node, status, body, opened.redirected, outcome)

    async def _open(self, node: str, request: Request, *, light: bool = False) -> Opened:
        """Send a request, once more if it is redirected to a configured node, and once more after a login.

        Raises:
            RedirectedAgainError: the node that it was redirected to redirects, too.
            RedirectedAwayError: any other redirect.
            NotConfmanError: an answer that is compressed.
        """
        redirected, may_log_in = False, self.account is not None
        while True:
            headers = self._headers
            response = await self._send(node, request, light=light)
            opened = Opened(node, response, redirected)
            try:
                if compression := compression_of(response.headers):
                    raise NotConfmanError(f"{node} sent an unrequested compressed response ({compression})")
                if response.status_code not in FOLLOWED and response.status_code not in OTHERS:
                    if not may_log_in or response.status_code == 200:
                        return opened
                    body = await self._read(opened, bounds.PROBLEM_BYTES)
                    if self._system.outcome(response.status_code, body).meaning not in UNKNOWN_CLIENT:
                        return Opened(node, response, redirected, body)
                    may_log_in = False
                    if (refused := await self._log_in(node, headers)) is not None:
                        return refused
                    continue
                location = response.headers.get("location", "")
                followed = response.status_code in FOLLOWED
                target = target_of(location, node, self.nodes, self.others) if followed else None
                # An elected node that does not serve yet redirects to itself, and would do so again.
                if redirected or target == node:
                    raise redirected_again(node, location)
                if target is None:
                    raise redirected_away(node, response.status_code, location)
                # read to the end, so that the connection can be reused
                await self._read(opened, bounds.PROBLEM_BYTES)
            except BaseException:
                await response.aclose()
                raise
            node, redirected = target, True

    async def headers_instead_of(self, refused: Mapping[str, str], node: str) -> Mapping[str, str]:
        """Headers with the key or a token, for a request that others send. If these very ones were ``refused``, it
        logs in again. Raises as `send` does."""
        if refused == self._headers:
            async with asyncio.timeout(self._connect_s + self._timeout_s):
                await self._log_in(node, self._headers)
        return self._headers

    async def _send(self, node: str, request: Request, *, light: bool = False) -> httpx.Response:
        headers = {**self._headers, **request.headers}
        built = self._http.build_request(request.method, node + request.path, content=request.body, headers=headers)
        return await (self._light.handle_async_request(built) if light else self._http.send(built, stream=True))

    async def _log_in(self, node: str, headers: Mapping[str, str]) -> Opened | None:
        """Get a new token, unless another request has got one since these headers were sent. The answer if that
        fails."""
        async with self._login:
            if headers is not self._headers or self.account is None:
                return None
            request = self._system.login(self.account)
            if request is None:
                return None
            opened = Opened(node, await self._send(node, request), False)
            body = await self._read(opened, bounds.PROBLEM_BYTES)
            if opened.response.status_code != 200:
                return Opened(node, opened.response, False, body, of_login=True)
            try:
                self.account = replace(self.account, token=self._system.token(body))
                self._headers = self._system.headers(self.account.token)
            except ValueError:
                raise NotConfmanError(f"{node} answers a login without a token") from None
            return None

    async def _read(self, opened: Opened, limit: int) -> bytes:
        """The whole body. Raises OversizedError."""
        response, body = opened.response, bytearray()
        try:
            async for chunk in response.aiter_raw():
                body += chunk
                if len(body) > limit:
                    raise oversized(opened.node, limit)
        finally:
            await response.aclose()
        return bytes(body)

    async def _blocks(self, opened: Opened, limit: int) -> AsyncGenerator[bytes]:
        """The body as it comes, in blocks. Only the time spent waiting for the node counts.

        Raises:
            TimeoutError: the wait for the node exceeded `timeout_s` and the time for the body's size.
            OversizedError: it is larger.
        """
        time = asyncio.get_running_loop().time
        left, size, block = self._timeout_s, 0, bytearray()
        async with aclosing(cast(AsyncGenerator[bytes, None], opened.response.aiter_raw())) as chunks:
            while True:
                began = time()
                async with asyncio.timeout(max(0.0, left)):
                    chunk = await anext(chunks, None)
                if chunk is None:
                    break
                size += len(chunk)
                left += bounds.time_for(len(chunk)) - (time() - began)
                if size > limit:
                    raise oversized(opened.node, limit)
                if left <= 0:
                    # if the node sends faster than the pieces are processed, the timeout never gets a chance
                    raise TimeoutError
                block += chunk
                if len(block) >= BLOCK_BYTES:
                    yield bytes(block)
                    block.clear()
        if block:
            yield bytes(block)


def oversized(node: str, limit: int) -> OversizedError:
    """The error for an answer that is larger than ``limit`` bytes."""
    return OversizedError(f"{node} answers with more than {size_words(limit)}, which is the limit")
