"""Sends a Locust user's request on gevent, and tells whether it succeeded.

A request may take several attempts, which share one deadline: after a redirect it goes to the other node, and after a
rejected token it is sent again once the user has logged in. `confman_tui.clients.policy` decides which applies.
Connecting counts towards the same deadline, and may end with another node (`confman_tui.load.rerouting`).

"The polls" are the health checks that tell which node leads and which nodes are ready. Their latest result, the
`Targets`, is in ``context.board.current``. ``context.balancer`` is set if the users choose their nodes as a client
library would, by their own failures. ``Targets.balancers`` are something else: endpoints that are load balancers.

Every request of the load passes through here. So the usual case, status 200 from a built-in system, returns before a
`RequestPolicy` is made, and is not spread over further functions.
"""

from collections.abc import Callable, Mapping
from math import inf
from time import perf_counter, time
from typing import NamedTuple

import gevent
from gevent.lock import BoundedSemaphore

from confman_tui.clients.failure_causes import Cause
from confman_tui.clients.policy import LOGIN_PATIENCE_S, Login, LoginRefusal, NextAction, RequestPolicy
from confman_tui.core.clock import now
from confman_tui.core.supervision import report_if_bug
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.load.context import RunContext
from confman_tui.load.operations.mix import PreparedRequest
from confman_tui.load.operations.reads_and_writes import Mutation
from confman_tui.load.rerouting import Rerouted
from confman_tui.load.routing import CONNECT_PATIENCE_S, NO_RESPONSE_CAUSES
from confman_tui.load.targets import Targets
from confman_tui.load.transport import failures
from confman_tui.load.transport.client_pool import ClientPool
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.load.transport.http_client import RawResponse
from confman_tui.load.transport.locust_response import LocustResponse
from confman_tui.load.transport.node_socket import ClientOptions
from confman_tui.systems.interface import HttpRequest, Meaning, ResponseOutcome
from confman_tui.systems.refusals import outcome_of

_UNCOMPRESSED = (None, b"", b"identity")
"""The values of a response's Content-Encoding that are expected: no request asks for compression."""


class Redirect(NamedTuple):
    """A redirect to ``node``, received ``took_us`` after a request to ``url`` began at ``start_time`` (Unix time)."""

    node: str
    took_us: int
    start_time: float
    url: str


