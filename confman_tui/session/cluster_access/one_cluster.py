"""Checks before the first write that all endpoints belong to the same cluster."""

from __future__ import annotations

from confman_tui.clients.node_names import NodeAliases
from confman_tui.cluster.discovery import MixedClustersError
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.states import OTHER_CLUSTER, UNREACHABLE_STATES, ClusterView, NodeState, NodeView
from confman_tui.core.errors import UsageError
from confman_tui.session.cluster_access.plugin_ids import require_matching_ids
from confman_tui.session.monitors.cluster_monitor import Monitor

MAX_ELECTION_TIMEOUTS_TO_AGREE = 3
"""Nodes that still report different leaders after this many election timeouts count as different clusters."""
_FOLLOWING = frozenset((NodeState.FOLLOWER,))


async def require_one_cluster(monitor: Monitor, *, writing: bool, wait_s: float = 0.0) -> None:
    """Raise UsageError if the endpoints differ in cluster ID or, without one, in leader, or if ``writing`` to learners
    only."""
    membership = monitor.membership
    for node in monitor.view.nodes:
        if node.other_cluster:
            raise MixedClustersError(f"{node.node} {OTHER_CLUSTER}: list members of one cluster")
    if writing and all(node.state is NodeState.LEARNER for node in monitor.view.nodes):
        raise UsageError(f"{membership.endpoints[0]} is a learner, which takes no requests: add a voter to --nodes")
    if writing and monitor.facts.is_plugin and not membership.serving:
        require_matching_ids(monitor.view, monitor.view_machine.latest_polls)
    if membership.reported or membership.is_one_cluster:
        return  # leaders that differ are then a finding of the health check
    within_s = max(MAX_ELECTION_TIMEOUTS_TO_AGREE * monitor.facts.longest_election_timeout_s, wait_s)
    names = monitor.view_machine.names
    if await monitor.wait_for(lambda view: not _nodes_disagreeing_on_leader(view, names, writing), within_s):
        return
    # The followers of another cluster would have replaced a dead leader by now.
    if not (apart := _nodes_disagreeing_on_leader(monitor.view, names, writing, _FOLLOWING | UNREACHABLE_STATES)):
        return
    named = ", ".join(f"{node.node} names {node.names_leader}" for node in apart)
    raise MixedClustersError(
        f"the endpoints have different leaders ({named}), so they belong to different clusters or are partitioned: "
        "list members of one cluster, or allow a longer election with --wait"
    )


def refuse_inconsistent_members(health: ClusterHealth) -> None:
    """Raise MixedClustersError if a health finding says that the members contradict each other."""
    for finding in health.contradictions:
        raise MixedClustersError(f"{finding.text}; writing to such a cluster is refused. {finding.advice}")


def _nodes_disagreeing_on_leader(
    view: ClusterView, names: NodeAliases, writing: bool, former_leader_states: frozenset[NodeState] = _FOLLOWING
) -> list[NodeView]:
    """Return the nodes that name a leader, if they differ. A node is left out as stale if it names one of the endpoints
    that is in one of the ``former_leader_states``."""
    former = {
        node.node for node in view.nodes if node.state in former_leader_states and not names.is_guessed(node.node)
    }
    former.discard(view.leader or "")
    nodes = [node for node in view.nodes if node.ready and node.names_leader not in (None, *former)]
    followers = [node.node for node in nodes if node.names_leader == view.leader]
    if not writing and view.membership.spare_votes(followers) >= 0:
        # A deposed leader that is cut off looks like this, and is what a watch is there to show.
        nodes = [node for node in nodes if node.state is not NodeState.STALE_LEADER or node.term == view.term]
    return nodes if len({node.names_leader for node in nodes}) > 1 else []
