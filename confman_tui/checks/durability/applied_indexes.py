"""Decides what the nodes' applied indexes say about their data after a run. No I/O.

A node that lacks a write has either lost it, or not applied it yet. To tell which, the node's applied index is compared
with a *target*: an index by which the run's writes must have been applied. The result is the node's *standing*, from
which `patience` decides how long the node is waited for.

The targets are taken from the first reports that have them, and then stay, because probe writes keep moving the
indexes. They are taken anew when the leader changes: while there is no leader, perhaps no node knows what is committed.
"""

from collections.abc import Collection, Iterable, Mapping

from confman_tui.checks.durability.patience import CatchUp, NodeStanding
from confman_tui.systems.vitals import Vitals

_MAX_ENTRIES_WITHOUT_DATA = 8
"""A plug-in's applied index may skip entries, such as a new leader's, and so stay this far below its commit index."""


class AppliedIndexes:
    """The nodes' latest applied indexes, and the targets that they are compared with."""

    def __init__(self, *, may_skip_entries: bool) -> None:
        """``may_skip_entries``: a sound node's applied index may stay below the commit index, as with a plug-in."""
        self._may_skip_entries = may_skip_entries
        self._leader: str | None = None
        self._applied: dict[str, int] = {}
        # The three targets. 0 means that no report has supplied the target yet.
        self._highest_applied = 0
        self._committed = 0
        self._applied_by_right_node = 0

    def record(self, reports: Mapping[str, Vitals], leader: str | None, right_nodes: Collection[str] = ()) -> None:
        """Take the nodes' latest reports. ``right_nodes`` have returned the expected data."""
        if leader != self._leader:
            self._leader = leader
            self._highest_applied = 0
            self._committed = 0
            self._applied_by_right_node = 0
        self._applied = {
            node: report.applied_index for node, report in reports.items() if report.applied_index is not None
        }
        self._highest_applied = _target(self._highest_applied, self._applied.values())
        self._committed = _target(self._committed, (report.commit_index for report in reports.values()))
        self._applied_by_right_node = _target(self._applied_by_right_node, map(self._applied.get, right_nodes))

    def standing_before_reading(self, node: str) -> NodeStanding:
        """Return whether a node is still behind an index that every sound node reaches. Never confirms the node."""
        return self._compared_with(node, self._highest_applied if self._may_skip_entries else self._committed)

    def standing(self, node: str) -> NodeStanding:
        """Return how far a node that lacks data has caught up.

        The target is the commit index or, if no node reports one, the applied index of a node that has the data. The
        other nodes' applied indexes alone confirm nothing: after a power cut, all may be replaying their logs.

        With a commit index of 90, a node that has applied 90 is confirmed, and a node at 40 is behind. A plug-in's node
        at 89 is behind only if another node has got further, because entry 90 may have no data to apply. Otherwise
        it is unconfirmed, as is a node that reports no applied index.
        """
        target = self._committed or self._applied_by_right_node
        if self._applied.get(node, 0) >= target > 0:
            return NodeStanding(CatchUp.CONFIRMED)
        if self._may_skip_entries and target - self._applied.get(node, 0) <= _MAX_ENTRIES_WITHOUT_DATA:
            return self.standing_before_reading(node)
        return self._compared_with(node, target)

    def _compared_with(self, node: str, index: int) -> NodeStanding:
        missing = index - self._applied.get(node, index)
        if missing <= 0:
            return NodeStanding(CatchUp.UNCONFIRMED)
        return NodeStanding(CatchUp.BEHIND, f"{missing:,} log {'entry' if missing == 1 else 'entries'} behind")


def _target(earlier: int, indexes: Iterable[int | None]) -> int:
    """Return the target that was taken earlier, or else the highest index; 0 if there is none."""
    return earlier or max(filter(None, indexes), default=0)
