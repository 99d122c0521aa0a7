"""A drill's rounds: wait for a steady state, inject a fault, wait for writes, undo it, wait for recovery. An election
drill hits the leader each time; a rolling restart stops each member once, the leader last; a power cut kills all nodes,
and restarts them before it waits for writes."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from typing import Protocol

from confman_tui.checks.client_stall import ClientStall
from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.cluster.downtime.measured import NO_DOWNTIME, MeasuredDowntime, longest_of
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import STATE_TEXT
from confman_tui.core.errors import ClusterError
from confman_tui.core.silence import MIN_DOWNTIME_S
from confman_tui.elections.election import Election
from confman_tui.elections.record.limits import MAX_EVENTS_PER_RUN, with_event_limit
from confman_tui.elections.write_downtime import unproven_downtime
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.fault_log import external_undo
from confman_tui.faults.lifecycle import EFFECT_WITHIN_S, MAX_HOLD_UP_S, FaultCycle, FaultDuration
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.faults.obstacles import node_in_the_way
from confman_tui.faults.quorum import quorum_risk
from confman_tui.faults.report import (
    cut_short,
    failed_to_recover,
    has_failed_to_restart,
    undone_by_guard,
    why_not_recovered,
    without_effect,
)
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.result import DrillResult
from confman_tui.features.drill.rules import WRITES_LAG_S, DrillPlan, drill_findings, nodes_down, why_not_steady
from confman_tui.findings.statement import Statement
from confman_tui.results.model import ScenarioResult
from confman_tui.results.reasons.of_runs import NodeLost
from confman_tui.session.monitors.fault_tracker import COMMAND_LIMIT_S, FaultTracker
from confman_tui.settings.faults.kinds import UNDONE_BY
from confman_tui.settings.scenarios import DRILL_NAME

_ONLY_REFUSED_S = 12.0
"""Longer than a probe write can hang, so that a cluster which fails shows at least one real failure in this time."""
_REFUSED_TEXT = "the writes were throttled or denied, which says nothing about the cluster"
_LONGER_WAIT_TEXT = " (--wait extends this limit)"
_CHECK_EVERY_S = 0.05
_REPORT_WAIT_EVERY_S = 1.0
_HANGING_WRITES_WAIT_S = 10.0
"""How long a round waits for writes that still hang. Their outcomes decide how long the write downtime was."""
IMPAIRED_LINK_ELECTION_WAIT_S = 10.0
"""After a fault that only impairs network links, no election is expected once the leader has lasted this long."""
RECOVERY_IMPACT_WAIT_S = 10.0
"""The minimum time to wait, after a node has recovered, for the measurement of the effect on clients."""
ROLLING_RESTART_DOWN_S = 2.0
"""How long a rolling restart leaves a member down, to see that the others accept writes without it."""
_GRAPH_BEFORE_FAULT_S = 2.0
_GRAPH_AFTER_RECOVERY_S = 2.0
_MAX_GRAPH_S = 30.0
"""The time range of a round's throughput graph."""


class DrillHost(Protocol):
    """What the rounds need from the cluster under load: implemented by the session, and by a simulation in tests."""

    tracker: FaultTracker

    @property
    def ongoing_downtime(self) -> WriteWindow | None: ...

    @property
    def stopping(self) -> bool: ...

    def now(self) -> float: ...

    def election_of(self, fault: Fault) -> Election | None:
        """Return the election caused by this fault, once it is over, with its latest metrics."""

    def current_election(self) -> Election | None: ...

    async def sleep(self, seconds: float) -> None: ...

    def recovery_after(self, undo: Fault) -> NodeRecovery | None:
        """Return the node's recovery measured so far since ``undo``, the action that undid its fault."""

    async def stall_since(self, began: float, *, wait: bool) -> ClientStall | None:
        """Return how long clients were blocked since ``began``. With ``wait``, first wait for the stall to end, so that
        no later round counts the same stall."""

    def round_waits(self, why: str) -> None:
        """Tell the user ``why`` the next round can't begin yet. An empty ``why`` means that the wait is over."""

    def round_ended(self, round_: DrillRound) -> None: ...

    async def finish(self, skipped: list[str]) -> ScenarioResult:
        """Stop the load, check it, and return its result. ``skipped`` has a message for each round whose fault could
        not be injected."""


