"""Checks that each member serves a read, a linearizable one where the system has them, and whether it still responds
when its status poll times out.

A poll only asks a node for its status, and a member that names its leader may still serve nothing. So the observer
sends these checks beside its polls, and attaches their results to the polls, from which the cluster's health follows.
"""

import asyncio
from collections import defaultdict
from collections.abc import Callable
from dataclasses import replace
from math import inf
from typing import Final, NamedTuple

import httpx
import msgspec

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import UnreachableError
from confman_tui.clients.light_transport import LightTransport
from confman_tui.clients.poll_kind import PollKind
from confman_tui.clients.responses import advice_on_empty_500
from confman_tui.cluster.states import ClusterView, MemberCheck, Poll
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ClusterError
from confman_tui.core.event_loop import cancel_and_wait, start_task
from confman_tui.core.silence import DEFAULT_POLL_S, DEFAULT_POLL_TIMEOUT_S
from confman_tui.systems.interface import UNKNOWN_CLIENT, Refusal
from confman_tui.systems.members import NamesResponder
from confman_tui.systems.refusals import refusal_of
from confman_tui.systems.signs import Sign, Signs

HEALTHY_INTERVAL_S: Final = 5.0
TROUBLE_INTERVAL_S: Final = 1.0
"""The time between checks while nodes are polled faster, after a failed check, or while the leader is unreachable."""
AFTER_CHANGE_INTERVAL_S: Final = 0.1
"""The minimum time between checks after the leader or a node's state has changed."""
WITHOUT_CREDENTIALS_INTERVAL_S: Final = 20.0
"""The time between checks that are denied, each of which a node may log."""
TIMEOUT_S: Final = 2.0
_FIRST_CHECKS_PER_MEMBER: Final = 4
"""At first, a load balancer is checked after every poll, until it has had this many checks per cluster member."""
_NO_CHECK: Final = MemberCheck()
_NOT_OFFERED: Final = MemberCheck(offered=False)


class _CheckResult(NamedTuple):
    passed: bool | None
    """None if the response shows neither success nor failure, or this process was paused meanwhile."""
    body: bytes = b""
    error: str = ""
    advice: str = ""
    denied: bool = False


class _EndpointChecks(msgspec.Struct):
    latest: MemberCheck = _NO_CHECK
    started_at: float = -inf
    ended_at: float = -inf
    reported: MemberCheck | None = None
    """The check result that was last attached to a poll."""
    requests: int = 0
    """The number of check requests sent since the last poll."""
    task: asyncio.Task[None] | None = None
    started_count: int = 0

    @property
    def is_reported(self) -> bool:
        return self.task is None and self.reported is self.latest


