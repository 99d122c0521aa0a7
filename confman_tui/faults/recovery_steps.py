"""Decides when a node has responded, followed the leader and caught up after a fault. No I/O.

A node has caught up only if it shows an entry from after its return (`faults.catch_up_evidence`): by a read of its own
copy or, where the system has no such read, by its applied index. Without either, it has only followed the leader.
"""

from dataclasses import replace
from enum import Enum, auto
from math import inf
from typing import NamedTuple

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.caught_up import why_behind
from confman_tui.cluster.states import ClusterView, Poll
from confman_tui.faults.catch_up_evidence import IndexEvidence, ReadEvidence
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.register import OWN_COPY_READER
from confman_tui.history.write_outcome import WriteOutcome

READS_LIMIT_S = 5.0
"""How long to wait for evidence of a node that follows the leader, and is not seen to lack anything."""
NEW_ENTRY_LIMIT_S = 1.0
"""Replaces `READS_LIMIT_S` if no register is written, so that the cluster may well be idle."""
_PROMPT_PROOF_S = 1.0
"""A node that passes within this time had caught up when it reached the cluster. A slower one may have been stuck."""


class RecoveryReads(Enum):
    """The reads that a recovering node is expected to serve."""

    NONE = auto()
    """No register is written, or only the leader serves reads."""
    ORDINARY = auto()
    """A follower may forward them, so they show that it serves clients, but not whose data it returns."""
    OWN_COPY = auto()


class CatchUpState(Enum):
    AWAITED = auto()
    """Evidence may still come, but none speaks against the node."""
    BEHIND = auto()
    LAST_SEEN_BEHIND = auto()
    """The node's latest read was behind, and it is no longer read."""
    UNKNOWN = auto()
    PROVEN = auto()


class CatchUpReport(NamedTuple):
    state: CatchUpState = CatchUpState.UNKNOWN
    caught_up_at: float | None = None


