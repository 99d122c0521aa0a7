"""Determines the current leader from all nodes' poll responses, and recognises stale leaders. No I/O.

A response is dated by its poll's send time. The rules:
- A node leads only once it reports so itself: followers report a dead leader for seconds, and a new leader too early.
- A resumed or partitioned leader still claims to lead. The claim is rejected if later polls rule out a majority.
- A partitioned node raises its term alone, so a leader that a majority follows stays valid until a higher term has a
  leader (claimed or reported) or a majority.
- An unreachable leader still leads while linearizable reads through its followers succeed.
- A leader that throttles or denies its polls still leads, until the other nodes' responses rule that out.
- If a majority reports lower terms than a past leader's, the cluster was restored or recreated: old terms are ignored.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from confman_tui.clients.node_names import NodeAliases
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.node_record import NO_TERM, NodeRecord
from confman_tui.cluster.reported_leaders import (
    MAX_ELECTION_TO_SERVING_S,
    ReportedLeaders,
    follower_of_unlisted_leader,
    serving_follower,
)
from confman_tui.cluster.states import FAILED_POLL_STATES, NodeState, NodeView, Poll, PollKind
from confman_tui.core.quorum import quorum_of

_FIRST_HEARTBEATS_S = 0.5
"""For this long after a node claims to lead, nodes that don't follow it are ignored: heartbeats take time."""
_TERM_RESET_AFTER_S = 1.0
"""How long a majority (but not all nodes) must report lower terms before terms count as reset."""
_TERM_LAG_S = 0.5
"""How long a node may report an old term with a new leader."""
_CLOCK_STEP_POLLS = 3
"""This many consecutive out-of-order polls of a node mean that the clock has jumped back."""


class _Leader(NamedTuple):
    label: str | None
    """The leader's URL, or its `Member.label` if it has no endpoint."""
    raft_id: str | None
    term: int


def _others_in_term_of(node: NodeRecord, nodes: Iterable[NodeRecord]) -> list[NodeRecord]:
    return [other for other in nodes if other is not node and other.responding and other.term == node.term]


