"""Finds write downtime, with its uncertainty, in the stream of all writes. No I/O.

The engine's and the session's threads report writes, which only appends to a queue (atomic under the GIL). All
computation happens in `WriteStream.drain`, on the session's thread.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from math import inf
from operator import itemgetter, sub
from typing import TypeVar

from confman_tui.cluster.downtime.ack_history import AckHistory, Gap, count_by_bin
from confman_tui.cluster.downtime.outage_bounds import DowntimeEstimate, OutageBounds
from confman_tui.cluster.downtime.usual_gap import MIN_WINDOW_S, UsualGap
from confman_tui.cluster.elections import DowntimeKind, DowntimeReason, WriteWindow

SLOTS_PER_SECOND = 20
IDLE_S = 5.0
"""A time this long without write attempts (or the downtime threshold, if longer) is idle, not downtime."""
LATE_REPORT_WAIT_S = 0.15
"""How long to wait for late reports before processing: other processes batch them for up to 50 ms."""

_MAX_RECENT_STARTS = 256
_MIN_RECORDED_GAP_S = 0.02
_MIN_ACKS_PER_BATCH = 16
_START_CALLBACK_INTERVAL_S = 0.005
_MAX_WINDOWS = 256
_RARE_POLLS_S = 30.0
"""How long polls may stay away after one was refused."""

_T = TypeVar("_T")
_Ack = tuple[float, float, float, str]
"""An acknowledged write: (acknowledged at, sent at, scheduled for, node)."""


@dataclass(frozen=True, slots=True)
class WriteActivity:
    """The acknowledgements and downtime windows since the last `WriteStream.drain`."""

    at: float
    counts: tuple[tuple[float, int], ...]
    """(start of a 50 ms slot, new acknowledgements in it) for each slot that has any, in order."""
    open_window: WriteWindow | None
    """The downtime in progress, if any."""
    closed: tuple[WriteWindow, ...]
    """The periods of write downtime that have ended since the last drain."""
    retracted: bool = False
    """Whether any downtime that was in progress turned out to be none: its first write was refused in the end."""


def take_all(queue: list[_T]) -> list[_T]:
    """Remove and return the items of a list, to which other threads may append meanwhile."""
    items = queue.copy()
    del queue[: len(items)]
    return items


class WriteStream:
    """Takes starts and acknowledgements of writes, and finds the windows of write downtime.

    A gap between acknowledgements is a downtime window if it exceeds both 300 ms and 3 times the median gap
    (`UsualGap`), and its lower bound (`outage_bounds`) is above zero or it holds an election that polls could not
    follow. For the median, gaps of 20 ms or more are timed from their first write attempt: otherwise, with one probe a
    second, an outage of two seconds would look normal.

    Idle time is not downtime. A window normally begins at the last acknowledgement. It begins at the next attempt if
    the load was idle (for longer than the threshold, or 5 s) or nothing was acknowledged yet, unless a write was in
    flight throughout. If the leader was lost while idle, the window begins at the last poll that showed that leader.

    Memory is bounded: 180 s of history in bins of 100 ms, 256 windows, and the reports since the last `drain`.
    """

    def __init__(self, on_start: Callable[[float], None] | None = None) -> None:
        """``on_start`` gets the start time of a write, on the thread that reports the write, at most every 5 ms."""
        self.last_started: float | None = None
        self._start_callback = on_start
        self._start_callback_due = 0.0
        self.last_ack: float | None = None
        """When the last write was acknowledged, as reported; may be later than `last_processed_ack`."""
        self.latest_write_by_node: Mapping[str, tuple[float, float]] = {}
        """When each node's last write was sent and acknowledged, as of the last `drain`."""
        self.late_report_wait_s = LATE_REPORT_WAIT_S
        """How long to wait for late reports; longer if other processes report writes."""
        self._bounds = OutageBounds()
        self.evidence = self._bounds.evidence
        """The polls and failed writes that show when a node could not accept writes."""
        self._start_queue: list[float] = []
        self._withdrawn: list[float] = []
        self._last_withdrawn_start = 0.0
        self._ack_queue: list[_Ack] = []
        self._report_start = self._start_queue.append
        self._report_ack = self._ack_queue.append
        self._pending_starts: list[float] = []
        self._pending_acks: list[_Ack] = []
        self._recent_starts: deque[float] = deque(maxlen=_MAX_RECENT_STARTS)
        self.history = AckHistory()
        self.usual_gap = UsualGap()
        self.last_processed_ack: float | None = None
        self._gap_start: float | None = None
        self._first_attempt_in_gap: float | None = None
        self._first_attempt_since_ack: float | None = None
        self._attempt_spacing_s = 0.0
        self._starts_in_gap = 0
        self._windows: deque[Gap] = deque(maxlen=_MAX_WINDOWS)
        self._unproven_gaps: list[Gap] = []
        """Recent long gaps with unanswered writes, of which the polls could prove nothing because they were refused."""

    def started(self, at: float) -> None:
        """Report the start of a write, from any thread."""
        if at >= self._start_callback_due and self._start_callback is not None:
            self._start_callback_due = at + _START_CALLBACK_INTERVAL_S
            self._start_callback(at)
        self.last_started = at
        self._report_start(at)

    def withdraw_start(self, started_at: float) -> None:
        """Retract the start of a write that was not sent, or was invalid, throttled or denied, from any thread."""
        self._withdrawn.append(started_at)
        self._last_withdrawn_start = started_at

    def only_refused_since(self, since: float) -> bool:
        """Return whether writes were withdrawn since this time, and none was acknowledged or failed otherwise."""
        failed = self.evidence.failures_between(since, inf)
        return self._last_withdrawn_start > since > (self.last_ack or 0.0) and not failed

    def acknowledged(self, at: float, started: float, intended: float | None = None, node: str = "") -> None:
        """Report an acknowledged write, from any thread. Downtime is measured from ``started``, the client's wait from
        ``intended``, the write's scheduled time (earlier with an open loop's backlog). Without ``node``, all earlier
        attempts are assumed to have gone to the acknowledging node."""
        self.last_ack = at
        self._report_ack((at, started, started if intended is None else intended, node))

    def record_acknowledgements(self, acks: Sequence[_Ack]) -> None:
        """Report several acknowledged writes at once, oldest first; see `acknowledged`."""
        if acks:
            self.last_ack = acks[-1][0]
            self._ack_queue.extend(acks)

    def drain(self, now: float) -> WriteActivity:
        """Process the reports older than `late_report_wait_s`. Call several times a second, from one thread only."""
        acks = take_all(self._ack_queue)
        latest = dict(zip(map(itemgetter(3), acks), acks, strict=True))
        self.latest_write_by_node = {node: (started, at) for at, started, _, node in latest.values()}
        slots = count_by_bin(map(itemgetter(0), acks), SLOTS_PER_SECOND)
        self._pending_acks += acks
        self._pending_starts += take_all(self._start_queue)
        retracted = False
        if self._withdrawn:
            never = set(take_all(self._withdrawn))
            self._pending_starts = [start for start in self._pending_starts if start not in never]
            retracted = self._first_attempt_in_gap in never
            self._forget_processed_starts(never)
        self._pending_acks.sort()
        self._pending_starts.sort()
        self.evidence.process_reports()
        closed = [gap.to_write_window() for gap in self._process_until(now - self.late_report_wait_s)]
        if self._unproven_gaps:
            closed += self._windows_of_unseen_elections(now)
        self.history.forget_old(now)
        return WriteActivity(
            at=now,
            counts=tuple((slot / SLOTS_PER_SECOND, count) for slot, count in slots.items()),
            open_window=self._window_in_progress(now),
            closed=tuple(closed),
            retracted=retracted,
        )

    def _forget_processed_starts(self, withdrawn: set[float]) -> None:
        """Undo the starts of writes that were withdrawn late, so that the current gap does not begin with them."""
        recent, first = self._recent_starts, self._first_attempt_in_gap
        if first is None or withdrawn.isdisjoint(recent):
            return
        if first not in recent:  # the gap has more attempts than are remembered
            return
        attempts = [recent.pop() for _ in range(len(recent) - recent.index(first))]
        self._gap_start, self._first_attempt_in_gap, self._starts_in_gap = self.last_processed_ack, None, 0
        if self._first_attempt_since_ack == first:
            self._first_attempt_since_ack = None
        for start in reversed(attempts):
            if start not in withdrawn:
                self._on_start(start)

    @property
    def windows(self) -> tuple[WriteWindow, ...]:
        """The last 256 periods of write downtime. A period has no end if attempts stopped before writes resumed."""
        return tuple(gap.to_write_window() for gap in self._windows)

    def last_ack_before(self, at: float) -> float | None:
        """Return the time (±20 ms) of the last acknowledgement up to the recent time ``at``, even if unprocessed."""
        if self.last_processed_ack is not None and self.last_processed_ack > at:
            gap = self.history.longest_gap(at, at)
            return at if gap is None else gap[0].start
        reported = (ack[0] for ack in (*self._pending_acks, *self._ack_queue.copy()))
        return max((acked for acked in reported if acked <= at), default=self.last_processed_ack)

    def _process_until(self, horizon: float) -> Iterator[Gap]:
        starts = self._pending_starts[: bisect_right(self._pending_starts, horizon)]
        acks = self._pending_acks[: bisect_right(self._pending_acks, (horizon, inf))]
        del self._pending_starts[: len(starts)], self._pending_acks[: len(acks)]
        times, position = [*map(itemgetter(0), acks)], 0
        after_gaps = [
            index for index, gap_s in enumerate(map(sub, times[1:], times), 1) if gap_s >= _MIN_RECORDED_GAP_S
        ]
        for first, end in pairwise((0, *after_gaps, len(acks))):
            for index in range(first, end):
                while position < len(starts) and starts[position] <= times[index]:
                    self._on_start(starts[position])
                    position += 1
                if (gap := self._on_ack(*acks[index])) is not None:
                    yield gap
                if index == first and self._can_batch(rest := acks[first + 1 : end]):
                    since, position = position, bisect_right(starts, times[end - 1])
                    self._process_batch(rest, times[first + 1 : end], starts[since:position])
                    break
        for start in starts[position:]:
            self._on_start(start)

    def _can_batch(self, acks: list[_Ack]) -> bool:
        """Return whether these sorted acknowledgements, which have no gaps, affect no downtime window and so can be
        batched. Processing thousands a second one by one would take several per cent of the load's CPU time."""
        before = self.last_processed_ack
        if before is None or len(acks) < _MIN_ACKS_PER_BATCH or not 0 < acks[0][0] - before < _MIN_RECORDED_GAP_S:
            return False
        ended = next((gap.end for gap in reversed(self._windows) if gap.end is not None), None)
        return ended is None or min(map(itemgetter(2), acks)) >= ended

    def _process_batch(self, acks: list[_Ack], times: list[float], starts: list[float]) -> None:
        """Process a batch, with the same result as `_on_start` and `_on_ack` for each event."""
        before = self.last_processed_ack
        assert before is not None
        last = acks[-1][0]
        self.history.add(times)
        # a start is processed only after a later one
        newest = self._recent_starts[-1] if self._recent_starts else -inf
        self._recent_starts.extend(sorted({start for start in starts[-_MAX_RECENT_STARTS:] if start > newest}))
        self._bounds.usual_latency.add(acks)
        self.usual_gap.add_between([before, *dict.fromkeys(times)])
        self.last_processed_ack = last
        self._begin_gap(last)

    def _begin_gap(self, acked_at: float) -> None:
        self._gap_start = acked_at
        self._first_attempt_in_gap = self._first_attempt_since_ack = None
        self._attempt_spacing_s = 0.0
        self._starts_in_gap = 0

    def _on_start(self, at: float) -> None:
        before = self._recent_starts[-1] if self._recent_starts else None
        if before is not None and at < before:
            self._starts_in_gap += 1
            return
        if self._first_attempt_since_ack is None:
            self._first_attempt_since_ack = at
        if self._first_attempt_in_gap is None:
            self._first_attempt_in_gap = at
            self._attempt_spacing_s = at - before if before is not None else 0.0
            if self.last_processed_ack is None or self.usual_gap.exceeds_threshold(at - self.last_processed_ack):
                self._gap_start = at
        elif before is not None and at - before > IDLE_S and self.usual_gap.exceeds_threshold(at - before):
            self._record_unfinished_window(before)
            self._first_attempt_in_gap = self._gap_start = at
            self._attempt_spacing_s = at - before
            self._starts_in_gap = 0
        self._starts_in_gap += 1
        if before is None or at > before:
            self._recent_starts.append(at)

    def _record_unfinished_window(self, last_attempt_at: float) -> None:
        """Record an outage whose end is unknown, because the load ended first."""
        if self._gap_start is not None and self.usual_gap.exceeds_threshold(last_attempt_at - self._gap_start):
            self._windows.append(
                Gap(
                    self._gap_start,
                    None,
                    DowntimeEstimate(0.0, self._attempt_spacing_s),
                    self._starts_in_gap,
                    is_downtime=True,
                )
            )

    def _on_ack(self, acked_at: float, sent_at: float, scheduled_at: float, node: str) -> Gap | None:
        self.history.add((acked_at,))
        before = self.last_processed_ack
        if before is not None and acked_at <= before:
            self._bounds.usual_latency.add([(acked_at, sent_at, scheduled_at, node)])
            self._update_longest_waits(acked_at, scheduled_at)
            return None
        self.last_processed_ack = acked_at
        worth = before is None or acked_at - before >= _MIN_RECORDED_GAP_S
        closed = self._record_ended_gap(acked_at, sent_at, before, node) if worth else None
        if before is not None:
            tried = (
                self._first_attempt_since_ack
                if worth and self._first_attempt_since_ack is not None and sent_at > before
                else before
            )
            self.usual_gap.add(acked_at, acked_at - tried)
        self._bounds.usual_latency.add([(acked_at, sent_at, scheduled_at, node)])
        self._update_longest_waits(acked_at, scheduled_at)
        self._begin_gap(acked_at)
        return closed

    def _record_ended_gap(self, acked_at: float, sent_at: float, previous_ack: float | None, node: str) -> Gap | None:
        beginning = self._bounds.find_gap_start(
            self._gap_start, sent_at, previous_ack, self._first_attempt_in_gap, self._attempt_spacing_s
        )
        begin = beginning.start
        if acked_at - begin < _MIN_RECORDED_GAP_S:
            return None
        earlier = next((start for start in reversed(self._recent_starts) if start < sent_at), None)
        bounds = self._bounds.bounds(beginning, acked_at, sent_at, node, earlier)
        counts = bounds.proven and self.usual_gap.exceeds_threshold(acked_at - begin)
        if (
            not counts
            and acked_at - begin > MIN_WINDOW_S
            and (lost := self.evidence.leader_lost_at(begin, acked_at)) is not None
        ):
            # However slow the cluster usually is, it accepts no write without a leader.
            bounds = self._bounds.bounds(
                replace(beginning, latest=max(begin, lost), cold=False), acked_at, sent_at, node, earlier
            )
            counts = bounds.proven
        gap = Gap(begin, acked_at, bounds, self._starts_in_gap, counts)
        self.history.add_gap(gap)
        if not counts:
            waited_s = acked_at - (self._first_attempt_in_gap or acked_at)
            if self.usual_gap.exceeds_threshold(waited_s) and self.evidence.poll_refused_at > begin - _RARE_POLLS_S:
                self._unproven_gaps.append(gap)
            return None
        if self._windows and self._windows[-1].end is None and self._windows[-1].start >= begin:
            self._windows.pop()  # abandoned too early: a write was in flight all the time
        self._windows.append(gap)
        return gap

    def _windows_of_unseen_elections(self, now: float) -> list[WriteWindow]:
        """Count the unproven gaps in which the leader turns out to have changed. Their lower bound stays at zero, but
        to report no downtime would hide the election's effect only because polls were refused."""
        gaps = [gap for gap in self._unproven_gaps if now - gap.start - gap.duration_s < _RARE_POLLS_S]
        found = [gap for gap in gaps if self.evidence.leader_changed_during(gap.start, gap.start + gap.duration_s)]
        self._unproven_gaps = [gap for gap in gaps if gap not in found]
        for gap in found:
            gap.is_downtime = True
        self._windows = deque(sorted((*self._windows, *found), key=lambda gap: gap.start), maxlen=_MAX_WINDOWS)
        return [replace(gap.to_write_window(), reason=DowntimeReason(DowntimeKind.NO_LEADER)) for gap in found]

    def _update_longest_waits(self, at: float, scheduled_at: float) -> None:
        """Raise ``longest_wait`` to this write's latency in each downtime window that ended after ``scheduled_at``."""
        for gap in reversed(self._windows):
            if gap.end is None:
                continue
            if scheduled_at >= gap.end:
                return
            gap.longest_wait = max(gap.longest_wait, at - scheduled_at)

    def _window_in_progress(self, now: float) -> WriteWindow | None:
        if self._gap_start is None or self._first_attempt_in_gap is None:
            return None
        quiet = now - self._recent_starts[-1]
        if (
            not self.usual_gap.exceeds_threshold(now - self._gap_start)
            or (quiet > IDLE_S and self.usual_gap.exceeds_threshold(quiet))
            or self._pending_acks
            or not (
                self._bounds.is_overdue(now - self._first_attempt_in_gap)
                or self.evidence.trouble_since(self._gap_start)
            )
        ):
            return None
        return WriteWindow(self._gap_start, None, self._attempt_spacing_s, self._starts_in_gap)
