"""Optional read-only health checks that show whether a member works. In this module, a "sign" is one such check."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple, Protocol, runtime_checkable

from confman_tui.systems.interface import Request
from confman_tui.systems.members import MemberList


class Sign(NamedTuple):
    """A health check: a request, and the test of its response."""

    request: Request
    holds: Callable[[int, bytes], bool | None]
    """Takes the HTTP status and body, and returns whether the check passed; None if unclear. Never raises."""
    as_client: bool = False
    """Whether the request is sent with credentials and follows a redirect, like a client's."""


class DataHash(NamedTuple):
    """The request and parser for a hash of a member's data at one revision, used to compare members."""

    request: Callable[[int], Request]
    """Builds the request, given the revision."""
    parse: Callable[[bytes], tuple[int, int]]
    """Parses the body of a 200 response into (compacted revision, hash). Raises ValueError, KeyError or TypeError."""


@dataclass(frozen=True, slots=True)
class Signs:
    """The health checks that a system offers besides its status; None where it has no such check."""

    serves: Sign
    """Checks that the member serves a linearizable request, without reading any of the user's keys."""
    serves_without_status: Sign | None = None
    """The `serves` check over another protocol, for a member whose status request hangs."""
    responds: Sign | None = None
    """Checks only that the process responds; it passes even if the disk hangs."""
    data_hash: DataHash | None = None
    members_in_status: Callable[[bytes], MemberList] | None = None
    """Parses the members from a status response if listing them is forbidden. Raises as `DataHash.parse` does."""


@runtime_checkable
class OffersSigns(Protocol):
    signs: Signs


def signs_of(system: object) -> Signs | None:
    return system.signs if isinstance(system, OffersSigns) else None
