"""Presents a `confman_tui.plugin.Plugin` to the rest of the program as a `System`."""

import inspect
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Final, NoReturn

from confman_tui import plugin as public
from confman_tui.core.errors import ClusterError
from confman_tui.core.secret import hide_in_message
from confman_tui.systems.cas import Swap, Versioned
from confman_tui.systems.interface import (
    UNKNOWN_CLIENT,
    Account,
    Entry,
    Facts,
    HttpRequest,
    KnownValue,
    Meaning,
    Metrics,
    MetricSelector,
    Refusal,
    ResponseOutcome,
    Status,
    StatusError,
    System,
    described,
    line,
    message_line,
)
from confman_tui.systems.members import MAX_MEMBERS, LeaderContact, MemberCount, MemberList, RaftMember
from confman_tui.systems.plugins.guard import PluginCallError, PluginGuard, Step, checked_headers
from confman_tui.systems.plugins.keys import PluginRead, PluginWriter, revision_in
from confman_tui.systems.refusals import StatusRefusedError, status_refused
from confman_tui.systems.signs import Sign, Signs
from confman_tui.systems.vitals import HealthSeries, Vitals, unsigned

_OUTCOMES: Final = {
    public.Outcome.OK: ResponseOutcome(Meaning.DONE, False),
    public.Outcome.MISSING: ResponseOutcome(Meaning.MISSING, True),
    public.Outcome.CONFLICT: ResponseOutcome(Meaning.CONFLICT, True),
    public.Outcome.UNAUTHORIZED: ResponseOutcome(Meaning.LOGIN, True),
    public.Outcome.FORBIDDEN: ResponseOutcome(Meaning.FORBIDDEN, True),
    public.Outcome.BUSY: ResponseOutcome(Meaning.THROTTLED, True),
    public.Outcome.REJECTED: ResponseOutcome(Meaning.REJECTED, True),
    public.Outcome.UNAVAILABLE: ResponseOutcome(Meaning.NOT_REPLICATED, False),
}
_DUMMY_KEY: Final = "bench-probe", "key-none"
_METRIC_NAMES: Final = (
    "flushes",
    "appends",
    "applies",
    "heartbeats",
    "to_leader",
    "to_candidate",
    "to_follower",
    "pending",
)
_MAX_STATUS_REQUESTS: Final = 5


def _validate_plugin(plugin: public.Plugin, guard: PluginGuard) -> None:
    """Raise PluginError or PluginCallError for the mistakes in a plug-in that show without a cluster.

    The requests for a dummy key are built but never sent, so that a broken ``put``, ``delete`` or ``get`` fails here
    and not during a run.
    """
    key = "/".join(_DUMMY_KEY)
    for method in (
        "status",
        "get",
        "get_own_copy",
        "keys",
        "members",
        "follower_contacts",
        "has_expired",
        "setup",
        "login",
        "token_ttl",
    ):
        if guard.supports(method) and not inspect.isgeneratorfunction(getattr(plugin, method)):
            raise public.PluginError(f"{method} must get its response by `response = yield Request(...)`")
    guard.request("put", key, "x")
    guard.request("delete", key)
    guard.first_request("get", key)
    if guard.supports("get_own_copy"):
        guard.first_request("get_own_copy", key)
    if unknown := plugin.metrics.keys() - _METRIC_NAMES:
        raise public.PluginError(f"metrics has {min(unknown)}; choose from {', '.join(_METRIC_NAMES)}")
    if guard.supports("swap") and not guard.supports("revision"):
        raise public.PluginError("swap needs revision")
    if plugin.leader_only and plugin.forwards_requests:
        raise public.PluginError("leader_only and forwards_requests contradict each other")
    if plugin.leader_only and plugin.get_reads_own_copy:
        raise public.PluginError("leader_only and get_reads_own_copy contradict each other")


def _known_outcome(outcome: object) -> ResponseOutcome:
    if not isinstance(outcome, public.Outcome):
        raise TypeError(f"it returns {type(outcome).__name__}, not an Outcome")
    return _OUTCOMES[outcome]


