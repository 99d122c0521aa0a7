"""etcd 3.4 and newer, through its JSON gateway (for gRPC, see `etcd_messages`). Every request is a
JSON POST; keys and values are base64, and 64-bit numbers are strings. Fields that are zero, false or empty are omitted.
Builds differ in the spaces after commas, and in the HTTP status of the same error."""

import json
import re
from base64 import b64decode, b64encode
from binascii import b2a_base64
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, Final

from confman_tui.core.nesting import parse_json
from confman_tui.core.protocol_names import ETCD_PROTOCOLS
from confman_tui.systems.base64_value import EncodedValue, base64_of, text_of
from confman_tui.systems.builtin import etcd_health
from confman_tui.systems.builtin.etcd_health import REQUIRE_LEADER_HEADERS
from confman_tui.systems.cas import FUTURE_REVISION, Swap, Versioned
from confman_tui.systems.interface import (
    ACCEPT_HEADERS,
    JSON_HEADERS,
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
    StatusReader,
    Writer,
    described,
    holds_value,
    json_object_or_empty,
    line,
    message_line,
)
from confman_tui.systems.json_list import ListParser
from confman_tui.systems.members import MemberList, RaftMember

_LINEARIZABLE: Final = "linearizable"
_SERIALIZABLE: Final = "serializable"
_MAX_ERROR_BYTES: Final = 64 * 1024
_PAGE_SIZE: Final = 500
"""The number of keys with values per page. It is small because a node builds each page in memory."""
_KEYS_ONLY_PAGE_SIZE: Final = 10_000
"""The number of keys per page without values. It is large because a node scans the whole range for each page."""
_STATUS_PERMISSION_ADVICE: Final = (
    "permission denied; it needs a --user, and in some etcd versions one with the root role"
)
_REQUEST_TOO_LARGE_ADVICE: Final = "use smaller values, or raise etcd's --max-request-bytes"
_RESPONSE_START: Final = b'{"header":{'
_ZERO_BYTE_BASE64: Final = "AA=="
"""The byte 0, which as a range's start and end selects all keys."""
_KVS_START: Final = re.compile(rb'"kvs"\s*:\s*(?=\[)')
_RESPONDER_ID = re.compile(rb'"member_id": ?"(\d{1,20})"')
_MAX_RESPONSE_HEADER_BYTES = 200
_VALUE_FIELD: Final = b'"value":"'

_SUCCESS: Final = ResponseOutcome(Meaning.DONE, False)
_ERROR_MEANINGS: Final = (
    ("no leader", Meaning.NO_LEADER, True),
    # only reads get this error
    ("leader changed", Meaning.NO_LEADER, True),
    # usually nothing was proposed, but Raft can also return this after it took the proposal
    ("context deadline exceeded", Meaning.NO_LEADER, False),
    ("not supported for learner", Meaning.BUSY, True),
    ("request timed out", Meaning.NOT_REPLICATED, False),
    ("too many requests", Meaning.THROTTLED, True),
    # a node that finds its space used up while it applies a write has applied it
    ("database space exceeded", Meaning.FULL, False),
    ("invalid auth token", Meaning.LOGIN, True),
    ("user name is empty", Meaning.LOGIN, True),
    ("revision of auth store is old", Meaning.LOGIN, True),
    ("revision in header is old", Meaning.LOGIN, True),
    ("authentication failed", Meaning.LOGIN, True),
    ("permission denied", Meaning.FORBIDDEN, True),
    ("CommonName of client", Meaning.FORBIDDEN, True),
    ("larger than max", Meaning.REJECTED, True),
)
"""Rows of: part of an error's message, its meaning, and whether a write was certainly not applied."""
_BAD_REQUEST_CODES: Final = (3, 5, 11, 12)
"""gRPC's InvalidArgument, NotFound, OutOfRange and Unimplemented."""


