"""Carries out a fault schedule (``--faults``) during a run, each fault at its offset from the run's first request, and
undoes all faults at the end.

It works on a `FaultHost`, which is the session's cluster and run, or a test's.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass
from typing import Protocol

from confman_tui.cluster.elections import Fault, FaultKind
from confman_tui.cluster.states import ClusterView
from confman_tui.faults.control import FaultRefusedError
from confman_tui.session.events import Level
from confman_tui.session.saving.run_faults import BY_SCHEDULE, RunFaults
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings.fault_kinds import AWAY, UNDONE_BY
from confman_tui.settings.fault_schedule import ALL, FOLLOWER, LEADER, FaultStep, Schedule

EXPECTED_S = 1.0
"""The watch is made alert this many seconds before a fault, so that the fault itself is not delayed."""
_LOOK_S = 0.01
"""Seconds between checks whether the run has begun."""


class FaultHost(Protocol):
    """What a `FaultConductor` needs."""

    @property
    def view(self) -> ClusterView:
        """The present view of the cluster."""

    @property
    def began(self) -> float | None:
        """When the run's first users started; None: not yet."""

    def now(self) -> float:
        """The program's clock."""

    async def sleep(self, seconds: float) -> None:
        """Sleep."""

    async def expect(self, kind: FaultKind, target: str, nodes: Sequence[str]) -> None:
        """Make the watch alert and prepare a fault, on these nodes if nothing changes before it."""

    def cause(self, kind: FaultKind, node: str, amount: float | None) -> Fault:
        """Cause a fault at once; raises `FaultRefusedError`."""

    def standing(self) -> tuple[Fault, ...]:
        """All faults that were not undone yet, whatever caused them."""

    def name(self, node: str) -> str:
        """A node's name for the user."""

    def report(self, text: str) -> None:
        """Report a fault that could not be caused."""


@dataclass(frozen=True, slots=True)
class _Act:
    """One action: the beginning or the end of a step."""

    at_s: float
    step: FaultStep
    number: int
    """The step's number in the schedule."""
    undoes: bool


def _acts(schedule: Schedule) -> list[_Act]:
    """Sorts by time; at the same moment, ends come before beginnings."""
    acts = [_Act(step.at_s, step, number, False) for number, step in enumerate(schedule)]
    acts += [_Act(step.ends_s, step, number, True) for number, step in enumerate(schedule) if step.for_s is not None]
    return sorted(acts, key=lambda act: (act.at_s, not act.undoes, act.number))


