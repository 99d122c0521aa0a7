"""Records the faults of one run, with offsets from its first request, for its JSON file."""

from __future__ import annotations

from confman_tui.cluster.elections import Fault
from confman_tui.results.model import CommandRun, RunFault
from confman_tui.settings.fault_kinds import FaultKind
from confman_tui.settings.fault_schedule import FaultStep, Schedule

BY_SCHEDULE = "schedule"
"""The name, in events, of the cause of scheduled faults."""


class RunFaults:
    """Used on the session's loop."""

    def __init__(self, schedule: Schedule = ()) -> None:
        """``schedule``: the steps of ``--faults`` in this run."""
        self.schedule = schedule
        self.began: float | None = None
        """When the run's first users started; None: not yet."""
        self._done: list[Fault] = []
        self._planned: dict[Fault, tuple[FaultStep, float]] = {}
        self._missed: list[tuple[float, FaultKind, str, FaultStep, float, str]] = []

    def note(self, fault: Fault) -> None:
        """Record a fault during the run."""
        self._done.append(fault)

    def planned(self, fault: Fault, step: FaultStep, planned_s: float) -> None:
        """Note that a step of the schedule caused the last fault, and its planned offset."""
        self._planned[fault] = (step, planned_s)

    def missed(self, at: float, kind: FaultKind, node: str, step: FaultStep, planned_s: float, why: str) -> None:
        """Record a step of the schedule that was not possible."""
        self._missed.append((at, kind, node, step, planned_s, why))

    def as_results(self, began: float) -> tuple[RunFault, ...]:
        """All records in order.

        Args:
            began: when the run's first users started, if that was not noted.
        """
        origin = began if self.began is None else self.began
        found = [self._result(fault, origin) for fault in self._done]
        found += [
            RunFault(kind, node, at - origin, BY_SCHEDULE, step.amount, str(step), planned_s, why)
            for at, kind, node, step, planned_s, why in self._missed
        ]
        return tuple(sorted(found, key=lambda one: one.offset_s))

    def _result(self, fault: Fault, origin: float) -> RunFault:
        step, planned_s = self._planned.get(fault, (None, None))
        text = "" if step is None else str(step)
        command = None
        if (ran := fault.command) is not None:
            returned, seen = (None if at is None else at - origin for at in (ran.returned, ran.seen))
            command = CommandRun(ran.line, returned, seen, ran.problem)
        done_s = fault.at - origin
        return RunFault(fault.kind, fault.node, done_s, fault.by, fault.amount, text, planned_s, command=command)
