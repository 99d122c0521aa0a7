"""The interface of a Raft system: how requests are built, and what responses mean. Implementations do no I/O; `clients`
and `load` send the requests. Keys live in namespaces, which are key prefixes on a system that has none."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any, NamedTuple, Protocol, runtime_checkable

from confman_tui.core.nesting import parse_json
from confman_tui.core.protocol_names import protocol_line
from confman_tui.core.secret import Secret, hide_in_message
from confman_tui.systems.vitals import HealthLimits, HealthSeries, Vitals

HTTP, GRPC = "http", "grpc"
"""The protocols. Requests are always written as HTTP; `confman_tui.clients.grpc` translates those of etcd."""

JSON_HEADERS = {"Content-Type": "application/json"}
ACCEPT_HEADERS = {"Accept": "application/json", "Accept-Encoding": "identity"}

BATCH_ENTRIES, BATCH_BYTES = 64, 256 * 1024
"""The max keys and bytes per batch that every system with transactions accepts."""


class Meaning(StrEnum):
    """The classification of a node's response, independent of the system."""

    DONE = "done"
    """Success, provided that the body confirms it (`Read.is_in`, `Writer.is_done`)."""
    MISSING = "missing"
    """The key or namespace does not exist."""
    CONFLICT = "conflict"
    """A compare-and-swap found another revision."""
    ELSEWHERE = "elsewhere"
    """A redirect to the node in ``Location``."""
    NO_LEADER = "no_leader"
    NOT_REPLICATED = "not_replicated"
    """The cluster did not confirm the write in time."""
    BUSY = "busy"
    """The node can't serve this request now: retry later."""
    THROTTLED = "throttled"
    """A limit on this client's requests or connections was reached."""
    FULL = "full"
    """The cluster's storage quota is used up."""
    LOGIN = "login"
    """The API key or token is missing, wrong or expired. A client with a password should log in again and retry."""
    FORBIDDEN = "forbidden"
    REJECTED = "rejected"
    """The server refused the request for another reason, for example as invalid or too large."""
    FOREIGN = "foreign"
    """The response does not come from this system."""
    PLUGIN_ERROR = "plugin_error"
    """The plug-in raised an exception instead of classifying the response."""


class Refusal(StrEnum):
    """A response that is about this client. It is never downtime, a lost leader, or proof that a key is absent."""

    THROTTLED = "throttled"
    DENIED = "denied"


UNKNOWN_CLIENT = (Meaning.LOGIN, Meaning.FORBIDDEN)
"""The meanings that a refusal can have if the request had no credentials; FORBIDDEN if it had a client certificate."""


class ResponseOutcome(NamedTuple):
    meaning: Meaning
    not_done: bool
    """True if a write was certainly not applied and never will be. Otherwise a failed write is indeterminate."""
    text: str = ""
    """The server's reason: a short line of printable ASCII, or empty."""

    @property
    def refusal(self) -> Refusal | None:
        if self.meaning is Meaning.THROTTLED:
            return Refusal.THROTTLED
        return Refusal.DENIED if self.meaning in UNKNOWN_CLIENT else None


class HttpRequest(NamedTuple):
    """An HTTP request. ``path`` is already URL-escaped; ``headers`` are sent in addition to `System.headers`."""

    method: str
    path: str
    body: bytes | None = None
    headers: Mapping[str, str] = {}


@dataclass(frozen=True, slots=True)
class Namespace:
    path: str
    description: str | None = None
    owner: str | None = None


@dataclass(frozen=True, slots=True)
class Entry:
    namespace: str
    key: str
    value: str = field(repr=False)


@dataclass(frozen=True, slots=True)
class Account:
    """The credentials of a user who logs in (`System.login`), and the token of an earlier login, if any."""

    user: str
    password: str = field(repr=False)
    token: str = field(default="", repr=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "password", Secret(self.password))
        object.__setattr__(self, "token", Secret(self.token))

    @classmethod
    def of(cls, user: str | None, password: str | None) -> Account | None:
        return cls(user, password) if user and password else None


