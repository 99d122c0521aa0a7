"""Decides whether the events that a step waits for have happened, and when to give up on them. No I/O.

A step's ``after`` or ``until`` is a queue of waits, such as ``election + 20 writes``. The scheduler keeps calling
`Waiting.is_over`, which looks only at the first wait. That one ends in one of three ways:

    its event happens                      the next wait begins
    its own time (``or 2s``) runs out      the next wait begins; a plain ``2s`` is a wait without an event
    the limit (``--wait`` or more) passes  the event is *missed*, and so is the rest of the queue

Only an election, writes and a recovery can be missed, since they depend on the cluster. They are missed at once if a
node has not come back in time. A missed ``until`` ends its own fault; a missed ``after`` halts the whole schedule.

Invariants:

- Writes and times count from the start of their own wait. An election counts from just before the latest fault, so it
  may have happened before its wait began.
- The limit starts again at every fault and undo, after a pause of this program and, in a wait for writes, at every
  acknowledgement. It does not apply to a wait with a time of its own.
- While the progress check is deciding why the store is late, a wait for the cluster is *held*: neither its own time nor
  the limit ends it. The next step could cure the very bug that the check is about to prove.

Example: ``kill leader @1s until election + 2s``. A new leader is seen at 4 s, so the old one is restarted at 6 s.
``pause follower @1s until election`` causes no election. With ``--wait 20s`` it is missed at 21 s, and the run is
inconclusive. With ``until election or 2s``, the follower is resumed at 3 s, and nothing is missed.
"""

from collections import deque
from math import ceil

import msgspec

from confman_tui.checks.progress.tracker import Hold, ProgressTracker
from confman_tui.cluster.downtime.ack_history import BINS_PER_SECOND
from confman_tui.cluster.downtime.write_stream import WriteStream
from confman_tui.faults.fault_log import FaultLog
from confman_tui.session.running.schedule.progress import ScheduleProgress
from confman_tui.settings.faults.waits import Wait, WaitKind, Waits

_ACKS_ARE_FINAL_AFTER_S = 10.0
"""Older acknowledgements are added to a total, since their history is limited."""
_LIMITED_KINDS = (WaitKind.ELECTION, WaitKind.WRITES, WaitKind.RECOVERY)
"""The other events follow from waits that have limits of their own."""
_PAUSE_S = 2.0
"""A longer time between two looks was a pause of this program, which counts towards no limit."""


class MissedEvent(msgspec.Struct, frozen=True):
    """An event that was given up on."""

    why: str
    without_writes_s: float | None = None
    """Set if no write was acknowledged for all this time although no fault was in effect."""


