"""What one Raft system has of its own, as seen by a client: how it is asked, and what its answers mean.

No I/O: two HTTP stacks send these requests, httpx in `cluster` and geventhttpclient in `load`. Entries stand in
namespaces; a system without namespaces puts their names in front of its keys.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from typing import NamedTuple, Protocol, TypeVar

from confman_tui.core.protocol_names import protocol_remark
from confman_tui.systems.vitals import HealthLimits, HealthSeries, Vitals

T_co = TypeVar("T_co", covariant=True)

HTTP, GRPC = "http", "grpc"
"""The protocols. Requests are always written as HTTP; `confman_tui.clients.grpc` translates those of etcd."""

BATCH_ENTRIES, BATCH_BYTES = 64, 256 * 1024
"""What every system with transactions takes in one."""


class Meaning(StrEnum):
    """What an answer means."""

    DONE = "done"
    """It was carried out, if the answer's body is what was asked for (`Read.is_in`, `Writer.is_done`)."""
    MISSING = "missing"
    """There is no such entry or namespace."""
    CONFLICT = "conflict"
    """A compare-and-swap found another revision."""
    ELSEWHERE = "elsewhere"
    """Another node takes this request: the one that ``Location`` names."""
    NO_LEADER = "no_leader"
    """The node knows no leader: ask again later."""
    NOT_REPLICATED = "not_replicated"
    """The cluster did not confirm it in time."""
    BUSY = "busy"
    """The node has too much to do: ask again later."""
    FULL = "full"
    """The cluster's space is used up, until somebody frees it."""
    LOGIN = "login"
    """API key or token: missing, wrong or expired. With a user, log in again and repeat the request."""
    FORBIDDEN = "forbidden"
    """This API key or user may not do that."""
    REJECTED = "rejected"
    """The system refuses this request, or fails on it."""
    FOREIGN = "foreign"
    """Nothing that this system answers."""


UNKNOWN_CLIENT = (Meaning.LOGIN, Meaning.FORBIDDEN)
"""What a request without a key or token is answered with: behind a client certificate, it is the latter."""


class Outcome(NamedTuple):
    """The outcome of a request according to its answer."""

    meaning: Meaning
    not_done: bool
    """Whether a write was certainly not carried out, and never will be. Where this is False and the meaning is not
    `Meaning.DONE`, its fate is unknown."""
    text: str = ""
    """The server's reason: a short line of printable ASCII, or empty."""


class Request(NamedTuple):
    """One HTTP request."""

    method: str
    path: str
    """With special characters escaped."""
    body: bytes | None = None
    headers: Mapping[str, str] = {}
    """Besides those of `System.headers`."""


@dataclass(frozen=True, slots=True)
class Namespace:
    """A namespace, as listed."""

    path: str
    description: str | None = None
    owner: str | None = None


@dataclass(frozen=True, slots=True)
class Entry:
    """One entry."""

    namespace: str
    key: str
    value: str = field(repr=False)


@dataclass(frozen=True, slots=True)
class Account:
    """A user of a system that has tokens (`System.login`)."""

    user: str
    password: str = field(repr=False)
    token: str = field(default="", repr=False)
    """Of an earlier login, to begin with."""

    @classmethod
    def of(cls, user: str | None, password: str | None) -> Account | None:
        """The account of this user; None without one."""
        return cls(user, password) if user and password else None


@dataclass(frozen=True, slots=True)
class Access:
    """How a cluster is asked, besides its addresses and the API key. Can be sent to other processes."""

    system: str = "confman"
    """What the nodes are: a reference of `confman_tui.systems.registry`."""
    account: Account | None = None
    """Gets tokens, where the system has them."""
    consistency: str = ""
    """What reads ask for: one of `Facts.consistencies`; empty: the system's default."""
    protocol: str = HTTP


@dataclass(frozen=True, slots=True)
class Status:
    """What a node says of itself and of its leader."""

    leads: bool
    ready: bool
    """Whether it knows a leader. (Writes may fail all the same.)"""
    term: int | None
    leader: str | None
    """The leader, as nodes name each other: by base URL or by member ID."""
    member: str | None = None
    """The name under which others name this node as `leader`; None where they use its address."""
    version: str = ""
    """Of the node's program; empty where it does not say."""
    identity: tuple[str, ...] = field(default=(), compare=False)
    """The cluster's ID or, without one, its members' IDs: nodes of one cluster share at least one. Empty: unknown."""
    learner: bool = False
    """Whether it replicates the log but refuses clients' requests."""
    proxy: bool = False
    """Whether it only forwards requests to the members. It then knows no term."""
    connection_limit: int | None = field(default=None, compare=False)
    """Connections that it accepts from one address; 0: any number; None: it does not say."""
    vitals: Vitals | None = field(default=None, compare=False)
    """None if the system has none, or this status is remembered from an earlier response."""
    detail: str = ""
    """Why it is not ready, if it says so."""