@dataclass(frozen=True, slots=True)
class Access:
    """How to talk to a cluster, apart from its addresses and API key. Can be sent to other processes."""

    system: str = "confman"
    """The system's name or plug-in file with any options, as `confman_tui.systems.registry` resolves it."""
    account: Account | None = None
    consistency: str = ""
    """The read consistency: one of `Facts.consistencies`, or empty for the system's default."""
    protocol: str = HTTP


@dataclass(frozen=True, slots=True)
class Status:
    leads: bool
    ready: bool
    """Whether the node knows a leader. Writes may still fail."""
    term: int | None
    leader: str | None
    """The leader, as nodes name each other: by base URL or by member ID."""
    member: str | None = None
    """This node's ID, as other nodes report it in `leader`; None if they use its address."""
    version: str = ""
    identity: tuple[str, ...] = field(default=(), compare=False)
    """The cluster's ID or, without one, its members' IDs: nodes of one cluster share at least one. Empty: unknown."""
    learner: bool = False
    """Whether the node replicates the log but refuses clients' requests."""
    proxy: bool = False
    """Whether the node only forwards requests to the members, and so knows no term."""
    connection_limit: int | None = field(default=None, compare=False)
    """The max connections that the node accepts from one address; 0 for no limit, None if it is not reported."""
    vitals: Vitals | None = field(default=None, compare=False)
    """Health data such as log indexes and database size; None if the system has none or this status is cached."""
    detail: str = ""
    """The node's reason for not being ready, if it gives one."""
    reaches_members: bool = True
    """False for a proxy that gets no response from any member, and so knows nothing about the leader."""
    intended_voters: int | None = field(default=None, compare=False)
    """How many voters the cluster is configured to have; None if the node does not say."""
    omits_leader: bool = field(default=False, compare=False, kw_only=True)
    """Whether a follower left the leader out, which is not the same as giving an empty one."""
    has_only_role: bool = field(default=False, compare=False)
    """Whether the node said if it leads, but named no leader: it knows none, or its system never names one."""


class StatusError(ValueError):
    """A response is not a valid status. The message is worded to follow the node's name."""

    generic = False
    """Whether any server might have responded so, as with a bare 403 or 500: it doesn't identify the system."""

    def __init__(self, text: str, *, foreign: bool) -> None:
        super().__init__(text)
        self.foreign = foreign
        """True if another program responded; False if this system refused or sent impossible values."""


class OtherKeyError(ValueError):
    """The response to a read is a valid entry, but of another key."""

    def __init__(self, value: str) -> None:
        super().__init__("another key")
        self.value = value


class KnownValue(NamedTuple):
    """The value that a key must have, computed on demand because there may be a million keys."""

    size: int
    """The length in characters, which are printable ASCII without quotes and backslashes."""
    first: Callable[[int], str]
    """Returns the value's first n characters."""


class Read(Protocol):
    """A reusable request that reads one key, and the parser of its responses."""

    @property
    def request(self) -> HttpRequest:
        """The request. All reads of one consistency share the same method and headers objects."""

    def is_in(self, body: bytes | None) -> bool:
        """Return whether the body of a 200 response contains this key, with the expected value if one was given."""

    def value(self, body: bytes) -> str | None:
        """Return the value in the body of a 200; None if the key is missing. Raise OtherKeyError for another key's
        entry, and ValueError for any other body."""


class Listing[T](Protocol):
    """Fetches a list of any length (keys, namespaces or counts) page by page, parsing each response incrementally."""

    request: HttpRequest | None
    """The next request; None: the list is complete."""

    def feed(self, data: bytes) -> Iterable[T]:
        """Parse a chunk of a 200's body, and return the completed items. Raises ValueError, KeyError or TypeError."""

    def end(self) -> Iterable[T]:
        """Return this response's remaining items and set the next request. Raises like `feed`, also if truncated."""


