"""The public interface for adding a system: subclass `Plugin`. The manual's page on plug-ins has a whole example.

A plug-in builds requests and parses responses, and sends nothing itself. A method that needs a response is a generator:
``response = yield Request(...)``.
"""

from abc import ABC, abstractmethod
from collections.abc import Generator, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field
from enum import Enum, auto
from typing import Any

from confman_tui.core.nesting import parse_json

__all__ = [
    "FollowerContact",
    "Member",
    "NodeStatus",
    "Outcome",
    "Plugin",
    "PluginError",
    "Request",
    "Response",
    "Steps",
]


class PluginError(Exception):
    """A problem that the user can fix, such as a wrong option; the text is shown as it is."""


@dataclass(frozen=True, slots=True)
class Request:
    """An HTTP request to the node that the program chooses."""

    method: str
    path: str
    """Begins with a slash, and may have a query."""
    body: str | bytes | None = None
    _: KW_ONLY
    json: object = None
    """Sent as the body, with its content type."""
    headers: Mapping[str, str] = field(default_factory=dict)
    cached: bool = False
    """For requests in `Plugin.status`: whether to reuse the node's successful response until the node fails a poll."""


@dataclass(frozen=True, slots=True)
class Response:
    """An HTTP response, without its headers."""

    status: int
    body: bytes

    @property
    def text(self) -> str:
        return self.body.decode("utf-8", "replace")

    def json(self) -> Any:
        return parse_json(self.body)


type Steps[T] = Generator[Request, Response, T]
"""The type of a method that yields requests, receives their responses and returns a result."""


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeStatus:
    """What one node reports about itself."""

    leader: str | int | None = None
    """The leader's ID or address; None or empty if the node knows no leader. If the store never tells it,
    ``is_leader`` alone is enough."""
    id: str | int | None = None
    """This node's own ID or address, in the same form as ``leader``."""
    is_leader: bool | None = None
    """Whether this node is the leader. Required if ``id`` is not given."""
    term: int | None = None
    commit_index: int | None = None
    applied_index: int | None = None
    version: str = ""
    not_ready: str = ""
    """Why the node takes no requests, such as ``sealed``."""
    cluster_id: str = ""
    """The same on all nodes of one cluster, and on no other node."""
    last_log_index: int | None = None
    """With ``commit_index``, it shows entries that wait for their commit."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Member:
    """One member of the cluster."""

    id: str | int | None = None
    """The member's `NodeStatus.id`. Without IDs the members are only counted."""
    name: str = ""
    voter: bool = True
    url: str = ""
    """The base URL that it advertises to clients."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FollowerContact:
    """A follower that the leader hears from."""

    url: str
    """The base URL that it advertises to clients."""
    problem: str = ""
    """Why the leader can't send it the log, such as a changed address; empty if it can."""
    problem_s: float = 0.0
    """For how many seconds the problem has shown, if it is reported only after a wait."""


class Outcome(Enum):
    """What a response means. Every outcome except `OK` and `UNAVAILABLE` says that a write was not applied; if such a
    write is found on the cluster later, the run fails."""

    OK = auto()
    MISSING = auto()
    CONFLICT = auto()
    """A compare-and-swap found another revision."""
    UNAUTHORIZED = auto()
    FORBIDDEN = auto()
    BUSY = auto()
    """The node throttles the client (HTTP 429), which says nothing about the cluster."""
    REJECTED = auto()
    """The request was refused for any other reason, such as being invalid."""
    UNAVAILABLE = auto()
    """No leader, or no quorum: a write may still be applied, and the request can be repeated."""


_DEFAULT_OUTCOMES = {
    408: Outcome.UNAVAILABLE,
    499: Outcome.UNAVAILABLE,  # the request was cancelled while it ran
    401: Outcome.UNAUTHORIZED,
    403: Outcome.FORBIDDEN,
    404: Outcome.MISSING,
    429: Outcome.BUSY,
}


