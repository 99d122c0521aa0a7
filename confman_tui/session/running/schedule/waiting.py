"""Decides whether the events that a step waits for have happened, and when to give up on them. No I/O."""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass
from math import ceil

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


@dataclass(frozen=True, slots=True)
class MissedEvent:
    """An event that was given up on."""

    why: str
    without_writes_s: float | None = None
    """Set if no write was acknowledged for all this time although no fault was in effect."""


class Waiting:
    """Awaits the events of one ``after`` or ``until`` in turn. The limit of each counts from the latest fault or undo
    or, for writes, from the latest acknowledgement. With a ``progress_check``, no limit ends a wait while that check
    has yet to decide why the store is late."""

    def __init__(
        self,
        waits: Waits,
        number: int,
        progress: ScheduleProgress,
        log: FaultLog,
        writes: WriteStream,
        now: float,
        progress_check: ProgressTracker | None = None,
        *,
        ends_the_load: bool = False,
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
            has_run_out = wait.or_s is not None and now >= self._began + wait.or_s
            if has_run_out and wait.kind in _LIMITED_KINDS:
                has_run_out = not self._is_held()
            if not (has_run_out or self._has_happened(wait, now)):
                self.missed = self._reason_to_give_up(wait, now)
                break
            self._waits.popleft()
            self._begin_next_wait(now)
        return not self._waits or self.missed is not None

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
        if self._progress_check is not None and not self._progress_check.has_recovered_since(self._latest_request_at()):
            return False
        if any(cycle.ended_at is not None for cycle in self._log.unrecovered()):
            return False
        return self._log.view.leader is not None and (self._writes.last_ack or 0.0) > self._latest_request_at()

    def _has_new_leader(self) -> bool:
        view = self._log.view
        before = self._view_before
        if view.leader is None:
            self._was_leaderless = True
            return False
        if any(cycle.fault.kind.removes_node for cycle in self._log.awaiting_undo(view.leader)):
            return False
        if view.leader != before.presumed_leader:
            return True
        return self._was_leaderless if view.term is None or before.term is None else view.term != before.term

    def _acknowledged_writes(self, now: float) -> int:
        history = self._writes.history
        if now - self._counted_until > 2 * _ACKS_ARE_FINAL_AFTER_S:
            self._final_acks += history.count_between(self._counted_until, now - _ACKS_ARE_FINAL_AFTER_S)
            self._counted_until = now - _ACKS_ARE_FINAL_AFTER_S
        return self._final_acks + history.count_between(self._counted_until, now)

    def _latest_request_at(self) -> float:
        return self._log.requests[-1].at if self._log.requests else 0.0

    def _reason_to_give_up(self, wait: Wait, now: float) -> MissedEvent | None:
        if wait.kind not in _LIMITED_KINDS:
            return None
        if any(cycle.open and cycle.overdue_reason for cycle in self._progress.cycles):
            return MissedEvent("a node has not come back")
        if wait.kind is WaitKind.RECOVERY and not self._progress.has_undone_steps_before(self._number):
            return None
        since = max(self._limit_from, self._latest_request_at())
        without_writes_s = now - max(since, self._writes.last_ack or since)
        limit_s = self._limit_s(wait)
        if wait.or_s is not None or (without_writes_s if wait.kind is WaitKind.WRITES else now - since) < limit_s:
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
