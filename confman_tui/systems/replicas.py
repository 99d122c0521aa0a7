"""The optional interface of a `System` for reading one member's local copy of the data."""

from __future__ import annotations

from typing import Protocol, runtime_checkable

from confman_tui.systems.interface import Entry, Listing, Read, Request
from confman_tui.systems.vitals import Vitals


@runtime_checkable
class ForwardsReads(Protocol):
    """A system whose followers forward ordinary reads to the leader, so reading their own data takes other requests."""

    progress_request: Request

    def progress(self, body: bytes) -> Vitals:
        """Parse the commit and applied index from the response to `progress_request`. They are None on a node without a
        Raft log. Raises ValueError, KeyError or TypeError."""

    def local_read(self, namespace: str, key: str) -> Read: ...

    def local_entries(self, namespace: str) -> Listing[Entry]: ...
