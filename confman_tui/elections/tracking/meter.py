"""Measures each election from cluster changes, faults and writes. No I/O."""

from collections import deque
from dataclasses import replace
from math import inf
from typing import Protocol

from confman_tui.cluster.downtime.write_stream import LATE_REPORT_WAIT_S, WriteStream
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.recovery import MAX_MEASURING_SPAN_S
from confman_tui.cluster.states import NO_RESPONSE_STATES, REFUSAL_STATES, ClusterView, Fact, FactKind, Poll
from confman_tui.cluster.unobserved import UnobservedTime
from confman_tui.elections.election import Election
from confman_tui.elections.tracking.cause import CauseDiagnosis, ResponseLog
from confman_tui.elections.tracking.open_election import ElectionStep, OpenElection
from confman_tui.elections.tracking.throughput_back import earlier_rate, with_throughput_back
from confman_tui.elections.tracking.unobserved_steps import without_unobserved_steps

RECOVERY_LIMIT_S = 60.0
"""How long to wait for throughput to recover after an election; after that only a lower bound is known."""
FOLLOWING_LIMIT_S = 10.0
"""How long to wait, once the new leader serves, for all nodes to follow it and for the first write."""

_MAX_READ_INTERVALS = 12_000
"""Enough intervals of read counts for ten minutes, at 50 ms per interval."""

POLL_TOLERANCE_S = 0.5
"""A poll sent up to this long before a fault may still be affected by it. It exceeds the default poll timeout."""


class InjectedFaults(Protocol):
    """How the election meter learns of injected faults; `FaultLog` implements it."""

    @property
    def isolated(self) -> frozenset[str]:
        """The nodes that an injected fault cuts off from Raft traffic. They respond, but can't agree on a leader."""

    def attribute_leader_loss(self, old_leader: str, lost: float) -> Fault | None:
        """Return the injected fault that explains losing ``old_leader`` at time ``lost``; no fault is used twice."""

    def describe_suspected_action(self, lost: float) -> str:
        """Describe any other action of this program that may have deposed a leader at time ``lost``, or return ""."""


