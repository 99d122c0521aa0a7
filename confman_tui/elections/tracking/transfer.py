"""Recognizes a leadership transfer from the polls around a change of leader. No I/O.

Nodes don't report transfers (or "handovers"). But an ordinary election begins only after an election timeout, so a
successor that leads sooner than that is evidence of one. There are two forms:

- at shutdown: the old leader closes its port, and its successor leads at once;
- seamless: the old leader keeps responding, and follows its successor.

Several handovers can pass between two polls. They are then one transfer of several terms (``rounds``), perhaps back
to the same node. Two other things also raise the term, and must be ruled out: a vote without a winner, which takes an
election timeout, and a member that campaigns alone, which does not follow the leader meanwhile.

A poll has the time at which it was ``sent`` and ``answered``, and is ``ready`` if its node knew a leader.
"""

from collections.abc import Iterable, Sequence
from itertools import pairwise
from math import inf

import msgspec

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import Poll
from confman_tui.core.silence import LONG_SILENCE_S
from confman_tui.elections.election import Election
from confman_tui.elections.tracking.cause import ElectionEvidence
from confman_tui.settings.faults.kinds import FaultKind

MAX_TRANSFER_S = 0.7
"""A leader change faster than this is a leadership transfer: on etcd and Consul, an election timeout takes longer, even
when one heartbeat interval is subtracted."""
_HANDOVER_S = 0.3
"""How long followers may still name a leader that has closed its port and is handing over."""
_LEADERLESS_S = 0.2
"""A longer time without a working leader means an election timeout, not a leadership transfer."""


def transfer_evidence(evidence: ElectionEvidence, election: Election, *, is_handed_on: bool) -> str:
    """Return the evidence that this election was a transfer, as text; empty if there is none. ``is_handed_on`` says
    that the successor was lost in turn before the election was over."""
    fault = election.fault
    min_rounds = 2 if election.new_leader == election.old_leader else 1  # to another node and back takes two
    if election.rounds < min_rounds:
        return ""
    if fault is not None and (fault.command is None or not fault.kind.ends_process):
        # Our own SIGKILL, a pause and a cut link leave no chance to hand over. Only a fault that ends the process
        # with a ``command`` may do so: that is our SIGTERM, or the user's command for a stop or a kill.
        return ""

    polls = [poll for poll in evidence.responses.polls if poll.sent >= evidence.leading_since]
    change = _leader_change(evidence, polls, election.term_before or 0)
    if change is None:
        return ""
    if election.rounds > 1 and not _is_series_of_handovers(evidence, election, change):
        return ""

    closed_at = _port_closed_at(evidence, polls, change.last_led_at)
    if closed_at is not None:
        handed_over = _handed_over_at_shutdown(evidence, change, closed_at, fault)
        return "the old leader handed over and shut down" if handed_over else ""

    seamless = change.is_quick and _downtime_s(evidence, election, change, is_handed_on=is_handed_on) < MAX_TRANSFER_S
    if seamless and evidence.old_leader_rejoined_at is not None and _old_leader_kept_responding(evidence, polls):
        return _describe_seamless_change(election.rounds)
    return ""


def _describe_seamless_change(terms: int) -> str:
    if terms > 1:
        return f"the old leader kept responding, and {terms} terms passed without an election timeout"
    return "the old leader kept responding and followed its successor at once"


class _LeaderChange(msgspec.Struct, frozen=True):
    last_led_at: float
    """When the old leader last claimed to lead."""
    old_term_seen_at: float
    """When any node last reported the old term."""
    new_term_seen_at: float
    """When any node first reported a higher term."""

    @property
    def is_quick(self) -> bool:
        return self.new_term_seen_at - self.last_led_at < MAX_TRANSFER_S


def _leader_change(evidence: ElectionEvidence, polls: Sequence[Poll], old_term: int) -> _LeaderChange | None:
    """Return the times of the change; None if the polls don't show them, or rule out a transfer: the old leader did not
    know of its successor, or a follower had already given it up."""
    replies = [poll for poll in polls if poll.kind is PollKind.ANSWER]
    in_old_term = [poll for poll in replies if poll.term == old_term]
    in_new_terms = [poll for poll in replies if (poll.term or 0) > old_term]
    # All polls are searched, since the old leader's only claim may be older than the poll that confirmed it.
    of_old_leader = (poll for poll in evidence.responses.polls if poll.node == evidence.old_leader)
    claims = [poll for poll in of_old_leader if poll.term == old_term and poll.role == "leader"]
    if not claims or not in_new_terms:
        return None

    last_led_at = max(poll.sent for poll in claims)
    new_term_seen_at = min(poll.answered for poll in in_new_terms)
    was_unaware_of_successor = last_led_at > new_term_seen_at + _LEADERLESS_S
    if was_unaware_of_successor or _was_given_up(evidence, in_old_term):
        return None
    old_term_seen_at = max((poll.sent for poll in in_old_term), default=last_led_at)
    return _LeaderChange(last_led_at, old_term_seen_at, new_term_seen_at)