async def run_rounds(host: DrillHost, plan: DrillPlan) -> DrillResult:
    """Run the rounds and the checks. Every fault is undone, whatever happens. Raises ClusterError without a leader."""
    if host.tracker.log.view.leader is None and not host.stopping:
        why = why_not_steady(host.tracker.log, host.tracker.writes, plan, host.now())
        raise ClusterError(f"no node leads, so there is no leader to {plan.kind}: {why}")
    drill = _RoundRunner(host, plan)
    while len(drill.results) < plan.rounds and not (host.stopping or drill.halted):
        drill.results.append(replace(await drill.run(len(drill.results) + 1), rolling=bool(plan.members)))
        host.round_ended(drill.results[-1])
    load = await host.finish(drill.skipped)
    ended = DrillResult(tuple(drill.results), load=load, stopped=host.stopping)
    return replace(ended, own_findings=drill_findings(ended, plan, drill.lost_node, drill.unrecovered_rounds))


class _RoundRunner:
    """Runs a drill's rounds one by one and collects their results. ``halted`` is set when no round may follow."""

    def __init__(self, host: DrillHost, plan: DrillPlan) -> None:
        self.results: list[DrillRound] = []
        self.skipped: list[str] = []
        """A sentence for each round whose fault could not be injected, with the reason."""
        self.halted = False
        self.lost_node: Statement | None = None
        """Says that a node went down without an injected fault and stayed down; None if there is none."""
        self.unrecovered_rounds = 0
        """Number of rounds in which writes did not resume within the limit."""
        self._host = host
        self._log = host.tracker.log
        self._writes = host.tracker.writes
        self._plan = plan
        self._reported_wait = ""
        self._downtime_counted_until: float | None = None
        """The end of the last write downtime that a round of the rolling restart has counted."""

    async def run(self, number: int) -> DrillRound:
        try:
            cycle, *others = cycles = await self._inject_when_steady()
        except FaultRefusedError as error:
            if not (self._host.stopping or self.lost_node):
                self.skipped.append(f"round {number} was skipped: {error}")
            self.halted = True  # the next round would wait for the same thing, or be refused too
            return DrillRound(number, self._plan.rounds, None, False, str(error), None)
        finally:
            self._report_wait("")
        try:
            await self._wait_for(lambda: not cycle.effect_pending, COMMAND_LIMIT_S + self._plan.election_wait_s)
            if self._plan.power_cut:
                resumed = await self._restart_after_power_cut(cycles)
            else:
                resumed = cycle.effect_at is not None and await self._wait_for_writes_to_resume(cycle)
        finally:
            for injected in cycles:
                if not self._plan.power_cut or injected.undo is None:
                    await self._undo(injected)
        back = await self._wait_for_recovery(cycle)
        await self._wait_for(lambda: not any(other.recovering for other in others), 2 * cycle.limits.recovery_s)
        harmful = cycle.leaderless_s is not None or (bool(self._plan.members) and not resumed)
        self.halted = harmful or any(injected.recovered_at is None for injected in cycles)
        still_down = await self._why_writes_are_down_again() if resumed else ""
        stall = await self._host.stall_since(cycle.fault.at, wait=not self.halted)
        await self._wait_for(lambda: not self._writes.has_undecided_gap(cycle.fault.at), _HANGING_WRITES_WAIT_S)
        result = self._round_result(number, cycle, resumed, back)
        if still_down:
            result = replace(result, judged=False, reason=still_down)
        if stall is None:
            return result
        return replace(
            result, client_stall_s=stall.seconds, stalled_users=stall.users, stall_unfinished=stall.is_lower_bound
        )

    async def _inject_when_steady(self) -> list[FaultCycle]:
        """Request the round's faults as soon as the cluster is steady (`why_not_steady`). Return a `FaultCycle` for
        each node that is hit, the leader's first.

        Readiness is checked both before and after the fault is prepared. Preparing takes time, in which the leader may
        change or the user may stop the drill.

        Raises FaultRefusedError if the drill is stopped, the fault is refused, or waiting does not help. If n3 has
        crashed by itself, the round gives up once it has waited `DrillPlan.down_limit_s` (10 s) for n3, and sets
        ``lost_node``. The first round gives up as soon on a node that responds but is in the way, which only the load
        may show (`DrillPlan.node_limit_s`). For any other obstacle, such as an uneven rate of writes or a node that is
        slow to recover from an earlier round, it waits `DrillPlan.steady_limit_s` (45 s by default).
        """
        host = self._host
        plan = self._plan
        began = host.now()
        reported_at = began
        unobstructed_at = began
        while not host.stopping:
            if not self._why_not_ready_to_inject():
                target = "the next member" if plan.members else "all nodes" if plan.power_cut else "the leader"
                await host.tracker.prepare(plan.kind, target, [self._next_target_node()], by=DRILL_NAME)
            if not (why := self._why_not_ready_to_inject()) and not host.stopping:
                if plan.power_cut:
                    return sorted(host.tracker.cut_power(plan.kind, DRILL_NAME), key=lambda cycle: not cycle.was_leader)
                time_limit = FaultDuration(MAX_HOLD_UP_S, is_renewed=True)
                node = self._next_target_node()
                host.tracker.inject(plan.kind, node, DRILL_NAME, time_limit=time_limit, permit=plan.permit)
                return self._log.cycles[-1:]
            self.lost_node = self._node_down_too_long(began)
            obstacle = self._node_in_the_way()
            if self.results or not obstacle or nodes_down(self._log.view):
                unobstructed_at = host.now()
            is_obstructed = host.now() - unobstructed_at >= plan.node_limit_s
            if self.lost_node or is_obstructed or host.now() - began >= plan.steady_limit_s:
                raise FaultRefusedError(f"no steady state within {host.now() - began:.0f} s: {obstacle or why}")
            if host.now() - reported_at >= _REPORT_WAIT_EVERY_S:
                reported_at = host.now()
                self._report_wait(obstacle or why)
            await host.sleep(_CHECK_EVERY_S)
        raise FaultRefusedError("stopped")

    def _report_wait(self, why: str) -> None:
        if why != self._reported_wait:
            self._reported_wait = why
            self._host.round_waits(why)

    def _node_in_the_way(self) -> str:
        view = self._log.view
        health = self._log.health
        target = "" if view.leader is None else self._next_target_node()
        return node_in_the_way(view, health.assess(view), health.node_names(view), target)

    def _next_target_node(self) -> str:
        leader = self._log.view.leader
        assert leader is not None
        restarted = {round_.fault.node for round_ in self.results if round_.fault is not None}
        return next((node for node in self._plan.members if node not in restarted and node != leader), leader)

    def _why_not_ready_to_inject(self) -> str:
        unsteady = why_not_steady(self._log, self._writes, self._plan, self._host.now())
        if unsteady or self._plan.power_cut:
            return unsteady
        return quorum_risk(self._log, self._plan.kind, self._next_target_node())

    def _node_down_too_long(self, wait_began_at: float) -> Statement | None:
        """State that a node has been down for `DrillPlan.down_limit_s` since ``wait_began_at``; None if none has."""
        for node in nodes_down(self._log.view):
            down_s = self._host.now() - max(wait_began_at, node.since or wait_began_at)
            if down_s >= self._plan.down_limit_s:
                return NodeLost(nodes=(node.node,), state=STATE_TEXT[node.state], seconds=down_s)
        return None

    async def _restart_after_power_cut(self, cycles: list[FaultCycle]) -> bool:
        """Restart the nodes once polls have shown that all are down. Return whether the cluster takes writes again."""
        await self._wait_for(lambda: not self._log.view.responding, EFFECT_WITHIN_S)
        for cycle in cycles:
            await self._undo(cycle)
        return await self._wait_for_writes_to_resume(cycles[0])

    @property
    def _impaired_link_election_wait_s(self) -> float:
        return max(IMPAIRED_LINK_ELECTION_WAIT_S, self._plan.election_wait_s)

    def _has_failed_to_restart(self) -> bool:
        return self._plan.power_cut and has_failed_to_restart(self._log.cycles)

    def _has_ended_early(self, cycle: FaultCycle) -> bool:
        """Return whether the round can no longer show how writes resume under its fault."""
        return cycle.leaderless_s is not None or cycle.was_undone_by_guard or self._has_failed_to_restart()

    async def _wait_for_writes_to_resume(self, cycle: FaultCycle) -> bool:
        """Wait until the cluster accepts writes without the faulted node. Returns False if it does not, or if a leader
        with impaired links stays the leader."""
        host = self._host
        plan = self._plan

        def election_has(step: str) -> bool:
            return getattr(host.election_of(cycle.fault), step, None) is not None

        def resumed() -> bool:
            if plan.members:
                down_since = max(cycle.observed_fault.at, cycle.finished_at or host.now())
                return (
                    host.current_election() is None
                    and (self._writes.last_processed_ack or 0.0) > down_since + ROLLING_RESTART_DOWN_S
                )
            if election_has("first_write_s") or self._have_writes_resumed_unobserved(cycle):
                return True
            return self._do_writes_succeed_without_leader(cycle)

        # The leader may be kept, which is not a failure.
        if plan.kind.is_partial and not await self._wait_for(
            lambda: resumed() or host.current_election() is not None, self._impaired_link_election_wait_s
        ):
            return False
        if not await self._wait_for_writes(cycle, resumed):
            return False
        if host.election_of(cycle.fault) is not None and not self._have_writes_resumed_unobserved(cycle):
            await self._wait_for(lambda: not election_has("recover90_at_least_s"), plan.throughput_limit_s)
        if host.ongoing_downtime is None or plan.power_cut:
            return True
        # Writes have stopped again. An undo might end this downtime, which would then look shorter than it is.
        return await self._wait_for_writes(cycle, lambda: host.ongoing_downtime is None)

    def _do_writes_succeed_without_leader(self, cycle: FaultCycle) -> bool:
        """Return whether writes went on for longer than an election takes, although no new leader was seen."""
        election = self._host.current_election()
        if election is None or election.new_leader is not None or self._host.ongoing_downtime is not None:
            return False
        resumed_at = max((window.end or 0.0 for window in self._writes.windows), default=0.0)
        since = max(cycle.observed_fault.at, resumed_at)
        return (self._writes.last_processed_ack or 0.0) > since + self._plan.usual_election_s

    def _have_writes_resumed_unobserved(self, cycle: FaultCycle) -> bool:
        """Return whether this program's own stall has hidden when writes were possible again."""
        record = self._writes.record
        stall_ends = [end for _, end in (*record.own_stalls, *record.load_standstills) if end > cycle.fault.at]
        if not stall_ends or (self._writes.last_processed_ack or 0.0) < max(stall_ends):
            return False
        election = self._host.election_of(cycle.fault)
        if election is not None and election.first_write_s is None:
            return True
        gap = self._writes.longest_gap(cycle.fault.at, self._host.now())
        return gap is not None and gap.window.unobserved_s > MIN_DOWNTIME_S

    async def _wait_for_writes(self, cycle: FaultCycle, have_resumed: Callable[[], bool]) -> bool:
        """Return whether writes resume within the limit, and before the fault ends early."""
        host = self._host
        if await self._wait_for(lambda: have_resumed() or self._has_ended_early(cycle), self._plan.recovery_limit_s):
            return not self._has_ended_early(cycle)
        self.unrecovered_rounds += (
            not (host.stopping or self._writes_are_refused())
            and (self._writes.last_ack or 0.0) < host.now() - ROLLING_RESTART_DOWN_S
        )
        return False

    async def _why_writes_are_down_again(self) -> str:
        """Wait for one more acknowledged write, so that an outage that has begun again ends within the round. Return
        an empty text if there is none or it ends."""
        host = self._host
        limit_s = self._plan.recovery_limit_s
        since = self._host.now()
        if await self._wait_for(lambda: (self._writes.last_processed_ack or 0.0) > since, limit_s):
            return ""
        if host.stopping:
            return "stopped" if host.ongoing_downtime else ""
        if self._writes_are_refused():
            return _REFUSED_TEXT
        self.unrecovered_rounds += 1
        self.halted = True
        return f"writes stopped again, and none was acknowledged within {limit_s:g} s{_LONGER_WAIT_TEXT}"

    async def _undo(self, cycle: FaultCycle) -> None:
        """Undo the fault, even after a stop. Wait for its command first, so that a restart can't overtake the kill."""
        deadline = self._host.now() + COMMAND_LIMIT_S
        while cycle.needs_undo and not cycle.can_undo and self._host.now() < deadline:
            await self._host.sleep(_CHECK_EVERY_S)
        self._host.tracker.keep_deadlines()
        if cycle.needs_undo:
            with suppress(FaultRefusedError):  # a supervisor may still bring it back
                self._host.tracker.inject(UNDONE_BY[cycle.fault.kind], cycle.node, DRILL_NAME)

    async def _wait_for_recovery(self, cycle: FaultCycle) -> NodeRecovery | None:
        """Wait until the node has caught up and votes (or is overdue), then until the client impact is measured."""
        host = self._host
        limit_s = cycle.limits.recovery_s
        if (
            not await self._wait_for(lambda: not cycle.open or cycle.ended_at is not None, limit_s)
            and not host.stopping
        ):
            why = host.tracker.injector.fault_methods.why_unsupported(UNDONE_BY[cycle.fault.kind])
            cycle.overdue_reason = f"still down after {limit_s:.0f} s" + (f", and {why}" if why else "")
        await self._wait_for(lambda: not cycle.recovering, COMMAND_LIMIT_S + 2 * limit_s)
        ended = external_undo(cycle) or cycle.undo
        if ended is None or cycle.no_effect_reason:
            return None
        if cycle.recovered_at is not None and not cycle.undo_error:
            left_s = max(RECOVERY_IMPACT_WAIT_S, ended.at + limit_s - host.now()) if cycle.was_voter else 0.0
            await self._wait_for(lambda: (back := host.recovery_after(ended)) is not None and back.over, left_s)
            back = host.recovery_after(ended)
            # Without log indexes, a rolling restart does not go on past a member that serves no fresh read.
            unproven = not cycle.missed_index and back is not None and back.caught_up_s is None and not back.over
            if self._plan.members and cycle.was_voter and unproven and not host.stopping:
                cycle.recovered_at = None
                cycle.overdue_reason = f"still without the latest writes after {host.now() - ended.at:.0f} s"
        return host.recovery_after(ended)

    def _round_result(
        self, number: int, cycle: FaultCycle, writes_resumed: bool, recovery: NodeRecovery | None
    ) -> DrillRound:
        fault = cycle.observed_fault
        election = self._host.election_of(cycle.fault) or self._host.current_election()
        if election is not None and election.fault != cycle.fault:
            election = None
        if election is not None:
            election = with_event_limit(election, MAX_EVENTS_PER_RUN // self._plan.rounds)
        reason = self._why_inconclusive(cycle, election, writes_resumed)
        graph = self._writes_around(fault, election)
        result = DrillRound(number, self._plan.rounds, fault, not reason, reason, election, graph, back=recovery)
        result = replace(result, began=cycle.fault.at, ended=self._host.now(), was_leader=cycle.was_leader)
        result = _with_recovery_times(result, cycle, recovery)
        if reason:
            return result
        unproven = unproven_downtime(election)
        if self._plan.members:
            total_s, uncertainty_s = self._downtime_since_last_round(cycle)
            return replace(result, downtime=(total_s + unproven.seconds, uncertainty_s + unproven.margin))
        # Writes may stop again after the election, for example when the node returns.
        longest_s, uncertainty_s = longest_of([unproven, *self._outages_ended_since(cycle.fault.at)])
        of_election = NO_DOWNTIME
        if election is not None and election.without_writes_s:
            of_election = MeasuredDowntime(election.without_writes_s, election.write_uncertainty_s)
        if (longest_s, uncertainty_s) > of_election:
            return replace(result, downtime=(longest_s, uncertainty_s))
        return result

    def _writes_around(self, fault: Fault, election: Election | None) -> tuple[tuple[float, int], ...]:
        """Return the round's graph: (seconds after the fault or the election's origin, acknowledged writes) per bin."""
        if election is None:
            origin = fault.at
            recovered_s = ROLLING_RESTART_DOWN_S
        else:
            origin = election.origin
            recovered_s = max(election.first_write_s or 0.0, election.recover90_s or 0.0)
        end = min(origin + min(recovered_s + _GRAPH_AFTER_RECOVERY_S, _MAX_GRAPH_S), self._host.now() - WRITES_LAG_S)
        bins = self._writes.history.counts_per_bin(origin - _GRAPH_BEFORE_FAULT_S, end)
        if not any(writes for _, writes in bins):  # the load only reads
            bins = self._writes.history_with_probe.counts_per_bin(origin - _GRAPH_BEFORE_FAULT_S, end)
        return tuple((round(at - origin, 3), writes) for at, writes in bins)

    def _outages_ended_since(self, since: float) -> list[MeasuredDowntime]:
        windows = [window for window in self._writes.windows if (window.end or 0.0) > since]
        return [MeasuredDowntime(window.seconds or 0.0, window.uncertainty_s) for window in windows]

    def _downtime_since_last_round(self, cycle: FaultCycle) -> tuple[float, float]:
        """Return a rolling restart's new write downtime and its uncertainty, in seconds. An outage between two rounds
        counts for the later one, so that the total misses none."""
        since = self._downtime_counted_until or cycle.fault.at
        windows = [window for window in self._writes.windows if (window.end or 0.0) > since]
        self._downtime_counted_until = max([since, *(window.end or 0.0 for window in windows)])
        downtime_s = sum((window.seconds or 0.0 for window in windows), 0.0)
        return downtime_s, sum((window.uncertainty_s for window in windows), 0.0)

    def _why_inconclusive(self, cycle: FaultCycle, election: Election | None, writes_resumed: bool) -> str:
        """Return why the round's write downtime can't be checked, or "" if it can.

        A round is checked only if writes resumed and this program saw when. If the leader is killed and this program
        then stalls until after the election, writes have resumed, but nobody knows how long they were down.

        If writes did not resume, the remaining cases only choose the reason. The specific causes come first, so that a
        round which the user has stopped, for example, is not described as a cluster that elected no leader.
        """
        plan = self._plan
        if self._have_writes_resumed_unobserved(cycle):
            return "its write downtime was not observed"
        if writes_resumed:
            return ""
        if cycle.leaderless_s is not None:
            return cut_short(cycle).sentence(NO_NAMES)
        if cycle.was_undone_by_guard:
            return undone_by_guard(cycle).sentence(NO_NAMES)
        if self._host.stopping:
            return "stopped"
        if self._has_failed_to_restart():
            return "the cluster did not start again"
        if cycle.effect_at is None:
            return without_effect(cycle).sentence(NO_NAMES)
        if election is None and plan.kind.is_partial:
            limit_s = self._impaired_link_election_wait_s
            return f"no election within {limit_s:g} s: the leader was kept despite impaired links{_LONGER_WAIT_TEXT}"
        if self._writes_are_refused():
            return _REFUSED_TEXT
        missing = "election was seen" if election is None and cycle.was_leader else "write was acknowledged"
        return f"no {missing} within {plan.recovery_limit_s:g} s of the fault{_LONGER_WAIT_TEXT}"

    def _writes_are_refused(self) -> bool:
        return self._writes.only_refused_since(self._host.now() - _ONLY_REFUSED_S)

    async def _wait_for(self, condition: Callable[[], bool], timeout_s: float) -> bool:
        """Wait for the condition; return False on timeout or if the user stops the drill."""
        until = self._host.now() + timeout_s
        while not condition():
            if self._host.stopping or self._host.now() >= until:
                return False
            await self._host.sleep(_CHECK_EVERY_S)
            self._host.tracker.keep_deadlines()
        return True


def _with_recovery_times(result: DrillRound, cycle: FaultCycle, recovery: NodeRecovery | None) -> DrillRound:
    """Add how long the node took to catch up and to vote again, or why it did not come back."""
    if failed_to_recover(cycle):
        return replace(result, no_return=f"did not come back: {why_not_recovered(cycle)}")
    if cycle.recovered_at is None or cycle.caught_up_at is None or cycle.ended_at is None:
        return result
    return_s = (recovery.total_s if recovery else None) or cycle.caught_up_at - cycle.ended_at
    votes_s = max(return_s, cycle.recovered_at - cycle.ended_at) if cycle.was_voter else None
    return replace(result, return_s=return_s, votes_s=votes_s)