class RecoverySteps:
    """One node's steps since a fault ended at the time ``began_at``. All times are the clock's; None: not yet."""

    def __init__(self, node: str, began_at: float, missed_index: int, reads: RecoveryReads) -> None:
        """``missed_index`` is the leader's commit index at ``began_at``; 0 if the system reports none."""
        self.responded_at: float | None = None
        self.followed_at: float | None = None
        self.is_read = True
        """False once the observer has stopped reading from the node."""
        self._node = node
        self._began_at = began_at
        self._expected_reads = reads
        self._reads = ReadEvidence()
        self._index = IndexEvidence(node, missed_index)
        self._has_only_role = False
        """Whether the node names no leader, so that only its data shows that it follows one."""
        self._leads = False
        self._do_others_serve: bool | None = None
        """Whether any other node has served a read since the fault ended; None if none was read."""
        self._last_astray_at = began_at
        """When the node was last seen not to follow a leader."""
        self._last_poll_sent_at = 0.0
        self._poll_uncertainty_s = 0.0

    def record_poll(self, poll: Poll, view: ClusterView) -> None:
        """Record any node's poll, which ``view`` already reflects."""
        # A poll sent before the fault ended shows that the node responds, but not its current state.
        is_current = poll.sent >= self._began_at
        if is_current:
            self._index.record_poll(poll, view, self._reached_at)
        if poll.node != self._node:
            return
        self._leads = view.leader == self._node
        if poll.kind is PollKind.ANSWER and poll.answered >= self._began_at and self.responded_at is None:
            self.responded_at = self._step_seen(poll.answered)
        if not is_current or why_behind(view, view.node(poll.node)):
            self._last_astray_at = max(self._last_astray_at, poll.answered)
        elif self.followed_at is None:
            self.followed_at = self._step_seen(poll.answered)
            self._has_only_role = poll.has_only_role
            # A learner refuses reads, and a proxy or a load balancer has no copy.
            if poll.learner or poll.proxy or poll.response is not None:
                self._expected_reads = RecoveryReads.NONE
        self._last_poll_sent_at = poll.sent

    def record_operation(self, operation: Operation) -> None:
        if operation.kind is Kind.REGISTER_WRITE:
            if operation.outcome is WriteOutcome.ACKNOWLEDGED:
                self._reads.record_write(operation, self.followed_at, self._reached_at)
        elif operation.node == self._node:
            self._record_read(operation)
        elif operation.kind is Kind.REGISTER_READ and operation.start >= self._began_at:
            self._do_others_serve = self._do_others_serve or operation.ok

    def _record_read(self, read: Operation) -> None:
        if read.ok and self._began_at <= read.end < (self.responded_at or inf):
            # A read waits for its response longer than a poll, which a node that is starting may miss.
            self.responded_at = self._step_seen(read.end)
        if read.start < self._began_at:
            return
        is_own_copy = read.client == OWN_COPY_READER
        may_pass = is_own_copy or self._expected_reads is not RecoveryReads.OWN_COPY
        self._reads.record_read(read, is_own_copy=is_own_copy, may_pass=may_pass)

    def _step_seen(self, at: float) -> float:
        """Widen the uncertainty to the time between the previous poll and a step seen ``at``; return ``at``."""
        self._poll_uncertainty_s = max(self._poll_uncertainty_s, at - max(self._last_poll_sent_at, self._began_at))
        return at

    @property
    def _evidence(self) -> list[ReadEvidence | IndexEvidence]:
        """The kinds of evidence that this node can give."""
        of_reads = [] if self._expected_reads is RecoveryReads.NONE else [self._reads]
        return [*of_reads, self._index] if self._index.is_reported else [*of_reads]

    @property
    def _reached_at(self) -> float | None:
        """When the node followed the leader and had what it missed. No single sign is enough:

        - A node may forward reads. If its reads are fresh after 0.15 s, but it applies the last entry that it missed
          only after 8.1 s, it has reached the cluster after 8.1 s.
        - A node may follow the leader, apply its log, and still refuse reads.
        """
        times = [self.followed_at, *(evidence.reached_at for evidence in self._evidence)]
        return None if None in times else max(filter(None, times))

    @property
    def _proof(self) -> ReadEvidence | IndexEvidence | None:
        """The evidence that can show an entry in the node's own data. A leader has nobody to forward a read to."""
        if self._expected_reads is RecoveryReads.OWN_COPY:
            return self._reads
        if self._index.is_reported:
            return self._index
        return self._reads if self._expected_reads is RecoveryReads.ORDINARY and self._leads else None

    @property
    def caught_up_at(self) -> float | None:
        reached_at = self._reached_at
        proof = self._proof
        if reached_at is None or proof is None or proof.passed_at is None:
            return None
        return reached_at if proof.passed_at - reached_at <= _PROMPT_PROOF_S else proof.passed_at

    def report(self, now: float) -> CatchUpReport:
        if (caught_up_at := self.caught_up_at) is not None:
            return CatchUpReport(CatchUpState.PROVEN, caught_up_at)
        if self._index.is_behind:
            return CatchUpReport(CatchUpState.BEHIND)
        # Reads that fail on every node say nothing of this one.
        fails_alone = self._reads.is_failing and self._do_others_serve is not False
        if self._reads in self._evidence and (self._reads.is_behind or fails_alone):
            return CatchUpReport(CatchUpState.BEHIND if self.is_read else CatchUpState.LAST_SEEN_BEHIND)
        is_over = self._has_shown_all_it_can or self._has_waited_in_vain(now)
        return CatchUpReport(CatchUpState.UNKNOWN if is_over else CatchUpState.AWAITED)

    def are_complete(self, now: float) -> bool:
        """Return whether the node has caught up, or follows the leader and no evidence of more is to be expected."""
        state = self.report(now).state
        if state is not CatchUpState.UNKNOWN or self.followed_at is None:
            return state is CatchUpState.PROVEN
        awaits_fresh_read = self._reads in self._evidence and self._reads.has_reads and self._reads.reached_at is None
        return not awaits_fresh_read

    @property
    def _has_shown_all_it_can(self) -> bool:
        if self.followed_at is None or self._proof is not None:
            return False
        return self._expected_reads is RecoveryReads.NONE or self._reads.passed_at is not None

    def _has_waited_in_vain(self, now: float) -> bool:
        limit_s = NEW_ENTRY_LIMIT_S if self._expected_reads is RecoveryReads.NONE else READS_LIMIT_S
        steps_at = (self._last_astray_at, self.followed_at, self._reads.reached_at, self._index.reached_at)
        return now - max(filter(None, steps_at), default=0.0) > limit_s

    def added_to(self, recovery: NodeRecovery) -> NodeRecovery:
        """Return the recovery with the times of the steps seen so far, in seconds after the fault's end."""
        followed_at = (self._reached_at if self._has_only_role else None) or self.followed_at
        steps_at = (self.responded_at, followed_at, self.caught_up_at)
        answers_s, follows_s, caught_up_s = (None if at is None else at - self._began_at for at in steps_at)
        return replace(
            recovery,
            answers_s=answers_s,
            follows_s=follows_s,
            caught_up_s=caught_up_s,
            uncertainty_s=self._uncertainty_s,
        )

    @property
    def _uncertainty_s(self) -> float:
        """The longest time between the observation of a step, and the latest one that did not show it yet."""
        gaps_s = [
            evidence.reached_at - max(evidence.last_checked_at, self._began_at)
            for evidence in self._evidence
            if evidence.reached_at is not None
        ]
        if (caught_up_at := self.caught_up_at) is not None and (reached_at := self._reached_at) is not None:
            gaps_s.append(caught_up_at - reached_at)
        return max([self._poll_uncertainty_s, *gaps_s])
