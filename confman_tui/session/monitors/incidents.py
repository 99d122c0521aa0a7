"""Follows faults, measures elections and node recoveries, and reports them to the front end and the run."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.checks.reads.availability import ReadAvailability
from confman_tui.checks.stuck_writes import StuckWrites
from confman_tui.cluster.downtime.gaps import Drained
from confman_tui.cluster.election_meter import ElectionMeter
from confman_tui.cluster.elections import Election, Fault
from confman_tui.cluster.states import ClusterView, Fact, Poll
from confman_tui.core.clock import Clock
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.node_return import NodeReturn
from confman_tui.faults.report import graceful_kill_text
from confman_tui.faults.return_meter import ReturnMeter
from confman_tui.history.operation import Kind, Operation
from confman_tui.load.run_model import SecondSample
from confman_tui.session.events import (
    ElectionAdvanced,
    ElectionMeasured,
    Level,
    NoticeGiven,
    ReturnMeasured,
    Sink,
)
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.session.monitors.election_strain import ElectionStrain
from confman_tui.session.monitors.fault_tracker import FaultTracker
from confman_tui.session.monitors.stall_log import StallLog


class IncidentTracker:
    """The monitor's `ChangeListener`. Used on the session's loop, except for the thread-safe ``injector``."""

    def __init__(
        self,
        monitor: Monitor,
        injector: FaultInjector,
        emit: Sink,
        clock: Clock,
    ) -> None:
        self._monitor = monitor
        self.injector = injector
        self._emit = emit
        self._clock = clock
        self.availability: ReadAvailability | None = None
        """How the nodes serve reads in the current run; None outside a run."""
        facts = monitor.facts
        self._meter = ElectionMeter(
            injector.log, monitor.book.stream, facts.longest_election_timeout_s, transfers=facts.transfers_leadership
        )
        self._strain = ElectionStrain(monitor.metrics)
        self._stuck = StuckWrites(monitor.book.slow)
        self.stalls = StallLog()
        self._stalling: dict[float, Election] = {}
        """By origin, the elections whose client stall is not known yet."""
        self.elections: list[Election] = []
        self._returns = ReturnMeter(monitor.book.stream)
        monitor.listener = self
        monitor.register_listeners.append(self._on_register)
        self.tracker = FaultTracker(monitor, injector, self._returns, emit)
        self.returns: list[NodeReturn] = []

    @property
    def faults(self) -> list[Fault]:
        """The faults that took effect and what ended them, in order."""
        return self.tracker.log.observed()

    # -- observations

    def on_poll(self, poll: Poll) -> None:
        self.tracker.log.polled(poll)
        self._meter.polled(poll)
        self._returns.polled(poll, self._monitor.view)
        if self.availability is not None:
            self.availability.polled(poll)

    def _on_register(self, operation: Operation) -> None:
        self._returns.operation(operation)
        if self.availability is not None and operation.kind is Kind.REGISTER_READ:
            self.availability.read(operation)

    def on_view(self, view: ClusterView) -> None:
        self.tracker.on_view(view)
        self._meter.agreed(self._monitor.machine.agreed_on, self._monitor.machine.agreed_since)
        self._meter.viewed(view)

    def on_fact(self, fact: Fact) -> None:
        self._report(self._meter.fact(fact))
        if (election := self._meter.unfinished()) is not None:
            self._returns.election(election, over=False)
            self._emit(ElectionAdvanced(election))

    def on_writes(self, drained: Drained) -> None:
        self._report(self._meter.tick(drained.at))
        if self.stalls.idle and not self._monitor.booking:
            self._report_stalls(final=True)
        self._report(self._strain.late(drained.at), explained=True)
        self._report(self._stuck.late(drained.at), freed=True)
        for returned in self._returns.tick(drained.at):
            self._report_return(returned)

    def on_sample(self, sample: SecondSample) -> None:
        for start, end, ok, failed in sample.reads_within:
            self._meter.reads(start, end, ok, failed)
        self.stalls.add(sample)
        self._report_stalls(final=False)

    def _report_stalls(self, *, final: bool) -> None:
        for waiting in tuple(self._stalling.values()):
            election = self.stalls.measured(waiting, final=final)
            if election is not waiting or final:
                del self._stalling[election.origin]
            if election is not waiting:
                self.elections = [election if held is waiting else held for held in self.elections]
                self._emit(ElectionMeasured(election, stall_ended=True))

    def load_changed(self) -> None:
        """Note that writers started or stopped, so that throughput before and after is not compared."""
        at = self._clock()
        self._meter.load_changed(at)
        self._stuck.load_ended = True
        self.stalls.load_ended()
        self._report_stalls(final=True)
        self._returns.load_changed(at)

    def unfinished(self) -> Election | None:
        """Return the election in progress, as far as it is known."""
        return self._meter.unfinished()

    def _report(self, elections: Sequence[Election], *, explained: bool = False, freed: bool = False) -> None:
        for measured in elections:
            known = explained or freed
            election = self._stuck.counted(measured if known else self._strain.explained(measured))
            if (text := graceful_kill_text(election)) and all(one.origin != election.origin for one in self.elections):
                self._emit(NoticeGiven(Level.WARNING, text, self._clock()))
            known_stall = any(one.origin == election.origin and one.client_stall_s for one in self.elections)
            if known_stall:
                election = self.stalls.measured(election, final=True)
            else:
                self._stalling[election.origin] = election
            self.elections = [held for held in self.elections if held.origin != election.origin]
            self.elections.append(election)
            self._returns.election(election, over=True)
            self._emit(ElectionMeasured(election, explained, freed))

    def return_of(self, ended: Fault) -> NodeReturn | None:
        """Return the recovery that followed this undo, as far as it is known; None if it ended no fault."""
        held = next((held for held in self.returns if (held.node, held.at) == (ended.node, ended.at)), None)
        return held or self._returns.so_far(ended)

    def _report_return(self, returned: NodeReturn) -> None:
        self._monitor.observer.end_return(returned.node)
        key = (returned.node, returned.at)
        self.returns = [held for held in self.returns if (held.node, held.at) != key]
        self.returns.append(returned)
        self._emit(ReturnMeasured(returned))
