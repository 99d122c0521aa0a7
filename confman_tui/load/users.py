"""The users: ordinary Locust classes, for this program and for ``locust -f confman_tui/load/users.py`` alike.

Under the ``locust`` command they send to ``--host``, and read BENCH_API_KEY, BENCH_KEY_REGISTRY_FILE (a JSON list of
namespace and key), BENCH_NAMESPACES (a JSON list, or separated by commas) and BENCH_PAYLOAD_SIZE (bytes, default 1024).

After a failed request a user backs off for 100 to 250 ms, like a real client, instead of spinning on refused
connections. The back-off ends as soon as the health polls route the user to another node. While no leader is known,
writers keep trying the last leader, so that an outage shows as failed requests and not as silence. A throttled user
keeps its pace. A request that is still connecting when another node is chosen for its user goes there instead.

Each request, even a redirected one, counts once. With a locustfile or the ``locust`` command it is one request event,
whose exception is a `RequestFailure`. In Locust's statistics a read is a GET and a write a PUT, whatever the system
calls them.

In an open loop (`confman_tui.load.schedule`) a user sends when a request is due, without think time or back-off.

The users of a run share a `RunContext`, ``shared``. Its ``board`` has the leader and the ready nodes, from which a
*route* picks a user's node. Three parts are optional: ``schedule`` (an open loop), ``quota`` (the run ends after a
count of requests) and ``balancer`` (nodes are chosen as a client library would, by the users' own failures).
"""

import os
import random
import sys
import time
from collections.abc import Callable
from functools import partial
from math import inf
from typing import Any, NoReturn

import gevent
from locust import FastHttpUser, events, task
from locust.exception import StopUser

from confman_tui.clients.failure_causes import NOT_THE_CLUSTERS_CAUSES, Cause, shown_error_text
from confman_tui.core.clock import now
from confman_tui.core.errors import EXIT_USAGE, UsageError
from confman_tui.core.supervision import report_if_bug
from confman_tui.load import context
from confman_tui.load.context import RunContext
from confman_tui.load.locust_support import locust_hacks
from confman_tui.load.operations.mix import weighted_mix
from confman_tui.load.operations.reads_and_writes import Mutation
from confman_tui.load.request_sender import Redirect, UserRequestSender
from confman_tui.load.rerouting import TARGET_CHECK_EVERY_S
from confman_tui.load.schedule import Schedule
from confman_tui.load.targets import Route
from confman_tui.load.transport.failures import RequestFailure, failure_from_error
from confman_tui.load.user_options import apply_plan, client_options, failing_the_request
from confman_tui.measurement.plan import LOCUST_ROWS
from confman_tui.settings.scenarios import REQUEST_TIMEOUT_S
from confman_tui.settings.workload import OperationKind, Workload
from confman_tui.systems.plugins.guard import PluginCallError

PAUSE_S = (0.1, 0.25)
"""The minimum and maximum back-off after a failed request."""
_OUTAGE_CAUSES = frozenset(
    (Cause.REFUSED, Cause.RESET, Cause.TIMEOUT, Cause.NO_LEADER, Cause.NOT_REPLICATED, Cause.REDIRECTED_AGAIN)
)
"""Failures that suggest an outage, as opposed to a wrong API key, an unknown path or a hostile node."""
_CAUSES_WITH_SERVER_TEXT = frozenset((Cause.OTHER, Cause.ERROR_STATUS, Cause.REDIRECTED_AWAY, *NOT_THE_CLUSTERS_CAUSES))
"""Failure causes whose error message quotes the server, and so may be different each time."""


