"""Sends a Locust user's requests on gevent, handling redirects and logins as `confman_tui.clients.policy` says."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from math import inf
from time import perf_counter, time
from typing import NamedTuple

import gevent

from confman_tui.clients.policy import Login, LoginRefusal, NextAction, RequestPolicy
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.load.context import RunContext
from confman_tui.load.operations.mix import PreparedRequest
from confman_tui.load.operations.reads_and_writes import Mutation
from confman_tui.load.routing import NO_RESPONSE_CAUSES
from confman_tui.load.run_model import Cause
from confman_tui.load.transport import failures
from confman_tui.load.transport.client_pool import ClientPool
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.load.transport.http_client import RawResponse
from confman_tui.load.transport.locust_response import LocustResponse
from confman_tui.load.transport.node_socket import ClientOptions
from confman_tui.systems.interface import GRPC, HttpRequest, Meaning
from confman_tui.systems.refusals import outcome_of


class Redirect(NamedTuple):
    """A redirect to ``node``, received ``took_us`` after a request to ``url`` began at ``start_time`` (Unix time)."""

    node: str
    took_us: int
    start_time: float
    url: str


class UserRequestSender:
    """Sends one user's requests in turn, with redirects and logins. Public attributes describe the latest request."""

    response: LocustResponse
    prepared: PreparedRequest

    def __init__(
        self,
        context: RunContext,
        options: ClientOptions,
        check_body: Callable[[bytes], bool] | None = None,
        client: ClientPool[RawResponse] | None = None,
    ) -> None:
        """``check_body`` replaces the request's own check of a 200 response; ``client`` defaults to a new client."""
        self._context = context
        self._credentials = context.credentials
        self._grpc = context.plan.access.protocol == GRPC
        self._timeout_s = options.timeout_s
        self._200_is_success = not context.credentials.system.facts.is_plugin
        self._check_body = check_body
        self._client = client or context.make_client(options)
        self.close = self._client.close
        self._raw_response: RawResponse | None = None
        self._policy: RequestPolicy | None = None
        self.node = ""
        self.redirect: Redirect | None = None

    def send(self, node: str, prepared: PreparedRequest, limit_s: float = inf) -> RequestFailure | None:
        """Send a request, and return its failure or None. ``limit_s`` replaces the usual timeout if it is shorter."""
        self.node, self.prepared, self.redirect, self._policy = node, prepared, None, None
        try:
            failure = self._send_following_redirects_and_login(
                prepared, limit_s if limit_s < self._timeout_s else self._timeout_s
            )
        except Exception as error:
            failure = failures.failure_from_error(error)
        finally:
            response = self._raw_response
            self.response = LocustResponse(self.node, prepared.request, self._credentials.headers, response)
        if self._policy is not None:
            _keep_only_proven_outcome(self._policy, prepared, failure)
        self.response.error = failure
        if node in self._context.board.current.balancers:
            self.response.member = self._context.responder_name(b"" if response is None else response.content)
        return failure

    def _send_following_redirects_and_login(self, prepared: PreparedRequest, timeout_s: float) -> RequestFailure | None:
        context, credentials, begun = self._context, self._credentials, perf_counter()
        deadline = begun + timeout_s
        while True:
            sent_headers, self._raw_response = credentials.headers, None
            response = self._raw_response = self._client.send_request(
                self.node, prepared.request, sent_headers, deadline
            )
            status, body = response.status_code, response.content
            if response.fields.get(b"content-encoding") not in (None, b"", b"identity"):
                return RequestFailure(Cause.WRONG_ANSWER, "compressed, which was not asked for")
            if status == 200 and self._200_is_success:
                return None if (self._check_body or prepared.is_in)(body) else RequestFailure(Cause.WRONG_ANSWER)
            policy = self._policy = self._policy or RequestPolicy(self.node, credentials, context.redirect_target)
            location = response.header(b"location")
            match policy.next_action(sent_headers, status, location, body):
                case NextAction.FOLLOW:
                    took_s, url = perf_counter() - begun, self.node + prepared.request.path
                    self.node = policy.node
                    self.redirect = Redirect(policy.node, int(took_s * 1_000_000), time() - took_s, url)
                case NextAction.LOG_IN:
                    if refusal := self._log_in(sent_headers, deadline):
                        return failures.failure_from_response(
                            refusal.status, refusal.outcome, context.short_name(self.node), grpc=self._grpc
                        )
                case NextAction.REDIRECTED_AGAIN:
                    return RequestFailure(Cause.REDIRECTED_AGAIN)
                case NextAction.REDIRECTED_AWAY:
                    return failures.failure_from_redirect(status, location)
                case NextAction.FINISH:
                    outcome = outcome_of(credentials.system, status, body)
                    if outcome.meaning is Meaning.DONE and not self._200_is_success:
                        return (
                            None if (self._check_body or prepared.is_in)(body) else RequestFailure(Cause.WRONG_ANSWER)
                        )
                    if (expects := getattr(prepared, "expects", None)) and expects(outcome, body):
                        return None
                    return failures.failure_from_response(
                        status, outcome, context.short_name(self.node), grpc=self._grpc
                    )

    def _log_in(self, rejected_headers: Mapping[str, str], deadline: float) -> LoginRefusal | None:
        with gevent.Timeout(max(0.0, deadline - perf_counter()), TimeoutError), self._context.login_lock:
            login = self._credentials.plan_login(rejected_headers)
            if not isinstance(login, Login):
                return login
            gevent.sleep(login.delay_s)
            response = self._client.send_request(
                self.node, login.request, self._credentials.anonymous_headers, deadline
            )
            return self._credentials.finish_login(response.status_code, response.content)


def _keep_only_proven_outcome(policy: RequestPolicy, prepared: PreparedRequest, failure: RequestFailure | None) -> None:
    """Make a write indeterminate if its last attempt had no effect, but an earlier one may have had."""
    if failure is not None:
        failure.did_not_happen = policy.outcome_of_all_attempts(failure.write_outcome) is not WriteOutcome.UNKNOWN
    elif isinstance(prepared, Mutation):
        # a conflict, or a key that is already missing, may be the work of the first attempt
        prepared.outcome = policy.outcome_of_all_attempts(prepared.outcome)


class _PingRequest(NamedTuple):
    request: HttpRequest

    def is_in(self, body: bytes | None) -> bool:
        """Return True: any body counts as the expected response."""
        return True


def ping(context: RunContext, options: ClientOptions, node: str) -> bool:
    """Return whether a node responds at all, on a new connection."""
    sender = UserRequestSender(context, options)
    try:
        failure = sender.send(node, _PingRequest(context.credentials.system.status_request))
    finally:
        sender.close()
    return failure is None or failure.cause not in NO_RESPONSE_CAUSES
