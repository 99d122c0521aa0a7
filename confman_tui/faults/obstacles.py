"""Names the node that keeps a drill's round from beginning. No I/O."""

from collections.abc import Iterator, Sequence

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.model import ClusterHealth, MemberHealth
from confman_tui.cluster.states import HEALTHY_STATES, STATE_TEXT, ClusterView
from confman_tui.core.text.numbers import name_list
from confman_tui.faults.quorum import quorum_risk_without


def node_in_the_way(view: ClusterView, health: ClusterHealth | None, names: NodeNames, target: str = "") -> str:
    """Return a clause such as "n3 is not applying the log", or "" if no node is known to be in the way.

    A node is in the way of a fault on ``target`` (by default, the leader) in two cases:

    - It neither leads nor follows the leader, so the cluster can't become steady.
    - It follows, but is known not to work, to lag or to lack a link, and the quorum would need it.

    A node that has not been seen to work yet is not in the way: that takes only a few polls. Neither is any single node
    to blame if there is no leader, or if the members contradict each other.
    """
    if view.leader is None or (health is not None and health.contradictions):
        return ""
    for node in view.present:
        if node.state not in HEALTHY_STATES:
            return f"{names(node.node)} is {STATE_TEXT[node.state]}"
    if health is None:
        return ""
    target = target or view.leader
    others = [member for member in health.members if member.voter and member.endpoint not in (None, target)]
    problem = next(_known_problems(others, names), "")
    return problem if problem and quorum_risk_without(health, target, {}) else ""


def _known_problems(members: Sequence[MemberHealth], names: NodeNames) -> Iterator[str]:
    """Yield the problems of single members first: a member that does not work may have lost its links too."""
    shown = {member.name: names(member.endpoint or "") for member in members}
    for member in members:
        if member.works is False or member.evidence.catching_up:
            yield f"{shown[member.name]} is {member.problem_text}"
    for member in members:
        if peers := [shown[peer] for peer in member.evidence.cut_from if peer in shown]:
            yield f"{shown[member.name]} is cut off from {name_list(peers)}"
