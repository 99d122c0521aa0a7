"""Finds the nodes that the target of a schedule's step means at the moment.

A step of ``--faults`` names its target by number, by an earlier step, or by role, as in ``kill leader``. Roles change
during a run, so the scheduler resolves the target when the step is due. A partition has a second target, its *peer*:
the other end of the link that is cut.
"""

from collections.abc import Mapping
from itertools import product
from types import MappingProxyType

from confman_tui.cluster.states import ClusterView
from confman_tui.faults.fault_log import FaultLog
from confman_tui.settings.faults.schedule import ALL, FOLLOWER, LEADER, FaultStep

NodeByStep = Mapping[int, str]
"""The node that each earlier step has hit, by the step's number."""
_NO_STEPS: NodeByStep = MappingProxyType({})


def target_not_up_text(step: FaultStep, view: ClusterView) -> str:
    if view.unidentified_leader and FOLLOWER in (step.target, step.peer):
        return "the leader matches no endpoint, so no node is known to be a follower"
    if step.target_step is not None and not step.peer:
        return f"step {step.target_step} has hit no node"
    return f"{step.target} and {step.peer} are not two nodes that are up" if step.peer else f"no {step.target} is up"


def target_nodes_of_step(log: FaultLog, step: FaultStep, earlier: NodeByStep = _NO_STEPS) -> list[str]:
    """Return the nodes on which the step's fault would be injected now; for a partition, one end of the link."""
    if step.peer:
        return _partition_node_pair(log, step, earlier)[:1]
    return _candidate_nodes_of_step(log, step, earlier)[: 1 if step.target == FOLLOWER else None]


def peer_of_step(log: FaultLog, step: FaultStep, earlier: NodeByStep = _NO_STEPS) -> str:
    """Return the node at the other end of the link that a partition step cuts; empty if there is none."""
    return "".join(_partition_node_pair(log, step, earlier)[1:]) if step.peer else ""


def _partition_node_pair(log: FaultLog, step: FaultStep, earlier: NodeByStep) -> list[str]:
    pairs = product(*(_candidate_nodes_of_step(log, end, earlier) for end in step.both_directions))
    return next(([node, peer] for node, peer in pairs if node != peer), [])


def _candidate_nodes_of_step(log: FaultLog, step: FaultStep, earlier: NodeByStep) -> list[str]:
    """Return the nodes that match the step's target, including every follower where only one is needed."""
    view = log.view
    if step.target == ALL:
        return [node.node for node in view.nodes]
    if step.target_step is not None:
        return [earlier[step.target_step]] if step.target_step in earlier else []
    if step.node_number is not None:
        return [node.node for node in view.nodes[step.node_number - 1 : step.node_number]]
    return _nodes_in_role(log, step)


def _nodes_in_role(log: FaultLog, step: FaultStep) -> list[str]:
    """Return the leader, the followers or a majority, without the nodes that a fault has already removed.

    The polls lag behind the faults. Just after the leader n1 is killed, the view may still name n1 as the leader, so a
    second ``kill leader`` must find no node until another node leads.

    If the nodes name a leader that matches no known member, any endpoint may be that leader, so no node counts as a
    follower. A majority begins with the leader, unless the leader has no endpoint and so can't be hit.
    """
    view = log.view
    away = {cycle.node for cycle in log.awaiting_undo() if cycle.fault.kind.removes_node}
    leader = [view.leader] if view.leader is not None and view.leader not in away else []
    if step.target == LEADER:
        return leader
    voters = [node for node in view.responding if node not in away and view.membership.votes([node])]
    followers = [node for node in voters if node != view.leader]
    if step.target == FOLLOWER:
        return [] if view.unidentified_leader else followers
    return _majority_of(followers if view.leader_has_no_endpoint else [*leader, *followers], step, view)


def _majority_of(voters: list[str], step: FaultStep, view: ClusterView) -> list[str]:
    # A fault that removes nodes spares the last voter, because the quorum is lost even so: of two voters, only the
    # first is hit. No voter is spared if some members have no endpoint, because it could form a quorum with them.
    if step.removes_node and not view.membership.unlisted:
        voters = voters[:-1]
    return voters[: view.membership.quorum]
