"""Presents a `confman_tui.plugin.Plugin` to the rest of the program as a `System`."""

from __future__ import annotations

import inspect
import json
import sys
import traceback
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import Any, Final, NoReturn
from urllib.parse import quote

from confman_tui import plugin as public
from confman_tui.core.errors import ClusterError
from confman_tui.systems.cas import Swap, Versioned
from confman_tui.systems.interface import (
    JSON_HEADERS,
    UNKNOWN_CLIENT,
    Account,
    Entry,
    Facts,
    KnownValue,
    Meaning,
    Metrics,
    Outcome,
    Refusal,
    Request,
    Series,
    Status,
    StatusError,
    described,
    line,
)
from confman_tui.systems.members import MAX_MEMBERS, Member, MemberCount, MemberList
from confman_tui.systems.refusals import StatusRefusedError, status_refused
from confman_tui.systems.signs import Sign, Signs
from confman_tui.systems.vitals import Vitals, unsigned

_OUTCOMES: Final = {
    public.Outcome.OK: Outcome(Meaning.DONE, False),
    public.Outcome.MISSING: Outcome(Meaning.MISSING, True),
    public.Outcome.CONFLICT: Outcome(Meaning.CONFLICT, True),
    public.Outcome.UNAUTHORIZED: Outcome(Meaning.LOGIN, True),
    public.Outcome.FORBIDDEN: Outcome(Meaning.FORBIDDEN, True),
    public.Outcome.BUSY: Outcome(Meaning.THROTTLED, True),
    public.Outcome.REJECTED: Outcome(Meaning.REJECTED, True),
    public.Outcome.UNAVAILABLE: Outcome(Meaning.NOT_REPLICATED, False),
}
_NO_HEADERS: Final[dict[str, str]] = {}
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


def failure_text(error: BaseException) -> str:
    """Describe an exception from a plug-in in one line, with the innermost place in the plug-in's own code."""
    if isinstance(error, public.PluginError):
        return line(str(error), 200)
    place = ""
    for frame, number in traceback.walk_tb(error.__traceback__):
        if frame.f_globals.get("__name__", "").partition(".")[0] not in ("confman_tui", *sys.stdlib_module_names):
            place = f" ({frame.f_code.co_filename}, line {number})"
    return f"{type(error).__name__}: {line(str(error), 120)}{place}"


def request_of(request: object) -> Request:
    """Convert a plug-in's request to the internal form. Raise TypeError if it is not a valid request."""
    if not isinstance(request, public.Request) or not request.path.startswith("/"):
        raise TypeError(f"expected a Request whose path begins with /, got {request!r}")
    body, headers = request.body, request.headers or _NO_HEADERS  # shared objects are encoded only once
    if request.json is not None:
        body, headers = json.dumps(request.json), {**JSON_HEADERS, **headers} if headers else JSON_HEADERS
    path = quote(request.path, safe="/?&=%:@!$'()*+,;")
    return Request(request.method.upper(), path, body.encode() if isinstance(body, str) else body, headers)


def _run_single_step(steps: public.Steps[Any], body: bytes) -> Any:
    """Run a plug-in method that yields one request, given its successful response's body. Raises ValueError."""
    try:
        next(steps)
        steps.send(public.Response(200, body))
    except StopIteration as end:
        return end.value
    except Exception as error:
        raise ValueError(failure_text(error)) from None
    raise ValueError("the plug-in yields more than one request")


def _validate_plugin(plugin: public.Plugin) -> None:
    key = "/".join(_DUMMY_KEY)
    for method in ("status", "get", "keys", "members", "setup", "login"):
        if plugin.supports(method) and not inspect.isgeneratorfunction(getattr(plugin, method)):
            raise public.PluginError(f"{method} must get its response by `response = yield Request(...)`")
    for method, request in {"put": plugin.put(key, "x"), "delete": plugin.delete(key)}.items():
        if not isinstance(request, public.Request):
            raise public.PluginError(f"{method}: expected a Request to be returned, got {type(request).__name__}")
        request_of(request)
    request_of(next(plugin.get(key)))
    if unknown := plugin.metrics.keys() - _METRIC_NAMES:
        raise public.PluginError(f"metrics has {min(unknown)}; choose from {', '.join(_METRIC_NAMES)}")
    if plugin.supports("swap") and not plugin.supports("revision"):
        raise public.PluginError("swap needs revision")


