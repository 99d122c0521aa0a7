"""Consul 1.7 and newer: its key-value store. Values are sent raw and come back as base64 in JSON. Errors are plain
text, mostly with status 500, so they are classified by their text. A missing key or list is an empty 404."""

import json
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from os.path import commonprefix
from typing import Any, Final
from urllib.parse import quote

from confman_tui.core.nesting import parse_json
from confman_tui.systems.base64_value import EncodedValue, base64_of, text_of
from confman_tui.systems.builtin import consul_health
from confman_tui.systems.cas import FUTURE_REVISION, Swap, Versioned
from confman_tui.systems.interface import (
    ACCEPT_HEADERS,
    UNKNOWN_CLIENT,
    Account,
    Entry,
    Facts,
    HttpRequest,
    KnownValue,
    Listing,
    Meaning,
    Metrics,
    MetricSelector,
    Namespace,
    OtherKeyError,
    ResponseOutcome,
    Status,
    StatusError,
    Writer,
    described,
    holds_value,
    line,
    message_line,
)
from confman_tui.systems.json_list import JsonListing
from confman_tui.systems.members import MemberList, RaftMember
from confman_tui.systems.vitals import Vitals, unsigned

_NO_HEADERS: Final[dict[str, str]] = {}
_CONSISTENT: Final = "consistent"
_QUERY_BY_CONSISTENCY: Final = {"": "?consistent", _CONSISTENT: "?consistent", "default": "", "stale": "?stale"}
_VALUE_FIELD: Final = b'"Value":"'
_SUCCESS_BODY: Final = b"true"
_LEADER_REQUEST: Final = HttpRequest("GET", "/v1/status/leader")
_SERVERS_REQUEST: Final = HttpRequest("GET", "/v1/operator/raft/configuration?stale")
_SERVER_ID: Final = re.compile(r" ID:(\S+)")
_STATUS_PERMISSION_ADVICE: Final = "it needs a token with agent:read (set CONFMAN_BENCH_API_KEY)"
_MAX_ACL_ERROR_CHARS: Final = 400
"""An ACL error names the missing permission last, after the token's ID."""
_CLIENT_AGENT_STATUS_RETRIES: Final = 4
_REFRESH_EVERY_POLLS: Final = 40
"""Term and voting status are re-read after this many polls without a change."""
_EARLY_REFRESH_POLLS: Final = (1, 3, 7, 15)
"""Term and voting status are also re-read at these polls: a restarted server learns late that it lost its vote."""
_RECHECK_COMMITS_AFTER_POLLS: Final = 4
"""A leader with uncommitted entries is re-read after this many polls, until its commit index grows."""

_OUTCOME_BY_STATUS: Final = {
    200: ResponseOutcome(Meaning.DONE, False),
    301: ResponseOutcome(Meaning.REJECTED, True),
    400: ResponseOutcome(Meaning.REJECTED, True),
    405: ResponseOutcome(Meaning.REJECTED, True),
    413: ResponseOutcome(Meaning.REJECTED, True),
    429: ResponseOutcome(Meaning.THROTTLED, True),
}
_AUTOPILOT_HEALTH: Final = re.compile(rb'\s*\{\s*"Healthy"')
"""The start of autopilot's report, which comes with the status 429 while a server is unhealthy."""
_ERROR_MEANINGS: Final = (
    ("ACL not found", Meaning.LOGIN, True),
    ("Permission denied", Meaning.FORBIDDEN, True),
    ("No cluster leader", Meaning.NO_LEADER, True),
    ("node is not the leader", Meaning.NO_LEADER, True),
    # the node can't reach the leader that it names
    ("rpc error getting client", Meaning.NO_LEADER, True),
    ("rate limit exceeded", Meaning.THROTTLED, True),
    # Transient. A server may have forwarded the write once before, so its outcome is not certain.
    ("Raft leader not found in server lookup mapping", Meaning.NO_LEADER, False),
    ("leadership transfer in progress", Meaning.NO_LEADER, False),
    ("Not ready to serve consistent reads", Meaning.NO_LEADER, False),
    ("timed out enqueuing operation", Meaning.BUSY, False),
    ("strconv.ParseUint", Meaning.REJECTED, True),
    ("leadership lost while committing log", Meaning.NOT_REPLICATED, False),
    ("rpc error making call", Meaning.NOT_REPLICATED, False),
)
"""Rows of: part of an error's text, its meaning, and whether a write was certainly not applied."""


