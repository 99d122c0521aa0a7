"""httpx's own transport, made to survive a connection that uvloop has already closed.

httpcore asks each new or idle connection about its socket. After a reset, such as a killed node's, uvloop has no socket
to give, and anyio raises AttributeError where the request should fail as a network error.
"""

import ssl
from collections.abc import Iterable
from typing import Any, Final

import httpcore
import httpx

_KEEPALIVE_S: Final = 30.0


class _Stream(httpcore.AsyncNetworkStream):
    def __init__(self, stream: httpcore.AsyncNetworkStream) -> None:
        self._stream = stream

    async def read(self, max_bytes: int, timeout: float | None = None) -> bytes:
        return await self._stream.read(max_bytes, timeout)

    async def write(self, buffer: bytes, timeout: float | None = None) -> None:
        await self._stream.write(buffer, timeout)

    async def aclose(self) -> None:
        await self._stream.aclose()

    async def start_tls(
        self, ssl_context: ssl.SSLContext, server_hostname: str | None = None, timeout: float | None = None
    ) -> httpcore.AsyncNetworkStream:
        return _Stream(await self._stream.start_tls(ssl_context, server_hostname, timeout))

    def get_extra_info(self, info: str) -> Any:
        try:
            return self._stream.get_extra_info(info)
        except AttributeError:
            # The pool drops an idle connection that is readable, and a new one fails at its first read.
            return True if info == "is_readable" else None


class _Backend(httpcore.AnyIOBackend):
    async def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: Iterable[httpcore.SOCKET_OPTION] | None = None,
    ) -> httpcore.AsyncNetworkStream:
        return _Stream(await super().connect_tcp(host, port, timeout, local_address, socket_options))


class PooledTransport(httpx.AsyncHTTPTransport):
    """Streams responses of any size, without proxies. The caller limits the number of open connections."""

    def __init__(self, tls: ssl.SSLContext, max_idle_connections: int) -> None:
        super().__init__(verify=tls, trust_env=False)
        self._pool = httpcore.AsyncConnectionPool(
            ssl_context=tls,
            max_connections=None,
            max_keepalive_connections=max_idle_connections,
            keepalive_expiry=_KEEPALIVE_S,
            network_backend=_Backend(),
        )
