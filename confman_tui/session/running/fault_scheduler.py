"""Carries out a fault schedule (``--faults``) during a run, and undoes its faults at the end. A step starts at its
offset from the run's first request, and its duration counts from its observed effect. A step that would remove the
quorum by accident waits while a node is recovering; if that does not help, the schedule halts."""

from __future__ import annotations

import asyncio
import contextlib
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from dataclasses import dataclass
from itertools import product
from math import inf

from confman_tui.cluster.elections import FaultKind
from confman_tui.cluster.states import ClusterView
from confman_tui.core.clock import Clock
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.lifecycle import MAX_HOLD_UP_S, FaultCycle, FaultDuration
from confman_tui.faults.quorum import unavailable_endpoints
from confman_tui.results.formatting import name_list
from confman_tui.session.events import Level, Phase
from confman_tui.session.monitors.fault_tracker import COMMAND_LIMIT_S, FaultTracker
from confman_tui.session.saving.run_faults import BY_SCHEDULE, RunFaults
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings.faults.kinds import UNDONE_BY
from confman_tui.settings.faults.schedule import ALL, FOLLOWER, LEADER, MAJORITY, FaultStep

FAST_POLLING_LEAD_S = 1.0
"""Fast polling starts this many seconds before a fault, so that the fault itself is not delayed."""
_CHECK_EVERY_S = 0.02
_MISSING_NODE_WAIT_S = 2.0
"""How long a step waits for a node that is unresponsive without an injected fault: a poll may time out by chance."""
_LOAD_ENDS_WITHIN_S = 5.0
"""How long after its duration and the timeout of its last requests a run has certainly reached its end."""


@dataclass(slots=True)
class _ActiveFault:
    """A fault that the schedule has yet to undo. ``planned_end_s`` is an offset from the run's start."""

    cycle: FaultCycle
    step: FaultStep
    planned_end_s: float
    undo_immediately: bool = False
    """Set by a ``revive`` step (which undoes faults) and at the end of the run."""
    together_with: Sequence[FaultCycle] = ()
    """The faults of the same power cut. No node comes back while another is still shutting down."""

    @property
    def undo_at(self) -> float:
        """When to undo the fault; infinite while that is unknown."""
        if not (self.cycle.can_undo and self.cycle.needs_undo):
            return inf
        if any(cycle.needs_undo and not cycle.can_undo for cycle in self.together_with):
            return inf
        return -inf if self.undo_immediately else (self.cycle.began_at or inf) + (self.step.for_s or inf)


