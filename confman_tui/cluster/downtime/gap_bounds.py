"""Computes between which times a gap's writes became impossible, and possible again. No I/O.

A gap is the time between two consecutive acknowledgements of writes. Let A be the acknowledgement before the gap, and
B the one after it. Under load:

    earliest start   A, or a later poll at which the leader that was then lost still led
    latest start     the first attempt after A, plus the longest usual latency
    earliest end     the last moment at which B's node is known to have accepted no write
    latest end       B

Three things show that B's node accepted no write:

- A write to it failed. Failures at other nodes prove nothing, since users keep trying a dead leader.
- A poll showed that neither it nor the next leader led.
- B's write, or one acknowledged with it, took longer than a normal write can: 100 ms or twice the usual latency,
  whichever is more. It may have been processed normally for that long before B, but until then it was held up. If a
  leader was elected just before B, this evidence ends with the election at the latest, because a new leader's first
  write may be slow by itself, above all on a busy machine.

The lower bound of the length runs from the latest start to the earliest end. The upper bound runs between the other
two, plus 10 ms at each edge, which is the most that another client would see if it writes every 10 ms.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from math import inf

import msgspec

from confman_tui.cluster.downtime.service_evidence import ServiceEvidence
from confman_tui.cluster.downtime.slots import Ack, AttemptSummary
from confman_tui.cluster.downtime.usual_writes import UsualLatency
from confman_tui.cluster.downtime.write_record import WriteRecord
from confman_tui.core.silence import MIN_DOWNTIME_S

EDGE_MARGIN_S = 0.01
"""Added to the upper bound at each end of a gap: another client may see it begin earlier and end later."""
SLOW_WRITE_FACTOR = 2.0
"""A write counts as delayed if it takes longer than `SLOW_WRITE_S` and this multiple of the longest usual latency."""
SLOW_WRITE_S = 0.1
"""A faster write never counts as delayed: even the first write to a new leader may take 50 ms."""
SLOW_FIRST_WRITE_S = 1.0
"""The longer limit for writes that may be slow for an ordinary reason: while the cluster's usual latency is not known
yet, and after an idle time, when a write may have to connect first."""


@dataclass(frozen=True, slots=True)
class GapStart:
    """When a gap began."""

    start: float
    """The previous acknowledgement. After an idle time, it is the first attempt or the lost leader's last poll."""
    latest: float
    """The latest time at which writes may have become impossible."""
    leader_last_seen: float | None = None
    """The last poll after ``start`` at which a leader still led that was then lost."""
    cold: bool = False
    """Whether the gap begins with the first attempt after an idle time, which may have had to connect first."""
    from_poll: bool = False
    """Whether ``start`` is the lost leader's last poll, because no write was attempted at that time."""

    @property
    def earliest(self) -> float:
        return self.leader_last_seen or self.start


class GapBounds(msgspec.Struct, frozen=True):
    """The (earliest, latest) time at which writes may have become impossible, and possible again."""

    start: tuple[float, float]
    end: tuple[float, float]
    proven: bool
    """Whether writes were certainly impossible for a time. Otherwise the cluster may only have been slow or idle.

    The lower bound must exceed `EDGE_MARGIN_S`. If it rests only on a delayed write, and on no failed write or poll,
    that delay must also have no ordinary explanation (see `SLOW_FIRST_WRITE_S`).
    """

    @property
    def likely_s(self) -> float:
        return (self.end[0] - self.start[0] + self.end[1] - self.start[1]) / 2

    @property
    def uncertainty_s(self) -> float:
        return (self.start[1] - self.start[0] + self.end[1] - self.end[0]) / 2


def is_overdue(waited_s: float, usual: UsualLatency) -> bool:
    """Return whether a write that has waited this long proves downtime by itself."""
    slow_s = SLOW_WRITE_S if usual.has_enough_samples else SLOW_FIRST_WRITE_S
    return waited_s > usual.longest_s + max(slow_s, SLOW_WRITE_FACTOR * usual.longest_s)


