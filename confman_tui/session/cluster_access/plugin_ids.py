"""Checks that a plug-in gives the leader, the nodes and the members their IDs in one form. No I/O."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.cluster.health.model import MIN_ENDPOINTS_OF_A_CLUSTER
from confman_tui.cluster.states import ClusterView, Poll
from confman_tui.core.errors import UsageError


def require_matching_ids(view: ClusterView, polls: Sequence[Poll]) -> None:
    """Raise UsageError with what was expected and what came back, given each endpoint's latest poll."""
    own_ids = {poll.node: poll.own_name for poll in polls if poll.own_name}
    leader_ids = dict.fromkeys(poll.leader for poll in polls if poll.leader)
    membership = view.membership
    unmatched = [url for url in view.ready if url in membership.unidentified]
    if unmatched and membership.unlisted:
        listed, given = ", ".join(member.raft_id for member in membership.members), own_ids.get(unmatched[0], "none")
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