class FaultScheduler:
    """Injects and undoes the faults of one run's schedule at their planned times."""

    def __init__(
        self,
        tracker: FaultTracker,
        faults: RunFaults,
        warn: Callable[[str], None],
        clock: Clock,
        sleep: Callable[[float], Awaitable[None]] = asyncio.sleep,
        run_ends_s: float = inf,
    ) -> None:
        """``faults`` holds the schedule, and records which steps were carried out or missed. ``run_ends_s`` is the
        latest offset at which the run is over."""
        self._run_ends_s = run_ends_s
        self._tracker = tracker
        self._log = tracker.log
        self._faults = faults
        self._warn = warn
        self._now = clock
        self._sleep = sleep
        self._steps = deque(faults.schedule)
        self._active: list[_ActiveFault] = []
        self._wait_reason = ""
        self._halted = False

    async def run_schedule(self, get_load_start: Callable[[], float | None]) -> None:
        """Carry out each step on time. ``get_load_start`` returns when the first users started, or None until then."""
        if self._steps and self._steps[0].at_s < FAST_POLLING_LEAD_S:
            await self._prepare_fault_ahead_of_step(self._steps[0])
        while (origin := get_load_start()) is None:
            await self._sleep(_CHECK_EVERY_S)
        while self._steps:
            step = self._steps[0]
            await self._wait_until(origin + step.at_s - FAST_POLLING_LEAD_S)
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(max(0.0, min(origin + step.at_s, self._next_undo_at()) - self._now())):
                    await self._prepare_fault_ahead_of_step(step)
            await self._wait_until(origin + step.at_s)
            if step.kind is None:
                self._run_revive_step(step)
            else:
                await self._inject(step, step.kind)
            self._steps.popleft()
        while any(active.planned_end_s < inf for active in self._active):
            await self._wait_until(self._now() + FAST_POLLING_LEAD_S)

    async def finish(self, *, completed: bool) -> None:
        """Undo all faults, each once its command has taken effect; ``completed``: the run lasted as long as planned."""
        ended = self._faults.ended = self._now()
        ended_s = ended - (self._faults.began or ended)
        for step in self._steps:
            if step.kind is not None and (completed or self._wait_reason):
                self._report_missed_step(step.kind, "", step, step.at_s, self._wait_reason or "the run ended first")
            self._wait_reason = ""
        self._steps.clear()
        for active in self._active:
            active.undo_immediately, active.planned_end_s = True, min(active.planned_end_s, ended_s)
        self._undo_expired_faults()
        while any(active.cycle.needs_undo for active in self._active) and self._now() < ended + COMMAND_LIMIT_S:
            await self._wait_until(self._now() + _CHECK_EVERY_S)

    async def _prepare_fault_ahead_of_step(self, step: FaultStep) -> None:
        if step.kind is not None and not self._halted:
            await self._tracker.prepare(step.kind, step.target, target_nodes_of_step(self._log, step), by=BY_SCHEDULE)

    async def _wait_until(self, at: float) -> None:
        """Sleep until the time ``at``, and meanwhile undo the faults that expire."""
        self._undo_expired_faults()
        while (now := self._now()) < at:
            unknown = any(active.cycle.needs_undo and not active.cycle.can_undo for active in self._active)
            await self._sleep(
                min(at, self._next_undo_at(), now + (_CHECK_EVERY_S if unknown else FAST_POLLING_LEAD_S)) - now
            )
            self._undo_expired_faults()

    # -- injecting

    async def _inject(self, step: FaultStep, kind: FaultKind) -> None:
        self._halted = self._halted or any(cycle.leaderless_s is not None for cycle in self._faults.cycles)
        if self._halted:
            self._report_missed_step(kind, "", step, step.at_s, "the schedule was halted to keep the quorum")
            return
        due = self._now()
        while obstacle := self._reason_to_delay(step, kind, self._now() - max(due, self._last_recovery_at())):
            if not self._wait_reason:
                self._warn(f"--faults: '{step}' is waiting: {obstacle}")
            self._wait_reason = obstacle
            await self._wait_until(self._now() + _CHECK_EVERY_S)
        self._wait_reason, nodes = "", target_nodes_of_step(self._log, step)
        if step.target == ALL:
            self._cut_power(step, kind)
            return
        if not nodes:
            self._report_missed_step(kind, "", step, step.at_s, _target_not_up_text(step, self._log.view))
        for node in nodes:
            if risk := self._unintended_quorum_risk(step, kind, node):
                self._halted = True
                self._report_missed_step(kind, node, step, step.at_s, risk)
            elif self._request_fault_or_undo(kind, node, step, step.at_s):
                self._active.append(
                    _ActiveFault(self._log.cycles[-1], step, inf if step.for_s is None else step.ends_s)
                )

    def _last_recovery_at(self) -> float:
        """Return when a node last recovered. The evidence that it works, which a quorum needs, comes a moment later."""
        return max((cycle.recovered_at or -inf for cycle in self._log.cycles), default=-inf)

    def _cut_power(self, step: FaultStep, kind: FaultKind) -> None:
        try:
            cycles = self._tracker.cut_power(kind, BY_SCHEDULE, self._time_limit(step, ""))
        except FaultRefusedError as error:
            self._report_missed_step(kind, "", step, step.at_s, str(error))
            return
        for cycle in cycles:
            self._faults.record_scheduled_request(cycle.fault, step, step.at_s)
            ends_s = inf if step.for_s is None else step.ends_s
            self._active.append(_ActiveFault(cycle, step, ends_s, together_with=cycles))

    def _reason_to_delay(self, step: FaultStep, kind: FaultKind, waited_s: float) -> str:
        """Return why the step is not possible now but may be soon; empty if waiting is pointless."""
        view, nodes = self._log.view, target_nodes_of_step(self._log, step)
        overrunning = [
            active.cycle for active in self._active if active.cycle.needs_undo and active.planned_end_s <= step.at_s
        ]
        recovering = {
            cycle.node for cycle in (*overrunning, *(one for one in self._log.unrecovered() if one.recovering))
        }
        if not nodes:
            can_elect = view.membership.spare_votes(set(view.responding) - unavailable_endpoints(self._log).keys()) >= 0
            return (
                _target_not_up_text(step, self._log.view)
                if recovering or (LEADER in (step.target, step.peer) and can_elect)
                else ""
            )
        if step.target in (MAJORITY, ALL) and recovering:
            return "a node is still recovering from an earlier fault"
        if nodes[0] in recovering and (nodes[0] not in view.responding or self._log.awaiting_undo(nodes[0])):
            return f"{nodes[0]} is still recovering from an earlier fault"
        return (
            self._unintended_quorum_risk(step, kind, nodes[0]) if recovering or waited_s < _MISSING_NODE_WAIT_S else ""
        )

    def _unintended_quorum_risk(self, step: FaultStep, kind: FaultKind, node: str) -> str:
        """Return why the fault would cost the quorum although the schedule does not ask for that; else ""."""
        intended = self._intends_quorum_loss(step, node)
        return "" if intended else self._tracker.injector.quorum_risk(kind, node, peer_of_step(self._log, step))

    def _intends_quorum_loss(self, step: FaultStep, node: str) -> bool:
        membership = self._log.view.membership
        overlapping = {
            node if node in active.cycle.fault.nodes else active.cycle.node
            for active in self._active
            if active.cycle.needs_undo and active.planned_end_s > step.at_s
            if active.cycle.fault.kind.removes_node or active.cycle.fault.kind is FaultKind.PARTITION
        }
        planned_left = len(membership.voters) - membership.votes({*overlapping, node})
        return step.target in (MAJORITY, ALL) or (bool(overlapping) and planned_left < membership.quorum)

    def _request_fault_or_undo(self, kind: FaultKind, node: str, step: FaultStep, planned_s: float) -> bool:
        """Request a fault, or its undoing, on ``node``. If that is refused, report a missed step and return False."""
        amount = step.amount if kind is step.kind else None
        peer = peer_of_step(self._log, step) if kind is step.kind else ""
        keep_quorum = not self._intends_quorum_loss(step, node)
        time_limit = self._time_limit(step, node) if kind is step.kind else None
        try:
            request = self._tracker.inject(
                kind, node, BY_SCHEDULE, amount, keep_quorum=keep_quorum, peer=peer, time_limit=time_limit
            )
        except FaultRefusedError as error:
            self._report_missed_step(kind, node, step, planned_s, str(error))
            return False
        self._faults.record_scheduled_request(request, step, planned_s)
        return True

    def _time_limit(self, step: FaultStep, node: str) -> FaultDuration:
        """Return how long the step's fault lasts at most: its ``for``, until a ``revive``, or to the run's end."""
        revivals = [
            later.at_s
            for later in self._steps
            if later.kind is None and later.target not in (LEADER, FOLLOWER, MAJORITY)
            if node in target_nodes_of_step(self._log, later)
        ]
        now_s = self._now() - (self._faults.began or self._now())
        left_s = max(0.0, min([self._run_ends_s, *revivals]) - now_s)
        seconds = min(step.for_s or inf, left_s)
        if seconds == inf:
            return FaultDuration(MAX_HOLD_UP_S, is_renewed=True)
        return FaultDuration(seconds, step.for_s)

    def _report_missed_step(self, kind: FaultKind, node: str, step: FaultStep, planned_s: float, why: str) -> None:
        self._faults.record_missed_step(self._now(), kind, node, step, planned_s, why)
        self._warn(f"--faults: '{step}' was {'skipped' if kind is step.kind else 'not undone'}: {why}")

    # -- undoing

    def _run_revive_step(self, step: FaultStep) -> None:
        nodes = set(target_nodes_of_step(self._log, step))
        cycles = [one for one in self._log.awaiting_undo() if step.target == ALL or nodes.intersection(one.fault.nodes)]
        self._active = [active for active in self._active if active.cycle not in cycles]
        self._active += [_ActiveFault(cycle, step, step.at_s, undo_immediately=True) for cycle in cycles]
        self._undo_expired_faults()

    def _next_undo_at(self) -> float:
        return min((active.undo_at for active in self._active), default=inf)

    def _undo_expired_faults(self) -> None:
        self._tracker.keep_deadlines()
        for active in tuple(self._active):
            if active.cycle.was_undone_by_guard and active.cycle.undo is not None and not active.cycle.needs_undo:
                self._active.remove(active)
                planned_s = min(active.planned_end_s, active.cycle.undo.at - (self._faults.began or 0.0))
                self._faults.record_scheduled_request(active.cycle.undo, active.step, planned_s)
            elif active.undo_at <= self._now():
                self._active.remove(active)
                self._request_fault_or_undo(
                    UNDONE_BY[active.cycle.fault.kind], active.cycle.node, active.step, active.planned_end_s
                )


