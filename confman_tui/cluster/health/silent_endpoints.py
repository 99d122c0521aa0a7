"""Lists a server once, if it shows both as an endpoint that has never responded and as a member without an endpoint.

Pure. `Membership` has paired what it can. Two cases are left, in which only the counts are known:

- As many endpoints are silent as members are left over. Those are the same servers.
- The counts differ, but the other nodes report some of these members as dead. If there are enough silent endpoints
  for them, the dead members are at those. The remaining members stay unobserved.

The endpoints then stand for the members, under their addresses, and have their votes.
"""

from collections.abc import Sequence
from dataclasses import replace

from confman_tui.cluster.health.model import MemberHealth, Role
from confman_tui.cluster.states import UNREACHABLE_STATES, ClusterView


def each_server_once(
    view: ClusterView, polled: Sequence[MemberHealth], unlisted: Sequence[MemberHealth]
) -> list[MemberHealth]:
    """Return the ``polled`` endpoints, and then those of the ``unlisted`` members that none of them stands for."""
    membership = view.membership
    if members := membership.at_silent_endpoints:
        votes = {membership.names_by_id[member.id]: member.voter for member in members}
        return _standing_for(polled, membership.silent, votes)

    silent = [url for url in membership.unidentified if url in membership.silent or _has_never_responded(url, view)]
    dead = [member for member in unlisted if member.role is Role.DOWN]
    if not 0 < len(dead) <= len(silent):
        return [*polled, *unlisted]
    others = [member for member in unlisted if member.role is not Role.DOWN]
    return [*_standing_for(polled, silent, {member.name: member.voter for member in dead}), *others]


def _has_never_responded(url: str, view: ClusterView) -> bool:
    """Return whether the endpoint is silent, although the user did not give it: a guessed default port."""
    node = view.node(url)
    return node.state in UNREACHABLE_STATES and node.last_answer is None


def _standing_for(polled: Sequence[MemberHealth], silent: Sequence[str], votes: dict[str, bool]) -> list[MemberHealth]:
    """Give the ``silent`` endpoints the ``votes`` of some members, which are by name. An endpoint that has just begun
    to respond does not count as working until the next member list shows who it is."""
    voting = silent[: sum(votes.values())]
    members = []
    for member in polled:
        if member.endpoint not in silent:
            members.append(member)
            continue
        agrees = False if member.evidence.conflict else None
        standing_in = replace(
            member,
            voter=member.endpoint in voting,
            is_vote_unknown=0 < len(voting) < len(silent),
            possible_names=tuple(votes),
            evidence=replace(member.evidence, agrees=agrees),
        )
        members.append(standing_in)
    return members