class PluginSystem:
    """Adapts a plug-in to `System`, which documents the methods. A namespace is the key prefix ``namespace/``."""

    members_rejoin = True
    """Whether a removed member rejoins the cluster automatically when its process restarts."""
    members_permission = "a token that may list the members"
    """What listing the members requires, for the error message if the request is denied."""

    def __init__(self, name: str, plugin: public.Plugin) -> None:
        """Wrap and validate a plug-in. Raises PluginError, or whatever the plug-in's own code raises."""
        self.plugin = plugin
        credentials = "CONFMAN_BENCH_API_KEY" if not plugin.supports("login") else "--user and CONFMAN_BENCH_PASSWORD"
        advice = f"check {credentials}, and the permissions for keys that begin with bench-"
        advice += "".join(f", {key}={value}" for key, value in plugin.options.items())
        self.facts = Facts(
            name=name,
            title=line(plugin.name or type(plugin).__name__, 30),
            ports=tuple(plugin.ports),
            largest_value=int(plugin.max_value_bytes),
            any_node_writes=plugin.forwards_requests,
            request_timeout_s=float(plugin.request_timeout_s),
            takes_key=not plugin.supports("login"),
            consistencies=(),
            has_namespaces=False,
            ignores_case=False,
            longest_election_timeout_s=float(plugin.election_timeout_s),
            advice=dict.fromkeys(UNKNOWN_CLIENT, advice),
            is_plugin=True,
            lists_keys=plugin.supports("keys"),
        )
        series = {key: (Series(one, ms=1000.0 if "_seconds" in one else 1.0),) for key, one in plugin.metrics.items()}
        self.metrics = Metrics(plugin.metrics_path, series)
        _validate_plugin(plugin)
        self.status_request = _StatusReader(self).status_request
        # `OffersSigns`, `Swaps` and `ListsMembers` are recognized by their attributes.
        if plugin.reads_need_leader:
            self.signs = Signs(Sign(self.read(*_DUMMY_KEY).request, self._quorum_read_succeeded, as_client=True))
        if plugin.supports("swap"):
            self.swap = self._compare_and_swap_request
        if plugin.supports("members"):
            self.members_request = request_of(next(plugin.members()))

    def _quorum_read_succeeded(self, code: int, body: bytes) -> bool | None:
        """Return whether a read was served; None for a refusal, which the node may have decided alone."""
        meaning = self.outcome(code, body).meaning
        if meaning is Meaning.DONE:
            with suppress(ValueError):
                self.read(*_DUMMY_KEY).value(body)
                return True
        return {Meaning.MISSING: True, Meaning.NOT_REPLICATED: False}.get(meaning)

    def status_reader(self) -> _StatusReader:
        return _StatusReader(self)

    def status(self, code: int, body: bytes) -> Status:
        """Parse one status response. If the plug-in needs more requests, return a placeholder without a leader."""
        return _StatusReader(self).status(code, body) or Status(False, False, None, None)

    def headers(self, secret: str) -> dict[str, str]:
        return {"Accept-Encoding": "identity", **(self.plugin.headers(secret) if secret else {})}

    def login(self, account: Account) -> Request | None:
        return None if self.facts.takes_key else request_of(next(self.plugin.login(account.user, account.password)))

    def token(self, body: bytes) -> str:
        if not isinstance(token := _run_single_step(self.plugin.login("", ""), body), str):
            raise ValueError("no token")
        return token

    def outcome(self, code: int, body: bytes | None) -> Outcome:
        try:
            outcome = _OUTCOMES[self.plugin.outcome(public.Response(code, body or b""))]
        except Exception as error:
            return Outcome(Meaning.FOREIGN, False, failure_text(error))
        if outcome.meaning is Meaning.DONE:
            return outcome
        return outcome._replace(text=line(" ".join((body or b"")[:200].decode("utf-8", "replace").split()), 100))

    def encoded(self, value: bytes) -> bytes:
        """Return the value unchanged, because the plug-in itself encodes values for its write requests."""
        return value

    def writer(self, namespace: str, beginning: str) -> _Writer:
        """Return a builder of write requests for the keys that start with ``beginning``."""
        return _Writer(self.plugin.put, f"{namespace}/{beginning}")

    def batch(self, entries: Sequence[Entry]) -> Request | None:
        if not self.plugin.supports("put_many"):
            return None
        values = {f"{one.namespace}/{one.key}": one.value for one in entries or [Entry(*_DUMMY_KEY, "")]}
        return request_of(self.plugin.put_many(values))

    def read(
        self, namespace: str, key: str, known: KnownValue | None = None, *, compared: int = 0, consistency: str = ""
    ) -> _Read:
        """Prepare a read that checks the length and first ``compared`` characters of the ``known`` value, if given."""
        return _Read(self.plugin.get, f"{namespace}/{key}", known, compared)

    def create(self, namespace: str, description: str | None, owner: str | None) -> None:
        """Return no request, because a plug-in's namespaces need not be created."""

    def delete(self, namespace: str, key: str | None = None) -> Request:
        return self._unsupported() if key is None else request_of(self.plugin.delete(f"{namespace}/{key}"))

    def _compare_and_swap_request(self, namespace: str, key: str, revision: int, value: str) -> Request:
        return request_of(self.plugin.swap(f"{namespace}/{key}", revision, value))

    def swap_result(self, body: bytes) -> Swap:
        """Parse a successful compare-and-swap; `outcome` detects conflicts."""
        revision = self.plugin.revision(public.Response(200, body))
        return Swap(True, None if revision is None else Versioned(int(revision)))

    def versioned(self, body: bytes) -> Versioned:
        """Parse a key's value and revision from the response to a read."""
        value = self.read(*_DUMMY_KEY).value(body)
        return (
            Versioned(0) if value is None else Versioned(self.plugin.revision(public.Response(200, body)) or 0, value)
        )

    def _unsupported(self, *_: object, **__: object) -> NoReturn:
        raise NotImplementedError("confman_tui.clients.key_by_key does this for plug-ins")

    entries = namespaces = count = members = _unsupported