class Etcd:
    """The `System` for etcd; `System` documents the methods. A namespace is the key prefix ``namespace/``."""

    facts = Facts(
        name="etcd",
        title="etcd",
        ports=(2379, 22379, 32379),
        largest_value=1_500_000,
        any_node_writes=True,
        request_timeout_s=8.0,
        takes_key=False,
        consistencies=(_LINEARIZABLE, _SERIALIZABLE),
        has_namespaces=False,
        ignores_case=False,
        transfers_leadership=True,
        longest_election_timeout_s=2.0,
        timeouts_per_election=2.0,
        protocols=ETCD_PROTOCOLS,
        stale_reads={_LINEARIZABLE: "", _SERIALIZABLE: "a member serves serializable reads from its local data"},
        after_cleaning="their history takes space until etcd compacts it",
        advice={
            Meaning.LOGIN: "the session's token is not accepted; check that all members have the same --auth-token",
            Meaning.FORBIDDEN: "it needs a --user that may read and write keys that begin with bench- (with "
            "--read-only: read those of --namespace)",
            Meaning.FULL: "compact, defragment and disarm the alarm, or raise the quota",
        },
        advice_by_reason={
            "user name is empty": "it needs a login: --user NAME and CONFMAN_BENCH_PASSWORD",
            "too large": _REQUEST_TOO_LARGE_ADVICE,
            "larger than max": _REQUEST_TOO_LARGE_ADVICE,
            "too many operations": "raise etcd's --max-txn-ops",
            "authentication failed": "check --user and CONFMAN_BENCH_PASSWORD",
            "CommonName": "with users, the JSON gateway refuses a client certificate that has a common name (CN): use "
            "--protocol grpc, or a certificate without one",
        },
        limits=etcd_health.LIMITS,
    )
    status_request = HttpRequest("POST", "/v3/maintenance/status", b"{}", JSON_HEADERS)
    members_request = etcd_health.MEMBERS_REQUEST
    members_rejoin = False
    """A removed member does not rejoin the cluster when its process restarts."""
    signs = etcd_health.SIGNS
    """The health checks besides the status request, such as whether a member serves a linearizable read."""
    members_permission = "a --user"
    """What an error message says is needed if `members_request` is denied."""
    metrics = Metrics(
        "/metrics",
        {
            # to each other node, and not only from the leader; measured twice a minute
            "heartbeats": (MetricSelector("etcd_network_peer_round_trip_time_seconds", ms=1000),),
            "applies": (MetricSelector("etcd_server_apply_duration_seconds", ms=1000),),
            "flushes": (MetricSelector("etcd_disk_wal_fsync_duration_seconds", ms=1000),),
            "slow_applies": (MetricSelector("etcd_server_slow_apply_total"),),
            "pending": (MetricSelector("etcd_server_proposals_pending"),),
        },
        (MetricSelector("etcd_server_quota_backend_bytes"), MetricSelector("etcd_mvcc_db_total_size_in_use_in_bytes")),
        health=etcd_health.SERIES,
    )

    def status(self, code: int, body: bytes) -> Status:
        response = json_object_or_empty(body)
        outcome = self.outcome(code, body)
        if outcome.meaning in UNKNOWN_CLIENT:
            reason = _STATUS_PERMISSION_ADVICE if "permission denied" in outcome.text else self.facts.explain(outcome)
            raise StatusError(f"refuses to tell its status: {reason}", foreign=False)
        header = response.get("header")
        if code != 200 or not isinstance(header, dict) or "member_id" not in header or "version" not in response:
            raise StatusError(described(code, _error_message(response).encode() or body), foreign=True)
        member, leader = str(header["member_id"]), str(response.get("leader", "0"))
        # In an election the node's header can be a term ahead of its status.
        term = str(response.get("raftTerm", header.get("raft_term", "0")))
        if not all(_is_uint64(one) for one in (member, leader, term)):
            raise StatusError("member, leader or term is not an integer from 0 to 2^64-1", foreign=False)
        known, cluster = leader != "0", str(header.get("cluster_id"))
        return Status(
            known and leader == member,
            known,
            int(term),
            leader if known else None,
            member,
            line(response["version"]),
            identity=(_hex_id(cluster),) if _is_uint64(cluster) else (),
            learner=response.get("isLearner") is True,
            vitals=etcd_health.vitals_of(response),
        )

    def members(self, body: bytes) -> MemberList:
        """Parse the member list. A member has no name and no client URL until it has started."""
        response = json_object_or_empty(body)
        if response["members"] and not any("ID" in member for member in response["members"]):
            raise ValueError("a gRPC proxy lists itself instead of the members")
        members = tuple(
            RaftMember(
                id=_hex_id(member["ID"]),
                name=line(member.get("name")) or _hex_id(member["ID"]),
                raft_id=str(member["ID"]),
                voter=not member.get("isLearner"),
                client_urls=tuple(line(url, 300) for url in member.get("clientURLs", ())),
            )
            for member in response["members"]
        )
        return MemberList(members, _hex_id(response["header"]["cluster_id"]))

    def responder(self, body: bytes) -> str:
        """Return the hex ID of the member that sent a response; empty if the response has none."""
        found = _RESPONDER_ID.search(body, 0, _MAX_RESPONSE_HEADER_BYTES)
        return f"{int(found[1]):x}" if found else ""

    def status_reader(self) -> StatusReader:
        """Return the parser of one node's status polls: this object, since etcd needs no state between polls."""
        return self

    def headers(self, secret: str) -> dict[str, str]:
        """Return the headers of every request, with ``secret`` as the auth token unless it is empty."""
        return {**ACCEPT_HEADERS, "Authorization": secret} if secret else dict(ACCEPT_HEADERS)

    def login(self, account: Account) -> HttpRequest | None:
        """Build a login request (about 80 ms). Its token is valid on all nodes, but expires on each separately."""
        body = json.dumps({"name": account.user, "password": account.password}).encode()
        return HttpRequest("POST", "/v3/auth/authenticate", body, REQUIRE_LEADER_HEADERS)

    def token(self, body: bytes) -> str:
        """Return the auth token in the response to `login`. Raises ValueError if there is none."""
        token = json_object_or_empty(body).get("token")
        if not isinstance(token, str) or not token or line(token, 4096) != token:
            raise ValueError("no token")
        return token

    def outcome(self, code: int, body: bytes | None) -> ResponseOutcome:
        """Classify a response by its message, since one status can mean "not applied" or "unknown".

        "no leader" and "request timed out" can both come with a 503. After the first, a write was certainly not
        applied. After the second, it may still be committed. If the message is not in `_ERROR_MEANINGS`:

        - A gRPC code for a bad request means that the write was not applied.
        - Any other error with a message and a code is taken for etcd's, and leaves the write indeterminate.
        - A body without them is not from etcd, but for example from a proxy.
        """
        if code == 200:
            return _SUCCESS
        response = json_object_or_empty(body)
        text = _error_message(response)
        # The gateway refuses a client certificate with a "CommonName" in plain text, not in JSON.
        if not text and code == 400 and body:
            text = message_line(body[:1024].decode("utf-8", "replace"), 100)
        for part, meaning, not_done in _ERROR_MEANINGS:
            if part in text:
                return ResponseOutcome(meaning, not_done, f"NOSPACE, {text}" if meaning is Meaning.FULL else text)
        if response.get("code") in _BAD_REQUEST_CODES:
            return ResponseOutcome(Meaning.REJECTED, True, text)
        return ResponseOutcome(Meaning.BUSY if text and "code" in response else Meaning.FOREIGN, False, text)

    def encoded(self, value: bytes) -> bytes:
        """Encode a value in base64, as the body of a write request needs it."""
        return b2a_base64(value, newline=False)

    def writer(self, namespace: str, beginning: str) -> Writer:
        """Return a builder of write requests for the keys that start with ``beginning``."""
        return _EtcdWriter(namespace, beginning)

    def batch(self, entries: Sequence[Entry]) -> HttpRequest | None:
        """Build one transaction that writes all the entries."""
        puts = [{"key": base64_of(f"{one.namespace}/{one.key}"), "value": base64_of(one.value)} for one in entries]
        return _request("/v3/kv/txn", {"success": [{"request_put": put} for put in puts]})

    def read(
        self, namespace: str, key: str, known: KnownValue | None = None, *, compared: int = 0, consistency: str = ""
    ) -> _EtcdRead:
        """Prepare a read that checks the length and first ``compared`` characters of the ``known`` value, if given."""
        return _EtcdRead(namespace, key, known, compared, consistency == _SERIALIZABLE)

    def create(self, namespace: str, description: str | None, owner: str | None) -> HttpRequest | None:
        """Return None: a namespace is only a key prefix."""

    def delete(self, namespace: str, key: str | None = None) -> HttpRequest:
        which = _prefix_range(f"{namespace}/") if key is None else {"key": base64_of(f"{namespace}/{key}")}
        return _request("/v3/kv/deleterange", which)

    def swap(self, namespace: str, key: str, revision: int, value: str) -> HttpRequest:
        """Build a compare-and-swap on ``revision``. As in Kubernetes, it reads the key if the comparison fails."""
        name = {"key": base64_of(f"{namespace}/{key}")}
        transaction = {
            "compare": [{**name, "target": "MOD", "mod_revision": str(revision)}],
            "success": [{"request_put": {**name, "value": base64_of(value)}}],
            "failure": [{"request_range": name}],
        }
        return _request("/v3/kv/txn", transaction)

    def size_trial(self, namespace: str, key: str, value: str, *, cas: bool) -> HttpRequest:
        """Build a write that tests the value size limit and is never applied."""
        return self.swap(namespace, key, FUTURE_REVISION, value)

    def swap_result(self, body: bytes) -> Swap:
        """Parse the response to `swap`: the new revision or, after a conflict, the key's value and revision."""
        response = parse_json(body)
        if response.get("succeeded") is True:
            return Swap(True, Versioned(int(response["header"]["revision"])))
        return Swap(False, _parse_value_and_revision(response["responses"][0]["response_range"]))

    def versioned(self, body: bytes) -> Versioned:
        """Parse a key's value and revision from the response to a read."""
        return _parse_value_and_revision(parse_json(body))

    def is_deleted(self, body: bytes) -> bool:
        """Return whether ``body`` is a successful response to a `delete` request."""
        return isinstance(json_object_or_empty(body).get("header"), dict)

    def entries(self, namespace: str, *, values: bool = True) -> Listing[Entry]:
        return _PagedEntries(namespace, values)

    def namespaces(self, among: Sequence[str]) -> Listing[Namespace]:
        """List the namespaces in ``among`` that have keys."""
        return _PrefixCounts(
            [f"{name}/" for name in among],
            lambda counts: [Namespace(name) for name, count in zip(among, counts, strict=True) if count],
        )

    def count(self, beginning: str, without: Sequence[str]) -> Listing[int]:
        """Count the keys in the namespaces that start with ``beginning``, except the namespaces in ``without``."""
        others = [f"{name}/" for name in without if name.startswith(beginning)]
        return _PrefixCounts((beginning, *others), lambda counts: [counts[0] - sum(counts[1:])])


