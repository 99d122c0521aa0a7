"""Sends a user's requests on gevent, by the rules of `confman_tui.clients.policy`."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from math import inf
from time import perf_counter, time
from typing import NamedTuple

import gevent

from confman_tui.clients.policy import Call, Login, Refusal, Step
from confman_tui.load import causes
from confman_tui.load.calls import Asked
from confman_tui.load.causes import RequestFailure
from confman_tui.load.client_pool import AnyClient
from confman_tui.load.connection import ClientOptions
from confman_tui.load.context import RunContext
from confman_tui.load.http_client import Answer
from confman_tui.load.response import Response
from confman_tui.load.routing import NO_RESPONSE
from confman_tui.load.run_model import Cause
from confman_tui.systems.interface import GRPC, Meaning, Request


class Redirect(NamedTuple):
    """The redirect that a request followed."""

    node: str
    took_us: int
    start_time: float
    """When the request began, in seconds since the epoch."""
    url: str


class Exchange:
    """Sends one user's requests, one at a time, with redirects and logins. Attributes describe the latest request."""

    response: Response
    asked: Asked

    def __init__(
        self,
        shared: RunContext,
        options: ClientOptions,
        accepts: Callable[[bytes], bool] | None = None,
        client: AnyClient | None = None,
    ) -> None:
        """``check_body`` checks the body of each 200 instead of `PreparedRequest.is_in`. ``client`` defaults to a new
        one."""
        self._shared = shared
        self._credentials = shared.credentials
        self._grpc = shared.plan.access.protocol == GRPC
        self._timeout_s = options.timeout_s
        self._trusts_200 = not shared.credentials.system.facts.is_plugin
        self._accepts = accepts
        self._client = client or shared.make_client(options)
        self.close = self._client.close
        self._answer: Answer | None = None
        self.node = ""
        self.redirect: Redirect | None = None
        self.redirect_us: int | None = None
        """How long it took until the request was redirected; None when it was not."""
        self.body_bytes = 0

    def send(self, node: str, asked: Asked, limit_s: float = inf) -> RequestFailure | None:
        """Send a request, and return its failure or None. ``limit_s`` can shorten the timeout."""
        self.node, self.asked, self.redirect, self.redirect_us = node, asked, None, None
        try:
            failure = self._invoke(asked, limit_s if limit_s < self._timeout_s else self._timeout_s)
        except Exception as error:
            failure = causes.of_error(error)
        finally:
            answer = self._answer
            self.body_bytes = 0 if answer is None else len(answer.content)
            self.response = Response(self.node, asked.request, self._credentials.headers, answer)
        self.response.error = failure
        return failure

    def _invoke(self, asked: Asked, timeout_s: float) -> RequestFailure | None:
        shared, credentials, begun = self._shared, self._credentials, perf_counter()
        deadline = begun + timeout_s
        call = None
        while True:
            sent, self._answer = credentials.headers, None
            answer = self._answer = self._client.ask(self.node, asked.request, sent, deadline)
            status, body = answer.status_code, answer.content
            if answer.fields.get(b"content-encoding") not in (None, b"", b"identity"):
                return RequestFailure(Cause.WRONG_ANSWER, "compressed, which was not asked for")
            if status == 200 and self._trusts_200:
                return None if (self._accepts or asked.is_in)(body) else RequestFailure(Cause.WRONG_ANSWER)
            call = call or Call(self.node, credentials, shared.target_of)
            location = answer.header(b"location")
            match call.step(sent, status, location, body):
                case Step.FOLLOW:
                    took_s, url = perf_counter() - begun, self.node + asked.request.path
                    self.node, self.redirect_us = call.node, int(took_s * 1_000_000)
                    self.redirect = Redirect(call.node, self.redirect_us, time() - took_s, url)
                case Step.LOG_IN:
                    if refusal := self._log_in(sent, deadline):
                        return causes.of_outcome(
                            refusal.status, refusal.outcome, shared.short_name(self.node), grpc=self._grpc
                        )
                case Step.REDIRECTED_AGAIN:
                    return RequestFailure(Cause.REDIRECTED_AGAIN)
                case Step.REDIRECTED_AWAY:
                    return causes.of_redirect(status, location)
                case Step.FINISH:
                    outcome = credentials.system.outcome(status, body)
                    if outcome.meaning is Meaning.DONE and not self._trusts_200:
                        return None if (self._accepts or asked.is_in)(body) else RequestFailure(Cause.WRONG_ANSWER)
                    if (expects := getattr(asked, "expects", None)) and expects(outcome, body):
                        return None
                    return causes.of_outcome(status, outcome, shared.short_name(self.node), grpc=self._grpc)

    def _log_in(self, sent: Mapping[str, str], deadline: float) -> Refusal | None:
        with gevent.Timeout(max(0.0, deadline - perf_counter()), TimeoutError), self._shared.login_lock:
            login = self._credentials.plan_login(sent)
            if not isinstance(login, Login):
                return login
            gevent.sleep(login.delay_s)
            answer = self._client.ask(self.node, login.request, self._credentials.anonymous, deadline)
            return self._credentials.finish_login(answer.status_code, answer.content)


class _Ping(NamedTuple):
    request: Request

    def is_in(self, body: bytes | None) -> bool:
        return True


def ping(shared: RunContext, options: ClientOptions, node: str) -> bool:
    """Return whether a node responds at all, on a new connection."""
    exchange = Exchange(shared, options)
    try:
        failure = exchange.send(node, _Ping(shared.credentials.system.status_request))
    finally:
        exchange.close()
    return failure is None or failure.cause not in NO_RESPONSE