class Plugin(ABC):
    """An HTTP key-value store on Raft. Keys look like ``bench-small-000/key-1f3a``; values are ASCII text."""

    name = ""
    """The system's name in messages and results; by default the class's name."""
    ports: Sequence[int] = ()
    """The nodes' default ports, used on this host if ``--nodes`` is not given."""
    options: Mapping[str, str] = {}
    """The keys that ``--system-option`` takes, with their defaults. An instance has the user's values."""
    election_timeout_s = 5.0
    """The max time that a follower waits for its leader before it starts an election."""
    request_timeout_s = 8.0
    max_value_bytes = 512 * 1024
    keeps_values_from = 0
    """The size in bytes from which a value stays on disk even after its key is deleted; 0 if none does."""
    forwards_requests = False
    """Whether followers pass requests on to the leader. Otherwise the load goes to the leader."""
    leader_only = False
    """Whether followers refuse `get` instead of serving, forwarding or redirecting it. Only the leader is then read."""
    reads_need_leader = True
    """Whether `get` fails on a node that has no working leader, so that a served `get` proves that the node works."""
    linearizable_reads = False
    """Whether the store promises that `get` never returns an outdated value. A stale read then fails the run."""
    get_reads_own_copy = False
    """Whether each node serves `get` from its own data, and never forwards or redirects it. See also `get_own_copy`."""
    advice: Mapping[str, str] = {}
    """What the user can do about an error, by a text within the first 100 characters of the response's body, or
    within `NodeStatus.not_ready`."""
    metrics_path = ""
    """The URL path of the nodes' Prometheus metrics; empty if there are none."""
    metrics: Mapping[str, str] = {}
    """Maps the program's metric names, such as ``flushes`` (WAL fsyncs), to the system's Prometheus series names."""

    @abstractmethod
    def status(self) -> Steps[NodeStatus]:
        """Request one node's own view of the cluster."""

    @abstractmethod
    def put(self, key: str, value: str) -> Request:
        """Build the request that creates or overwrites a key."""

    @abstractmethod
    def get(self, key: str) -> Steps[str | None]:
        """Read a key with exactly one request, and return its value, or None if it does not exist."""

    @abstractmethod
    def delete(self, key: str) -> Request:
        """Build the request that deletes one key permanently."""

    def outcome(self, response: Response) -> Outcome:
        """Classify the response to any request."""
        if response.status in (200, 201, 204):
            return Outcome.OK
        other = Outcome.REJECTED if 400 <= response.status < 500 else Outcome.UNAVAILABLE
        return _DEFAULT_OUTCOMES.get(response.status, other)

    def headers(self, secret: str) -> Mapping[str, str]:
        """Return the headers that carry the API key, or the token from `login`."""
        return {"Authorization": f"Bearer {secret}"}

    def supports(self, method: str) -> bool:
        """Whether one of the optional methods below can be used: by default, if the subclass has it."""
        return getattr(type(self), method) is not getattr(Plugin, method)

    def setup(self, writing: bool) -> Steps[Mapping[str, str] | None]:
        """Prepare the cluster once after connecting, and return any options that were detected. ``writing`` is False
        for commands that only monitor the cluster."""
        raise NotImplementedError

    def keys(self, prefix: str) -> Steps[Sequence[str]]:
        """List all keys that begin with a prefix such as ``bench-small-000/``."""
        raise NotImplementedError

    def get_own_copy(self, key: str) -> Steps[str | None]:
        """Read a key like `get`, but from the node's own data, however stale. Writes are then read back with this."""
        raise NotImplementedError

    def members(self) -> Steps[Sequence[Member]]:
        """List all members, including those that are down."""
        raise NotImplementedError

    def follower_contacts(self) -> Steps[Sequence[FollowerContact]]:
        """List the followers that the leader hears from. Leave out any of which it is unclear whether it is reached."""
        raise NotImplementedError

    def has_expired(self, key: str) -> Steps[bool]:
        """Return whether the store itself has deleted a key that `get` does not find, as after a time to live."""
        raise NotImplementedError

    def put_many(self, values: Mapping[str, str]) -> Request:
        """Build the request that writes up to 64 keys at once, for seeding."""
        raise NotImplementedError

    def login(self, user: str, password: str) -> Steps[str]:
        """Get a token with exactly one request."""
        raise NotImplementedError

    def token_ttl(self) -> Steps[float | None]:
        """Return the seconds until the API key expires, or None if it does not."""
        raise NotImplementedError

    def swap(self, key: str, revision: int, value: str) -> Request:
        """Build a compare-and-swap: write only if the key has this revision (0: only if it does not exist). The plug-in
        must also implement `revision`."""
        raise NotImplementedError

    def revision(self, response: Response) -> int | None:
        """Return the key's revision after a successful `get` or `swap`; None if the response to a swap has none."""
        raise NotImplementedError