class Consul:
    """The `System` for Consul; `System` documents the methods. A namespace is the key prefix ``namespace/``."""

    facts = Facts(
        name="consul",
        title="Consul",
        ports=(8500, 8501, 8502),
        largest_value=512 * 1024,
        any_node_writes=True,
        request_timeout_s=8.0,
        takes_key=True,
        consistencies=(_CONSISTENT, "default", "stale"),
        stale_reads={
            _CONSISTENT: "",
            "default": "a leader serves default reads without checking that it still leads",
            "stale": "a server serves stale reads from its local data",
        },
        has_namespaces=False,
        filters_listings=True,
        ignores_case=False,
        transfers_leadership=True,
        longest_election_timeout_s=10.0,
        timeouts_per_election=2.5,
        connection_limit=200,
        connection_limit_setting="http_max_conns_per_client",
        advice={
            Meaning.LOGIN: "the token was refused; set CONFMAN_BENCH_API_KEY",
            Meaning.FORBIDDEN: "it needs a token that may read and write keys that begin with bench- (key_prefix), and "
            "agent:read; set CONFMAN_BENCH_API_KEY",
        },
        advice_by_reason=dict.fromkeys(
            ("too large", "byte limit"),
            "use smaller values, or raise limits.kv_max_value_size (for transactions, which carry values as base64, "
            "also txn_max_req_len)",
        ),
        limits=consul_health.LIMITS,
    )
    status_request = HttpRequest("GET", "/v1/agent/self")
    progress_request = HttpRequest("GET", "/v1/agent/self")
    """Requests the server's commit and applied index."""
    token_request = HttpRequest("GET", "/v1/acl/token/self")
    members_request = _SERVERS_REQUEST
    members_rejoin = True
    """A removed server rejoins the cluster automatically when it restarts."""
    signs = consul_health.SIGNS
    """The health checks that Consul offers."""
    members_permission = "a token with operator:read"
    liveness_request = HttpRequest("GET", "/v1/operator/autopilot/health")
    failed_members = staticmethod(consul_health.failed_servers)
    metrics = Metrics(
        "/v1/agent/metrics?format=prometheus",
        {
            "to_candidate": (MetricSelector("consul_raft_state_candidate"),),
            "to_leader": (MetricSelector("consul_raft_state_leader"),),
            "to_follower": (MetricSelector("consul_raft_state_follower"),),
            "heartbeats": (MetricSelector("consul_raft_replication_heartbeat"),),
            "appends": (MetricSelector("consul_raft_replication_appendEntries_rpc"),),
            "applies": (MetricSelector("consul_raft_fsm_apply"),),
            "flushes": (
                MetricSelector("consul_raft_leader_dispatchLog"),
                MetricSelector("consul_raft_rpc_appendEntries_storeLogs"),
            ),
        },
        health=consul_health.SERIES,
        candidates_pre_vote_since=(1, 20),
    )

    def status(self, code: int, body: bytes) -> Status:
        """Parse ``/v1/agent/self``, which names the leader by its Raft address.

        - A client agent has no Raft state, and only forwards requests to the servers. It counts as a proxy.
        - A server is ready if it knows a leader and is in the latest Raft configuration. A removed server is not.
        - A non-voter counts as a learner: a read replica always, a restarted server for 10 to 25 s.
        - Any other body raises StatusError. An ACL error shows that this is Consul, so that error is not ``foreign``.
        """
        try:
            agent = parse_json(body)
            if "Server" in agent["Config"] and not agent["Config"]["Server"]:
                name, version = line(agent["Config"]["NodeName"]), line(agent["Config"]["Version"])
                return Status(
                    False,
                    False,
                    0,
                    None,
                    f"client agent {name}",
                    version,
                    proxy=True,
                    connection_limit=_max_connections_per_client(agent),
                )
            raft, member = agent["Stats"]["raft"], agent["Member"]
            state, term, leader = raft["state"], raft["term"], agent["Stats"]["consul"]["leader_addr"]
            address = f"{_bracket_ipv6(member['Addr'])}:{member['Tags']['port']}"
            votes = f"Suffrage:Voter ID:{agent['Config']['NodeID']} " in raft["latest_configuration"]
            learns = f"Suffrage:Nonvoter ID:{agent['Config']['NodeID']} " in raft["latest_configuration"]
            servers = tuple(map(line, _SERVER_ID.findall(raft["latest_configuration"])))
            version, intended_voters = line(agent["Config"]["Version"]), unsigned(member["Tags"].get("expect"))
        except ValueError, KeyError, TypeError:
            outcome = self.outcome(code, body)
            if outcome.meaning in UNKNOWN_CLIENT:
                denied = outcome.meaning is Meaning.FORBIDDEN
                reason = f"{outcome.text}; {_STATUS_PERMISSION_ADVICE}" if denied else self.facts.explain(outcome)
                raise StatusError(f"refuses to tell its status: {reason}", foreign=False) from None
            raise StatusError(described(code, body), foreign=True) from None
        if not (isinstance(term, str) and term.isascii() and term.isdigit() and len(term) < 20):
            raise StatusError(f"term {message_line(json.dumps(term), 40)} is not an integer", foreign=False)
        known = isinstance(leader, str) and leader != ""
        leads = state == "Leader" and known
        return Status(
            leads,
            known and (votes or learns),
            int(term),
            leader if known else None,
            address,
            version,
            identity=servers,
            learner=learns,
            vitals=consul_health.vitals_of(version, raft),
            connection_limit=_max_connections_per_client(agent),
            intended_voters=intended_voters,
        )

    def members(self, body: bytes) -> MemberList:
        """Parse the Raft configuration. Consul has no cluster ID, and servers don't advertise HTTP addresses."""
        return MemberList(
            tuple(
                RaftMember(line(server["ID"]), line(server["Node"]), line(server["Address"]), server["Voter"] is True)
                for server in parse_json(body)["Servers"]
            )
        )

    def status_reader(self) -> _ConsulStatusReader:
        return _ConsulStatusReader(self)

    def headers(self, secret: str) -> dict[str, str]:
        """Return the headers of every request, with ``secret`` as the ACL token unless it is empty."""
        return {**ACCEPT_HEADERS, "X-Consul-Token": secret} if secret else dict(ACCEPT_HEADERS)

    def login(self, account: Account) -> HttpRequest | None:
        """Return None: a token needs no login."""

    def token(self, body: bytes) -> str:
        """Raise ValueError: Consul has no login, so there is no login response to take a token from."""
        raise ValueError("Consul has no logins")

    def token_expiry(self, body: bytes) -> float | None:
        expiry = dict(parse_json(body)).get("ExpirationTime")
        return datetime.fromisoformat(expiry).timestamp() if expiry else None

    def outcome(self, code: int, body: bytes | None) -> ResponseOutcome:
        """Classify a response by its status or, since most errors are a 500, by its text.

        Two statuses have several meanings:

        - A 404 is a missing key only if its body is empty. A 404 with a text does not prove that the key is absent.
        - A 429 is throttling, by a limit on requests or on connections. But autopilot's health report also has this
          status while a server is unhealthy, and that is a valid response.
        """
        whole = message_line((body or b"")[:_MAX_ACL_ERROR_CHARS].decode("utf-8", "replace"), _MAX_ACL_ERROR_CHARS)
        text = whole if "Permission denied" in whole else line(whole, 100)
        if code == 404 and not text:
            return ResponseOutcome(Meaning.MISSING, False)
        if code == 429 and _AUTOPILOT_HEALTH.match(body or b""):
            return ResponseOutcome(Meaning.DONE, False)
        if code == 429 and "concurrent connections" in text:
            text = f"too many connections from this address ({self.facts.connection_limit_setting})"
        if code == 413:
            text = text.partition(". See ")[0]
        if code in _OUTCOME_BY_STATUS:
            return _OUTCOME_BY_STATUS[code]._replace(text=text if code != 200 else "")
        for part, meaning, not_done in _ERROR_MEANINGS:
            if part in text:
                return ResponseOutcome(meaning, not_done, text)
        return ResponseOutcome(Meaning.FOREIGN, False, text)

    def encoded(self, value: bytes) -> bytes:
        """Return the value unchanged: the body of a write request is the raw value."""
        return value

    def writer(self, namespace: str, beginning: str) -> Writer:
        """Return a builder of write requests for the keys that start with ``beginning``."""
        return _ConsulWriter(namespace, beginning)

    def batch(self, entries: Sequence[Entry]) -> HttpRequest | None:
        """Build one transaction that writes all the entries."""
        values = [(f"{one.namespace}/{one.key}", base64_of(one.value)) for one in entries]
        sets = [{"KV": {"Verb": "set", "Key": key, "Value": value}} for key, value in values]
        return HttpRequest("PUT", "/v1/txn", json.dumps(sets).encode())

    def read(
        self, namespace: str, key: str, known: KnownValue | None = None, *, compared: int = 0, consistency: str = ""
    ) -> _ConsulRead:
        """Prepare a read that checks the length and first ``compared`` characters of the ``known`` value, if given."""
        return _ConsulRead(f"{namespace}/{key}", known, compared, consistency)

    def create(self, namespace: str, description: str | None, owner: str | None) -> HttpRequest | None:
        """Return None: a namespace is only a key prefix."""

    def delete(self, namespace: str, key: str | None = None) -> HttpRequest:
        return HttpRequest(
            "DELETE", _kv_path(f"{namespace}/") + "?recurse" if key is None else _kv_path(f"{namespace}/{key}")
        )

    def swap(self, namespace: str, key: str, revision: int, value: str) -> HttpRequest:
        """Build a compare-and-swap as a transaction, which returns the new index, unlike ``?cas=``."""
        swap = {"Verb": "cas", "Key": f"{namespace}/{key}", "Index": revision, "Value": base64_of(value)}
        return HttpRequest("PUT", "/v1/txn", json.dumps([{"KV": swap}]).encode())

    def size_trial(self, namespace: str, key: str, value: str, *, cas: bool) -> HttpRequest:
        """Build a write that tests the size limit and is never applied. With ``cas``, base64 overhead counts too."""
        if cas:
            return self.swap(namespace, key, FUTURE_REVISION, value)
        return HttpRequest("PUT", f"{_kv_path(f'{namespace}/{key}')}?cas={FUTURE_REVISION}", value.encode())

    def swap_result(self, body: bytes) -> Swap:
        """Parse a compare-and-swap response by its body, as status 409 means a conflict or a missing permission."""
        agent = parse_json(body)
        if agent["Errors"] and agent["Errors"][0]["What"].endswith("index is stale"):
            return Swap(False, None)
        return Swap(True, Versioned(int(agent["Results"][0]["KV"]["ModifyIndex"])))

    def versioned(self, body: bytes) -> Versioned:
        """Parse a key's value and revision from the response to a read."""
        (entry,) = parse_json(body)
        return Versioned(int(entry["ModifyIndex"]), text_of(entry["Value"] or ""))

    def is_deleted(self, body: bytes) -> bool:
        """Return whether ``body`` is a successful response to a `delete` request."""
        return body.strip() == _SUCCESS_BODY

    def entries(self, namespace: str, *, values: bool = True, consistency: str = _CONSISTENT) -> Listing[Entry]:
        before = f"{namespace}/"

        def entry(item: Any) -> Entry:
            key = item["Key"] if values else item
            if not key.startswith(before):
                raise ValueError("a key that was not asked for")
            return Entry(namespace, key[len(before) :], text_of(item["Value"] or "") if values else "")

        return _prefix_listing(before, "recurse" if values else "keys", entry, consistency)

    def local_entries(self, namespace: str) -> Listing[Entry]:
        """List a namespace from the server's own, possibly stale data, without forwarding to the leader."""
        return self.entries(namespace, consistency="stale")

    def local_read(self, namespace: str, key: str) -> _ConsulRead:
        return self.read(namespace, key, consistency="stale")

    def progress(self, body: bytes) -> Vitals:
        """Parse the server's commit and applied index from the response to `progress_request`."""
        return consul_health.vitals_of("", parse_json(body)["Stats"].get("raft", {}))

    def namespaces(self, among: Sequence[str]) -> Listing[Namespace]:
        """List the namespaces in ``among`` that have keys."""
        names = {f"{name}/": Namespace(name) for name in among}
        beginning = commonprefix(list(among))  # noqa: RUF071 (a key's beginning is no folder)
        return _prefix_listing(beginning, "keys&separator=/", names.get)

    def count(self, beginning: str, without: Sequence[str]) -> Listing[int]:
        """Count the keys in the namespaces that start with ``beginning``, except the namespaces in ``without``."""
        left_out = tuple(f"{name}/" for name in without)
        return _prefix_listing(beginning, "keys", lambda key: int(not key.startswith(left_out)))