def _target_not_up_text(step: FaultStep, view: ClusterView) -> str:
    if view.unidentified_leader and FOLLOWER in (step.target, step.peer):
        return "the leader matches no endpoint, so no node is known to be a follower"
    return f"{step.target} and {step.peer} are not two nodes that are up" if step.peer else f"no {step.target} is up"


def target_nodes_of_step(log: FaultLog, step: FaultStep) -> list[str]:
    """Return the nodes on which the step's fault would be injected now; for a partition, one end of the link."""
    if step.peer:
        return _partition_node_pair(log, step)[:1]
    return _candidate_nodes_of_step(log, step)[: 1 if step.target == FOLLOWER else None]


def peer_of_step(log: FaultLog, step: FaultStep) -> str:
    """Return the node at the other end of the link that a partition step cuts; empty if there is none."""
    return "".join(_partition_node_pair(log, step)[1:]) if step.peer else ""


def _partition_node_pair(log: FaultLog, step: FaultStep) -> list[str]:
    pairs = product(*(_candidate_nodes_of_step(log, end) for end in step.both_directions))
    return next(([node, peer] for node, peer in pairs if node != peer), [])


def _candidate_nodes_of_step(log: FaultLog, step: FaultStep) -> list[str]:
    """Return the nodes that match the step's target, including every follower where only one is needed."""
    view = log.view
    if step.target == ALL:
        return [node.node for node in view.nodes]
    if step.node_number is not None:
        return [node.node for node in view.nodes[step.node_number - 1 : step.node_number]]
    away = {cycle.node for cycle in log.awaiting_undo() if cycle.fault.kind.removes_node}
    leader = [view.leader] if view.leader is not None and view.leader not in away else []
    if step.target == LEADER:
        return leader
    voters = [node for node in view.responding if node not in away and view.membership.votes([node])]
    followers = [node for node in voters if node != view.leader]
    if step.target == FOLLOWER:
        return [] if view.unidentified_leader else followers
    targets = followers if view.leader_has_no_endpoint else [*leader, *followers]
    # The last node is spared if the quorum is lost without it: with one of two voters, for instance.
    spare_last = step.removes_node and not view.membership.unlisted
    return targets[: min(view.membership.quorum, len(targets) - spare_last)]


