"""Keeps the state of all faults that this program injects into one cluster. No I/O.

To request a fault is not to have caused it: a kill command may fail, and a restarted node may never catch up. So each
fault gets a *cycle* (`FaultCycle`), which follows it through its effect and its *undo* (restart, resume or heal) to the
node's recovery. A cycle is *open* until the node has recovered, or the fault is found to have had no effect. A *link
fault*, such as an isolation, disturbs a node's Raft messages and leaves its process running.

`FaultInjector` calls `record` for each fault and undo, and the session calls `record_poll` and `observe` as polls come
in. The other methods tell the rest of the program what our own faults explain: a node that is down, a health finding,
or an election.

Example: n3 is killed at 100 s, while the leader's commit index is 500. Its cycle is in `awaiting_undo` until the
restart at 102 s. It stays in `unrecovered` until n3 follows the leader, has its vote, and has applied entry 500 and
then a new one (`faults.recovery_steps`).
"""

from collections import deque
from collections.abc import Callable, Iterator

from confman_tui.cluster.caught_up import LogPositions
from confman_tui.cluster.health.tracker import HealthTracker
from confman_tui.cluster.injected_fault import BY_OTHERS, Fault
from confman_tui.cluster.states import NO_RESPONSE_STATES, ClusterView, NodeState, Poll
from confman_tui.core.silence import DOWN_AFTER_SILENCE_S
from confman_tui.elections.tracking.meter import POLL_TOLERANCE_S
from confman_tui.faults.lifecycle import FaultCycle, FaultDuration, FaultTimeLimits, FaultTransition
from confman_tui.faults.recovery_steps import CatchUpReport, CatchUpState
from confman_tui.settings.faults.kinds import UNDONE_BY, FaultKind
from confman_tui.systems.vitals import HealthLimits

_REJOIN_ELECTION_WINDOW_S = 5.0
"""For this long after an undo, the rejoining node may cause an election with its higher term."""

_LINK_STATE_LAG_S = 10.0
"""The nodes' metrics may show a healed link as down for this long."""