class Writer(Protocol):
    """Builds write requests for keys with a common prefix in one namespace."""

    method: str
    headers: Mapping[str, str]

    def __call__(self, rest: str, value: bytes) -> tuple[str, bytes, bytes]:
        """Return a write's path, its body, and the ``proof`` bytes that `is_done` expects in the response. ``rest`` is
        the key after the prefix (letters, digits, hyphens); ``value`` comes from `System.encoded`."""

    def is_done(self, body: bytes | None, proof: bytes) -> bool:
        """Return whether the body of a 200 confirms the write that `__call__` returned ``proof`` for."""


@dataclass(frozen=True, slots=True)
class Facts:
    """A system's fixed properties: names, defaults, limits and capabilities."""

    name: str
    """The name in options, settings and files, such as ``etcd``."""
    title: str
    ports: tuple[int, ...]
    """The default ports of a cluster's nodes on one host."""
    largest_value: int
    """The size limit of a value in bytes."""
    any_node_writes: bool
    """Whether followers forward writes; otherwise they redirect to the leader."""
    request_timeout_s: float
    """The load's default request timeout, which is longer than the nodes' own timeout for a write."""
    takes_key: bool
    """Whether requests carry an API key or a long-lived token, rather than a login's token."""
    consistencies: tuple[str, ...]
    """The read consistencies, the default first. Empty if there is no choice."""
    has_namespaces: bool
    """If False, namespaces are only key prefixes and need not be created."""
    ignores_case: bool
    """Whether the system treats names that differ only in case as the same."""
    longest_election_timeout_s: float
    """The max election timeout in the system's default configuration."""
    timeouts_per_election: float = field(default=3.0, kw_only=True)
    """How many of those timeouts an ordinary failover takes at most, from the leader's loss to the next write."""
    remarks: Mapping[int, str] = field(default_factory=dict)
    """Caveats on a run's results, by the minimum size of written values in bytes; 0: for every run."""
    compresses: bool = False
    """Whether the system compresses values, so that `largest_value` applies to the compressed size."""
    stale_reads: Mapping[str, str] = field(default_factory=dict, kw_only=True)
    """Why reads may be stale, by read consistency (the empty string if there is no choice). An empty reason means
    linearizable; for a consistency that is not listed, the guarantee is unknown."""
    after_cleaning: str = ""
    """Text that says what remains in the cluster after all keys were deleted."""
    advice: Mapping[Meaning, str] = field(default_factory=dict)
    """What the user can do about a refused request, worded to follow a colon."""
    advice_by_reason: Mapping[str, str] = field(default_factory=dict)
    """Advice for the user, keyed by a substring of the server's error message. It takes precedence over `advice`."""
    connection_limit: int = 0
    """Connections that a node accepts from one address by default; 0: any number."""
    connection_limit_setting: str = ""
    """The name of the server setting that changes `connection_limit`."""
    protocols: Mapping[str, str] = field(default_factory=dict)
    """The display name of each protocol in results; empty if the system has only one."""

    def remarks_on(self, written_bytes: int, protocol: str) -> tuple[str, ...]:
        """Return the notes to show with the results of a run that wrote values of this size over this protocol."""
        named = [protocol_line(self.protocols[protocol])] if protocol in self.protocols else []
        return (*named, *(text for min_bytes, text in self.remarks.items() if written_bytes >= min_bytes))

    def explain(self, outcome: ResponseOutcome) -> str:
        """Return the server's reason for a refusal and the advice for it; empty if there is no advice."""
        advice = self.advice_for(outcome)
        return f"{outcome.text}; {advice}" if advice and outcome.text else advice

    def advice_for(self, outcome: ResponseOutcome) -> str:
        return self.advice_on(outcome.text) or self.advice.get(outcome.meaning, "")

    @property
    def usual_election_s(self) -> float:
        """The longest time that an ordinary failover takes. Polls and a busy machine allow no less than 2 s."""
        return max(2.0, self.timeouts_per_election * self.longest_election_timeout_s)

    def advice_on(self, reason: str) -> str:
        """Return the advice for a server's error text or its reason for not being ready; empty if there is none."""
        return next((advice for part, advice in self.advice_by_reason.items() if part in reason), "")

    limits: HealthLimits = field(default_factory=HealthLimits)
    transfers_leadership: bool = False
    """Whether a leader can hand over to a follower, on request or when it shuts down."""
    lists_keys: bool = True
    """Whether the system can list the keys of a namespace."""
    keeps_values_from: int = field(default=0, kw_only=True)
    """The size in bytes from which a value stays on disk for good, even after its key is deleted; 0 if none does."""
    never_deleted: str = field(default="", kw_only=True)
    """What the system calls such values, and anything else that stays, worded to follow "never deletes"."""
    stores_equal_values_once: bool = field(default=False, kw_only=True)
    stale_reads_advice: str = field(default="", kw_only=True)
    """The server setting that prevents stale reads, as a clause."""
    advice_on_empty_500: str = field(default="", kw_only=True)
    """The likely cause of a 500 without a body, worded to follow a semicolon."""
    filters_listings: bool = field(default=False, kw_only=True)
    """Whether a listing may silently leave out the keys that the credentials may not read."""
    leader_only: bool = field(default=False, kw_only=True)
    """Whether followers neither serve, forward nor redirect requests for keys."""
    is_plugin: bool = False
    """Whether the system is a `confman_tui.plugin.Plugin`, which must classify every response, even a 200."""

    @property
    def redirect_proves_no_effect(self) -> bool:
        """Whether a node that redirects a write has certainly not passed it on. One that forwards requests, as Vault's
        standbys and any plug-in's nodes may, can redirect after a failed attempt that the leader has committed."""
        return not (self.any_node_writes or self.is_plugin)

    @property
    def followers_may_refuse_writes(self) -> bool:
        return self.leader_only or (self.is_plugin and not self.any_node_writes)