def _max_connections_per_client(agent_self: Mapping[str, Any]) -> int | None:
    config = agent_self.get("DebugConfig")
    limit = config.get("HTTPMaxConnsPerClient") if isinstance(config, dict) else None
    return max(0, limit) if isinstance(limit, int) else None


def _bracket_ipv6(address: str) -> str:
    return f"[{address}]" if ":" in address else address


def _kv_path(key: str) -> str:
    return f"/v1/kv/{quote(key, safe='/')}"


class _ConsulStatusReader:
    """Polls a server's role with small requests. Only ``/v1/agent/self`` (8 KB) has the term and identity; it is read
    periodically, after a change, while the server has no vote, and if the token may not list the servers."""

    def __init__(self, consul: Consul) -> None:
        self._consul = consul
        self.status_request = consul.status_request
        self._known: Status | None = None
        self._polls_since_change = 0
        self._may_list_servers = True
        self._consecutive_errors = 0
        self._waiting_at_index: int | None = None
        """The leader's commit index when uncommitted entries were first seen; None if none wait."""

    def status(self, code: int, body: bytes) -> Status | None:
        sent, self.status_request = self.status_request, self._consul.status_request
        known = self._known
        if known is not None and known.proxy:
            return self._client_agent_status(known, code, body)
        if known is not None and sent is _LEADER_REQUEST:
            self._polls_since_change += 1
            if code != 200 or body.strip() != json.dumps(known.leader).encode():
                self._polls_since_change = 0
                return None
        elif known is not None and sent is _SERVERS_REQUEST:
            known = self._known = self._with_vote(known, body)
        else:
            known = self._known = self._consul.status(code, body)
            self._track_waiting_entries(known)
            if known.proxy:
                self.status_request = _LEADER_REQUEST
                return None
            # Without a leader, a server that has just started blocks the request for the list of servers for 7 s.
            if known.leader is not None and self._may_list_servers:
                self.status_request = _SERVERS_REQUEST
                return None
        every = _REFRESH_EVERY_POLLS if self._waiting_at_index is None else _RECHECK_COMMITS_AFTER_POLLS
        due = sent is _LEADER_REQUEST and (
            self._polls_since_change in _EARLY_REFRESH_POLLS or self._polls_since_change % every == 0
        )
        if known.ready and not (known.learner or due):
            self.status_request = _LEADER_REQUEST
        if known.vitals is not None:
            self._known = replace(known, vitals=None)  # vitals must not be cached
        return known

    def _track_waiting_entries(self, status: Status) -> None:
        vitals = status.vitals
        if vitals is None or not (status.leads and vitals.has_uncommitted_entries):
            self._waiting_at_index = None
        elif self._waiting_at_index in (None, vitals.commit_index):
            self._waiting_at_index = vitals.commit_index
        else:  # under load, some entries always wait
            self._waiting_at_index = None

    def _with_vote(self, known: Status, servers_body: bytes) -> Status:
        """Return the status with this server's membership and vote from the list of servers; unchanged if the body is
        no such list."""
        try:
            votes = [one["Voter"] for one in parse_json(servers_body)["Servers"] if one["Address"] == known.member]
        except ValueError, KeyError, TypeError:
            self._may_list_servers = False
            return known
        return replace(known, ready=bool(votes), learner=bool(votes) and not any(votes))

    def _client_agent_status(self, cached: Status, code: int, body: bytes) -> Status | None:
        """Return a client agent's status, retrying errors: the agent tries another server each time."""
        self.status_request = _LEADER_REQUEST
        if code != 200 and self._consecutive_errors < _CLIENT_AGENT_STATUS_RETRIES:
            self._consecutive_errors += 1
            return None
        self._consecutive_errors = 0
        leader = line(body.decode("utf-8", "replace")).strip('"') if code == 200 else ""
        detail = "" if code == 200 else "it reaches no server"
        return replace(cached, ready=bool(leader), leader=leader or None, detail=detail, reaches_members=code == 200)


