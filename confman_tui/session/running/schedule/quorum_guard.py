"""Keeps a fault schedule (``--faults``) from removing the quorum unless it asks for that. No I/O.

A schedule is written in advance, but the cluster may be slower than planned. Take ``kill node:2 @1s for 1s; kill node:3
@2s for 1s`` on three nodes. As written, only one node is down at a time. But if node 2 needs 3 s to come back, a
punctual second kill leaves one voter. So before each fault, `FaultScheduler` waits while `reason_to_delay` returns a
reason. Then it asks `unintended_risk`, and halts the schedule if the quorum is still at risk.

A fault *removes* a node if the node no longer counts towards the quorum, as after a kill, a pause or an isolation.
``--no-quorum-guard``, which only demo and launched clusters allow, lets every step remove the quorum.
"""

from math import inf

from confman_tui.cluster.states import NodeState
from confman_tui.core.silence import DOWN_AFTER_SILENCE_S
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.quorum import unavailable_endpoints
from confman_tui.session.running.schedule.progress import ScheduleProgress
from confman_tui.session.running.schedule.targets import peer_of_step, target_nodes_of_step, target_not_up_text
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.faults.schedule import ALL, LEADER, MAJORITY, FaultStep
from confman_tui.settings.faults.waits import WaitKind


class QuorumGuard:
    """Says which nodes a step would hit now, and whether that is safe. ``number`` is a step's place, from 1."""

    def __init__(self, injector: FaultInjector, progress: ScheduleProgress) -> None:
        self._injector = injector
        self._log = injector.log
        self._progress = progress

    def nodes_of(self, step: FaultStep) -> list[str]:
        """Return the nodes that the step would hit now; none if its target, such as the leader, does not exist."""
        nodes = target_nodes_of_step(self._log, step, self._progress.node_by_step)
        if not nodes and step.target == LEADER and not (step.peer or self._guards_quorum):
            return self._leader_without_followers()
        return nodes

    def _leader_without_followers(self) -> list[str]:
        """Return the node that led until the schedule removed all its followers, if they only return at a later step.

        Example: two steps ``kill follower ... until step:4`` are followed by ``kill leader``. The lone leader may step
        down within milliseconds, and no other can be elected before step 4. So waiting for a leader is pointless, and
        the third step hits the one node that is left, provided that it responds.
        """
        view = self._log.view
        removed = {
            active.cycle.node
            for active in self._progress.in_effect
            if active.cycle.fault.kind.removes_node and not (active.cycle.was_leader or active.undo_immediately)
            if any(wait.kind is WaitKind.STEP for wait in active.step.until)
        }
        others = [node.node for node in view.nodes if node.node not in removed]
        return others if removed and len(others) == 1 and others[0] in view.responding else []

    def peer_of(self, step: FaultStep) -> str:
        return peer_of_step(self._log, step, self._progress.node_by_step)

    def reason_to_delay(self, step: FaultStep, number: int, kind: FaultKind, due: float, now: float) -> str:
        """Return the reason to wait before injecting this fault, or "" to stop waiting.

        The scheduler asks again and again, from the time ``due`` on. Waiting helps in four cases:

        - The target is not there, but may come: a node is recovering, ``kill leader`` is due during an election, or
          polls have timed out for a moment, as on a busy machine.
        - The target is ``majority`` or ``all``, and a node is still recovering from an earlier fault.
        - The target itself is recovering, and does not respond yet, or its earlier fault has yet to be undone.
        - The fault would cost the quorum now, but a node is recovering, or the step has only just become due.

        "Just due" means less than `DOWN_AFTER_SILENCE_S` after ``due`` or after the latest recovery: for that long, a
        silent node may only have missed a few polls. With ``--no-quorum-guard``, a step waits only for a target that is
        missing, or that is recovering and does not respond.

        "" does not mean that the fault is safe: `unintended_risk` decides that.
        """
        view = self._log.view
        nodes = self.nodes_of(step)
        recovering = self._nodes_on_their_way_back(step, number)
        is_just_due = now - max(due, self._last_recovery_at()) < DOWN_AFTER_SILENCE_S
        if not nodes:
            may_be_elected = LEADER in (step.target, step.peer) and self._can_elect()
            may_come = recovering or may_be_elected or (is_just_due and self._has_unexplained_silence())
            return target_not_up_text(step, view) if may_come else ""
        if step.target in (MAJORITY, ALL) and recovering:
            return "a node is still recovering from an earlier fault" if self._guards_quorum else ""
        has_earlier_fault = self._guards_quorum and self._log.awaiting_undo(nodes[0])
        if nodes[0] in recovering and (nodes[0] not in view.responding or has_earlier_fault):
            return f"{nodes[0]} is still recovering from an earlier fault"
        if recovering or is_just_due:
            return self.unintended_risk(step, number, kind, nodes[0])
        return ""

    def unintended_risk(self, step: FaultStep, number: int, kind: FaultKind, node: str) -> str:
        """Return why the fault would cost the quorum although the schedule does not ask for that; else ""."""
        if self.may_lose_quorum(step, number, node):
            return ""
        return self._injector.quorum_risk(kind, node, self.peer_of(step))

    def may_lose_quorum(self, step: FaultStep, number: int, node: str) -> bool:
        """Return whether the user has asked for the loss of the quorum, so that the fault on ``node`` is not checked.

        Besides the targets ``majority`` and ``all``, faults that overlap as written ask for that if they leave too few
        voters. ``pause node:1 @1s for 10s; pause node:2 @2s for 10s`` does so on three voters, but not on five. Nodes
        that are down for any other reason are not counted here, and a fault without any overlap never asks for it.
        """
        if step.target in (MAJORITY, ALL) or not self._guards_quorum:
            return True
        membership = self._log.view.membership
        overlapping = [
            active.cycle.fault
            for active in self._progress.in_effect
            if active.is_meant_to_overlap(step, number)
            if active.cycle.fault.kind.removes_node or active.cycle.fault.kind is FaultKind.PARTITION
        ]
        # A partition costs either of its two ends, and we take the choice that leaves the most voters. If a and c are
        # both cut from b, only b is lost.
        possible_losses = {frozenset({node})}
        for fault in overlapping:
            possible_losses = {lost | {end} for lost in possible_losses for end in fault.nodes}
        planned_left = len(membership.voters) - min(map(membership.votes, possible_losses))
        return bool(overlapping) and planned_left < membership.quorum

    @property
    def _guards_quorum(self) -> bool:
        return self._injector.fault_methods.guards_quorum

    def _nodes_on_their_way_back(self, step: FaultStep, number: int) -> set[str]:
        """Return the nodes that are recovering, or still have a fault that is not meant to overlap with this step."""
        ending = [active.cycle for active in self._progress.in_effect if not active.is_meant_to_overlap(step, number)]
        return {cycle.node for cycle in ending} | {cycle.node for cycle in self._log.unrecovered() if cycle.recovering}

    def _can_elect(self) -> bool:
        """Return whether enough voters are available to elect a leader."""
        view = self._log.view
        return view.membership.spare_votes(set(view.responding) - unavailable_endpoints(self._log).keys()) >= 0

    def _has_unexplained_silence(self) -> bool:
        """Return whether a node is unresponsive without an injected fault."""
        faulted = {cycle.node for cycle in self._log.unrecovered()}
        return any(node.state is NodeState.SILENT and node.node not in faulted for node in self._log.view.nodes)

    def _last_recovery_at(self) -> float:
        """Return when a node last recovered. The evidence that it works, which a quorum needs, comes a moment later."""
        return max((cycle.recovered_at or -inf for cycle in self._log.cycles), default=-inf)
