"""A cluster in a drill's hands without any real time: real view, stream and meter, and a clock that sleeping moves."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from types import SimpleNamespace
from typing import Any, NamedTuple, cast

from confman_tui.cluster.downtime.gaps import WriteStream
from confman_tui.cluster.election_analysis.meter import ElectionMeter
from confman_tui.cluster.elections import Election, Fault, FaultCommand, FaultKind
from confman_tui.cluster.states import ClusterView, Poll, PollKind
from confman_tui.cluster.view import ViewMachine
from confman_tui.core.link_impairment import Impair
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.lifecycle import FaultTimeLimits
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.faults.recovery_timer import RecoveryTimer
from confman_tui.faults.report import faults_finding
from confman_tui.history.finding import Finding
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Verification
from confman_tui.session.events import DrillRound, Event
from confman_tui.session.monitors.fault_tracker import FaultTracker
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import UNDONE_BY
from tests.support.operations import register_read, register_write

NODES = tuple(f"http://127.0.0.1:{port}" for port in (6100, 6200, 6300))
STEP = 0.01
DEMO = FaultInjectionMethods(demo=True)


class Command(NamedTuple):
    """How a user's command behaves, in seconds from its start."""

    finishes: float
    works: float | None
    problem: str = ""


class SimulatedHost:
    """Implements `DrillHost`, `NodeControl` and what a `FaultTracker` needs of a monitor. An election takes
    ``outage_s``, a node's return ``return_s``; ``write_s`` is the interval between writes."""

    writes_fail_until = 0.0

    def __init__(
        self,
        outage_s: float = 1.0,
        return_s: float = 0.5,
        write_s: float = 0.02,
        wait_s: float = 30.0,
        means: FaultInjectionMethods = DEMO,
    ) -> None:
        self.outages: Callable[[int], float] = lambda number: outage_s
        self.return_s = return_s
        self.write_s = write_s
        self.clock = 1000.0
        self.leader: str | None = NODES[0]
        self.term = 1
        self.down: dict[str, FaultKind] = {}
        self.worse: set[str] = set()
        """Nodes whose links are worse, and which nobody misses."""
        self.due: list[tuple[float, Callable[[], None]]] = []
        self.elections: list[Election] = []
        self.rounds: list[DrillRound] = []
        self.faults: list[Fault] = []
        self.stop = False
        self.refuses = ""
        self.comes_back = True
        self.not_ready: dict[str, float] = {}
        """Nodes that answer 503 for this many seconds once they are back."""
        self.unready_until: dict[str, float] = {}
        self.verification: Verification | None = Verification(acknowledged=100, checked=100)
        self.finished = 0
        self.writes = WriteStream()
        self.machine = ViewMachine(NODES)
        self.log = FaultLog(self.view, FaultTimeLimits(wait_s))
        self.meter = ElectionMeter(self.log, self.writes)
        self.returns = RecoveryTimer(self.writes)
        self.node_returns: list[NodeRecovery] = []
        self.commands: dict[FaultKind, Command] = {FaultKind.STOP: Command(0.1, 0.05)}
        self.events: list[Event] = []
        self.most_down = 0
        self.ongoing_downtime = None
        self.observer = SimpleNamespace(poll_faster=lambda reason: None, track_recovery=lambda node: None)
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

    def prepare(self, node: str) -> None:
        """Nothing takes long."""

    def describe(self, node: str, kind: str, peer: str = "") -> str:
        return f"{kind}-it {node}"

    def request(self, kind: FaultKind, node: str, amount: float | None = None) -> FaultCommand | None:
        if self.refuses:
            raise FaultRefusedError(self.refuses)
        if (planned := self.commands.get(kind)) is None:
            self.apply(kind, node)
            return None
        command = FaultCommand(self.describe(node, kind))

        def finish() -> None:
            command.problem, command.returned = planned.problem, self.clock

        if planned.works is not None:
            self.due.append((self.clock + planned.works, lambda: self.apply(kind, node)))
        self.due.append((self.clock + planned.finishes, finish))
        return command

    def impair(self, node: str, impairment: Impair) -> FaultCommand | None:
        amount = impairment.delay_s or impairment.loss
        (kind,) = (one for one in FaultKind if one.traits.impairment and one.traits.impairment(amount) == impairment)
        return self.request(kind, node, amount)

    def __getattr__(self, name: str) -> Any:
        """The methods of `NodeControl`."""
        if name not in (*FaultKind, "terminate"):
            raise AttributeError(name)
        return partial(self.request, FaultKind.STOP if name == "terminate" else FaultKind(name))

    def apply(self, kind: FaultKind, node: str) -> None:
        if kind not in UNDONE_BY:
            self.worse.discard(node)
            if self.comes_back and node in self.down:
                self.due.append((self.clock + self.return_s, lambda: self._answers_again(node)))
            return
        self.faults.append(Fault(kind, node, self.clock))
        if kind.takes_amount:
            self.worse.add(node)
            return
        self.down[node] = kind
        self.most_down = max(self.most_down, len(self.down))
        if self.leader is not None and (node == self.leader or len(self.down) > 1):
            self.leader = None
            self.due.append((self.clock + self.outages(len(self.faults)), self._elect))

    def _answers_again(self, node: str) -> None:
        self.unready_until[node] = self.clock + self.not_ready.get(node, 0.0)
        self.down.pop(node, None)

    async def stall_since(self, began: float, *, wait: bool) -> None:
        """The simulation has no users."""

    def round_ended(self, round_: DrillRound) -> None:
        self.rounds.append(round_)

    async def finish(self, skipped: list[str]) -> tuple[Verification | None, Finding | None]:
        self.finished += 1
        return self.verification, faults_finding(
            self.log.cycles, skipped, self.elections, self.tracker.injector.recovery_advice
        )

    def _elect(self) -> None:
        if len(self.down) > 1:
            self.due.append((self.clock + 0.1, self._elect))
            return
        self.leader = next(node for node in NODES if node not in self.down)
        self.term += 1

    def _trial_step(self) -> None:
        self.clock += STEP
        self.steps += 1
        for at, act in [entry for entry in self.due if entry[0] <= self.clock]:
            self.due.remove((at, act))
            act()
        while self._next_write <= self.clock:
            self.writes.started(self._next_write)
            if self.leader is not None and self.clock >= self.writes_fail_until:
                self.writes.acknowledged(self._next_write + 0.004, self._next_write)
            self._next_write += self.write_s
        if self.steps % 10 == 0:
            for node in NODES:
                self._poll(node)
        if self.steps % 20 == 0:
            self.ongoing_downtime = self.writes.drain(self.clock).open_window
            self._record(self.meter.tick(self.clock))
            self.node_returns += self.returns.tick(self.clock)

    def _poll(self, node: str) -> None:
        at = self.clock - 0.002
        if node in self.down:
            kind = PollKind.REFUSED if self.down[node].ends_process else PollKind.TIMEOUT
            poll = Poll(node, at, self.clock, kind, detail="gone")
        else:
            role = "leader" if node == self.leader else "follower"
            ready = self.leader is not None and at >= self.unready_until.get(node, 0.0)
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
            register_read("register", node, node, at, self.clock, WriteOutcome.ACKNOWLEDGED, value)
        )

    def _record(self, elections: tuple[Election, ...]) -> None:
        for election in elections:
            self.elections = [one for one in self.elections if one.origin != election.origin]
            self.elections.append(election)
            self.returns.on_election(election, finished=True)