def _parse_value_and_revision(range_response: Mapping[str, Any]) -> Versioned:
    found = range_response.get("kvs")
    return Versioned(int(found[0]["mod_revision"]), text_of(found[0].get("value", ""))) if found else Versioned(0)


def _prefix_range(prefix: str) -> dict[str, str]:
    if not prefix:
        return {"key": _ZERO_BYTE_BASE64, "range_end": _ZERO_BYTE_BASE64}
    return {"key": base64_of(prefix), "range_end": base64_of(prefix[:-1] + chr(ord(prefix[-1]) + 1))}


def _request(path: str, body: Mapping[str, object]) -> HttpRequest:
    return HttpRequest("POST", path, json.dumps(body).encode(), REQUIRE_LEADER_HEADERS)


class _EtcdWriter:
    method = "POST"
    headers: Mapping[str, str] = REQUIRE_LEADER_HEADERS

    def __init__(self, namespace: str, key_prefix: str) -> None:
        key = f"{namespace}/{key_prefix}".encode("utf-8", "surrogatepass")
        # Base64 turns three bytes into four characters, so that the first ones can be encoded once.
        whole = len(key) - len(key) % 3
        self._body_prefix = b'{"key":"' + b64encode(key[:whole])
        self._unencoded_key_prefix = key[whole:]

    def __call__(self, rest: str, value: bytes) -> tuple[str, bytes, bytes]:
        """Return (path, body, expected start of the response) for the key prefix followed by ``rest``."""
        key = b2a_base64(self._unencoded_key_prefix + rest.encode(), newline=False)
        return "/v3/kv/put", self._body_prefix + key + b'","value":"' + value + b'"}', _RESPONSE_START

    def is_done(self, body: bytes | None, proof: bytes) -> bool:
        """Return whether a response confirms the write. ``proof`` is the expected start of the body."""
        if body and body.startswith(proof) and body.endswith(b"}}"):
            return True
        header = json_object_or_empty(body).get("header")
        return isinstance(header, dict) and "revision" in header


