"""Decides which nodes have caught up, why others have not, and how long to wait for them. No I/O. A caught-up node is
ready and reports the current leader and term. A key missing on any other node does not prove a lost write."""

from collections.abc import Collection, Mapping

import msgspec

from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import (
    HEALTHY_STATES,
    NO_RESPONSE_STATES,
    REFUSAL_STATES,
    STATE_TEXT,
    ClusterView,
    NodeState,
    NodeView,
    Poll,
)

REREAD_S = 5.0
"""How long a node that has caught up may still return old data."""
GIVE_UP_AFTER_DOWN_S = 5.0
"""A node that has denied our polls for longer than this is not waited for: time does not fix credentials."""


def why_behind(view: ClusterView, node: NodeView) -> str:
    """Return why a node has not caught up, such as ``not ready``; empty if it has caught up."""
    if node.state in NO_RESPONSE_STATES | REFUSAL_STATES:
        return STATE_TEXT[node.state]
    if not node.ready:
        return STATE_TEXT[NodeState.NOT_READY]
    if node.state not in HEALTHY_STATES:
        return STATE_TEXT[node.state]
    if view.leader is None:
        elsewhere = view.unconfigured_leader
        return f"with a leader that is not among --nodes, {elsewhere}" if elsewhere else "without a leader"
    if node.names_leader != view.leader:
        return "naming another leader"
    # The terms can be compared only if both are known. A leader that is known only through its followers has no current
    # term of its own, so naming that leader is enough.
    if view.leader_has_no_endpoint or view.leader_is_unreachable or node.term is None:
        return ""
    return "" if node.term == view.node(view.leader).term else "in another term than the leader"


class LaggingNode(msgspec.Struct, frozen=True):
    """A node that has not caught up, with the reason (``why``) and the time at which it fell behind (``since``)."""

    node: str
    why: str
    since: float
    responds: bool

    def describe(self, now: float, waiting_since: float | None = None) -> str:
        """Return text such as ``not ready for 30 s``, plus the time since ``waiting_since`` if that is longer."""
        behind_s = max(0.0, now - self.since)
        text = f"{self.why} for {behind_s:.0f} s"
        if waiting_since is not None and now - waiting_since > behind_s + 1.0:
            text += f", not caught up for {now - waiting_since:.0f} s"
        return text


class LogPositions:
    """How far the leader's log is committed and each node's is applied, on systems that report that."""

    def __init__(self) -> None:
        self.committed = 0
        """The leader's commit index or, if it reports none, its applied index; 0 if unknown."""
        self._applied: dict[str, int] = {}

    def record_poll(self, poll: Poll, view: ClusterView) -> None:
        if (vitals := poll.vitals) is None:
            return
        if vitals.applied_index is not None:
            self._applied[poll.node] = vitals.applied_index
        if poll.node == view.write_endpoint:
            self.committed = vitals.commit_index or vitals.applied_index or 0

    def applied_by(self, node: str) -> int | None:
        return self._applied.get(node)

    def is_behind(self, node: str, index: int) -> bool:
        """Return whether the node's last reported applied index is below ``index``; False if it reports none."""
        return self._applied.get(node, index) < index


class CatchUpTracker:
    """Tracks which nodes lag behind, and since when, from cluster views in time order."""

    def __init__(self) -> None:
        self._since: dict[str, tuple[str, float]] = {}

    def lagging_nodes(
        self, view: ClusterView, restored_at: Mapping[str, float] | None = None
    ) -> tuple[LaggingNode, ...]:
        """Return the nodes that have not caught up. ``restored_at`` maps nodes to the time when their fault was undone;
        a node's lag counts from then at the earliest."""
        found = []
        for node in view.present:
            why = why_behind(view, node)
            before, since = self._since.get(node.node, ("", view.at))
            if why != before:
                # A follower's state may be older than its wrong leader or term, so the time is counted here.
                since = view.at if node.state in HEALTHY_STATES or node.since is None else node.since
                self._since[node.node] = (why, since)
            if why:
                since = max(since, (restored_at or {}).get(node.node, since))
                responds = node.state not in (*NO_RESPONSE_STATES, NodeState.DENIED)
                found.append(LaggingNode(node.node, why, since, responds))
        return tuple(found)


def nodes_to_wait_for(
    lagging: Collection[LaggingNode],
    membership: Membership,
    faulted: Collection[str],
    now: float,
    wait_s: float,
    run_started_at: float = 0.0,
) -> tuple[LaggingNode, ...]:
    """Return the lagging nodes that are worth waiting for; none if a quorum can't recover. A node is waited for until
    it has lagged or been down for ``wait_s``. Nodes that were down before the run
    or still have an injected fault (``faulted``) are skipped. Members without an endpoint count as up."""
    down_since = max(run_started_at, now - wait_s)
    able = [one for one in lagging if one.node not in faulted and (one.responds or one.since > down_since)]
    lost = membership.votes(one.node for one in lagging if one not in able)
    if len(membership.voters) - lost < membership.quorum:
        return ()
    return tuple(one for one in able if now - one.since < wait_s)
