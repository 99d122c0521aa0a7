"""Checks before the first write that all endpoints belong to the same cluster."""

from __future__ import annotations

from confman_tui.cluster.discovery import MixedClustersError
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.states import OTHER_CLUSTER, ClusterView, NodeState, NodeView
from confman_tui.core.errors import UsageError
from confman_tui.session.monitors.cluster_monitor import Monitor

MAX_ELECTION_TIMEOUTS_TO_AGREE = 3
"""Nodes that still report different leaders after this many election timeouts count as different clusters."""


async def require_one_cluster(monitor: Monitor, *, writing: bool) -> None:
    """Raise UsageError if the endpoints differ in cluster ID or leader, or if ``writing`` to learners only."""
    membership = monitor.membership
    for node in monitor.view.nodes:
        if node.other_cluster:
            raise MixedClustersError(f"{node.node} {OTHER_CLUSTER}: list members of one cluster")
    if writing and all(node.state is NodeState.LEARNER for node in monitor.view.nodes):
        raise UsageError(f"{membership.endpoints[0]} is a learner, which takes no requests: add a voter to --nodes")
    if membership.reported:
        return
    within_s = MAX_ELECTION_TIMEOUTS_TO_AGREE * monitor.facts.longest_election_timeout_s
    if await monitor.wait_for(lambda view: not _nodes_disagreeing_on_leader(view, writing), within_s):
        return
    named = ", ".join(
        f"{node.node} names {node.names_leader}" for node in _nodes_disagreeing_on_leader(monitor.view, writing)
    )
    raise MixedClustersError(
        f"the endpoints have different leaders ({named}), so they belong to different clusters or are partitioned: "
        "list members of one cluster"
    )


def refuse_inconsistent_members(health: ClusterHealth) -> None:
    """Raise MixedClustersError if a health finding says that the members contradict each other."""
    for finding in health.contradictions:
        raise MixedClustersError(f"{finding.text}; writing to such a cluster is refused. {finding.advice}")


def _nodes_disagreeing_on_leader(view: ClusterView, writing: bool) -> list[NodeView]:
    nodes = [node for node in view.nodes if node.ready and node.names_leader is not None]
    followers = [node.node for node in nodes if node.names_leader == view.leader]
    if not writing and view.membership.spare_votes(followers) >= 0:
        # A deposed leader that is cut off looks like this, and is what a watch is there to show.
        nodes = [node for node in nodes if node.state is not NodeState.STALE_LEADER or node.term == view.term]
    return nodes if len({node.names_leader for node in nodes}) > 1 else []
