"""Remembers the nodes on which a check has found other data than on the rest. No poll shows that."""

from collections.abc import Iterable

import msgspec

from confman_tui.cluster.health.findings.of_members import DataDiffers
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.states import ClusterView, NodeState


class _Incarnation(msgspec.Struct, frozen=True):
    """What tells a node from the one that replaces it. A mere restart changes none of this."""

    member_id: str
    cluster_identity: tuple[str, ...]
    term: int | None

    @classmethod
    def of(cls, node: str, view: ClusterView) -> _Incarnation:
        membership = view.membership
        member = membership.member(node) if membership.reported else None
        return cls("" if member is None else member.id, membership.identity, view.node(node).term)

    def is_replaced_by(self, present: _Incarnation) -> bool:
        if self.member_id and present.member_id and self.member_id != present.member_id:
            return True
        are_identified = self.cluster_identity and present.cluster_identity
        if are_identified and set(self.cluster_identity).isdisjoint(present.cluster_identity):
            return True
        # Raft stores the term, so it falls only on a node whose data was wiped.
        return self.term is not None and present.term is not None and present.term < self.term


class DifferingData:
    """A node stays here until a later check has found its data right, or it is rebuilt or removed."""

    def __init__(self) -> None:
        self._nodes: dict[str, _Incarnation] = {}

    def record_check(self, view: ClusterView, *, right: Iterable[str], differing: Iterable[str]) -> bool:
        """Return whether that changes anything. A node that the check did not read is in neither group."""
        before = set(self._nodes)
        for node in right:
            self._nodes.pop(node, None)
        for node in set(differing).intersection(view.membership.endpoints):
            self._nodes[node] = _Incarnation.of(node, view)
        return before != self._nodes.keys()

    def forget_rebuilt(self, view: ClusterView) -> None:
        """Call it for each changed view: a wiped node shows its low term only for a moment."""
        self._nodes = {
            node: found
            for node, found in self._nodes.items()
            if view.node(node).state is not NodeState.REMOVED and not found.is_replaced_by(_Incarnation.of(node, view))
        }

    def applied_to(self, health: ClusterHealth) -> ClusterHealth:
        return health.with_findings(
            DataDiffers(members=(member.name,), own_members=(member.own_name,) if member.own_name else ())
            for member in health.members
            if member.endpoint in self._nodes
        )
