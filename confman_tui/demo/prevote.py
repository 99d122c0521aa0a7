"""Raft's pre-vote: a node asks the others before it starts an election. Confman's Raft has this, PySyncObj does not.

Without it, a node that comes back after an isolation, or was slow, would start an election in a higher term and depose
a healthy leader. With it, a node starts an election only if a majority confirms that it has had no message from a
leader for the shortest election timeout either, and that the node's log is at least as complete as its own (Ongaro's
thesis, section 9.6). Terms also don't rise while a majority is away.
"""

from __future__ import annotations

from collections.abc import Callable

from pysyncobj.node import Node

from confman_tui.demo.links import Links
from confman_tui.demo.log_matching import Message
from confman_tui.demo.pysyncobj_hacks import SyncObjInternals, clock

ASK_AGAIN_S = 0.1


class PreVote:
    """Postpones PySyncObj's elections on one node, by moving its election deadline, until a majority agrees."""

    def __init__(
        self, internals: SyncObjInternals, links: Links, election_timeout_s: tuple[float, float], rtt_s: float = 0.0
    ) -> None:
        self._internals = internals
        self._links = links
        self._shortest, self._longest = election_timeout_s
        self._ask_every_s = ASK_AGAIN_S + rtt_s
        """Asking again discards the responses that are still in transit."""
        self._leader_sent_at = float("-inf")
        self._held: float | None = None
        """The deadline that was set to postpone an election; None while the leader's time is not over."""
        self._round = 0
        self._ask_at = 0.0
        self._agreeing: set[str] = set()
        self._asked_at = 0.0
        self._unanswered: set[str] = set()
        """Nodes that were asked in the present round and have not agreed."""
        self.on_answer: Callable[[str, float], None] = lambda _node, _seconds: None
        """Called with the name of a node that agreed, or was given up, and for how long that was waited for."""

    @property
    def standing(self) -> bool:
        """Whether the leader has been silent for the election timeout, and the others are being asked."""
        return self._held is not None and self._held == self._internals.election_deadline

    def on_leader(self, now: float) -> None:
        """Note a message from a leader."""
        self._leader_sent_at = now

    def before_tick(self, now: float) -> None:
        """Decide whether this tick may start an election. Not to be called on a leader."""
        if not self.standing:
            # A leader's message or a vote has set a new deadline, or none was set yet.
            self._held = None
            if self._internals.election_deadline > now:
                return
            self._ask_at = now
            self._unanswered.clear()
            # Who agreed then may have a leader since.
            self._agreeing.clear()
        if 1 + len(self._agreeing) > (1 + len(self._links.peers)) / 2:
            self._agreeing.clear()
            self._held = None
            self._internals.election_deadline = now - 1.0
            return
        if now >= self._ask_at:
            self._ask_at = now + self._ask_every_s
            self._ask(now)
        self._held = self._internals.election_deadline = now + self._longest

    def next_tick(self) -> float:
        """The latest time of the next tick that this needs."""
        return self._ask_at if self.standing else self._internals.election_deadline

    def _ask(self, now: float) -> None:
        for name in self._unanswered:
            self.on_answer(name, now - self._asked_at)
        self._round += 1
        self._agreeing.clear()
        self._unanswered.clear()
        self._asked_at = now
        _, index, term = self._internals.log[-1]
        for node in self._links.peers.values():
            if self._links.send(node, {"type": "pre_vote", "round": self._round, "index": index, "term": term}):
                self._unanswered.add(node.id)

    def on_question(self, node: Node, message: Message, now: float, *, leads: bool) -> None:
        """Another node asks whether it may start an election."""
        _, index, term = self._internals.log[-1]
        silent = not leads and now - self._leader_sent_at >= self._shortest
        if silent and (message["term"], message["index"]) >= (term, index):
            self._links.send(node, {"type": "pre_vote_granted", "round": message["round"]})

    def on_granted(self, node: Node, message: Message) -> None:
        """Another node agrees."""
        if message["round"] == self._round and node.id in self._unanswered:
            self._unanswered.discard(node.id)
            self.on_answer(node.id, clock() - self._asked_at)
        if message["round"] == self._round and self.standing:
            self._agreeing.add(node.id)