class ConfmanUser(FastHttpUser):
    """A user that sends the run's workload or, under the ``locust`` command, reads and writes by `write_share`."""

    abstract = True
    host = "http://127.0.0.1:6100"
    network_timeout = REQUEST_TIMEOUT_S
    connection_timeout = inf
    """The limit of a whole request, `network_timeout`, covers connecting. A subclass may set a shorter one for that."""
    # Only the tasks of subclasses use Locust's own client. It follows no redirect, which could take the API key to
    # another host, and it checks certificates.
    max_redirects = 0
    insecure = False
    write_share = 0.0
    """Share of writes, 0 to 1, unless the run sets its own."""
    pause_between_s = (0.0, 0.0)
    """The minimum and maximum think time, unless the run sets its own."""

    def __init__(self, environment: Any) -> None:
        shared = context.context_of(environment)
        if shared is None:
            raise UsageError("The users have no context: neither a run of this program nor BENCH_ variables.")
        apply_plan(self, shared)
        super().__init__(environment)
        self.shared: RunContext = shared
        """What all users of the run have in common."""
        self.number = shared.user_numbers.allocate()
        shared.node_getters[self.number] = lambda: self.node
        options = client_options(self, shared)
        self._sender = UserRequestSender(
            shared,
            options,
            check_body=self._body_check_of_subclass(),
            client=shared.client_for_user(options),
            on_rerouted=partial(setattr, self, "node"),
        )

        # For subclasses: the current request, or the latest one.
        self.node = ""
        """The base URL of the node that the current request was sent to, before any redirect."""
        self.write: Mutation | None = None
        """The write request that is in flight, if any."""
        self.begun = 0.0
        """When the current request began, by `time.perf_counter`."""
        self._begun_unix_time = 0.0
        self.failure: RequestFailure | None = None
        self.due = 0.0
        self.late_s = 0.0
        """Open loop: ``due`` is when the request was due, and ``late_s`` how many seconds later it began."""

        self._back_off_s = 0.0
        """The back-off after the latest request, if that failed. It counts towards the think time."""
        self._waiter: Any = None
        """Open loop: this user's place in the queue while it waits."""
        self._next_request = shared.next_request
        self._think_range_s = shared.plan.wait_s
        if shared.stock:  # under the ``locust`` command, the class says what to send
            workload = Workload.put_get(min(1.0, max(0.0, self.write_share)))
            self._next_request = weighted_mix(shared.request_factories, workload.mix)
            self._think_range_s = self.pause_between_s
        else:
            self.tasks = [ConfmanUser._send_until_stopped]

    def _body_check_of_subclass(self) -> Callable[[bytes], bool] | None:
        """Return None unless `is_answered_by` is overridden: the sender's own check saves a call for each request."""
        if getattr(self.is_answered_by, "__func__", None) is _OWN_BODY_CHECK:
            return None
        return failing_the_request(lambda body: bool(self.is_answered_by(body)))

    @property
    def redirect(self) -> Redirect | None:
        """The redirect that the current request received, if any."""
        return self._sender.redirect

    def is_answered_by(self, body: bytes | None) -> bool:
        """Return whether the body of a 200 holds the current request's expected result. Subclasses may check more;
        an exception of theirs fails the request."""
        prepared = self._sender.prepared
        try:
            return prepared.accept_body(body)
        except Exception as error:
            if body is self._sender.body:  # anything else came from the subclass
                report_if_bug(error)
            raise

    def wait_time(self) -> float:
        if self.shared.schedule is not None:
            return 0.0
        low, high = self._think_range_s
        think_s = low if low == high else random.uniform(low, high)
        if self.failure is None:
            return think_s
        return max(0.0, think_s - self._back_off_s)

    def start(self, group: Any) -> Any:
        """Start this user. While it is still connecting, the health polls can move its request to another node."""
        greenlet = super().start(group)
        better_nodes = self.shared.pending_connections.better_nodes
        better_nodes[greenlet] = partial(self._sender.better_node, self.number)
        greenlet.rawlink(better_nodes.pop)
        return greenlet

    def stop(self, force: bool = False) -> bool:
        """Stop this user, after its current request unless ``force`` is set. Locust would kill the user a moment later,
        when a user without think time may have begun another request, which would be sent but not counted."""
        if force or not locust_hacks.has_begun(self):
            return bool(super().stop(force))
        locust_hacks.stop_after_task(self)
        if self._waiter is not None and self.shared.schedule is not None:
            self.shared.schedule.cancel_wait(self._waiter)
        return False

    def on_stop(self) -> None:
        """Close the connections: Locust leaves them to the garbage collector."""
        self.shared.stalls.on_user_stopped(self.number, now())
        self.shared.node_getters.pop(self.number, None)
        self.shared.user_numbers.release(self.number)
        self._sender.close()
        self.client.client.close()

    def _send_until_stopped(self) -> None:
        """Do what Locust's task loop does for a single task, at a fraction of its cost."""
        numbers = self.shared.user_numbers
        wait_time = self.wait_time if self.shared.quota is None else self._wait_time_noted_in_quota
        self.shared.users_exist.set()
        if self.shared.schedule is None:  # in an open loop, the users wait for their first request instead
            self.shared.load_begun.wait()
        while self.number < numbers.limit and not locust_hacks.is_stopping(self):
            self.one_request()
            gevent.sleep(wait_time())  # also for 0 s: without that yield, requests/s fall and the p99 rises
        raise StopUser

    def _wait_time_noted_in_quota(self) -> float:
        assert self.shared.quota is not None
        think_s = self.wait_time()
        self.shared.quota.note_think_time(self.number, now(), think_s)
        return think_s

    def _stop_with_the_run(self) -> NoReturn:
        """Stop this user, but only when the run stops. Closing its connections now would delay the responses that
        other users are waiting for."""
        self.shared.stopped.wait()
        raise StopUser

    @task
    def one_request(self) -> None:
        """Send the workload's next request, report its result to Locust, and back off if it failed.

        Every request passes through here, and each further call would lower the highest rate. So the steps are
        paragraphs of one function."""
        shared = self.shared
        number = self.number
        if shared.stopping:
            raise StopUser

        # Choose the time, the request and the node.
        schedule = shared.schedule
        due = None if schedule is None else self._wait_until_due(schedule)
        try:
            kind, prepared = self._next_request()
        except PluginCallError as error:
            self._report_unbuilt_request(failure_from_error(error), due)
            return
        if isinstance(prepared, Mutation):
            write = prepared
            route = shared.write_route
        else:
            write = None
            route = shared.read_route
        node = route(shared.board.current, number) or self._wait_for_node(route)
        if node is None:
            return

        # Record its start.
        started = now()
        if shared.quota is not None and not shared.quota.take(number, due or started):
            self._stop_with_the_run()
        shared.in_flight[number] = started
        shared.stalls.on_request_sent(number, started)
        limit_s = inf if shared.balancer is None else shared.balancer.time_left_s(node)
        if schedule is not None and due is not None:
            self.due = due
            self.late_s = schedule.record_start(due, started)
        if write is not None:
            self.write = write
            write.started = started
            if shared.history is not None:
                shared.history.started(started)
        self.node = node
        self._begun_unix_time = time.time()
        self.begun = time.perf_counter()

        # Send it, and report its end.
        try:
            failure = self._sender.send(node, prepared, limit_s)
        except BaseException as error:
            # The user was killed. Its request counts only at the end of our own run: the ``locust`` command leaves
            # such requests out of its statistics.
            if shared.stopping:
                self._report_request_end(kind, due, failure_from_error(error))
            shared.in_flight.pop(number, None)
            raise
        self._report_request_end(kind, due, failure)
        if failure is not None:
            self._handle_failure(failure, route, started)

    def _report_unbuilt_request(self, failure: RequestFailure, due: float | None) -> None:
        """Count a request that the plug-in could not build as failed, and back off.

        Example: the plug-in's ``put`` raises an exception. Nothing is sent, so the history and the stall meter get
        nothing. But the request uses up its place in the quota and in the open loop's schedule, like any other. Its
        kind is not known here, so it counts as a put if the workload has any writes, and otherwise as a get.
        """
        shared = self.shared
        shared.limit_error_text(failure)
        if (node := self._wait_for_node(shared.write_route)) is None:
            return
        began = due or now()
        if shared.quota is not None and not shared.quota.take(self.number, began):
            self._stop_with_the_run()
        if shared.schedule is not None and due is not None:
            shared.schedule.record_start(due, now())
        kind = OperationKind.PUT if shared.plan.write_share else OperationKind.GET
        if shared.count_request is not None:
            shared.count_request(
                kind,
                took_ms=0,
                body_bytes=0,
                failure=failure,
                node=node,
                member=None,
                late_us=None,
                redirect_us=None,
                began=began,
            )
        else:
            request_type, name = LOCUST_ROWS[kind]
            self.client.request_event.fire(
                request_type=request_type, name=name, response_time=0, response_length=0, exception=failure, node=node
            )
        self._back_off(shared.write_route, node)

    def _handle_failure(self, failure: RequestFailure, route: Route, started: float) -> None:
        """Let the balancer avoid the node and, in a closed loop, back off."""
        shared = self.shared
        failed_at = now()
        if shared.stopping:
            shared.stalls.on_user_stopped(self.number, failed_at)
            return
        if shared.balancer is not None:
            shared.balancer.on_failure(self._sender.node, failure.cause, started, self._sender.ping)
        if shared.schedule is not None:
            shared.stalls.mark_idle(self.number, partial(self._would_route_to, route))
            return
        if failure.cause is not Cause.THROTTLED:
            self._back_off(route, self.node)
        self._back_off_s = now() - failed_at
        shared.stalls.begin_think_time(self.number, now())

    def _would_route_to(self, route: Route, node: str) -> bool:
        """Return whether this user's next request could still go to ``node``, given the current targets."""
        balancer = self.shared.balancer
        targets = self.shared.board.current
        if balancer is not None:
            return balancer.would_use(targets, self.number, node)
        return route(targets, self.number) == node

    def _report_request_end(self, kind: OperationKind, due: float | None, failure: RequestFailure | None) -> None:
        """Report the request to the stall meter, the history, the checks of values and keys, and the statistics.

        A request can have two nodes. If n1 redirects a write to n2, the statistics count it under n1 (``self.node``),
        while the failure and the history name n2 (``sender.node``).

        The statistics get the request by a direct call if the run has set ``count_request``. Otherwise they get
        Locust's request event, which costs more, but which a locustfile or the ``locust`` command listens to.
        """
        took_s = time.perf_counter() - self.begun
        shared = self.shared
        sender = self._sender
        write = self.write
        ended = now()
        number = self.number
        sent_at = shared.in_flight.pop(number)
        self.failure = failure
        self.write = None

        if failure is None:
            shared.stalls.on_success(number, ended, self.node)
        else:
            failure.node = sender.node
            shared.stalls.on_failure(number, ended, failure.cause)
            if failure.cause in _CAUSES_WITH_SERVER_TEXT:
                shared.limit_error_text(failure)
            if failure.cause in _OUTAGE_CAUSES:
                shared.report_trouble(ended, f"a request failed: {shown_error_text(str(failure))}")

        if write is not None and shared.history is not None:
            shared.history.ended(write.as_operation(ended, sender.node, failure, due, number))
        value_check = shared.value_check
        if value_check is not None and (failure is not None or value_check.samples_successes):
            value_check.on_response(sender.prepared, sender.body, failure, sender.node, ended - took_s, ended)
        key_check = shared.key_check
        if key_check is not None and (failure is not None or key_check.needs_successes):
            key_check.on_response(sender.prepared, sender.body, failure, sender.node, sent_at, ended)

        late_us = None if due is None else int(self.late_s * 1e6)
        redirect_us = None if sender.redirect is None else sender.redirect.took_us
        took_ms = took_s * 1000
        if shared.count_request is not None:
            body_bytes = len(sender.body)
            shared.count_request(
                kind, took_ms, body_bytes, failure, self.node, sender.member, late_us, redirect_us, due or sent_at
            )
        else:
            self._fire_request_event(kind, took_ms, late_us, redirect_us)

    def _fire_request_event(
        self, kind: OperationKind, took_ms: float, late_us: int | None, redirect_us: int | None
    ) -> None:
        sender = self._sender
        request_type, name = LOCUST_ROWS[kind]
        self.client.request_event.fire(
            request_type=request_type,
            name=name,
            start_time=self._begun_unix_time,
            response_time=took_ms,
            response_length=len(sender.body),
            response=sender.locust_response(self.failure),
            context=self.context(),
            exception=self.failure,
            url=self.node + sender.prepared.request.path,
            node=self.node,
            late_us=late_us,
            redirect_us=redirect_us,
        )

    def _wait_until_due(self, schedule: Schedule) -> float:
        """Wait for an open loop's next request and return its due time. Raises StopUser if stopped meanwhile."""
        due = schedule.take_due(now())
        if due is None:
            self._waiter = waiter = schedule.new_waiter()
            try:
                due = schedule.wait(waiter)
            finally:
                self._waiter = None
            if due is None:
                raise StopUser
        return due

    def _wait_for_node(self, route: Route) -> str | None:
        """Return this user's node as soon as there is one; None if the run ends first."""
        shared = self.shared
        while True:
            node = route(shared.board.current, self.number)
            if node is not None or shared.stopping:
                return node
            gevent.sleep(TARGET_CHECK_EVERY_S)

    def _back_off(self, route: Route, failed_node: str) -> None:
        """Wait after a failed request, but only until the polls route this user to another node."""
        shared = self.shared
        until = now() + random.uniform(*PAUSE_S)
        while not shared.stopping and (left := until - now()) > 0:
            gevent.sleep(min(left, TARGET_CHECK_EVERY_S))
            if shared.balancer is None and route(shared.board.current, self.number) not in (None, failed_node):
                return


