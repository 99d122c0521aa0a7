"""Determines the current leader from all nodes' poll responses, and recognises stale leaders. No I/O.

The nodes are polled at different moments and can disagree, so no single response decides. A response is dated by its
poll's send time. A node *claims* to lead if its status has the leader role, and *names* the node that its status gives
as the leader. A term is *proven* once it has a leader (claimed or named), or a majority has reached it. A *refusal* is
a poll that was throttled or denied. An *unlisted* member is one that the cluster has, but that has no endpoint.

The rules:
- A node leads only once it claims so itself: followers name a dead leader for seconds, and a new leader too early.
- A resumed or partitioned leader still claims to lead. The claim is rejected if later polls rule out a majority.
- A partitioned node raises its term alone, so a leader that a majority follows stays valid until a higher term is
  proven.
- An unreachable leader still leads while linearizable reads through its followers succeed.
- A leader that throttles or denies its polls still leads, until the other nodes' responses rule that out.
- If a majority reports lower terms than a past leader's, the cluster was restored or recreated: old terms are ignored.
  A node that still reports such an old term is said to be in a *void* term.

Example: A leads B and C in term 2. C is cut off, and reports term 5 without a leader. That proves nothing, so A still
leads. If B then names C in term 5, that term is proven: A becomes a stale leader, and C leads once it claims to.
"""

from collections.abc import Iterable
from math import inf
from typing import NamedTuple

from confman_tui.clients.node_names import NodeAliases
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.node_record import NO_TERM, NodeRecord
from confman_tui.cluster.reported_leaders import (
    MAX_ELECTION_TO_SERVING_S,
    ReportedLeaders,
    follower_of_unlisted_leader,
    serving_follower,
)
from confman_tui.cluster.states import FAILED_POLL_STATES, NodeState, NodeView, Poll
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


def _speaks_against(voter: NodeRecord, claimant: NodeRecord) -> bool:
    """Return whether the voter does not follow the claimant. If a voter reports only its role, it is left without an
    assumed leader whenever the leader misses a poll, which says nothing."""
    lacks_assumed_leader = voter.view.has_only_role and voter.named_leader is None and voter.term <= claimant.term
    return voter.named_leader != claimant.url and not lacks_assumed_leader


