"""Confman: a replicated configuration store with an HTTP API."""

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final
from urllib.parse import quote

from confman_tui.core.nesting import parse_json
from confman_tui.systems.builtin import confman_metrics as names
from confman_tui.systems.interface import (
    ACCEPT_HEADERS,
    JSON_HEADERS,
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
    message_line,
)
from confman_tui.systems.json_list import JsonListing
from confman_tui.systems.vitals import HealthSeries

_NO_HEADERS: Final[dict[str, str]] = {}
_CONTROL_BYTES: Final = bytes(range(32))
_JSON_ESCAPED_PLUS: Final = b"\\u002B"
_MAX_TERM: Final = 2**63 - 1
"""Terms are signed 64-bit integers."""
_BLOB_BYTES: Final = 64 * 1024
_MAX_ERROR_BYTES: Final = 64 * 1024

_SUCCESS: Final = ResponseOutcome(Meaning.DONE, False)
_OUTCOME_BY_STATUS: Final = {
    200: _SUCCESS,
    201: _SUCCESS,
    204: _SUCCESS,
    307: ResponseOutcome(Meaning.ELSEWHERE, True),
    308: ResponseOutcome(Meaning.ELSEWHERE, True),
    401: ResponseOutcome(Meaning.LOGIN, True),
    403: ResponseOutcome(Meaning.FORBIDDEN, True),
}
_MEANING_BY_PROBLEM_TITLE: Final = {
    "No leader available": (Meaning.NO_LEADER, True),
    # it may be committed later: when the followers are back
    "Replication failed": (Meaning.NOT_REPLICATED, False),
}
FAILED_REQUEST_LOG_PATTERN: Final = r"^Read barrier failed|failed Raft replication|: Replication failed"
"""What a node logs about requests that waited for Raft in vain, whatever held them up, such as a message that begins
with ``Read barrier failed``."""


