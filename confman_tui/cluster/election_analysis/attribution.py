"""The interface through which the election meter learns of injected faults; `FaultLog` implements it."""

from __future__ import annotations

from typing import Protocol

from confman_tui.cluster.elections import Fault

POLL_TOLERANCE_S = 0.5
"""A poll sent up to this long before a fault may still be affected by it. This equals the poll timeout."""


class InjectedFaults(Protocol):
    @property
    def isolated(self) -> frozenset[str]:
        """Nodes that get no Raft messages: they respond, but can't agree on a leader."""

    def blame(self, old_leader: str, lost: float) -> Fault | None:
        """Return the injected fault that explains losing ``old_leader`` at time ``lost``; each fault only once."""

    def suspect(self, lost: float) -> str:
        """Describe any other action of this program that may have deposed a leader at time ``lost``, or return ""."""
