"""A cluster in a drill's hands without any real time: real view, stream and meter, and a clock that sleeping moves."""

from collections.abc import Callable
from dataclasses import replace
from types import SimpleNamespace
from typing import Any, cast

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import ClusterView, Poll
from confman_tui.cluster.view import ViewMachine
from confman_tui.elections.election import Election
from confman_tui.elections.tracking.meter import ElectionMeter
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.lifecycle import FaultTimeLimits
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.faults.recovery_steps import RecoveryReads
from confman_tui.faults.recovery_timer import RecoveryTimer
from confman_tui.faults.report import faults_finding
from confman_tui.features.drill.model import DrillRound
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Verification
from confman_tui.results.disruptions import Outage
from confman_tui.results.model import ScenarioResult
from confman_tui.session.events import Event
from confman_tui.session.monitors.fault_tracker import FaultTracker
from confman_tui.settings.faults.injection import FaultInjectionMethods
from tests.support import result_samples
from tests.support.acknowledging import acknowledge
from tests.support.operations import register_read, register_write
from tests.support.simulation.model import NODES, ClusterModel

STEP = 0.01
DEMO = FaultInjectionMethods(is_local_cluster=True)


class SimulatedHost(ClusterModel):
    """Implements `DrillHost` and what a `FaultTracker` needs of a monitor. ``write_s`` is the interval between
    writes."""

    recovery_reads = RecoveryReads.OWN_COPY

    def __init__(
        self,
        outage_s: float = 1.0,
        return_s: float = 0.5,
        write_s: float = 0.02,
        wait_s: float = 30.0,
        means: FaultInjectionMethods = DEMO,
    ) -> None:
        super().__init__(outage_s, return_s)
        self.write_s = write_s
        self.clock = 1000.0
        self.due: list[tuple[float, Callable[[], None]]] = []
        self.elections: list[Election] = []
        self.rounds: list[DrillRound] = []
        self.waits: list[str] = []
        self.outages_so_far: list[Outage] = []
        self.stop = False
        self.verification: Verification | None = Verification(acknowledged=100, checked=100)
        self.finished = 0
        self.recorder = HistoryRecorder()
        self.writes = self.recorder.stream
        self.machine = ViewMachine(NODES)
        self.log = FaultLog(self.view, FaultTimeLimits(wait_s))
        self.meter = ElectionMeter(self.log, self.writes)
        self.returns = RecoveryTimer(self.writes)
        self.node_returns: list[NodeRecovery] = []
        self.events: list[Event] = []
        self.ongoing_downtime = None
        self.observer = SimpleNamespace(poll_faster=lambda reason, is_incident: None, track_recovery=lambda node: None)
        injector = FaultInjector(self.log, cast(Any, self), means, clock=self.now)
        self.tracker = FaultTracker(cast(Any, self), injector, self.returns, self.events.append)
        self.steps = 0
        self._next_write = self.clock

    @property
    def view(self) -> ClusterView:
        return self.machine.view(self.clock)

    @property
    def stopping(self) -> bool:
        return self.stop

    def now(self) -> float:
        return self.clock

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        self.due.append((self.clock + seconds, action))

    def election_of(self, fault: Fault) -> Election | None:
        return next((one for one in reversed(self.elections) if one.fault == fault), None)

    def current_election(self) -> Election | None:
        return self.meter.unfinished_election()

    def recovery_after(self, ended: Fault) -> NodeRecovery | None:
        return next((one for one in reversed(self.node_returns) if (one.node, one.at) == (ended.node, ended.at)), None)

    async def sleep(self, seconds: float) -> None:
        for _ in range(max(1, round(seconds / STEP))):
            self._trial_step()

    async def start_fast_polling(self, reason: str) -> None:
        """Polls have one interval here."""

    async def stall_since(self, began: float, *, wait: bool) -> None:
        """The simulation has no users."""

    def round_waits(self, why: str) -> None:
        self.waits.append(why)

    def round_ended(self, round_: DrillRound) -> None:
        self.rounds.append(round_)

    async def finish(self, skipped: list[str]) -> ScenarioResult:
        self.finished += 1
        faults = faults_finding(self.log.cycles, skipped, self.elections, self.tracker.injector.recovery_advice)
        load = result_samples.run(1 / self.write_s, "drill")
        findings = tuple(filter(None, [faults]))
        return replace(load, verification=self.verification, findings=findings, outages=tuple(self.outages_so_far))

    def _trial_step(self) -> None:
        self.clock += STEP
        self.steps += 1
        for at, act in [entry for entry in self.due if entry[0] <= self.clock]:
            self.due.remove((at, act))
            act()
        while self._next_write <= self.clock:
            self.writes.started(self._next_write)
            if self.leader is not None and self.clock >= self.writes_fail_until:
                acknowledge(self.writes, self._next_write + 0.004, self._next_write)
            self._next_write += self.write_s
        if self.steps % 10 == 0:
            for node in NODES:
                self._poll(node)
        if self.steps % 20 == 0:
            activity = self.writes.drain(self.clock)
            self.ongoing_downtime = activity.open_window
            self.outages_so_far += (
                Outage(gap.start, gap.end - gap.start, gap.uncertainty_s) for gap in activity.closed
            )
            self._record(self.meter.tick(self.clock))
            self.node_returns += self.returns.tick(self.clock)

    def _poll(self, node: str) -> None:
        at = self.clock - 0.002
        if node in self.down:
            kind = PollKind.REFUSED if self.down[node].ends_process else PollKind.TIMEOUT
            poll = Poll(node, at, self.clock, kind, detail="gone")
        else:
            role = "leader" if node == self.leader else "follower"
            ready = self.is_ready(node, at)
            named = self.leader if ready else None
            poll = Poll(node, at, self.clock, PollKind.ANSWER, ready, role, named, self.term)
        facts = self.machine.apply(poll)
        self.tracker.on_view(self.view)
        self.meter.on_view(self.view)
        for fact in facts:
            self._record(self.meter.on_fact(fact))
        self.meter.on_agreement(self.machine.agreed_leader, self.machine.agreed_since)
        self.returns.record_poll(poll, self.view)
        if poll.ready and self.leader is not None:
            self._read(node, self.leader)

    def _read(self, node: str, leader: str) -> None:
        """A register is written and read there."""
        at, value = self.clock - 0.001, self.steps
        self.returns.on_operation(register_write("register", value, at, at, leader, WriteOutcome.ACKNOWLEDGED))
        self.returns.on_operation(
            register_read("register", "own copy", node, at, self.clock, WriteOutcome.ACKNOWLEDGED, value)
        )

    def _record(self, elections: tuple[Election, ...]) -> None:
        for election in elections:
            self.elections = [one for one in self.elections if one.origin != election.origin]
            self.elections.append(election)
            self.returns.on_election(election, finished=True)