class Confman:
    """The `System` for Confman. `System` documents the methods."""

    facts = Facts(
        name="confman",
        title="Confman",
        ports=(6100, 6200, 6300),
        largest_value=50_000_000,
        any_node_writes=False,
        request_timeout_s=2.0,
        takes_key=True,
        consistencies=(),
        stale_reads={"": "a node serves its local data while it knows no leader"},
        stale_reads_advice="ReadBarrier:FailureMode=reject on the nodes prevents that",
        keeps_values_from=_BLOB_BYTES,
        never_deleted="a blob (a value of 64 KiB or more), nor an audit event",
        stores_equal_values_once=True,
        has_namespaces=True,
        ignores_case=True,
        longest_election_timeout_s=3.0,
        compresses=True,
        remarks={_BLOB_BYTES: "Confman keeps values of 64 KiB and more as blobs"},
        advice={
            Meaning.LOGIN: "the API key was refused; set CONFMAN_BENCH_API_KEY",
            Meaning.FORBIDDEN: "this key may read but not write",
        },
        advice_on_empty_500="if all requests for keys fail so, the likely cause is that the nodes lack the setting "
        "BlobStore:ClusterToken, which must be one secret on all of them",
    )
    status_request = HttpRequest("GET", "/health/ready")
    metrics = Metrics(
        names.PATH,
        {
            "to_candidate": (MetricSelector(names.TO_CANDIDATE),),
            "to_leader": (MetricSelector(names.TO_LEADER),),
            "to_follower": (MetricSelector(names.TO_FOLLOWER),),
            # each round asks every other node once
            "pre_votes": (
                MetricSelector(f"{names.RESPONSES}_count", f'{names.MESSAGE}="{names.PRE_VOTE}"', largest=True),
            ),
            "heartbeats": (MetricSelector(names.HEARTBEATS),),
            "appends": (MetricSelector(names.RESPONSES, f'{names.MESSAGE}="{names.APPEND}"'),),
            "applies": (MetricSelector(names.APPLIES),),
            "flushes": (MetricSelector(names.FLUSHES),),
            "deleted_bytes": (MetricSelector(f"{names.DELETED}_sum"),),
        },
        health=HealthSeries(commits=names.COMMITS, applies=names.APPLIED, appends=names.APPENDED),
    )

    def status(self, code: int, body: bytes) -> Status:
        cluster = json_object_or_empty(body).get("cluster") if code in (200, 503) else None
        if not isinstance(cluster, dict) or "role" not in cluster or "term" not in cluster:
            raise StatusError(described(code, body), foreign=True)
        role, leader, term = cluster["role"], cluster.get("leader"), cluster["term"]
        if role not in ("leader", "follower"):
            raise StatusError(
                f"role {message_line(json.dumps(role), 40)} is neither leader nor follower", foreign=False
            )
        # bool is a subclass of int, but not a valid term
        if type(term) is not int or not 0 <= term <= _MAX_TERM:
            shown = message_line(json.dumps(term), 40)
            raise StatusError(f"term {shown} is not an integer from 0 to 2^63-1", foreign=False)
        if not isinstance(leader, str | None):
            raise StatusError(f"leader {message_line(json.dumps(leader))} is not a node address", foreign=False)
        return Status(role == "leader", code == 200, term, leader)

    def status_reader(self) -> StatusReader:
        """Return this object as the parser of a node's status responses."""
        return self

    def headers(self, secret: str) -> dict[str, str]:
        """Return the HTTP headers for all requests, with ``secret`` as the API key unless it is empty."""
        return {"X-Api-Key": secret, **ACCEPT_HEADERS} if secret else dict(ACCEPT_HEADERS)

    def login(self, account: Account) -> HttpRequest | None:
        """Return None: an API key needs no login."""

    def token(self, body: bytes) -> str:
        """Raise ValueError: Confman has no login, and so no login response to take a token from."""
        raise ValueError("Confman has no tokens")

    def outcome(self, code: int, body: bytes | None) -> ResponseOutcome:
        """Classify a response. Error bodies are RFC 9457 problem details, or empty for routing and API key errors."""
        known = _OUTCOME_BY_STATUS.get(code)
        if known is not None:
            return known
        title = _problem_title(body)
        if code in (503, 504) and title:
            # any other title is the read barrier's
            return ResponseOutcome(*_MEANING_BY_PROBLEM_TITLE.get(title, (Meaning.BUSY, False)), title)
        if code == 404 and title:
            return ResponseOutcome(Meaning.MISSING, False, title)
        # A follower answers an empty 500 for a name beyond ASCII, which its Location can't contain.
        if (title and code in (400, 413, 415, 500)) or (code == 500 and not body):
            return ResponseOutcome(Meaning.REJECTED, False, title)
        return ResponseOutcome(Meaning.FOREIGN, False, title)

    def encoded(self, value: bytes) -> bytes:
        """Escape a value for use inside a JSON string in the body of a write request; no quotes are added."""
        if len(value.translate(None, _CONTROL_BYTES)) != len(value):
            return json.dumps(value.decode("utf-8", "replace"))[1:-1].encode()
        return value.replace(b"\\", b"\\\\").replace(b'"', b'\\"')

    def writer(self, namespace: str, beginning: str) -> Writer:
        """Return a builder of write requests for the keys that start with ``beginning``."""
        return _ConfmanWriter(namespace, beginning)

    def batch(self, entries: Sequence[Entry]) -> HttpRequest | None:
        """Return None: Confman has no transactions."""

    def read(
        self, namespace: str, key: str, known: KnownValue | None = None, *, compared: int = 0, consistency: str = ""
    ) -> _ConfmanRead:
        """Prepare a read that checks the length and first ``compared`` characters of the ``known`` value, if given."""
        return _ConfmanRead(namespace, key, known, compared)

    def create(self, namespace: str, description: str | None, owner: str | None) -> HttpRequest | None:
        """Build a request that creates or updates a namespace."""
        attributes = {"description": description, "owner": owner}
        body = json.dumps({name: text for name, text in attributes.items() if text is not None}, separators=(",", ":"))
        return HttpRequest("PUT", namespace_path(namespace), body.encode(), JSON_HEADERS)

    def delete(self, namespace: str, key: str | None = None) -> HttpRequest:
        """Build a request that deletes a key or a whole namespace. Keys can be written to a namespace without a
        `create` request, but deleting such a namespace does not delete its keys."""
        return HttpRequest("DELETE", namespace_path(namespace) if key is None else entry_path(namespace, key))

    def is_deleted(self, body: bytes) -> bool:
        """Return False, because Confman confirms a deletion with status 204, so a 200 response is not from Confman."""
        return False

    def entries(self, namespace: str, *, values: bool = True) -> Listing[Entry]:
        """List a namespace's entries. Confman omits values of 64 KB and more."""
        return JsonListing(
            f"{namespace_path(namespace)}/config",
            lambda item: Entry(namespace, _string_field(item, "key"), _string_field(item, "value")),
        )

    def namespaces(self, among: Sequence[str]) -> Listing[Namespace]:
        """List all namespaces; ``among`` is ignored."""
        return JsonListing(
            "/api/v1/namespaces",
            lambda item: Namespace(
                _string_field(item, "path"),
                _optional_string_field(item, "description"),
                _optional_string_field(item, "owner"),
            ),
        )

    def count(self, beginning: str, without: Sequence[str]) -> Listing[int]:
        """Count the keys in the namespaces that start with ``beginning``, except the namespaces in ``without``."""
        return _KeyCount(beginning, without)