class PluginSystem:
    """Adapts a plug-in to `System`, which documents the methods. A namespace is the key prefix ``namespace/``."""

    members_rejoin = True
    """Whether a removed member rejoins the cluster automatically when its process restarts."""
    members_permission = "a token that may list the members"
    """What listing the members requires, for the error message if the request is denied."""

    def __init__(self, name: str, plugin: public.Plugin, *, leader_only: bool = False) -> None:
        """Wrap and validate a plug-in. ``leader_only``: whether followers were found to serve nothing. Raises
        PluginError or PluginCallError, as does any method that builds a request or parses a body."""
        self.plugin = plugin
        """Only for its attributes: `guard` calls its methods."""
        self.guard = guard = PluginGuard(plugin)
        self._account = Account("", "")
        credentials = "CONFMAN_BENCH_API_KEY" if not guard.supports("login") else "--user and CONFMAN_BENCH_PASSWORD"
        advice = f"check {credentials}, and the permissions for keys that begin with bench-"
        if options := [f"{key}={value}" for key, value in plugin.options.items() if value]:
            advice += f" (with --system-option {', '.join(options)})"
        self.facts = Facts(
            name=name,
            title=line(plugin.name or type(plugin).__name__, 30),
            ports=tuple(plugin.ports),
            largest_value=int(plugin.max_value_bytes),
            any_node_writes=plugin.forwards_requests,
            request_timeout_s=float(plugin.request_timeout_s),
            takes_key=not guard.supports("login"),
            consistencies=(),
            stale_reads={"": ""} if plugin.linearizable_reads else {},
            has_namespaces=False,
            ignores_case=False,
            longest_election_timeout_s=float(plugin.election_timeout_s),
            advice=dict.fromkeys(UNKNOWN_CLIENT, advice),
            advice_by_reason=dict(plugin.advice),
            is_plugin=True,
            keeps_values_from=int(plugin.keeps_values_from),
            lists_keys=guard.supports("keys"),
            filters_listings=True,
            leader_only=plugin.leader_only or leader_only,
        )
        series = {
            key: (MetricSelector(name, ms=1000.0 if "_seconds" in name else 1.0),)
            for key, name in plugin.metrics.items()
        }
        applies = f"{plugin.metrics['applies']}_count" if "applies" in plugin.metrics else ""
        health = HealthSeries(applies=applies, pending=plugin.metrics.get("pending", ""))
        self.metrics = Metrics(plugin.metrics_path, series, health=health)
        _validate_plugin(plugin, guard)
        self.status_request = guard.first_request("status")
        self.has_own_copy_read = guard.supports("get_own_copy")
        self.reads_own_copies = self.has_own_copy_read or (plugin.get_reads_own_copy and not self.facts.leader_only)
        """Whether `local_read` is known to return the data of the node that gets it."""
        # `OffersSigns`, `Swaps` and `ListsMembers` are recognized by their attributes.
        if plugin.reads_need_leader:
            read = self.read(*_DUMMY_KEY).request
            self.signs = Signs(Sign(read, self._quorum_read_succeeded, as_client=True, leader_only=plugin.leader_only))
        if guard.supports("swap"):
            self.swap = self._compare_and_swap_request
        if guard.supports("members"):
            self.members_request = guard.first_request("members")

    def _quorum_read_succeeded(self, code: int, body: bytes) -> bool | None:
        """Return whether a read was served; None for a refusal, which the node may have decided alone."""
        meaning = self.outcome(code, body).meaning
        if meaning is Meaning.DONE:
            with suppress(PluginCallError):
                self.read(*_DUMMY_KEY).value(body)
                return True
        return {Meaning.MISSING: True, Meaning.NOT_REPLICATED: False}.get(meaning)

    def status_reader(self) -> _PluginStatusReader:
        return _PluginStatusReader(self)

    def status(self, code: int, body: bytes) -> Status:
        """Parse one status response. If the plug-in needs more requests, return a placeholder without a leader."""
        return _PluginStatusReader(self).status(code, body) or Status(False, False, None, None)

    def headers(self, secret: str) -> dict[str, str]:
        return {
            "Accept-Encoding": "identity",
            **(self.guard.call("headers", checked_headers, secret) if secret else {}),
        }

    def login(self, account: Account) -> HttpRequest | None:
        self._account = account
        return None if self.facts.takes_key else self.guard.first_request("login", account.user, account.password)

    def token(self, body: bytes) -> str:
        token = self.guard.parse("login", body, lambda found: found, self._account.user, self._account.password)
        if not isinstance(token, str):
            raise ValueError("no token")
        return token

    def outcome(self, code: int, body: bytes | None) -> ResponseOutcome:
        try:
            outcome = self.guard.call("outcome", _known_outcome, public.Response(code, body or b""))
        except PluginCallError as error:
            return ResponseOutcome(Meaning.PLUGIN_ERROR, False, str(error))
        if outcome.meaning is Meaning.DONE:
            return outcome
        text = hide_in_message((body or b"")[:1024].decode("utf-8", "replace"))
        return outcome._replace(text=line(" ".join(text[:200].split()), 100))

    def encoded(self, value: bytes) -> bytes:
        """Return the value unchanged, because the plug-in itself encodes values for its write requests."""
        return value

    def writer(self, namespace: str, beginning: str) -> PluginWriter:
        """Return a builder of write requests for the keys that start with ``beginning``."""
        return PluginWriter(self.guard, f"{namespace}/{beginning}")

    def batch(self, entries: Sequence[Entry]) -> HttpRequest | None:
        if not self.guard.supports("put_many"):
            return None
        values = {f"{entry.namespace}/{entry.key}": entry.value for entry in entries or [Entry(*_DUMMY_KEY, "")]}
        return self.guard.request("put_many", values)

    def read(
        self, namespace: str, key: str, known: KnownValue | None = None, *, compared: int = 0, consistency: str = ""
    ) -> PluginRead:
        """Prepare a read that checks the length and first ``compared`` characters of the ``known`` value, if given."""
        return PluginRead(self.guard, f"{namespace}/{key}", known, compared)

    def local_read(self, namespace: str, key: str) -> PluginRead:
        """Prepare a read of a node's own copy; an ordinary read if the plug-in has no other."""
        method = "get_own_copy" if self.has_own_copy_read else "get"
        return PluginRead(self.guard, f"{namespace}/{key}", None, 0, method)

    def create(self, namespace: str, description: str | None, owner: str | None) -> None:
        """Return no request, because a plug-in's namespaces need not be created."""

    def delete(self, namespace: str, key: str | None = None) -> HttpRequest:
        return self._unsupported() if key is None else self.guard.request("delete", f"{namespace}/{key}")

    def _compare_and_swap_request(self, namespace: str, key: str, revision: int, value: str) -> HttpRequest:
        return self.guard.request("swap", f"{namespace}/{key}", revision, value)

    def swap_result(self, body: bytes) -> Swap:
        """Parse a successful compare-and-swap; `outcome` detects conflicts."""
        revision = revision_in(self.guard, body)
        return Swap(True, None if revision is None else Versioned(revision))

    def versioned(self, body: bytes) -> Versioned:
        """Parse the response to a read whose key is unknown. `PluginRead.versioned` knows the key."""
        return self.read(*_DUMMY_KEY).versioned(body)

    def _unsupported(self, *_: object, **__: object) -> NoReturn:
        raise NotImplementedError("confman_tui.clients.key_by_key does this for plug-ins")

    entries = namespaces = count = members = _unsupported


