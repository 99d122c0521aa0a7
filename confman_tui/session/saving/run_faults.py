"""Collects the faults of one run, for its JSON file and its verdict."""

from collections.abc import Sequence
from dataclasses import replace
from math import inf

from confman_tui.checks.end_state import NodeOutOfService
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import NodeState
from confman_tui.elections.election import Election
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.lifecycle import FaultCycle
from confman_tui.faults.report import failed_to_recover, faults_finding, left_down
from confman_tui.findings.finding import Finding
from confman_tui.findings.statement import Statement
from confman_tui.results.disruptions import CommandRun, RunFault
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.faults.schedule import FaultStep, Schedule

BY_SCHEDULE = "schedule"
"""The value of `Fault.by` (who caused the fault) for faults from ``--faults``."""


class RunFaults:
    """A run's fault schedule and the faults actually injected. Times are seconds since the epoch, except ``planned_s``,
    which is a step's offset from the run's start. Used on the session's loop."""

    def __init__(self, injector: FaultInjector, schedule: Schedule = ()) -> None:
        self.schedule = schedule
        self.began: float | None = None
        """When the run's first users started; None: not yet."""
        self.ended = inf
        """When the run ended; infinite until then, and for a run without a fault schedule."""
        self.skipped: list[str] = []
        """A message for each scheduled fault that was not injected, with the reason."""
        self.has_ended_the_run = False
        """Whether the schedule has reached its step ``end``."""
        self._missed_events: list[str] = []
        self._without_writes_s: float | None = None
        self._injector = injector
        self._first_request_index, self._first_cycle_index = len(injector.log.requests), len(injector.log.cycles)
        self._inherited_cycles = injector.log.unrecovered()
        """The faults from before the run whose nodes had not recovered when it began."""
        self._step_and_offset_by_fault: dict[Fault, tuple[FaultStep, float]] = {}
        self._missed_steps: list[tuple[float, FaultKind, str, FaultStep, float, str]] = []

    @property
    def cycles(self) -> list[FaultCycle]:
        """The run's faults, each with its progress from injection to the node's recovery."""
        return self._injector.log.cycles[self._first_cycle_index :]

    def note_end_of_run(self) -> None:
        self.has_ended_the_run = True

    @property
    def effective_cycles(self) -> list[FaultCycle]:
        """The faults that may have affected the run, including those from before it."""
        return [cycle for cycle in (*self._inherited_cycles, *self.cycles) if not cycle.no_effect_reason]

    def periods(self) -> list[tuple[float, float]]:
        """Return (request, recovery) of each fault that may have affected the run; infinite without a recovery."""
        return [(cycle.fault.at, cycle.recovered_at or inf) for cycle in self.effective_cycles]

    def periods_affecting(self, node: str) -> list[tuple[float, float]]:
        """Return those `periods` that explain why this node does not serve: of its own faults, and of any on links."""
        return [
            (cycle.fault.at, cycle.recovered_at or inf)
            for cycle in self.effective_cycles
            if node in cycle.fault.nodes or cycle.fault.kind.affects_links
        ]

    def relapses_among(
        self, absences: Sequence[NodeOutOfService]
    ) -> tuple[list[NodeOutOfService], list[NodeOutOfService]]:
        """Divide the statements on nodes that were out of service: (those that had recovered from a fault, others)."""
        recovered = {cycle.node for cycle in self.cycles if cycle.recovered_at is not None}
        relapses = [absence for absence in absences if absence.nodes[0] in recovered]
        return relapses, [absence for absence in absences if absence not in relapses]

    def took_all_nodes_by(self, at: float) -> bool:
        """Return whether every endpoint had an injected fault at this time."""
        faulted = {one.node for one in self.effective_cycles if one.fault.at <= at <= (one.recovered_at or inf)}
        return all(node.node in faulted for node in self._injector.log.view.present)

    def left_down_before(self) -> list[Statement]:
        """Return a statement for each node that an earlier fault has kept down throughout the run."""
        advice = self._injector.recovery_advice
        return [left_down(cycle, advice) for cycle in self._inherited_cycles if cycle.open]

    def record_scheduled_request(self, request: Fault, step: FaultStep, planned_s: float) -> None:
        self._step_and_offset_by_fault[request] = (step, planned_s)

    def record_missed_step(
        self, at: float, kind: FaultKind, node: str, step: FaultStep, planned_s: float, why: str
    ) -> None:
        """Record that a scheduled fault, or its undoing, could not be carried out on ``node``."""
        self._missed_steps.append((at, kind, node, step, planned_s, why))
        if kind is step.kind:
            self.skipped.append(f"'{step}' was skipped: {why}")

    def record_missed_event(self, text: str, without_writes_s: float | None) -> None:
        """Record that a step gave up waiting; ``without_writes_s`` if no write succeeded meanwhile without a fault."""
        self._missed_events.append(text)
        self._without_writes_s = self._without_writes_s or without_writes_s

    def finding(self, elections: Sequence[Election], relapses: Sequence[Statement] = ()) -> Finding | None:
        """Check that each fault took effect and each node recovered; None without faults. ``relapses`` are about the
        nodes that fell out again after their recovery."""
        log, cycles = self._injector.log, self.cycles
        for cycle in cycles:
            cycle.in_verdict = failed_to_recover(cycle)
            cycle.is_cut_short_in_verdict = cycle.leaderless_s is not None
        return faults_finding(
            cycles,
            self.skipped,
            elections,
            self._injector.recovery_advice,
            self.ended,
            log.unexpectedly_down(),
            relapses,
            missed_events=self._missed_events,
            without_writes_s=self._without_writes_s,
            unresponsive=self.unresponsive_nodes,
            returning_errors=self.nodes_returning_errors,
        )

    def unexplained_down_nodes(self) -> dict[str, str]:
        """Return the member name, or "", of each node that is down. Nodes that had recovered from one of this run's
        faults are omitted, because `finding` reports them."""
        log = self._injector.log
        if log.view.blindness is not None:
            return {}  # no member can be blamed
        hit = {cycle.node for cycle in self.cycles if cycle.recovered_at is not None}
        return {node: log.member_name(node) for node in log.unexpectedly_down() if node not in hit}

    @property
    def unresponsive_nodes(self) -> list[str]:
        return [node.node for node in self._injector.log.view.nodes if node.state is NodeState.SILENT]

    @property
    def nodes_returning_errors(self) -> list[str]:
        return [node.node for node in self._injector.log.view.nodes if node.state is NodeState.SERVER_ERROR]

    def as_results(self, began: float) -> tuple[RunFault, ...]:
        """Return the requested and missed faults in time order. ``began`` is the run's start if no user started."""
        origin, log = began if self.began is None else self.began, self._injector.log
        cycles = {cycle.fault: cycle for cycle in self.cycles}
        found = [self._to_run_fault(one, cycles.get(one), origin) for one in log.requests[self._first_request_index :]]
        found += [
            RunFault(kind, node, at - origin, BY_SCHEDULE, step.amount, str(step), planned_s, why)
            for at, kind, node, step, planned_s, why in self._missed_steps
        ]
        return tuple(sorted(found, key=lambda one: one.offset_s))

    def _to_run_fault(self, request: Fault, cycle: FaultCycle | None, run_start: float) -> RunFault:
        def offset(at: float | None) -> float | None:
            return None if at is None else at - run_start

        step, planned_s = self._step_and_offset_by_fault.get(request, ("", None))
        result = RunFault(
            request.kind,
            request.node,
            request.at - run_start,
            request.by,
            request.amount,
            str(step),
            planned_s,
            peer=request.peer,
        )
        if (ran := request.command) is not None:
            problem = ran.problem or ("had no visible effect" if cycle is not None and cycle.no_effect_reason else "")
            result = replace(result, command=CommandRun(ran.line, offset(ran.returned), offset(ran.seen), problem))
        if cycle is None:
            return result
        return replace(
            result,
            not_done=cycle.no_effect_reason,
            effect_s=offset(cycle.effect_at),
            confirmed_by=cycle.confirmed_by,
            returned_early_s=offset(cycle.returned_early_at),
            recovered_s=offset(cycle.recovered_at),
        )