class StatusError(ValueError):
    """An answer is no status; the text continues a sentence that begins with the node's name."""

    def __init__(self, text: str, *, foreign: bool) -> None:
        super().__init__(text)
        self.foreign = foreign
        """Whether another program answered. Otherwise it is this system with impossible values."""


class KnownValue(NamedTuple):
    """A value that an entry must have. It is computed when it is needed, because there may be a million of them."""

    size: int
    """In characters, which are printable ASCII without quotes and backslashes."""
    first: Callable[[int], str]
    """Returns its first characters."""


class Read(Protocol):
    """Reads one entry, as often as needed."""

    @property
    def request(self) -> Request:
        """Method and headers are the same objects for all reads of the same consistency."""

    def is_in(self, body: bytes | None) -> bool:
        """Whether the body of a 200 is this entry, with its known value where there is one."""

    def value(self, body: bytes) -> str | None:
        """The value in the body of a 200; None: there is no such entry. Raises ValueError if it is something else."""


class Listing(Protocol[T_co]):
    """Reads a list of any length, as its bytes come, with as many requests as it takes."""

    request: Request | None
    """The next request; None: the list is complete."""

    def feed(self, data: bytes) -> Iterable[T_co]:
        """The items that these bytes of a 200 complete. Raises ValueError, KeyError or TypeError if it is no list."""

    def end(self) -> Iterable[T_co]:
        """The remaining items of this answer; sets the next request. Raises as `feed` does, also if it is cut short."""


class Writer(Protocol):
    """Writes entries of one namespace whose keys have a common beginning."""

    method: str
    headers: Mapping[str, str]

    def __call__(self, rest: str, value: bytes) -> tuple[str, bytes, bytes]:
        """Path, body and proof of a write.

        Args:
            rest: the rest of the key: letters, digits, hyphens.
            value: as `System.encoded` returned it.
        """

    def is_done(self, body: bytes | None, proof: bytes) -> bool:
        """Whether the body of a 200 confirms the write with this proof."""


@dataclass(frozen=True, slots=True)
class Facts:
    """What is fixed for a system."""

    name: str
    """In options, settings and files: ``etcd``."""
    title: str
    """In sentences."""
    ports: tuple[int, ...]
    """On which the nodes of a cluster on one host listen by default."""
    largest_value: int
    """Bytes of the largest value."""
    any_node_writes: bool
    """Whether followers take writes and pass them on; otherwise they name the leader."""
    request_timeout_s: float
    """How long the load waits for an answer by default, in seconds: longer than nodes take to give up a write."""
    takes_key: bool
    """Whether requests carry an API key or a token that lasts; otherwise users log in, or nobody is asked."""
    consistencies: tuple[str, ...]
    """What a read can ask for, the default first. Empty: the nodes decide."""
    has_namespaces: bool
    """Otherwise they are only beginnings of keys, and need not be created."""
    ignores_case: bool
    """Whether names of namespaces that differ in case mean the same one."""
    longest_election_timeout_s: float
    """How long a follower waits for its leader at most, with the system's defaults, in seconds."""
    remarks: Mapping[int, str] = field(default_factory=dict)
    """What limits a run's figures, by the least size of written values in bytes; 0: of every run."""
    compresses: bool = False
    """Whether `largest_value` counts after compression."""
    stale_reads: Mapping[str, str] = field(default_factory=dict, kw_only=True)
    """By consistency (empty if there is no choice): why reads may be stale, or empty if they are promised to be
    linearizable. For a consistency that is left out, the promise is reported as unknown."""
    after_cleaning: str = ""
    """What stays when all entries were removed, in words."""
    advice: Mapping[Meaning, str] = field(default_factory=dict)
    """What the user can do about a refused request, to stand behind a colon."""
    advice_by_reason: Mapping[str, str] = field(default_factory=dict)
    """Replaces `advice` where the server's reason contains the key."""
    connection_limit: int = 0
    """Connections that a node accepts from one address by default; 0: any number."""
    connection_limit_setting: str = ""
    """The name of the server's setting for that."""
    protocols: Mapping[str, str] = field(default_factory=dict)
    """What each protocol is called in results, where there is a choice."""

    def remarks_on(self, written_bytes: int, protocol: str) -> tuple[str, ...]:
        """The remarks on a run that wrote values of this size."""
        named = [protocol_remark(self.protocols[protocol])] if protocol in self.protocols else []
        return (*named, *(text for least, text in self.remarks.items() if written_bytes >= least))

    def explain(self, outcome: Outcome) -> str:
        """The server's reason for a refusal, followed by the advice for it; empty if there is no advice."""
        specific = (advice for part, advice in self.advice_by_reason.items() if part in outcome.text)
        advice = next(specific, self.advice.get(outcome.meaning, ""))
        return f"{outcome.text}; {advice}" if advice and outcome.text else advice

    limits: HealthLimits = field(default_factory=HealthLimits)
    transfers_leadership: bool = False
    """Whether a leader can hand over to a follower, on request or when it shuts down."""
    lists_keys: bool = True
    is_plugin: bool = False
    """Whether it is a `confman_tui.plugin.Plugin`, for which not even a 200 is assumed to be a success."""


