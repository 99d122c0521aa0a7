"""Asks each node for its status, again and again, and turns each response or failure into a `Poll`.

`Poller` decides when, in one task per node so that no node delays another. `_NodePoller` sends one poll, over a
persistent connection. Polls follow a fixed schedule and never overlap: with an interval of 0.25 s, a poll that is sent
at 0 s and times out at 0.39 s is followed by the one that is due at 0.5 s. A poll is also skipped if it falls due too
soon after the node has throttled or denied one. `core.silence` explains the intervals and the timeout.

The times at which polls are due are called slots. Slot 0 is the start of the schedule, and a change of the interval
starts a new schedule, so that all nodes are polled at once.
"""

import asyncio
import json
import ssl
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from functools import partial
from http import HTTPStatus
from math import ceil, inf

import httpx

from confman_tui.clients.addresses import is_loopback, normalise
from confman_tui.clients.bounds import MAX_HEALTH_BYTES
from confman_tui.clients.exchange import compression_of, transport_for
from confman_tui.clients.http_failures import classify, is_proxy_error
from confman_tui.clients.login.poll_token import PollToken, Renewal
from confman_tui.clients.login.sender import LoginSender
from confman_tui.clients.poll_kind import TIMED_OUT, PollKind
from confman_tui.clients.redirects import FOLLOWED_STATUSES, UNSAFE_STATUSES, format_location
from confman_tui.clients.throttle import Throttle, retry_after_s
from confman_tui.clients.tls import plain_context
from confman_tui.cluster.states import Poll
from confman_tui.core.clock import Clock
from confman_tui.core.clock import now as program_clock
from confman_tui.core.event_loop import cancel_and_wait, start_task
from confman_tui.core.silence import DEFAULT_POLL_S, DEFAULT_POLL_TIMEOUT_S, LATE_POLL_S
from confman_tui.core.sizes import format_size
from confman_tui.core.supervision import report_if_bug, reporting_unexpected
from confman_tui.core.text.untrusted import printable_line
from confman_tui.systems import CONFMAN
from confman_tui.systems.interface import HTTP, HttpRequest, Status, StatusError, System
from confman_tui.systems.refusals import StatusRefusedError, read_status

MAX_HANDSHAKE_ROUND_TRIPS = 3
"""Round trips that a new connection takes at most: one for TCP, two for TLS."""
STAGGER_S = 0.004
"""The delay between the polls of two nodes, so that one node's latency excludes our work for the others."""
RECENT_STATUS_S = 30.0
"""How long `Poller.got_status_lately` remembers that a node responded with some HTTP status."""


def _failed_poll(node: str, sent: float, received: float, http_status: int, body: bytes, error: StatusError) -> Poll:
    """Return the poll for a response that is not a valid status."""
    is_other_program = error.foreign
    if isinstance(error, StatusRefusedError):
        kind = PollKind(error.refusal)
    elif is_other_program and is_proxy_error(http_status, body):
        kind = PollKind.RESET
    elif http_status >= 500 and (is_other_program or http_status != HTTPStatus.SERVICE_UNAVAILABLE):
        # A node that is not ready sends its ordinary status with a 503. So the system's own 503 is no server error:
        # it was rejected for the values in it, and becomes WRONG below.
        kind = PollKind.SERVER_ERROR
    elif is_other_program:
        kind = PollKind.UNKNOWN_SYSTEM
    else:
        kind = PollKind.WRONG
    return Poll(node, sent, received, kind, detail=str(error), failed_with=http_status)


