"""Runs the rounds of an election drill: steady load, a fault on the leader, recovery, and the node's return.

It works on a `DrillHost`, which is the session's cluster or a test's. `confman_tui.session.running.drill_rules` decides
which rounds count, and the verdict.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Protocol

from confman_tui.cluster.caught_up import CatchUp
from confman_tui.cluster.downtime.gaps import WriteStream
from confman_tui.cluster.elections import Election, Fault, FaultKind
from confman_tui.cluster.states import STATE_WORDS, ClusterView
from confman_tui.core.errors import ClusterError
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.node_return import NodeReturn
from confman_tui.history.write_verdict import Verification
from confman_tui.session.events import DrillEnded, DrillRound
from confman_tui.session.running.drill_rules import (
    WRITES_LAG_S,
    DrillPlan,
    drill_verdict,
    nodes_down,
    too_uncertain,
    why_not_steady,
)
from confman_tui.settings.fault_kinds import WORSE_LINKS

_STEP_S = 0.05
"""Seconds between two checks of a condition."""
KEPT_LEADER_S = 10.0
"""With impaired links (`WORSE_LINKS`), a leader that is not lost within this time counts as kept."""
COST_LIMIT_S = 10.0
"""How long to wait, once a node follows, until it has caught up and its return's costs are known, where ``--wait`` is
less."""
_BEFORE_S, _AFTER_S, _GRAPH_S = 2.0, 2.0, 30.0
"""The period of a round's graph of writes: seconds before the fault, seconds after the recovery, and most seconds in
total."""


class DrillHost(Protocol):
    """What the rounds of a drill need. The load is already running when they begin."""

    @property
    def view(self) -> ClusterView:
        """What is known of the cluster now."""

    @property
    def writes(self) -> WriteStream:
        """The stream of all writes, drained several times a second."""

    @property
    def stopping(self) -> bool:
        """Whether the user has stopped the drill."""

    def now(self) -> float:
        """The program's clock."""

    def election_of(self, fault: Fault) -> Election | None:
        """The election caused by this fault, once it is over, with its latest figures."""

    def unfinished(self) -> Election | None:
        """The election in progress, as far as it is known."""

    async def sleep(self, seconds: float) -> None:
        """Sleep; returns earlier if the user stops the drill."""

    async def cause(self, kind: FaultKind, node: str) -> Fault:
        """Cause a fault; raises `FaultRefusedError`."""

    async def revive(self) -> tuple[Fault, ...]:
        """Bring back every node with a fault, and return what was done; raises `FaultRefusedError` if one can't be
        brought back."""

    def return_of(self, ended: Fault) -> NodeReturn | None:
        """What followed when that ended a fault, as far as it is known; see `ReturnMeter`."""

    def round_ended(self, round_: DrillRound) -> None:
        """A round is over."""

    async def finish(self) -> Verification | None:
        """The rounds are over: stop the load and read the writes back. None: nothing was verified."""


async def run_rounds(host: DrillHost, plan: DrillPlan) -> DrillEnded:
    """Run the rounds and then the verification, and return the verdict. Nodes with faults are always brought back.

    Raises:
        ClusterError: there is no leader.
        FaultRefusedError: the first fault is not possible.
    """
    if host.view.leader is None:
        why = why_not_steady(host.view, host.writes, plan, host.now())
        raise ClusterError(f"no node leads, so there is no leader to {plan.kind}: {why}")
    drill = _Rounds(host, plan)
    try:
        for number in range(1, plan.rounds + 1):
            if host.stopping:
                break
            round_ = await drill.run(number)
            drill.done.append(round_)
            host.round_ended(round_)
            if drill.gone is not None:
                break
    finally:
        await drill.bring_back()
    verification = await host.finish()
    verdict, reasons = drill_verdict(drill.done, verification, plan, drill.gone, drill.unrecovered, host.stopping)
    return DrillEnded(tuple(drill.done), verification, verdict, tuple(reasons))


