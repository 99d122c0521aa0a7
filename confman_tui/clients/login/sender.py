"""Sends a client's logins, so that a member that can't log anybody in holds up no request to another member."""

import asyncio
from collections import defaultdict
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from contextlib import asynccontextmanager, suppress

import httpx

from confman_tui.clients.policy import LOGIN_PATIENCE_S, Credentials, Login, LoginRefusal
from confman_tui.systems.interface import HttpRequest


class LoginSender:
    """Renews the token that all requests of a client share. Bound to one event loop.

    Requests that are rejected together share one login. One at another node is waited for only briefly, since it may
    hang. A login that a node can't serve moves to the other nodes, but only to those that have asked for a login
    themselves: any other endpoint may be a different server, which must not get the password."""

    def __init__(
        self,
        credentials: Credentials,
        send: Callable[[str, HttpRequest], Awaitable[tuple[int, bytes]]],
        timeout_s: float,
    ) -> None:
        """``send`` sends a request to a node without a token, and returns the response's status and body."""
        self.credentials = credentials
        self._send = send
        self._timeout_s = timeout_s
        self._lock = asyncio.Lock()
        self._locks_by_node = defaultdict[str, asyncio.Lock](asyncio.Lock)
        self._asking_nodes: list[str] = []
        """The nodes that have asked for a login; first the one that gave the latest token."""

    def record_asking_node(self, node: str) -> None:
        if node not in self._asking_nodes:
            self._asking_nodes.append(node)

    async def log_in(self, node: str, rejected_headers: Mapping[str, str]) -> LoginRefusal | None:
        """Get a newer token than the one that ``node`` has rejected, or return why that failed. Raises httpx.HTTPError
        or TimeoutError if that node does not respond."""
        self.record_asking_node(node)
        async with asyncio.timeout(self._timeout_s), self._locks_by_node[node], self._turn():
            refusal = await self._log_in_at(node, rejected_headers)
            if refusal is None or not refusal.is_transient:
                return refusal
            others = [other for other in self._asking_nodes if other != node]
            for other in others:
                with suppress(httpx.HTTPError, TimeoutError):
                    async with asyncio.timeout(None if other == others[-1] else LOGIN_PATIENCE_S):
                        others_refusal = await self._log_in_at(other, rejected_headers)
                    if others_refusal is None or not others_refusal.is_transient:
                        return others_refusal
            return refusal

    @asynccontextmanager
    async def _turn(self) -> AsyncIterator[None]:
        """Wait for the logins at other nodes. One that takes too long keeps its lock, and the rest get a new one."""
        while True:
            lock = self._lock
            with suppress(TimeoutError):
                async with asyncio.timeout(LOGIN_PATIENCE_S):
                    await lock.acquire()
                break
            if self._lock is lock:
                self._lock = asyncio.Lock()
        try:
            yield
        finally:
            lock.release()

    async def _log_in_at(self, node: str, rejected_headers: Mapping[str, str]) -> LoginRefusal | None:
        login = self.credentials.plan_login(rejected_headers, node)
        if not isinstance(login, Login):
            return login
        await asyncio.sleep(login.delay_s)
        refusal = self.credentials.finish_login(*await self._send(node, login.request), node)
        if refusal is None:
            self._asking_nodes.remove(node)
            self._asking_nodes.insert(0, node)
        return refusal