def _poll_from_status(node: str, sent: float, received: float, status: Status) -> Poll:
    leader = status.leader
    if leader is not None and status.member is None:  # a node without an ID of its own names its leader by address
        leader = normalise(leader)
        if leader is None:
            detail = f"leader {printable_line(json.dumps(status.leader), 60)} is not a node address"
            return Poll(node, sent, received, PollKind.WRONG, detail=detail)
    if status.leads and status.has_only_role:
        leader = leader or node
    role = "leader" if status.leads else "follower"
    return Poll(
        node,
        sent,
        received,
        PollKind.ANSWER,
        ready=status.ready,
        role=role,
        leader=leader,
        term=None if status.proxy else status.term,
        detail=status.detail,
        own_name=status.member,
        vitals=status.vitals,
        identity=status.identity,
        learner=status.learner,
        proxy=status.proxy,
        reaches_members=status.reaches_members,
        intended_voters=status.intended_voters,
        has_only_role=status.has_only_role,
        omits_leader=status.omits_leader,
    )


class _BadResponseError(Exception):
    """A response is too large, compressed or a redirect. The message is worded to follow the node's name."""


class _ProcessStalledError(Exception):
    """This process did not run while a response was due, so the timeout says nothing about the node."""


def _reject_bad_response(status: int, headers: httpx.Headers, body: bytes) -> None:
    if len(body) > MAX_HEALTH_BYTES:
        raise _BadResponseError(f"answers with more than {format_size(MAX_HEALTH_BYTES)}")
    if compression := compression_of(headers):
        raise _BadResponseError(f"sent an unrequested compressed response ({compression})")
    if status in FOLLOWED_STATUSES or status in UNSAFE_STATUSES:
        raise _BadResponseError(f"redirects to {format_location(headers.get('location', ''))}, which is not followed")