class _Rounds:
    """The rounds so far, and the present one."""

    def __init__(self, host: DrillHost, plan: DrillPlan) -> None:
        self.done: list[DrillRound] = []
        self.gone: str | None = None
        """The node that did not come back, in a sentence."""
        self.unrecovered = 0
        """Number of rounds in which writes did not recover within the limit."""
        self._host = host
        self._plan = plan
        self._hurt: str | None = None

    async def run(self, number: int) -> DrillRound:
        """Run one round."""
        host, plan = self._host, self._plan
        began = host.now()
        await self._wait(lambda: not self._why_not_steady() or self._down_too_long(began) != "", plan.steady_limit_s)
        if why := self._why_not_steady():
            self.gone = self._down_too_long(began) or None
            waited = f"no steady state within {host.now() - began:.0f} s: {why}"
            return self._unjudged(number, None, "stopped" if host.stopping else waited)
        leader = host.view.leader
        if leader is None:
            return self._unjudged(number, None, "the leader was lost before the fault")
        try:
            fault = await host.cause(plan.kind, leader)
        except FaultRefusedError as error:
            # A leader that has just fallen silent is not to be hurt now; what is refused in a steady state always is.
            if not self.done and not self._why_not_steady():
                raise
            return self._unjudged(number, None, str(error))
        self._hurt = leader
        recovered = await self._recovery(fault)
        return_s, no_return, back = await self.bring_back()
        judged = self._judged(number, fault, recovered)
        return replace(judged, return_s=return_s, no_return=no_return, back=back)

    def _why_not_steady(self) -> str:
        return why_not_steady(self._host.view, self._host.writes, self._plan, self._host.now())

    def _down_too_long(self, began: float) -> str:
        """A node that has not answered for so long in this round that it won't come back, in a sentence; empty if there
        is none."""
        now = self._host.now()
        for node in nodes_down(self._host.view):
            held = now - max(began, node.since or began)
            if held >= self._plan.down_limit_s:
                return f"{node.node} did not come back: {STATE_WORDS[node.state]} for {held:.0f} s"
        return ""

    async def _recovery(self, fault: Fault) -> bool:
        host, plan = self._host, self._plan

        def over() -> bool:
            election = host.election_of(fault)
            return election is not None and election.first_write_s is not None

        def throughput() -> bool:
            election = host.election_of(fault)
            return election is not None and election.recover90_s is not None

        if plan.kind in WORSE_LINKS:
            # the leader may be kept, which is not a failure and is known soon
            await self._wait(lambda: over() or host.unfinished() is not None, KEPT_LEADER_S)
            if not over() and host.unfinished() is None:
                return False
        if not await self._wait(over, plan.recovery_limit_s):
            if not host.stopping:
                self.unrecovered += 1
            return False
        await self._wait(throughput, plan.throughput_limit_s)
        return True

    async def bring_back(self) -> tuple[float | None, str, NodeReturn | None]:
        """Bring back the node and wait until it has caught up, or until the user stops the drill.

        Gives the seconds that it took, None when that is not known; why it stayed away, which `gone` says, too; and
        what its return cost.
        """
        host, node = self._host, self._hurt
        if node is None:
            return None, "", None
        self._hurt = None
        why, ended = "", None
        began = host.now()
        try:
            ended = next((fault for fault in await host.revive() if fault.node == node), None)
        except FaultRefusedError as error:
            why = f" ({error})"
        began = began if ended is None else ended.at
        catch_up = CatchUp()
        while not host.stopping:
            view = host.view
            answered = view.node(node).last_answer
            behind = next((one for one in catch_up.behind(view, {node: began}) if one.node == node), None)
            # Answers to polls sent before the fault ended are about the time before.
            if behind is None and answered is not None and answered > began:
                if ended is None:
                    return None, "", None
                left_s = max(COST_LIMIT_S, began + self._plan.return_limit_s - host.now())
                await self._wait(lambda: (back := host.return_of(ended)) is not None and back.over, left_s)
                back = host.return_of(ended)
                total_s = None if back is None else back.total_s
                return (answered - ended.at if total_s is None else total_s), "", back
            if host.now() >= began + self._plan.return_limit_s:
                state = behind.words(host.now(), began) if behind is not None else "no answer since"
                no_return = f"did not come back: {state}{why}"
                self.gone = f"{node} {no_return}"
                return None, no_return, None if ended is None else host.return_of(ended)
            await host.sleep(_STEP_S)
        return None, "", None

    def _judged(self, number: int, fault: Fault, recovered: bool) -> DrillRound:
        host, plan = self._host, self._plan
        election = host.election_of(fault) or host.unfinished()
        if election is not None and election.fault != fault:
            election = None
        reason = ""
        if not recovered:
            if host.stopping:
                reason = "stopped"
            elif election is None and plan.kind in WORSE_LINKS:
                reason = f"no election within {KEPT_LEADER_S:g} s: the leader was kept despite impaired links"
            elif election is None:
                reason = f"no election was seen within {plan.recovery_limit_s:g} s of the fault"
            else:
                reason = f"no write was acknowledged within {plan.recovery_limit_s:g} s of the fault"
        elif election is None:
            reason = "no election was seen"
        elif too_uncertain(election):
            reason = f"too few writes to measure: their outage is known to ± {election.write_uncertainty_s:.1f} s only"
        until = 0.0
        if election is not None:
            until = max(election.first_write_s or 0.0, election.recover90_s or 0.0)
        began = fault.at if election is None else election.origin
        end = min(began + min(until + _AFTER_S, _GRAPH_S), host.now() - WRITES_LAG_S)
        graph = host.writes.history.per_tenth(began - _BEFORE_S, end)
        shown = tuple((round(at - began, 3), count) for at, count in graph)
        return DrillRound(number, plan.rounds, fault, not reason, reason, election, shown)

    def _unjudged(self, number: int, fault: Fault | None, reason: str) -> DrillRound:
        return DrillRound(number, self._plan.rounds, fault, False, reason, None)

    async def _wait(self, condition: Callable[[], bool], seconds: float) -> bool:
        """Wait until the condition holds; False if the time is over or the user stops the drill."""
        until = self._host.now() + seconds
        while not condition():
            if self._host.stopping or self._host.now() >= until:
                return False
            await self._host.sleep(_STEP_S)
        return True
