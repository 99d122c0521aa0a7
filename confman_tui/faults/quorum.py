"""Whether a fault would leave the cluster without a quorum. No I/O."""

from __future__ import annotations

from confman_tui.clients.node_names import short_names
from confman_tui.cluster.caught_up import why_behind
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import NO_ANSWER_STATES
from confman_tui.faults.fault_log import FaultLog
from confman_tui.settings.fault_kinds import AWAY, DONE, FaultKind


def unavailable(log: FaultLog) -> dict[str, str]:
    """The endpoints that a quorum can't rely on, with their states. A fault counts from its request until the recovery
    is observed."""
    view = log.view
    found = {
        node.node: why
        for node in view.nodes
        if (view.leader is not None or node.state in NO_ANSWER_STATES) and (why := why_behind(view, node))
    }
    for cycle in log.unconfirmed():
        found.setdefault(cycle.node, f"possibly still being {DONE[cycle.fault.kind]}")
    for cycle in log.open():
        if cycle.fault.kind in AWAY:
            held = cycle.ended_at is None
            found[cycle.node] = DONE[cycle.fault.kind] if held else f"still {cycle.behind or 'recovering'}"
    return found


def why_never_safe(membership: Membership, what: str) -> str:
    """Why no voter may be taken away even while all are up; empty if one may. ``what`` needs that, such as ``a
    drill``."""
    voters, learners = len(membership.voters), len(membership.members) - len(membership.voters)
    if voters - 1 < membership.quorum:
        besides = f" and {learners} without a vote" * bool(learners)
        return (
            f"{what} needs at least three nodes that vote, and this cluster has {voters}{besides}: "
            "a fault would remove the quorum"
        )
    if membership.spare_votes(membership.endpoints) < 1:
        return (
            f"only {membership.votes(membership.endpoints)} of {voters} voters are in --nodes, too few to be sure that "
            "a fault leaves a quorum: list more, or use --discover"
        )
    return ""


def quorum_risk(log: FaultLog, kind: FaultKind, node: str) -> str:
    """Why this fault would leave no quorum, as a clause; empty if it is safe. A voter that we can't observe may be
    down, so it does not count."""
    membership, missing = log.view.membership, unavailable(log)
    already_away = any(cycle.fault.kind in AWAY for cycle in log.standing(node))
    if kind not in AWAY or already_away or not membership.votes([node]):
        return ""
    left = membership.votes(url for url in membership.endpoints if url != node and url not in missing)
    if left >= membership.quorum:
        return ""
    names = short_names(membership.endpoints)
    states = {url: "not a voter" for url in membership.endpoints if not membership.votes([url])} | missing
    causes = [f"{names[url]} is {state}" for url, state in states.items() if url != node]
    causes += [f"{one.name} is not in --nodes, so it may be down" for one in membership.unlisted if one.voter]
    text = f"only {left} of {len(membership.voters)} voters would be left, and a quorum needs {membership.quorum}"
    return f"{text} ({'; '.join(causes)})" if causes else text
