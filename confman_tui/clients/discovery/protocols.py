"""Finds out whether etcd endpoints serve the JSON gateway, gRPC or both. No password or token is sent.

With ``--protocol auto``, everything uses one protocol if any endpoint lacks the other. That happens with etcd's
``--enable-grpc-gateway=false`` and ``--listen-client-http-urls``, and with certificates that the gateway refuses.
"""

import asyncio
import re
import ssl
from collections.abc import Sequence
from contextlib import suppress

import httpx
import msgspec

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.discovery.detection import PROBE_TIMEOUT_S, shows_life
from confman_tui.clients.errors import UnreachableError
from confman_tui.clients.poll_kind import PollKind
from confman_tui.core.errors import ClusterError
from confman_tui.core.event_loop import cancel_and_wait, start_task
from confman_tui.systems import ETCD
from confman_tui.systems.builtin import etcd_health
from confman_tui.systems.interface import GRPC, HTTP, Access, HttpRequest, StatusError

_WAIT_FOR_SLOW_ENDPOINTS_S = 0.3
UNSUPPORTED_ETCD_VERSION = re.compile(r"(2|3\.[0-3])\.")
PEER_PORT_REQUEST = HttpRequest("GET", "/raft/probing")
"""Succeeds only on etcd's port for Raft traffic."""


class EtcdProtocolSupport(msgspec.Struct):
    version: str | None = None
    """None if no endpoint responded as etcd; empty if its status needs a login, or hangs."""
    unsupported: dict[str, str] = msgspec.field(default_factory=dict)
    """The unsupported protocols, each mapped to the URL of one endpoint that does not serve the protocol."""


class _NotServedError(Exception):
    """The endpoint is up, but this protocol does not work there."""


async def etcd_protocols(nodes: Sequence[str], tls: ssl.SSLContext | None) -> EtcdProtocolSupport:
    """Probe the endpoints in parallel. Once one responds as etcd, the others get only 0.3 s more."""
    served = EtcdProtocolSupport()
    pending = {start_task(_record_endpoint_protocols(node, tls, served)) for node in nodes}
    try:
        while pending and served.version is None:
            _, pending = await asyncio.wait(pending, return_when=asyncio.FIRST_COMPLETED)
        if pending:
            await asyncio.wait(pending, timeout=_WAIT_FOR_SLOW_ENDPOINTS_S)
    finally:
        await cancel_and_wait(pending)
    return served


async def _record_endpoint_protocols(node: str, tls: ssl.SSLContext | None, support: EtcdProtocolSupport) -> None:
    async with _client_for_protocol(HTTP, tls) as http, _client_for_protocol(GRPC, tls) as grpc:
        version, lacking = None, {}
        for protocol, client in ((HTTP, http), (GRPC, grpc)):
            try:
                version = await _request_etcd_version(client, node)
            except _NotServedError:
                lacking[protocol] = node
            except UnreachableError:
                if HTTP in lacking and await shows_life(grpc, node, etcd_health.SIGNS):
                    version = ""  # its disk hangs
                break
        if version is not None and not (
            HTTP in lacking and (UNSUPPORTED_ETCD_VERSION.match(version) or await _is_peer_port(http, node))
        ):
            support.version = support.version or version
            support.unsupported |= lacking


def _client_for_protocol(protocol: str, tls: ssl.SSLContext | None) -> ClusterClient:
    return ClusterClient(
        "", tls=tls, timeout_s=PROBE_TIMEOUT_S, light=True, access=Access(ETCD.facts.name, protocol=protocol)
    )


async def _request_etcd_version(client: ClusterClient, node: str) -> str:
    try:
        response = await client.invoke(node, ETCD.status_request)
        return ETCD.status(response.status, response.body).version
    except StatusError as error:
        # with authentication on, the gateway refuses every client certificate that has a common name
        if not error.foreign and b"CommonName" not in response.body:
            return ""
    except ClusterError as error:
        if isinstance(error, UnreachableError) and error.kind is not PollKind.RESET:
            raise
    raise _NotServedError


async def gateway_stream_limit(node: str, tls: ssl.SSLContext | None) -> int | None:
    """Return how many requests at once a member's JSON gateway serves for all its clients together; None if unknown.
    The gateway passes them over a single gRPC connection, so this is the limit that the member tells gRPC clients."""
    from confman_tui.clients.grpc.transport import GrpcTransport  # only etcd needs protobuf

    method, path, body, headers = ETCD.status_request
    transport = GrpcTransport(tls or ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))
    try:
        async with asyncio.timeout(PROBE_TIMEOUT_S):
            await transport.handle_async_request(httpx.Request(method, node + path, content=body, headers=headers))
    except httpx.HTTPError, TimeoutError:
        return None
    finally:
        await transport.aclose()
    return transport.max_streams


async def _is_peer_port(client: ClusterClient, node: str) -> bool:
    """Return whether this is the port for Raft traffic, which serves gRPC too but must not get load."""
    with suppress(ClusterError):
        return (await client.invoke(node, PEER_PORT_REQUEST)).status == 200
    return False
