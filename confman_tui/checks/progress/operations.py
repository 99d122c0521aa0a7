"""The rule that a kind of operation that has worked works again after the faults.

Example: after a restart, a store serves gets and puts, but responds to every delete with 500. Writes succeed and the
nodes catch up, so only this rule notices. A kind that has never worked is not checked.
"""

from collections.abc import Iterator

from confman_tui.checks.progress.doubts import Attempt, Doubt, Situation
from confman_tui.checks.progress.progress_statements import OperationFails
from confman_tui.settings.workload import OperationKind


class OperationProgress:
    def __init__(self) -> None:
        self.doubts: dict[OperationKind, Doubt] = {}
        self.worked_at: dict[OperationKind, float] = {}
        """For each kind that has worked, a time after which it did."""
        self._failed_at: dict[OperationKind, float] = {}
        self._fault_seen_at = 0.0

    def record_second(self, kind: OperationKind, start: float, ok: int, failed: int) -> None:
        """Record how many of the load's requests succeeded and failed in the second from ``start``."""
        if ok and kind is not OperationKind.CAS:
            self._record_success(kind, start)
            return
        # The load counts a compare-and-swap conflict as a success, and all its swaps may have been conflicts. So only a
        # retry by the check, with the key's current revision, ends a doubt about swaps.
        if ok:
            self.worked_at.setdefault(kind, start)
        if failed:
            self._failed_at[kind] = start

    def record_retry(self, kind: OperationKind, attempt: Attempt) -> None:
        if not attempt.error:
            self._record_success(kind, attempt.sent_at)
        elif kind in self.doubts:
            self.doubts[kind].record_failure(attempt)

    def _record_success(self, kind: OperationKind, after: float) -> None:
        self.worked_at[kind] = max(after, self.worked_at.get(kind, after))

    def advance(self, situation: Situation, serving_s: float) -> None:
        """Open, time and close the doubts. ``serving_s`` is for how long a leader has served since the previous
        situation.

        A kind is in doubt if it has not worked since the latest fault, or since a second in which it only failed. While
        a fault is in effect, failures are expected, so there is no doubt; a new one begins when the fault is undone.
        """
        if situation.faults:
            self._fault_seen_at = situation.view.at
        for kind, worked_at in self.worked_at.items():
            follows_fault = worked_at < self._fault_seen_at
            is_in_doubt = follows_fault or worked_at < self._failed_at.get(kind, 0.0)
            if is_in_doubt and not situation.faults:
                self.doubts.setdefault(kind, Doubt(situation.view.at, follows_fault)).counted_s += serving_s
            elif kind in self.doubts:
                self.doubts.pop(kind).is_open = False

    def violations(self, limit_s: float) -> Iterator[OperationFails]:
        for kind, doubt in self.doubts.items():
            if doubt.counted_s >= limit_s and doubt.has_failed_retries:
                yield OperationFails(
                    subject=kind.value, seconds=doubt.counted_s, error=doubt.last_error, retries=doubt.failures
                )