class _NodePoller:
    """Polls one node. A poll may take several requests: to log in, to reconnect, or if the system needs them.

    The system supplies a "parser", which says what to request next, and builds the status from the responses. It may
    cache parts of the status from one poll to the next.
    """

    def __init__(
        self,
        node: str,
        clock: Clock,
        deadline_s: float,
        tls: ssl.SSLContext | None = None,
        system: System = CONFMAN,
        logins: LoginSender | None = None,
        protocol: str = HTTP,
    ) -> None:
        self._node = node
        self._system = system
        self._clock = clock
        self._timeout_s = deadline_s
        self.token = None if logins is None else PollToken(logins, node, clock)
        self._set_auth_headers(system.headers(""))
        self._transport = transport_for(protocol, tls if tls is not None else plain_context())
        self._connected = False
        self._slow_to_connect = node.startswith("https:") or not is_loopback(node)
        """Whether connecting plus the request may exceed the timeout, although each round trip is in time. A request
        that must connect then gets more time. This is a guess at first, and then follows from the latest response."""
        self.throttle = Throttle(DEFAULT_POLL_S)
        """Slows the polls down while the node throttles or denies them."""
        self._retry_after = ""
        """The Retry-After header of the latest response."""
        self.status_seen_at: dict[int, float] = {}
        """When the node last responded with each HTTP status."""
        self.reset_status_parser()

    def reset_status_parser(self) -> None:
        """Start a new parser, to discard whatever the old one has cached from the node's status responses."""
        self._parser = self._system.status_reader()

    def _set_auth_headers(self, headers: Mapping[str, str]) -> None:
        self._auth_headers = headers
        self._request_cache: dict[tuple[str, bytes | None], httpx.Request] = {}

    def build_request(self, template: HttpRequest) -> httpx.Request:
        """Return the request to this node with the present credentials. It is reused until they change."""
        if self.token is not None and self.token.headers is not self._auth_headers:
            self._set_auth_headers(self.token.headers)
        cache_key = (template.path, template.body)
        request = self._request_cache.get(cache_key)
        if request is None:
            headers = {**self._auth_headers, **template.headers, "Connection": "keep-alive"}
            request = httpx.Request(template.method, self._node + template.path, content=template.body, headers=headers)
            self._request_cache[cache_key] = request
        return request

    async def _send(self, template: HttpRequest) -> tuple[int, bytes]:
        """Send one request within the timeout, and return the response's HTTP status and body."""
        request = self.build_request(template)
        limit_s = self._timeout_s
        if self._slow_to_connect and not self._connected:
            limit_s *= 1 + MAX_HANDSHAKE_ROUND_TRIPS
        began = self._clock()
        try:
            async with asyncio.timeout(limit_s):
                response = await self._transport.handle_async_request(request)
        except TimeoutError:
            is_timer_late = self._clock() - began > limit_s + DEFAULT_POLL_TIMEOUT_S
            if is_timer_late:
                raise _ProcessStalledError from None
            raise
        body = b"".join(response.iter_raw())
        # A JSON object of acceptable size goes straight to the parser, whatever the response's status and headers are.
        looks_like_status = body[:1] == b"{" and len(body) <= MAX_HEALTH_BYTES
        if not looks_like_status:
            _reject_bad_response(response.status_code, response.headers, body)
        self._retry_after = "" if response.status_code == 200 else response.headers.get("retry-after", "")
        self.status_seen_at[response.status_code] = began
        return response.status_code, body

    async def poll(self) -> Poll:
        """Poll the node once. If it throttles or denies the poll, `Poll.pause_s` says how long it is left alone."""
        poll = await self._poll_with_login()
        if self.token is not None and not poll.lacks_status:
            self.token.record_poll(poll.kind)
        if poll.kind.is_refusal:
            self.throttle.record_throttled(poll.sent, poll.answered, retry_after_s(self._retry_after))
            return replace(poll, pause_s=self.throttle.next_at - poll.answered)
        self.throttle.record_served()
        return poll

    async def _poll_with_login(self) -> Poll:
        """Send requests until the parser has the whole status, or one fails.

        Each pass of the loop sends one request. The loop repeats if the parser needs another response, or if connecting
        took so long that the response is out of date. If the node denies a request, we try to log in again, and
        `_after_renewal` decides whether the poll starts over. `_after_error` decides that after an exception.
        """
        sent = self._clock()
        parser = self._parser  # a poll stays with its parser, even if `reset_status_parser` is called meanwhile
        poll = None
        request_count = 0
        renewal = None
        try:
            while poll is None:
                request_sent = self._clock()
                request_count += 1
                http_status, body = await self._send(parser.status_request)
                received = self._clock()

                response_time_s = received - request_sent
                had_time_to_connect = self._slow_to_connect and not self._connected
                self._connected = True
                if had_time_to_connect and response_time_s > self._timeout_s:
                    # A status is dated to its poll's sending, which is too long ago. Ask again, now that we are
                    # connected.
                    sent = received
                    continue
                # Prepare for the next reconnect. Its handshake and its request share one timeout, so it gets extra time
                # if the handshake alone may take more than half of that.
                expected_handshake_s = response_time_s * MAX_HANDSHAKE_ROUND_TRIPS
                self._slow_to_connect = expected_handshake_s > self._timeout_s / 2

                try:
                    status = read_status(self._system, parser, http_status, body)
                    if status is not None:  # otherwise the parser needs another request
                        poll = _poll_from_status(self._node, sent, received, status)
                except StatusError as error:
                    poll = _failed_poll(self._node, sent, received, http_status, body, error)
                    # only a node that is this system, and requires a login, gets the key or a token
                    if self.token is not None and poll.kind is PollKind.DENIED and not error.foreign:
                        meaning = self._system.outcome(http_status, body).meaning
                        renewal = await self.token.renew(meaning, self._send)
        except Exception as error:
            # Any error becomes the node's state: if the poller ended, the node would no longer be polled.
            report_if_bug(error)
            return await self._after_error(error, sent, request_count)
        if request_count != 1:
            poll = replace(poll, requests=request_count)
        if renewal is None:
            return poll
        return await self._after_renewal(poll, renewal)

    async def _after_error(self, error: Exception, sent: float, request_count: int) -> Poll:
        """Return the failed poll for a request that raised, or poll again if the error says nothing about the node."""
        if isinstance(error, _BadResponseError):
            kind = PollKind.UNKNOWN_SYSTEM
            detail = str(error)
        else:
            kind, detail = classify(error)
        # If a node has closed the persistent connection (because it was idle, killed or restarted), that says
        # nothing about its present state. The request can be repeated, and a new connection shows the state.
        was_old_connection_closed = self._connected and request_count == 1 and kind is PollKind.RESET
        self._connected = False
        self.reset_status_parser()
        if was_old_connection_closed or isinstance(error, _ProcessStalledError):
            return await self._poll_with_login()
        return Poll(self._node, sent, self._clock(), kind, detail=detail, requests=request_count)

    async def _after_renewal(self, denied: Poll, renewal: Renewal) -> Poll:
        """Return what a denied poll amounts to, after the attempt to renew its token."""
        if renewal is Renewal.DENIED:
            return denied
        if renewal is Renewal.RETRY:
            return await self._poll_with_login()
        poll = replace(denied, answered=self._clock(), requests=denied.requests + 1)
        if renewal is Renewal.TIMED_OUT:
            return replace(poll, kind=PollKind.TIMEOUT, detail=TIMED_OUT)
        # Renewal.NO_LEADER: the node responds, but all that we learn is that it has no leader.
        return replace(poll, kind=PollKind.ANSWER, role="follower", detail="", lacks_status=True)

    async def aclose(self) -> None:
        self._connected = False
        self.reset_status_parser()
        await self._transport.aclose()


