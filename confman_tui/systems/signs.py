"""The optional ability of a system to show, read-only, that a member works. Without it, that evidence is unknown."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple, Protocol, runtime_checkable

from confman_tui.systems.interface import Request
from confman_tui.systems.members import MemberList


class Sign(NamedTuple):
    """A request, and what its response shows."""

    request: Request
    holds: Callable[[int, bytes], bool | None]
    """Takes the HTTP status and the body, and never raises. None: the response shows neither."""
    as_client: bool = False
    """Whether it is sent with credentials and follows a redirect."""


class DataHash(NamedTuple):
    """How to get a hash of a member's data."""

    request: Callable[[int], Request]
    """Takes the revision."""
    parse: Callable[[bytes], tuple[int, int]]
    """Returns the compacted revision and the hash in a 200. Raises ValueError, KeyError or TypeError."""


@dataclass(frozen=True, slots=True)
class Signs:
    """What a system offers besides its status. None: it has no such sign."""

    serves: Sign
    """A linearizable request that reads none of the user's keys."""
    serves_without_status: Sign | None = None
    """The same over another protocol, for a member whose status request hangs."""
    responds: Sign | None = None
    """Holds as long as the process runs, whatever its disk does."""
    data_hash: DataHash | None = None
    members_in_status: Callable[[bytes], MemberList] | None = None
    """Parses a status response, for clients that may not read the member list. Raises as `DataHash.parse` does."""


@runtime_checkable
class OffersSigns(Protocol):
    """A `System` with such signs."""

    signs: Signs


def signs_of(system: object) -> Signs | None:
    """Return a system's signs, or None if it offers none."""
    return system.signs if isinstance(system, OffersSigns) else None
