"""Optional read-only health checks that show whether a member works. In this module, a "sign" is one such check."""

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import NamedTuple, Protocol, runtime_checkable

from confman_tui.systems.interface import HttpRequest, Meaning, System
from confman_tui.systems.members import MemberList
from confman_tui.systems.refusals import outcome_of

UNUSED_KEY = "bench-health-check", "key-none"
"""In a namespace of its own, because on Confman a read costs more the more keys its namespace has."""


class Sign(NamedTuple):
    """A health check: a request, and the test of its response."""

    request: HttpRequest
    holds: Callable[[int, bytes], bool | None]
    """Takes the HTTP status and body, and returns whether the check passed; None if unclear. Never raises."""
    as_client: bool = False
    """Whether the request is sent with credentials and follows a redirect, like a client's."""
    needs_quorum: bool = True
    """False if a node can pass on its own, so that passing shows nothing about the rest of the cluster."""
    leader_only: bool = False
    """Whether followers are not meant to pass."""


class HashResponse(NamedTuple):
    """A hash of the revisions after ``compacted``, from a member that is at ``latest_revision``."""

    compacted: int
    value: int
    latest_revision: int


class DataHash(NamedTuple):
    """The request and parser for a hash of a member's data at one revision, used to compare members."""

    request: Callable[[int], HttpRequest]
    """Builds the request, given the revision; 0 for the latest."""
    parse: Callable[[bytes], HashResponse]
    """Parses the body of a 200 response. Raises ValueError, KeyError or TypeError."""


class PublicIdentity(NamedTuple):
    """The request and parser for names of which the nodes of one cluster share at least one."""

    request: HttpRequest
    parse: Callable[[bytes], tuple[str, ...]]
    """Parses the body of a 200 response. Raises ValueError or TypeError."""


@dataclass(frozen=True, slots=True)
class Signs:
    """The health checks that a system offers besides its status; None where it has no such check."""

    serves: Sign
    """Checks that the member serves a linearizable request, without reading any of the user's keys."""
    serves_without_status: Sign | None = None
    """The `serves` check over another protocol, for a member whose status request hangs."""
    responds: Sign | None = None
    """Checks only that the process responds; it, or `responds_otherwise`, passes even if the disk hangs."""
    data_hash: DataHash | None = None
    members_in_status: Callable[[bytes], MemberList] | None = None
    """Parses the members from a status response if listing them is forbidden. Raises as `DataHash.parse` does."""
    responds_otherwise: Sign | None = None
    has_leader: Sign | None = None
    """Fails if a member that denies its status says that it has no leader. It needs no valid token."""
    public_identity: PublicIdentity | None = None
    """Replaces `Status.identity` without credentials, if the status may need some."""
    without_user: Mapping[str, str] = field(default_factory=dict)
    """The headers by which a request without a token has no user, not even that of a client certificate."""

    @property
    def of_life(self) -> tuple[Sign, ...]:
        """The checks of which any one shows that the process responds."""
        return tuple(filter(None, (self.responds, self.responds_otherwise)))


@runtime_checkable
class OffersSigns(Protocol):
    signs: Signs


def signs_of(system: object) -> Signs | None:
    return system.signs if isinstance(system, OffersSigns) else None


def local_read_sign(system: System) -> Sign:
    """Return the `Signs.serves` check for a system without linearizable reads: a read of a key that doesn't exist."""
    read = system.read(*UNUSED_KEY)

    def is_answered(code: int, body: bytes) -> bool | None:
        outcome = outcome_of(system, code, body)
        if outcome.meaning is Meaning.DONE:
            with suppress(ValueError):
                read.value(body)
                return True
        return None if outcome.refusal else outcome.meaning is Meaning.MISSING

    return Sign(read.request, is_answered, as_client=True, needs_quorum=False, leader_only=system.facts.leader_only)
