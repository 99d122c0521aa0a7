"""A state machine that turns polls into node states and cluster changes (`Fact`). No I/O. If the system reports no
terms, all responses count as one term; if several nodes then claim to lead, the leader is the one that most nodes
name."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from confman_tui.clients.node_names import short_names
from confman_tui.cluster.leadership import LeaderTracker
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.node_record import NodeRecord
from confman_tui.cluster.reported_leaders import MAX_ELECTION_TO_SERVING_S
from confman_tui.cluster.states import FAILED_STATES, ClusterView, Fact, FactKind, NodeState, Poll, PollKind
from confman_tui.core.silence import MAX_AGE_WHILE_REFUSED_S

_FAILURE_FACTS: dict[NodeState, FactKind] = {
    NodeState.REFUSED: FactKind.NODE_DOWN,
    NodeState.SILENT: FactKind.NOT_ANSWERING,
    NodeState.NOT_CONFMAN: FactKind.NODE_WRONG,
    NodeState.WRONG: FactKind.NODE_WRONG,
}
_RIVAL_CLAIM = "another node claims to lead"


class ViewMachine:
    """Takes polls in the order in which they ended, and returns each change once, as a `Fact`."""

    def __init__(self, nodes: Membership | Sequence[str]) -> None:
        """``nodes`` is the membership, or the endpoints of all voters."""
        self._record = LeaderTracker(nodes if isinstance(nodes, Membership) else Membership.assumed(nodes))
        self.names = self._record.node_names
        """Maps the nodes' names for each other to endpoints."""
        self._short_names = short_names(self._record.nodes)
        self._reported_elections: set[tuple[str, int]] = set()
        self._reported_split_claims: set[tuple[str, int]] = set()
        self._reported_stale_leaders: set[str] = set()
        self._unconfigured_leader: tuple[str | None, float] = (None, 0.0)
        """The leader that is none of the configured nodes, and since when all name it."""
        self._reported_unconfigured: str | None = None
        self.is_powered_off: Callable[[], bool] = lambda: False
        self._has_terms = False
        self._agreed = False
        self.agreed_leader: str | None = None
        """The leader, serving or not, that all responding nodes name in the highest term; None while they differ."""
        self.agreed_since: float | None = None
        """When the poll was sent that first showed the agreement on `agreed_leader`; None without agreement."""
        self._facts: list[Fact] = []
        self.changed = False
        """Whether the last poll changed the leader, a term or a state; latencies don't count."""
        self._last_visible_state = self._change_detection_key()

    def _change_detection_key(self) -> tuple[object, ...]:
        known = self._record
        views = (node.view for node in known.nodes.values())
        return (
            known.membership,
            known.leader,
            known.term,
            *((view.state, view.term, view.is_evidence) for view in views),
        )

    @property
    def membership(self) -> Membership:
        """The membership. A new value affects the nodes' states from the next poll on."""
        return self._record.membership

    @membership.setter
    def membership(self, membership: Membership) -> None:
        self._record.set_membership(membership)
        self._short_names = short_names(membership.endpoints)

    @property
    def leader_term(self) -> int | None:
        """The term of the present leader. `ClusterView.term` may be higher, if a node starts elections alone."""
        return self._record.leader_term if self._record.leader is not None and self._has_terms else None

    @property
    def reported_ids(self) -> tuple[dict[str, str], dict[str, str]]:
        """(each responding node's own ID, its leader's ID), as the nodes gave them."""
        polls = [node.poll for node in self._record.nodes.values() if node.poll is not None]
        own = {poll.node: poll.own_name for poll in polls if poll.own_name}
        return own, {poll.node: poll.leader for poll in polls if poll.leader}

    @property
    def has_status(self) -> bool:
        """Whether any node has responded to its latest poll with its status."""
        return any(node.responding and not node.lacks_status for node in self._record.nodes.values())

    def is_refusing(self, node: str) -> bool:
        """Return whether the node's state is unknown because it throttles or denies the polls."""
        return node in self._record.nodes and self._record.nodes[node].refusal is not None

    def view(self, at: float) -> ClusterView:
        known = self._record
        since = known.leader_since if known.leader is not None else None
        views = tuple(node.view for node in known.nodes.values())
        membership = None if known.membership.is_assumed else known.membership
        term = known.term if self._has_terms else None
        return ClusterView(at, views, known.leader, term, since, membership, self.is_powered_off())

    def apply(self, poll: Poll) -> tuple[Fact, ...]:
        """Process a poll and return its changes in causal order. Ignores a poll that is of an unknown node, arrives out
        of order, or reports the next leader with the old term, as etcd does for a moment."""
        known = self._record
        self.changed = False
        if (node := known.nodes.get(poll.node)) is None or not known.admit_in_order(poll):
            return ()
        self._facts = []
        if poll.kind.is_refusal:
            self._apply_refusal(node, poll)
        elif not known.is_premature(poll):
            self._apply_observation(node, poll)
        else:
            return ()
        before = self._last_visible_state
        self._last_visible_state = self._change_detection_key()
        self.changed = self._last_visible_state != before
        return tuple(self._facts)

    def _apply_refusal(self, node: NodeRecord, poll: Poll) -> None:
        """Mark the node's state as unknown once its last real poll is out of date. That changes nothing else."""
        if node.poll is None or poll.answered + poll.pause_s - node.poll.answered > MAX_AGE_WHILE_REFUSED_S:
            node.refusal = poll.kind
            state = NodeState(poll.kind)
            since = node.view.since if node.view.state is state else poll.sent
            node.view = replace(node.view, state=state, since=since, detail=poll.detail, latency_s=None)

    def _apply_observation(self, node: NodeRecord, poll: Poll) -> None:
        known = self._record
        if node.refusal is not None:  # changes are reported against what was last known
            node.refusal = None
            node.view = replace(node.view, state=known.state(node), since=poll.sent)
        self._has_terms = self._has_terms or poll.term is not None
        if poll.term is None and poll.kind is PollKind.ANSWER and not (poll.proxy or poll.lacks_status):
            poll = replace(poll, term=node.known_term)
        uncertainty_s = max(0.0, poll.sent - node.poll.sent) if node.poll is not None else 0.0
        term = known.term
        leader = known.leader
        leader_term = known.leader_term
        last_good = known.last_led_at
        if known.record_poll(poll):
            self._reported_elections.clear()
            self._reported_split_claims.clear()
            if not self._has_terms:
                for record in known.nodes.values():
                    record.void_term = None
        self._apply_poll_to_node(node, poll, uncertainty_s)
        if known.term is not None and term is not None and known.term > term:
            self._emit_fact(FactKind.TERM_ADVANCED, poll, uncertainty_s, node.url, known.term, f"after {term}")
        if known.update_leader(node, poll):
            if leader is not None:
                since_good = poll.sent - last_good if last_good is not None else 0.0
                why = (
                    self._leader_loss_reason(known.nodes[leader]) if leader in known.nodes else "no endpoint follows it"
                )
                self._emit_fact(FactKind.LEADER_LOST, poll, max(0.0, since_good), leader, leader_term, why)
            if known.leader is not None:
                self._emit_fact(FactKind.LEADER_SERVING, poll, uncertainty_s, known.leader, known.leader_term)
        self._update_states(node, poll, uncertainty_s)
        self._emit_if_elected(node, poll, uncertainty_s)
        self._emit_conflicting_claims(node, poll, uncertainty_s)
        self._update_agreed_leader(poll, uncertainty_s)
        self._emit_unconfigured_leader(poll)

    def _emit_fact(
        self, kind: FactKind, poll: Poll, uncertainty_s: float, node: str | None, term: int | None, detail: str = ""
    ) -> None:
        term = None if term == -1 or not self._has_terms else term  # a client agent reports none
        self._facts.append(Fact(kind, poll.sent, node, term, detail, uncertainty_s, poll.answered))

    def _display_name(self, node: str | None) -> str:
        return "nobody" if node is None else self._short_names.get(node, node)

    def _apply_poll_to_node(self, node: NodeRecord, poll: Poll, uncertainty_s: float) -> None:
        before = node.view.state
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
                reaches_members=poll.reaches_members,
                has_only_role=poll.has_only_role,
            )
            if before in FAILED_STATES:
                self._emit_fact(FactKind.NODE_BACK, poll, uncertainty_s, node.url, poll.term)
            return
        node.view = replace(node.view, ready=False, detail=poll.detail, other_cluster=poll.other_cluster)
        fact = _FAILURE_FACTS.get(self._record.state(node))
        if fact is not None and fact is not _FAILURE_FACTS.get(before):
            self._emit_fact(fact, poll, uncertainty_s, node.url, node.view.term, poll.detail)

    def _leader_loss_reason(self, node: NodeRecord) -> str:
        poll = node.poll
        known = self._record
        if poll is None or poll.kind is not PollKind.ANSWER:
            return poll.detail if poll is not None else ""
        if poll.has_only_role:
            return _RIVAL_CLAIM if node.claims_leadership else "stepped down"
        if known.claims_to_lead(node):
            if node.term < known.proven_term:
                return f"term {known.proven_term} has begun"
            if known.lacks_majority(node):
                return "no majority follows it"
            return f"claims to lead term {node.term}" if node.claim_jumped_term else f"leads term {node.term} now"
        if not node.ready or node.named_leader is None:
            return poll.detail or "knows no leader"
        return (
            "stepped down, still names itself"
            if node.named_leader == node.url
            else f"follows {self._display_name(node.named_leader)}"
        )

    def _update_states(self, polled_node: NodeRecord, poll: Poll, uncertainty_s: float) -> None:
        known = self._record
        if known.leads_or_is_elected(polled_node):
            polled_node.not_leading_since = None
        elif polled_node.not_leading_since is None or polled_node.not_leading_since > poll.sent:
            polled_node.not_leading_since = poll.sent
        for node in known.nodes.values():
            state = known.state(node)
            if state is node.view.state:
                continue
            before = node.view.state
            node.view = replace(node.view, state=state, since=poll.sent)
            own = uncertainty_s if node is polled_node else 0.0
            if state is NodeState.FOLLOWER_OF_DEAD:
                names = f"still names {self._display_name(node.named_leader)}"
                self._emit_fact(FactKind.FOLLOWS_DEAD_LEADER, poll, own, node.url, node.term, names)
            elif state is NodeState.FORMER_LEADER and before is not NodeState.LEADER:
                # a node that led until now was already reported as lost
                self._emit_fact(FactKind.FORMER_LEADER, poll, own, node.url, node.term, "names itself")

    def _emit_if_elected(self, node: NodeRecord, poll: Poll, uncertainty_s: float) -> None:
        known = self._record
        term = node.term
        named = known.nodes.get(node.named_leader or "")
        if named is None or not node.responding or term != known.term or (named.url, term) in self._reported_elections:
            return
        if named.led_term == term or (known.leader is not None and known.leader_term >= term):
            return
        if named is node:
            if node.claims_leadership or node.view.state is not NodeState.ELECTED:
                return
            how = "names itself"
        else:
            # The old leader's name with a new term is a remnant. A node that was not polled before may have led for
            # long.
            polled = named.poll is not None and named.view.state not in FAILED_STATES
            if named.url == known.last_leader or not polled or not node.ready:
                return
            how = f"named by {self._display_name(node.url)}"
        self._reported_elections.add((named.url, term))
        self._emit_fact(FactKind.ELECTED, poll, uncertainty_s, named.url, term, how)

    def _emit_conflicting_claims(self, polled_node: NodeRecord, poll: Poll, uncertainty_s: float) -> None:
        """Emit a fact for each node that falsely claims to lead, in the leader's term or in an older term."""
        known = self._record
        for node in known.nodes.values():
            if node.view.state is not NodeState.STALE_LEADER or node.poll is None:
                self._reported_stale_leaders.discard(node.url)
                continue
            own = uncertainty_s if node is polled_node else 0.0
            if known.leader is not None and node.term == known.leader_term and self._has_terms:
                if (node.url, node.term) not in self._reported_split_claims:
                    self._reported_split_claims.add((node.url, node.term))
                    other = f"{self._display_name(known.leader)} leads this term"
                    self._emit_fact(FactKind.SPLIT_CLAIM, poll, own, node.url, node.term, other)
                self._reported_stale_leaders.add(node.url)
            elif node.url not in self._reported_stale_leaders:
                superseded = node.term < known.proven_term
                # The poll was sent before the higher term was known, so the response does not contradict that term.
                if superseded and node.poll.sent <= known.proven_since:
                    continue
                self._reported_stale_leaders.add(node.url)
                against = f"term {known.proven_term} has begun" if superseded else "others name another leader"
                if not superseded and node.poll.has_only_role:
                    against = _RIVAL_CLAIM
                elif not superseded and known.lacks_majority(node):
                    against = "no majority follows it"
                self._emit_fact(FactKind.STALE_LEADER, poll, own, node.url, node.term, against)

    def _emit_unconfigured_leader(self, poll: Poll) -> None:
        """Emit a fact for a leader at an unconfigured address, after a wait: a newly elected node can look the same."""
        if self._record.leader is not None:
            self._unconfigured_leader = (None, 0.0)
            self._reported_unconfigured = None
            return
        named = self.view(poll.sent).unconfigured_leader
        if named != self._unconfigured_leader[0]:
            self._unconfigured_leader = (named, poll.sent)
        elif (
            named not in (None, self._reported_unconfigured)
            and poll.sent - self._unconfigured_leader[1] > MAX_ELECTION_TO_SERVING_S
        ):
            self._reported_unconfigured = named
            self._emit_fact(FactKind.LEADER_ELSEWHERE, poll, 0.0, None, self._record.term, named or "")

    def _update_agreed_leader(self, poll: Poll, uncertainty_s: float) -> None:
        known = self._record
        live = [node for node in known.nodes.values() if node.responding and not node.proxy]
        named = {(node.named_leader if node.ready else None, node.term) for node in live}
        on, term = next(iter(named)) if len(named) == 1 else (None, -1)
        all_polled = all(node.poll is not None for node in known.nodes.values()) or self._agreed
        if term != known.term or not all_polled:
            on = None
        if on != self.agreed_leader:
            self.agreed_leader = on
            self.agreed_since = None if on is None else poll.sent
        agreed = on is not None and on == known.leader and term == known.leader_term
        if agreed and not self._agreed:
            # An earlier poll can be the last to get a response, but nodes can't agree on a leader before it leads.
            at = min(max(poll.sent, known.leader_since), poll.answered)
            how = "assumed, as no other claims to lead" if poll.has_only_role else ""
            self._facts.append(Fact(FactKind.ALL_AGREE, at, on, self.leader_term, how, uncertainty_s, poll.answered))
        self._agreed = agreed
