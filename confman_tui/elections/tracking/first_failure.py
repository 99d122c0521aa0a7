"""Finds a failure that the polls proved before they failed altogether, or in spite of that. No I/O.

An election in time that was not observed has no known cause, with two exceptions:

- The leader alone stopped responding, while other members went on for a while. Vault's standbys stall some seconds
  after their active server froze, because they wait for it.
- So many voters had ended that the leader, whose process ran on, was seen to have stepped down.

A failure of this program's own network shows neither of these, since the polls of all nodes then fail together.
"""

from math import inf

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import Poll
from confman_tui.core.silence import LONG_SILENCE_S
from confman_tui.elections.election import ElectionCause
from confman_tui.elections.tracking.cause import (
    LEADER_REFUSED,
    CauseDiagnosis,
    RecentResponses,
    ResponseLog,
    Silence,
    lost_majority,
    silences_of,
)

ALONE_FOR_S = 0.5
"""Nodes that fail or return within this time of each other may share a path that did so."""


class FirstFailure:
    """Follows the polls after the loss of a leader. Each question is decided once, while its polls are still stored."""

    def __init__(self, leader: str, term: int | None, lost_at: float) -> None:
        self.found: CauseDiagnosis | None = None
        self._leader = leader
        self._term = term
        self._lost_at = lost_at
        self._is_silence_decided = False
        self._is_quorum_decided = False
        self._stepped_down_at = inf

    def record_poll(self, poll: Poll, log: ResponseLog, membership: Membership) -> None:
        """Decide the module's two exceptions, each at the old leader's first poll that is late enough for it.

        - Whether the leader alone fell silent is decided `LONG_SILENCE_S` after the loss. A shorter silence explains
          nothing.
        - Whether it lost its quorum is decided if it still knows no leader in its old term, twice `ALONE_FOR_S` after
          it first said so. By then, the polls show which voters went on refusing connections while the leader
          responded.

        ``log`` includes the poll. ``membership`` is that from before the election.
        """
        if self.found is not None or poll.node != self._leader or poll.proxy:
            return
        if not self._is_silence_decided and poll.answered >= self._lost_at + LONG_SILENCE_S:
            self._is_silence_decided = True
            self.found = self._lone_silence(log.snapshot())
        if self.found is not None or self._is_quorum_decided:
            return
        if poll.kind is PollKind.ANSWER and not poll.ready and poll.term == self._term:
            self._stepped_down_at = min(self._stepped_down_at, poll.answered)
            if poll.sent >= self._stepped_down_at + 2 * ALONE_FOR_S:
                self._is_quorum_decided = True
                self.found = self._ended_voters(log.snapshot(), membership)

    def _lone_silence(self, responses: RecentResponses) -> CauseDiagnosis | None:
        silence = _silence_at(self._lost_at, self._leader, responses)
        is_balancer = any(poll.proxy for poll in responses.polls if poll.node == self._leader)
        if silence is None or is_balancer or not silence.is_node_dead_or_hung:
            return None
        began = silence.failed_polls[0].sent
        # A much later response may have come after a time in which this program did not run.
        until = min(silence.until, began + ALONE_FOR_S + LONG_SILENCE_S)
        if not any(poll.reached_member and began + ALONE_FOR_S <= poll.sent < until for poll in responses.polls):
            return None
        if any(poll.kind is PollKind.REFUSED and poll.sent < began + ALONE_FOR_S for poll in silence.failed_polls):
            return LEADER_REFUSED
        return CauseDiagnosis(ElectionCause.NODE_GONE, "the old leader fell silent, while other nodes still responded")

    def _ended_voters(self, responses: RecentResponses, membership: Membership) -> CauseDiagnosis | None:
        refused = [poll for poll in responses.polls if poll.kind is PollKind.REFUSED and poll.sent >= self._lost_at]
        if any(poll.node == self._leader for poll in refused):  # a restarted node knows no leader either
            return None
        ended = []
        for node in {poll.node for poll in refused if poll.sent >= self._stepped_down_at + ALONE_FOR_S}:
            silence = _silence_at(self._stepped_down_at, node, responses)
            if silence is not None and silence.since <= self._lost_at:
                ended.append(node)
        away = membership.votes(ended) - membership.unidentified_non_voters
        return lost_majority(away, membership.voter_count)


def _silence_at(at: float, node: str, responses: RecentResponses) -> Silence | None:
    silences = (silence for silence in silences_of(responses, node, at, at) if silence.failed_polls)
    return next((silence for silence in silences if silence.since < at < silence.until), None)
