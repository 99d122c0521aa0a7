"""Diagnoses an endpoint that can't be used, and suggests a fix.

Only that endpoint is contacted, without a password or token. The requests bypass the HTTP client, because the response
may be TLS, HTTP/2 or nothing at all.
"""

import asyncio
import contextlib
import re
import ssl
from typing import NamedTuple

from confman_tui.clients.addresses import host_of, port_of
from confman_tui.clients.bounds import MAX_METRICS_BYTES
from confman_tui.clients.discovery.protocols import PEER_PORT_REQUEST, UNSUPPORTED_ETCD_VERSION
from confman_tui.clients.tls import TlsOptions, make_context, requires_client_certificate
from confman_tui.core.text.untrusted import printable_line
from confman_tui.systems import ETCD, SYSTEMS
from confman_tui.systems.interface import HttpRequest, StatusError, System

TIMEOUT_S = 1.0
_HTTP2_SETTINGS_FRAME = re.compile(rb"\x00\x00.\x04\x00{5}", re.DOTALL)
"""The header of the frame with which a gRPC server begins; in hex, for example, 00 00 06 04 00 00 00 00 00."""
_CONSUL_PORTS = {8300: "server RPC", 8301: "LAN gossip", 8302: "WAN gossip", 8600: "DNS"}
_CONNECTION_LIMIT_MESSAGE = "this address has used up Consul's limit of connections (http_max_conns_per_client)"


class Diagnosis(NamedTuple):
    text: str
    """A sentence that begins with the endpoint."""
    permanent: bool = True
    """Whether the problem will persist, so that a retry is pointless."""
    is_wrong_port: bool = False
    """Whether it is another port of a node, which says nothing of that node's health."""


class _Response(NamedTuple):
    status: int
    """0 if the response is not HTTP/1; ``body`` then has all received bytes."""
    body: bytes


async def diagnose(node: str, tls: ssl.SSLContext, expected: System | None = None) -> Diagnosis | None:
    """Explain why an endpoint's status request failed; None if there is nothing to add to its error.

    This sends ``GET /version``, and goes by what comes back:

    - For an ``http://`` address, no HTTP response or a 400: the port may expect TLS, so a handshake is tried. A Go
      server with TLS responds to plain HTTP with a 400.
    - An HTTP response: further requests look for another system, or for etcd's peer or metrics port.
    - An HTTP/2 frame: the port serves only gRPC.
    - For an ``https://`` address, not a single byte: the port may serve plain HTTP, so that is tried.
    - Still nothing: this is no client port, such as Consul's 8300, or Consul's limit of connections is reached.
    """
    context = tls if node.startswith("https:") else None
    address = node.partition("://")[2]
    try:
        version = await _send(node, context, HttpRequest("GET", "/version"))
        if context is None and version.status in (0, 400) and await _speaks_tls(node):
            return Diagnosis(f"{node} expects TLS: use https://{address}, with --cacert FILE if it has its own CA")
        if version.status:
            return await _diagnose_http(node, context, version, expected)
        if _HTTP2_SETTINGS_FRAME.match(version.body):
            return Diagnosis(
                f"{node} serves only gRPC, without a JSON gateway: for etcd, use --protocol grpc or the address in "
                "its --listen-client-http-urls; for Consul, its HTTP port (8500 by default)"
            )
        if version.body:
            return None
        if context is not None:
            status, body = await _send(node, None, HttpRequest("GET", "/version"))
            if status in (200, 404) or _HTTP2_SETTINGS_FRAME.match(body):
                return Diagnosis(f"{node} serves plain HTTP, not TLS: use http://{address}")
    except TimeoutError:
        return _diagnose_consul_port(node)
    except OSError:
        return None
    return _diagnose_consul_port(node) or Diagnosis(
        f"{node} closes connections without a response: it is not a client port, or {_CONNECTION_LIMIT_MESSAGE}", False
    )


async def etcd_leadership(node: str, tls: ssl.SSLContext) -> str:
    """Describe an etcd member's role from its metrics, which need no login; empty if they can't be read."""
    with contextlib.suppress(OSError):
        _, text = await _send(node, tls if node.startswith("https:") else None, HttpRequest("GET", ETCD.metrics.path))
        for line, role in (
            (b"\netcd_server_is_leader 1", "is the leader"),
            (b"\netcd_server_has_leader 1", "follows a leader"),
            (b"\netcd_server_has_leader 0", "has no leader, and a login needs one"),
        ):
            if line in text:
                return role
    return ""


async def consul_lacks_leader(node: str, tls: ssl.SSLContext) -> bool:
    with contextlib.suppress(OSError):
        context = tls if node.startswith("https:") else None
        return (await _send(node, context, HttpRequest("GET", "/v1/status/leader"))).body.strip() == b'""'
    return False


def _diagnose_consul_port(node: str) -> Diagnosis | None:
    if (purpose := _CONSUL_PORTS.get(port_of(node))) is None:
        return None
    return Diagnosis(
        f"{node} does not serve HTTP; Consul uses that port for {purpose}, and 8500 for its API", is_wrong_port=True
    )