class _ConsulWriter:
    method = "PUT"
    headers: Mapping[str, str] = _NO_HEADERS

    def __init__(self, namespace: str, key_prefix: str) -> None:
        self._path = _kv_path(f"{namespace}/{key_prefix}")

    def __call__(self, rest: str, value: bytes) -> tuple[str, bytes, bytes]:
        """Return (path, body, expected response body) for the key prefix followed by ``rest``."""
        return self._path + rest, value, _SUCCESS_BODY

    def is_done(self, body: bytes | None, proof: bytes) -> bool:
        """Return whether a response confirms the write. ``proof`` is the expected body."""
        return body is not None and body.strip() == proof


class _ConsulRead:
    __slots__ = ("_base64_matcher", "_expected_key_field", "_expected_value", "_key", "request")

    def __init__(self, key: str, expected_value: KnownValue | None, compared_chars: int, consistency: str) -> None:
        self.request = HttpRequest("GET", _kv_path(key) + _QUERY_BY_CONSISTENCY[consistency], None, _NO_HEADERS)
        self._key = key
        self._expected_value = expected_value
        self._expected_key_field = (
            b'"Key":' + json.dumps(key, ensure_ascii=False).encode("utf-8", "surrogatepass") + b","
        )
        self._base64_matcher = None if expected_value is None else EncodedValue(expected_value, compared_chars)

    def is_in(self, body: bytes | None) -> bool:
        """Return whether a response has the expected key and value. Parses it only if a byte search fails."""
        at = body.find(self._expected_key_field) if body and body.rstrip().endswith(b"]") else -1
        if (
            body
            and at >= 0
            and (self._base64_matcher is None or self._base64_matcher.is_behind(body, _VALUE_FIELD, at))
        ):
            return True
        return holds_value(self, body, self._expected_value)

    def value(self, body: bytes) -> str | None:
        try:
            (entry,) = parse_json(body)
            value = text_of(entry["Value"] or "")
            if entry["Key"] != self._key:
                raise OtherKeyError(value)
            return value
        except (KeyError, TypeError) as error:
            raise ValueError("no key") from error


def _prefix_listing[T](
    key_prefix: str, query: str, convert_item: Callable[[Any], T | None], consistency: str = _CONSISTENT
) -> Listing[T]:
    return JsonListing(f"{_kv_path(key_prefix)}?{query}&{consistency}", convert_item)
