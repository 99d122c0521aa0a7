"""Classifies httpx's exceptions for polls, probes and seeding (the load has `load.transport.failures`)."""

import socket
import ssl
from http import HTTPStatus

import httpx

from confman_tui.clients.poll_kind import TIMED_OUT, PollKind
from confman_tui.clients.tls import describe_tls_failure, requires_client_certificate
from confman_tui.core.machine.local_limits import error_chain, local_limit_of
from confman_tui.core.text.untrusted import printable_line

PROXY_ERROR_STATUSES = (502, 503, 504)
"""Statuses of a proxy that can't reach the node behind it."""


class ClosedEarlyError(httpx.RemoteProtocolError):
    """The server closed the connection before its response was complete."""


def is_proxy_error(status: int, body: bytes) -> bool:
    """Return whether a response says that a proxy can't reach its node. Proxies explain a 503 in HTML or plain text,
    so one that is empty or JSON is taken for the node's own."""
    if status == HTTPStatus.SERVICE_UNAVAILABLE:
        return body.lstrip()[:1] not in (b"", b"{")
    return status in PROXY_ERROR_STATUSES


def classify(error: BaseException) -> tuple[PollKind, str]:
    """Return the kind of a request's failure, and a description without any URL or API key."""
    if isinstance(error, httpx.TimeoutException | TimeoutError):
        return PollKind.TIMEOUT, TIMED_OUT
    lack = local_limit_of(error)
    if lack is not None:
        return PollKind.NOT_SENT, f"this machine: {lack}"
    found = tuple(error_chain(error))
    tls = next((one for one in found if isinstance(one, ssl.SSLError)), None)
    # TLS 1.3 tells a client only after connecting that its certificate is missing or wrong.
    if tls is not None and (isinstance(error, httpx.ConnectError) or requires_client_certificate(tls)):
        bad = isinstance(tls, ssl.SSLCertVerificationError) or requires_client_certificate(tls)
        return PollKind.UNTRUSTED if bad else PollKind.UNKNOWN_SYSTEM, printable_line(describe_tls_failure(tls))
    if isinstance(error, httpx.ConnectError | OSError):
        if any(isinstance(one, ConnectionRefusedError) for one in found):
            return PollKind.REFUSED, "connection refused"
        if any(isinstance(one, socket.gaierror) for one in found):
            return PollKind.ERROR, "the host name does not resolve"
    # a node that is killed also resets the connections that it had not yet accepted, or whose handshake was under way
    connecting = any(isinstance(one, ConnectionResetError) for one in found)
    if connecting or isinstance(error, httpx.ReadError | httpx.WriteError | httpx.CloseError | ConnectionError):
        return PollKind.RESET, "connection reset"
    return _classify_other_failure(error, found)


def _classify_other_failure(error: BaseException, found: tuple[BaseException, ...]) -> tuple[PollKind, str]:
    """Classify a failure that is not one of connecting. ``found`` is the chain of its causes."""
    if isinstance(error, httpx.RemoteProtocolError):
        text = str(error)
        # httpx's own transport tells this case from a malformed response only by its text
        if isinstance(error, ClosedEarlyError) or "disconnected" in text or "closed connection" in text:
            return PollKind.RESET, "connection closed before the response was complete"
        return PollKind.UNKNOWN_SYSTEM, f"does not speak HTTP: {printable_line(text)}"
    if isinstance(error, httpx.DecodingError):
        return PollKind.UNKNOWN_SYSTEM, "sent a response that can't be decoded"
    errno = next((one for one in found if isinstance(one, OSError) and one.strerror), None)
    if errno is not None:
        return PollKind.ERROR, printable_line(str(errno.strerror).lower())
    return PollKind.ERROR, printable_line(str(error)) or type(error).__name__
