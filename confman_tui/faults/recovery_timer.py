"""Times a node's recovery from a fault, and measures its impact on the cluster. No I/O.

A recovery begins when a node is restarted, resumed or healed. `RecoverySteps` times its *steps*. Its *impact* is what
the node's return does to the clients: a dip in the write throughput, failed writes, or an election. The session passes
faults, polls, operations and elections to `RecoveryTimer`, and collects the results with `tick`.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from math import sqrt

import msgspec

from confman_tui.cluster.caught_up import LogPositions
from confman_tui.cluster.downtime.ack_history import BINS_PER_SECOND, AckHistory
from confman_tui.cluster.downtime.write_stream import LATE_REPORT_WAIT_S, WriteStream
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.recovery import BASELINE_S, RECOVERED_SHARE, measuring_span_s, rate_before
from confman_tui.cluster.states import ClusterView, Poll
from confman_tui.elections.election import Election
from confman_tui.elections.tracking.meter import POLL_TOLERANCE_S
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.faults.recovery_steps import CatchUpReport, RecoveryReads, RecoverySteps
from confman_tui.history.operation import Operation
from confman_tui.settings.faults.kinds import ALL_FAULTS, FaultKind

STEPS_LIMIT_S = 60.0
"""A recovery's steps (responding, following the leader, catching up) that take longer than this stay unknown,
unless the node follows the leader, and is still waited for."""
ATTRIBUTION_WINDOW_S = 2.0
"""A throughput dip or an election that begins this soon after the last step is attributed to the recovery."""
DIP_LIMIT_S = 30.0
"""The longest dip that is measured; after that, the lower rate counts as normal."""
DIP_GRACE_S = 0.5
"""A throughput dip counts as over only once it has been absent for this long."""
MIN_STANDARD_DEVIATIONS = 3.0
"""A shortfall of writes below this many standard deviations of a Poisson process is ignored as chance."""


class _RecoveryMeasurement(msgspec.Struct):
    """A recovery being measured, in clock times. Throughput dips and elections up to `attribute_until` are its
    impact."""

    recovery: NodeRecovery
    steps: RecoverySteps
    steady_from: float | None
    """The start of the period of steady write rate before the recovery; None if the rate was not steady."""
    fault: Fault | None
    election: Election | None = None
    next_fault_at: float | None = None
    steps_reported: bool = False
    attribute_until: float = 0.0


class RecoveryTimer:
    """Times each node's recovery, from the undo of a fault until the node has caught up. Not thread-safe.

    Then it measures the impact until the next fault: a throughput dip, failed writes, another election. `tick` returns
    each recovery twice: once its step times (see `NodeRecovery`) are known, and again once its impact is known.
    """

    def __init__(self, writes: WriteStream) -> None:
        self.is_awaited: Callable[[str], bool] = lambda node: False
        """Returns whether a node still has time to recover. Set by whoever injects the faults."""
        self._writes = writes
        self._log_positions = LogPositions()
        self._steps_by_node: dict[str, RecoverySteps] = {}
        """The steps since each node's latest fault ended. They outlast their timing, since a node may catch up late."""
        self._active_faults: dict[str, Fault] = {}
        self._open_recoveries: list[_RecoveryMeasurement] = []
        self._load_since = float("-inf")
        self._undisturbed_since = float("-inf")
        self._open_election: Election | None = None

    def on_fault(self, fault: Fault, reads: RecoveryReads = RecoveryReads.NONE) -> None:
        """Begin to time a recovery if ``fault`` is an undo, after which the node gets these ``reads``. A new fault ends
        the period in which the impact of the open recoveries is measured."""
        if fault.kind in ALL_FAULTS:
            self._active_faults.setdefault(fault.node, fault)
            self._steps_by_node.pop(fault.node, None)
            for timing in self._open_recoveries:
                timing.next_fault_at = fault.at if timing.next_fault_at is None else timing.next_fault_at
            return
        hurt = self._active_faults.pop(fault.node, None) or self._drop_failed_start(fault)
        kind, away_s = (None, None) if hurt is None else (hurt.kind, fault.at - hurt.at)
        found = NodeRecovery(fault.node, fault.at, kind, fault.by, away_s)
        steady_from = max(self._load_since, self._undisturbed_since) if self._open_election is None else None
        steps = RecoverySteps(fault.node, fault.at, self._log_positions.committed, reads)
        self._steps_by_node[fault.node] = steps
        self._open_recoveries.append(_RecoveryMeasurement(found, steps, steady_from, hurt))

    def _drop_failed_start(self, undo: Fault) -> Fault | None:
        """Forget an earlier restart to which the node has never responded, and return the fault that it was to end."""
        for timing in self._open_recoveries if undo.kind is FaultKind.RESTART else ():
            found = timing.recovery
            if found.node == undo.node and timing.steps.responded_at is None and not timing.steps_reported:
                self._open_recoveries.remove(timing)
                return timing.fault
        return None

    def load_changed(self, at: float) -> None:
        """Record a change in the number of writers: throughput before and after can't be compared."""
        self._load_since = at

    def on_election(self, election: Election, *, finished: bool) -> None:
        """Record an election, and attribute it to each open recovery that may have caused it.

        A returning node can depose the leader: n1 is resumed, and 1.2 s later the leader n2 is lost without a fault.
        That election is part of the impact of n1's recovery. An election is not if one of our faults explains it, or if
        the leader was lost before the undo.

        An election is reported repeatedly as it advances, with the same ``origin``. A recovery keeps the latest report
        of its first election.
        """
        self._open_election = None if finished else election
        first = election.first_write_s
        if finished and first is not None:
            # The write rate before this time is no baseline for a later recovery's dip.
            self._undisturbed_since = election.origin + max(first, election.recover90_s or 0.0)
        if election.fault is not None:
            return
        for timing in self._open_recoveries:
            lost = election.origin + (election.lost_s or 0.0)
            # ``origin`` is when the old leader was last seen to work, which may be a poll just before the undo.
            of_it = timing.recovery.at <= lost and election.origin >= timing.recovery.at - POLL_TOLERANCE_S
            if of_it and (timing.election is None or timing.election.origin == election.origin):
                timing.election = election

    def record_poll(self, poll: Poll, view: ClusterView) -> None:
        """Update the recoveries' step times from a poll, which ``view`` already reflects."""
        self._log_positions.record_poll(poll, view)
        for steps in self._unfinished_steps():
            steps.record_poll(poll, view)

    def on_operation(self, operation: Operation) -> None:
        for steps in self._unfinished_steps():
            steps.record_operation(operation)

    def _unfinished_steps(self) -> list[RecoverySteps]:
        timed = (timing.steps for timing in self._open_recoveries if not timing.steps_reported)
        return [steps for steps in {*timed, *self._steps_by_node.values()} if steps.caught_up_at is None]

    def catch_up_of(self, node: str, now: float) -> CatchUpReport:
        """Return what is known of the node's catching up since its latest fault ended."""
        steps = self._steps_by_node.get(node)
        return CatchUpReport() if steps is None else steps.report(now)

    def partial_recovery(self, undo: Fault) -> NodeRecovery | None:
        """Return the step times measured so far for the recovery that began with ``undo``; None once it is complete."""
        for timing in self._open_recoveries:
            if (timing.recovery.node, timing.recovery.at) == (undo.node, undo.at):
                return timing.recovery if timing.steps_reported else timing.steps.added_to(timing.recovery)
        return None

    def tick(self, now: float) -> tuple[NodeRecovery, ...]:
        """Return the recoveries with new results; call after each `WriteStream.drain`."""
        found = tuple(self._new_results(now))
        self._open_recoveries = [timing for timing in self._open_recoveries if not timing.recovery.over]
        return found

    def _new_results(self, now: float) -> Iterator[NodeRecovery]:
        for timing in self._open_recoveries:
            if not timing.steps_reported and self._step_timing_done(timing, now):
                timing.recovery = timing.steps.added_to(timing.recovery)
                timing.steps.is_read = False
                timing.steps_reported = True
                timing.attribute_until = timing.recovery.at + (timing.recovery.total_s or 0.0) + ATTRIBUTION_WINDOW_S
                yield timing.recovery
            if timing.steps_reported and (cost := self._with_impact(timing, now)) is not None:
                timing.recovery = cost
                yield cost

    def _step_timing_done(self, timing: _RecoveryMeasurement, now: float) -> bool:
        node = timing.recovery.node
        if timing.steps.are_complete(now) or node in self._active_faults:
            return True
        may_yet_catch_up = timing.steps.followed_at is not None and self.is_awaited(node)
        return now - timing.recovery.at > STEPS_LIMIT_S and not may_yet_catch_up

    # -- impact on the cluster

    def _with_impact(self, timing: _RecoveryMeasurement, now: float) -> NodeRecovery | None:
        """Return the recovery with its impact; None while that is unknown.

        The impact is measured from the undo until `ATTRIBUTION_WINDOW_S` after the last step. That end can move:

        - The next fault ends the period, since what follows is that fault's doing.
        - An election that is attributed to the recovery extends it.
        - So does a dip that still lasts, up to `DIP_LIMIT_S`. If the node has caught up after 0.15 s, and the
          throughput is low from 1 s to 5 s, the dip is 4 s long and is not cut off at 2.15 s.

        Without a dip, ``dip_s`` is 0 only if the throughput could be compared with a steady rate before the undo.
        """
        found = timing.recovery
        settled = now - LATE_REPORT_WAIT_S
        if timing.next_fault_at is not None:
            until = min(timing.next_fault_at, settled)
        elif settled < timing.attribute_until or self._election_continues(timing, now):
            return None
        else:
            until = timing.attribute_until
        comparable, dip = self._dip(timing, until)
        if dip is not None:
            if timing.next_fault_at is None and until - dip.end < DIP_GRACE_S and settled - found.at < DIP_LIMIT_S:
                timing.attribute_until += DIP_GRACE_S
                return None
            found = replace(found, dip_s=dip.end - dip.start, dip_share=dip.share, writes_missed=dip.missed)
        elif comparable:
            found = replace(found, dip_s=0.0)
        if (election := timing.election) is not None:
            lost_s = max(0.0, election.origin + (election.lost_s or 0.0) - found.at)
            found = replace(found, election_s=lost_s, new_leader=election.new_leader)
        return replace(found, writes_failed=self._writes.failures_of_load_between(found.at, until), over=True)

    def _dip(self, timing: _RecoveryMeasurement, until: float) -> tuple[bool, ThroughputDip | None]:
        """Return (whether throughput is comparable with that before the recovery, the throughput dip or None)."""
        at = timing.recovery.at
        known_from = timing.steady_from
        history = self._writes.history
        if known_from is None or self._load_since > at:
            return False, None
        rate = rate_before(history, at, known_from)
        if rate is None or min(until, history.known_until) - at < measuring_span_s(rate):
            return False, None
        return True, dip_between(history, at, until, rate, min(BASELINE_S, at - known_from))

    def _election_continues(self, timing: _RecoveryMeasurement, now: float) -> bool:
        """Return whether an election that the recovery caused is in progress or has only just ended."""
        election = timing.election
        if election is None or now - timing.recovery.at > STEPS_LIMIT_S:
            return False
        if self._open_election is not None and self._open_election.origin == election.origin:
            return True
        timing.attribute_until = max(
            timing.attribute_until, election.origin + (election.first_write_s or 0.0) + ATTRIBUTION_WINDOW_S
        )
        return now - LATE_REPORT_WAIT_S < timing.attribute_until


