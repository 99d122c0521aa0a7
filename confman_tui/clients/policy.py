"""When a request is sent again: the rules for redirects and logins, for every client and protocol. No I/O.

A request is sent again only:

- once after a 307 or 308, to the configured node that it names (`confman_tui.clients.redirects`). On most systems, the
  first attempt may still have been applied (`RequestPolicy.outcome_of_all_attempts`);
- once after its token was missing or had expired, with a new one.

It is never sent again after a timeout or a broken connection. That is left to callers whose requests are idempotent
(`confman_tui.clients.leader_requests`), as is repeating a throttled request (`confman_tui.clients.throttle`).
"""

from collections.abc import Callable, Mapping
from dataclasses import replace
from enum import Enum, auto
from math import inf
from typing import Final, NamedTuple

from confman_tui.clients.redirects import FOLLOWED_STATUSES, UNSAFE_STATUSES
from confman_tui.core.clock import now
from confman_tui.core.secret import Secret, remember
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import Access, HttpRequest, Meaning, ResponseOutcome
from confman_tui.systems.plugins.guard import PluginCallError
from confman_tui.systems.refusals import outcome_of
from confman_tui.systems.signs import signs_of

LOGIN_INTERVAL_S: Final = 0.25
"""Minimum time between two logins of one client. On etcd each is a password hash and a Raft write."""
LOGIN_PATIENCE_S: Final = 0.5
"""How long a login at another node is waited for. It hangs for seconds at a node that has just been cut off."""
FIRST_BACKOFF_S: Final = 1.0
MAX_BACKOFF_S: Final = 60.0
"""After a failed login, the pause before the next doubles up to this limit."""
_TRANSIENT: Final = (Meaning.NO_LEADER, Meaning.NOT_REPLICATED, Meaning.BUSY, Meaning.THROTTLED)


class NextAction(Enum):
    FINISH = auto()
    FOLLOW = auto()
    """Send the request to `RequestPolicy.node`."""
    LOG_IN = auto()
    """Renew the token (`Credentials.plan_login`), then send the request again."""
    REDIRECTED_AGAIN = auto()
    """Fail: this is a second redirect, or a node redirected to itself because it is elected but not serving yet."""
    REDIRECTED_AWAY = auto()
    """Fail: a redirect to no configured node, or one that would turn a write into a read."""


class LoginRefusal(NamedTuple):
    """The response to a failed login, which becomes the result of each request that needed a token."""

    status: int
    body: bytes
    outcome: ResponseOutcome

    @property
    def is_transient(self) -> bool:
        """Whether the node could not serve the login, which says nothing about the credentials or other nodes."""
        return self.outcome.meaning in _TRANSIENT


class Login(NamedTuple):
    """A login request to send after ``delay_s`` and without a token: some etcd versions reject an expired token."""

    request: HttpRequest
    delay_s: float


