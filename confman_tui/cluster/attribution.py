"""Finds the fault, caused by this program, that explains the loss of a leader. Pure."""

from __future__ import annotations

from dataclasses import dataclass

from confman_tui.cluster.elections import Fault, FaultKind
from confman_tui.settings.fault_kinds import AWAY, HURTING, ONE_WAY, WORSE_LINKS

SLACK_S = 0.5
"""A poll sent this long before a fault may still be the first to be affected: a poll's deadline."""
_UNDONE_KEPT_S = 60.0
_RETURN_DISTURBS_S = 5.0
"""A node that came back can start an election in a higher term for some of Confman's election timeouts."""
_DEAF = (FaultKind.ISOLATE, FaultKind.DEAFEN)


@dataclass(slots=True)
class _Done:
    fault: Fault
    undone: float | None = None
    used: bool = False
    """Whether it already explains an election."""


class FaultHistory:
    """Remembers the faults that this program caused and has not undone, or only recently."""

    def __init__(self, nodes: int) -> None:
        """
        Args:
            nodes: how many the cluster has.
        """
        self._nodes = nodes
        self._majority = nodes // 2 + 1
        self._done: list[_Done] = []

    def add(self, fault: Fault) -> None:
        """Take note of a fault or of its undoing."""
        if fault.kind in HURTING:
            if fault.kind is FaultKind.KILL:
                # A kill also ends a pause and cut links.
                self._undo(fault)
            self._done.append(_Done(fault))
            return
        self._undo(fault)
        self._done = [done for done in self._done if done.undone is None or fault.at - done.undone < _UNDONE_KEPT_S]

    def _undo(self, fault: Fault) -> None:
        for done in self._done:
            if done.fault.node == fault.node and done.undone is None:
                done.undone = fault.at

    @property
    def isolated(self) -> frozenset[str]:
        """Nodes that get no messages from others: they answer, but don't take part in the cluster's agreement."""
        return frozenset(done.fault.node for done in self._done if done.fault.kind in _DEAF and done.undone is None)

    def take(self, old_leader: str, lost: float) -> Fault | None:
        """The fault that explains why ``old_leader`` was lost at ``lost``: one on the leader, or one that left no
        majority. Each fault explains only one election."""
        standing = [
            done
            for done in self._done
            if done.fault.at <= lost + SLACK_S
            and (done.undone is None or done.undone >= lost)
            and not (done.fault.command is not None and done.fault.command.failed)
        ]
        found = next((done for done in reversed(standing) if done.fault.node == old_leader and not done.used), None)
        away = [done for done in standing if done.fault.kind in AWAY]
        if found is None and away and not away[-1].used:
            hurt = {done.fault.node for done in away}
            found = away[-1] if self._nodes - len(hurt) < self._majority else None
        if found is None:
            return None
        found.used = True
        return found.fault

    def suspect(self, lost: float) -> str:
        """What else we did that may have cost a leader its place at ``lost``, in words; empty without any."""
        for done in reversed(self._done):
            if done.undone is not None and 0.0 <= lost - done.undone < _RETURN_DISTURBS_S:
                return f"this program had ended the {done.fault.kind} of a node {lost - done.undone:.1f} s before"
            if done.undone is None and done.fault.at <= lost and done.fault.kind in (*ONE_WAY, *WORSE_LINKS):
                return f"this program was disturbing a node's links ({done.fault.kind})"
        return ""