def start_under_load(
    evidence: ServiceEvidence, previous_ack: float, first_attempt: float, usual: UsualLatency
) -> GapStart:
    """Return the start of a gap in which a write was attempted soon after the previous acknowledgement."""
    leader_last_seen = evidence.lost_leader_last_seen_at(previous_ack, first_attempt)
    return GapStart(previous_ack, first_attempt + usual.longest_s, leader_last_seen)


def start_after_idle_time(
    evidence: ServiceEvidence, idle_since: float, first_attempt: float, usual: UsualLatency
) -> GapStart:
    """Return the start of a gap that follows a time without attempts: the lost leader's last poll, if there is one."""
    leader_last_seen = evidence.lost_leader_last_seen_at(idle_since, first_attempt)
    if leader_last_seen is not None:
        return GapStart(leader_last_seen, first_attempt + usual.longest_s, from_poll=True)
    return GapStart(first_attempt, first_attempt, cold=True)


def bounds_of_gap(
    record: WriteRecord, gap_start: GapStart, ack: Ack, attempts: Sequence[AttemptSummary], usual: UsualLatency
) -> GapBounds:
    """Return the bounds of the gap that ``ack`` ended. If its node is unknown (empty), the gap's earlier ``attempts``
    are assumed to have failed on the same node."""
    acked_at, sent_at, _, node = ack
    latest_start = min(gap_start.latest, acked_at)
    if node:
        unwritable_at = record.evidence.last_unwritable_at(node, latest_start, acked_at)
    else:
        unwritable_at = max((attempt.last_at for attempt in attempts if attempt.last_at < sent_at), default=None)
    earliest_end = max(latest_start, unwritable_at or latest_start)
    earliest_end = max(earliest_end, _held_up_until(record, ack, usual))
    if usual.has_enough_samples:
        upper_bound_s = acked_at - gap_start.earliest + 2 * EDGE_MARGIN_S
        may_have_been_connecting = gap_start.cold and upper_bound_s < SLOW_FIRST_WRITE_S
        does_delay_count = not may_have_been_connecting
    else:
        has_earlier_writes = usual.longest_s > 0  # the very first write has nothing to be compared with
        does_delay_count = has_earlier_writes and is_overdue(acked_at - sent_at, usual)
    return GapBounds(
        (gap_start.earliest - EDGE_MARGIN_S, latest_start),
        (earliest_end, acked_at + EDGE_MARGIN_S),
        proven=earliest_end - latest_start > EDGE_MARGIN_S and (does_delay_count or unwritable_at is not None),
    )


def _held_up_until(record: WriteRecord, ack: Ack, usual: UsualLatency) -> float:
    """Return the last time at which a delayed write was still held up; minus infinity if no write was delayed.

    Example: a write is sent at 10 s and acknowledged at 12 s. A normal write may take 0.1 s, so the result is 11.9 s.
    If the node was elected meanwhile, and a poll at 11.75 s was the last at which it did not lead, it is 11.75 s.
    """
    acked_at, sent_at, _, _ = ack
    slow_s = max(SLOW_WRITE_S, SLOW_WRITE_FACTOR * usual.longest_s)
    # A new write may overtake those that have waited, so look at the acknowledgements just after it too.
    summaries = record.acks.between(acked_at, acked_at + SLOW_WRITE_S)
    # Each summary covers the writes acknowledged within 20 ms. Count only the part of their wait before `acked_at`.
    waited_s = max(summary.longest_latency_s - (summary.last_at - acked_at) for summary in summaries)
    if max(waited_s, acked_at - sent_at) <= slow_s:
        return -inf
    before_election = record.evidence.last_poll_before_election(acked_at - MIN_DOWNTIME_S, acked_at)
    return min(acked_at - slow_s, before_election)
