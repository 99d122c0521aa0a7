"""What the polls have shown of one node. No I/O."""

from __future__ import annotations

from dataclasses import dataclass

from confman_tui.cluster.states import NodeView, Poll, PollKind


@dataclass(slots=True)
class NodeRecord:
    """What is known of one node."""

    view: NodeView
    poll: Poll | None = None
    """The last poll that counted."""
    names: str | None = None
    """The configured node that its present answer names as leader, or the named URL if it is not configured;
    an unlisted leader's label where nodes name each other by ID."""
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
    raft_id: str | None = None
    """What it last called itself, on systems whose nodes say so."""
    premature_since: float | None = None
    """When the first poll was sent of the present series that names a second leader for one term."""
    failing_since: float | None = None
    """When the first poll ended of the present series of failed ones."""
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

    @property
    def proxy(self) -> bool:
        return self.poll is not None and self.poll.proxy

    @property
    def leader_id(self) -> str | None:
        """The leader exactly as it names it."""
        return self.poll.leader if self.poll is not None else None