class Waiting:
    """Awaits the events of one ``after`` or ``until`` in turn. Without a ``progress_check``, no wait is held."""

    def __init__(
        self,
        waits: Waits,
        number: int,
        progress: ScheduleProgress,
        log: FaultLog,
        writes: WriteStream,
        now: float,
        progress_check: ProgressTracker | None,
        *,
        ends_the_load: bool,
    ) -> None:
        """``number`` is that of the waiting step. If it is done already, these are the events of its ``until``."""
        self.missed: MissedEvent | None = None
        self._waits = deque(waits)
        self._number = number
        self._latest_step = number if number in progress.cycles_by_step else number - 1
        self._progress = progress
        self._log = log
        self._writes = writes
        self._progress_check = progress_check
        self._ends_the_load = ends_the_load
        self._hold: Hold | None = None
        self._looked_at = now
        self._begin_next_wait(now)

    @property
    def awaited_text(self) -> str:
        return self._waits[0].event_text if self._waits else ""

    def is_over(self, now: float) -> bool:
        """Return whether all events have happened, or one was `missed`. Call it often."""
        if now - self._looked_at > _PAUSE_S:
            self._limit_from = now
        self._looked_at = now
        while self._waits and self.missed is None:
            wait = self._waits[0]
            if not (self._has_run_out(wait, now) or self._has_happened(wait, now)):
                self.missed = self._reason_to_give_up(wait, now)
                break
            self._waits.popleft()
            self._begin_next_wait(now)
        return not self._waits or self.missed is not None

    def _has_run_out(self, wait: Wait, now: float) -> bool:
        """Return whether the wait ends by a time of its own."""
        if wait.or_s is None or now < self._began + wait.or_s:
            return False
        return wait.kind not in _LIMITED_KINDS or not self._is_held()

    def _is_held(self) -> bool:
        """Return whether anything is undecided that was suspect when the wait first reached its limit."""
        if (check := self._progress_check) is None:
            return False
        if self._hold is None:
            # The end of the load cures nothing, and the check goes on after it.
            self._hold = check.hold_for_writes() if self._ends_the_load else check.hold_for_suspects()
        return self._hold()

    def _begin_next_wait(self, now: float) -> None:
        self._hold = None
        self._began: float = now
        self._limit_from = now
        self._view_before = self._progress.view_at_latest_step
        self._was_leaderless = False
        self._final_acks = 0
        # Begin with the next bin, since the present one may hold earlier writes.
        self._counted_until = ceil(now * BINS_PER_SECOND) / BINS_PER_SECOND

    def _has_happened(self, wait: Wait, now: float) -> bool:
        match wait.kind:
            case WaitKind.EFFECT:
                return self._progress.has_taken_effect(self._latest_step)
            case WaitKind.STEP:
                return self._progress.has_taken_effect(wait.number)
            case WaitKind.UNDO:
                return self._progress.has_undone_steps_before(self._number)
            case WaitKind.RECOVERY:
                return self._progress.has_undone_steps_before(self._number) and self._has_recovered()
            case WaitKind.ELECTION:
                return self._has_new_leader()
            case WaitKind.WRITES:
                return self._acknowledged_writes(now) >= wait.number
            case WaitKind.TIME:
                return False

    def _has_recovered(self) -> bool:
        since = self._latest_fault_or_undo_at()
        if self._progress_check is not None and not self._progress_check.has_recovered_since(since):
            return False
        if any(cycle.ended_at is not None for cycle in self._log.unrecovered()):
            return False
        return self._log.view.leader is not None and (self._writes.last_ack or 0.0) > since

    def _has_new_leader(self) -> bool:
        view = self._log.view
        before = self._view_before
        if view.leader is None:
            self._was_leaderless = True
            return False
        if any(cycle.fault.kind.removes_node for cycle in self._log.awaiting_undo(view.leader)):
            return False  # a leader that we have cut off may still claim to lead
        if view.leader != before.presumed_leader:
            return True
        # The same node may have been elected again. Without terms, only a time without a leader shows that.
        if view.term is None or before.term is None:
            return self._was_leaderless
        return view.term != before.term

    def _acknowledged_writes(self, now: float) -> int:
        history = self._writes.history_with_probe
        if now - self._counted_until > 2 * _ACKS_ARE_FINAL_AFTER_S:
            self._final_acks += history.count_between(self._counted_until, now - _ACKS_ARE_FINAL_AFTER_S)
            self._counted_until = now - _ACKS_ARE_FINAL_AFTER_S
        return self._final_acks + history.count_between(self._counted_until, now)

    def _latest_fault_or_undo_at(self) -> float:
        return self._log.requests[-1].at if self._log.requests else 0.0

    def _reason_to_give_up(self, wait: Wait, now: float) -> MissedEvent | None:
        if wait.kind not in _LIMITED_KINDS:
            return None
        if any(cycle.open and cycle.overdue_reason for cycle in self._progress.cycles):
            return MissedEvent("a node has not come back")
        if wait.kind is WaitKind.RECOVERY and not self._progress.has_undone_steps_before(self._number):
            return None  # the recovery has not begun yet
        if wait.or_s is not None:
            return None
        since = max(self._limit_from, self._latest_fault_or_undo_at())
        without_writes_s = now - max(since, self._writes.last_ack or since)
        limit_s = self._limit_s(wait)
        waited_s = without_writes_s if wait.kind is WaitKind.WRITES else now - since
        if waited_s < limit_s:
            return None
        if self._is_held():
            self._limit_from = now
            return None
        is_stuck = without_writes_s >= limit_s and not self._progress.in_effect
        what = "write was acknowledged" if wait.kind is WaitKind.WRITES else f"{wait.kind} was seen"
        return MissedEvent(f"no {what} within {limit_s:g} s", without_writes_s if is_stuck else None)

    def _limit_s(self, wait: Wait) -> float:
        limits = self._log.limits
        if wait.kind is WaitKind.RECOVERY:
            return 2 * limits.recovery_s  # to catch up, and then to regain the vote
        return max(limits.recovery_s, limits.leaderless_s)