class ThroughputDip(msgspec.Struct, frozen=True):
    """A period of reduced write throughput, in clock seconds. `share` is its write rate as a fraction of the baseline
    rate, and `missed` how many fewer writes were acknowledged than at the baseline rate."""

    start: float
    end: float
    share: float
    missed: float


def dip_between(history: AckHistory, since: float, until: float, rate: float, before_s: float) -> ThroughputDip | None:
    """Return the dip between two times, if any; all acknowledgements before ``until`` must be known. ``rate`` is the
    baseline: the writes per second during the ``before_s`` seconds that precede ``since``.

    There is a dip if a one-second window (longer at low rates) has under 90 % of the acknowledged writes that the
    baseline rate predicts, and fewer than every baseline window. The dip is the period with the largest total shortfall
    against that 90 % (Kadane's maximum subarray), so a pause of 300 ms is a dip of 300 ms, not of whole seconds."""
    width = round(measuring_span_s(rate) * BINS_PER_SECOND)
    counts = [count for _, count in history.counts_per_bin(since, until)]
    earlier = [count for _, count in history.counts_per_bin(since - before_s, since)]
    expected = RECOVERED_SHARE * rate * width / BINS_PER_SECOND
    weakest = min([expected, *_sliding_sums(earlier, width)])
    if min(_sliding_sums(counts, width), default=weakest) >= weakest:
        return None
    first, last = _largest_shortfall(counts, RECOVERED_SHARE * rate / BINS_PER_SECOND)
    seconds = (last - first) / BINS_PER_SECOND
    count = sum(counts[first:last])
    if rate * seconds - count < MIN_STANDARD_DEVIATIONS * sqrt(rate * seconds):
        return None
    start = max(since, int(since * BINS_PER_SECOND + first) / BINS_PER_SECOND)
    return ThroughputDip(start, start + seconds, count / (rate * seconds), rate * seconds - count)


def _sliding_sums(counts: list[int], width: int) -> list[int]:
    return [sum(counts[at : at + width]) for at in range(len(counts) - width + 1)]


def _largest_shortfall(counts: list[int], expected: float) -> tuple[int, int]:
    """Return the (start, end) indexes of the slice of ``counts`` that falls furthest below ``expected`` per item."""
    best = 0.0
    found = (0, 1)
    missing = 0.0
    first = 0
    for at, count in enumerate(counts):
        if missing <= 0:
            missing = 0.0
            first = at
        missing += expected - count
        if missing > best:
            best = missing
            found = (first, at + 1)
    return found