class _PluginStatusReader:
    """Runs `Plugin.status` once for each poll of one node."""

    def __init__(self, system: PluginSystem) -> None:
        self._system = system
        self._cache: dict[tuple[str, bytes | None], public.Response] = {}
        self._begin_new_poll()

    def _begin_new_poll(self) -> None:
        self._steps = self._system.guard.steps("status", _convert_status)
        self._requests_sent = 0
        self._throttled: StatusError | None = None
        self._failure: PluginCallError | None = None
        try:
            self._set_next_request(next(self._steps))
        except PluginCallError as error:  # reported with the next poll, whose result it is
            self._failure = error
            self.status_request = self._system.status_request
            self._may_cache_response = False

    def _set_next_request(self, step: Step) -> None:
        self._requests_sent += 1
        if self._requests_sent > _MAX_STATUS_REQUESTS:
            raise PluginCallError(
                f"the plug-in's status takes more than {_MAX_STATUS_REQUESTS} requests", intended=True
            )
        self.status_request, self._may_cache_response = step

    def status(self, code: int, body: bytes) -> Status | None:
        outcome = self._system.outcome(code, body)
        if outcome.meaning is Meaning.THROTTLED:
            self._throttled = status_refused(Refusal.THROTTLED, code, body)
        # Some stores tell a node's role by a 429. It is a refusal unless the plug-in finds a leader all the same.
        throttled = self._throttled
        try:
            status = self._continue_poll(public.Response(code, body), outcome)
        except StatusError as error:
            self._begin_new_poll()
            raise throttled or error from None
        if status is not None:
            self._begin_new_poll()
            if throttled and not status.ready:
                raise throttled
        return status

    def _continue_poll(self, response: public.Response, outcome: ResponseOutcome) -> Status | None:
        if self._failure is not None or outcome.meaning is Meaning.PLUGIN_ERROR:
            raise StatusError(f"can't be polled: {self._failure or outcome.text}", foreign=False)
        if outcome.meaning in UNKNOWN_CLIENT:
            reason = self._system.facts.explain(outcome)
            raise _generic(StatusRefusedError(f"refuses to tell its status: {reason}", Refusal.DENIED))
        if self._may_cache_response and outcome.meaning is Meaning.DONE:
            self._cache[self.status_request[1:3]] = response
        try:
            self._set_next_request(self._steps.send(response))
            while self._may_cache_response and (cached := self._cache.get(self.status_request[1:3])) is not None:
                self._set_next_request(self._steps.send(cached))
        except StopIteration as end:
            status: Status = end.value
            # Where members are listed by ID, those IDs tell the clusters apart.
            return replace(status, identity=()) if status.member and self._system.guard.supports("members") else status
        except PluginCallError as error:
            if error.intended:
                raise StatusError(f"is not usable: {error}", foreign=False) from None
            text = described(response.status, response.body) + (f": {error}" if response.status < 300 else "")
            raise _generic(StatusError(text, foreign=response.status != 500)) from None
        return None