class MetricSelector(NamedTuple):
    """Selects one metric from a node's Prometheus text."""

    name: str
    """The metric name, matched as a prefix of each line, so that it also matches a histogram's ``_sum`` line."""
    label: str = ""
    """Selects only lines that contain this label, such as ``op="Put"``."""
    ms: float = 1.0
    """Milliseconds per unit, for durations."""
    largest: bool = False
    """Whether to take the maximum of the matching lines instead of their sum."""


@dataclass(frozen=True, slots=True)
class Metrics:
    """The URL path of a node's Prometheus metrics (empty if the system has none), and which series to read."""

    path: str
    series: Mapping[str, Sequence[MetricSelector]]
    """The series to sum for each scraped metric of `confman_tui.clients.metrics.node_metrics.NODE_METRICS`."""
    space: tuple[MetricSelector, MetricSelector] | None = None
    """The two series for (storage quota, bytes in use); None if there is no quota."""
    health: HealthSeries = field(default_factory=HealthSeries)
    candidates_pre_vote_since: tuple[int, int] | None = None
    """From this version on, the series of ``to_candidate`` counts pre-votes, of which only some become campaigns."""


class StatusReader(Protocol):
    """Parses one node's status responses, and may cache them. A failed poll or a new term gets a new reader."""

    status_request: HttpRequest

    def status(self, code: int, body: bytes) -> Status | None:
        """Parse the response to `status_request`; None if another request is needed. Raises StatusError."""