class ElectionMeter:
    """Measures each election from its cause to the recovery of the throughput. Not thread-safe.

    An election lasts from the loss of the leader until a leader serves, a write is acknowledged and all live nodes
    agree. It is timed from the injected fault that explains it, or else from when the old leader last worked. A leader
    that comes back by itself counts too. A second fault, or a leader that falls before it acknowledged any of the
    waiting writes, belongs to the same election, unless that began with a handover.

    `on_fact` and `tick` return each election twice: when it is over, and when its recovery is known or no
    longer waited for.
    """

    def __init__(
        self,
        faults: InjectedFaults,
        writes: WriteStream,
        timeout_s: float = 0.0,
        *,
        transfers: bool = False,
        resigns: bool = False,
        usual_election_s: float = 0.0,
    ) -> None:
        """``timeout_s`` is the system's longest election timeout; ``transfers``: whether leaders can hand over.
        ``resigns``: whether they may also step down on request without a recognizable handover.
        ``usual_election_s`` is how long to wait for the successor of a leader that we have taken away."""
        self._writes = writes
        self._view: ClusterView | None = None
        self._faults = faults
        self._supports_transfer = transfers
        self._may_resign = resigns
        self._election_timeout_s = timeout_s
        self._usual_election_s = usual_election_s
        self._responses = ResponseLog(timeout_s)
        self._leading_since = 0.0
        self._term: int | None = None
        self._term_increases: deque[tuple[ElectionStep, int]] = deque(maxlen=64)
        self._open_election: OpenElection | None = None
        self._earlier_handovers: deque[OpenElection] = deque()
        """The handovers whose new leader was lost in turn, before their old leader was seen to follow."""
        self._first_failures: deque[tuple[float, CauseDiagnosis | None]] = deque(maxlen=64)
        """The `OpenElection.first_failure` of the latest elections, as (origin, first failure)."""
        self._agreed_leader: tuple[str, float] | None = None
        self._reads: deque[tuple[float, float, int, int]] = deque(maxlen=_MAX_READ_INTERVALS)
        self._load_since = float("-inf")
        self._load_stopped_at = inf
        self._undisturbed_since = float("-inf")

    def load_changed(self, at: float) -> tuple[Election, ...]:
        """Record a change in the number of writers: throughput before and after can't be compared. Return the election
        whose recovery is then no longer waited for."""
        opened = self._open_election
        given_up: tuple[Election, ...] = ()
        if opened is not None and opened.ended is not None:
            given_up = self._measure_recovery(opened, at, is_last_chance=True)
        elif opened is not None:
            opened.steady_load_since = at
        self._load_since = at
        self._load_stopped_at = inf
        return given_up

    def set_load_stop(self, at: float | None) -> None:
        """Record since when the load only waits for its last responses; None while it goes on."""
        self._load_stopped_at = inf if at is None else at

    def add_reads(self, start: float, end: float, ok: int, failed: int) -> None:
        """Record the reads that ended in [start, end). An election gets the share that overlaps it in time."""
        self._reads.append((start, end, ok, failed))

    def record_poll(self, poll: Poll) -> None:
        """Record a poll. Call this after `on_fact` for the cluster changes that the poll revealed."""
        self._responses.add_poll(poll)
        for opened in filter(None, (*self._earlier_handovers, self._open_election)):
            opened.record_poll(poll, self._responses)

    def on_agreement(self, leader: str | None, since: float | None) -> None:
        """Record the leader that all nodes report (None if they differ), and since when. Call after each poll."""
        if not self._faults.isolated:
            self._agreed_leader = None if leader is None or since is None else (leader, since)
            self._note_agreement()

    def on_view(self, view: ClusterView) -> None:
        """Record the cluster's state after a poll. While a node is isolated, check whether the rest share a leader."""
        self._view, opened = view, self._open_election
        # A fault may be confirmed only after the leader was lost.
        if opened is not None and opened.fault is None and opened.ended is None:
            self._attribute_to_fault(opened)
        isolated = self._faults.isolated
        if not isolated:
            return
        others = [
            node
            for node in view.nodes
            if node.node not in isolated
            and node.last_answer is not None
            and node.state not in NO_RESPONSE_STATES | REFUSAL_STATES
        ]
        named = {(node.names_leader if node.ready else None, node.term) for node in others}
        on = next(iter(named))[0] if len(named) == 1 else None
        if on is None or on in isolated:
            self._agreed_leader = None
        elif self._agreed_leader is None or self._agreed_leader[0] != on:
            self._agreed_leader = (on, max(node.last_answer or 0.0 for node in others))
        self._note_agreement()

    def on_fact(self, fact: Fact) -> tuple[Election, ...]:
        """Record a cluster change, such as a lost leader or a new term; return any elections that it ends."""
        seen = ElectionStep(fact.at, fact.uncertainty_s)
        opened = self._open_election
        if fact.kind is FactKind.LEADER_LOST and fact.node is not None:
            return self._on_leader_lost(fact, fact.node, seen)
        if fact.kind is FactKind.TERM_ADVANCED and fact.term is not None:
            self._term_increases.append((seen, fact.term))
            self._on_term_seen(seen, fact.term)
        elif fact.kind is FactKind.LOSS_CONFIRMED and opened is not None:
            opened.is_loss_presumed = False
        elif fact.kind is FactKind.ELECTED:
            self._on_leadership_claim(seen, fact.term)
        elif fact.kind is FactKind.LEADER_SERVING:
            self._on_leader_serving(fact, seen)
        elif fact.kind is FactKind.ALL_AGREE and opened is not None and fact.node == opened.new_leader:
            opened.agree = opened.agree or seen
        elif fact.kind is FactKind.MEMBER_REMOVED and opened is not None and fact.node == opened.old_leader:
            opened.on_old_leader_removed(fact.at)
        return ()

    def tick(self, now: float, *, may_end: bool = True) -> tuple[Election, ...]:
        """Update the measurement; call after each `WriteStream.drain`. Without ``may_end``, an election stays open."""
        for node, (sent, acknowledged) in self._writes.latest_write_by_node.items():
            self._responses.add_write(node, sent, acknowledged)
        handovers = self._finish_handovers(now - FOLLOWING_LIMIT_S)
        opened = self._open_election
        if opened is None or opened.serving is None:
            return handovers
        if opened.ended is not None:
            return self._measure_recovery(opened, now)
        return handovers + self._finish_election(opened, now) if may_end and self._is_over(opened, now) else handovers

    def conclude(self, now: float) -> tuple[Election, ...]:
        """Return the elections that have a winner, without waiting any longer for followers or a write, because a
        result is about to be built."""
        opened = self._open_election
        if opened is not None and opened.ended is None and opened.has_winner:
            return self._finish_election(opened, now)
        return self._finish_handovers(inf)

    def as_observed(self, election: Election, unobserved: UnobservedTime) -> Election:
        """Return a reported election without what lies in time that was not observed."""
        return without_unobserved_steps(election, unobserved, dict(self._first_failures).get(election.origin))

    def unfinished_election(self) -> Election | None:
        """Return the election in progress as far as it is known, for a run that ends during the election."""
        opened = self._open_election
        return self._measure(opened) if opened is not None and opened.ended is None else None

    def _measure(self, open_election: OpenElection) -> Election:
        election = open_election.measure(self._writes, self._reads)
        suspect = self._faults.describe_suspected_action(open_election.lost.at)
        return open_election.with_cause(election, self._responses, suspect, transfers=self._supports_transfer)

    # Steps of an election

    def _on_leader_lost(self, fact: Fact, node: str, step: ElectionStep) -> tuple[Election, ...]:
        """Open an election for the loss of the leader ``node``, and return the elections that this ends.

        If the previous election is still being measured, there are six situations:

        - We have killed A, whose followers served on for a while. A never led again, so it is still that election.
        - It seems to be a handover: A hands over to B at 5.0 s, and B to C at 5.1 s. These are two elections. The first
          waits in ``_earlier_handovers`` until A is seen to follow.
        - A write was acknowledged under its winner. It is over, even if not all nodes have followed yet.
        - It has a winner, and nobody writes. It is over too, since only polls tell one election from the next.
        - Writes were sent, but none was acknowledged: A is killed at 5.0 s, B leads from 6.0 s and is paused at 6.25 s,
          and C leads from 8.0 s. For clients that is one outage, so it stays one election, from A to C.
        - It is over, and only waits for the throughput to recover. That waiting ends here.
        """
        ended: tuple[Election, ...] = ()
        opened = self._open_election
        if opened is not None and opened.ended is None:
            if opened.awaits_successor:
                opened.claim = opened.serving = opened.agree = opened.new_leader = opened.term_after = None
                return ()
            if self._supports_transfer and opened.may_be_transfer(self._writes, self._responses):
                opened.is_handed_on = True
                self._earlier_handovers.append(opened)
                ended = self._finish_handovers(step.at - FOLLOWING_LIMIT_S)
            elif opened.has_write_since_serving(self._writes) or (opened.has_winner and self._is_unwritten(opened)):
                ended = self._finish_election(opened, step.at)
            else:
                opened.serving = opened.agree = opened.new_leader = opened.term_after = None
                opened.last_lost_at = step.at if node == opened.old_leader else opened.last_lost_at
                opened.is_loss_presumed = opened.is_loss_presumed and fact.is_presumed
                return ()
        elif opened is not None:
            ended = self._measure_recovery(opened, step.at - step.uncertainty, is_last_chance=True)
        known = fact.term if fact.term is not None else self._term
        lost_seen = max(fact.at, fact.seen)
        if self._view is not None and all(one.node != node for one in self._view.nodes):
            step = ElectionStep(step.at, step.at - self._unpolled_leader_last_alive_at(step.at - step.uncertainty))
        self._open_election = opened = OpenElection(None, step.at - step.uncertainty, node, known, step, lost_seen)
        opened.steady_load_since = max(self._load_since, self._undisturbed_since)
        opened.last_lost_at, opened.old_leader_since = step.at, self._leading_since
        opened.may_have_resigned = self._may_resign
        opened.is_loss_presumed = fact.is_presumed
        if self._view is not None:
            opened.membership = self._view.membership
        self._attribute_to_fault(opened)
        return ended

    def _unpolled_leader_last_alive_at(self, last_reported_at: float) -> float:
        """Estimate when a leader that is not polled last worked, from writes: followers report dead leaders too."""
        written = self._writes.last_ack_before(last_reported_at) or 0.0
        return min(last_reported_at, max(written, last_reported_at - self._election_timeout_s, self._leading_since))

    def _attribute_to_fault(self, election: OpenElection) -> None:
        election.fault = self._faults.attribute_leader_loss(election.old_leader, election.lost.at)
        if election.fault is not None and election.fault.command is None:
            # a command takes effect at some later time, so the leader's last sign of life stays the origin
            election.origin = election.fault.at
        elif election.fault is not None and election.fault.kind.affects_links and election.fault.command is not None:
            # a leader that is cut off may still claim to lead after its successor's first write
            election.origin = min(election.origin, election.fault.command.returned or election.origin)
        for seen, term in self._term_increases:
            if seen.at >= election.origin - POLL_TOLERANCE_S:
                self._on_term_seen(seen, term)

    def _on_term_seen(self, step: ElectionStep, term: int) -> None:
        opened = self._open_election
        if opened is not None and opened.ended is None and opened.term is None and term > (opened.term_before or -1):
            opened.term = step

    def _on_leadership_claim(self, step: ElectionStep, term: int | None) -> None:
        opened = self._open_election
        if opened is None or opened.ended is not None:
            return
        opened.claim = opened.claim or step
        if term is not None:
            self._on_term_seen(step, term)

    def _on_leader_serving(self, fact: Fact, step: ElectionStep) -> None:
        self._leading_since, self._term = fact.at, fact.term
        opened = self._open_election
        if opened is None or opened.ended is not None:
            return
        self._on_leadership_claim(step, fact.term)
        opened.serving, opened.serving_seen_at = step, fact.seen or fact.at
        opened.new_leader, opened.term_after = fact.node, fact.term
        if fact.node != opened.old_leader:
            opened.was_deposed = True
        self._note_agreement()

    def _note_agreement(self) -> None:
        opened = self._open_election
        if opened is None or self._agreed_leader is None or opened.new_leader is None or opened.serving is None:
            return
        on, since = self._agreed_leader
        if on == opened.new_leader and since >= opened.lost.at and opened.agree is None:
            # Followers may have named it before its own claim, but agreement counts from the claim on.
            claimed = opened.claim or opened.serving
            opened.agree = ElectionStep(max(since, claimed.at), opened.serving.uncertainty)

    def _is_over(self, open_election: OpenElection, now: float) -> bool:
        if open_election.awaits_successor and now - open_election.origin < self._usual_election_s:
            return False
        given_up = now - open_election.serving_seen_at > FOLLOWING_LIMIT_S
        quiet = self._is_unwritten(open_election) and now - open_election.serving_seen_at > 1.0
        settled = open_election.agree is not None or bool(self._faults.isolated) or open_election.term_after is None
        return given_up or (settled and (quiet or open_election.has_write_since_serving(self._writes)))

    def _is_unwritten(self, open_election: OpenElection) -> bool:
        """Return whether no write was sent since the election began."""
        tried = self._writes.last_started
        return tried is None or tried < open_election.origin - POLL_TOLERANCE_S

    def _finish_handovers(self, given_up_before: float) -> tuple[Election, ...]:
        """Return, in their order, the earlier handovers whose old leader has followed or is no longer waited for."""
        waiting = self._earlier_handovers
        ended = []
        while waiting and (waiting[0].old_leader_rejoined_at or waiting[0].serving_seen_at < given_up_before):
            ended.append(self._measure(waiting.popleft()))
        return tuple(ended)

    def _finish_election(self, open_election: OpenElection, now: float) -> tuple[Election, ...]:
        open_election.ended = self._measure(open_election)
        self._first_failures.append((open_election.origin, open_election.first_failure))
        first = open_election.ended.first_write_s
        if earlier_rate(open_election.ended, self._writes.history, open_election.steady_load_since) is not None:
            open_election.ended = replace(open_election.ended, recover90_at_least_s=first or 0.0)
        self._undisturbed_since = now if first is None else open_election.origin + first
        return (*self._finish_handovers(inf), open_election.ended)

    def _measure_recovery(
        self, open_election: OpenElection, now: float, *, is_last_chance: bool = False
    ) -> tuple[Election, ...]:
        """Return the election once throughput is back or, when the waiting ends, if it has been away for long."""
        ended = open_election.ended
        assert ended is not None
        history = self._writes.history
        rate = earlier_rate(ended, history, open_election.steady_load_since)
        if ended.first_write_s is None or rate is None:
            self._open_election = None
            return ()
        is_last_chance |= now - (ended.origin + ended.first_write_s) > RECOVERY_LIMIT_S + MAX_MEASURING_SPAN_S
        known_until = min(now - LATE_REPORT_WAIT_S, self._load_stopped_at)
        found = with_throughput_back(ended, history, rate, known_until)
        if found.recover90_s is None and not is_last_chance:
            return ()
        self._open_election = None
        if found.recover90_at_least_s == ended.first_write_s:
            return ()
        measured = replace(self._measure(open_election), writes_missed=found.writes_missed)
        return (replace(measured, recover90_s=found.recover90_s, recover90_at_least_s=found.recover90_at_least_s),)
