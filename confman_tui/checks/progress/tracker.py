"""Applies the three rules of progress to one run, and says what a fault schedule has to wait for.

A healthy store always has open doubts, and ends each within a moment. A doubt that has been open for unusually long is
a *suspect*. The next restart could cure a stuck node and so hide the bug. Therefore the schedule asks for a *hold*, and
waits until the suspects have recovered or have run out of time. The package's docstring has the model.
"""

from collections.abc import Callable, Iterable, Iterator
from math import inf
from typing import NamedTuple

from confman_tui.checks.progress.doubts import Doubt, ProgressLimits, Situation
from confman_tui.checks.progress.nodes import NodeProgress
from confman_tui.checks.progress.operations import OperationProgress
from confman_tui.checks.progress.progress_statements import (
    CHECK,
    Awaited,
    NoProgress,
    ProgressAwaited,
    ProgressConfirmed,
    ProgressUndecided,
    UndecidedCause,
    progress_finding,
)
from confman_tui.checks.progress.writes import WriteProgress
from confman_tui.cluster.caught_up import LogPositions
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.settings.workload import OperationKind

Hold = Callable[[], bool]
"""Returns whether the caller still has to wait."""
_MAX_STEP_S = 0.5
"""The most that a clock advances between two situations. In any longer gap, this program itself did not run."""


class _Question(NamedTuple):
    """A doubt, and what it is about."""

    doubt: Doubt
    awaited: Awaited
    nodes: tuple[str, ...] = ()
    subject: str = ""

    def left_undecided(self, cause: UndecidedCause) -> ProgressUndecided:
        doubt = self.doubt
        return ProgressUndecided(
            self.awaited, doubt.counted_s, cause, doubt.last_error, nodes=self.nodes, subject=self.subject
        )


