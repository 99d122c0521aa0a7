"""Checks that a worker accepts the TLS certificates of a run's nodes, once, before it generates load."""

from __future__ import annotations

import ssl
from collections.abc import Iterable
from typing import Any
from urllib.parse import urlsplit

import gevent
from gevent import socket
from gevent.ssl import SSLContext

from confman_tui.clients.tls import TlsOptions, make_context, needs_tls, tls_failure

_HANDSHAKE_TIMEOUT_S = 2.0
"""A node that takes longer to show its certificate is not checked."""


def first_certificate_error(nodes: Iterable[str], options: TlsOptions) -> str:
    """Return the first node with an untrusted certificate and the reason, or an empty string. Skips unreachable and
    plain-HTTP nodes. Call it in a greenlet. Raises UsageError for an unusable CA file."""
    nodes = [node for node in nodes if needs_tls((node,))]
    if not nodes or options.insecure:
        return ""
    context = make_context(options, SSLContext)
    checks = [gevent.spawn(_certificate_error, node, context) for node in nodes]
    gevent.joinall(checks)
    return next(
        (f"no connection to {node}: {each.value}" for node, each in zip(nodes, checks, strict=True) if each.value), ""
    )


def _certificate_error(node: str, context: Any) -> str:
    at = urlsplit(node)
    try:
        with (
            socket.create_connection((at.hostname, at.port or 443), timeout=_HANDSHAKE_TIMEOUT_S) as plain,
            context.wrap_socket(plain, server_hostname=at.hostname),
        ):
            return ""
    except ssl.SSLCertVerificationError as error:
        return tls_failure(error)
    except OSError:
        return ""