def _is_down(node: NodeRecord) -> bool:
    return node.poll is not None and node.poll.kind is PollKind.REFUSED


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
        """The highest term that any node has reported."""
        self.proven_term = NO_TERM
        """The highest term in which a node claimed or reported a leader, or that a majority has reached. No leader of a
        lower term can serve."""
        self.proven_since = 0.0
        """When the earliest poll was sent that showed `proven_term`."""
        self._proof_received_at = 0.0
        """When the response came that proved `proven_term`."""
        self._lower_terms_since: float | None = None
        """Since when a majority has reported terms below `proven_term`."""
        self.leader: str | None = None
        self.leader_term = NO_TERM
        """The term of the present leader or, while there is none, of the last one."""
        self.leader_since = 0.0
        self.last_leader: str | None = None
        """Like `leader`, but kept while there is none."""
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
        """How many voters have no endpoint. They can't be polled, so they never count against a leader."""
        self._reported_leaders.set_membership(membership)

    # Taking a poll

    def admit_in_order(self, poll: Poll) -> bool:
        """Return whether to use the poll: True if it was sent after its node's last one.

        Any other poll is dropped. But if several dropped polls are in order among themselves, the clock has jumped
        back. The last of them is then admitted, and the stored times are moved back to it.
        """
        node = self.nodes[poll.node]
        if node.last_sent is not None and poll.sent <= node.last_sent:
            last_drop = node.last_dropped_poll
            if last_drop is not None and poll.sent > last_drop.sent and poll.sent >= last_drop.answered:
                node.consecutive_drops += 1
            else:
                node.consecutive_drops = 1
            node.last_dropped_poll = poll
            if node.consecutive_drops < _CLOCK_STEP_POLLS:
                return False
            self._move_times_back(node, poll.sent)
        node.last_sent = poll.sent
        node.last_dropped_poll = None
        node.consecutive_drops = 0
        return True

    def _move_times_back(self, node: NodeRecord, now: float) -> None:
        self.proven_since = min(self.proven_since, now)
        self._proof_received_at = min(self._proof_received_at, now)
        self.leader_since = min(self.leader_since, now)
        node.named_since = min(node.named_since, now)

    def is_premature(self, poll: Poll) -> bool:
        """Return whether the poll reports the next leader with the old term, and so must be ignored for now. etcd does
        this until it has applied an entry of the new term, but Raft allows only one leader per term."""
        node = self.nodes[poll.node]
        has_raft_ids = poll.own_name is not None
        names_other_leader = poll.leader not in (None, self._leader_id)
        if not (has_raft_ids and names_other_leader and poll.term == self.leader_term):
            node.premature_since = None
            return False
        if node.premature_since is None:
            node.premature_since = poll.sent
        return 0 <= poll.sent - node.premature_since < _TERM_LAG_S

    def record_poll(self, poll: Poll) -> bool:
        """Record an admitted poll; return whether it shows that the cluster was restored or recreated.

        Only a member's full status says anything about terms. A failed poll does not, nor a proxy's response, nor a
        node that can only say that it has no leader (`Poll.lacks_status`).

        The first full status after all nodes were down also counts as a reset, whatever its term: the nodes may have
        come back as a new cluster.
        """
        node = self.nodes[poll.node]
        node.poll = poll
        if node.responding:
            node.failing_since = None
        elif not node.failing_since:
            node.failing_since = poll.answered
        if poll.kind is not PollKind.ANSWER:
            self._record_failure(node, poll)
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

    def _record_failure(self, node: NodeRecord, poll: Poll) -> None:
        node.named_leader = None
        node.named_leader_and_term = (None, NO_TERM)
        if poll.kind is not PollKind.REFUSED:
            return
        # No process listens: the next one to respond is a new one, which remembers no leadership.
        node.claimed_term = None
        node.claim_jumped_term = False
        if not self._all_were_down:
            self._all_were_down = all(_is_down(other) for other in self.nodes.values())

    def _record_term(self, node: NodeRecord, poll: Poll) -> None:
        """Raise the node's known term, the cluster's highest term and the proven term to what the poll shows."""
        node.known_term = max(node.known_term, node.term)
        self.term = node.term if self.term is None else max(self.term, node.term)

        proven_term = self._majority_term()
        knows_leader = node.claims_leadership or (node.ready and node.named_leader is not None)
        if knows_leader:
            proven_term = max(proven_term, node.term)
        if proven_term > self.proven_term:
            self.proven_term = proven_term
            self.proven_since = poll.sent
            self._proof_received_at = poll.answered

    def _majority_term(self) -> int:
        """Return the highest term that a majority has certainly reached: 3, if three voters are in 2, 3 and 7."""
        ascending_terms = sorted(voter.known_term for voter in self._voters)
        # Some of these nodes may have no vote, and we don't know which. So that many more are needed.
        needed_count = self._quorum + self.membership.unidentified_non_voters
        if len(ascending_terms) < needed_count:
            return 0
        return ascending_terms[-needed_count]

    def _record_leadership_claim(self, node: NodeRecord, poll: Poll) -> None:
        """Record since when the node claims to lead its term, and whether it came straight from an older claim."""
        if not node.claims_leadership:
            node.claimed_term = None
            node.claim_jumped_term = False
        elif node.claimed_term != node.term:
            node.claim_since = poll.sent
            if node.claimed_term is not None:
                node.claim_jumped_term = node.claimed_term < node.term
                node.jump_seen_at = poll.answered
            node.claimed_term = node.term

    def _terms_were_reset(self, poll: Poll) -> bool:
        """Return whether the nodes' terms have fallen below the proven term, which Raft itself never lets happen.

        If all members report lower terms, the reset counts at once. A mere majority must do so for
        `_TERM_RESET_AFTER_S`. For example, B and C are restored from a backup and report term 1, while A was forgotten
        and still claims to lead term 3. Without the reset, B could not count as the leader of term 1.

        Only polls that were sent after the proof count: an earlier poll may show a lower term just because it is older.
        """
        members = [node for node in self.nodes.values() if not node.proxy and node.url not in self.membership.removed]
        polled_since = [node for node in members if node.responding and node.polled_after(self._proof_received_at)]
        in_lower_term = [node for node in polled_since if node.term < self.proven_term and not node.lacks_status]
        if len(in_lower_term) < quorum_of(len(members)):
            self._lower_terms_since = None
            return False
        if self._lower_terms_since is None or poll.sent < self._lower_terms_since:
            self._lower_terms_since = poll.sent
        return len(in_lower_term) == len(members) or poll.sent - self._lower_terms_since >= _TERM_RESET_AFTER_S

    def _forget_terms(self) -> None:
        """Start counting terms anew. The term of a node that is still in the old cluster's term becomes void, unless
        all nodes were down: a new process is no leftover of the old cluster, and a new cluster may reach that term."""
        void_from_term = inf if self._all_were_down else self.proven_term
        self._all_were_down = False
        self._lower_terms_since = None
        self.proven_term = NO_TERM
        self.term = None
        for node in self.nodes.values():
            node.led_term = None
            if node.term >= void_from_term:
                node.void_term = node.term
                node.known_term = 0
            else:
                node.void_term = None
                node.known_term = max(0, node.term)
                if node.responding:
                    self.term = max(self.term or 0, node.term)

    # Who leads

    def _follower_count(self, node: NodeRecord) -> int:
        return sum(other.named_leader == node.url for other in _others_in_term_of(node, self._voters))

    def _is_contested(self, node: NodeRecord) -> bool:
        """Return whether another node names a different leader in this node's term."""
        others = _others_in_term_of(node, self.nodes.values())
        return any(other.named_leader not in (None, node.url) for other in others)

    def lacks_majority(self, node: NodeRecord) -> bool:
        """Return whether too many voters don't follow this node for it to have a quorum. A voter counts against the
        node only if it has responded since the node's first heartbeats should have reached it."""
        heartbeats_due_at = node.claim_since + _FIRST_HEARTBEATS_S
        informed = [voter for voter in self._voters if voter.responding and voter.polled_after(heartbeats_due_at)]
        votes_against = sum(voter is not node and _speaks_against(voter, node) for voter in informed)
        all_votes = len(self._voters) + self._unlisted_votes
        return all_votes - votes_against < self._quorum

    def claims_to_lead(self, node: NodeRecord) -> bool:
        """Return whether the node responds, is ready, has the leader role and names itself as the leader."""
        return node.responding and node.claims_leadership and node.ready and node.named_leader == node.url

    def _is_valid_leader(self, node: NodeRecord) -> bool:
        """Return whether the node claims to lead, and no other response rules that out."""
        if not self.claims_to_lead(node) or node.term < self.proven_term or self.lacks_majority(node):
            return False
        if node.term < (self.term or 0):
            # Some node is in a higher term, though an unproven one. The claim then needs a majority of followers.
            supporting_votes = 1 + self._follower_count(node) + self._unlisted_votes
            if supporting_votes < self._quorum:
                return False
        if node.claim_jumped_term:
            # For some milliseconds, a resumed leader can say "leader" with the new leader's term. So the claim counts
            # only after a second poll, sent after the first response, if no node names another leader.
            return node.polled_after(node.jump_seen_at) and not self._is_contested(node)
        return True

    def update_leader(self, polled_node: NodeRecord, poll: Poll) -> bool:
        """Decide again who leads, after `record_poll`; True if the leader or its term changed.

        A valid claim is the best evidence. Without one, the leader may be a node that can't make its claim to us,
        because it throttles or denies the polls, does not serve yet, is unreachable or has no endpoint.
        """
        current = self.nodes.get(self.leader or "")
        claimant = self._best_valid_claimant(current)
        if claimant is not None:
            return self._accept_claim(claimant, polled_node, poll)
        refusing_leader = self._leader_that_refuses_polls()
        if refusing_leader is not None:
            return self._set_leader(refusing_leader, poll.sent)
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
        if all(node.view.has_only_role for node in rivals):  # no follower names its leader, so the newest claim wins
            return max(rivals, key=lambda node: node.claim_since)
        best = current if current is not None and current in rivals else rivals[0]
        for node in rivals:
            if not node.claim_jumped_term and self._follower_count(node) > self._follower_count(best):
                best = node
        return best

    def _accept_claim(self, claimant: NodeRecord, polled_node: NodeRecord, poll: Poll) -> bool:
        leader = _Leader(label=claimant.url, raft_id=claimant.raft_id or claimant.url, term=claimant.term)
        changed = self._set_leader(leader, poll.sent)
        claimant.claim_jumped_term = False
        claimant.led_term = claimant.term
        if changed or claimant is polled_node:
            self.last_led_at = claimant.poll.sent if claimant.poll is not None else None
        return changed

    def _is_about_to_serve(self, leader: NodeRecord, at: float) -> bool:
        """Return whether the leader has only just been elected: its followers made it known, and it names itself, but
        it does not claim to lead yet. It then remains the leader for up to `MAX_ELECTION_TO_SERVING_S`."""
        names_itself = leader.responding and leader.named_leader_and_term == (leader.url, self.leader_term)
        is_new = leader.led_term != self.leader_term and at - self.leader_since < MAX_ELECTION_TO_SERVING_S
        return names_itself and is_new and not leader.claims_leadership and self.leader_term >= self.proven_term

    def _leader_that_refuses_polls(self) -> _Leader | None:
        """Return a leader that throttles or denies its polls: the known one, or one that a node follows."""
        candidates = [_Leader(self.leader, self._leader_id, self.leader_term)]
        for follower in self.nodes.values():
            if follower.responding and follower.ready and not follower.proxy:
                raft_id = follower.leader_id if follower.raft_id else follower.named_leader
                candidates.append(_Leader(follower.named_leader, raft_id, follower.term))
        for candidate in candidates:
            node = self.nodes.get(candidate.label or "")
            if node is None or node.refusal is None:
                continue
            if node.failing_since is not None:  # it had failed before the refusals began
                continue
            if candidate.term >= self.proven_term and not self.lacks_majority(node):
                return candidate
        return None

    def _infer_leader_from_followers(self, polled_node: NodeRecord, poll: Poll) -> bool:
        """Take a follower's word for a leader that has no endpoint or is unreachable. Without such a follower, nobody
        leads. Return whether the leader changed."""
        known_leader_id = self._leader_id if self.leader is not None else None
        # A member list without IDs gives only a count, which may show that some members have no endpoint.
        has_unnamed_members = bool(self.membership.counted and self.membership.unlisted)
        follower = follower_of_unlisted_leader(
            self.nodes.values(),
            self.proven_term,
            leader_id=known_leader_id,
            leader_term=self.leader_term,
            incomplete=has_unnamed_members,
        )
        if follower is None:
            follower = serving_follower(self.nodes, self.proven_term)
        if follower is None:
            had_leader = self.leader is not None
            self.leader = None
            return had_leader

        term = follower.term
        if follower.proxy and follower.leader_id == known_leader_id:
            term = self.leader_term  # a proxy reports no term
        changed = self._set_leader(_Leader(follower.named_leader, follower.leader_id, term), poll.sent)
        if changed or polled_node.named_leader == self.leader:
            self.last_led_at = poll.sent
        return changed

    def _set_leader(self, leader: _Leader, at: float) -> bool:
        """Store the leader, and return whether it or its term is new. A new label for the same ID is no change."""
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
        if poll.ready and poll.learner:
            return NodeState.LEARNER
        if poll.ready and poll.proxy:
            return NodeState.PROXY

        other_node_leads = self.leader is not None and self.leader_term >= node.term
        is_superseded = other_node_leads or node.term < self.proven_term or node.is_in_void_term
        if node.claims_leadership:
            if is_superseded or self._claim_is_refuted(node):
                return NodeState.STALE_LEADER
            return NodeState.ELECTED
        if not node.ready or node.named_leader is None:
            return NodeState.NOT_READY
        if node.named_leader == node.url:  # without the leader role: either not yet, or no longer
            if is_superseded or self._led_before(node):
                return NodeState.FORMER_LEADER
            return NodeState.ELECTED
        if self._follows_dead_leader(node):
            return NodeState.FOLLOWER_OF_DEAD
        return NodeState.FOLLOWER

    def _claim_is_refuted(self, node: NodeRecord) -> bool:
        names_other_leader = node.named_leader not in (None, node.url)
        return names_other_leader or self._is_contested(node) or self.lacks_majority(node)

    def _led_before(self, node: NodeRecord) -> bool:
        """Return whether a node that names itself does so as an old leader. After a resume, it does that even in the
        new term, while others name the new leader."""
        if node.led_term == node.term:
            return True
        led_older_term = node.led_term is not None and node.led_term < node.term
        return led_older_term and self._is_contested(node)

    def leads_or_is_elected(self, node: NodeRecord) -> bool:
        """Return whether the node is the leader, or has won its term's election and has not yet begun to serve."""
        state = self.state(node)
        return state is NodeState.LEADER or (state is NodeState.ELECTED and node.led_term != node.term)

    def _follows_dead_leader(self, follower: NodeRecord) -> bool:
        """Return whether the leader that this follower names is unresponsive or no longer leads.

        The two nodes were polled at different times, and an outdated poll of either must not count as a contradiction.
        """
        poll = follower.poll
        if poll is None or poll.has_only_role or follower.named_leader == self.leader:
            return False
        other_node_leads = self.leader is not None and self.leader_term >= follower.term
        if other_node_leads and poll.sent > self.leader_since:
            return True
        named = self.nodes.get(follower.named_leader or "")
        if named is None or named.poll is None or named.not_leading_since is None:
            return False
        leader_polled_since_named = named.poll.sent >= follower.named_since
        follower_polled_since_loss = poll.sent > named.not_leading_since
        return leader_polled_since_named and follower_polled_since_loss
