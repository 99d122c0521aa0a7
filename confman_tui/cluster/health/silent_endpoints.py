"""Lists a server once, if it shows both as an endpoint that has never responded and as a member without an endpoint.

Pure. `Membership` has paired what it can. Two cases are left, in which only the counts are known:

- As many endpoints are silent as members are left over. Those are the same servers.
- The counts differ, but some of these members have been dead from the start, as their peers report. The silent
  endpoints are theirs, as far as they go. A member that was seen alive meanwhile keeps a row and a finding of its own.

The endpoints then stand for the members, under their addresses, and have their votes.

Example: n4 and n5 are dead, and only the address of one of them was given. The rows are that address and ``member-5``.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace

from confman_tui.cluster.health.model import MemberHealth, Role
from confman_tui.cluster.states import UNREACHABLE_STATES, ClusterView


def each_server_once(
    view: ClusterView, polled: Sequence[MemberHealth], unlisted: Sequence[MemberHealth], seen_alive: Collection[str]
) -> list[MemberHealth]:
    """Return the ``polled`` endpoints, and then those of the ``unlisted`` members that none of them stands for.
    ``seen_alive`` has the IDs of the members that a peer has ever reported as alive."""
    membership = view.membership
    if members := membership.at_silent_endpoints:
        votes = {membership.names_by_id[member.id]: member.voter for member in members}
        return _standing_for(polled, membership.silent, votes)

    silent = [url for url in membership.unidentified if url in membership.silent or _has_never_responded(url, view)]
    dead = [member for member in unlisted if member.role is Role.DOWN and member.id not in seen_alive]
    if not (silent and dead):
        return [*polled, *unlisted]
    votes = {member.name: member.voter for member in dead}
    rows = [*polled, *(member for member in unlisted if member not in dead)]
    placeholders = [
        MemberHealth(f"member-{len(rows) + number + 1}", None, Role.DOWN, voter=False, error=dead[0].error)
        for number in range(len(dead) - len(silent))
    ]
    return _standing_for([*rows, *placeholders], [*silent, *(member.name for member in placeholders)], votes)


def _has_never_responded(url: str, view: ClusterView) -> bool:
    """Return whether the endpoint is silent, although the user did not give it: a guessed default port."""
    node = view.node(url)
    return node.state in UNREACHABLE_STATES and node.last_answer is None


def _standing_for(rows: Sequence[MemberHealth], labels: Sequence[str], votes: dict[str, bool]) -> list[MemberHealth]:
    """Give the ``votes`` of some members, which are by name, to the rows with these ``labels``: endpoints, or names of
    placeholders. An endpoint that has just begun to respond does not count as working until it is matched."""
    voting = labels[: sum(votes.values())]
    members = []
    for member in rows:
        label = member.endpoint or member.name
        if label not in labels:
            members.append(member)
            continue
        agrees = False if member.evidence.conflict else None
        standing_in = replace(
            member,
            voter=label in voting,
            is_vote_unknown=0 < len(voting) < len(labels),
            possible_names=tuple(votes),
            evidence=replace(member.evidence, agrees=agrees),
        )
        members.append(standing_in)
    return members
