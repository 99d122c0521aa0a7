"""Keeps the guard's deadlines in step with the faults' life cycles, and records the undos that the guard has made."""

from math import ceil, inf

from confman_tui.faults.external_nodes import ExternalNodes, lasting_fault_of
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.lifecycle import FaultCycle
from confman_tui.settings.faults.kinds import FaultKind

GRACE_S = 1.0
"""The guard waits this long after a fault is due, so that the program normally undoes the fault itself."""
_ON_TIME_S = GRACE_S / 2
"""If the last update is no older than this, no deadline has passed unnoticed."""


def guard_deadline(cycle: FaultCycle, now: float) -> float | None:
    """Return when the guard must undo the fault: infinite if it need not, None while the effect is not known."""
    limit = cycle.time_limit
    if limit is None or cycle.ended_at is not None or not cycle.open:
        return inf
    if cycle.began_at is None:
        return None
    return (ceil(now) if limit.is_renewed else cycle.began_at) + limit.seconds + GRACE_S


class UndoDeadlines:
    """Used on the session's loop."""

    def __init__(self, injector: FaultInjector, nodes: ExternalNodes) -> None:
        self._injector = injector
        self._nodes = nodes
        self._sent: dict[FaultCycle, float] = {}
        self._limited: list[FaultCycle] = []
        """The faults that have a deadline."""
        self._updated_at = -inf

    def add(self, cycle: FaultCycle) -> None:
        if not self._limited:
            self._updated_at = self._injector.clock()
        self._limited.append(cycle)

    def take_undone(self) -> list[FaultCycle]:
        """Record the undos that the guard has made since the last call, and return their faults."""
        if not self._limited:
            return []
        now = self._injector.clock()
        was_held_up = now - self._updated_at > _ON_TIME_S
        self._updated_at = now
        undone: list[FaultCycle] = []
        for node, lasting, at in self._nodes.take_overdue_undos(wait_for_reports=was_held_up):
            cycles = [cycle for cycle in self._cycles_undone_together(node, lasting) if cycle.ended_at is None]
            if cycles:
                self._injector.record_overdue_undo(cycles[0], at)
                undone += cycles
        return undone

    def update(self) -> None:
        """Tell the guard of each deadline that has become known, has moved, or is no longer needed."""
        now = self._injector.clock()
        for cycle in tuple(self._limited):
            deadline = guard_deadline(cycle, now)
            if deadline is None or deadline == self._sent.get(cycle):
                continue
            self._sent[cycle] = deadline
            lasting = lasting_fault_of(cycle.fault.kind)
            if deadline == inf:
                self._limited.remove(cycle)
                del self._sent[cycle]
            others = self._cycles_undone_together(cycle.node, lasting)
            deadlines = [guard_deadline(other, now) for other in others]
            if None not in deadlines:
                earliest = min(filter(None, deadlines), default=inf)
                self._nodes.move_deadline(cycle.node, lasting, max(earliest, now + GRACE_S))

    def _cycles_undone_together(self, node: str, lasting: FaultKind) -> list[FaultCycle]:
        """Return the node's faults that one undo ends, such as an isolation and a partition."""
        return [
            cycle for cycle in self._injector.log.unrecovered(node) if lasting_fault_of(cycle.fault.kind) is lasting
        ]