class _EtcdRead:
    __slots__ = ("_base64_matcher", "_expected_key_field", "_expected_value", "_key", "request")

    def __init__(
        self, namespace: str, key: str, expected_value: KnownValue | None, compared_chars: int, serializable: bool
    ) -> None:
        self._key = base64_of(f"{namespace}/{key}").encode()
        body = b'{"key":"' + self._key + (b'","serializable":true}' if serializable else b'"}')
        self.request = HttpRequest(
            "POST", "/v3/kv/range", body, JSON_HEADERS if serializable else REQUIRE_LEADER_HEADERS
        )
        self._expected_value = expected_value
        self._expected_key_field = b'"kvs":[{"key":"' + self._key + b'"'
        self._base64_matcher = None if expected_value is None else EncodedValue(expected_value, compared_chars)

    def is_in(self, body: bytes | None) -> bool:
        """Return whether a response has the expected key and value. Parses it only if a byte search fails."""
        at = body.find(self._expected_key_field) if body and body.endswith(b"}") else -1
        if (
            body
            and at >= 0
            and (self._base64_matcher is None or self._base64_matcher.is_behind(body, _VALUE_FIELD, at))
        ):
            return True
        return holds_value(self, body, self._expected_value)

    def value(self, body: bytes) -> str | None:
        response = json_object_or_empty(body)
        if not isinstance(response.get("header"), dict):
            raise ValueError("no answer of etcd")
        found = response.get("kvs")
        if not found:
            return None
        if not (isinstance(found, list) and isinstance(found[0], dict) and isinstance(found[0].get("key"), str)):
            raise ValueError("no key")
        value = text_of(found[0].get("value", ""))
        if found[0]["key"] != self._key.decode():
            raise OtherKeyError(value)
        return value