def namespace_path(namespace: str) -> str:
    return f"/api/v1/namespaces/{quote(namespace, safe='')}"


def entry_path(namespace: str, key: str) -> str:
    return f"{namespace_path(namespace)}/config/{quote(key, safe='')}"


def latest_audit_event_request(namespace: str) -> HttpRequest:
    return HttpRequest("GET", f"{namespace_path(namespace)}/audit?limit=1")


def shows_audit_event(code: int, body: bytes, namespace: str) -> bool | None:
    """Return whether the response lists an event of this namespace; None unless it is a list of its events."""
    try:
        events = parse_json(body) if code == 200 else None
    except ValueError:
        return None
    if not isinstance(events, list):
        return None
    if not all(isinstance(event, dict) and event.get("namespace") == namespace for event in events):
        return None
    return bool(events)


class _ConfmanWriter:
    method = "PUT"
    headers: Mapping[str, str] = JSON_HEADERS

    def __init__(self, namespace: str, key_prefix: str) -> None:
        self._path = entry_path(namespace, key_prefix)
        self._head = _entry_json_prefix(namespace, key_prefix)[:-2]

    def __call__(self, rest: str, value: bytes) -> tuple[str, bytes, bytes]:
        """Return (path, body, expected start of the response) for the key prefix followed by ``rest``."""
        return self._path + rest, b'{"value":"' + value + b'","type":"string"}', self._head + rest.encode() + b'",'

    def is_done(self, body: bytes | None, proof: bytes) -> bool:
        """Return whether a response confirms the write. ``proof`` is the expected start of the body."""
        if body and body.startswith(proof) and body.endswith(b"}"):
            return True
        named = parse_json(proof[:-1] + b"}")
        return _parse_entry(body, named["namespace"], named["key"]) is not None