class UserRequestSender:
    """Sends one user's requests in turn, with redirects and logins. Public attributes describe the latest request."""

    prepared: PreparedRequest

    def __init__(
        self,
        context: RunContext,
        options: ClientOptions,
        check_body: Callable[[bytes], bool] | None = None,
        client: ClientPool[RawResponse] | None = None,
        on_rerouted: Callable[[str], None] = lambda node: None,
    ) -> None:
        """``check_body`` replaces the request's own check of a 200 response; ``client`` defaults to a new client.
        ``on_rerouted`` is told the node that takes the place of the one given to `send`."""
        self._on_rerouted = on_rerouted
        self._options = options
        self._context = context
        self._credentials = context.credentials
        self._timeout_s = options.timeout_s
        self._status_200_is_success = not context.credentials.system.facts.is_plugin
        """False for a plug-in, which must be asked what each response means."""
        self._check_body = check_body
        self._client = client or context.make_client(options)
        self.close = self._client.close
        self._raw_response: RawResponse | None = None
        self._policy: RequestPolicy | None = None
        """Made at the first response of a request that is not a plain success."""
        self._first_node = ""
        self._outdated_leader: str | None = None
        """The node that redirected the request, if the polls still took it for the leader then."""
        self.node = ""
        """The node of the last attempt."""
        self.redirect: Redirect | None = None
        self.body = b""
        """The body of the last attempt's response; empty without one."""
        self.member: str | None = None
        """Behind a load balancer, the name of the member that responded, or empty if that is unknown."""

    def send(self, node: str, prepared: PreparedRequest, limit_s: float = inf) -> RequestFailure | None:
        """Send a request, and return its failure or None. ``limit_s`` replaces the usual timeout if it is shorter."""
        self._first_node = node
        self.node = node
        self.prepared = prepared
        self.redirect = None
        self.member = None
        self._policy = None
        timeout_s = limit_s if limit_s < self._timeout_s else self._timeout_s  # cheaper than min()
        try:
            failure = self._attempt_until_final(prepared, timeout_s)
        except Exception as error:
            report_if_bug(error)
            failure = failures.failure_from_error(error)
        if self._policy is not None:
            _keep_only_proven_outcome(self._policy, prepared, failure)
        if self._first_node in self._context.board.current.balancers:
            self.member = self._context.responder_name(self.body)
        return failure

    def locust_response(self, failure: RequestFailure | None) -> LocustResponse:
        """Return the latest response as the listeners of Locust's request event expect it."""
        response = LocustResponse(self.node, self.prepared.request, self._credentials.headers, self._raw_response)
        response.error = failure
        response.member = self.member
        return response

    def ping(self, node: str) -> bool:
        """Return whether a node responds at all, without disturbing the current request."""
        return ping(self._context, self._options, node)

    def better_node(self, user_number: int, targets: Targets, waited_s: float) -> str | None:
        """Return another node for the request that has been connecting for ``waited_s``, or None to wait on."""
        context = self._context
        if self.redirect is not None:
            node = self._leader_instead_of_redirect(targets)
        elif context.balancer is not None:
            if waited_s < CONNECT_PATIENCE_S or context.stopping:
                return None
            started = context.in_flight[user_number]
            context.balancer.on_failure(self.node, Cause.TIMEOUT, started, self.ping)
            node = context.balancer.choose_instead(targets, user_number, self.node, now() - started)
        elif isinstance(self.prepared, Mutation):
            node = context.write_route(targets, user_number)
        else:
            node = context.read_route(targets, user_number)
        return None if node == self.node else node

    def _leader_instead_of_redirect(self, targets: Targets) -> str | None:
        """Return the polled leader if the redirect's target fails its health checks. Otherwise the redirect stands: a
        node may know the leader sooner than the polls do, and under the ``locust`` command nothing is polled."""
        is_known_to_fail = self.node in targets.nodes and self.node not in targets.ready
        if is_known_to_fail and targets.leader != self._outdated_leader:
            return targets.leader
        return None

    def _attempt_until_final(self, prepared: PreparedRequest, timeout_s: float) -> RequestFailure | None:
        """Send the request, and again after a redirect or a login. Return the last attempt's failure, or None."""
        credentials = self._credentials
        is_expected_body = self._check_body or prepared.accept_body
        began = perf_counter()
        deadline = began + timeout_s
        while True:
            # Make one attempt.
            sent_headers = credentials.headers
            self._raw_response = None  # an attempt that raises must not keep the response to the one before
            self.body = b""
            try:
                response = self._client.send_request(self.node, prepared.request, sent_headers, deadline)
            except Rerouted as rerouted:
                self._reroute(rerouted.node)
                continue
            self._raw_response = response
            status = response.status_code
            body = response.content
            self.body = body

            # Return at once in the usual case.
            if response.fields.get(b"content-encoding") not in _UNCOMPRESSED:
                return RequestFailure(Cause.WRONG_ANSWER, "compressed, which was not asked for")
            if status == 200 and self._status_200_is_success:
                return None if is_expected_body(body) else RequestFailure(Cause.WRONG_ANSWER)

            # Let the policy decide about any other response.
            if self._policy is None:
                self._policy = RequestPolicy(self.node, credentials, self._context.redirect_target)
            location = response.header(b"location")
            match self._policy.next_action(sent_headers, status, location, body):
                case NextAction.FINISH:
                    outcome = outcome_of(credentials.system, status, body)
                    if outcome.meaning is Meaning.DONE and not self._status_200_is_success:  # a plug-in's success
                        return None if is_expected_body(body) else RequestFailure(Cause.WRONG_ANSWER)
                    # Some requests expect a rejection, such as a compare-and-swap that loses a conflict.
                    expects = getattr(prepared, "expects", None)
                    if expects and expects(outcome, body):
                        return None
                    return self._failure_of(status, body, outcome)
                case NextAction.FOLLOW:
                    self._turn_to(self._policy.node, began)
                case NextAction.LOG_IN:
                    if refusal := self._log_in(sent_headers, deadline):
                        return self._failure_of(refusal.status, refusal.body, refusal.outcome)
                case NextAction.REDIRECTED_AGAIN:
                    return RequestFailure(Cause.REDIRECTED_AGAIN)
                case NextAction.REDIRECTED_AWAY:
                    return failures.failure_from_redirect(status, location)

    def _turn_to(self, node: str, began: float) -> None:
        """Record a redirect, and make its target the node of the next attempt. ``began`` is a `perf_counter` time."""
        took_s = perf_counter() - began
        url = self.node + self.prepared.request.path
        self.redirect = Redirect(node, int(took_s * 1_000_000), time() - took_s, url)
        was_polled_leader = self.node == self._context.board.current.leader
        self._outdated_leader = self.node if was_polled_leader else None
        self.node = node

    def _reroute(self, node: str) -> None:
        """Put ``node`` in the place of the one that the request was still connecting to."""
        self.node = node
        if self._policy is not None:
            self._policy.node = node
        if self.redirect is not None:
            self.redirect = self.redirect._replace(node=node)
        else:
            self._first_node = node
            self._on_rerouted(node)

    def _failure_of(self, status: int, body: bytes, outcome: ResponseOutcome) -> RequestFailure:
        return self._context.failure_of_response(self.node, self.prepared.request, status, body, outcome)

    def _log_in(self, rejected_headers: Mapping[str, str], deadline: float) -> LoginRefusal | None:
        """Log in, unless another user has done so since ``rejected_headers`` were sent. Return the refusal, if any."""
        context = self._context
        left_s = max(0.0, deadline - perf_counter())
        with gevent.Timeout(left_s, TimeoutError), context.login_locks_by_node[self.node]:
            lock = self._acquire_login_lock()
            try:
                return self._send_login_if_due(rejected_headers, deadline)
            finally:
                lock.release()

    def _acquire_login_lock(self) -> BoundedSemaphore:
        """Wait until no other user is logging in. A login at another node may hang: it then keeps its lock, and the
        other users get a new one."""
        context = self._context
        while True:
            lock = context.login_lock
            if lock.acquire(timeout=LOGIN_PATIENCE_S):
                return lock
            if context.login_lock is lock:
                context.login_lock = BoundedSemaphore()

    def _send_login_if_due(self, rejected_headers: Mapping[str, str], deadline: float) -> LoginRefusal | None:
        login = self._credentials.plan_login(rejected_headers, self.node)
        if not isinstance(login, Login):  # another user has logged in, or was refused
            return login
        gevent.sleep(login.delay_s)
        headers = self._credentials.anonymous_headers
        try:
            response = self._client.send_request(self.node, login.request, headers, deadline)
        except Rerouted as rerouted:
            self._reroute(rerouted.node)
            return self._send_login_if_due(rejected_headers, deadline)
        return self._credentials.finish_login(response.status_code, response.content, self.node)


def _keep_only_proven_outcome(policy: RequestPolicy, prepared: PreparedRequest, failure: RequestFailure | None) -> None:
    """Make a write indeterminate if its last attempt had no effect, but an earlier one may have had."""
    if failure is not None:
        outcome = policy.outcome_of_all_attempts(failure.write_outcome)
        failure.did_not_happen = outcome is not WriteOutcome.UNKNOWN
    elif isinstance(prepared, Mutation):
        # a conflict, or a key that is already missing, may be the work of the first attempt
        prepared.outcome = policy.outcome_of_all_attempts(prepared.outcome)


class _PingRequest(NamedTuple):
    request: HttpRequest

    def accept_body(self, body: bytes | None) -> bool:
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
