"""Decides whether a fault would leave the cluster without a quorum. No I/O.

There are two questions. Before a drill or a schedule starts, `why_never_safe` asks whether this cluster can spare a
voter at all. Before each fault, `quorum_risk` asks whether it can spare this node now.

Both return the reason as text, or an empty text if the fault is safe. They are cautious: a voter counts only if it is
known to work and to have caught up, and a link only if it was observed to work.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import combinations

from confman_tui.cluster.caught_up import why_behind
from confman_tui.cluster.health.assessment import failure_tolerance
from confman_tui.cluster.health.member_names import display_names
from confman_tui.cluster.health.model import ClusterHealth, MemberHealth
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import NO_RESPONSE_STATES
from confman_tui.core.quorum import quorum_of
from confman_tui.faults.fault_log import FaultLog
from confman_tui.settings.faults.kinds import PAST_TENSE, FaultKind
from confman_tui.systems.interface import line


def unavailable_endpoints(log: FaultLog) -> dict[str, str]:
    """Map each endpoint that can't count toward a quorum to the reason. A faulted node is listed until it recovers."""
    view = log.view
    reasons = {}
    for node in view.nodes:
        # Without a leader, `why_behind` has a reason for every node. Only those that don't respond are listed then.
        if view.leader is None and node.state not in NO_RESPONSE_STATES:
            continue
        if why := why_behind(view, node):
            reasons[node.node] = why

    # A "cycle" is a fault on one node, with its undo and the node's recovery.
    for cycle in log.unconfirmed_kills():  # the node still responds, but a slow kill may yet end it
        reasons.setdefault(cycle.node, f"possibly still being {PAST_TENSE[cycle.fault.kind]}")
    for cycle in log.unrecovered():
        if not cycle.fault.kind.removes_node:
            continue
        if cycle.ended_at is None:
            reasons[cycle.node] = PAST_TENSE[cycle.fault.kind]
        else:
            reasons[cycle.node] = f"still {cycle.unrecovered_reason or 'recovering'}"
    return reasons


def why_never_safe(membership: Membership, activity_name: str) -> str:
    """Return why even a healthy cluster can't tolerate one fault, or empty. ``activity_name``: e.g. ``a drill``."""
    if membership.unreadable:
        return f"{activity_name} needs a known quorum, but {_unreadable_text(membership)}"
    voters = membership.voter_count
    learners = len(membership.members) - membership.voter_count
    if voters - 1 < membership.quorum:
        besides = f" and {learners} without a vote" if learners else ""
        return (
            f"{activity_name} needs at least three nodes that vote, and this cluster has {voters}{besides}: "
            "a fault would remove the quorum"
        )
    # A voter that is not in --nodes can't be observed, and may be down already.
    if membership.spare_votes(membership.endpoints) < 1:
        listed = max(0, membership.votes(membership.endpoints) - membership.unidentified_non_voters)
        are = "are certain to be" if membership.unidentified_non_voters else "are"
        few = f"only {listed} of {voters} voters {are} in --nodes"
        return f"{few}, too few to be sure that a fault leaves a quorum: list more{membership.or_discover}"
    return ""


def _unreadable_text(membership: Membership) -> str:
    return f"the member list can't be read ({membership.unreadable})"


def quorum_risk(log: FaultLog, kind: FaultKind, node: str) -> str:
    """Return why this fault may leave no quorum, as part of a sentence; empty if the fault is safe.

    A fault is safe whatever the cluster's state if it takes no further vote: it is an undo, or the node has no vote,
    or an earlier fault has removed the node already, as when a paused node is killed. Any other fault is unsafe while
    the voters are not known. For a partition, call `FaultInjector.quorum_risk`, which checks both ends of the link.
    """
    already_away = any(cycle.fault.kind.removes_node for cycle in log.awaiting_undo(node))
    membership = log.view.membership
    worsens_links = kind.takes_amount  # a delay, or a share of lost messages
    if not (kind.removes_node or worsens_links) or already_away or not membership.may_vote(node):
        return ""
    if membership.unreadable:
        return f"the quorum is unknown, since {_unreadable_text(membership)}"
    if leader := log.view.unidentified_leader:
        return f"the leader ({line(leader, 200)}) matches no endpoint, so the voters are unknown"
    # Worse links may take a voter out, so the node normally counts as lost. But a cluster of one or two voters can
    # never spare one. There, such a fault is allowed if all voters work now.
    still_counts = worsens_links and membership.voter_count == membership.quorum
    lost_endpoint = "" if still_counts else node
    return quorum_risk_without(log.health.assess(log.view), lost_endpoint, unavailable_endpoints(log))


def quorum_risk_without(health: ClusterHealth, endpoint: str, missing: Mapping[str, str]) -> str:
    """Return why losing ``endpoint`` may leave no working quorum; empty if it is safe, whoever the voters may be.

    With an empty ``endpoint``, check the cluster as it is. ``missing`` maps each unavailable endpoint to its state.

    The voters that are left must be a majority, and must all reach each other. With the voters a, b and c, losing a
    is unsafe if c is down, and also if the link between b and c is down or was not observed to work. If the member
    list does not say which members have no vote, the worst choice is assumed. No loss is safe while the members
    contradict each other, as in a split brain.
    """
    if health.contradictions:
        return health.contradictions[0].text
    others = [member for member in health.members if member.endpoint != endpoint]
    why_unreliable = {member.name: _why_unreliable(member, missing) for member in others}
    left = [member for member in others if not why_unreliable[member.name]]
    lost = {member.name for member in health.members} - {member.name for member in left}
    if failure_tolerance(health.members, lost, non_voters=health.unidentified_non_voters) >= 0:
        return ""

    names = display_names((member.endpoint for member in health.members if member.endpoint), health)
    labels = {member.name: names.get(member.endpoint or "", member.name) for member in others}
    causes = [f"{labels[name]} is {why}" for name, why in why_unreliable.items() if why]
    causes += _link_problems(left, labels)
    text = _too_few_voters_text(health, left)
    return f"{text} ({'; '.join(causes)})" if causes else text


def _link_problems(members: Sequence[MemberHealth], labels: Mapping[str, str]) -> Iterator[str]:
    for member, other in combinations(members, 2):
        link = f"the link between {labels[member.name]} and {labels[other.name]}"
        if other.name in member.evidence.cut_from or member.name in other.evidence.cut_from:
            yield f"{link} is down"
        elif other.name in member.evidence.unconfirmed_links or member.name in other.evidence.unconfirmed_links:
            yield f"{link} is not observed to work"


def _too_few_voters_text(health: ClusterHealth, left: Sequence[MemberHealth]) -> str:
    voters = health.voter_count
    quorum = quorum_of(health.voter_count)
    certain = health.certain_voters(left)
    if certain >= quorum:
        return f"no {quorum} of the {certain} voters that would be left reach each other"
    would_be = "would certainly be" if health.unidentified_non_voters else "would be"
    return f"only {certain} of {voters} voters {would_be} left, and a quorum needs {quorum}"


def _why_unreliable(member: MemberHealth, unavailable_states: Mapping[str, str]) -> str:
    """Return why the member can't count toward a quorum, to follow "NAME is"; empty if it can."""
    if member.endpoint is not None and (state := unavailable_states.get(member.endpoint)):
        return state
    if not member.voter:
        return "not a voter"
    if member.endpoint is None:
        return "not in --nodes, so it may be down"
    return member.problem_text