class System(Protocol):
    """Builds the requests of one Raft system, and interprets its responses."""

    facts: Facts
    metrics: Metrics
    status_request: HttpRequest
    """Requests a node's `Status`; served from memory."""

    def status(self, code: int, body: bytes) -> Status:
        """Parse the response to `status_request`. Raises StatusError."""

    def status_reader(self) -> StatusReader: ...

    def headers(self, secret: str) -> dict[str, str]:
        """Return the headers of every request. ``secret`` is the API key or token, or empty."""

    def login(self, account: Account) -> HttpRequest | None:
        """Build the request for a token; None if the system has no logins."""

    def token(self, body: bytes) -> str:
        """Return the token in the body of a successful login. Raises ValueError."""

    def outcome(self, code: int, body: bytes | None) -> ResponseOutcome:
        """Classify a response. Never raises."""

    def encoded(self, value: bytes) -> bytes:
        """Encode a value as it must appear in the body of a write request."""

    def writer(self, namespace: str, beginning: str) -> Writer:
        """Return a writer for the keys of this namespace that start with ``beginning``."""

    def batch(self, entries: Sequence[Entry]) -> HttpRequest | None:
        """Build an atomic write within `BATCH_ENTRIES` and `BATCH_BYTES`; None if the system has no batches."""

    def read(
        self, namespace: str, key: str, known: KnownValue | None = None, *, compared: int = 0, consistency: str = ""
    ) -> Read:
        """Prepare a read of one key. An empty ``consistency`` means the system's default. `Read.is_in` checks
        responses against the ``known`` value, if given; at most ``compared`` characters of it are kept in memory."""

    def create(self, namespace: str, description: str | None, owner: str | None) -> HttpRequest | None:
        """Build a request that creates or updates a namespace; None if the system has no namespaces."""

    def delete(self, namespace: str, key: str | None = None) -> HttpRequest:
        """Build a request that deletes a key or, without ``key``, the namespace with all its keys."""

    def entries(self, namespace: str, *, values: bool = True) -> Listing[Entry]:
        """List the keys of a namespace, with their values if ``values`` is set."""

    def namespaces(self, among: Sequence[str]) -> Listing[Namespace]:
        """List all namespaces; on a system without namespaces, those of ``among`` that have keys."""

    def count(self, beginning: str, without: Sequence[str]) -> Listing[int]:
        """Count the keys of namespaces that start with ``beginning``, except ``without``, as numbers to be summed.
        A ``beginning`` that ends with a slash names one namespace, and the cost then depends only on its size."""


@runtime_checkable
class ExpiresTokens(Protocol):
    """A system that tells when an API key expires. A plug-in does so by `Plugin.token_ttl`."""

    token_request: HttpRequest

    def token_expiry(self, body: bytes) -> float | None:
        """Parse the expiry, in seconds since the epoch; None if there is none. Raises ValueError or TypeError."""


@runtime_checkable
class ForwardsReads(Protocol):
    """A system whose followers forward ordinary reads to the leader. The ``local_`` methods read a node's own data."""

    progress_request: HttpRequest

    def progress(self, body: bytes) -> Vitals:
        """Parse the commit and applied index from the response to `progress_request`. They are None on a node without a
        Raft log. Raises ValueError, KeyError or TypeError."""

    def local_read(self, namespace: str, key: str) -> Read: ...

    def local_entries(self, namespace: str) -> Listing[Entry]: ...


def json_object_or_empty(body: bytes | None) -> dict[str, Any]:
    try:
        parsed = parse_json(body or b"")
    except ValueError:
        return {}
    return parsed if isinstance(parsed, dict) else {}


def holds_value(read: Read, body: bytes | None, expected: KnownValue | None) -> bool:
    """Parse a read's response, and return whether the key exists, with the ``expected`` value if one is given."""
    try:
        value = read.value(body or b"")
    except ValueError:
        return False
    return value is not None and (expected is None or value == expected.first(expected.size))


def described(code: int, body: bytes) -> str:
    """Describe an unexpected response, for the message of a `StatusError`."""
    text = message_line(" ".join(body[:1024].decode("utf-8", "replace").split()), 80)
    return f"answers {code} with {text!r}" if text else f"answers {code}, empty"


def message_line(text: object, max_chars: int = 60) -> str:
    """Reduce a server's or plug-in's message to a `line` without secrets. Names and addresses take `line` itself."""
    return line(hide_in_message(text), max_chars) if isinstance(text, str) else ""


def line(text: object, most: int = 60) -> str:
    """Reduce a server's text to at most ``most`` printable ASCII characters; empty if it is not a string."""
    if not isinstance(text, str):
        return ""
    return "".join(char for char in text[:most] if char.isascii() and char.isprintable()).strip()