class Credentials:
    """The API key or the current token, shared by all requests of a client."""

    def __init__(self, access: Access, api_key: str, clock: Callable[[], float] = now) -> None:
        """``api_key`` is ignored for systems that have no API keys."""
        self.system = SYSTEMS[access.system]
        self.account = access.account
        token = self.account.token if self.account else ""
        remember([api_key, token, self.account.password if self.account else ""])  # a node's error may repeat them
        self.anonymous_headers: Mapping[str, str] = self.system.headers("")
        if self.account is not None and (signs := signs_of(self.system)) is not None:
            self.anonymous_headers = {**self.anonymous_headers, **signs.without_user}
        self.headers: Mapping[str, str] = self._headers_with(api_key if self.system.facts.takes_key else token)
        """The auth headers of every request. Each login replaces the mapping."""
        self._clock = clock
        self._last_login = -inf
        self._refusal: LoginRefusal | None = None
        self._refused_until = -inf
        self._backoff_s = FIRST_BACKOFF_S
        self._transient_refusals: dict[str, tuple[float, LoginRefusal]] = {}
        """For each node that could not serve a login: until when it gets no other, and its response."""

    def _headers_with(self, secret: str) -> Mapping[str, str]:
        if not secret:
            return self.anonymous_headers
        public = self.system.headers("")
        return {name: text if name in public else Secret(text) for name, text in self.system.headers(secret).items()}

    def needs_login(self, sent_headers: Mapping[str, str], meaning: Meaning) -> bool:
        """Return whether a login can help a rejected request. A missing permission counts only if no token was sent."""
        return self.account is not None and (
            meaning is Meaning.LOGIN or (meaning is Meaning.FORBIDDEN and sent_headers == self.anonymous_headers)
        )

    def plan_login(self, sent_headers: Mapping[str, str], node: str = "") -> Login | LoginRefusal | None:
        """Return the login request to send or, during the back-off after a failed login, that login's refusal. Return
        None if no login is possible, or the token was already renewed since ``sent_headers`` were sent."""
        request = self.system.login(self.account) if self.account is not None and sent_headers == self.headers else None
        if request is None:
            return None
        at = self._clock()
        if at < self._refused_until:
            return self._refusal
        until, refusal = self._transient_refusals.get(node, (-inf, None))
        if at < until:
            return refusal
        # min: a login that was cancelled during its delay must not postpone the next one further
        self._last_login = max(at, min(at, self._last_login) + LOGIN_INTERVAL_S)
        return Login(request, self._last_login - at)

    def finish_login(self, status: int, body: bytes, node: str = "") -> LoginRefusal | None:
        """Store the token from a login's response and return None; if the login failed, return the refusal."""
        assert self.account is not None
        if (outcome := outcome_of(self.system, status, body)).meaning is not Meaning.DONE:
            return self.back_off(status, body, outcome, node)
        try:
            self.account = replace(self.account, token=self.system.token(body))
        except PluginCallError as error:
            return self.back_off(502, b"", ResponseOutcome(Meaning.PLUGIN_ERROR, True, str(error)))
        except ValueError:
            # without the body, which may hold a secret in an unexpected form
            return self.back_off(
                502, b"", ResponseOutcome(Meaning.REJECTED, True, "the response to a login has no token")
            )
        self.headers = self._headers_with(self.account.token)
        return None

    def back_off(self, status: int, body: bytes, outcome: ResponseOutcome, node: str = "") -> LoginRefusal:
        """Record a failed login, and postpone the next one: at this ``node`` only, if it could not serve the login."""
        at = self._clock()
        refusal = LoginRefusal(status, body, outcome._replace(not_done=True))
        if refusal.is_transient:
            # a longer pause would outlast the election, and be measured as downtime
            self._transient_refusals[node] = at + LOGIN_INTERVAL_S, refusal
            self._last_login = -inf
            return refusal
        self._refusal = refusal
        if at >= self._refused_until:
            if at > self._refused_until + MAX_BACKOFF_S:
                self._backoff_s = FIRST_BACKOFF_S
            self._refused_until = at + self._backoff_s
            self._backoff_s = min(2 * self._backoff_s, MAX_BACKOFF_S)
        return refusal


class RequestPolicy:
    """Tracks one request's redirect and login, and decides what to do after each response."""

    __slots__ = ("_credentials", "_logged_in", "_target_of", "node", "redirected")

    def __init__(self, node: str, credentials: Credentials, target_of: Callable[[str, str], str | None]) -> None:
        """``node`` gets the first attempt. ``target_of`` maps a ``Location`` and its sender to a configured node."""
        self.node = node
        self.redirected = False
        self._credentials = credentials
        self._target_of = target_of
        self._logged_in = False

    def outcome_of_all_attempts(self, last: WriteOutcome) -> WriteOutcome:
        """Return a write's outcome, given its last attempt's: it had no effect only if no attempt can have had one."""
        proven = not self.redirected or self._credentials.system.facts.redirect_proves_no_effect
        return last if proven or last is WriteOutcome.ACKNOWLEDGED else WriteOutcome.UNKNOWN

    def next_action(self, sent_headers: Mapping[str, str], status: int, location: str, body: bytes) -> NextAction:
        # Some stores name their leader with a 301 or 302. The request is repeated there unchanged.
        if status in FOLLOWED_STATUSES or (status in (301, 302) and self._credentials.system.facts.is_plugin):
            target = self._target_of(location, self.node)
            if self.redirected or target == self.node:
                return NextAction.REDIRECTED_AGAIN
            if target is None:
                return NextAction.REDIRECTED_AWAY
            self.node, self.redirected = target, True
            return NextAction.FOLLOW
        if status in UNSAFE_STATUSES:
            return NextAction.REDIRECTED_AWAY
        credentials = self._credentials
        outcome = credentials.system.outcome(status, body)
        if not credentials.needs_login(sent_headers, outcome.meaning):
            return NextAction.FINISH
        if self._logged_in:
            credentials.back_off(status, body, outcome)
            return NextAction.FINISH
        self._logged_in = True
        return NextAction.LOG_IN
