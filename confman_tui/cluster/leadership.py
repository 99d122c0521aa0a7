"""Distinguishes the leader from stale leaders by the answers of all nodes. Pure.

`confman_tui.cluster.view` turns the changes found here into facts. The rules follow from a real Confman's answers
around an election (CONFMAN.md, "What it says around an election"):

- An answer counts for the time when its poll was sent. A poll sent before the last one that counted for its node is
  dropped.
- Followers name a dead leader for seconds, and say that they are ready.
- The next leader is named before it serves, so a node only counts as leader once it says ``role: leader`` itself.
- A leader that was paused still says ``leader`` when it comes back, in its old term or even in the new leader's.
- A leader that is cut off also keeps saying so. If too many others, polled later, know no leader or another one, it
  can't have a majority.
- A term can rise while the leader continues to serve, because a node that is cut off starts elections alone. So a
  leader counts as long as a majority names it in its term, until a claim, a named leader or a majority of a higher term
  appears.
- Terms can be compared only within one history of the cluster. A node's term never falls, so when a majority answers
  in lower terms than a leader was seen in before, the cluster was restored or made anew, and what was known of terms is
  void.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from confman_tui.clients.node_names import NodeNames
from confman_tui.cluster.states import FAILED_POLL_STATES, NodeState, NodeView, Poll, PollKind

_FIRST_HEARTBEATS_S = 0.5
"""Answers of other nodes don't count against a new leader if they were polled before its first heartbeats can have
reached them."""
_ANEW_S = 1.0
"""A majority must answer in lower terms for this long if other nodes don't, before terms count as begun anew."""
ELECTED_S = 3.0
"""A node that says for longer than this that it follows a leader is not that leader: an elected node serves earlier."""
_REMNANT_S = 0.5
"""A leader that came back may name its successor while it still claims to lead, but not for this long."""
_CLOCK_STEP_POLLS = 3
"""If this many consecutive polls of a node seem to be sent before the last one that counted, they are not late answers:
the clock has jumped back."""


@dataclass(slots=True)
class NodeRecord:
    """What is known of one node."""

    view: NodeView
    poll: Poll | None = None
    """The last poll that counted."""
    names: str | None = None
    """The configured node that its present answer names as leader, or the named URL if it is not configured."""
    naming: tuple[str | None, int] = (None, -1)
    named_since: float = 0.0
    """When the first poll was sent of the present unbroken series of answers that name this leader in this term."""
    idle_since: float | None = None
    """When the first poll was sent of the present series in which it neither led nor was elected."""
    claim: int | None = None
    """Term of its last claim to lead, until it says something else or its process ends."""
    claim_since: float = 0.0
    """When the first poll was sent of the present series of claims to this term."""
    jumped: bool = False
    """Whether it went from leading an older term to leading this one without another answer in between, as a resumed
    leader does."""
    jumped_until: float = 0.0
    """When the answer with that jump came."""
    known_term: int = 0
    """The highest term of its answers. A term never falls, so this remains valid while it does not answer."""
    led_term: int | None = None
    """The last term that it led."""
    void_term: int | None = None
    """The term in which it stayed behind when the others' terms began anew."""
    dropped: Poll | None = None
    drops: int = 0

    @property
    def url(self) -> str:
        return self.view.node

    @property
    def answering(self) -> bool:
        return self.poll is not None and self.poll.kind is PollKind.ANSWER

    @property
    def term(self) -> int:
        """The term of its present answer; -1 without one."""
        return self.poll.term if self.poll is not None and self.poll.term is not None else -1

    @property
    def left_behind(self) -> bool:
        """Whether it still belongs to a history that is over."""
        return self.void_term is not None and self.term == self.void_term

    @property
    def claims(self) -> bool:
        """Whether it says that it leads."""
        return self.poll is not None and self.poll.role == "leader"

    def asked_after(self, at: float) -> bool:
        """Whether its last poll was sent later than this."""
        return self.poll is not None and self.poll.sent > at

    def answered_after(self, at: float) -> bool:
        """Whether it answers, and was asked later than this."""
        return self.answering and self.asked_after(at)

    @property
    def ready(self) -> bool:
        return self.poll is not None and self.poll.ready