class _StatusReader:
    """Runs `Plugin.status` once for each poll of one node."""

    def __init__(self, system: PluginSystem) -> None:
        self._system = system
        self._cache: dict[tuple[str, bytes | None], public.Response] = {}
        self._begin_new_poll()

    def _begin_new_poll(self) -> None:
        self._status_generator, self._requests_sent = self._system.plugin.status(), 0
        self._throttled: StatusError | None = None
        self._set_next_request(next(self._status_generator))

    def _set_next_request(self, request: public.Request) -> None:
        self._requests_sent += 1
        if self._requests_sent > _MAX_STATUS_REQUESTS:
            raise public.PluginError(f"the plug-in's status takes more than {_MAX_STATUS_REQUESTS} requests")
        self.status_request, self._may_cache_response = request_of(request), request.cached

    def status(self, code: int, body: bytes) -> Status | None:
        outcome, response = self._system.outcome(code, body), public.Response(code, body)
        if outcome.meaning in UNKNOWN_CLIENT:
            self._begin_new_poll()
            text = f"refuses to tell its status: {self._system.facts.explain(outcome)}"
            raise _generic(StatusRefusedError(text, Refusal.DENIED))
        if outcome.meaning is Meaning.THROTTLED:
            self._throttled = status_refused(Refusal.THROTTLED, code, body)
        # Some stores tell a node's role by a 429. It is a refusal unless the plug-in finds a leader all the same.
        throttled = self._throttled
        try:
            status = self._continue_poll(response, outcome)
        except StatusError as error:
            raise throttled or error from None
        if throttled and status is not None and not status.ready:
            raise throttled
        return status

    def _continue_poll(self, response: public.Response, outcome: Outcome) -> Status | None:
        code, body = response.status, response.body
        if self._may_cache_response and outcome.meaning is Meaning.DONE:
            self._cache[self.status_request[1:3]] = response
        try:
            try:
                self._set_next_request(self._status_generator.send(response))
                while (cached := self._cache.get(self.status_request[1:3])) is not None:
                    self._set_next_request(self._status_generator.send(cached))
            except StopIteration as end:
                self._begin_new_poll()
                return _convert_status(end.value)
        except Exception as error:
            self._begin_new_poll()
            if isinstance(error, public.PluginError):
                raise StatusError(f"is not usable: {failure_text(error)}", foreign=False) from None
            text = described(code, body) + f": {failure_text(error)}" * (code < 300)
            raise _generic(StatusError(text, foreign=code != 500)) from None
        return None


