"""Recognises a leader that can't be polled, from its followers' responses. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from confman_tui.cluster.node_record import NodeRecord


def follower_of_unlisted_leader(
    nodes: Collection[NodeRecord], min_term: int, current_leader: tuple[str | None, int]
) -> NodeRecord | None:
    """Return the follower with the newest information about a leader that has no endpoint, if any. ``current_leader``
    is (Raft ID, term). This works only on systems whose nodes report their own IDs."""
    if current_leader[0] is None and any(node.poll is None for node in nodes):
        return None
    endpoints = {node.url for node in nodes}
    servers = [node for node in nodes if node.responding and not node.proxy]
    current = [node for node in servers if node.term >= min_term] if servers else nodes
    followers = [
        node for node in current if node.raft_id and node.ready and node.named_leader not in (None, *endpoints)
    ]
    # For one poll, etcd may pair the new leader with the old term: a new pair must be seen twice.
    confirmed = [
        node
        for node in followers
        if node.polled_after(node.named_since) or (node.leader_id, node.term) == current_leader
    ]
    return max(confirmed, key=lambda node: (node.term, node.named_since), default=None)


def serving_follower(nodes: Mapping[str, NodeRecord], min_term: int) -> NodeRecord | None:
    """Return a follower that has served a linearizable read since the polls of its leader began to fail, or None."""
    for node in nodes.values():
        leader, check = nodes.get(node.named_leader or ""), node.poll.check if node.poll is not None else None
        if leader is None or leader.failing_since is None or check is None or node.term < min_term:
            continue
        if check.serves and check.at >= leader.failing_since:
            return node
    return None