class ClusterRecord:
    """The knowledge about the cluster. Call `take` with a poll, then `settle_leader`, then `state_of` for each node."""

    def __init__(self, nodes: Sequence[str]) -> None:
        self.nodes = {node: NodeRecord(NodeView(node)) for node in nodes}
        self.names = NodeNames(nodes)
        self._majority = len(self.nodes) // 2 + 1
        self.term: int | None = None
        """The highest term seen."""
        self.proven = -1
        """The highest term that a node claimed, in which a leader was named, or that a majority has reached. No leader
        of a lower term can serve."""
        self.proven_since = 0.0
        self._proven_until = 0.0
        """When the answer came that proved it."""
        self._lower_since: float | None = None
        """Since when a majority has answered in lower terms."""
        self.leader: str | None = None
        self.leader_term = -1
        self.leader_since = 0.0
        self.last_leader: str | None = None
        self.last_good: float | None = None
        """When the last poll was sent in whose answer the present or last leader said that it leads."""
        self._reborn = False
        """Whether all nodes were down at once: another cluster with lower terms may come back."""

    # Taking a poll

    def in_order(self, poll: Poll) -> bool:
        """Whether the poll was sent after the last one that counted for its node."""
        node = self.nodes[poll.node]
        if node.poll is None or poll.sent > node.poll.sent:
            node.dropped, node.drops = None, 0
            return True
        follows = node.dropped is not None and poll.sent > node.dropped.sent and poll.sent >= node.dropped.answered
        node.drops = node.drops + 1 if follows else 1
        node.dropped = poll
        if node.drops < _CLOCK_STEP_POLLS:
            return False
        node.dropped, node.drops = None, 0
        self.proven_since = min(self.proven_since, poll.sent)
        self._proven_until = min(self._proven_until, poll.sent)
        self.leader_since = min(self.leader_since, poll.sent)
        node.named_since = min(node.named_since, poll.sent)
        return True

    def take(self, poll: Poll) -> bool:
        """Take a poll that is `in_order`; True if all previous knowledge belonged to a cluster that is gone."""
        node = self.nodes[poll.node]
        node.poll = poll
        if poll.kind is not PollKind.ANSWER:
            node.names, node.naming = None, (None, -1)
            if poll.kind is PollKind.REFUSED:
                # No process listens: the next one to answer is a new one, which remembers no leadership.
                node.claim, node.jumped = None, False
                self._reborn = self._reborn or all(
                    one.poll is not None and one.poll.kind is PollKind.REFUSED for one in self.nodes.values()
                )
            return False
        self._take_names(node, poll)
        self._take_claim(node, poll)
        forgotten = self._reborn or self._begun_anew(poll)
        if forgotten:
            self._forget()
        if node.left_behind:
            return forgotten
        node.known_term = max(node.known_term, node.term)
        self.term = node.term if self.term is None else max(self.term, node.term)
        reached = sorted(one.known_term for one in self.nodes.values())[-self._majority]
        proven = max(reached, node.term if node.claims or (node.ready and node.names is not None) else -1)
        if proven > self.proven:
            self.proven, self.proven_since, self._proven_until = proven, poll.sent, poll.answered
        return forgotten

    def _take_names(self, node: NodeRecord, poll: Poll) -> None:
        """Learn what the node calls itself, and see which node it names as leader."""
        names = self.names
        if poll.own_name is not None:
            names.learn(poll.own_name, node.url)
            for other in self.nodes.values():
                if other.names == poll.own_name:  # it named this node before that was known
                    other.names, other.naming = node.url, (node.url, other.term)
        if node.claims and poll.leader is not None and names.match(poll.leader) != node.url:
            lasting = node.claim == node.term and poll.sent - node.claim_since > _REMNANT_S
            if lasting or names.match(poll.leader) is None:
                # With crossed tunnels, the node at that address follows "itself" for longer than any elected one.
                there, needed_s = self.nodes.get(poll.leader), 0.0 if names.crossed else ELECTED_S
                follows = there is not None and not there.claims and there.naming == (there.url, node.term)
                names.learn(poll.leader, node.url, sure=follows and poll.sent - node.claim_since > needed_s)
        node.names = names.match(poll.leader) or poll.leader
        if node.naming != (node.names, node.term):
            node.naming, node.named_since = (node.names, node.term), poll.sent
        follows_itself = node.names == node.url and not node.claims
        if poll.leader is not None and follows_itself and poll.sent - node.named_since > ELECTED_S:
            names.refute(poll.leader)
            node.names = names.match(poll.leader) or poll.leader

    def _take_claim(self, node: NodeRecord, poll: Poll) -> None:
        if not node.claims:
            node.claim, node.jumped = None, False
            return
        if node.claim != node.term:
            node.claim_since = poll.sent
        if node.claim is not None and node.claim != node.term:
            node.jumped, node.jumped_until = node.claim < node.term, poll.answered
        node.claim = node.term

    def _begun_anew(self, poll: Poll) -> bool:
        """Whether terms have begun anew: a majority, asked after a higher term was proven, answers in lower ones."""
        lower = [
            one for one in self.nodes.values() if one.term < self.proven and one.answered_after(self._proven_until)
        ]
        if len(lower) < self._majority:
            self._lower_since = None
            return False
        self._lower_since = poll.sent if self._lower_since is None else min(self._lower_since, poll.sent)
        return len(lower) == len(self.nodes) or poll.sent - self._lower_since >= _ANEW_S

    def _forget(self) -> None:
        over, self._reborn, self._lower_since = self.proven, False, None
        self.proven, self.term = -1, None
        for node in self.nodes.values():
            anew = node.term < over
            node.void_term = None if anew else node.term
            node.known_term, node.led_term = max(0, node.term) if anew else 0, None
            if anew and node.answering:
                self.term = max(self.term or 0, node.term)

    # Who leads

    def votes(self, node: NodeRecord) -> int:
        """How many other nodes name it in its own term."""
        return sum(
            1
            for other in self.nodes.values()
            if other is not node and other.answering and other.term == node.term and other.names == node.url
        )

    def contested(self, node: NodeRecord) -> bool:
        """Whether another node names a different leader in this node's term."""
        return any(
            other is not node and other.answering and other.term == node.term and other.names not in (None, node.url)
            for other in self.nodes.values()
        )

    def deserted(self, node: NodeRecord) -> bool:
        """Whether too few nodes follow it for a majority, itself included."""
        since = node.claim_since + _FIRST_HEARTBEATS_S
        against = sum(
            1
            for other in self.nodes.values()
            if other is not node and other.answering and other.names != node.url and other.asked_after(since)
        )
        return len(self.nodes) - against < self._majority

    def says_leading(self, node: NodeRecord) -> bool:
        """Whether it claims to lead: role leader, ready, and naming itself."""
        return node.answering and node.claims and node.ready and node.names == node.url

    def _leads(self, node: NodeRecord) -> bool:
        if not self.says_leading(node) or node.term < self.proven or self.deserted(node):
            return False
        if node.term < (self.term or 0) and 1 + self.votes(node) < self._majority:
            return False
        if node.jumped:
            # For some milliseconds, a resumed leader can say "leader" with the new leader's term. So the claim counts
            # only after a second poll, sent after the first answer, if no node names another leader.
            return node.asked_after(node.jumped_until) and not self.contested(node)
        return True

    def settle_leader(self, asked: NodeRecord, poll: Poll) -> bool:
        """Decide again who leads, after `take`; True if the leader or its term changed."""
        able = [node for node in self.nodes.values() if self._leads(node)]
        present = self.nodes[self.leader] if self.leader is not None else None
        chosen: NodeRecord | None = None
        if able:
            top = max(node.term for node in able)
            able = [node for node in able if node.term == top]
            chosen = present if present is not None and present in able else able[0]
            for node in able:
                if not node.jumped and self.votes(node) > self.votes(chosen):
                    chosen = node
        if chosen is None:
            changed, self.leader = self.leader is not None, None
            return changed
        changed = chosen is not present or chosen.term != self.leader_term
        if changed:
            self.leader, self.leader_term, self.leader_since = chosen.url, chosen.term, poll.sent
        chosen.jumped = False
        chosen.led_term = chosen.term
        self.last_leader = chosen.url
        if changed or chosen is asked:
            self.last_good = chosen.poll.sent if chosen.poll is not None else None
        return changed

    # What each node is

    def state(self, node: NodeRecord) -> NodeState:
        """The node's state according to its present answer and those of the others."""
        poll = node.poll
        if poll is None:
            return NodeState.UNKNOWN
        if poll.kind is not PollKind.ANSWER:
            return FAILED_POLL_STATES[poll.kind]
        if node.url == self.leader:
            return NodeState.LEADER
        led_by_other = self.leader is not None and self.leader_term >= node.term
        superseded = led_by_other or node.term < self.proven or node.left_behind
        if node.claims:
            stale = superseded or node.names not in (None, node.url) or self.contested(node) or self.deserted(node)
            return NodeState.STALE_LEADER if stale else NodeState.ELECTED
        if not node.ready or node.names is None:
            return NodeState.NOT_READY
        if node.names == node.url:
            # A resumed old leader names itself in the new term while others name the new leader.
            remnant = node.led_term is not None and node.led_term < node.term and self.contested(node)
            former = superseded or remnant or node.led_term == node.term
            return NodeState.FORMER_LEADER if former else NodeState.ELECTED
        return NodeState.FOLLOWER_OF_DEAD if self._names_dead(node) else NodeState.FOLLOWER

    def stands(self, node: NodeRecord) -> bool:
        """Whether it leads or will soon: it was elected, and has not stepped down in this term."""
        state = self.state(node)
        return state is NodeState.LEADER or (state is NodeState.ELECTED and node.led_term != node.term)

    def _names_dead(self, node: NodeRecord) -> bool:
        """Whether the leader that this follower names does not answer or no longer leads.

        Judged by when polls were sent: the follower's answer must be newer than the leader's loss, and the leader's
        answers newer than its naming, because older answers of a newly named leader don't count against it.
        """
        if node.poll is None or node.names == self.leader:
            return False
        if self.leader is not None and self.leader_term >= node.term and node.poll.sent > self.leader_since:
            return True
        named = self.nodes.get(node.names or "")
        if named is None or named.poll is None or named.idle_since is None:
            return False
        return node.named_since <= named.poll.sent and named.idle_since < node.poll.sent
