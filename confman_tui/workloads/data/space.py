"""What is left of a cluster's quota. A cluster that has used it up refuses everybody's writes until an operator has
freed some, so nothing is begun that would not fit, and a run is stopped before that."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from dataclasses import dataclass

from confman_tui.clients.client import ConfmanClient
from confman_tui.core.errors import UsageError
from confman_tui.settings.values import size_words

_ENTRY_BYTES, _UNUSED_BYTES = 200, 4096
"""An entry takes room for its key and revisions, and leaves up to a page of the store unused."""


@dataclass(frozen=True, slots=True)
class Space:
    """The room on the fullest node."""

    left: int | None = None
    """In bytes; None: there is no limit, or it is not known."""

    @classmethod
    async def on(cls, client: ConfmanClient, nodes: Iterable[str]) -> Space:
        """Ask these nodes, if their system has a quota."""
        found = await asyncio.gather(*map(client.space_left, nodes))
        return cls(min((left for left in found if left is not None), default=None))

    def holds(self, entries: float, value_bytes: int) -> bool:
        """Whether this many new entries fit."""
        return self.left is None or stored_bytes(entries, value_bytes) <= self.left

    def check(self, what: str, entries: float, value_bytes: int) -> None:
        """Raise UsageError unless they fit; ``what`` writes them."""
        self.check_bytes(what, stored_bytes(entries, value_bytes))

    def check_bytes(self, what: str, size: int) -> None:
        """Raise UsageError unless this many bytes fit."""
        if self.left is not None and size > self.left:
            raise UsageError(
                f"{what} would take up to {size_words(size)} on each node, and "
                f"{size_words(self.left or 0)} of the cluster's quota is left: write less, or compact its history"
            )


def stored_bytes(entries: float, value_bytes: int) -> int:
    """An upper estimate of what this many writes add to a node's database."""
    return round(entries * (value_bytes + _ENTRY_BYTES + min(value_bytes, _UNUSED_BYTES)))
