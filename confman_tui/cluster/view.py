"""Turns polls into the cluster's view (`ClusterView`: the leader, and each node's state) and its changes (`Fact`).

`LeaderTracker` decides who leads and what state each node is in. `ViewMachine` compares that before and after each
poll, and reports each difference once. There is no I/O and no clock: the same polls always give the same view.
`cluster.states` explains the words *names*, *claims* and *refusal*.

Example: A leads B and C in term 2, and is killed.

    poll                        state of the polled node   facts
    A refuses the connection    REFUSED                    NODE_DOWN, LEADER_LOST
    B names A, in term 2        FOLLOWER_OF_DEAD           FOLLOWS_DEAD_LEADER
    C leads, in term 3          LEADER                     TERM_ADVANCED, LEADER_SERVING
    B names C, in term 3        FOLLOWER                   ALL_AGREE

A fact is dated to when its poll was sent, and may have happened up to ``uncertainty_s`` earlier: at the node's previous
poll. If the system reports no terms, all responses count as one term; if several nodes then claim to lead, the leader
is the one that most nodes name.

Had A's poll timed out instead, A might only be slow. Its LEADER_LOST is then only presumed, and FOLLOWS_DEAD_LEADER
waits until other polls confirm the loss (`cluster.leader_loss`).
"""

from collections.abc import Callable, Sequence
from dataclasses import replace

from confman_tui.clients.node_names import short_names
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.leader_loss import PresumedLoss
from confman_tui.cluster.leadership import LeaderTracker
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.node_record import NO_TERM, NodeRecord
from confman_tui.cluster.reported_leaders import MAX_ELECTION_TO_SERVING_S
from confman_tui.cluster.role_since import update_role_since
from confman_tui.cluster.states import FAILED_STATES, ClusterView, Fact, FactKind, NodeState, Poll
from confman_tui.core.silence import MAX_AGE_WHILE_REFUSED_S

_FAILURE_FACTS: dict[NodeState, FactKind] = {
    NodeState.REFUSED: FactKind.NODE_DOWN,
    NodeState.SILENT: FactKind.NOT_ANSWERING,
    NodeState.UNKNOWN_SYSTEM: FactKind.NODE_WRONG,
    NodeState.WRONG: FactKind.NODE_WRONG,
    NodeState.SERVER_ERROR: FactKind.SERVER_ERROR,
}
_RIVAL_CLAIM = "another node claims to lead"