def _generic(error: StatusError) -> StatusError:
    """Mark an error that follows from the HTTP status alone."""
    error.generic = True
    return error


def member_list(found: Sequence[public.Member]) -> MemberList:
    """Convert a plug-in's members, or count them if any has no ID. Raise ClusterError for an implausible list."""
    if not 0 < (voters := sum(bool(member.voter) for member in found)) <= len(found) <= MAX_MEMBERS:
        raise ClusterError(f"the cluster lists no voter, or more than {MAX_MEMBERS} members")
    if any(_printable_id(member.id) is None for member in found):
        names = tuple(filter(None, (line(member.url, 200) or line(member.name) for member in found)))
        return MemberList((), count=MemberCount(len(found), voters), names=names)
    return MemberList(tuple(map(_raft_member, found)))


def _raft_member(member: public.Member) -> RaftMember:
    member_id = _printable_id(member.id) or ""
    urls = (line(member.url, 200),) if member.url else ()
    return RaftMember(member_id, line(member.name) or member_id, member_id, bool(member.voter), urls)


def reads_own_copies(system: System) -> bool:
    """Return whether the system has a read that is known to return the data of the node that gets it."""
    return system.reads_own_copies if isinstance(system, PluginSystem) else not system.facts.leader_only


def reports_contacts(system: object) -> bool:
    """Return whether the system's leader tells which followers it can reach."""
    return isinstance(system, PluginSystem) and system.guard.supports("follower_contacts")


_MAX_PROBLEM_S = 365 * 24 * 3600.0


def leader_contacts(found: Sequence[public.FollowerContact]) -> tuple[LeaderContact, ...]:
    return tuple(
        LeaderContact(
            line(contact.url, 200), message_line(contact.problem, 200), problem_s=_plausible_s(contact.problem_s)
        )
        for contact in found[:MAX_MEMBERS]
    )


def _plausible_s(seconds: float) -> float:
    return float(seconds) if 0 < seconds < _MAX_PROBLEM_S else 0.0


def _printable_id(value: str | int | None) -> str | None:
    return None if value is None else line(str(value), 200) or None


def _convert_status(reported: public.NodeStatus) -> Status:
    own = _printable_id(reported.id)
    leader = None if reported.not_ready else _printable_id(reported.leader) or (own if reported.is_leader else None)
    if own is None and leader is not None:
        if reported.is_leader is None:
            raise public.PluginError("the plug-in's NodeStatus needs id or is_leader")
        # Without IDs, names are matched as addresses. Any name will do, because the leader claims its own.
        leader = leader if "://" in leader else f"http://{leader}"
    leads = leader is not None and bool(own == leader if reported.is_leader is None else reported.is_leader)
    has_only_role = reported.is_leader is not None and not (reported.not_ready or _printable_id(reported.leader))
    if has_only_role:
        leads = bool(reported.is_leader)
    version = line(reported.version)
    vitals = Vitals(
        version,
        commit_index=unsigned(reported.commit_index),
        applied_index=unsigned(reported.applied_index),
        last_log_index=unsigned(reported.last_log_index),
    )
    term = unsigned(reported.term)
    detail = message_line(reported.not_ready)
    identity = tuple(filter(None, [line(reported.cluster_id)]))
    ready = leads or leader is not None
    return Status(
        leads,
        ready,
        term,
        leader,
        own,
        version,
        identity,
        vitals=vitals,
        detail=detail,
        has_only_role=has_only_role,
        omits_leader=has_only_role and not leads and reported.leader is None,
    )