_OWN_BODY_CHECK = ConfmanUser.is_answered_by
"""Kept here, because a locustfile may replace the method in the class itself."""


class WriteUser(ConfmanUser):
    """Writes new keys only."""

    write_share = 1.0
    pause_between_s = (0.05, 0.1)


class ReadUser(ConfmanUser):
    """Reads seeded keys only."""

    write_share = 0.0


class MixedUser(ConfmanUser):
    """Reads four times as often as it writes."""

    write_share = 0.2
    pause_between_s = (0.01, 0.05)


@events.init.add_listener  # type: ignore[untyped-decorator]
def _configure_from_variables(environment: Any, **_: Any) -> None:
    """Build the run context from the BENCH_ variables. Only the ``locust`` command fires Locust's global events."""
    if context.context_of(environment) is not None:
        return
    declared_shares = [getattr(user, "write_share", None) for user in environment.user_classes]
    write_shares = [share for share in declared_shares if share is not None]
    try:
        shared = context.context_from_variables(
            os.environ,
            environment.host or ConfmanUser.host,
            reads=any(share < 1.0 for share in write_shares),
            writes=any(share > 0.0 for share in write_shares),
        )
    except UsageError as error:
        sys.stderr.write(f"{error}\n")
        raise SystemExit(EXIT_USAGE) from None
    context.attach_context(environment, shared)
