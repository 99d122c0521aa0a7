"""Determines why a leader was replaced, as far as the polls around that moment prove it. No I/O.

A follower campaigns when it has not heard from its leader for an election timeout. Either an injected fault explains
that, or the leader died, hung, left the cluster or lost its quorum. If instead it responded to all polls, only its
messages were late or lost: the election was *spurious*, as happens in a loaded cluster.

Polls can't tell a late heartbeat from a lost one. They do show a *partition*: the leader learns of its successor late.
Where polls are missing or failed, no cause is claimed.
"""

from bisect import bisect_left
from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise

import msgspec

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.states import Poll
from confman_tui.core.quorum import quorum_of
from confman_tui.core.silence import LONG_SILENCE_S
from confman_tui.elections.election import ElectionCause

MIN_SILENCE_BEFORE_CAMPAIGN_S = 0.5
"""A silence that began less than this long before another node campaigned cannot have caused the election."""
LOOK_BACK_S = 3.0
"""The longest usual election timeout: the missed message was due within this time before the election."""
PARTITIONED_AFTER_S = 1.0
"""An old leader that takes longer than this to follow its successor counts as partitioned."""
RESPONSE_HISTORY_S = 15.0
_MAX_STORED_POLLS = 4_000
_MAX_STORED_WRITES = 200


@dataclass(frozen=True, slots=True)
class RecentResponses:
    """A snapshot of `ResponseLog`: the recent polls of all nodes, and a sample of acknowledged writes."""

    polls: Sequence[Poll] = ()
    """The recent polls, plus each node's last successful poll before them."""
    writes: Sequence[tuple[str, float, float]] = ()
    """(node, sent, acknowledged). A node too busy to respond to a poll in time may still accept writes."""


class ResponseLog:
    """Stores the polls and sampled writes of the last `RESPONSE_HISTORY_S`."""

    def __init__(self, timeout_s: float) -> None:
        """``timeout_s`` is the system's longest election timeout."""
        self.look_back_s = max(LOOK_BACK_S, timeout_s)
        self._polls: deque[Poll] = deque(maxlen=_MAX_STORED_POLLS)
        self._last_expired_success: dict[str, Poll] = {}
        """By node, the last successful poll that was dropped from the log."""
        self._writes: deque[tuple[str, float, float]] = deque(maxlen=_MAX_STORED_WRITES)

    def add_poll(self, poll: Poll) -> None:
        polls = self._polls
        polls.append(poll)
        while polls[0].answered < poll.answered - RESPONSE_HISTORY_S:
            old = polls.popleft()
            if old.kind is PollKind.ANSWER:
                self._last_expired_success[old.node] = old

    def add_write(self, node: str, sent: float, acknowledged: float) -> None:
        """Record an acknowledged write; a sample every few tenths of a second is enough."""
        self._writes.append((node, sent, acknowledged))

    def snapshot(self) -> RecentResponses:
        return RecentResponses((*self._last_expired_success.values(), *self._polls), tuple(self._writes))


@dataclass(frozen=True, slots=True)
class ElectionEvidence:
    """What is known about a change of leader that no injected fault explains. ``leading_since`` and ``lost_at`` bound
    the old leader's tenure; ``campaigned_at`` is when another node was first seen to campaign."""

    old_leader: str
    voter_count: int
    leading_since: float
    lost_at: float
    campaigned_at: float
    successor_served_at: float
    old_leader_rejoined_at: float | None
    """When the old leader first reported a leader of a higher term; None if it has not yet."""
    responses: RecentResponses
    """The polls and writes from `LOOK_BACK_S` before ``campaigned_at`` until shortly after it."""
    suspected_action: str = ""
    """Describes a recent action of this program that may have caused the election; empty if none."""
    look_back_s: float = LOOK_BACK_S
    stepped_down: bool = False
    """Whether the old leader gave up in its own term, as it does without a quorum."""
    old_leader_left: bool = False
    """Whether the old leader left the cluster, or exited after stepping down."""
    may_have_resigned: bool = False
    """Whether the system may let an operator depose its leader in a way that polls can't tell from a late heartbeat."""
    unidentified_non_voters: int = 0
    """How many of the polled nodes may have no vote, beyond ``voter_count``, without the member list saying which."""


class CauseDiagnosis(msgspec.Struct, frozen=True):
    cause: ElectionCause
    evidence: str


LEADER_REFUSED = CauseDiagnosis(ElectionCause.NODE_GONE, "the old leader refused connections")


class Silence(msgspec.Struct, frozen=True):
    """The time between two responses of a node."""

    since: float
    """When the last successful poll was sent."""
    until: float
    """When the next response came, or the last known moment if there is none."""
    failed_polls: tuple[Poll, ...]

    @property
    def seconds(self) -> float:
        return self.until - self.since

    @property
    def confirmed_by_polls(self) -> bool:
        """Whether failed polls cover most of the silence; otherwise the node was not polled."""
        return (
            bool(self.failed_polls) and self.failed_polls[-1].answered - self.failed_polls[0].sent >= self.seconds / 2
        )

    @property
    def refused(self) -> bool:
        """Whether nothing listened at the node's address: its process had ended."""
        return any(poll.kind is PollKind.REFUSED for poll in self.failed_polls)

    @property
    def is_node_dead_or_hung(self) -> bool:
        return self.refused or (self.seconds >= LONG_SILENCE_S and self.confirmed_by_polls)


