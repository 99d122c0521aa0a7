"""How far a fault schedule has come: the steps that are done, and the faults that it has yet to undo."""

from collections.abc import Sequence
from math import inf

import msgspec

from confman_tui.cluster.states import ClusterView
from confman_tui.faults.lifecycle import FaultCycle
from confman_tui.settings.faults.schedule import FaultStep
from confman_tui.settings.faults.waits import WaitKind


class ActiveFault(msgspec.Struct):
    """A fault that the schedule has yet to undo. ``planned_end_s`` is an offset from the run's start, and infinite if
    the fault's end is not known in advance."""

    cycle: FaultCycle
    step: FaultStep
    number: int
    """The step's place in the schedule, from 1."""
    planned_end_s: float
    undo_immediately: bool = False
    """Set by a ``revive`` step (which undoes faults), by the events of ``until``, and at the end of the run."""
    together_with: Sequence[FaultCycle] = ()
    """The faults of the same power cut. No node comes back while another is still shutting down."""

    @property
    def undo_at(self) -> float:
        """When to undo the fault; infinite while that is unknown."""
        if not (self.cycle.can_undo and self.cycle.needs_undo):
            return inf
        if any(cycle.needs_undo and not cycle.can_undo for cycle in self.together_with):
            return inf
        if self.undo_immediately:
            return -inf
        return (self.cycle.began_at or inf) + (self.step.for_s or inf)

    def end_at(self, offset_s: float) -> None:
        self.undo_immediately = True
        self.planned_end_s = min(self.planned_end_s, offset_s)

    def is_meant_to_overlap(self, step: FaultStep, number: int) -> bool:
        """Return whether the schedule, as it is written, has this fault in effect when the given step begins."""
        return self.number == number or (not self.undo_immediately and self.step.certainly_lasts_until(step, number))

    def ends_without_step(self, number: int) -> bool:
        """Return whether the fault will be undone even if neither this step nor a later one is carried out."""
        needs_step = any(wait.kind is WaitKind.STEP and wait.number >= number for wait in self.step.until)
        return self.undo_immediately or (self.step.has_end and not needs_step)


class ScheduleProgress(msgspec.Struct):
    view_at_latest_step: ClusterView
    """The cluster just before the latest fault, or at the start; an election is a change from that."""
    active: list[ActiveFault] = msgspec.field(default_factory=list)
    cycles_by_step: dict[int, Sequence[FaultCycle]] = msgspec.field(default_factory=dict)
    """The faults of each step that is done, by its number; none for a step that was skipped or is no fault."""

    @property
    def node_by_step(self) -> dict[int, str]:
        return {number: cycles[0].node for number, cycles in self.cycles_by_step.items() if cycles}

    @property
    def cycles(self) -> list[FaultCycle]:
        return [cycle for cycles in self.cycles_by_step.values() for cycle in cycles]

    @property
    def in_effect(self) -> list[ActiveFault]:
        return [active for active in self.active if active.cycle.needs_undo]

    def has_taken_effect(self, number: int) -> bool:
        """Return whether the step is done, and it is known whether its faults had an effect."""
        cycles = self.cycles_by_step.get(number)
        return cycles is not None and not any(cycle.effect_pending for cycle in cycles)

    def has_undone_steps_before(self, number: int) -> bool:
        """Return whether the earlier steps' faults were undone, except those that wait for this step or a later one."""
        return not any(active.number < number and active.ends_without_step(number) for active in self.in_effect)
