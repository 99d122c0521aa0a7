"""The optional interfaces of a system that lists its members, reports failed ones, or names the one that responds."""

from dataclasses import dataclass
from typing import Protocol, runtime_checkable

from confman_tui.systems.interface import HttpRequest

MAX_MEMBERS = 64


@dataclass(frozen=True, slots=True)
class RaftMember:
    """One member of a Raft cluster. All text is printable ASCII."""

    id: str
    """The ID as the system's tools print it: hexadecimal on etcd, the node ID on Consul, the URL on Confman."""
    name: str
    """The configured name. An etcd member that has never started has no name yet, so its ID is used."""
    raft_id: str
    """The ID by which status responses refer to the member (`Status.member`, `Status.leader`)."""
    voter: bool = True
    client_urls: tuple[str, ...] = ()
    """The advertised URLs. Never send requests there: use `endpoint`."""
    endpoint: str | None = None
    """The configured or discovered URL at which this program reaches the member; None if there is none."""

    @property
    def address(self) -> str:
        """The member's advertised ``host:port``, for messages; empty if it has none yet."""
        if self.client_urls:
            return self.client_urls[0].split("://")[-1]
        return self.raft_id if ":" in self.raft_id else ""

    @property
    def label(self) -> str:
        """The member's endpoint or, without one, ``name@host:port``, which is deliberately not a usable URL."""
        return self.endpoint or (f"{self.name}@{self.address}" if self.address not in ("", self.name) else self.name)


@dataclass(frozen=True, slots=True)
class MemberCount:
    """All that a member list without IDs tells: how many members there are, and how many of them vote."""

    members: int
    voters: int


@dataclass(frozen=True, slots=True)
class MemberList:
    """The cluster's members according to one node, and the cluster's ID (empty if the system has none)."""

    members: tuple[RaftMember, ...]
    cluster_id: str = ""
    count: MemberCount | None = None
    """Set instead of ``members`` if the list has no IDs."""
    names: tuple[str, ...] = ()
    """The addresses or names in a list without IDs."""

    @property
    def identity(self) -> tuple[str, ...]:
        """The cluster's ID or, without one, its members' IDs (as `Status.identity`)."""
        return (self.cluster_id,) if self.cluster_id else tuple(member.id for member in self.members) or self.names


@dataclass(frozen=True, slots=True)
class LeaderContact:
    """A follower that the leader hears from. All text is printable ASCII."""

    url: str
    """The base URL that it advertises to clients."""
    problem: str = ""
    """Why the leader can't send it the log; empty if it can."""
    endpoint: str | None = None
    """The endpoint that is certain to be this follower."""
    problem_s: float = 0.0
    """For how many seconds the problem had shown when the leader was asked."""


@dataclass(frozen=True, slots=True)
class ContactReport:
    """The leader's contacts with its followers, as requested at the time ``at``."""

    at: float
    contacts: tuple[LeaderContact, ...] = ()
    not_checked: str = ""
    """Why the leader does not tell them."""


@runtime_checkable
class ListsMembers(Protocol):
    members_request: HttpRequest
    """The request for the member list. A node serves it from its own state, so it works without a leader."""
    members_rejoin: bool
    """Whether a removed member rejoins the cluster automatically when its process restarts."""
    members_permission: str
    """The permission that `members_request` needs, as text for the error message if it is denied."""

    def members(self, body: bytes) -> MemberList:
        """Parse the body of a 200. Raises ValueError, KeyError or TypeError if it is malformed."""


@runtime_checkable
class NamesResponder(Protocol):
    """A `System` whose responses say which member gave them, even through a load balancer."""

    def responder(self, body: bytes) -> str:
        """Return the `RaftMember.id` in the response to a read or write; empty if it has none, as an error does."""


@runtime_checkable
class ReportsLiveness(Protocol):
    liveness_request: HttpRequest

    def failed_members(self, body: bytes) -> tuple[str, ...]:
        """Return the failed members' IDs from a response of any status. Raises ValueError, KeyError or TypeError."""