def diagnose_cause(evidence: ElectionEvidence) -> CauseDiagnosis:
    """Return why the old leader was replaced, from each node's worst silence before the campaign.

    An election is spurious only if nothing failed, so the failures and the gaps in the polls are tried first. Suppose
    that A leads, and C is elected at 5 s:

    - A refused connections, or it alone was silent from 2.5 s to 4.5 s. It was gone, even if it is back by the
      election.
    - All nodes were silent from 2.6 s to 4.6 s. The cause is unknown, since our own polls may have been held up.
    - A responded, but B and C were both down before. It lost its quorum, unless it acknowledged a write meanwhile.
    - A was not polled for 2 s, or only through a load balancer. The cause is unknown, since A may have hung unseen.
    - A responded throughout. `_cause_of_live_leader` tells a partition from a spurious election.
    """
    silences = {node: _worst_silence(evidence, node) for node in {poll.node for poll in evidence.responses.polls}}
    own = silences.get(evidence.old_leader)
    if own is None:
        return _unknown_cause_diagnosis("the old leader was not polled before the election")
    if any(poll.proxy for poll in evidence.responses.polls if poll.node == evidence.old_leader):
        return _unknown_cause_diagnosis("the old leader was polled through a load balancer")
    if own.refused or _exited_before_new_term(evidence):
        return LEADER_REFUSED
    if own.is_node_dead_or_hung and not _others_responded_during(evidence, own):
        silent = f"the old leader {_format_silence(evidence, own)}"
        return _unknown_cause_diagnosis(f"no node answered the polls, which may have been held up themselves: {silent}")
    if own.is_node_dead_or_hung:
        return CauseDiagnosis(ElectionCause.NODE_GONE, f"the old leader {_format_silence(evidence, own)}")
    if evidence.old_leader_left:
        return CauseDiagnosis(ElectionCause.NODE_GONE, "the old leader stepped down and left the cluster")
    gone = [silence for silence in silences.values() if silence is not None and silence.is_node_dead_or_hung]
    away = max(0, len(gone) - evidence.unidentified_non_voters)
    if (found := lost_majority(away, evidence.voter_count)) is not None and not _had_quorum_during(evidence, gone):
        return found
    if own.seconds >= LONG_SILENCE_S:
        return _unknown_cause_diagnosis(f"the old leader's state is unknown: it was not polled for {own.seconds:.1f} s")
    return _cause_of_live_leader(evidence, _describe_leader_responses(evidence, own), away, len(silences) - len(gone))


def lost_majority(away: int, voter_count: int) -> CauseDiagnosis | None:
    """Return the cause, if so many voters were away that the others were no quorum."""
    if away <= 0 or voter_count - away >= quorum_of(voter_count):
        return None
    text = f"{away} of {voter_count} nodes did not answer: the old leader had no majority"
    return CauseDiagnosis(ElectionCause.NODE_GONE, text)


def _cause_of_live_leader(
    evidence: ElectionEvidence, responses_text: str, down_count: int, responding_count: int
) -> CauseDiagnosis:
    """Determine why a leader that kept responding was replaced. ``responses_text`` describes its responses."""
    if evidence.suspected_action:
        return _unknown_cause_diagnosis(f"{responses_text}, but {evidence.suspected_action}")
    if evidence.old_leader_rejoined_at is None and any(
        poll.node == evidence.old_leader and poll.kind is not PollKind.ANSWER and poll.answered >= evidence.lost_at
        for poll in evidence.responses.polls
    ):
        return _unknown_cause_diagnosis(f"{responses_text}, but stopped responding as it was replaced")
    if evidence.old_leader_rejoined_at is None:
        return CauseDiagnosis(ElectionCause.PARTITION, f"{responses_text}, but did not follow its successor")
    if (late_s := evidence.old_leader_rejoined_at - evidence.successor_served_at) > PARTITIONED_AFTER_S:
        return CauseDiagnosis(
            ElectionCause.PARTITION, f"{responses_text}, but followed its successor {late_s:.1f} s late"
        )
    # Voters that were not observed are not down. Only a leader that can't resign shows that by stepping down.
    if evidence.stepped_down and not evidence.may_have_resigned and responding_count < quorum_of(evidence.voter_count):
        seen = f"only {responding_count} of {evidence.voter_count} voters were seen to respond"
        return CauseDiagnosis(ElectionCause.NODE_GONE, f"the old leader stepped down for lack of a quorum; {seen}")
    if (leaderless_s := evidence.campaigned_at - evidence.lost_at) > evidence.look_back_s:
        return CauseDiagnosis(
            ElectionCause.PARTITION, f"{responses_text}, but nobody could be elected for {leaderless_s:.1f} s"
        )
    if evidence.may_have_resigned:
        return _unknown_cause_diagnosis(f"{responses_text}; it was asked to step down, or a heartbeat was late")
    if down_count:
        responses_text += f"; {down_count} of {evidence.voter_count} nodes {'was' if down_count == 1 else 'were'} away"
    return CauseDiagnosis(ElectionCause.SPURIOUS, responses_text)