def _downtime_s(evidence: ElectionEvidence, election: Election, change: _LeaderChange, *, is_handed_on: bool) -> float:
    """Return the part of the write downtime that may have been an election timeout.

    In a series of handovers, that is only the part before the new term, because each handover drops the writes that
    the previous leader has forwarded, and those then hang. The election is part of a series if another handover
    followed it, if it took several terms, or if the old leader had only just taken over.
    """
    downtime_s = election.without_writes_s or 0.0
    has_led_briefly = evidence.lost_at - evidence.leading_since < LONG_SILENCE_S
    if is_handed_on or election.rounds > 1 or has_led_briefly:
        first_write_at = election.origin + (election.first_write_s or 0.0)
        return downtime_s - max(0.0, first_write_at - change.new_term_seen_at)
    return downtime_s


def _is_series_of_handovers(evidence: ElectionEvidence, election: Election, change: _LeaderChange) -> bool:
    """Return whether several terms passed by handovers alone: no fault was injected, the winner responded to all its
    polls, and no election timeout fits between the moments at which some leader was seen."""
    since = max(evidence.leading_since, evidence.campaigned_at - evidence.look_back_s)
    polls = [poll for poll in evidence.responses.polls if since <= poll.sent <= evidence.successor_served_at]
    of_winner = [poll for poll in polls if poll.node == election.new_leader]
    if election.fault is not None or not of_winner or any(poll.kind is not PollKind.ANSWER for poll in of_winner):
        return False
    old_term = election.term_before or 0
    # a node can go on naming the old leader in a term that has none
    old_names = {poll.leader for poll in polls if poll.node == evidence.old_leader and poll.role == "leader"}
    led_at = (
        poll.sent for poll in polls if poll.ready and (poll.term or 0) > old_term and poll.leader not in old_names
    )
    moments = sorted((change.last_led_at, *led_at, evidence.successor_served_at))
    return all(later - earlier < MAX_TRANSFER_S for earlier, later in pairwise(moments))


def _was_given_up(evidence: ElectionEvidence, replies: Iterable[Poll]) -> bool:
    """Return whether a node knew no leader while the old leader still led, shortly before the election."""
    recent = (poll for poll in replies if poll.sent >= evidence.campaigned_at - evidence.look_back_s)
    return any(not poll.ready and _sent_during_old_leadership(poll, evidence) for poll in recent)


def _port_closed_at(evidence: ElectionEvidence, polls: Iterable[Poll], since: float) -> float | None:
    own = (poll for poll in polls if poll.node == evidence.old_leader and poll.sent > since)
    return min((poll.answered for poll in own if poll.kind in (PollKind.REFUSED, PollKind.RESET)), default=None)


def _handed_over_at_shutdown(
    evidence: ElectionEvidence, change: _LeaderChange, closed_at: float, fault: Fault | None
) -> bool:
    """Return whether a leader that closed its port at ``closed_at`` handed over, instead of being timed out."""
    # If we stopped the node ourselves, a handover is expected, and may be slow on a busy machine.
    patience_s = MAX_TRANSFER_S if fault is not None and fault.kind is FaultKind.STOP else _HANDOVER_S
    followers_waited = change.old_term_seen_at > closed_at + patience_s
    # etcd closes its client port first, and keeps leading until the open requests have ended.
    return _wrote_throughout(evidence, change.last_led_at) or (change.is_quick and not followers_waited)


def _old_leader_kept_responding(evidence: ElectionEvidence, polls: Iterable[Poll]) -> bool:
    """Return whether the old leader responded until it followed its successor. What comes later does not count, since
    its maintenance may begin right then."""
    since = evidence.campaigned_at - evidence.look_back_s
    until = evidence.old_leader_rejoined_at or inf
    own = [poll for poll in polls if poll.node == evidence.old_leader and since <= poll.sent <= until]
    no_gap = all(later.answered - earlier.sent < LONG_SILENCE_S for earlier, later in pairwise(own))
    return no_gap and all(poll.kind is PollKind.ANSWER for poll in own)


def _wrote_throughout(evidence: ElectionEvidence, since: float) -> bool:
    """Return whether writes succeeded from ``since`` until less than an election timeout before the new term."""
    acknowledged = sorted(
        at
        for _, sent, at in evidence.responses.writes
        if since + _LEADERLESS_S < sent and at < evidence.campaigned_at - _LEADERLESS_S
    )
    return bool(acknowledged) and evidence.campaigned_at - acknowledged[-1] < MAX_TRANSFER_S


def _sent_during_old_leadership(poll: Poll, evidence: ElectionEvidence) -> bool:
    """Return whether the poll lies well within the old leader's tenure. A response near its end may already show the
    successor's own campaign."""
    return evidence.leading_since + _LEADERLESS_S < poll.sent and poll.answered < evidence.campaigned_at - _LEADERLESS_S
