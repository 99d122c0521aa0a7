"""What the election meter needs to know about injected faults; `confman_tui.faults.fault_log` knows it."""

from __future__ import annotations

from typing import Protocol

from confman_tui.cluster.elections import Fault

SLACK_S = 0.5
"""A poll sent this long before a fault may still be the first to be affected: a poll's deadline."""


class InjectedFaults(Protocol):
    """The faults that this program injected."""

    @property
    def isolated(self) -> frozenset[str]:
        """Nodes that get no Raft messages: they respond, but can't agree on a leader."""

    def blame(self, old_leader: str, lost: float) -> Fault | None:
        """The fault that explains why ``old_leader`` was lost at ``lost``: one on the leader, or one that removed the
        quorum. Each fault explains only one election."""

    def suspect(self, lost: float) -> str:
        """What else we did that may have cost a leader its leadership at ``lost``; empty if nothing."""
