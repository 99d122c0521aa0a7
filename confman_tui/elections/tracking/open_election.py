"""Records when each step of an election in progress was seen. No I/O."""

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from math import inf

import msgspec

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.downtime.write_stream import WriteStream
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import Poll
from confman_tui.core.silence import LONG_SILENCE_S, MIN_DOWNTIME_S
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.elections.tracking.cause import (
    MIN_SILENCE_BEFORE_CAMPAIGN_S,
    CauseDiagnosis,
    ElectionEvidence,
    RecentResponses,
    ResponseLog,
    diagnose_cause,
)
from confman_tui.elections.tracking.first_failure import FirstFailure
from confman_tui.elections.tracking.transfer import MAX_TRANSFER_S, transfer_evidence
from confman_tui.elections.write_downtime import with_write_gap
from confman_tui.settings.faults.kinds import FaultKind

LEFT_WITHIN_S = 3.0
"""If the old leader is removed from the member list this soon after the election, it left on purpose."""


class ElectionStep(msgspec.Struct, frozen=True):
    """An election step, seen by a poll sent at ``at``. It may have happened up to ``uncertainty`` seconds earlier."""

    at: float
    uncertainty: float


@dataclass(slots=True)
class OpenElection:
    """An election in progress. Its steps are: leader ``lost``, higher ``term`` seen, a node's ``claim`` to lead, new
    leader ``serving``, and all nodes ``agree``. Times are absolute; ``*_seen_at`` is when a step's response arrived."""

    fault: Fault | None
    origin: float
    """The time of the injected fault, or else when the old leader last worked."""
    old_leader: str
    term_before: int | None
    lost: ElectionStep
    lost_seen_at: float
    term: ElectionStep | None = None
    claim: ElectionStep | None = None
    serving: ElectionStep | None = None
    serving_seen_at: float = 0.0
    agree: ElectionStep | None = None
    new_leader: str | None = None
    term_after: int | None = None
    ended: Election | None = None
    """The measured election, set when it is over and only the throughput recovery is still unknown."""
    steady_load_since: float = 0.0
    """The start of the period of constant load that preceded the leader's loss."""
    last_lost_at: float = 0.0
    """When the old leader was last lost: it may lead again for a moment without serving a write."""
    old_leader_since: float = 0.0
    """When the old leader began to lead."""
    old_leader_rejoined_at: float | None = None
    """When the old leader first named a leader in a higher term. A cut-off node may raise its term alone."""
    old_leader_stepped_down: bool = False
    old_leader_responds: bool = False
    """Whether it responded to its latest poll."""
    was_deposed: bool = False
    """Whether a poll has shown the old leader in another role, or another node as the leader."""
    is_loss_presumed: bool = False
    old_leader_left: bool = False
    """Whether the old leader left the cluster, or exited after stepping down."""
    may_have_resigned: bool = False
    """See `ElectionEvidence.may_have_resigned`."""
    is_handed_on: bool = False
    """Whether the new leader was lost in turn before this election was over, which until then seemed a transfer."""
    responses: RecentResponses | None = None
    """The polls and writes around the successor's `campaign`; None until they are all collected."""
    membership: Membership = field(default_factory=lambda: Membership.assumed(()))
    """The members when the leader was lost. A learner that is promoted afterwards had no vote in this election."""
    _first_failure: FirstFailure = field(init=False)

    def __post_init__(self) -> None:
        self._first_failure = FirstFailure(self.old_leader, self.term_before, self.lost.at)

    @property
    def first_failure(self) -> CauseDiagnosis | None:
        """The cause that the first polls proved, even if later polls show nothing; else None. See `FirstFailure`."""
        if self.campaign is not None and self.campaign.at - self.origin < MIN_SILENCE_BEFORE_CAMPAIGN_S:
            return None
        return self._first_failure.found

    def record_poll(self, poll: Poll, log: ResponseLog) -> None:
        """Note what a poll shows of the old leader's fate, which later decides the election's cause.

        - It reports another role before any leader serves again: it was deposed, and did not just stall.
        - It names a leader in a higher term: it has rejoined. A higher term alone is not enough, since a node that is
          cut off raises its term by itself.
        - It knows no leader in its old term: it has stepped down. If it then refuses connections before the election is
          over, it has left. For example, it steps down at 4 s, its successor leads from 5 s, and it exits at 8 s.

        ``log`` forgets old polls, so a copy is kept once they reach `LONG_SILENCE_S` beyond the successor's campaign.
        """
        self._first_failure.record_poll(poll, log, self.membership)
        if poll.node == self.old_leader:
            self.old_leader_responds = poll.kind is PollKind.ANSWER
        if poll.node == self.old_leader and self.serving is None and _reports_other_role(poll):
            self.was_deposed = True
        if poll.node == self.old_leader and self.old_leader_rejoined_at is None:
            if poll.kind is not PollKind.ANSWER:
                self.old_leader_left = self.old_leader_left or (
                    self.old_leader_stepped_down and poll.kind is PollKind.REFUSED and self.ended is None
                )
            elif poll.ready and self._is_past_old_term(poll):
                self.old_leader_rejoined_at = poll.sent
            elif not poll.ready and poll.term == self.term_before:
                self.old_leader_stepped_down = True
        if self.responses is None and self.campaign is not None and poll.answered >= self.campaign.at + LONG_SILENCE_S:
            self.responses = log.snapshot()

    def _is_past_old_term(self, poll: Poll) -> bool:
        """Return whether the old leader is in a higher term or, without terms, has stopped claiming to lead."""
        return poll.role != "leader" if poll.term is None else poll.term > (self.term_before or 0)

    @property
    def campaign(self) -> ElectionStep | None:
        """The step that first showed a successor: `term` or, on a system without terms, `claim`."""
        return self.term or (self.claim if self.term_before is None else None)

    @property
    def has_winner(self) -> bool:
        """Whether a leader serves that is not just the old leader in its old term."""
        is_same_leadership = (self.new_leader, self.term_after) == (self.old_leader, self.term_before)
        return self.serving is not None and not is_same_leadership

    @property
    def awaits_successor(self) -> bool:
        """Whether the old leader only seems to serve, because its followers do: we have killed, stopped or paused it,
        and it does not respond."""
        fault = self.fault
        is_frozen = fault is not None and fault.node == self.old_leader and fault.kind is FaultKind.PAUSE
        is_away = (self._has_ended_old_leader or is_frozen) and not self.old_leader_responds
        return is_away and self.serving is not None and not self.has_winner

    @property
    def _has_ended_old_leader(self) -> bool:
        """Whether our own fault has ended the old leader's process. A refused connection may only be a closed port."""
        return self.fault is not None and self.fault.node == self.old_leader and self.fault.kind.ends_process

    def on_old_leader_removed(self, at: float) -> None:
        self.old_leader_left = self.old_leader_left or self.serving is None or at - self.serving.at < LEFT_WITHIN_S

    def has_write_since_serving(self, writes: WriteStream) -> bool:
        until = writes.last_processed_ack
        return self.serving is not None and until is not None and until > self.serving.at

    def measure(self, writes: WriteStream, reads: Iterable[tuple[float, float, int, int]]) -> Election:
        """Return the election as known so far. ``reads`` holds intervals of (start, end, succeeded, failed); the reads
        of an interval count in proportion to its overlap with the election."""
        serving = self.serving
        steps = (self.lost, self.term, self.claim, serving, self.agree)

        def since(step: ElectionStep | None) -> float | None:
            # A poll sent just before the fault can be the first to be affected.
            return None if step is None else max(0.0, step.at - self.origin)

        was_deposed = self.was_deposed or self._has_ended_old_leader
        rounds = 0
        if self.term_before is not None and self.term_after is not None:
            rounds = max(0, self.term_after - self.term_before)
        election = Election(
            origin=self.origin,
            fault=self.fault,
            old_leader=self.old_leader,
            new_leader=self.new_leader,
            term_before=self.term_before,
            term_after=self.term_after,
            rounds=rounds,
            lost_s=since(self.lost),
            term_s=since(self.term) if rounds else None,
            claim_s=since(self.claim),
            serving_s=since(serving),
            agree_s=since(self.agree),
            first_write_s=None,
            without_writes_s=None,
            uncertainty_s=max(step.uncertainty for step in steps if step is not None),
            write_uncertainty_s=0.0,
            detected_s=max(0.0, self.lost_seen_at - self.origin),
            was_deposed=was_deposed,
            is_loss_presumed=self.is_loss_presumed and not was_deposed,
        )
        until = (serving or self.lost).at
        if self.has_write_since_serving(writes):
            gap = writes.longest_gap(self.origin, until)
            election = with_write_gap(election, gap)
            if gap is None and (writes.last_ack_before(until) or 0.0) > until - MIN_DOWNTIME_S:
                election = replace(election, first_write_s=0.0)  # the writes never stopped
        if election.first_write_s is not None:
            until = self.origin + election.first_write_s
        reads_ok, reads_failed = _reads_between(reads, self.origin, until)
        return replace(election, reads_ok=reads_ok, reads_failed=reads_failed)

    def may_be_transfer(self, writes: WriteStream, log: ResponseLog) -> bool:
        """Return whether the election is a transfer by someone else, provided that the old leader follows."""
        known = self._evidence(log, "")
        if known is None or self.fault is not None:
            return False
        lasting = (window for window in writes.windows[-1:] if (window.end or inf) > self.origin)
        if any(window.likely_start < known.campaigned_at - MAX_TRANSFER_S for window in lasting):
            return False
        known = replace(known, old_leader_rejoined_at=self.old_leader_rejoined_at or inf)
        return bool(transfer_evidence(known, self.measure(writes, ()), is_handed_on=True))

    def with_cause(self, election: Election, log: ResponseLog, suspected_action: str, *, transfers: bool) -> Election:
        """Return the election with its cause, if known. ``suspected_action`` describes anything this program did that
        may have caused it; ``transfers`` is whether the system supports leadership transfers.

        A stall has no cause, since nobody was elected. Otherwise the first of these decides:

        - An injected fault, even if the leader handed over as we stopped it. ``transfer`` is then set too.
        - A handover that someone else asked for.
        - What the polls around the campaign show (`diagnose_cause`).
        - If that is unknown, what the first polls after the loss proved (`first_failure`). Vault's standbys stall some
          seconds after their active server froze, so that only those first polls show which node failed.
        """
        if election.stalled:
            return election
        fault = self.fault
        known = self._evidence(log, suspected_action)
        handover = transfer_evidence(known, election, is_handed_on=self.is_handed_on) if transfers and known else ""
        if fault is not None:
            of = "the old leader" if fault.node == self.old_leader else "another node, which left no quorum"
            evidence = f"{fault.kind} of {of}" + (", which handed over" if handover else "")
            return replace(election, cause=ElectionCause.INJECTED, evidence=evidence, transfer=bool(handover))
        if handover:
            return replace(election, cause=ElectionCause.TRANSFER, evidence=handover, transfer=True)
        if known is None:
            return election
        found = diagnose_cause(known)
        if found.cause is ElectionCause.UNKNOWN:
            found = self.first_failure or found
        return replace(election, cause=found.cause, evidence=found.evidence)

    def _evidence(self, log: ResponseLog, suspected_action: str) -> ElectionEvidence | None:
        recent = self.responses or log.snapshot()
        if self.serving is None or self.campaign is None or not recent.polls:
            return None
        # the member list may be older than the promotion of either leader
        voters = {self.old_leader, *(member.label for member in self.membership.voters)}
        polls = [poll for poll in recent.polls if poll.node in voters or poll.node == self.new_leader]
        return ElectionEvidence(
            self.old_leader,
            len(voters) - self.membership.unidentified_non_voters,
            self.old_leader_since,
            self.last_lost_at,
            self.campaign.at,
            self.serving.at,
            self.old_leader_rejoined_at,
            replace(recent, polls=polls),
            suspected_action,
            log.look_back_s,
            self.old_leader_stepped_down,
            self.old_leader_left,
            self.may_have_resigned,
            self.membership.unidentified_non_voters,
        )


def _reports_other_role(poll: Poll) -> bool:
    return poll.kind is PollKind.ANSWER and poll.role != "leader" and not (poll.proxy or poll.lacks_status)


def _reads_between(intervals: Iterable[tuple[float, float, int, int]], since: float, until: float) -> tuple[int, int]:
    """Return (succeeded, failed) reads in the period, from intervals of (start, end, succeeded, failed)."""
    ok = failed = 0.0
    for start, end, some_ok, some_failed in intervals:
        length = end - start
        within = min(end, until) - max(start, since)
        share = within / length if length > 0 else float(since <= start <= until)
        if share > 0:
            ok += some_ok * share
            failed += some_failed * share
    return round(ok), round(failed)
