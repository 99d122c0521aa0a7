"""Describes changes to a cluster's member list, and what the configured endpoints can't show of it. No I/O."""

from collections.abc import Iterator, Mapping
from types import MappingProxyType

from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import Fact, FactKind
from confman_tui.core.text.numbers import plural_s
from confman_tui.systems.members import RaftMember


def membership_changes(
    before: Membership, after: Membership, at: float, uncertainty_s: float = 0.0
) -> tuple[Fact, ...]:
    """Return an event (`Fact`) for each difference between two memberships; none unless the cluster reported both."""
    if not (before.reported and after.reported):
        return ()
    voters = len(after.voters)
    size = f"{voters} voter{plural_s(voters)}, quorum {after.quorum}"
    return tuple(
        Fact(kind, at, member.label if member else None, None, f"{text}; {size}", uncertainty_s, at)
        for kind, member, text in _differences(before, after)
    )


def _differences(before: Membership, after: Membership) -> Iterator[tuple[FactKind, RaftMember | None, str]]:
    """Yield (kind, affected member, description) for each change."""
    if set(before.identity).isdisjoint(after.identity):
        yield FactKind.CLUSTER_REPLACED, None, "the endpoints now belong to a different cluster, restored or recreated"
        return
    previous = {member.id: member for member in before.members}
    for member in after.members:
        old = previous.pop(member.id, None)
        if old is None:
            role = "voter" if member.voter else "learner"
            yield FactKind.MEMBER_ADDED, member, f"member {member.name} added as a {role}"
            continue
        if (old.name, old.address) != (member.name, member.address):
            yield FactKind.MEMBER_UPDATED, member, f"member {old.name} is now {member.name} at {member.address}"
        if member.voter and not old.voter:
            yield FactKind.MEMBER_PROMOTED, member, f"member {member.name} promoted to voter"
        elif old.voter and not member.voter:
            yield FactKind.MEMBER_DEMOTED, member, f"member {member.name} lost its vote"
    for member in previous.values():
        yield FactKind.MEMBER_REMOVED, member, f"member {member.name} removed"


def limitations(membership: Membership, *, names: Mapping[str, str] = MappingProxyType({})) -> Iterator[str]:
    """Yield a sentence for each thing that can't be observed or used with the configured endpoints, such as a member
    without an endpoint."""
    if membership.unreadable:
        yield f"the membership can't be read, so the quorum is unknown and no fault is safe ({membership.unreadable})"
    if membership.counted and membership.unlisted:
        yield (
            f"no endpoint for {len(membership.unlisted)} of {len(membership.members)} members, so their state and data "
            "are not checked; add them to --nodes"
        )
    elif unlisted := membership.unlisted:
        remedy = membership.advice_on_unlisted
        yield (
            f"no endpoint for {len(unlisted)} of {len(membership.members)} members "
            f"({', '.join(member.label for member in unlisted)}), so their state and data are not checked; {remedy}"
        )
    for url in membership.proxies:
        name = names.get(url, url)
        if url in membership.balancers:
            yield f"{name} is a load balancer or proxy, not a member: different members respond through it"
        else:
            yield f"{name} is a client agent, not a server: it forwards requests and reports no term"
    for member in membership.members:
        if member.endpoint is not None and not member.voter:
            yield f"{names.get(member.endpoint, member.endpoint)} is a learner: it has no vote and gets no load"
