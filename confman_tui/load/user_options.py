"""Configures this program's HTTP client from a `FastHttpUser`'s attributes, such as its timeouts and headers."""

from collections.abc import Callable
from functools import cache
from math import inf
from types import SimpleNamespace
from typing import Any

from gevent.ssl import SSLContext

from confman_tui.clients.tls import TlsOptions, make_context
from confman_tui.load.context import RunContext
from confman_tui.load.transport.failures import failure_from_error
from confman_tui.load.transport.node_socket import ClientOptions


def apply_plan(user: Any, context: RunContext) -> None:
    """Give a Locust user the run's request timeout and TLS context, before Locust creates its client. A user keeps its
    own TLS context factory if it has one, and its own timeout when run by the ``locust`` command."""
    if not context.stock:
        user.network_timeout, user.insecure = context.plan.request_timeout_s, context.plan.tls.insecure
    if user.connection_timeout == inf:
        user.connection_timeout = user.network_timeout  # Locust's own client needs a finite one
    if user.ssl_context_factory is None:
        own = user.insecure and context.stock
        user.ssl_context_factory = _insecure_tls_context if own else context.ssl_context


def client_options(user: Any, context: RunContext) -> ClientOptions:
    headers = dict(user.default_headers or {})
    if user.client.auth_header:
        headers["Authorization"] = user.client.auth_header
    tls = user.ssl_context_factory
    if tls not in (context.ssl_context, _insecure_tls_context):
        tls = _guarded_tls_factory(tls)
    return ClientOptions(
        max_body_bytes=context.max_body_bytes,
        timeout_s=float(user.network_timeout),
        tls=tls,
        connect_timeout_s=inf if user.connection_timeout is None else float(user.connection_timeout),
        headers=headers,
        proxy=(str(user.proxy_host), user.proxy_port) if user.proxy_host else None,
        while_connecting=context.pending_connections.while_connecting,
    )


def failing_the_request[**Parameters, Result](hook: Callable[Parameters, Result]) -> Callable[Parameters, Result]:
    """Wrap a subclass's code that runs within a request, so that its exception is not taken for a bug of ours."""

    def call(*arguments: Parameters.args, **keywords: Parameters.kwargs) -> Result:
        try:
            return hook(*arguments, **keywords)
        except Exception as error:
            raise failure_from_error(error) from None

    return call


def _guarded_tls_factory(factory: Callable[[], Any]) -> Callable[[], Any]:
    """Return a subclass's ``ssl_context_factory`` so that a mistake in it, or in its context, fails the request."""

    def make_guarded_context() -> Any:
        return SimpleNamespace(wrap_socket=failing_the_request(factory().wrap_socket))

    return failing_the_request(make_guarded_context)


@cache
def _insecure_tls_context(cafile: str | None = None) -> Any:
    return make_context(TlsOptions(insecure=True), SSLContext)
