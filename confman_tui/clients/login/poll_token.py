"""Chooses the credentials for the status polls of one node, and renews them when the node denies a poll.

Polls start without credentials. Only a node that asks for them in its system's own words gets the key or a token.

etcd from 3.6 on wants a token for its status, and that makes three cases differ from wrong credentials:

- A member without a leader logs nobody in, and hangs on a token that was issued since it was cut off. So it is first
  asked whether it has a leader, which needs no token.
- A restarted member has forgotten all tokens. The client's latest one is tried, but that does not count as a login.
- A login needs a quorum, so it may hang although the member has a leader.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from enum import Enum, auto
from math import inf
from typing import Final

import httpx

from confman_tui.clients.login.sender import LoginSender
from confman_tui.clients.poll_kind import PollKind
from confman_tui.core.clock import Clock
from confman_tui.core.errors import ClusterError
from confman_tui.core.event_loop import cancel_and_wait, start_task
from confman_tui.systems.interface import HttpRequest, Meaning
from confman_tui.systems.signs import signs_of

MIN_LOGIN_INTERVAL_S: Final = 2.0
"""The minimum time between logins at a node that accepts no token, so that they can't keep the cluster busy."""
LOGIN_WAIT_S: Final = 2.0
"""How long a poll waits for a login. The login goes on after that, and the next poll waits for it again."""


class Renewal(Enum):
    """What a denied poll turns out to mean."""

    RETRY = auto()
    """The poll should be sent again, with the present `PollToken.headers`."""
    DENIED = auto()
    NO_LEADER = auto()
    """The node says that it has no leader, without which the credentials can't be checked."""
    TIMED_OUT = auto()
    """The login hangs, which says nothing about the credentials either."""


class PollToken:
    """The auth ``headers`` of one node's polls. Bound to one event loop."""

    def __init__(self, logins: LoginSender, node: str, clock: Clock) -> None:
        self._logins = logins
        self._credentials = logins.credentials
        self._node = node
        self._clock = clock
        signs = signs_of(self._credentials.system)
        self._leader_check = signs.has_leader if signs is not None and self._credentials.account else None
        self.headers: Mapping[str, str] = self._credentials.anonymous_headers
        self._was_accepted = False
        self._last_login_at = -inf
        self._login: asyncio.Task[Renewal] | None = None

    def record_poll(self, kind: PollKind) -> None:
        """Record how a poll with these headers ended. A token on which the node may hang is given up."""
        if kind is PollKind.ANSWER:
            self._was_accepted = True
            self._last_login_at = -inf
        elif kind is PollKind.REFUSED:
            self._last_login_at = -inf  # its next process needs a login of its own
        elif kind is PollKind.TIMEOUT and self._leader_check is not None and not self._was_accepted:
            self.headers = self._credentials.anonymous_headers

    async def renew(self, meaning: Meaning, send: Callable[[HttpRequest], Awaitable[tuple[int, bytes]]]) -> Renewal:
        """React to a poll that was denied with this ``meaning``. ``send`` sends a request as the polls do, and what it
        raises is passed on."""
        self._was_accepted = False
        needs_login = self._credentials.needs_login(self.headers, meaning)
        if needs_login:
            self._logins.record_asking_node(self._node)
            if (check := self._leader_check) and check.holds(*await send(check.request)) is False:
                return Renewal.NO_LEADER
        if self.headers != self._credentials.headers:
            await self.cancel_login()
            self.headers = self._credentials.headers
            return Renewal.RETRY
        if not needs_login or self._clock() < self._last_login_at + MIN_LOGIN_INTERVAL_S:
            return Renewal.DENIED
        if self._login is None or self._login.done():
            self._login = start_task(self._log_in(), name=f"login at {self._node}")
        await asyncio.wait([self._login], timeout=LOGIN_WAIT_S if self._leader_check else None)
        renewal = self._login.result() if self._login.done() else Renewal.TIMED_OUT
        if self.headers != self._credentials.headers:
            self.headers = self._credentials.headers
            return Renewal.RETRY
        # Only where other checks can tell more is a failed login worth more than a denial.
        return renewal if self._leader_check or renewal is Renewal.RETRY else Renewal.DENIED

    async def cancel_login(self) -> None:
        await cancel_and_wait([self._login])

    async def _log_in(self) -> Renewal:
        try:
            refusal = await self._logins.log_in(self._node, self.headers)
        except TimeoutError, httpx.TimeoutException:
            return Renewal.TIMED_OUT
        except httpx.HTTPError, ClusterError:
            refusal = None  # the next attempt shows whether the node is gone
        if refusal is not None and refusal.outcome.meaning is Meaning.NO_LEADER:
            return Renewal.NO_LEADER
        if refusal is not None and refusal.outcome.meaning is Meaning.NOT_REPLICATED:
            return Renewal.TIMED_OUT
        self._last_login_at = self._clock()
        return Renewal.RETRY if refusal is None else Renewal.DENIED
