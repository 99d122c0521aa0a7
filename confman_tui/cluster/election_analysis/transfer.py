"""Distinguishes a leadership transfer from an election after a timeout. No I/O. Nodes don't report transfers, so a
successor that leads sooner than an election timeout is taken as evidence of a transfer."""

from __future__ import annotations

from itertools import pairwise

from confman_tui.cluster.election_analysis.cause import GONE_AFTER_SILENCE_S, ElectionEvidence
from confman_tui.cluster.elections import Election
from confman_tui.cluster.states import Poll, PollKind
from confman_tui.settings.fault_kinds import ENDS_PROCESS, FaultKind

MAX_TRANSFER_S = 0.7
"""A faster leader change is a transfer: etcd's and Consul's election timeouts, less a heartbeat, are longer."""
_HANDOVER_S = 0.3
"""How long followers may still name a leader that has closed its port and is handing over."""
_LEADERLESS_S = 0.2
"""Nodes that were without a working leader for longer were waiting for a timeout."""


def transfer_evidence(evidence: ElectionEvidence, election: Election) -> str:
    """Return the evidence that this election was a transfer, as text; empty if there is none."""
    fault, old_term = election.fault, election.term_before or 0
    if election.rounds != 1 or election.new_leader == election.old_leader:
        return ""
    if fault is not None and (fault.command is None or fault.kind not in ENDS_PROCESS):
        return ""  # SIGKILL, a pause and a cut link leave no chance to hand over
    polls = [poll for poll in evidence.responses.polls if poll.sent >= evidence.leading_since]
    replies = [poll for poll in polls if poll.kind is PollKind.ANSWER]
    before = [poll for poll in replies if poll.term == old_term]
    led = [poll for poll in before if poll.node == evidence.old_leader and poll.role == "leader"]
    taken_over = min((poll.answered for poll in replies if (poll.term or 0) > old_term), default=None)
    if not led or taken_over is None:
        return ""
    last_led = max(poll.sent for poll in led)
    after = [poll for poll in polls if poll.node == evidence.old_leader and poll.sent > last_led]
    closed = min((poll.answered for poll in after if poll.kind in (PollKind.REFUSED, PollKind.RESET)), default=None)
    recent = [poll for poll in before if poll.sent >= evidence.campaigned_at - evidence.look_back_s]
    if last_led > taken_over + _LEADERLESS_S or any(
        not poll.ready for poll in recent if _predates_transfer(poll, evidence)
    ):
        return ""  # it did not know of its successor, or a follower had already given it up
    quick = taken_over - last_led < MAX_TRANSFER_S
    if closed is not None:
        # After our own stop a handover is expected, and may be slow on a busy machine.
        patience_s = MAX_TRANSFER_S if fault is not None and fault.kind is FaultKind.STOP else _HANDOVER_S
        waited = any(poll.sent > closed + patience_s for poll in before)
        # etcd closes its client port first, and keeps leading until the open requests have ended.
        served = _wrote_throughout(evidence, last_led)
        return "the old leader handed over and shut down" if served or (quick and not waited) else ""
    own = [
        poll
        for poll in polls
        if poll.node == evidence.old_leader and poll.sent >= evidence.campaigned_at - evidence.look_back_s
    ]
    responsive = all(poll.kind is PollKind.ANSWER for poll in own)
    responsive = responsive and all(later.answered - one.sent < GONE_AFTER_SILENCE_S for one, later in pairwise(own))
    if (
        quick
        and responsive
        and evidence.old_leader_rejoined_at is not None
        and (election.without_writes_s or 0.0) < MAX_TRANSFER_S
    ):
        return "the old leader kept responding and followed its successor at once"
    return ""


def _wrote_throughout(evidence: ElectionEvidence, since: float) -> bool:
    """Return whether writes succeeded from ``since`` until less than an election timeout before the new term."""
    acknowledged = sorted(
        at
        for _, sent, at in evidence.responses.writes
        if since + _LEADERLESS_S < sent and at < evidence.campaigned_at - _LEADERLESS_S
    )
    return bool(acknowledged) and evidence.campaigned_at - acknowledged[-1] < MAX_TRANSFER_S


def _predates_transfer(poll: Poll, evidence: ElectionEvidence) -> bool:
    return evidence.leading_since + _LEADERLESS_S < poll.sent < evidence.campaigned_at - _LEADERLESS_S