async def _diagnose_http(
    node: str, context: ssl.SSLContext | None, version_response: _Response, expected: System | None
) -> Diagnosis | None:
    if version_response.status == 429 and b"concurrent connections" in version_response.body:
        return Diagnosis(f"{node} responds with 429: {_CONNECTION_LIMIT_MESSAGE}")
    responses = {}
    for system in SYSTEMS.values():
        response = responses[system] = await _send(node, context, system.status_request)
        if response.status == 500 and system is not expected:
            continue  # any server may respond so
        if _is_status_response_of(system, response):
            if expected is None or expected is system:
                return None
            return Diagnosis(f"{node} is {system.facts.title}, not {expected.facts.title}: check --system and --nodes")
    if found := re.search(rb'"etcdserver":\s*"([\w.+-]{1,30})"', version_response.body):
        return await _diagnose_etcd(node, context, found[1].decode(), responses[ETCD])
    if b"\netcd_server_has_leader " in (await _send(node, context, HttpRequest("GET", ETCD.metrics.path))).body:
        return Diagnosis(
            f"{node} is the metrics port of an etcd: use its client port (2379 by default)", is_wrong_port=True
        )
    leader = await _send(node, context, HttpRequest("GET", "/v1/status/leader"))
    if leader.status == 200 and re.fullmatch(rb'"(\S+:\d+)?"\s*', leader.body):
        consul = SYSTEMS["consul"]
        path, said = consul.status_request.path, _format_response(responses[consul])
        return Diagnosis(f"{node} is Consul, but GET {path}, which tells its role, returns {said}")
    return None


async def _diagnose_etcd(node: str, context: ssl.SSLContext | None, version: str, response: _Response) -> Diagnosis:
    if (await _send(node, context, PEER_PORT_REQUEST)).status == 200:
        return Diagnosis(
            f"{node} is the peer port of etcd {version}: use its client port (2379 by default)", is_wrong_port=True
        )
    if UNSUPPORTED_ETCD_VERSION.match(version):
        return Diagnosis(f"{node} is etcd {version}; the oldest supported version is 3.4")
    if response.status == 404:
        advice = "use --protocol grpc, or set enable-grpc-gateway"
        return Diagnosis(f"{node} is etcd {version} with its JSON gateway turned off: {advice}")
    failing = f"{node} is etcd {version}, but its JSON gateway returns {_format_response(response)}"
    if context is not None and b"connection error" in response.body:
        return Diagnosis(f"{failing}: use --protocol grpc, or allow client authentication in the server's certificate")
    return Diagnosis(failing, False)


def _format_response(response: _Response) -> str:
    return f"{response.status} {printable_line(response.body.decode('utf-8', 'replace'), 160)}".strip()


def _is_status_response_of(system: System, response: _Response) -> bool:
    try:
        system.status(*response)
    except StatusError as error:
        return not error.foreign
    return True


async def _speaks_tls(node: str) -> bool:
    """Return whether the port responds to a TLS handshake. No data is sent, so the certificate need not be checked."""
    try:
        async with asyncio.timeout(TIMEOUT_S):
            context = make_context(TlsOptions(insecure=True))
            _, writer = await asyncio.open_connection(host_of(node), port_of(node), ssl=context)
    except OSError as error:
        return isinstance(error, ssl.SSLError) and "ALERT" in (error.reason or "")
    writer.transport.abort()
    return True


async def _send(node: str, context: ssl.SSLContext | None, request: HttpRequest) -> _Response:
    """Send one request on a new connection. Raise OSError if refused, timed out or a certificate is rejected."""
    body, received = request.body or b"", bytearray()
    # HTTP/1.0, so that the response is not chunked
    head = f"{request.method} {request.path} HTTP/1.0\r\nConnection: close\r\nHost: {node.partition('://')[2]}\r\n"
    try:
        async with asyncio.timeout(TIMEOUT_S):
            reader, writer = await asyncio.open_connection(host_of(node), port_of(node), ssl=context)
            try:
                writer.write(f"{head}Content-Length: {len(body)}\r\n\r\n".encode() + body)
                while not _is_complete(received) and (data := await reader.read(64 * 1024)):
                    received += data
            finally:
                writer.transport.abort()
    except ssl.SSLError as error:
        if isinstance(error, ssl.SSLCertVerificationError) or requires_client_certificate(error):
            raise
    except ConnectionResetError, BrokenPipeError:
        pass
    status = re.match(rb"HTTP/1\.[01] (\d{3})", received)
    data = bytes(received)
    return _Response(int(status[1]), data.partition(b"\r\n\r\n")[2]) if status else _Response(0, data)


def _is_complete(received: bytearray) -> bool:
    """Return whether the whole response has arrived. etcd's peer port can take seconds to close the connection."""
    head, blank, body = received.partition(b"\r\n\r\n")
    length = re.search(rb"(?i)\ncontent-length: *(\d{1,9})", head) if blank else None
    return len(received) >= MAX_METRICS_BYTES or (length is not None and len(body) >= int(length[1]))