class Poller:
    """Polls all nodes from `start` to `stop`, and passes each `Poll` to a callback on the loop's thread."""

    def __init__(
        self,
        nodes: Sequence[str],
        on_poll: Callable[[Poll], None],
        *,
        poll_s: float,
        deadline_s: float = DEFAULT_POLL_TIMEOUT_S,
        on_late: Callable[[str], None] = lambda node: None,
        clock: Clock = program_clock,
        tls: ssl.SSLContext | None = None,
        system: System = CONFMAN,
        logins: LoginSender | None = None,
        protocol: str = HTTP,
    ) -> None:
        """``on_poll`` and ``on_late`` (no response within `LATE_POLL_S`) must return at once. Errors of ``on_poll`` go
        to the loop's exception handler. Without ``tls`` no certificate is accepted. ``logins`` gives credentials to
        the nodes that ask for them."""
        self._new_poller = partial(
            _NodePoller, clock=clock, deadline_s=deadline_s, tls=tls, system=system, logins=logins, protocol=protocol
        )
        self._nodes = tuple(nodes)
        self._system = system
        self._on_poll = on_poll
        self._clock = clock
        self.poll_s = poll_s
        self._on_late = on_late
        self.poll_simultaneously = False
        """Whether to poll all nodes at once. That disturbs the load less often, but makes each poll slower."""
        self._schedule_start = 0.0
        """Since when, on the loop's clock, the present interval applies. Polls are due at its multiples (slots)."""
        self._interval_changed: dict[str, asyncio.Event] = {}
        """For each node that is being polled, the event that wakes its task for a new schedule."""
        self._tasks: list[asyncio.Task[None]] = []
        self._pollers: dict[str, _NodePoller] = {}
        self._term_by_node: dict[str, int] = {}
        self._nodes_to_skip_once: set[str] = set()
        self.balancers: Collection[str] = ()
        """The endpoints that are load balancers. Each poll reconnects to them, and so may reach another member."""

    def start(self) -> None:
        """Start polling; needs a running event loop."""
        if not self._tasks:
            self._schedule_start = asyncio.get_running_loop().time()
            self._interval_changed = {}
            self.add(self._nodes)

    def add(self, nodes: Sequence[str]) -> None:
        """Start polling any of these nodes that are new. Call after `start`."""
        self._nodes = tuple(dict.fromkeys(self._nodes + tuple(nodes)))  # in order, without duplicates
        for index, node in enumerate(self._nodes):
            if node not in self._interval_changed:
                self._interval_changed[node] = asyncio.Event()
                self._tasks.append(start_task(self._poll_forever(node, index), name=f"poll {node}"))

    def status_request(self, node: str) -> httpx.Request:
        """Return the first request of a node's polls, with the credentials that the node has asked for."""
        return self._pollers[node].build_request(self._system.status_request)

    def got_status_lately(self, node: str, status: int) -> bool:
        """Return whether the node has responded to a poll with this HTTP status within `RECENT_STATUS_S`."""
        seen_at = self._pollers[node].status_seen_at.get(status, -inf)
        return self._clock() - seen_at < RECENT_STATUS_S

    def skip_next_poll(self, node: str) -> None:
        """Leave out one poll, for a caller that sends a request in its place. A new schedule's first poll is sent."""
        self._nodes_to_skip_once.add(node)

    def set_interval(self, poll_s: float) -> None:
        """Change the interval, and poll at once."""
        if poll_s == self.poll_s:
            return
        self.poll_s = poll_s
        if self._tasks:
            self._schedule_start = asyncio.get_running_loop().time()
            for event in self._interval_changed.values():
                event.set()

    async def stop(self) -> None:
        """Stop polling and close the connections; there are no callbacks after this."""
        tasks = self._tasks
        self._tasks = []
        await cancel_and_wait(tasks)

    def _report(self, poll: Poll) -> None:
        if poll.term is not None:
            previous_term = self._term_by_node.get(poll.node, poll.term)
            self._term_by_node[poll.node] = poll.term
            if poll.term != previous_term:
                # what the other nodes' parsers have cached may be from before the election
                for other_node in self._pollers.keys() - {poll.node}:
                    self._pollers[other_node].reset_status_parser()
        with reporting_unexpected():  # polling survives a bug in the callback, since the cleanup still needs the polls
            self._on_poll(poll)

    async def _poll_forever(self, node: str, node_index: int) -> None:
        loop = asyncio.get_running_loop()
        poller = self._new_poller(node)
        self._pollers[node] = poller
        try:
            # The first poll does not wait for its slot, so that the cluster's state is known at once.
            self._report(await self._poll_node(poller, node))
            last_schedule_start = self._schedule_start
            slot = 0
            while True:
                self._interval_changed[node].clear()
                schedule_start = self._schedule_start
                is_new_schedule = schedule_start != last_schedule_start
                stagger_s = 0.0 if self.poll_simultaneously else min(STAGGER_S, self.poll_s / len(self._nodes))
                first_slot_at = schedule_start + node_index * stagger_s
                if is_new_schedule:
                    slot = 0
                else:
                    # Slots that passed during a slow poll are left out.
                    first_future_slot = ceil((loop.time() - first_slot_at) / self.poll_s)
                    slot = max(slot + 1, first_future_slot)

                is_slot_reached = await self._wait_for_slot(node, first_slot_at + slot * self.poll_s)
                if not is_slot_reached:
                    continue  # with the new schedule

                is_skipped = node in self._nodes_to_skip_once and not is_new_schedule
                self._nodes_to_skip_once.discard(node)
                last_schedule_start = schedule_start
                if not is_skipped and poller.throttle.take_turn(self._clock()):
                    self._report(await self._poll_node(poller, node))
        finally:
            await poller.aclose()
            if poller.token is not None:
                await poller.token.cancel_login()

    async def _wait_for_slot(self, node: str, at: float) -> bool:
        """Sleep until this time on the loop's clock; return False if the interval changes before that."""
        try:
            async with asyncio.timeout_at(at):
                await self._interval_changed[node].wait()
        except TimeoutError:
            return True
        return False

    async def _poll_node(self, poller: _NodePoller, node: str) -> Poll:
        """Poll once, and call ``on_late`` meanwhile if that takes long."""
        late_timer = asyncio.get_running_loop().call_later(LATE_POLL_S, self._on_late, node)
        try:
            return await poller.poll()
        finally:
            late_timer.cancel()
            if node in self.balancers:
                await poller.aclose()
