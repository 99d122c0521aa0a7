"""Finds the node that each node means by the leader it reports. No I/O.

A node reports its leader by a Raft ID or an advertised address, which need not be an endpoint that we poll: behind a
tunnel, we may reach ``http://node2:6200`` as ``http://127.0.0.1:6200``. Such a name is an *alias* of the endpoint. It
is learned when a node reports it as its own, and until then it is guessed from the port (`NodeAliases`).
`LeaderTracker` passes each response through `ReportedLeaders` before it decides who leads.
"""

from collections.abc import Collection, Mapping
from dataclasses import replace

from confman_tui.clients.node_names import NodeAliases, full_name
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.node_record import NodeRecord
from confman_tui.cluster.states import Poll

MAX_ELECTION_TO_SERVING_S = 3.0
"""An elected node starts serving within this time; a node that still reports being a follower was not elected."""
_MAX_STALE_CLAIM_S = 0.5
"""How long a resumed old leader may keep the leader role while it reports its successor as the leader."""


class ReportedLeaders:
    """Keeps each node's `NodeRecord.named_leader` up to date, and learns the nodes' aliases from their polls."""

    def __init__(self, nodes: Mapping[str, NodeRecord], names: NodeAliases) -> None:
        self._nodes = nodes
        self._names = names
        self._label_by_raft_id: dict[str, str] = {}
        self._endpoint_by_raft_id: dict[str, str | None] = {}

    def set_membership(self, membership: Membership) -> None:
        self._label_by_raft_id = {member.raft_id: replace(member, endpoint=None).label for member in membership.members}
        self._endpoint_by_raft_id = {member.raft_id: member.endpoint for member in membership.members}
        for node in self._nodes.values():
            self._refresh(node)

    def record_response(self, node: NodeRecord, poll: Poll) -> None:
        """Record the ID and the leader that a node reports in ``poll``, which is its latest.

        A node may seem to name itself as the leader without having the leader role. For a moment that is normal: it was
        elected, and does not serve yet. After `MAX_ELECTION_TO_SERVING_S`, an alias that was guessed from the port is
        taken to be wrong. For example, the node at ``127.0.0.1:6100`` follows ``elsewhere:6100``, which is another
        machine with the same port.
        """
        if poll.own_name is not None and poll.own_name != node.raft_id:
            self._learn_raft_id(node, poll.own_name)
        if node.claims_leadership and poll.leader is not None:
            self._learn_alias_of_leader(node, poll.leader, poll.sent)
        node.named_leader = self._leader_reported_by(node)
        if node.named_leader_and_term != (node.named_leader, node.term):
            node.named_leader_and_term = (node.named_leader, node.term)
            node.named_since = poll.sent
        follows_itself = node.named_leader == node.url and not node.claims_leadership
        if poll.leader is not None and follows_itself and poll.sent - node.named_since > MAX_ELECTION_TO_SERVING_S:
            self._names.reject_guess(poll.leader)
            node.named_leader = self._names.match(poll.leader) or poll.leader

    def _learn_raft_id(self, node: NodeRecord, raft_id: str) -> None:
        aliases = self._names.aliases
        if node.raft_id is not None and aliases.get(node.raft_id) == node.url:
            del aliases[node.raft_id]  # a replaced member, or another one behind a load balancer
        node.raft_id = raft_id
        self._names.learn(raft_id, node.url)
        for other in self._nodes.values():
            if other is not node:
                self._refresh(other)

    def _learn_alias_of_leader(self, leader: NodeRecord, reported_name: str, at: float) -> None:
        """Learn the leader name that a node in the leader role reports as an alias of that node. A resumed old leader
        may briefly report its successor instead, so another node's name is taken over only after
        `_MAX_STALE_CLAIM_S`."""
        known_url = self._names.match(reported_name)
        if known_url == leader.url:
            return
        claimed_s = at - leader.claim_since
        is_lasting_claim = leader.claimed_term == leader.term and claimed_s > _MAX_STALE_CLAIM_S
        if known_url is not None and not is_lasting_claim:
            return
        node_at_address = self._nodes.get(reported_name)
        if node_at_address is None:
            self._names.learn(reported_name, leader.url, confirmed=False)
            for other in self._nodes.values():
                if other is not leader and other.named_leader == reported_name:  # it responded first
                    self._refresh(other)
            return
        # With crossed tunnels, the node at that address follows "itself" for longer than any elected one.
        names_itself = node_at_address.named_leader_and_term == (node_at_address.url, leader.term)
        follows_itself = names_itself and not node_at_address.claims_leadership
        needed_s = 0.0 if self._names.has_swapped_addresses else MAX_ELECTION_TO_SERVING_S
        self._names.learn(reported_name, leader.url, confirmed=follows_itself and claimed_s > needed_s)

    def _refresh(self, node: NodeRecord) -> None:
        if node.responding:
            node.named_leader = self._leader_reported_by(node)
            node.named_leader_and_term = (node.named_leader, node.term)
            node.view = replace(node.view, names_leader=node.named_leader)

    def _leader_reported_by(self, node: NodeRecord) -> str | None:
        leader = node.leader_id
        if node.proxy and leader is not None and "://" in leader:
            # Members may advertise their load balancer's address, or have been heard under their own through it.
            named = self._nodes.get(self._names.match(leader) or "")
            return named.url if named is not None and not named.proxy else f"member {full_name(leader)}"
        if leader is None or node.raft_id is None or "://" in leader:
            return self._names.match(leader) or leader
        # An endpoint that has never reported its ID is known by the URL that its member advertises.
        advertised = self._nodes.get(self._endpoint_by_raft_id.get(leader) or "")
        unheard = advertised.url if advertised is not None and advertised.raft_id is None else None
        return self._names.match(leader) or unheard or self._label_by_raft_id.get(leader) or f"member {leader}"


