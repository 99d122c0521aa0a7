"""Completes the polls of a store whose status has a node's role, but names no leader. No I/O."""

from dataclasses import replace

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.states import Poll


class RoleOnlyPolls:
    """Assumes a leader for each follower: of the responding nodes that claim to lead, the node with the highest term
    or, failing that, the newest claim. Such a poll keeps `Poll.has_only_role`, so that the assumed leader is never
    shown as the follower's own report.

    Example: A leads, is paused, and B is elected. A wakes up and still claims to lead, but its claim is the older one.

    In a store whose nodes do name their leader, a follower that names none has none. So nothing is completed once any
    node has named a leader.
    """

    def __init__(self) -> None:
        self._nodes_name_leaders = False
        self._has_seen_claim = False
        self._claims: dict[str, Poll | None] = {}
        """Each claimant's latest poll; None while it does not respond."""
        self._claimed_since: dict[str, float] = {}

    def complete(self, poll: Poll) -> Poll:
        """Return the poll, with an assumed leader if it is a follower's and names none. Call this with every poll.

        - Some node has named a leader: B names A, and C names nobody. Then C really has no leader, and stays not ready.
        - No node has claimed to lead yet, so it is unknown whether this store names its leaders. Nothing is assumed.
        - A node claims to lead, in the follower's term or a later one. The follower is ready, and follows that node.
        - No such claim is left, as when all nodes report the follower's role. The follower stays not ready.
        """
        if poll.leader is not None and not poll.has_only_role:
            self._nodes_name_leaders = True
        if not self._nodes_name_leaders:
            self._record_claim(poll)
        if not poll.has_only_role:
            return poll
        if self._nodes_name_leaders or not self._has_seen_claim:
            return replace(poll, has_only_role=False, omits_leader=poll.omits_leader and not self._nodes_name_leaders)
        if poll.role == "leader":
            return poll
        claims = [claim for claim in self._claims.values() if claim and (claim.term or 0) >= (poll.term or 0)]
        if not claims:
            return replace(poll, detail="no node is seen to lead it")
        newest = max(claims, key=lambda claim: (claim.term or 0, self._claimed_since[claim.node]))
        return replace(poll, ready=True, leader=newest.leader)

    def _record_claim(self, poll: Poll) -> None:
        if poll.role == "leader":
            self._has_seen_claim = True
            if poll.node not in self._claims:
                self._claimed_since[poll.node] = poll.sent
            self._claims[poll.node] = poll
        elif poll.kind in (PollKind.ANSWER, PollKind.REFUSED):
            self._claims.pop(poll.node, None)
        elif poll.node in self._claims and not poll.kind.is_refusal:
            self._claims[poll.node] = None