class LeaderTracker:
    """Determines the leader and the nodes' states. For each poll, call `record_poll`, `update_leader`, then `state`."""

    def __init__(self, membership: Membership) -> None:
        self.nodes: dict[str, NodeRecord] = {}
        self.node_names = NodeAliases(membership.endpoints)
        self._reported_leaders = ReportedLeaders(self.nodes, self.node_names)
        self._leader_id: str | None = None
        """The ID by which the nodes report the leader. Unlike its label, it does not depend on having an endpoint."""
        self.set_membership(membership)
        self.term: int | None = None
        self.proven_term = NO_TERM
        """The highest term in which a node claimed or reported a leader, or that a majority has reached. No leader of a
        lower term can serve."""
        self.proven_since = 0.0
        """When the earliest poll was sent that showed `proven_term`."""
        self._proof_received_at = 0.0
        """When the response came that proved `proven_term`."""
        self._lower_terms_since: float | None = None
        self.leader: str | None = None
        self.leader_term = NO_TERM
        self.leader_since = 0.0
        self.last_leader: str | None = None
        self.last_led_at: float | None = None
        """When the last poll was sent in which the current or last leader claimed to lead."""
        self._all_were_down = False
        """After all nodes were down at once, another cluster with lower terms may come back."""

    def set_membership(self, membership: Membership) -> None:
        self.membership = membership
        for url in membership.endpoints:
            self.nodes.setdefault(url, NodeRecord(NodeView(url)))
        self._quorum = membership.quorum
        self._voters = [self.nodes[member.endpoint] for member in membership.voters if member.endpoint]
        self._unlisted_votes = len(membership.voters) - len(self._voters)
        """Voters that can't be polled never count against a leader."""
        self._reported_leaders.set_membership(membership)

    # Taking a poll

    def admit_in_order(self, poll: Poll) -> bool:
        """Admit a poll that was sent after its node's last one; count any other as dropped, and return False. Several
        drops in a row mean that the clock has jumped back: the poll is then admitted, and stored times are reset."""
        node = self.nodes[poll.node]
        if node.last_sent is not None and poll.sent <= node.last_sent:
            last = node.last_dropped_poll
            follows_last_drop = last is not None and poll.sent > last.sent and poll.sent >= last.answered
            node.consecutive_drops = node.consecutive_drops + 1 if follows_last_drop else 1
            node.last_dropped_poll = poll
            if node.consecutive_drops < _CLOCK_STEP_POLLS:
                return False
            self.proven_since = min(self.proven_since, poll.sent)
            self._proof_received_at = min(self._proof_received_at, poll.sent)
            self.leader_since = min(self.leader_since, poll.sent)
            node.named_since = min(node.named_since, poll.sent)
        node.last_sent = poll.sent
        node.last_dropped_poll = None
        node.consecutive_drops = 0
        return True

    def is_premature(self, poll: Poll) -> bool:
        """Return whether the poll reports the next leader with the old term, and so must be ignored for now. etcd does
        this until it has applied an entry of the new term, but Raft allows only one leader per term."""
        node = self.nodes[poll.node]
        is_in_leaders_term = poll.own_name is not None and poll.term == self.leader_term
        if not is_in_leaders_term or poll.leader in (None, self._leader_id):
            node.premature_since = None
            return False
        if node.premature_since is None:
            node.premature_since = poll.sent
        return 0 <= poll.sent - node.premature_since < _TERM_LAG_S

    def record_poll(self, poll: Poll) -> bool:
        """Record an admitted poll; return whether it shows that the cluster was restored or recreated."""
        node = self.nodes[poll.node]
        node.poll = poll
        node.failing_since = None if node.responding else node.failing_since or poll.answered
        if poll.kind is not PollKind.ANSWER:
            node.named_leader = None
            node.named_leader_and_term = (None, NO_TERM)
            if poll.kind is PollKind.REFUSED:
                # No process listens: the next one to respond is a new one, which remembers no leadership.
                node.claimed_term = None
                node.claim_jumped_term = False
                self._all_were_down = self._all_were_down or all(
                    other.poll is not None and other.poll.kind is PollKind.REFUSED for other in self.nodes.values()
                )
            return False
        self._reported_leaders.record_response(node, poll)
        if poll.proxy:
            return False
        self._record_leadership_claim(node, poll)
        if poll.lacks_status:
            return False
        were_reset = self._all_were_down or self._terms_were_reset(poll)
        if were_reset:
            self._forget_terms()
        if not node.is_in_void_term:
            self._record_term(node, poll)
        return were_reset

    def _record_term(self, node: NodeRecord, poll: Poll) -> None:
        node.known_term = max(node.known_term, node.term)
        self.term = node.term if self.term is None else max(self.term, node.term)
        terms = sorted(voter.known_term for voter in self._voters)
        needed = self._quorum + self.membership.unidentified_non_voters
        majority_term = terms[-needed] if len(terms) >= needed else 0
        knows_leader = node.claims_leadership or (node.ready and node.named_leader is not None)
        proven = max(majority_term, node.term if knows_leader else NO_TERM)
        if proven > self.proven_term:
            self.proven_term = proven
            self.proven_since = poll.sent
            self._proof_received_at = poll.answered

    def _record_leadership_claim(self, node: NodeRecord, poll: Poll) -> None:
        if not node.claims_leadership:
            node.claimed_term = None
            node.claim_jumped_term = False
            return
        if node.claimed_term != node.term:
            node.claim_since = poll.sent
        if node.claimed_term is not None and node.claimed_term != node.term:
            node.claim_jumped_term = node.claimed_term < node.term
            node.jump_seen_at = poll.answered
        node.claimed_term = node.term

    def _terms_were_reset(self, poll: Poll) -> bool:
        """Return whether a majority, polled after a higher term was proven, reports lower terms."""
        servers = [node for node in self.nodes.values() if not node.proxy and node.url not in self.membership.removed]
        polled_since = [node for node in servers if node.responding and node.polled_after(self._proof_received_at)]
        lower = [node for node in polled_since if node.term < self.proven_term and not node.lacks_status]
        if len(lower) < quorum_of(len(servers)):
            self._lower_terms_since = None
            return False
        if self._lower_terms_since is None or poll.sent < self._lower_terms_since:
            self._lower_terms_since = poll.sent
        return len(lower) == len(servers) or poll.sent - self._lower_terms_since >= _TERM_RESET_AFTER_S

    def _forget_terms(self) -> None:
        old_proven_term = self.proven_term
        self._all_were_down = False
        self._lower_terms_since = None
        self.proven_term = NO_TERM
        self.term = None
        for node in self.nodes.values():
            has_new_term = node.term < old_proven_term
            node.void_term = None if has_new_term else node.term
            node.known_term = max(0, node.term) if has_new_term else 0
            node.led_term = None
            if has_new_term and node.responding:
                self.term = max(self.term or 0, node.term)

    # Who leads

    def _follower_count(self, node: NodeRecord) -> int:
        return sum(other.named_leader == node.url for other in _others_in_term_of(node, self._voters))

    def _is_contested(self, node: NodeRecord) -> bool:
        """Return whether another node names a different leader in this node's term."""
        others = _others_in_term_of(node, self.nodes.values())
        return any(other.named_leader not in (None, node.url) for other in others)

    def lacks_majority(self, node: NodeRecord) -> bool:
        """Return whether too many voters don't follow this node for it to have a quorum."""
        since = node.claim_since + _FIRST_HEARTBEATS_S
        polled = [other for other in self._voters if other.responding and other.polled_after(since)]
        against = sum(other is not node and other.named_leader != node.url for other in polled)
        return len(self._voters) + self._unlisted_votes - against < self._quorum

    def claims_to_lead(self, node: NodeRecord) -> bool:
        """Return whether the node responds, is ready, has the leader role and names itself as the leader."""
        return node.responding and node.claims_leadership and node.ready and node.named_leader == node.url

    def _is_valid_leader(self, node: NodeRecord) -> bool:
        if not self.claims_to_lead(node) or node.term < self.proven_term or self.lacks_majority(node):
            return False
        if node.term < (self.term or 0) and 1 + self._follower_count(node) + self._unlisted_votes < self._quorum:
            return False
        if node.claim_jumped_term:
            # For some milliseconds, a resumed leader can say "leader" with the new leader's term. So the claim counts
            # only after a second poll, sent after the first response, if no node names another leader.
            return node.polled_after(node.jump_seen_at) and not self._is_contested(node)
        return True

    def update_leader(self, polled_node: NodeRecord, poll: Poll) -> bool:
        """Decide again who leads, after `record_poll`; True if the leader or its term changed."""
        current = self.nodes.get(self.leader or "")
        if (claimant := self._best_valid_claimant(current)) is not None:
            return self._accept_claim(claimant, polled_node, poll)
        if (hidden := self._leader_that_refuses_polls()) is not None:
            return self._set_leader(hidden, poll.sent)
        if current is not None and self._is_about_to_serve(current, poll.sent):
            return False
        return self._infer_leader_from_followers(polled_node, poll)

    def _best_valid_claimant(self, current: NodeRecord | None) -> NodeRecord | None:
        """Return the valid leader of the highest term with the most followers. The ``current`` one wins a tie."""
        valid = [node for node in self.nodes.values() if self._is_valid_leader(node)]
        if not valid:
            return None
        highest_term = max(node.term for node in valid)
        rivals = [node for node in valid if node.term == highest_term]
        if all(node.view.has_only_role for node in rivals):  # no follower tells whom it follows
            return max(rivals, key=lambda node: node.claim_since)
        best = current if current is not None and current in rivals else rivals[0]
        for node in rivals:
            if not node.claim_jumped_term and self._follower_count(node) > self._follower_count(best):
                best = node
        return best

    def _accept_claim(self, claimant: NodeRecord, polled_node: NodeRecord, poll: Poll) -> bool:
        changed = self._set_leader(_Leader(claimant.url, claimant.raft_id or claimant.url, claimant.term), poll.sent)
        claimant.claim_jumped_term = False
        claimant.led_term = claimant.term
        if changed or claimant is polled_node:
            self.last_led_at = claimant.poll.sent if claimant.poll is not None else None
        return changed

    def _is_about_to_serve(self, leader: NodeRecord, at: float) -> bool:
        """Return whether a leader that was known only from its followers turns out to be only just elected."""
        is_elected = leader.responding and leader.named_leader_and_term == (leader.url, self.leader_term)
        is_new = leader.led_term != self.leader_term and at - self.leader_since < MAX_ELECTION_TO_SERVING_S
        return is_elected and is_new and not leader.claims_leadership and self.leader_term >= self.proven_term

    def _leader_that_refuses_polls(self) -> _Leader | None:
        """Return a leader that throttles or denies its polls: the known one, or one that a node follows."""
        candidates = [_Leader(self.leader, self._leader_id, self.leader_term)]
        for follower in self.nodes.values():
            if follower.responding and follower.ready and not follower.proxy:
                raft_id = follower.leader_id if follower.raft_id else follower.named_leader
                candidates.append(_Leader(follower.named_leader, raft_id, follower.term))
        for candidate in candidates:
            node = self.nodes.get(candidate.label or "")
            if node is None or node.refusal is None or node.failing_since is not None:
                continue
            if candidate.term >= self.proven_term and not self.lacks_majority(node):
                return candidate
        return None

    def _infer_leader_from_followers(self, polled_node: NodeRecord, poll: Poll) -> bool:
        """Accept a leader that can't be polled on its followers' word, or else none; return whether it changed."""
        leader_id = self._leader_id if self.leader is not None else None
        incomplete = bool(self.membership.counted and self.membership.unlisted)
        follower = follower_of_unlisted_leader(
            self.nodes.values(),
            self.proven_term,
            leader_id=leader_id,
            leader_term=self.leader_term,
            incomplete=incomplete,
        )
        follower = follower or serving_follower(self.nodes, self.proven_term)
        if follower is None:
            changed = self.leader is not None
            self.leader = None
            return changed
        term = self.leader_term if follower.proxy and follower.leader_id == leader_id else follower.term
        changed = self._set_leader(_Leader(follower.named_leader, follower.leader_id, term), poll.sent)
        if changed or polled_node.named_leader == self.leader:
            self.last_led_at = poll.sent
        return changed

    def _set_leader(self, leader: _Leader, at: float) -> bool:
        changed = self.leader is None or leader.raft_id != self._leader_id or leader.term != self.leader_term
        self.leader = leader.label
        self.last_leader = leader.label
        if changed:
            self._leader_id = leader.raft_id
            self.leader_term = leader.term
            self.leader_since = at
        return changed

    # What each node is

    def state(self, node: NodeRecord) -> NodeState:
        poll = node.poll
        if node.url in self.membership.removed and node.url != self.leader:
            return NodeState.REMOVED
        if node.refusal is not None:
            return NodeState(node.refusal)
        if poll is None:
            return NodeState.UNKNOWN
        if poll.kind is not PollKind.ANSWER:
            return FAILED_POLL_STATES[poll.kind]
        return self._state_by_response(node, poll)

    def _state_by_response(self, node: NodeRecord, poll: Poll) -> NodeState:
        if node.url == self.leader:
            return NodeState.LEADER
        if poll.ready and (poll.learner or poll.proxy):
            return NodeState.LEARNER if poll.learner else NodeState.PROXY
        led_by_other = self.leader is not None and self.leader_term >= node.term
        superseded = led_by_other or node.term < self.proven_term or node.is_in_void_term
        if node.claims_leadership:
            return NodeState.STALE_LEADER if superseded or self._claim_is_refuted(node) else NodeState.ELECTED
        if not node.ready or node.named_leader is None:
            return NodeState.NOT_READY
        if node.named_leader == node.url:
            return NodeState.FORMER_LEADER if superseded or self._led_before(node) else NodeState.ELECTED
        return NodeState.FOLLOWER_OF_DEAD if self._follows_dead_leader(node) else NodeState.FOLLOWER

    def _claim_is_refuted(self, node: NodeRecord) -> bool:
        return node.named_leader not in (None, node.url) or self._is_contested(node) or self.lacks_majority(node)

    def _led_before(self, node: NodeRecord) -> bool:
        """Return whether a node that names itself does so as an old leader. After a resume, it does that even in the
        new term, while others name the new leader."""
        remnant = node.led_term is not None and node.led_term < node.term and self._is_contested(node)
        return remnant or node.led_term == node.term

    def leads_or_is_elected(self, node: NodeRecord) -> bool:
        """Return whether the node is the leader, or has won its term's election and has not yet begun to serve."""
        state = self.state(node)
        return state is NodeState.LEADER or (state is NodeState.ELECTED and node.led_term != node.term)

    def _follows_dead_leader(self, node: NodeRecord) -> bool:
        """Return whether the leader that this follower reports is unresponsive or no longer leads. To rule out old
        data, the follower's poll must be later than the leader's loss, and the leader's poll later than the follower's
        first report of that leader."""
        if node.poll is None or node.poll.has_only_role or node.named_leader == self.leader:
            return False
        if self.leader is not None and self.leader_term >= node.term and node.poll.sent > self.leader_since:
            return True
        named = self.nodes.get(node.named_leader or "")
        if named is None or named.poll is None or named.not_leading_since is None:
            return False
        return node.named_since <= named.poll.sent and named.not_leading_since < node.poll.sent