class FaultLog:
    """The cycles of all injected faults. Implements `InjectedFaults` for the election meter.

    Changed only on the session's event loop; any thread may read it.
    """

    def __init__(
        self,
        view: ClusterView,
        limits: FaultTimeLimits | None = None,
        *,
        link_faults_end_with_process: bool = True,
        health: HealthTracker | None = None,
    ) -> None:
        """``link_faults_end_with_process``: whether killing or restarting a node also ends its link faults. It does on
        a local cluster without fault commands. A link that the user's command has cut is taken to stay cut."""
        self.health = health or HealthTracker(HealthLimits())
        # Our own partitions count against the cluster's health at once, before the nodes' metrics show them.
        self.health.cut_links = lambda: [
            (cycle.node, cycle.fault.peer) for cycle in self.unrecovered() if cycle.fault.peer
        ]
        self.view = view
        self.cycles: list[FaultCycle] = []
        """The life cycle of each injected fault, in order."""
        self.requests: list[Fault] = []
        """Every fault and undo that was requested, in order, except for undos that could not be started."""
        self.limits = limits or FaultTimeLimits()
        self.link_faults_end_with_process = link_faults_end_with_process
        self._tracked_cycles: list[FaultCycle] = []
        """The cycles that polls can still change: the open cycles and the `unconfirmed_kills`."""
        self._changes: deque[tuple[FaultCycle, FaultTransition]] = deque()
        """The steps that `take_transitions` has not yielded yet."""
        self.log_positions = LogPositions()
        self.catch_up_of: Callable[[str, float], CatchUpReport] | None = None
        """Returns what is known at some time of a node's catching up. Set by whoever times the recoveries."""
        self._blamed: set[FaultCycle] = set()
        """The cycles to which the loss of a leader has been attributed already."""

    def record(self, request: Fault, undo_error: str = "", *, is_signalled_pause: bool = False) -> None:
        """Record a fault or an undo. ``undo_error`` is set if the undo could not even be started.

        A request can end earlier faults on its node, and can begin a cycle of its own. Suppose that n1 is paused:

        - A resume ends the pause, as its matching undo. An undo begins no cycle.
        - A kill by signal ends the pause too, since the paused process is gone. It also begins a cycle.
        - A kill by the user's command only begins a cycle: the command has not finished yet, and may fail.

        For ``is_signalled_pause``, see `FaultCycle.is_signalled_pause`.
        """
        if not undo_error:
            self.requests.append(request)
            self._restart_recovery_limits(request.at)
        for cycle in self.awaiting_undo(request.node):
            kind = cycle.fault.kind
            new_process = request.kind is FaultKind.RESTART or (request.kind is FaultKind.KILL and not request.command)
            superseded = new_process and (self.link_faults_end_with_process or not kind.affects_links)
            if superseded or UNDONE_BY[kind] is request.kind:
                self._changes.extend((cycle, change) for change in cycle.record_undo_request(request, undo_error))
        if request.kind in UNDONE_BY:  # a fault, not an undo
            node = request.node
            # A node that has lost its vote through an earlier fault must still get that vote back to recover.
            votes = bool(self.view.membership.votes([node])) or any(
                earlier.was_voter for earlier in self.unrecovered(node)
            )
            leads = self.view.presumed_leader == node
            self.cycles.append(FaultCycle(request, self.limits, leads, votes, is_signalled_pause=is_signalled_pause))
            self._tracked_cycles = [
                # An unconfirmed kill of this node is dropped: from here on, the new fault explains an exit.
                *(tracked for tracked in self._tracked_cycles if tracked.open or tracked.node != node),
                self.cycles[-1],
            ]

    def record_permission_of_latest_fault(self, *, may_lose_quorum: bool, time_limit: FaultDuration | None) -> None:
        """Record whether the fault that was just recorded may remove the quorum, and how long it may last."""
        cycle = self.cycles[-1]
        cycle.may_lose_quorum = may_lose_quorum
        cycle.time_limit = time_limit

    def record_poll(self, poll: Poll) -> None:
        """Record the node's applied index and the leader's commit index, on systems that report them."""
        self.log_positions.record_poll(poll, self.view)

    def observe(self, view: ClusterView) -> None:
        """Advance each tracked cycle with the latest view, and queue its steps for `take_transitions`.

        A cycle knows only its own fault. This method adds two things that it can't know:

        - Whether another of our faults blocks the recovery, so that the node must not become overdue. If all three
          nodes are killed and only n1 is restarted, n1 responds but can have no leader. If n1 is isolated and paused,
          and then resumed, it is still cut off.
        - Whether the node has applied the entries that it missed. The target is the leader's commit index at the time
          when the node came back. A node that missed entries up to 500 has caught up at 500, even if the load has taken
          the leader to 900 by then.
        """
        self.view = view
        if not self._tracked_cycles:
            return
        in_effect = [cycle for cycle in self.unrecovered() if cycle.ended_at is None]
        removed = {cycle.node for cycle in in_effect if cycle.fault.kind.removes_node}
        if in_effect:
            self._restart_recovery_limits(view.at)
        for cycle in self._tracked_cycles:
            leaderless = bool(removed) and view.leader is None and cycle.node in view.responding
            is_blocked = leaderless or not removed.isdisjoint(cycle.fault.nodes)
            cycle.recovery_blocked = cycle.ended_at is not None and is_blocked
            if cycle.ended_at is None or cycle.node not in view.responding:
                cycle.missed_index = self.log_positions.committed
            # A cluster that has lost its log starts again at a low index, so the target is capped at the present
            # commit index (0: unknown). The durability check reports the lost writes.
            target = min(cycle.missed_index, self.log_positions.committed or cycle.missed_index)
            lagging = self.log_positions.is_behind(cycle.node, target)
            catch_up = self._catch_up_in(cycle, in_effect)
            self._changes.extend((cycle, change) for change in cycle.observe(view, lagging, catch_up))
        self._tracked_cycles = [cycle for cycle in self._tracked_cycles if cycle.needs_observation(view.at)]

    def _catch_up_in(self, cycle: FaultCycle, in_effect: list[FaultCycle]) -> CatchUpReport:
        """Return what is known of the catching up of the cycle's node.

        - If the fault is still in effect, the node may be about to return by itself. Its evidence begins only then.
        - If another fault disturbs the node, such as a delay, the node can't be blamed for lagging.
        - If the node is no longer read, its health may show that it applies the log by now.
        """
        if self.catch_up_of is None:
            return CatchUpReport()
        if cycle.ended_at is None:
            return CatchUpReport(CatchUpState.AWAITED)
        if any(cycle.node in other.fault.nodes for other in in_effect):
            return CatchUpReport()
        report = self.catch_up_of(cycle.node, self.view.at)
        if report.state is CatchUpState.LAST_SEEN_BEHIND:
            members = self.health.assess(self.view).members
            if any(member.endpoint == cycle.node and member.evidence.progresses for member in members):
                return CatchUpReport()
        return report

    def has_time_to_recover(self, node: str) -> bool:
        return any(not cycle.overdue_reason for cycle in self.unrecovered(node))

    def _restart_recovery_limits(self, fault_seen_at: float) -> None:
        """Give every node its full time to recover again, if that time counts only once no fault is left."""
        if self.limits.counts_from_last_fault:
            for cycle in self._tracked_cycles:
                cycle.restart_recovery_limit(fault_seen_at)

    def take_transitions(self) -> Iterator[tuple[FaultCycle, FaultTransition]]:
        """Remove and yield the queued life cycle steps, oldest first, each with its fault's cycle."""
        while self._changes:
            yield self._changes.popleft()

    def unrecovered(self, node: str | None = None) -> list[FaultCycle]:
        """Return the open cycles of one node or of all nodes, whether or not their faults were undone."""
        return [cycle for cycle in self._tracked_cycles if cycle.open and node in (None, cycle.node)]

    def faults_in_effect(self) -> list[Fault]:
        """Return the faults that may explain a health finding now.

        These are the faults of the open cycles, and the link faults whose node recovered within `_LINK_STATE_LAG_S`. A
        fault is left out once its node's recovery is overdue: that node has a problem of its own.
        """
        since = self.view.at - _LINK_STATE_LAG_S
        healed = [
            cycle for cycle in self.cycles if cycle.fault.kind.affects_links and (cycle.recovered_at or 0) > since
        ]
        return [cycle.fault for cycle in (*healed, *self.unrecovered()) if not cycle.overdue_reason]

    def awaiting_undo(self, node: str | None = None) -> list[FaultCycle]:
        """Return the open cycles whose fault was not undone yet, or whose undo has not worked."""
        return [cycle for cycle in self.unrecovered(node) if cycle.needs_undo]

    def has_all_processes_down(self) -> bool:
        """Return whether every node was killed, stopped or paused, and has not recovered."""
        down = {cycle.node for cycle in self.unrecovered() if not cycle.fault.kind.affects_links}
        return bool(down) and down.issuperset(node.node for node in self.view.nodes)

    def unconfirmed_kills(self) -> list[FaultCycle]:
        """Return the kills and stops whose command succeeded without a visible effect: the process may still end."""
        return [
            cycle for cycle in self._tracked_cycles if cycle.no_effect_reason and cycle.needs_observation(self.view.at)
        ]

    def unexpectedly_down(self) -> list[str]:
        """Return the nodes that are down without an injected fault. A refused connection counts at once. Other failed
        polls count after `DOWN_AFTER_SILENCE_S`, since a busy node may miss a poll."""
        view = self.view
        return [
            node.node
            for node in view.present
            if node.state in NO_RESPONSE_STATES and not self.unrecovered(node.node)
            if node.state is NodeState.REFUSED or view.at - (node.since or view.at) >= DOWN_AFTER_SILENCE_S
        ]

    def member_name(self, node: str) -> str:
        return self.view.membership.name_of_member(node)

    def observed_faults(self) -> list[Fault]:
        """Return the faults that took effect, at their observed times, and their undos, in order. An undo that ended
        several faults is listed once."""
        found: list[Fault] = []
        for cycle in self.cycles:
            if cycle.effect_at is not None:
                found += filter(
                    None, (cycle.observed_fault, external_undo(cycle), cycle.undo if cycle.undo_applied else None)
                )
        return sorted(dict.fromkeys(found), key=lambda fault: fault.at)

    # -- what the election meter asks (`InjectedFaults`)

    @property
    def isolated(self) -> frozenset[str]:
        """The nodes that an injected fault keeps from receiving Raft messages."""
        return frozenset(cycle.node for cycle in self.awaiting_undo() if cycle.fault.kind.traits.blocks_incoming)

    def attribute_leader_loss(self, old_leader: str, lost: float) -> Fault | None:
        """Return the fault that deposed ``old_leader`` at the time ``lost``, if any.

        A fault that was in effect at that time can depose a leader in two ways:

        - It hit the leader, or a link of the leader. If several faults did, the latest is taken.
        - It took away the leader's quorum. If n1 leads three nodes, and n2 and then n3 are killed, n1 steps down
          although no fault has touched it. The kill of n3, the latest fault that removed a node, is taken.

        A fault explains only one loss, so this method remembers what it returns and does not return it again.
        """
        active = [cycle for cycle in self.cycles if _may_have_deposed_leader(cycle, lost)]
        suspects = [cycle for cycle in active if old_leader in cycle.fault.nodes and cycle not in self._blamed]
        away = [cycle for cycle in active if cycle.fault.kind.removes_node]
        membership = self.view.membership
        votes_left = len(membership.voters) - membership.votes(cycle.node for cycle in away)
        if not suspects and votes_left < membership.quorum:
            suspects = [cycle for cycle in away[-1:] if cycle not in self._blamed]
        if not suspects:
            return None
        self._blamed.add(suspects[-1])
        return suspects[-1].fault

    def describe_suspected_action(self, lost: float) -> str:
        """Describe a recent undo or link fault that may have deposed the leader at the time ``lost``; empty if none.

        This is weaker than `attribute_leader_loss`: the action need not have touched the leader. A follower that is
        healed may rejoin with a higher term, and a follower that misses heartbeats may start an election.
        """
        for cycle in reversed(self.cycles):
            kind = cycle.fault.kind
            ended = cycle.ended_at
            if not cycle.no_effect_reason and ended is not None and 0.0 <= lost - ended < _REJOIN_ELECTION_WINDOW_S:
                return f"this program had ended the {kind.noun} of a node {lost - ended:.1f} s before"
            if (kind.drops_messages or kind.is_partial) and _may_have_deposed_leader(cycle, lost):
                return f"this program was disturbing a node's links ({kind})"
        return ""


