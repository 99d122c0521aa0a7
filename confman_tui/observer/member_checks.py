"""Checks that each member serves a linearizable read, and whether it still responds when its status poll times out."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, replace
from math import inf
from typing import Final

import httpx

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.light_transport import LightTransport
from confman_tui.cluster.polling_mode import POLL_TIMEOUT_S
from confman_tui.cluster.states import ClusterView, MemberCheck, Poll, PollKind
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ClusterError
from confman_tui.core.event_loop import cancel_and_wait
from confman_tui.systems.members import NamesResponder
from confman_tui.systems.signs import Sign, Signs

HEALTHY_INTERVAL_S: Final = 5.0
TROUBLE_INTERVAL_S: Final = 1.0
"""The time between checks while nodes are polled faster, after a failed check, or while the leader is unreachable."""
AFTER_CHANGE_INTERVAL_S: Final = 0.1
"""The minimum time between checks after the leader or a node's state has changed."""
TIMEOUT_S: Final = 2.0
_FIRST_CHECKS_PER_MEMBER: Final = 4
"""At first, a load balancer is checked after every poll, until it has had this many checks per cluster member."""
_NO_CHECK: Final = MemberCheck()


@dataclass(slots=True)
class _EndpointChecks:
    latest: MemberCheck = _NO_CHECK
    started_at: float = -inf
    ended_at: float = -inf
    reported: MemberCheck | None = None
    """The check result that was last attached to a poll."""
    requests: int = 0
    """The number of check requests sent since the last poll."""
    task: asyncio.Task[None] | None = None
    started_count: int = 0


class MemberChecker:
    """Checks members with a linearizable read when due, and attaches each result to the node's following polls."""

    def __init__(
        self,
        health_checks: Signs,
        new_transport: Callable[[], LightTransport],
        clock: Clock,
        poll_timeout_s: float,
        client: ClusterClient | None = None,
    ) -> None:
        """Each check of a load balancer uses a ``new_transport``, so that it may be routed to another member."""
        self._new_transport = new_transport
        self._client = client
        self._health_check_requests = health_checks
        self._transport = new_transport()
        self._clock = clock
        self._timeout_s = max(TIMEOUT_S, poll_timeout_s)
        self._checks: defaultdict[str, _EndpointChecks] = defaultdict(_EndpointChecks)

    def attach(self, poll: Poll) -> Poll:
        """Return the poll with the result of the latest check. A successful poll gets only a check that had ended
        before the poll was sent, so that the check is never newer than the polled status."""
        checks = self._checks[poll.node]
        if checks.ended_at <= poll.sent or poll.kind is not PollKind.ANSWER:
            checks.reported = checks.latest
        requests, checks.requests = checks.requests, 0
        return replace(poll, check=checks.reported, requests=poll.requests + requests)

    def start_if_due(self, poll: Poll, view: ClusterView, *, fast: bool) -> None:
        """Start a check of the polled node if due, unless the node has reported that it can't serve."""
        checks, silent = self._checks[poll.node], poll.kind is PollKind.TIMEOUT
        if checks.task is not None or not (silent or (poll.ready and not poll.learner)):
            return
        failing = checks.latest.serves is False
        every_s = TROUBLE_INTERVAL_S if fast or failing or view.leader_is_unreachable else HEALTHY_INTERVAL_S
        is_balancer = poll.response is not None
        if is_balancer:
            member_count = len(view.membership.members)
            every_s = (
                0.0
                if checks.started_count < _FIRST_CHECKS_PER_MEMBER * member_count
                else every_s / max(1, member_count)
            )
        if view.at - checks.started_at >= (
            AFTER_CHANGE_INTERVAL_S if view.last_change_at > checks.started_at else every_s
        ):
            checks.started_at, checks.started_count = view.at, checks.started_count + 1
            checks.task = asyncio.create_task(self._check(poll.node, silent, is_balancer), name=f"check {poll.node}")

    async def stop(self) -> None:
        await cancel_and_wait(checks.task for checks in self._checks.values())
        await self._transport.aclose()

    async def _check(self, node: str, poll_timed_out: bool, is_balancer: bool) -> None:
        checks, health = self._checks[node], self._health_check_requests
        check = (poll_timed_out and health.serves_without_status) or health.serves
        transport = self._new_transport() if is_balancer else self._transport
        serve_check = asyncio.create_task(self._send_check(node, check, transport))
        try:
            if not poll_timed_out or (
                health.responds and (await self._send_check(node, health.responds, transport))[0]
            ):
                checks.latest = replace(checks.latest, responded_at=checks.started_at)
            serves, body = await serve_check
            responded_at = checks.started_at if serves else checks.latest.responded_at
            system = self._client.system if self._client is not None and is_balancer else None
            member_id = system.responder(body) if isinstance(system, NamesResponder) else ""
            checks.latest = MemberCheck(checks.started_at, responded_at, serves, member_id)
            checks.ended_at = self._clock()
        finally:
            serve_check.cancel()
            checks.task = None
            if transport is not self._transport:
                await transport.aclose()

    async def _send_check(self, node: str, check: Sign, transport: LightTransport) -> tuple[bool | None, bytes]:
        """Return (passed, response body); passed is None after a broken connection or a pause of this process."""
        check_request, began = check.request, self._clock()
        self._checks[node].requests += 1
        request = httpx.Request(
            check_request.method, node + check_request.path, content=check_request.body, headers=check_request.headers
        )
        with suppress(httpx.HTTPError, ClusterError):
            try:
                async with asyncio.timeout(self._timeout_s):
                    if check.as_client and self._client is not None:
                        client_response = await self._client.invoke(node, check_request)
                        return check.holds(client_response.status, client_response.body), client_response.body
                    response = await transport.handle_async_request(request)
                    body = await response.aread()
                    return check.holds(response.status_code, body), body
            except TimeoutError:
                return False if self._clock() - began < self._timeout_s + POLL_TIMEOUT_S else None, b""
        return None, b""