class _ConfmanRead:
    __slots__ = ("_closing_quote_offset", "_expected_prefix", "_expected_value", "_key", "_namespace", "request")

    def __init__(self, namespace: str, key: str, expected_value: KnownValue | None, compared_chars: int) -> None:
        self.request = HttpRequest("GET", entry_path(namespace, key), None, _NO_HEADERS)
        self._namespace = namespace
        self._key = key
        self._expected_value = expected_value
        self._expected_prefix = _entry_json_prefix(namespace, key)
        self._closing_quote_offset = 0
        if expected_value is not None:
            self._expected_prefix += b'"value":"'
            self._closing_quote_offset = len(self._expected_prefix) + expected_value.size
            self._expected_prefix += expected_value.first(min(expected_value.size, compared_chars)).encode()

    def is_in(self, body: bytes | None) -> bool:
        """Return whether a response has the expected key and value. Compares bytes (0.2 µs) before it parses.

        The body usually begins with known bytes, such as ``{"namespace":"n","key":"k","value":"q3Zr``. They may cover
        only the start of the value, so a closing quote at the expected offset shows that the length is right. That
        offset is 0 if any value is accepted.

        Confman's JSON has an escape for each ``+``, which seeded values contain. So a body that begins differently is
        compared again without these escapes. If the bytes still differ, the body is parsed, and that decides.
        """
        if body and body.endswith(b"}"):
            at = self._closing_quote_offset
            if body.startswith(self._expected_prefix):
                if not at or body[at : at + 1] == b'"':
                    return True
            elif at:
                body = body.replace(_JSON_ESCAPED_PLUS, b"+")
                if body.startswith(self._expected_prefix) and body[at : at + 1] == b'"':
                    return True
        return holds_value(self, body, self._expected_value)

    def value(self, body: bytes) -> str | None:
        entry = _parse_entry(body, self._namespace, self._key)
        if entry is not None:
            return str(entry["value"])
        other = json_object_or_empty(body)
        if not all(isinstance(other.get(field), str) for field in ("namespace", "key", "value")):
            raise ValueError("no entry")
        if (other["namespace"].lower(), other["key"].lower()) == (self._namespace.lower(), self._key.lower()):
            raise ValueError("the same key to Confman, in another case")
        raise OtherKeyError(other["value"])


class _KeyCount:
    """A `Listing` of a 1 for each key. Confman has no request that counts, or leaves out the values, so this lists one
    namespace after another. ``/api/v1/configs`` would take one request, but makes a node load every value it has."""

    def __init__(self, beginning: str, without: Sequence[str]) -> None:
        self._beginning, self._without = beginning, without
        self._namespaces_left: list[str] = []
        self._listing: JsonListing[int] = (
            _entry_counts(beginning[:-1])
            if beginning.endswith("/")
            else JsonListing("/api/v1/namespaces", self._note_namespace)
        )
        self.request = self._listing.request

    def _note_namespace(self, item: Any) -> None:
        if (name := _string_field(item, "path")).startswith(self._beginning) and name not in self._without:
            self._namespaces_left.append(name)

    def feed(self, data: bytes) -> Iterator[int]:
        return self._listing.feed(data)

    def end(self) -> Sequence[int]:
        self._listing.end()
        if self._namespaces_left:
            self._listing = _entry_counts(self._namespaces_left.pop())
        self.request = self._listing.request
        return ()


def _entry_counts(namespace: str) -> JsonListing[int]:
    return JsonListing(f"{namespace_path(namespace)}/config", lambda item: int(bool(_string_field(item, "key"))))


def _string_field(item: Any, name: str) -> str:
    text = item[name]
    if not isinstance(text, str):
        raise TypeError(name)
    return text


def _optional_string_field(item: Any, name: str) -> str | None:
    return None if item.get(name) is None else _string_field(item, name)


def _entry_json_prefix(namespace: str, key: str) -> bytes:
    name = json.dumps({"namespace": namespace, "key": key}, ensure_ascii=False, separators=(",", ":"))
    return name[:-1].encode("utf-8", "surrogatepass") + b","


def _parse_entry(body: bytes | None, namespace: str, key: str) -> dict[str, Any] | None:
    entry = json_object_or_empty(body)
    if not isinstance(entry.get("value"), str):
        return None
    names = entry.get("namespace"), entry.get("key")
    # Confman leaves an escaped slash in a name as it is
    same = all(
        isinstance(named, str) and wanted in (named, named.replace("%2F", "/"))
        for named, wanted in zip(names, (namespace, key), strict=True)
    )
    return entry if same else None


def _problem_title(body: bytes | None) -> str:
    if not body or len(body) > _MAX_ERROR_BYTES or not body.lstrip().startswith(b"{"):
        return ""
    return message_line(json_object_or_empty(body).get("title"))
