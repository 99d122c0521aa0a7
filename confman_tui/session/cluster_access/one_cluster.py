"""Checks before the first write that all endpoints belong to the same cluster.

Where a system reports a cluster ID or a member list, that decides. Otherwise all endpoints must name the same leader.
They may differ during an election, so they get a few election timeouts to agree.
"""

from collections.abc import Sequence

from confman_tui.clients.node_names import NodeAliases
from confman_tui.cluster.discovery import MixedClustersError
from confman_tui.cluster.health.model import MIN_ENDPOINTS_OF_A_CLUSTER, ClusterHealth
from confman_tui.cluster.states import OTHER_CLUSTER, UNREACHABLE_STATES, ClusterView, NodeState, NodeView, Poll
from confman_tui.core.errors import UsageError
from confman_tui.session.monitors.cluster_monitor import Monitor

MAX_ELECTION_TIMEOUTS_TO_AGREE = 3
"""Nodes that still report different leaders after this many election timeouts count as different clusters."""
_FOLLOWING = frozenset((NodeState.FOLLOWER,))


async def require_one_cluster(monitor: Monitor, *, writing: bool, wait_s: float) -> None:
    """Raise UsageError if the endpoints have different cluster IDs or, where there is no ID, different leaders. If the
    session is ``writing``, also raise it if all endpoints are learners."""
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
    # A node that still names an unreachable leader is merely stale: the followers of another cluster would have
    # replaced a dead leader by now.
    disagreeing = _nodes_disagreeing_on_leader(monitor.view, names, writing, _FOLLOWING | UNREACHABLE_STATES)
    if not disagreeing:
        return
    named = ", ".join(f"{node.node} names {node.names_leader}" for node in disagreeing)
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
    """Return all nodes that name a leader if they don't name the same one, and otherwise an empty list.

    A node is left out as stale if the leader that it names is an endpoint in one of the ``former_leader_states``. For
    example, a node that names a follower has only missed an election.
    """
    former = {
        node.node for node in view.nodes if node.state in former_leader_states and not names.is_guessed(node.node)
    }
    former.discard(view.leader or "")
    nodes = [node for node in view.nodes if node.ready and node.names_leader not in (None, *former)]
    followers = [node.node for node in nodes if node.names_leader == view.leader]
    leader_has_quorum = view.membership.spare_votes(followers) >= 0
    if not writing and leader_has_quorum:
        # A deposed leader that is cut off still names itself. Read-only monitoring must show that, and not refuse it.
        nodes = [node for node in nodes if node.state is not NodeState.STALE_LEADER or node.term == view.term]
    named_leaders = {node.names_leader for node in nodes}
    return nodes if len(named_leaders) > 1 else []


def require_matching_ids(view: ClusterView, polls: Sequence[Poll]) -> None:
    """Raise UsageError if a plug-in gives a node's ID in different forms: as its own, as a member's, or as the
    leader's. ``polls`` has each endpoint's latest poll."""
    own_ids = {poll.node: poll.own_name for poll in polls if poll.own_name}
    leader_ids = dict.fromkeys(poll.leader for poll in polls if poll.leader)
    membership = view.membership
    unmatched = [url for url in view.ready if url in membership.unidentified]
    if unmatched and membership.unlisted:
        listed = ", ".join(member.raft_id for member in membership.members)
        given = own_ids.get(unmatched[0], "none")
        raise UsageError(
            f"the plug-in's IDs don't match: expected the id in the status of {unmatched[0]} to be one of members() "
            f"({listed}), got {given}"
        )
    if membership.is_assumed and len(view.nodes) < MIN_ENDPOINTS_OF_A_CLUSTER:
        return  # the leader is probably a member that is not listed
    # A node that is not ready may be the leader, or an election may be under way.
    if view.unidentified_leader and view.ready == membership.endpoints and len(own_ids) == len(view.nodes):
        raise UsageError(
            f"the plug-in's IDs don't match: expected the leader in a status to be a node's id "
            f"({', '.join(own_ids.values())}), got {', '.join(leader_ids)}; "
            "give both in the same form, and list every member in --nodes"
        )