class Series(NamedTuple):
    """One of a node's metrics in Prometheus' text format."""

    name: str
    """How its lines begin. What stands between a histogram's name and its ``_sum`` may differ."""
    label: str = ""
    """Only lines with this label, as it stands there: ``op="Put"``."""
    ms: float = 1.0
    """Milliseconds in one of its units, if it has durations."""
    largest: bool = False
    """Whether the largest of its numbers counts, not their sum."""


@dataclass(frozen=True, slots=True)
class Metrics:
    """A node's own metrics."""

    path: str
    """Empty if the system has none."""
    series: Mapping[str, Sequence[Series]]
    """By field of `confman_tui.clients.metrics.totals.NodeTotals`: what is summed there."""
    space: tuple[Series, Series] | None = None
    """Bytes that the node may store, and those in use; None: there is no such limit."""
    health: HealthSeries = field(default_factory=HealthSeries)


class StatusReader(Protocol):
    """Follows one node's `Status` from poll to poll. It may remember earlier answers: it is replaced when a poll fails,
    and when any node's term changes."""

    status_request: Request
    """What to ask next."""

    def status(self, code: int, body: bytes) -> Status | None:
        """The status by the answer to that; None: the next request is needed too. Raises StatusError."""


class System(Protocol):
    """One Raft system."""

    facts: Facts
    metrics: Metrics
    status_request: Request
    """Asks a node for its `Status`; answered from its memory."""

    def status(self, code: int, body: bytes) -> Status:
        """A node's status, from its answer with this HTTP status. Raises StatusError."""

    def status_reader(self) -> StatusReader:
        """For the polls of one node."""

    def headers(self, secret: str) -> dict[str, str]:
        """The headers of each request. ``secret``: the API key or the token; empty: none."""

    def login(self, account: Account) -> Request | None:
        """Asks for a token; None: the system has none."""

    def token(self, body: bytes) -> str:
        """The token in the body of a 200 to `login`. Raises ValueError."""

    def outcome(self, code: int, body: bytes | None) -> Outcome:
        """What an answer with this HTTP status means. Never raises."""

    def encoded(self, value: bytes) -> bytes:
        """A value, in UTF-8, as it stands in a request's body."""

    def writer(self, namespace: str, beginning: str) -> Writer:
        """Writes entries of this namespace whose keys begin so."""

    def batch(self, entries: Sequence[Entry]) -> Request | None:
        """Writes all these entries or none: up to `BATCH_ENTRIES`, whose values have `BATCH_BYTES` at most. None: the
        system takes one at a time."""

    def read(
        self, namespace: str, key: str, known: KnownValue | None = None, *, compared: int = 0, consistency: str = ""
    ) -> Read:
        """Reads an entry.

        Args:
            namespace: of the entry.
            key: of the entry.
            known: its value; None: any value counts.
            compared: how many of its first characters `Read.is_in` keeps to compare each answer with, at most.
            consistency: one of the system's; empty: its default.
        """

    def create(self, namespace: str, description: str | None, owner: str | None) -> Request | None:
        """Creates or changes a namespace; None: the system has none, so that its first entry creates it."""

    def delete(self, namespace: str, key: str | None = None) -> Request:
        """Deletes an entry, or the namespace with all its entries."""

    def entries(self, namespace: str, *, values: bool = True) -> Listing[Entry]:
        """The entries of a namespace. ``values``: whether their values are needed."""

    def namespaces(self, among: Sequence[str]) -> Listing[Namespace]:
        """All namespaces; where the system has none, those of ``among`` that have entries."""

    def count(self, beginning: str, without: Sequence[str]) -> Listing[int]:
        """Numbers whose sum is that of the entries in all namespaces whose name begins so, ``without`` these."""


def described(code: int, body: bytes) -> str:
    """An answer of something else in words, for `StatusError`."""
    text = line(" ".join(body[:1024].decode("utf-8", "replace").split()), 80)
    return f"answers {code} with {text!r}" if text else f"answers {code}, empty"


def line(text: object, most: int = 60) -> str:
    """Text from a server as a short line of printable ASCII; empty if it is no text."""
    if not isinstance(text, str):
        return ""
    return "".join(char for char in text[:most] if char.isascii() and char.isprintable()).strip()
