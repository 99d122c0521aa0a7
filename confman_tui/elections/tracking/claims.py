"""Records for how long each node claimed to lead a term, for `confman_tui.checks.leaders`. No I/O."""

from collections import deque
from dataclasses import dataclass, replace

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.states import Poll
from confman_tui.core.silence import MAX_POLL_GAP_S

_MAX_CLAIMS = 10_000


@dataclass(frozen=True, slots=True)
class LeaderClaim:
    """Consecutive polls in which a node named itself as the leader of one term. A leader that steps down never leads
    that term again, so the node led from ``start``, when the first response came, to ``end``, when the last poll was
    sent."""

    node: str
    member: str
    """The node's name for itself, which is the same on two endpoints of one node."""
    term: int
    start: float
    end: float
    up_since: float = 0.0
    """Since when the node had responded to every poll."""
    terms_fell_at: float = 0.0
    """When, before the claim, any node last reported a lower term than it had before; 0 if none did."""


class LeaderClaims:
    """Collects the claims in the polls of all nodes."""

    def __init__(self) -> None:
        self._ended: deque[LeaderClaim] = deque(maxlen=_MAX_CLAIMS)
        self._ongoing: dict[str, LeaderClaim] = {}
        self._last_sent: dict[str, float] = {}
        self._last_term: dict[str, int] = {}
        self._up_since: dict[str, float] = {}
        self._terms_fell_at = 0.0

    def record_poll(self, poll: Poll) -> None:
        node = poll.node
        gap_s = poll.sent - self._last_sent.get(node, 0.0)
        if gap_s <= 0:
            return
        self._last_sent[node] = poll.sent
        # behind a load balancer, polls and writes reach different members
        is_usable = poll.kind is PollKind.ANSWER and not poll.proxy and poll.response is None
        if not is_usable or gap_s > MAX_POLL_GAP_S:
            self._up_since.pop(node, None)
            self._end_claim(node)
        if not is_usable or poll.term is None:
            self._end_claim(node)
            return
        self._up_since.setdefault(node, poll.answered)
        if poll.term < self._last_term.get(node, 0):
            self._terms_fell_at = poll.answered
        self._last_term[node] = poll.term
        self._record_role(poll, poll.term)

    def _record_role(self, poll: Poll, term: int) -> None:
        node = poll.node
        names_itself = poll.own_name in (None, poll.leader)
        if not (poll.role == "leader" and poll.leader and names_itself and term > 0):
            self._end_claim(node)
            return
        claim = self._ongoing.get(node)
        if claim is not None and (claim.member, claim.term) == (poll.leader, term):
            self._ongoing[node] = replace(claim, end=poll.sent)
            return
        # A leader whose term rises while it leads had reported an outdated term, so that claim is dropped.
        if claim is not None and claim.term > term:
            self._end_claim(node)
        self._ongoing[node] = LeaderClaim(
            node, poll.leader, term, poll.answered, poll.sent, self._up_since[node], self._terms_fell_at
        )

    def _end_claim(self, node: str) -> None:
        if (claim := self._ongoing.pop(node, None)) is not None and claim.end > claim.start:
            self._ended.append(claim)

    def rivals_since(self, since: float) -> tuple[LeaderClaim, ...]:
        """Return the claims of several polls since this time whose term another member has claimed too."""
        claims = [claim for claim in (*self._ended, *self._ongoing.values()) if claim.end > max(since, claim.start)]
        members_by_term: dict[int, set[str]] = {}
        for claim in claims:
            members_by_term.setdefault(claim.term, set()).add(claim.member)
        return tuple(claim for claim in claims if len(members_by_term[claim.term]) > 1)
