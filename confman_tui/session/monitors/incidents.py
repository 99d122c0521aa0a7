"""Incidents of the cluster: causes faults, and measures elections and nodes' returns.

It gets the monitor's observations, and reports incidents to the front ends and to the present run.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from confman_tui.checks.reads.availability import ReadAvailability
from confman_tui.checks.stuck_writes import StuckWrites
from confman_tui.cluster.downtime.gaps import Drained
from confman_tui.cluster.election_meter import ElectionMeter
from confman_tui.cluster.elections import Election, Fault, FaultKind
from confman_tui.cluster.states import ClusterView, Fact, Poll
from confman_tui.core.clock import Clock
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.node_return import NodeReturn
from confman_tui.faults.return_meter import ReturnMeter
from confman_tui.history.operation import Kind, Operation
from confman_tui.load.run_model import SecondSample
from confman_tui.session.events import (
    ElectionAdvanced,
    ElectionMeasured,
    FaultCaused,
    ReturnMeasured,
    Sink,
)
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.session.monitors.election_strain import ElectionStrain
from confman_tui.session.monitors.fault_commands import CommandWatch
from confman_tui.settings.fault_kinds import HURTING


class IncidentTracker:
    """Used on the session's loop, except for its ``injector``, which any thread may ask."""

    def __init__(
        self,
        monitor: Monitor,
        injector: FaultInjector,
        emit: Sink,
        clock: Clock,
    ) -> None:
        """
        Args:
            monitor: watches the cluster.
            injector: causes the faults.
            emit: takes the events.
            clock: the clock for all times.
        """
        self._monitor = monitor
        self.injector = injector
        self._emit = emit
        self._clock = clock
        self.availability: ReadAvailability | None = None
        """How the nodes serve reads in the present run; None without one."""
        self._meter = ElectionMeter(monitor.nodes, monitor.book.stream, monitor.facts.longest_election_timeout_s)
        self._strain = ElectionStrain(monitor.metrics)
        self._stuck = StuckWrites(monitor.book.slow)
        self.elections: list[Election] = []
        """All measured on this cluster, with their latest figures."""
        self.faults: list[Fault] = []
        self._returns = ReturnMeter(monitor.book.stream)
        monitor.listener, monitor.on_return = self, self._on_register
        self.commands = CommandWatch(monitor, emit, clock)
        """Follows the commands of faults."""
        self.returns: list[NodeReturn] = []
        """All measured on this cluster, with their latest figures."""

    # -- observations

    def on_poll(self, poll: Poll) -> None:
        """A poll ended, and all its changes were reported."""
        self._meter.polled(poll)
        self._returns.polled(poll, self._monitor.view)
        if self.availability is not None:
            self.availability.polled(poll)

    def _on_register(self, operation: Operation) -> None:
        self._returns.operation(operation)
        if self.availability is not None and operation.kind is Kind.REGISTER_READ:
            self.availability.read(operation)

    def on_view(self, view: ClusterView) -> None:
        """The view may have changed."""
        self._meter.agreed(self._monitor.machine.agreed_on, self._monitor.machine.agreed_since)
        self._meter.viewed(view)

    def on_fact(self, fact: Fact) -> None:
        """The cluster changed."""
        self._report(self._meter.fact(fact))
        if (election := self._meter.unfinished()) is not None:
            self._returns.election(election, over=False)
            self._emit(ElectionAdvanced(election))

    def on_writes(self, drained: Drained) -> None:
        """The stream of writes was drained."""
        self._report(self._meter.tick(drained.at))
        self._report(self._strain.late(drained.at), explained=True)
        self._report(self._stuck.late(drained.at), freed=True)
        for returned in self._returns.tick(drained.at):
            self._report_return(returned)

    def on_sample(self, sample: SecondSample) -> None:
        """A second of a run ended."""
        for start, end, ok, failed in sample.reads_within:
            self._meter.reads(start, end, ok, failed)

    def load_changed(self) -> None:
        """Writers started or stopped: throughput before and after can't be compared."""
        at = self._clock()
        self._meter.load_changed(at)
        self._stuck.load_ended = True
        self._returns.load_changed(at)

    def unfinished(self) -> Election | None:
        """The election in progress, as far as it is known."""
        return self._meter.unfinished()

    def _report(self, elections: Sequence[Election], *, explained: bool = False, freed: bool = False) -> None:
        for measured in elections:
            known = explained or freed
            election = self._stuck.counted(measured if known else self._strain.explained(measured))
            self.elections = [held for held in self.elections if held.origin != election.origin]
            self.elections.append(election)
            self._returns.election(election, over=True)
            self._emit(ElectionMeasured(election, explained, freed))

    def return_of(self, ended: Fault) -> NodeReturn | None:
        """What followed when that ended a fault, as far as it is known; None: it ended none."""
        held = next((held for held in self.returns if (held.node, held.at) == (ended.node, ended.at)), None)
        return held or self._returns.so_far(ended)

    def _report_return(self, returned: NodeReturn) -> None:
        self._monitor.observer.end_return(returned.node)
        key = (returned.node, returned.at)
        self.returns = [held for held in self.returns if (held.node, held.at) != key]
        self.returns.append(returned)
        self._emit(ReturnMeasured(returned))

    # -- faults

    async def cause_fault(self, kind: FaultKind, node: str, *, by: str) -> Fault:
        """Make the watch alert, then cause and report a fault; raises FaultRefusedError if it is not possible."""
        await self.expect_fault(kind, node, (node,), by=by)
        return self.cause_now(kind, node, by=by)

    async def expect_fault(self, kind: FaultKind, target: str, nodes: Sequence[str], *, by: str) -> None:
        """Make the watch alert and prepare a fault.

        Args:
            kind: what.
            target: to whom, in words.
            nodes: those that it will be, as far as it is known.
            by: who asked for it.
        """
        await asyncio.gather(
            self._monitor.watch_closely(f"{kind} of {target}, by {by}"),
            asyncio.to_thread(self.injector.prepare, nodes),
        )

    def cause_now(self, kind: FaultKind, node: str, *, by: str, amount: float | None = None) -> Fault:
        """Cause and report a fault at once; raises FaultRefusedError if it is not possible.

        Args:
            kind: what.
            node: to which.
            by: who asked for it.
            amount: see `Fault.amount`.
        """
        fault = self.injector.cause(kind, node, by, amount)
        self._record(fault)
        return fault

    def revive(self, *, by: str) -> tuple[Fault, ...]:
        """Bring back every node that this program paused, isolated or killed.

        Raises:
            FaultRefusedError: there is none, or one could not be brought back (all others were).
        """
        done, failed = self.injector.revive(by)
        for fault in done:
            self._record(fault)
        if failed:
            raise FaultRefusedError("; ".join(failed))
        if not done:
            raise FaultRefusedError("no node is down, paused or isolated by this program")
        return done

    def _record(self, fault: Fault) -> None:
        self.faults.append(fault)
        self.commands.follow(fault)
        self._meter.fault(fault)
        self._returns.fault(fault)
        if fault.kind not in HURTING:
            self._monitor.observer.watch_return(fault.node)
        self._emit(FaultCaused(fault))
