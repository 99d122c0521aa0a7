"""Configures this program's HTTP client from a `FastHttpUser`'s attributes, such as its timeouts and headers."""

from __future__ import annotations

from dataclasses import replace
from functools import cache
from typing import Any

from gevent.ssl import SSLContext

from confman_tui.clients.tls import TlsOptions, make_context
from confman_tui.load.context import RunContext
from confman_tui.load.transport.node_socket import ClientOptions


def apply_plan(user: Any, context: RunContext) -> None:
    """Give a Locust user the run's request timeout and TLS context, before Locust creates its client. A user keeps its
    own TLS context factory if it has one, and its own timeout when run by the ``locust`` command."""
    if not context.stock:
        user.network_timeout, user.insecure = context.plan.request_timeout_s, context.plan.tls.insecure
    if user.ssl_context_factory is None:
        own = user.insecure and context.stock
        user.ssl_context_factory = _insecure_tls_context if own else context.ssl_context


def client_options(user: Any, context: RunContext) -> ClientOptions:
    headers = dict(user.default_headers or {})
    if user.client.auth_header:
        headers["Authorization"] = user.client.auth_header
    options = ClientOptions(
        context.max_body_bytes, user.network_timeout, user.ssl_context_factory, user.connection_timeout, headers
    )
    return replace(options, proxy=(user.proxy_host, user.proxy_port)) if user.proxy_host else options


@cache
def _insecure_tls_context(cafile: str | None = None) -> Any:
    return make_context(TlsOptions(insecure=True), SSLContext)