class FaultConductor:
    """Carries out the schedule of one run."""

    def __init__(self, host: FaultHost, faults: RunFaults) -> None:
        """
        Args:
            host: the cluster and the run.
            faults: has the schedule, and records the faults.
        """
        self._host = host
        self._faults = faults
        self._caused: dict[int, list[Fault]] = {}
        """Faults caused, by the step's number."""

    async def conduct(self) -> None:
        """Wait for the run's first request, and carry out each action at its time."""
        host, acts = self._host, _acts(self._faults.schedule)
        if acts and acts[0].at_s < EXPECTED_S:
            await self._expect(acts[0].step)
        while (began := host.began) is None:
            await host.sleep(_LOOK_S)
        for act in acts:
            due = began + act.at_s
            if not act.undoes:
                await self._sleep_until(due - EXPECTED_S)
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(max(0.0, due - host.now())):
                        await self._expect(act.step)
            await self._sleep_until(due)
            self._do(act)

    def undo_all(self) -> None:
        """Undo all faults that are still in force, and report those that can't be undone."""
        ends_s = self._host.now() - (self._host.began or self._host.now())
        for number, step in enumerate(self._faults.schedule):
            self._undo(_Act(ends_s, step, number, True))

    async def _expect(self, step: FaultStep) -> None:
        if step.kind is not None:
            await self._host.expect(step.kind, step.target, self._resolve(step))

    async def _sleep_until(self, at: float) -> None:
        if (left := at - self._host.now()) > 0:
            await self._host.sleep(left)

    def _do(self, act: _Act) -> None:
        step = act.step
        if act.undoes:
            self._undo(act)
        elif step.kind is None:
            number = step.number
            node = self._node(number) if number is not None else None
            self._bring_back([one for one in self._host.standing() if step.target == ALL or one.node == node], act)
        else:
            nodes = self._resolve(step)
            if not nodes:
                why = self._host.view.why_no_leader if step.target == LEADER else "no such node is up"
                self._missed(step.kind, "", act, f"{step.target}: {why} at that moment")
            self._caused[act.number] = [
                fault for node in nodes if (fault := self._cause(step.kind, node, act, step.amount)) is not None
            ]

    def _undo(self, act: _Act) -> None:
        standing = self._host.standing()
        self._bring_back([fault for fault in self._caused.pop(act.number, ()) if fault in standing], act)

    def _bring_back(self, faults: list[Fault], act: _Act) -> None:
        """Undo these faults. An action that undoes several faults of a node is done only once."""
        for kind, node in dict.fromkeys((UNDONE_BY[fault.kind], fault.node) for fault in faults):
            self._cause(kind, node, act, None)

    def _cause(self, kind: FaultKind, node: str, act: _Act, amount: float | None) -> Fault | None:
        try:
            fault = self._host.cause(kind, node, amount)
        except FaultRefusedError as error:
            self._missed(kind, node, act, str(error))
            return None
        self._faults.planned(fault, act.step, act.at_s)
        return fault

    def _missed(self, kind: FaultKind, node: str, act: _Act, why: str) -> None:
        self._faults.missed(self._host.now(), kind, node, act.step, act.at_s, why)
        what = f"{kind} {self._host.name(node)} of " if node else ""
        self._host.report(f"--faults: {what}'{act.step}' was not done: {why}")

    # -- targets

    def _node(self, number: int) -> str | None:
        nodes = self._host.view.nodes
        return nodes[number - 1].node if number <= len(nodes) else None

    def _resolve(self, step: FaultStep) -> list[str]:
        """The nodes that a target means at present."""
        if step.number is not None:
            node = self._node(step.number)
            return [node] if node is not None else []
        view = self._host.view
        away = {fault.node for fault in self._host.standing() if fault.kind in AWAY}
        leader = [view.leader] if view.leader is not None and view.leader not in away else []
        if step.target == LEADER:
            return leader
        followers = [node for node in view.answering if node != view.leader and node not in away]
        if step.target == FOLLOWER:
            return followers[:1]
        return [*leader, *followers][: len(view.nodes) // 2 + 1]


class _RunHost:
    """The session's cluster and the present run. Implements `FaultHost`."""

    def __init__(self, session: Session, run: ScenarioRun) -> None:
        self._session = session
        self._run = run
        self._monitor = session.cluster.monitor
        self._incidents = session.cluster.incidents

    @property
    def view(self) -> ClusterView:
        """The present view of the cluster."""
        return self._monitor.view

    @property
    def began(self) -> float | None:
        """When the run's first users started."""
        self._run.note_began()
        return self._run.faults.began

    def now(self) -> float:
        """The program's clock."""
        return self._session.clock()

    async def sleep(self, seconds: float) -> None:
        """Sleep."""
        await asyncio.sleep(seconds)

    async def expect(self, kind: FaultKind, target: str, nodes: Sequence[str]) -> None:
        """Make the watch alert and prepare the fault."""
        await self._incidents.expect_fault(kind, target, nodes, by=BY_SCHEDULE)

    def cause(self, kind: FaultKind, node: str, amount: float | None) -> Fault:
        """Cause a fault at once."""
        return self._incidents.cause_now(kind, node, by=BY_SCHEDULE, amount=amount)

    def standing(self) -> tuple[Fault, ...]:
        """The faults that were not undone yet."""
        return self._incidents.injector.standing()

    def name(self, node: str) -> str:
        """The node's short name."""
        return self._monitor.names[node]

    def report(self, text: str) -> None:
        """Show a notice."""
        self._session.notice(text, Level.WARNING)


@contextlib.asynccontextmanager
async def faults_conducted(session: Session, run: ScenarioRun) -> AsyncIterator[None]:
    """Within this context, the run's fault schedule is carried out; at the end, all its faults are undone in any
    case."""
    if not run.faults.schedule:
        yield
        return
    conductor = FaultConductor(_RunHost(session, run), run.faults)
    task = asyncio.create_task(conductor.conduct(), name="fault schedule")
    try:
        yield
    finally:
        task.cancel()
        try:
            await asyncio.wait({task})
        finally:
            conductor.undo_all()
        if not task.cancelled():
            task.result()  # raises the error that ended it, if any