def external_undo(cycle: FaultCycle) -> Fault | None:
    """Return the restart or resume by someone else that ended a fault, if any."""
    at = cycle.returned_early_at
    return None if at is None else Fault(UNDONE_BY[cycle.fault.kind], cycle.node, at, BY_OTHERS)


def _may_have_deposed_leader(cycle: FaultCycle, at: float) -> bool:
    """Return whether the fault may have been in effect at the time ``at``, whichever node it hit.

    The fault begins at the earliest sign of it: its observed effect, or its injection (for a command, the command's
    end). It ends when its undo is requested, or the node returns by itself. But an undo that is a command, or that has
    failed, ends the fault only once it has worked. So if n1 is paused at 100 s and the resume command fails at 101.5 s,
    the pause can still explain a loss at 110 s.

    ``at`` is when a poll was sent. A fault that begins up to `POLL_TOLERANCE_S` later may still have hit that poll.
    """
    fault = cycle.fault
    command = cycle.fault.command
    if cycle.no_effect_reason or (command is not None and command.failed):
        return False
    starts = [cycle.effect_at, fault.at if command is None else command.returned]
    if fault.kind not in (FaultKind.KILL, FaultKind.PAUSE):
        # A stop or a link fault counts from its request. It can reach the cluster before polls of the node show it:
        # a stopping leader hands over first.
        starts.append(fault.at)
    ended = cycle.ended_at
    if cycle.undo is not None and (cycle.undo.command is not None or cycle.undo_error):
        undo_command = cycle.undo.command if cycle.undo_applied else None
        ended = (undo_command.seen or undo_command.returned) if undo_command else cycle.recovered_at
    if ended is not None and fault.kind.ends_process:
        # A leader that is restarted at once has still lost its role, and polls may show that only after the restart.
        ended += POLL_TOLERANCE_S
    had_begun = any(start is not None and start <= at + POLL_TOLERANCE_S for start in starts)
    return had_begun and (ended is None or ended >= at)