class ProgressTracker:
    def __init__(self, limits: ProgressLimits, positions: LogPositions, situation: Situation) -> None:
        self.limits = limits
        self.situation = situation
        self.writes = WriteProgress()
        self.nodes = NodeProgress(limits, positions)
        self.operations = OperationProgress()
        self.violations: list[NoProgress] = []
        self.has_ended = False
        """Whether a doubt has had all its time, or the check was stopped. Nothing changes after that."""
        self._undecided: list[ProgressUndecided] = []
        self._fault_began_at = -inf
        self._previous_at = -inf

    @property
    def is_serving(self) -> bool:
        """Whether a majority has acknowledged a write recently, and since the latest fault began."""
        since = max(self._fault_began_at, self.situation.view.at - self.limits.serving_s)
        return bool(self.situation.majorities) and self.writes.acknowledged_at > since

    def has_recovered_since(self, undone_at: float) -> bool:
        """Return whether each node and operation was seen to work after the faults that were undone by this time."""
        if self._previous_at <= undone_at:  # the situation still has those faults
            return False
        return not any(question.doubt.follows_fault for question in self._questions())

    @property
    def has_suspects(self) -> bool:
        return any(map(self._is_suspect, self._questions()))

    @property
    def nodes_out_of_time(self) -> set[str]:
        return {node for violation in self.violations for node in violation.nodes}

    def observe(self, situation: Situation) -> None:
        if self.has_ended:
            return
        elapsed_s = min(situation.view.at - self.situation.view.at, _MAX_STEP_S)
        if not set(situation.faults).issubset(self.situation.faults):
            self._fault_began_at = situation.view.at
            self._note_doubts_cut_short(situation)
        self._previous_at = self.situation.view.at
        self.situation = situation
        serving_s = elapsed_s if self.is_serving else 0.0
        self.writes.advance(situation, elapsed_s)
        self.nodes.advance(situation, serving_s)
        self.operations.advance(situation, serving_s)
        self._decide()

    def stop(self) -> None:
        """End the check early. A doubt is reported as undecided if it follows a fault, or has been open for unusually
        long. The other doubts are dropped, since a healthy store has them at any moment."""
        if not self.has_ended:
            self.has_ended = True
            self._undecided += (
                question.left_undecided(UndecidedCause.STOPPED)
                for question in self._questions()
                if question.doubt.follows_fault or question.doubt.counted_s >= self.limits.usual_s
            )

    def finding(self) -> Finding | None:
        """Return the result after `hold_for_all`; None if no majority is left to show anything, or after a `stop`."""
        if (found := progress_finding(self.violations, self._undecided)) is not None:
            return found
        if self.has_ended or not self.situation.majorities:
            return None
        worked = () if self.situation.faults else self.operations.worked_at
        made = ProgressConfirmed(len(self.nodes.doubts), ", ".join(kind for kind in OperationKind if kind in worked))
        return Finding.of_check(CHECK, FindingStatus.PASSED, made)

    def longest_wait(self) -> tuple[Doubt, ProgressAwaited] | None:
        """Return the oldest doubt whose clock runs, and the statement that announces it."""
        running = [question for question in self._questions() if self.is_serving or question.awaited is Awaited.WRITE]
        if not running:
            return None
        doubt, awaited, nodes, subject = max(running, key=lambda question: question.doubt.counted_s)
        left_s = max(0.0, self.limits.recovery_s - doubt.counted_s)
        return doubt, ProgressAwaited(awaited, left_s, nodes=nodes, subject=subject)

    # -- holds

    def hold_for_writes(self) -> Hold:
        """Wait for a stalled majority, which the end of a fault could cure."""
        return self._hold(doubt for doubt in self.writes.doubts.values() if doubt.counted_s >= self.limits.usual_s)

    def hold_for_suspects(self) -> Hold:
        """Wait for whatever takes unusually long, which the next fault or restart could cure."""
        suspects = (question.doubt for question in self._questions() if self._is_suspect(question))
        return self._hold(suspects)

    def hold_before_fault(self) -> Hold:
        """Wait for the suspect nodes and operations, but not during an outage: a schedule that injects a fault then,
        such as in the middle of an election, means to do so."""
        is_outage = not self.is_serving or self.writes.stalled_s >= self.limits.usual_s
        return self._hold(()) if is_outage else self.hold_for_suspects()

    def hold_for_all(self) -> Hold:
        return self._hold(question.doubt for question in self._questions())

    def _hold(self, doubts: Iterable[Doubt]) -> Hold:
        awaited = list(doubts)
        return lambda: bool(self.situation.majorities) and any(doubt.is_open for doubt in awaited)

    def _is_suspect(self, question: _Question) -> bool:
        if question.awaited is Awaited.NODE and question.doubt.follows_fault:
            return question.doubt.counted_s >= self.limits.catching_up_s
        return question.doubt.counted_s >= self.limits.usual_s

    # -- decisions

    def _questions(self) -> Iterator[_Question]:
        if self.writes.doubts:
            yield _Question(max(self.writes.doubts.values(), key=lambda doubt: doubt.counted_s), Awaited.WRITE)
        for node, of_node in self.nodes.doubts.items():
            yield _Question(of_node, Awaited.NODE, nodes=(node,))
        for kind, of_operation in self.operations.doubts.items():
            yield _Question(of_operation, Awaited.OPERATION, subject=kind.value)

    def _note_doubts_cut_short(self, situation: Situation) -> None:
        """Report as undecided the doubts that a new fault ends after at least half of their time.

        No hold keeps back a fault at a fixed time, or one that the user injects with a key. If n3 has been stuck for 40
        of its 60 s when it is killed, nobody knows whether it would have caught up. A fault ends the doubts about its
        own nodes, and about all operations.
        """
        for question in self._questions():
            is_hit = question.awaited is Awaited.OPERATION or not situation.faulted.isdisjoint(question.nodes)
            if is_hit and question.doubt.counted_s >= self.limits.recovery_s / 2:
                self._undecided.append(question.left_undecided(UndecidedCause.NEXT_FAULT))

    def _decide(self) -> None:
        limit_s = self.limits.recovery_s
        if (without_writes := self.writes.violation(self.situation, limit_s)) is not None:
            self.violations.append(without_writes)
        self.violations += self.nodes.violations(self.situation)
        self.violations += self.operations.violations(limit_s)
        # A doubt without evidence gets its time once more. Then the check gives up, so that every hold ends.
        unproven = [question for question in self._questions() if question.doubt.counted_s >= 2 * limit_s]
        self._undecided += (question.left_undecided(UndecidedCause.NO_EVIDENCE) for question in unproven)
        self.has_ended = bool(self.violations or unproven)
