"""Raft's pre-vote: a node polls its peers before it starts an election. Confman has this, PySyncObj does not.

Without it, a node that was isolated or slow would start an election in a higher term and depose a healthy leader. With
it, a majority must confirm that they too have not heard from a leader for the shortest election timeout, and that the
node's log is at least as complete as theirs (Ongaro's thesis, section 9.6). Pre-vote also keeps terms from rising
while a majority is unreachable."""

from collections.abc import Callable

from pysyncobj.node import Node

from confman_tui.demo.raft.links import Links
from confman_tui.demo.raft.log_matching import Message
from confman_tui.demo.raft.pysyncobj_hacks import SyncObjInternals, clock
from confman_tui.elections.events import RejectionReason

RETRY_INTERVAL_S = 0.1


class PreVote:
    """Postpones PySyncObj's elections on one node, by moving its election deadline, until a majority agrees."""

    def __init__(
        self, internals: SyncObjInternals, links: Links, election_timeout_s: tuple[float, float], rtt_s: float = 0.0
    ) -> None:
        self._internals = internals
        self._links = links
        self._min_election_timeout_s, self._max_election_timeout_s = election_timeout_s
        self._retry_interval_s = RETRY_INTERVAL_S + rtt_s
        """Includes the round trip, because a new round discards the responses that are still in transit."""
        self._last_leader_message_at = float("-inf")
        self._postponed_deadline: float | None = None
        """The deadline that was set to postpone an election; None until the election timeout has passed."""
        self._round = 0
        self._next_round_at = 0.0
        self._granting_peers: set[str] = set()
        self._round_started_at = 0.0
        self._pending: set[str] = set()
        """Peers that have not granted the current round's request."""
        self.on_response_time: Callable[[str, float], None] = lambda _node, _seconds: None
        """Called with a peer's name and the seconds until it granted the pre-vote, or until the round ended."""
        self.on_timeout: Callable[[], None] = lambda: None
        self.on_rejected: Callable[[str, RejectionReason], None] = lambda _node, _reason: None
        """Called when this node rejects a peer's pre-vote, but not again for its retries."""
        self._timed_out_at = 0.0
        self._rejections: dict[str, tuple[float | None, RejectionReason]] = {}
        """By peer: after which of its timeouts this node last rejected it, and why."""

    @property
    def in_progress(self) -> bool:
        """Whether the election timeout has passed, and pre-votes are being collected."""
        return self._postponed_deadline is not None and self._postponed_deadline == self._internals.election_deadline

    def on_leader_message(self, now: float) -> None:
        self._last_leader_message_at = now

    def before_tick(self, now: float) -> None:
        """Decide whether this tick may start an election. Not to be called on a leader."""
        if not self.in_progress:
            # A leader's message or a vote has set a new deadline, or none was set yet.
            self._postponed_deadline = None
            if self._internals.election_deadline > now:
                return
            self._timed_out_at = now
            self.on_timeout()
            self._next_round_at = now
            self._pending.clear()
            # Peers that granted an earlier round may have a leader by now.
            self._granting_peers.clear()
        if 1 + len(self._granting_peers) > (1 + len(self._links.peers)) / 2:
            self._granting_peers.clear()
            self._postponed_deadline = None
            self._internals.election_deadline = now - 1.0
            return
        if now >= self._next_round_at:
            self._next_round_at = now + self._retry_interval_s
            self._request_pre_votes(now)
        self._postponed_deadline = self._internals.election_deadline = now + self._max_election_timeout_s

    def next_tick_at(self) -> float:
        """Return when `before_tick` is next due: at the next pre-vote round, or else at the election deadline."""
        return self._next_round_at if self.in_progress else self._internals.election_deadline

    def _request_pre_votes(self, now: float) -> None:
        for name in self._pending:
            self.on_response_time(name, now - self._round_started_at)
        self._round += 1
        self._granting_peers.clear()
        self._pending.clear()
        self._round_started_at = now
        _, index, term = self._internals.log[-1]
        request = {"type": "pre_vote", "round": self._round, "index": index, "term": term, "since": self._timed_out_at}
        for node in self._links.peers.values():
            if self._links.send(node, request):
                self._pending.add(node.id)

    def on_request(self, node: Node, message: Message, now: float, *, leads: bool) -> None:
        """Grant a peer's pre-vote if the leader is silent here too and the peer's log is at least as complete."""
        _, index, term = self._internals.log[-1]
        silent = not leads and now - self._last_leader_message_at >= self._min_election_timeout_s
        if silent and (message["term"], message["index"]) >= (term, index):
            self._links.send(node, {"type": "pre_vote_granted", "round": message["round"]})
            return
        reason = RejectionReason.OLDER_LOG if silent else RejectionReason.HAS_LEADER
        rejection = (message.get("since"), reason)
        if self._rejections.get(node.id) != rejection:
            self._rejections[node.id] = rejection
            self.on_rejected(node.id, reason)

    def on_granted(self, node: Node, message: Message) -> None:
        if message["round"] == self._round and node.id in self._pending:
            self._pending.discard(node.id)
            self.on_response_time(node.id, clock() - self._round_started_at)
        if message["round"] == self._round and self.in_progress:
            self._granting_peers.add(node.id)