def _exited_before_new_term(evidence: ElectionEvidence) -> bool:
    return any(
        poll.node == evidence.old_leader
        and poll.kind is PollKind.REFUSED
        and evidence.lost_at <= poll.sent < evidence.campaigned_at
        for poll in evidence.responses.polls
    )


def _unknown_cause_diagnosis(evidence: str) -> CauseDiagnosis:
    return CauseDiagnosis(ElectionCause.UNKNOWN, evidence)


def silences_of(responses: RecentResponses, node: str, begins: float, ends: float) -> Iterator[Silence]:
    """Yield the periods between one node's responses, the latest first. They cover at least ``begins`` to ``ends``."""
    polls = [poll for poll in responses.polls if poll.node == node]
    failed_polls = sorted((poll for poll in polls if poll.kind is not PollKind.ANSWER), key=lambda poll: poll.sent)
    replies = [(poll.sent, poll.answered) for poll in polls if poll.kind is PollKind.ANSWER]
    replies += [(sent, came) for by, sent, came in responses.writes if by == node]
    if all(sent > begins for sent, _ in replies):
        # of the time before, only the failed polls are known
        begun = min(begins, failed_polls[0].sent) if failed_polls else begins
        replies.append((begun, begun))
    end_time = max((ends, *(poll.answered for poll in responses.polls)))
    bounds: list[tuple[float, float]] = [(end_time, end_time)]
    for sent, came in sorted(replies, reverse=True):
        # a response that came after a later poll's response adds nothing
        if came < bounds[-1][1]:
            bounds.append((sent, came))
    starts = [poll.sent for poll in failed_polls]
    for (_, until), (since, _) in pairwise(bounds):
        yield Silence(since, until, tuple(failed_polls[bisect_left(starts, since) : bisect_left(starts, until)]))


def _worst_silence(evidence: ElectionEvidence, node: str) -> Silence | None:
    """Return the node's silence that best explains the election; None if it was not polled then."""
    begins = max(evidence.leading_since, min(evidence.lost_at, evidence.campaigned_at) - evidence.look_back_s)
    return max(
        (
            silence
            for silence in silences_of(evidence.responses, node, begins, evidence.campaigned_at)
            if silence.until > begins and silence.since <= evidence.campaigned_at - MIN_SILENCE_BEFORE_CAMPAIGN_S
        ),
        key=lambda silence: (silence.refused, silence.is_node_dead_or_hung, silence.seconds),
        default=None,
    )


def _others_responded_during(evidence: ElectionEvidence, leader_silence: Silence) -> bool:
    return any(
        poll.node != evidence.old_leader
        and poll.kind is PollKind.ANSWER
        and leader_silence.failed_polls[0].sent <= poll.sent < leader_silence.until
        for poll in evidence.responses.polls
    )


def _had_quorum_during(evidence: ElectionEvidence, silences: Sequence[Silence]) -> bool:
    """Return whether the old leader acknowledged a write while all these nodes were silent. Writes after the loss of
    the leader don't count: a restarted node votes before it responds to polls."""
    since = max(silence.failed_polls[0].sent for silence in silences)
    until = min(evidence.lost_at, *(silence.until for silence in silences))
    return any(
        by == evidence.old_leader and since < sent and came < until for by, sent, came in evidence.responses.writes
    )


def _format_silence(evidence: ElectionEvidence, silence: Silence) -> str:
    """Describe how long the node was silent, counting at most until another node campaigned."""
    if silence.until <= evidence.campaigned_at:
        return f"did not answer for {silence.seconds:.1f} s"
    return f"had not answered for {evidence.campaigned_at - silence.since:.1f} s when another node campaigned"


def _describe_leader_responses(evidence: ElectionEvidence, leader_silence: Silence) -> str:
    since = evidence.campaigned_at - evidence.look_back_s
    until = evidence.campaigned_at
    polled = [
        poll for poll in evidence.responses.polls if poll.node == evidence.old_leader and since <= poll.sent < until
    ]
    replies = [poll.answered - poll.sent for poll in polled if poll.kind is PollKind.ANSWER]
    polls = f"polls of the {evidence.look_back_s:g} s before"
    if polled and len(replies) == len(polled):
        slowest = f"{max(replies) * 1000:.0f} ms"
        return f"the old leader answered all {len(polled)} {polls}, the slowest after {slowest}"
    wrote = any(by == evidence.old_leader and since <= sent < until for by, sent, _ in evidence.responses.writes)
    text = f"the old leader answered {len(replies)} of {len(polled)} {polls}{' and took writes' if wrote else ''}"
    return f"{text}, never silent for more than {leader_silence.seconds:.1f} s"