@contextlib.asynccontextmanager
async def running_fault_schedule(session: Session, run: ScenarioRun) -> AsyncIterator[None]:
    """Carry out the run's fault schedule within this context, and undo its faults at the end in any case."""
    if not run.faults.schedule:
        yield
        return

    def began() -> float | None:
        run.record_load_start()
        return run.faults.began

    incidents = session.cluster.incidents
    plan = run.plan
    run_ends_s = plan.warmup_s + (plan.duration_s or inf) + plan.request_timeout_s + _LOAD_ENDS_WITHIN_S
    conductor = FaultScheduler(
        incidents.fault_tracker,
        run.faults,
        lambda text: session.notice(text, Level.WARNING),
        session.clock,
        run_ends_s=run_ends_s,
    )
    task = asyncio.create_task(conductor.run_schedule(began), name="fault schedule")
    try:
        yield
    finally:
        task.cancel()
        try:
            await asyncio.wait({task})
        finally:
            incidents.load_changed()
            await conductor.finish(completed=run.outcome is not None and not run.outcome.stopped_early)
        if not task.cancelled():
            task.result()  # raises the error that ended it, if any


async def wait_for_recovery(session: Session) -> None:
    """Wait until the nodes have recovered from all faults, the wait times out, or the user stops the verification."""
    tracker, stop = session.cluster.incidents.fault_tracker, session.stop_verifying
    if (unsettled := tracker.faults_in_progress()) and not stop.is_set():
        names = name_list(dict.fromkeys(tracker.injector.short_name(cycle.node) for cycle in unsettled))
        session.report_phase(Phase.VERIFYING, f"waiting for {names} to recover")
        limit_s = COMMAND_LIMIT_S + 2 * session.settings.wait_s
        await session.cluster.monitor.wait_for(lambda view: stop.is_set() or not tracker.faults_in_progress(), limit_s)