class _PagedEntries:
    """A `Listing` of a namespace's keys: `feed` parses a chunk of a page, and `end` prepares the next page."""

    def __init__(self, namespace: str, with_values: bool) -> None:
        self._namespace = namespace
        self._query = {
            **_prefix_range(f"{namespace}/"),
            "limit": _PAGE_SIZE if with_values else _KEYS_ONLY_PAGE_SIZE,
            "keys_only": not with_values,
        }
        self.request: HttpRequest | None = None
        self._start_page()

    def _start_page(self) -> None:
        self.request = _request("/v3/kv/range", self._query)
        self._bytes_before_list = b""
        self._parser: ListParser | None = None
        self._entries_in_page = 0

    def feed(self, data: bytes) -> Iterator[Entry]:
        if self._parser is None:
            self._bytes_before_list += data
            begun = _KVS_START.search(self._bytes_before_list)
            if begun is None:
                if len(self._bytes_before_list) > _MAX_ERROR_BYTES:
                    raise ValueError("no list")
                return
            self._parser = ListParser(part=True)
            data = self._bytes_before_list[begun.end() :]
        for item in self._parser.feed(data):
            self._entries_in_page += 1
            self._query["key"] = b64encode(b64decode(item["key"], validate=True) + b"\0").decode()
            yield Entry(self._namespace, self._strip_namespace(item["key"]), text_of(item.get("value", "")))

    def _strip_namespace(self, key: str) -> str:
        namespace, slash, name = text_of(key).partition(f"{self._namespace}/")
        if namespace or not slash:
            raise ValueError("a key that was not asked for")
        return name

    def end(self) -> Sequence[Entry]:
        if self._parser is not None:
            self._parser.close()
        elif not isinstance(json_object_or_empty(self._bytes_before_list).get("header"), dict):
            raise ValueError("no list")
        self.request = None
        if self._entries_in_page == self._query["limit"]:
            self._start_page()
        return ()


class _PrefixCounts[T]:
    """A `Listing` that counts the keys under each prefix in one transaction; `end` returns the converted counts."""

    def __init__(self, prefixes: Sequence[str], convert_counts: Callable[[Sequence[int]], Sequence[T]]) -> None:
        self._prefix_count = len(prefixes)
        self._convert_counts = convert_counts
        body = {"success": [{"request_range": {**_prefix_range(one), "count_only": True}} for one in prefixes]}
        self.request: HttpRequest | None = _request("/v3/kv/txn", body)
        self._body = b""

    def feed(self, data: bytes) -> Sequence[T]:
        self._body += data
        if len(self._body) > _MAX_ERROR_BYTES:
            raise ValueError("no numbers")
        return ()

    def end(self) -> Sequence[T]:
        self.request = None
        responses = json_object_or_empty(self._body).get("responses")
        if not isinstance(responses, list) or len(responses) != self._prefix_count:
            raise ValueError("no numbers")
        return self._convert_counts([int(one["response_range"].get("count", 0)) for one in responses])


def _error_message(response: dict[str, Any]) -> str:
    """Return an error's message. etcd 3.4 puts it in the field ``error``, and streaming calls nest it in that field."""
    if isinstance(response.get("error"), dict):
        response = response["error"]
    return message_line(response.get("message") or response.get("error"), 100).removeprefix("etcdserver: ")


def _hex_id(number: object) -> str:
    if not _is_uint64(str(number)):
        raise ValueError("an ID is not a number")
    return f"{int(str(number)):x}"


def _is_uint64(text: str) -> bool:
    return text.isascii() and text.isdigit() and len(text) <= 20 and int(text) < 2**64