class ViewMachine:
    """Takes polls in the order in which they ended, and returns each change once, as a `Fact`."""

    def __init__(self, nodes: Membership | Sequence[str]) -> None:
        """``nodes`` is the membership, or the endpoints of all voters."""
        self._tracker = LeaderTracker(nodes if isinstance(nodes, Membership) else Membership.assumed(nodes))
        self.names = self._tracker.node_names
        """Maps the nodes' names for each other to endpoints."""
        self._short_names = short_names(self._tracker.nodes)
        # What has been reported already, so that no fact is repeated. The pairs are (node, term).
        self._reported_elections: set[tuple[str, int]] = set()
        self._reported_split_claims: set[tuple[str, int]] = set()
        self._reported_stale_leaders: set[str] = set()
        self._unconfigured_leader: str | None = None
        """The leader that all nodes name, if it is none of the configured nodes."""
        self._unconfigured_since = 0.0
        self._reported_unconfigured: str | None = None
        self.is_powered_off: Callable[[], bool] = lambda: False
        """Returns `ClusterView.is_powered_off`. Set by whoever injects faults into the nodes."""
        self._has_terms = False
        """Whether any node has ever reported a term."""
        self._presumed_loss: PresumedLoss | None = None
        """The loss of the last leader, while only that leader's failed polls suggest it."""
        self._is_agreement_reported = False
        self.agreed_leader: str | None = None
        """The leader, serving or not, that all responding nodes name in the highest term; None while they differ."""
        self.agreed_since: float | None = None
        """When the poll was sent that first showed the agreement on `agreed_leader`; None without agreement."""
        self._facts: list[Fact] = []
        """The facts of the poll that is being applied."""
        self.changed = False
        """Whether the last poll changed the leader, a term or a state; latencies don't count."""
        self._last_visible_state = self._change_detection_key()

    def _change_detection_key(self) -> tuple[object, ...]:
        """Return everything whose change sets `changed`."""
        tracker = self._tracker
        node_states = [(node.view.state, node.view.term, node.view.is_evidence) for node in tracker.nodes.values()]
        return (tracker.membership, tracker.leader, tracker.term, self._presumed_loss, node_states)

    @property
    def membership(self) -> Membership:
        """The membership. A new value affects the nodes' states from the next poll on."""
        return self._tracker.membership

    @membership.setter
    def membership(self, membership: Membership) -> None:
        self._tracker.set_membership(membership)
        self._short_names = short_names(membership.endpoints)

    @property
    def leader_term(self) -> int | None:
        """The term of the present leader. `ClusterView.term` may be higher, if a node starts elections alone."""
        return self._tracker.leader_term if self._tracker.leader is not None and self._has_terms else None

    @property
    def latest_polls(self) -> list[Poll]:
        return [node.poll for node in self._tracker.nodes.values() if node.poll is not None]

    @property
    def has_status(self) -> bool:
        """Whether any node has responded to its latest poll with its status."""
        return any(node.responding and not node.lacks_status for node in self._tracker.nodes.values())

    def is_refusing(self, node: str) -> bool:
        """Return whether the node's state is unknown because it throttles or denies the polls."""
        return node in self._tracker.nodes and self._tracker.nodes[node].refusal is not None

    def view(self, at: float) -> ClusterView:
        tracker = self._tracker
        return ClusterView(
            at=at,
            nodes=tuple(node.view for node in tracker.nodes.values()),
            leader=tracker.leader,
            term=tracker.term if self._has_terms else None,
            leader_since=None if tracker.leader is None else tracker.leader_since,
            known_membership=None if tracker.membership.is_assumed else tracker.membership,
            is_powered_off=self.is_powered_off(),
            silent_leader=None if self._presumed_loss is None else self._presumed_loss.leader,
        )

    def apply(self, poll: Poll) -> tuple[Fact, ...]:
        """Process a poll and return its changes in causal order. Ignores a poll that is of an unknown node, arrives out
        of order, or reports the next leader with the old term, as etcd does for a moment."""
        tracker = self._tracker
        self.changed = False
        node = tracker.nodes.get(poll.node)
        if node is None or not tracker.admit_in_order(poll):
            return ()
        self._facts = []
        if poll.kind.is_refusal:
            self._apply_refusal(node, poll)
        elif tracker.is_premature(poll):
            return ()
        else:
            self._apply_observation(node, poll)
        before = self._last_visible_state
        self._last_visible_state = self._change_detection_key()
        self.changed = self._last_visible_state != before
        return tuple(self._facts)

    def _apply_refusal(self, node: NodeRecord, poll: Poll) -> None:
        """Handle a throttled or denied poll. The node keeps its last known state, unless that will be out of date by
        the next poll: then its state becomes THROTTLED or DENIED. Nothing else changes."""
        next_poll_at = poll.answered + poll.pause_s
        if node.poll is None or next_poll_at - node.poll.answered > MAX_AGE_WHILE_REFUSED_S:
            node.refusal = poll.kind
            state = NodeState(poll.kind)
            since = node.view.since if node.view.state is state else poll.sent
            node.view = replace(node.view, state=state, since=since, detail=poll.detail, latency_s=None)

    def _apply_observation(self, node: NodeRecord, poll: Poll) -> None:
        """Handle a response or a failure. The order of the steps is the order of the facts: the polled node, the term,
        the leader, and then what follows for all nodes."""
        tracker = self._tracker
        if node.refusal is not None:  # changes are reported against what was last known
            node.refusal = None
            node.view = replace(node.view, state=tracker.state(node), since=poll.sent)
        if poll.term is not None:
            self._has_terms = True
        elif poll.kind is PollKind.ANSWER and not (poll.proxy or poll.lacks_status):
            poll = replace(poll, term=node.known_term)  # a member that reports no term stays in its last one, or in 0
        uncertainty_s = 0.0 if node.poll is None else max(0.0, poll.sent - node.poll.sent)
        old_term = tracker.term
        old_leader = tracker.leader
        old_leader_term = tracker.leader_term
        last_led_at = tracker.last_led_at

        terms_were_reset = tracker.record_poll(poll)
        if terms_were_reset:
            self._forget_old_terms()
        self._apply_poll_to_node(node, poll, uncertainty_s)
        if tracker.term is not None and old_term is not None and tracker.term > old_term:
            self._emit_fact(FactKind.TERM_ADVANCED, poll, uncertainty_s, node.url, tracker.term, f"after {old_term}")

        has_leader_changed = tracker.update_leader(node, poll)
        self._settle_presumed_loss(poll, uncertainty_s)
        if has_leader_changed:
            if old_leader is not None:
                since_seen_leading_s = 0.0 if last_led_at is None else max(0.0, poll.sent - last_led_at)
                self._emit_leader_lost(PresumedLoss(old_leader, old_leader_term), poll, since_seen_leading_s)
            if tracker.leader is not None:
                self._emit_fact(FactKind.LEADER_SERVING, poll, uncertainty_s, tracker.leader, tracker.leader_term)

        self._update_states(node, poll, uncertainty_s)
        for record in tracker.nodes.values():
            update_role_since(record, tracker, self._presumed_loss, poll.sent)
        self._emit_if_elected(node, poll, uncertainty_s)
        self._emit_conflicting_claims(node, poll, uncertainty_s)
        self._update_agreed_leader(poll, uncertainty_s)
        self._emit_unconfigured_leader(poll)

    def _forget_old_terms(self) -> None:
        """Allow facts about the same terms again, because a restored or recreated cluster counts them anew."""
        self._reported_elections.clear()
        self._reported_split_claims.clear()
        if not self._has_terms:  # all responses count as one term, so that term must stay valid
            for node in self._tracker.nodes.values():
                node.void_term = None

    def _emit_fact(
        self, kind: FactKind, poll: Poll, uncertainty_s: float, node: str | None, term: int | None, detail: str = ""
    ) -> None:
        if term == NO_TERM or not self._has_terms:  # a proxy, such as Consul's client agent, reports no term
            term = None
        self._facts.append(Fact(kind, poll.sent, node, term, detail, uncertainty_s, poll.answered))

    def _emit_leader_lost(self, loss: PresumedLoss, poll: Poll, uncertainty_s: float) -> None:
        why = self._leader_loss_reason(loss.leader)
        self._emit_fact(FactKind.LEADER_LOST, poll, uncertainty_s, loss.leader, loss.term, why)
        if self._tracker.leader is None and not loss.is_confirmed_by(self._tracker.nodes):
            self._presumed_loss = loss
            self._facts[-1] = replace(self._facts[-1], is_presumed=True)

    def _settle_presumed_loss(self, poll: Poll, uncertainty_s: float) -> None:
        """End a presumed loss once some node leads, or the polls confirm it. If the same leader is back in the same
        term, nothing had happened. Otherwise emit LOSS_CONFIRMED, and the facts that have waited for that."""
        tracker = self._tracker
        loss = self._presumed_loss
        if loss is None:
            return
        if tracker.leader is None and not loss.is_confirmed_by(tracker.nodes):
            return
        self._presumed_loss = None
        if tracker.leader == loss.leader and tracker.leader_term == loss.term:
            return
        why = self._leader_loss_reason(loss.leader)
        self._emit_fact(FactKind.LOSS_CONFIRMED, poll, uncertainty_s, loss.leader, loss.term, why)
        for node in tracker.nodes.values():
            # A node that only enters this state with this poll is reported by `_update_states`.
            followed_dead_leader = node.view.state is NodeState.FOLLOWER_OF_DEAD
            if tracker.state(node) is NodeState.FOLLOWER_OF_DEAD and followed_dead_leader:
                self._emit_follows_dead_leader(node, poll, 0.0)

    def _emit_follows_dead_leader(self, node: NodeRecord, poll: Poll, uncertainty_s: float) -> None:
        if self._presumed_loss is not None and node.named_leader == self._presumed_loss.leader:
            return  # its leader may only be slow; `_settle_presumed_loss` emits the fact if not
        detail = f"still names {self._display_name(node.named_leader)}"
        self._emit_fact(FactKind.FOLLOWS_DEAD_LEADER, poll, uncertainty_s, node.url, node.term, detail)

    def _display_name(self, node: str | None) -> str:
        return "nobody" if node is None else self._short_names.get(node, node)

    def _apply_poll_to_node(self, node: NodeRecord, poll: Poll, uncertainty_s: float) -> None:
        """Copy the poll's values into the node's view, and emit a fact if the node has failed or is back. The view's
        state is left to `_update_states`, because it depends on who leads."""
        old_state = node.view.state
        if poll.kind is PollKind.ANSWER:
            node.view = replace(
                node.view,
                term=poll.term if self._has_terms else None,
                ready=poll.ready,
                names_leader=node.named_leader,
                latency_s=max(0.0, poll.answered - poll.sent),
                last_answer=poll.sent,
                detail=poll.detail,
                other_cluster=False,
                has_unusable_status=False,
                reaches_members=poll.reaches_members,
                has_only_role=poll.has_only_role,
            )
            if old_state in FAILED_STATES:
                self._emit_fact(FactKind.NODE_BACK, poll, uncertainty_s, node.url, poll.term)
            return
        node.view = replace(
            node.view,
            ready=False,
            detail=poll.detail,
            other_cluster=poll.other_cluster,
            has_unusable_status=poll.kind is PollKind.WRONG,
        )
        failure = _FAILURE_FACTS.get(self._tracker.state(node))
        if failure is not None and failure is not _FAILURE_FACTS.get(old_state):
            self._emit_fact(failure, poll, uncertainty_s, node.url, node.view.term, poll.detail)

    def _leader_loss_reason(self, leader: str) -> str:
        """Say why the old leader no longer counts as the leader, judging by its latest poll."""
        tracker = self._tracker
        node = tracker.nodes.get(leader)
        if node is None:  # it has no endpoint, and was known only from its followers
            return "no endpoint follows it"
        poll = node.poll
        if poll is None:
            return ""
        if poll.kind is not PollKind.ANSWER:
            return poll.detail
        if poll.has_only_role:
            return _RIVAL_CLAIM if node.claims_leadership else "stepped down"
        if tracker.claims_to_lead(node):
            if node.term < tracker.proven_term:
                return f"term {tracker.proven_term} has begun"
            if tracker.lacks_majority(node):
                return "no majority follows it"
            return f"claims to lead term {node.term}" if node.claim_jumped_term else f"leads term {node.term} now"
        if not node.ready or node.named_leader is None:
            return poll.detail or "knows no leader"
        if node.named_leader == node.url:
            return "stepped down, still names itself"
        return f"follows {self._display_name(node.named_leader)}"

    def _update_states(self, polled_node: NodeRecord, poll: Poll, uncertainty_s: float) -> None:
        """Store the state of every node, since one node's poll can change what the others' responses mean."""
        tracker = self._tracker
        if tracker.leads_or_is_elected(polled_node):
            polled_node.not_leading_since = None
        elif polled_node.not_leading_since is None or polled_node.not_leading_since > poll.sent:
            polled_node.not_leading_since = poll.sent
        for node in tracker.nodes.values():
            state = tracker.state(node)
            if state is node.view.state:
                continue
            old_state = node.view.state
            node.view = replace(node.view, state=state, since=poll.sent)
            node_uncertainty_s = uncertainty_s if node is polled_node else 0.0
            if state is NodeState.FOLLOWER_OF_DEAD:
                self._emit_follows_dead_leader(node, poll, node_uncertainty_s)
            elif state is NodeState.FORMER_LEADER and old_state is not NodeState.LEADER:
                # a node that led until now was already reported as lost
                self._emit_fact(FactKind.FORMER_LEADER, poll, node_uncertainty_s, node.url, node.term, "names itself")

    def _emit_if_elected(self, node: NodeRecord, poll: Poll, uncertainty_s: float) -> None:
        """Emit ELECTED if the polled node names a winner of the highest term that does not serve yet."""
        tracker = self._tracker
        term = node.term
        winner = tracker.nodes.get(node.named_leader or "")
        if winner is None or not node.responding or term != tracker.term:
            return
        if (winner.url, term) in self._reported_elections:
            return
        term_has_had_leader = winner.led_term == term or (tracker.leader is not None and tracker.leader_term >= term)
        if term_has_had_leader:
            return

        if winner is node:
            if node.claims_leadership or node.view.state is not NodeState.ELECTED:
                return
            how = "names itself"
        else:
            if winner.url == tracker.last_leader:
                return  # the old leader's name may be left over in the new term
            if winner.poll is None or winner.view.state in FAILED_STATES:
                return  # a node that we have not heard from may have led for long
            if not node.ready:
                return
            how = f"named by {self._display_name(node.url)}"
        self._reported_elections.add((winner.url, term))
        self._emit_fact(FactKind.ELECTED, poll, uncertainty_s, winner.url, term, how)

    def _emit_conflicting_claims(self, polled_node: NodeRecord, poll: Poll, uncertainty_s: float) -> None:
        """Report each node that falsely claims to lead. Suppose that B leads term 3, and A claims to lead too:

        - A claims term 3. Raft forbids two leaders in one term, so this is a SPLIT_CLAIM, reported once for each node
          and term. It is not reported as STALE_LEADER as well.
        - A claims term 2, as after a pause. That is a STALE_LEADER, reported once each time that A enters this state.
          The report waits for a poll of A that was sent after term 3 was known: an older claim may have been true.

        On a system without terms, every false claim is a STALE_LEADER.
        """
        tracker = self._tracker
        for node in tracker.nodes.values():
            if node.view.state is not NodeState.STALE_LEADER or node.poll is None:
                self._reported_stale_leaders.discard(node.url)
                continue
            node_uncertainty_s = uncertainty_s if node is polled_node else 0.0
            is_in_leaders_term = self._has_terms and tracker.leader is not None and node.term == tracker.leader_term
            if is_in_leaders_term:
                if (node.url, node.term) not in self._reported_split_claims:
                    self._reported_split_claims.add((node.url, node.term))
                    detail = f"{self._display_name(tracker.leader)} leads this term"
                    self._emit_fact(FactKind.SPLIT_CLAIM, poll, node_uncertainty_s, node.url, node.term, detail)
                self._reported_stale_leaders.add(node.url)
            elif node.url not in self._reported_stale_leaders:
                why = self._why_claim_is_stale(node, node.poll)
                if why is not None:
                    self._reported_stale_leaders.add(node.url)
                    self._emit_fact(FactKind.STALE_LEADER, poll, node_uncertainty_s, node.url, node.term, why)

    def _why_claim_is_stale(self, node: NodeRecord, claim: Poll) -> str | None:
        """Say what contradicts a stale leader's claim; None if the claim may have been true when it was made."""
        tracker = self._tracker
        if node.term < tracker.proven_term:
            if claim.sent <= tracker.proven_since:
                return None  # the poll was sent before the higher term was known
            return f"term {tracker.proven_term} has begun"
        if claim.has_only_role:
            return _RIVAL_CLAIM
        if tracker.lacks_majority(node):
            return "no majority follows it"
        return "others name another leader"

    def _emit_unconfigured_leader(self, poll: Poll) -> None:
        """Emit a fact for a leader at an unconfigured address, after a wait: a newly elected node can look the same."""
        if self._tracker.leader is not None:
            self._unconfigured_leader = None
            self._reported_unconfigured = None
            return
        named = self.view(poll.sent).unconfigured_leader
        if named != self._unconfigured_leader:
            self._unconfigured_leader = named
            self._unconfigured_since = poll.sent
        is_lasting = poll.sent - self._unconfigured_since > MAX_ELECTION_TO_SERVING_S
        if is_lasting and named is not None and named != self._reported_unconfigured:
            self._reported_unconfigured = named
            term = self._tracker.term
            self._emit_fact(FactKind.LEADER_ELSEWHERE, poll, uncertainty_s=0.0, node=None, term=term, detail=named)

    def _update_agreed_leader(self, poll: Poll, uncertainty_s: float) -> None:
        """Update `agreed_leader`, and emit ALL_AGREE when the nodes begin to agree on the leader that serves."""
        tracker = self._tracker
        leader = self._leader_named_by_all()
        if leader != self.agreed_leader:
            self.agreed_leader = leader
            self.agreed_since = None if leader is None else poll.sent

        agreed_leader_serves = leader is not None and leader == tracker.leader and tracker.term == tracker.leader_term
        if agreed_leader_serves and not self._is_agreement_reported:
            # An earlier poll can be the last to get a response, but nodes can't agree on a leader before it leads.
            at = min(max(poll.sent, tracker.leader_since), poll.answered)
            how = "assumed, as no other claims to lead" if poll.has_only_role else ""
            self._facts.append(
                Fact(FactKind.ALL_AGREE, at, leader, self.leader_term, how, uncertainty_s, poll.answered)
            )
        self._is_agreement_reported = agreed_leader_serves

    def _leader_named_by_all(self) -> str | None:
        """Return the leader that all responding members name, all of them ready and in the highest term; or None."""
        tracker = self._tracker
        opinions: set[tuple[str | None, int]] = set()
        for node in tracker.nodes.values():
            if node.poll is None and not self._is_agreement_reported:
                return None  # a new agreement waits for each node's first poll, but an added node does not end one
            if node.responding and not node.proxy:
                named_leader = node.named_leader if node.ready else None
                opinions.add((named_leader, node.term))
        if len(opinions) != 1:
            return None
        leader, term = opinions.pop()
        return leader if term == tracker.term else None