def _generic(error: StatusError) -> StatusError:
    """Mark an error that follows from the HTTP status alone."""
    error.generic = True
    return error


def member_list(found: Sequence[public.Member]) -> MemberList:
    """Convert a plug-in's members, or count them if any has no ID. Raise ClusterError for an implausible list."""
    if not 0 < (voters := sum(bool(one.voter) for one in found)) <= len(found) <= MAX_MEMBERS:
        raise ClusterError(f"the cluster lists no voter, or more than {MAX_MEMBERS} members")
    if any(_printable_id(one.id) is None for one in found):
        return MemberList((), count=MemberCount(len(found), voters))
    named = [(_printable_id(one.id) or "", one) for one in found]
    return MemberList(
        tuple(
            Member(id, line(one.name) or id, id, bool(one.voter), (line(one.url, 200),) * bool(one.url))
            for id, one in named
        )
    )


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
    version = line(reported.version)
    vitals = Vitals(version, unsigned(reported.commit_index), unsigned(reported.applied_index))
    term, detail = unsigned(reported.term), line(reported.not_ready)
    return Status(leads, leader is not None, term, leader, own, version, vitals=vitals, detail=detail)


class _Writer:
    """Implements `Writer` for a plug-in. ``method`` and ``headers`` are those of the most recently built request."""

    method = ""
    headers: Mapping[str, str] = _NO_HEADERS

    def __init__(self, put: Callable[[str, str], public.Request], prefix: str) -> None:
        self._put = put
        self._prefix = prefix

    def __call__(self, rest: str, value: bytes) -> tuple[str, bytes, bytes]:
        """Return (path, body, no expected response bytes) for the key prefix followed by ``rest``."""
        self.method, path, body, self.headers = request_of(self._put(self._prefix + rest, value.decode()))
        return path, body or b"", b""

    def is_done(self, body: bytes | None, proof: bytes) -> bool:
        """Return True, because the plug-in's ``outcome`` has already checked the response; ``proof`` is unused."""
        return True


class _Read:
    def __init__(
        self,
        get: Callable[[str], public.Steps[str | None]],
        key: str,
        expected_value: KnownValue | None,
        compared_chars: int,
    ) -> None:
        self.request = request_of(next(get(key)))
        self._get = get
        self._key = key
        self._expected_size = expected_value and expected_value.size
        self._expected_prefix = (
            expected_value.first(min(expected_value.size, compared_chars or expected_value.size))
            if expected_value
            else ""
        )

    def is_in(self, body: bytes | None) -> bool:
        """Return whether the response contains the key, with the expected value if one was given."""
        try:
            value = self.value(body or b"")
        except ValueError:
            return False
        return (
            value is not None and self._expected_size in (None, len(value)) and value.startswith(self._expected_prefix)
        )

    def value(self, body: bytes) -> str | None:
        value = _run_single_step(self._get(self._key), body)
        if not isinstance(value, str | bytes | None):
            raise ValueError(f"the plug-in's get returns {type(value).__name__}, not str")
        return value.decode("utf-8", "replace") if isinstance(value, bytes) else value