def follower_of_unlisted_leader(
    nodes: Collection[NodeRecord], min_term: int, *, leader_id: str | None, leader_term: int, incomplete: bool
) -> NodeRecord | None:
    """Return the follower with the newest information about a leader that has no endpoint, if any. ``leader_id``
    and ``leader_term`` are the known leader's. Without IDs, an unknown name may be any endpoint's: it counts only if
    the endpoints are known to be ``incomplete`` and the follower has served under that leader."""
    if leader_id is None and any(node.poll is None for node in nodes):
        return None
    endpoints = {node.url for node in nodes}
    servers = [node for node in nodes if node.responding and not node.proxy]
    current = [node for node in servers if node.term >= min_term] if servers else nodes

    def is_credible(node: NodeRecord) -> bool:
        return bool(node.raft_id) or (incomplete and (node.leader_id == leader_id or _has_served(node)))

    followers = [
        node for node in current if node.ready and node.named_leader not in (None, *endpoints) and is_credible(node)
    ]
    # For one poll, etcd may pair the new leader with the old term: a new pair must be seen twice.
    confirmed = [
        node
        for node in followers
        if node.polled_after(node.named_since) or (node.leader_id, node.term) == (leader_id, leader_term)
    ]
    return max(confirmed, key=lambda node: (node.term, node.named_since), default=None)


def _has_served(node: NodeRecord) -> bool:
    """Return whether the node's latest read succeeded, and was sent after it began to name its leader."""
    check = node.poll.check if node.poll is not None else None
    return check is not None and bool(check.serves) and check.at >= node.named_since


def serving_follower(nodes: Mapping[str, NodeRecord], min_term: int) -> NodeRecord | None:
    """Return a follower that has served a linearizable read since the polls of its leader began to fail, or None.

    Such a read needs a working leader. If A's polls fail from 10 s on, and B names A and serves a read that was sent at
    11 s, then A still leads, and only our path to A is broken. A read from 9 s shows nothing. Nor does a follower below
    ``min_term``, whose leader has been superseded.
    """
    for node in nodes.values():
        leader = nodes.get(node.named_leader or "")
        check = node.poll.check if node.poll is not None else None
        if leader is None or leader.failing_since is None or check is None or node.term < min_term:
            continue
        if check.serves and check.at >= leader.failing_since:
            return node
    return None
