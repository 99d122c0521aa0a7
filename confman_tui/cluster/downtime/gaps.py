"""Finds the gaps in a `WriteRecord`, and decides which are downtime. The package's docstring has the model.

A gap between acknowledgements is downtime if it exceeds both 300 ms and 3 times the usual gap, and

- its lower bound (`gap_bounds`) is above zero, or
- a write waited that long in it, and the leader changed, or the write timed out on the node that acknowledged the next
  one. The lower bound may then be zero, but to report no downtime would hide that no write was served.

Without a leader, 300 ms are enough however slow the cluster usually is. Idle time is not downtime: a gap then begins at
the next attempt or, if the leader was lost meanwhile, at the last poll that showed that leader.
Nor is this program's own stall: only the rest of a gap counts, and is a lower bound. A standstill of the load is such a
stall until another process attempts a write.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from math import inf
from operator import itemgetter

import msgspec

from confman_tui.cluster.downtime.gap_bounds import (
    GapBounds,
    GapStart,
    bounds_of_gap,
    is_overdue,
    start_after_idle_time,
    start_under_load,
)
from confman_tui.cluster.downtime.slots import SLOT_S, Ack, AttemptSummary
from confman_tui.cluster.downtime.usual_writes import longest_normal_gap_s, usual_latency
from confman_tui.cluster.downtime.write_record import IDLE_S, WriteRecord
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.core.periods import Period, covered_s
from confman_tui.core.silence import MIN_DOWNTIME_S

_STANDSTILL_EDGE_S = 0.25
"""A process may have sent a write this far inside its own standstill, which is dated by the ticks of a timer."""


class Gap(msgspec.Struct, frozen=True):
    """A period in which writes were attempted, and none was acknowledged."""

    window: WriteWindow
    is_downtime: bool
    next_ack_at: float
    """When the next write was acknowledged, even after an idle time; infinite if none was yet."""
    is_open: bool = False
    """Whether it still lasts. A gap without an end is otherwise one in which the attempts ceased."""


def find_gaps(record: WriteRecord, now: float, since: float) -> list[Gap]:
    """Return the gaps that are long enough to be downtime, in order, except those that ended by ``since``."""
    gaps: list[Gap] = []
    for previous_ack, ack in _neighbouring_acks(record, since, inf):
        until = now if ack is None else ack[0]
        if until - previous_ack > MIN_DOWNTIME_S:
            gaps += _GapAnalysis(record, previous_ack, ack, now).gaps()
    return gaps


def longest_gap(record: WriteRecord, since: float, until: float, now: float) -> Gap | None:
    """Return the longest gap of 20 ms or more that overlaps the period and has ended, whether or not it is downtime."""
    candidates = [
        (ack[0] - previous_ack, previous_ack, ack)
        for previous_ack, ack in _neighbouring_acks(record, since, until)
        if ack is not None
    ]
    longest = None
    longest_s = SLOT_S
    for between_acks_s, previous_ack, ack in sorted(candidates, key=itemgetter(0), reverse=True):
        if between_acks_s < longest_s:
            break  # idle time can only make a gap shorter than this
        *_, gap = _GapAnalysis(record, previous_ack, ack, now).gaps()
        gap_s = gap.next_ack_at - gap.window.start
        if gap.window.start < until and gap_s >= longest_s:
            longest = gap
            longest_s = gap_s
    return longest


def _neighbouring_acks(record: WriteRecord, since: float, until: float) -> Iterator[tuple[float, Ack | None]]:
    """Yield (time of an acknowledgement, the next one) for each gap between slots that overlaps the period. The time
    is minus infinity before the first write, and the next one is None after the last."""
    since = max(since, record.complete_since)
    before = next(record.acks.back_from(since), None)
    slots = [slot for slot in record.acks.between(since, inf) if slot.last_at > since]
    for earlier, later in pairwise([before, *slots, None]):
        previous_ack = -inf if earlier is None else earlier.last_at
        if previous_ack >= until:
            return
        if later is None:
            yield previous_ack, None
        elif later.first_at > since:
            yield previous_ack, later.first


class _GapAnalysis:
    """Looks at the time between two acknowledgements. Idle times within it divide it into several gaps."""

    def __init__(self, record: WriteRecord, previous_ack: float, ack: Ack | None, now: float) -> None:
        self._record = record
        self._evidence = record.evidence
        self._previous_ack = previous_ack
        self._ack = ack
        self._now = now
        self._longest_normal_gap_s = longest_normal_gap_s(record, previous_ack)
        self._usual = usual_latency(record, previous_ack)

    def gaps(self) -> Iterator[Gap]:
        idle_since = self._previous_ack
        groups = self._attempts_by_gap()
        for attempts in groups:
            gap_start = self._gap_start(idle_since, attempts[0].first_at)
            if self._ack is not None and attempts is groups[-1]:
                yield self._ended_gap(gap_start, attempts, self._ack)
            else:
                yield self._unfinished_gap(gap_start, attempts)
            idle_since = max(attempt.ended_at for attempt in attempts)

    def _attempts(self) -> list[AttemptSummary]:
        if self._ack is None:
            return self._record.attempts_between(self._previous_ack, inf, self._now)
        acked_at, sent_at, _, _ = self._ack
        attempts = self._record.attempts_between(self._previous_ack, acked_at, self._now)
        if sent_at <= self._previous_ack:  # it was in flight all the time
            attempts.append(AttemptSummary(self._previous_ack, self._previous_ack, 0, acked_at))
        elif acked_at - sent_at < SLOT_S:  # the record has only the slower ones
            attempts.append(AttemptSummary.of_write(sent_at, acked_at))
        return sorted(attempts) or [AttemptSummary.of_write(sent_at, acked_at)]

    def _attempts_by_gap(self) -> list[list[AttemptSummary]]:
        """Return the attempts in groups that idle times separate."""
        groups: list[list[AttemptSummary]] = []
        busy_until = -inf
        for attempt in self._attempts():
            if self._is_idle_time(attempt.first_at - busy_until):
                groups.append([])
            groups[-1].append(attempt)
            busy_until = max(busy_until, attempt.ended_at)
        return groups

    def _is_idle_time(self, seconds: float) -> bool:
        return seconds > max(IDLE_S, self._longest_normal_gap_s)

    def _gap_start(self, idle_since: float, first_attempt: float) -> GapStart:
        if idle_since == -inf:  # these are the very first writes
            return GapStart(first_attempt, first_attempt)
        is_soon_after_ack = first_attempt - self._previous_ack <= self._longest_normal_gap_s
        is_first_gap = idle_since == self._previous_ack
        # If no poll has seen the leader since, that acknowledgement is the last sign of it, as it is under load.
        if is_soon_after_ack or (is_first_gap and self._evidence.was_leader_lost_unseen(idle_since, first_attempt)):
            return start_under_load(self._evidence, self._previous_ack, first_attempt, self._usual)
        return start_after_idle_time(self._evidence, idle_since, first_attempt, self._usual)

    def _ended_gap(self, gap_start: GapStart, attempts: Sequence[AttemptSummary], ack: Ack) -> Gap:
        acked_at = ack[0]
        bounds = bounds_of_gap(self._record, gap_start, ack, attempts, self._usual)
        is_downtime = bounds.proven and acked_at - gap_start.start > self._longest_normal_gap_s
        if not is_downtime and (leaderless := self._bounds_without_leader(gap_start, attempts, ack)) is not None:
            bounds = leaderless
            is_downtime = True
        is_downtime = is_downtime or self._left_writes_unanswered(attempts, ack)
        window = WriteWindow(
            start=gap_start.start,
            end=acked_at,
            uncertainty_s=bounds.uncertainty_s,
            intended=sum(attempt.writes for attempt in attempts),
            longest_wait_s=self._longest_wait_s(acked_at) if is_downtime else 0.0,
            likely_s=bounds.likely_s,
            from_poll=gap_start.from_poll,
            start_bounds=bounds.start,
            end_bounds=bounds.end,
        )
        edges = (sum(edge) / 2 for edge in (bounds.start, bounds.end))
        if unobserved_s := covered_s(self._own_stalls(attempts), *edges):
            observed_s = max(0.0, bounds.likely_s - unobserved_s)
            end_bounds = (bounds.end[0] - unobserved_s, bounds.end[1] - unobserved_s)
            window = replace(window, likely_s=observed_s, end_bounds=end_bounds, unobserved_s=unobserved_s)
            is_downtime = is_downtime and observed_s > self._longest_normal_gap_s
        return Gap(window, is_downtime, acked_at)

    def _own_stalls(self, attempts: Sequence[AttemptSummary]) -> list[Period]:
        stalls = list(self._record.own_stalls)
        for start, end in self._record.load_standstills:
            sent_times = (attempt.first_at for attempt in attempts)
            by_others = (at for at in sent_times if start + _STANDSTILL_EDGE_S < at < end - _STANDSTILL_EDGE_S)
            observed_from = next(by_others, end)
            if observed_from == end or observed_from - max(start, self._previous_ack) > self._longest_normal_gap_s:
                stalls.append((start, observed_from))
        return stalls

    def _bounds_without_leader(
        self, gap_start: GapStart, attempts: Sequence[AttemptSummary], ack: Ack
    ) -> GapBounds | None:
        """Return the bounds that follow from a lost leader alone; None if they prove no downtime."""
        acked_at = ack[0]
        lost_at = self._evidence.leader_lost_at(gap_start.start, acked_at)
        if lost_at is None or acked_at - gap_start.start <= MIN_DOWNTIME_S:
            return None
        leaderless = replace(gap_start, latest=max(gap_start.start, lost_at), cold=False)
        bounds = bounds_of_gap(self._record, leaderless, ack, attempts, self._usual)
        return bounds if bounds.proven else None

    def _left_writes_unanswered(self, attempts: Sequence[AttemptSummary], ack: Ack) -> bool:
        """Return whether writes waited unusually long, and one timed out on the node of ``ack``, or the leader
        changed."""
        acked_at, _, _, node = ack
        first_attempt = attempts[0].first_at
        waited_s = acked_at - first_attempt
        if waited_s <= self._longest_normal_gap_s or not is_overdue(waited_s, self._usual):
            return False
        has_timed_out = self._evidence.longest_failure_s(node, first_attempt, acked_at) > self._longest_normal_gap_s
        return has_timed_out or self._evidence.leader_changed_during(first_attempt, acked_at)

    def _longest_wait_s(self, ended_at: float) -> float:
        """Return the longest wait of a write that was scheduled before the gap's end, and succeeded after it."""
        later = self._record.acks.between(ended_at, inf)
        return max((slot.longest_wait_s for slot in later if slot.first_at - slot.longest_wait_s < ended_at), default=0)

    def _unfinished_gap(self, gap_start: GapStart, attempts: Sequence[AttemptSummary]) -> Gap:
        """Return a gap that no acknowledgement has ended: it still lasts, or the attempts ceased."""
        first_attempt = attempts[0].first_at
        busy_until = max(attempt.ended_at for attempt in attempts)
        is_open = self._ack is None and not self._is_idle_time(self._now - busy_until)
        until = self._now if is_open else busy_until
        start = first_attempt if gap_start.from_poll else gap_start.start
        has_evidence = is_overdue(until - first_attempt, self._usual) or self._evidence.has_trouble(start, until)
        window = WriteWindow(
            start=start,
            end=None,
            uncertainty_s=gap_start.latest - start,
            intended=sum(attempt.writes for attempt in attempts),
            end_bounds=None if is_open else (busy_until, busy_until),
            unobserved_s=covered_s(self._own_stalls(attempts), start, until),
        )
        next_ack_at = inf if self._ack is None else self._ack[0]
        is_downtime = until - start - window.unobserved_s > self._longest_normal_gap_s and has_evidence
        return Gap(window, is_downtime, next_ack_at, is_open)