class MemberChecker:
    """Checks members with a read when due, and attaches each result to the node's following polls."""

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
        self._needs_quorum = health_checks.serves.needs_quorum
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

    def expects_first_result(self, at: float) -> bool:
        """Return whether some node's first check has just begun, and no poll has carried its result yet."""
        return any(
            checks.started_count == 1 and not checks.is_reported and at - checks.started_at < DEFAULT_POLL_S
            for checks in self._checks.values()
        )

    def start_if_due(self, poll: Poll, view: ClusterView, *, fast: bool) -> None:
        """Start a check of the polled node if due, unless the node has reported that it can't serve."""
        checks = self._checks[poll.node]
        if self._health_check_requests.serves.leader_only and poll.node != view.leader:
            checks.latest, checks.started_at = _NOT_OFFERED, -inf
        elif checks.task is None:
            self._start_if_due(poll, view, checks, fast=fast)

    def _start_if_due(self, poll: Poll, view: ClusterView, checks: _EndpointChecks, *, fast: bool) -> None:
        """Start a check if the polled node is worth checking, and its interval has passed.

        A ready node is checked, unless it is a learner, which refuses clients. A node whose poll timed out is checked
        if the system's check needs a quorum: it may serve although its status request hangs.

        Checks cost the cluster requests, so a healthy member gets 12 a minute, and a failing member 60. After any
        change in the cluster, the last result may be outdated, so the next check comes almost at once. Each check of a
        load balancer reaches only one member, so the interval is divided by the number of members.
        """
        silent = poll.kind is PollKind.TIMEOUT
        if not ((silent and self._needs_quorum) or (poll.ready and not poll.learner)):
            return
        if checks.latest.lacks_credentials and view.at - checks.started_at < WITHOUT_CREDENTIALS_INTERVAL_S:
            return
        failing = False in (checks.latest.serves, checks.latest.answers)
        every_s = TROUBLE_INTERVAL_S if fast or failing or view.leader_is_unreachable else HEALTHY_INTERVAL_S
        is_balancer = poll.response is not None
        if is_balancer:
            member_count = len(view.membership.members)
            is_new = checks.started_count < _FIRST_CHECKS_PER_MEMBER * member_count
            every_s = 0.0 if is_new else every_s / max(1, member_count)
        if view.last_change_at > checks.started_at:
            every_s = AFTER_CHANGE_INTERVAL_S
        if view.at - checks.started_at >= every_s:
            checks.started_at, checks.started_count = view.at, checks.started_count + 1
            checks.task = start_task(self._check(poll.node, silent, is_balancer), name=f"check {poll.node}")

    async def stop(self) -> None:
        await cancel_and_wait(checks.task for checks in self._checks.values())
        await self._transport.aclose()

    async def _check(self, node: str, poll_timed_out: bool, is_balancer: bool) -> None:
        """Send the read to the node, and store the result for its next polls.

        If the poll timed out, the node is also asked for a mere sign of life, which it gives even if its disk hangs.
        That tells a stuck member from a frozen process. It is stored at once, since the read may hang until its
        timeout.

        A read that needs a quorum shows that the member works with the others, and is stored as ``serves``. A local
        read shows nothing about the others, and is stored as ``answers``. Behind a load balancer, the response also
        tells which member was checked, on systems whose responses name it.
        """
        checks, health = self._checks[node], self._health_check_requests
        check = (poll_timed_out and health.serves_without_status) or health.serves
        transport = self._new_transport() if is_balancer else self._transport
        serve_check = start_task(self._send_check(node, check, transport))
        try:
            if not poll_timed_out or await self._responds(node, transport):
                checks.latest = replace(checks.latest, responded_at=checks.started_at)
            result = await serve_check
            serves, body = result.passed, result.body
            responded_at = checks.started_at if serves else checks.latest.responded_at
            system = self._client.system if self._client is not None and is_balancer else None
            member_id = system.responder(body) if isinstance(system, NamesResponder) else ""
            checks.latest = MemberCheck(
                checks.started_at,
                responded_at,
                serves if self._needs_quorum else None,
                member_id,
                answers=None if self._needs_quorum else serves,
                lacks_credentials=result.denied and not self._needs_quorum,
                error=result.error if serves is False else "",
                advice=result.advice,
            )
            checks.ended_at = self._clock()
        finally:
            serve_check.cancel()
            checks.task = None
            if transport is not self._transport:
                await transport.aclose()

    async def _responds(self, node: str, transport: LightTransport) -> bool:
        signs = self._health_check_requests.of_life
        attempts = [start_task(self._send_check(node, sign, transport)) for sign in signs]
        try:
            for attempt in asyncio.as_completed(attempts):
                if (await attempt).passed:
                    return True
            return False
        finally:
            await cancel_and_wait(attempts)

    async def _send_check(self, node: str, check: Sign, transport: LightTransport) -> _CheckResult:
        began = self._clock()
        self._checks[node].requests += 1
        try:
            async with asyncio.timeout(self._timeout_s):
                if check.as_client and self._client is not None:
                    return await _send_as_client(self._client, node, check)
                return await _send_without_credentials(transport, node, check, self._client)
        except TimeoutError:
            was_paused = self._clock() - began >= self._timeout_s + DEFAULT_POLL_TIMEOUT_S
            return _CheckResult(None if was_paused else False, error=f"no response in {self._timeout_s:g} s")
        except UnreachableError as error:
            # A node that is going down breaks connections too, but then its next poll fails.
            broken = error.kind is PollKind.RESET and not check.needs_quorum
            return _CheckResult(False if broken else None, error="the connection breaks")
        except httpx.HTTPError, ClusterError:
            return _CheckResult(None)


async def _send_as_client(client: ClusterClient, node: str, check: Sign) -> _CheckResult:
    response = await client.invoke(node, check.request)
    passed = check.holds(response.status, response.body)
    advice = advice_on_empty_500(response, client.system)
    if passed is None:
        advice = client.system.facts.advice_for(response.outcome)
    return _CheckResult(
        passed,
        response.body,
        f"{response.status} {response.outcome.text}".strip(),
        advice,
        denied=response.outcome.meaning in UNKNOWN_CLIENT,
    )


async def _send_without_credentials(
    transport: LightTransport, node: str, check: Sign, client: ClusterClient | None
) -> _CheckResult:
    method, path, content, headers = check.request
    response = await transport.handle_async_request(
        httpx.Request(method, node + path, content=content, headers=headers)
    )
    body = await response.aread()
    throttled = client is not None and refusal_of(client.system, response.status_code, body) is Refusal.THROTTLED
    return _CheckResult(None if throttled else check.holds(response.status_code, body), body)
