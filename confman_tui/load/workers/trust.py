"""Whether this process accepts the certificates of a run's nodes: checked once, before it makes any load."""

from __future__ import annotations

import ssl
from collections.abc import Iterable
from typing import Any
from urllib.parse import urlsplit

import gevent
from gevent import socket
from gevent.ssl import SSLContext

from confman_tui.clients.tls import TlsOptions, make_context, needs_tls, tls_failure

_ASK_S = 2.0
"""How long a node may take to show its certificate; one that takes longer is left to the load."""


def untrusted(nodes: Iterable[str], options: TlsOptions) -> str:
    """A sentence that names the first of these nodes (base URLs) whose certificate is not accepted, and why; empty if
    all are. Nodes that can't be reached or don't use TLS are skipped. To be called in a greenlet.

    Raises:
        UsageError: the file of CAs can't be used.
    """
    nodes = [node for node in nodes if needs_tls((node,))]
    if not nodes or options.insecure:
        return ""
    context = make_context(options, SSLContext)
    asked = [gevent.spawn(_why_untrusted, node, context) for node in nodes]
    gevent.joinall(asked)
    return next(
        (f"no connection to {node}: {each.value}" for node, each in zip(nodes, asked, strict=True) if each.value), ""
    )


def _why_untrusted(node: str, context: Any) -> str:
    at = urlsplit(node)
    try:
        with (
            socket.create_connection((at.hostname, at.port or 443), timeout=_ASK_S) as plain,
            context.wrap_socket(plain, server_hostname=at.hostname),
        ):
            return ""
    except ssl.SSLCertVerificationError as error:
        return tls_failure(error)
    except OSError:
        return ""
