"""Tells a leader whose polls fail from a leader that is known to be lost. No I/O.

A failed poll ends a node's leadership for the measurements and for routing. But a leader under heavy load may only
respond late. So the user is told of the loss only once the leader refuses a connection or reports another role, or
another node stops following it. Until then, `ViewMachine` keeps a `PresumedLoss`.
"""

from collections.abc import Mapping
from dataclasses import replace

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.node_record import NodeRecord
from confman_tui.cluster.states import ClusterView, NodeState, NodeView


class PresumedLoss:
    """The loss of the ``leader`` of ``term``, for as long as only its failed polls suggest it."""

    def __init__(self, leader: str, term: int) -> None:
        self.leader = leader
        self.term = term
        self._followers: set[str] = set()

    def is_confirmed_by(self, nodes: Mapping[str, NodeRecord]) -> bool:
        """Return whether the nodes' latest polls confirm the loss. Call after each poll: followers are remembered.

        The loss is certain if the leader has responded or refused the connection, if it has no poll to be late with, or
        if another node claims to lead this term or a later one. Otherwise the *witnesses* decide: the responding nodes
        whose status can name a leader. One of them must have stopped following the leader, or none may have followed it
        since its polls began to fail.

        Example: A's poll times out while B follows A. C was cut off earlier and has no leader, which confirms nothing.
        The loss is confirmed once B no longer follows A.
        """
        own = nodes.get(self.leader)
        if own is None or own.poll is None or own.poll.kind in (PollKind.ANSWER, PollKind.REFUSED):
            return True
        others = [node for node in nodes.values() if node.responding]
        if any(node.claims_leadership and node.term >= self.term for node in others):
            return True
        witnesses = [node for node in others if node.view.is_evidence and not node.view.has_only_role]
        following = {node.url for node in witnesses if node.named_leader == self.leader and node.term <= self.term}
        self._followers |= following
        if not self._followers:
            return bool(witnesses)
        return any(node.url in self._followers - following for node in witnesses)


def as_shown(view: ClusterView) -> ClusterView:
    """Return the view to show to the user. While a leader's loss is only presumed, its followers are shown as ordinary
    followers, not as following a dead leader."""
    if view.silent_leader is None:
        return view
    return replace(view, nodes=tuple(as_follower(node, view.silent_leader) for node in view.nodes))


def as_follower(node: NodeView, leader: str) -> NodeView:
    """Return a node's view as it would be if the silent ``leader`` had responded."""
    if node.state is NodeState.FOLLOWER_OF_DEAD and node.names_leader == leader:
        return replace(node, state=NodeState.FOLLOWER)
    if node.state is NodeState.NOT_READY and node.has_only_role:  # it was ready only by the leader's claim
        return replace(node, state=NodeState.FOLLOWER, ready=True)
    return node
