"""What the polls have shown of one node. No I/O."""

import msgspec

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.states import NodeState, NodeView, Poll

NO_TERM = -1
"""Stands for an unknown term; it is lower than any real one."""


class NodeRecord(msgspec.Struct):
    """One node's latest poll, and the history needed to decide whether it leads."""

    view: NodeView
    poll: Poll | None = None
    """The latest poll. Polls that arrive out of order are dropped, and counted in `consecutive_drops`."""
    named_leader: str | None = None
    """The leader according to this node: the leader's URL, or its `Member.label` if it has no endpoint."""
    named_leader_and_term: tuple[str | None, int] = (None, NO_TERM)
    named_since: float = 0.0
    """When the first poll was sent that showed its current leader and term."""
    not_leading_since: float | None = None
    claimed_term: int | None = None
    """The term in which it claims to lead; None once it reports another role or its process ends."""
    claim_since: float = 0.0
    claim_jumped_term: bool = False
    """Whether it claimed to lead in an older term and then straight in `claimed_term`, as a resumed leader does."""
    jump_seen_at: float = 0.0
    """When the response arrived that set `claim_jumped_term`."""
    known_term: int = 0
    """The highest term that it reported. A term never falls, so this stays valid while it is down."""
    led_term: int | None = None
    """The latest term in which it was accepted as the leader."""
    void_term: int | None = None
    """The node's obsolete term, if it still reported that term after the cluster was restored or recreated."""
    raft_id: str | None = None
    """The ID that the node last reported for itself, on systems whose nodes do."""
    premature_since: float | None = None
    """Since when the node has reported the next leader together with the previous leader's term."""
    failing_since: float | None = None
    """When the first of its consecutive failed polls ended; None while it responds."""
    last_sent: float | None = None
    """When the latest poll that arrived in order was sent, even if the node refused it."""
    last_dropped_poll: Poll | None = None
    consecutive_drops: int = 0
    role: tuple[NodeState, int | None] | None = None
    """The state to which `NodeView.role_since` belongs, with its term if it is the leader's."""
    refusal: PollKind | None = None
    """Set while the node has refused its polls for so long that `poll` is out of date."""

    @property
    def url(self) -> str:
        return self.view.node

    @property
    def responding(self) -> bool:
        return self.poll is not None and self.poll.kind is PollKind.ANSWER and self.refusal is None

    @property
    def term(self) -> int:
        """The term of its latest response; `NO_TERM` if the poll failed."""
        return self.poll.term if self.poll is not None and self.poll.term is not None else NO_TERM

    @property
    def is_in_void_term(self) -> bool:
        """Whether it is still in a term from before the cluster was restored or recreated."""
        return self.void_term is not None and self.term == self.void_term

    @property
    def claims_leadership(self) -> bool:
        return self.poll is not None and self.poll.role == "leader"

    def polled_after(self, at: float) -> bool:
        return self.poll is not None and self.poll.sent > at

    @property
    def ready(self) -> bool:
        return self.poll is not None and self.poll.ready

    @property
    def proxy(self) -> bool:
        """Whether the endpoint only forwards requests to the members."""
        return self.poll is not None and self.poll.proxy

    @property
    def lacks_status(self) -> bool:
        return self.poll is not None and self.poll.lacks_status

    @property
    def leader_id(self) -> str | None:
        """The leader exactly as the node reported it."""
        return self.poll.leader if self.poll is not None else None
