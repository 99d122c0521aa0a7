"""One request of a user, from the first byte to its judgement, even if it is sent twice on the way.

Redirects are followed here, since each carries the API key: a 307 or 308 once, to a configured node, with method, body
and headers as they were (`confman_tui.clients.redirects`). A request whose token has expired is repeated with a new
one. A 200 counts only when it is what was asked for.
"""

from __future__ import annotations

from time import perf_counter
from typing import Protocol

from confman_tui.clients.redirects import FOLLOWED, OTHERS
from confman_tui.load import causes
from confman_tui.load.causes import RequestFailure
from confman_tui.load.context import RunContext
from confman_tui.load.http_client import Answer, Client
from confman_tui.load.run_model import Cause
from confman_tui.systems.interface import UNKNOWN_CLIENT, Meaning, Request


class Asked(Protocol):
    """What a request asks for: an entry to read, or a write."""

    @property
    def request(self) -> Request:
        """As it is sent."""

    def is_in(self, body: bytes | None) -> bool:
        """Whether the body of a 200 is what was asked for."""


class Exchange:
    """Sends one user's requests, one at a time. What it says of a request is set anew with each."""

    def __init__(self, shared: RunContext) -> None:
        self._shared = shared
        self._client = Client(shared.most_bytes, shared.plan.request_timeout_s, shared.ssl_context)
        self.close = self._client.close
        self.node = ""
        """Base URL of the node that the request was sent to last."""
        self.redirect_us: int | None = None
        """How long it took until the request was redirected; None when it was not."""
        self.body_bytes = 0
        """Of the answer."""

    def send(self, node: str, asked: Asked) -> RequestFailure | None:
        """Send a request to a node; how it failed, None if it did not."""
        begun = perf_counter()
        self.node, self.redirect_us, self.body_bytes = node, None, 0
        try:
            return self._judged(asked, begun)
        except Exception as error:
            return causes.of_error(error)

    def _judged(self, asked: Asked, begun: float) -> RequestFailure | None:
        shared, credentials = self._shared, self._shared.credentials
        may_log_in = credentials.account is not None
        deadline = begun + shared.plan.request_timeout_s

        def ask(request: Request) -> Answer:
            return self._client.ask(self.node, request, credentials.lines(request.headers), deadline)

        while True:
            secret = credentials.secret
            answer = ask(asked.request)
            status, body = answer.get_code(), answer.content
            self.body_bytes = len(body)
            if answer.header("content-encoding") not in ("", "identity"):
                return RequestFailure(Cause.WRONG_ANSWER, "compressed, which was not asked for")
            if status == 200:
                return None if asked.is_in(body) else RequestFailure(Cause.WRONG_ANSWER)
            if status in FOLLOWED and self.redirect_us is not None:
                return RequestFailure(Cause.REDIRECTED_AGAIN)
            if status in FOLLOWED or status in OTHERS:
                target = shared.target_of(answer.header("location"), self.node) if status in FOLLOWED else None
                if target is None:
                    return causes.of_redirect(status, answer.header("location"))
                self.redirect_us = int((perf_counter() - begun) * 1_000_000)
                self.node = target
                continue
            outcome = credentials.system.outcome(status, body)
            if may_log_in and outcome.meaning in ((Meaning.LOGIN,) if secret else UNKNOWN_CLIENT):
                may_log_in = False
                refused = credentials.renew(secret, ask)
                if refused is None:
                    continue
                status, outcome = refused.status_code, credentials.system.outcome(refused.status_code, refused.content)
                outcome = outcome._replace(not_done=True)
            return causes.of_outcome(status, outcome, shared.short_name(self.node))
