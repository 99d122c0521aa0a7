"""Made-up clusters for the rules of progress."""

from dataclasses import replace

from confman_tui.checks.progress.doubts import ProgressLimits
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import ClusterView, NodeState, NodeView
from confman_tui.settings.faults.kinds import FaultKind

FIVE = A, B, C, D, E = tuple(f"http://127.0.0.1:{port}" for port in range(6101, 6106))
THREE = FIVE[:3]
LIMITS = ProgressLimits(60.0)


def view_at(at, nodes=THREE):
    """Return a healthy cluster that A leads."""
    states = dict.fromkeys(nodes, NodeState.FOLLOWER) | {A: NodeState.LEADER}
    views = (NodeView(node, state, ready=True, names_leader=A, last_answer=at) for node, state in states.items())
    return ClusterView(at, tuple(views), leader=A)


def with_node(view, url, **changes):
    return replace(view, nodes=tuple(replace(node, **changes) if node.node == url else node for node in view.nodes))


def killed(*nodes):
    return tuple(Fault(FaultKind.KILL, node, 0.0) for node in nodes)
