"""Finds the circumstance of a violation that suggests where to look. A clue is a fact, and no diagnosis.

For example, a lost write was acknowledged by a node that was isolated at the time. The *wrong nodes* are those that
lack the write in the end. An *absence* is a fault that takes a node out of the cluster, such as a kill or an isolation.
"""

from collections.abc import Iterator, Sequence
from math import inf, nextafter

import msgspec

from confman_tui.checks.run_history import RunHistory
from confman_tui.cluster.injected_fault import Fault
from confman_tui.findings.example import Clue, ClueKind
from confman_tui.history.operation import Operation
from confman_tui.settings.faults.kinds import UNDONE_BY, FaultKind

_TAKES_EFFECT_S = 0.05
"""A request that is sent this soon after a fault may have been served before the fault took effect."""


class FaultPeriod(msgspec.Struct, frozen=True):
    kind: FaultKind
    node: str
    start: float
    end: float
    """Infinite if the fault was not undone."""

    def surely_covers(self, at: float) -> bool:
        return self.start + _TAKES_EFFECT_S <= at < self.end

    def has_silenced(self, sent_at: float, read_at: float) -> bool:
        """Return whether a response of the node, although read after this fault began, must be from before it."""
        if self.kind is FaultKind.KILL and sent_at < self.start < read_at:
            return True
        return self.kind in (FaultKind.KILL, FaultKind.PAUSE) and self.start <= read_at < self.end


def fault_periods(faults: Sequence[Fault]) -> Iterator[FaultPeriod]:
    for place, fault in enumerate(faults):
        if fault.kind in UNDONE_BY:
            endings = [UNDONE_BY[fault.kind]]
            if fault.kind is FaultKind.PAUSE:
                endings.append(FaultKind.RESTART)
            ends = (later.at for later in faults[place:] if later.node == fault.node and later.kind in endings)
            yield FaultPeriod(fault.kind, fault.node, fault.at, next(ends, inf))


def responded_at(operation: Operation, faults: Sequence[Fault]) -> float:
    """Return when the response was read or, if its node was killed or paused by then, the moment before that."""
    for period in fault_periods(faults):
        if period.node == operation.node and period.has_silenced(operation.start, operation.end):
            return nextafter(period.start, -inf)
    return operation.end


class ClueFinder:
    def __init__(self, history: RunHistory) -> None:
        self._absences = [period for period in fault_periods(history.faults) if period.kind.removes_node]
        self._leaders_lost = history.leaders_lost

    def of_missing_write(self, write: Operation, wrong_nodes: Sequence[str]) -> Clue | None:
        """Return the clue to an acknowledged write that these nodes do not reflect."""
        return self._of_acknowledging_node(write, wrong_nodes) or self._of_wrong_nodes(write, wrong_nodes)

    def _of_acknowledging_node(self, write: Operation, wrong_nodes: Sequence[str]) -> Clue | None:
        cut = self._cut_off_when_sent(write)
        if cut is None or tuple(wrong_nodes) == (cut.node,):  # a write that the others have was committed
            return None
        if write.end >= cut.end:
            return Clue(ClueKind.ACKNOWLEDGED_AFTER_RETURN, (cut.node,), cut.kind.value)
        if cut.kind.affects_links:
            return Clue(ClueKind.ACKNOWLEDGED_WHILE_CUT_OFF, (cut.node,), cut.kind.value)
        return None

    def _of_wrong_nodes(self, write: Operation, wrong_nodes: Sequence[str]) -> Clue | None:
        """Look for something that happened to the nodes that lack the write. The most specific clue comes first:

        - All of them were absent, by the same kind of fault, when another node acknowledged the write. So they had to
          catch up on it later.
        - Most of them were restarted after the write was sent, and so had to recover it from their disks. A restart of
          one of three wrong nodes would not explain the other two.
        - Several lack the write, and a leader was lost after it was sent.
        """
        absences = [period for period in self._absences if period.node in wrong_nodes]
        away = [period for period in absences if period.surely_covers(write.end) and period.node != write.node]
        if {period.node for period in away} == set(wrong_nodes) and len({period.kind for period in away}) == 1:
            return Clue(ClueKind.WRITTEN_WHILE_AWAY, tuple(wrong_nodes), away[0].kind.value)
        restarted = {period.node for period in absences if period.kind.ends_process and write.start < period.end < inf}
        if 2 * len(restarted) > len(wrong_nodes):
            return Clue(ClueKind.RESTARTED_LATER, tuple(sorted(restarted)))
        if len(wrong_nodes) > 1 and any(at > write.start for at, _ in self._leaders_lost):
            return Clue(ClueKind.LEADER_LOST_LATER)
        return None

    def of_read(self, read: Operation) -> Clue | None:
        cut = self._cut_off_when_sent(read)
        return None if cut is None else Clue(ClueKind.READ_WHILE_CUT_OFF, (cut.node,), cut.kind.value)

    def _cut_off_when_sent(self, request: Operation) -> FaultPeriod | None:
        """Return the absence of the request's node during which the request was sent, if that left the process alive,
        as a pause or an isolation does. A request that is sent just after the fault counts only if its response came
        after the fault's end; otherwise it may have been served before the fault took effect."""
        for period in self._absences:
            has_waited = period.start <= request.start < period.end <= request.end
            was_cut_off = has_waited or period.surely_covers(request.start)
            if period.node == request.node and not period.kind.ends_process and was_cut_off:
                return period
        return None
