"""Keeps since when each node has had its role, across the polls that show nothing of it. No I/O."""

from dataclasses import replace

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.leader_loss import PresumedLoss, as_follower
from confman_tui.cluster.leadership import LeaderTracker
from confman_tui.cluster.node_record import NodeRecord
from confman_tui.cluster.states import FAILED_STATES, REFUSAL_STATES, NodeState


def update_role_since(node: NodeRecord, tracker: LeaderTracker, loss: PresumedLoss | None, at: float) -> None:
    """Set the node's `NodeView.role_since` after any node's poll, which was sent at the time ``at``.

    A poll that times out, is throttled or gets an error ends no role, neither the node's nor that of its followers. A
    role ends when the node reports another, leads another term, or is down. A silent leader's also ends when another
    node leads, since a system without terms shows no more of an election.
    """
    view = node.view if loss is None else as_follower(node.view, loss.leader)
    if view.state in FAILED_STATES | REFUSAL_STATES:
        is_deposed = node.role is not None and node.role[0] is NodeState.LEADER and tracker.last_leader != node.url
        is_down = node.poll is not None and node.poll.kind is PollKind.REFUSED
        if is_deposed or is_down:
            node.role = None
        return
    predates_leader = tracker.leader is not None and not node.polled_after(tracker.leader_since)
    if view.state is NodeState.NOT_READY and view.has_only_role and predates_leader:
        return  # its readiness is assumed from the leader's claim, which has only just come back
    role = (view.state, view.term if view.state is NodeState.LEADER else None)
    if role != node.role:
        node.role = role
        node.view = replace(node.view, role_since=at)
