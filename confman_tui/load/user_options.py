"""Applies the attributes by which a locustfile configures a `FastHttpUser` to our own client."""

from __future__ import annotations

from dataclasses import replace
from functools import cache
from typing import Any

from gevent.ssl import SSLContext

from confman_tui.clients.tls import TlsOptions, make_context
from confman_tui.load.context import RunContext
from confman_tui.load.transport.node_socket import ClientOptions


def apply_plan(user: Any, shared: RunContext) -> None:
    """Set a user's timeout from the run's plan, except under the ``locust`` command, and its TLS context unless its
    class defines one. Call it before Locust creates the user's client."""
    if not shared.stock:
        user.network_timeout, user.insecure = shared.plan.request_timeout_s, shared.plan.tls.insecure
    if user.ssl_context_factory is None:
        own = user.insecure and shared.stock
        user.ssl_context_factory = _unverified_context if own else shared.ssl_context


def client_options(user: Any, shared: RunContext) -> ClientOptions:
    headers = dict(user.default_headers or {})
    if user.client.auth_header:
        headers["Authorization"] = user.client.auth_header
    options = ClientOptions(
        shared.max_body_bytes, user.network_timeout, user.ssl_context_factory, user.connection_timeout, headers
    )
    return replace(options, proxy=(user.proxy_host, user.proxy_port)) if user.proxy_host else options


@cache
def _unverified_context(cafile: str | None = None) -> Any:
    return make_context(TlsOptions(insecure=True), SSLContext)
