"""Finds members that disagree about the member list, the leader or the data. No I/O."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import combinations, permutations

from confman_tui.cluster.health.findings.health_finding import HealthFinding
from confman_tui.cluster.health.findings.of_cluster import (
    DataDiverged,
    DeposedLeaderServes,
    MemberListsDiffer,
    QuorumDropped,
    RevisionMismatch,
    SeparateClusters,
)
from confman_tui.cluster.health.reports import EndpointReports
from confman_tui.cluster.membership import Membership
from confman_tui.core.quorum import quorum_of
from confman_tui.core.silence import FAILURE_GRACE_S

Conflicts = dict[str, HealthFinding]
"""The contradiction that each member is involved in, by its name."""


class MemberListComparison:
    """Compares the nodes' member lists. A mere difference proves nothing: lagging or cut-off members differ too."""

    def __init__(self) -> None:
        self.pending = False
        """Whether a node's member list has not arrived yet, or a contradiction is not confirmed yet."""
        self._contradicting_since: dict[tuple[str, str], float] = {}
        self._voters: set[str] = set()
        self._departed_voters: set[str] = set()
        """The voters that were seen to leave while a quorum stayed."""

    def compare(self, members: Sequence[EndpointReports], membership: Membership, now: float) -> Conflicts:
        """Return the contradictions that have lasted."""
        self._track_removed_voters({member.raft_id for member in membership.voters if membership.reported})
        listing = [member for member in members if member.poll and member.poll.listed]
        found = {
            (member.name, other.name): (min(member.listed_voters.at, other.listed_voters.at), finding)
            for member, other in permutations(listing, 2)
            if member.listed_voters.raft_ids
            and other.listed_voters.raft_ids
            and (finding := self._contradiction(member, other, now))
        }
        self._contradicting_since = {pair: self._contradicting_since.get(pair, now) for pair in found}
        lasting = {
            pair: finding
            for pair, (read_at, finding) in found.items()
            if read_at > self._contradicting_since[pair] + FAILURE_GRACE_S
        }
        self.pending = not lasting and (bool(found) or any(not member.listed_voters.at for member in listing))
        return {name: lasting[min(lasting)] for pair in lasting for name in pair}

    def _track_removed_voters(self, voters: set[str]) -> None:
        if len(gone := self._voters - voters) < quorum_of(len(self._voters)):
            self._departed_voters |= gone
        self._departed_voters -= voters
        self._voters = voters

    def _contradiction(self, member: EndpointReports, other: EndpointReports, now: float) -> HealthFinding | None:
        """Return how the serving ``member`` contradicts ``other``; None if ``other`` may just be lagging."""
        assert member.poll is not None
        assert other.poll is not None
        own = set(member.listed_voters.raft_ids)
        others = set(other.listed_voters.raft_ids)
        if own == others or not member.poll.leader or not member.serves(now, member.leader_reported_since):
            return None
        if member.poll.leader == other.poll.leader:
            if member.has_applied(other.voters_commit_index) and other.has_applied(member.voters_commit_index):
                return MemberListsDiffer(serving=member.name, other=other.name)
            return None
        # Raft removes one voter at a time. Those dropped all at once could elect a leader of their own.
        dropped = others - own - self._departed_voters
        if other.poll.own_name in dropped and len(dropped) >= quorum_of(len(others)):
            return QuorumDropped(serving=member.name, other=other.name, dropped=len(dropped), listed=len(others))
        return None


class ContradictionFinder:
    """Finds contradictions between members. A data divergence is remembered until the members agree again, because
    their data can't be compared under load."""

    def __init__(self) -> None:
        self.member_lists = MemberListComparison()
        self.hashes: Mapping[str, int] = {}
        """Each member's hash of the data at one revision, by member name."""
        self._revisions: dict[tuple[str, str], RevisionMismatch] = {}
        """By the names of the two members."""

    def compare(
        self, members: Sequence[EndpointReports], membership: Membership, now: float
    ) -> tuple[Conflicts, set[str]]:
        """Return the conflicts by member name, and the names of members whose disagreement may be only momentary."""
        names = {member.name for member in members}
        self._revisions = {pair: seen for pair, seen in self._revisions.items() if names.issuperset(pair)}
        responding = [member for member in members if member.poll and member.poll.leader and not member.poll.proxy]
        suspects = self._members_with_unconfirmed_revisions(responding)
        split, serving_apart = _rival_leaders(responding, now)
        list_conflicts = self.member_lists.compare(members, membership, now)
        if list_conflicts:
            # Two leaders that serve under contradicting lists are no momentary difference, and one finding is enough.
            conflicts = _split_brain_conflicts(responding, split | serving_apart) or list_conflicts
        else:
            suspects |= serving_apart
            conflicts = _deposed_leader_conflicts(responding, split, membership)
            conflicts = conflicts or _split_brain_conflicts(responding, split)
        return self._data_conflicts() | conflicts, suspects

    def _members_with_unconfirmed_revisions(self, responding: Sequence[EndpointReports]) -> set[str]:
        """Compare the revisions of members that name the same leader; return the names of those that may differ."""
        suspects: set[str] = set()
        for first, second in combinations(responding, 2):
            assert first.poll is not None
            assert second.poll is not None
            if first.poll.leader == second.poll.leader and self._compare_revisions(first, second):
                suspects |= {first.name, second.name}
        return suspects

    def _compare_revisions(self, first: EndpointReports, second: EndpointReports) -> bool:
        """Record whether two members differ in revision at one applied index; return True if that is not yet sure."""
        if first.vitals.applied_index != second.vitals.applied_index:
            return False
        # A status reads the two numbers one after the other, so they count only once both are stable.
        still_s = min(member.vitals_at - member.applied_unchanged_since for member in (first, second))
        if first.vitals.revision == second.vitals.revision:
            if still_s > 0:
                self._revisions.pop((first.name, second.name), None)
            return False
        if still_s >= FAILURE_GRACE_S:
            mismatch = RevisionMismatch(first.vitals.applied_index, first.vitals.revision, second.vitals.revision)
            self._revisions[first.name, second.name] = mismatch
        return 0 < still_s < FAILURE_GRACE_S

    def _data_conflicts(self) -> Conflicts:
        pairs: dict[tuple[str, str], RevisionMismatch | None] = dict(self._revisions)
        for first, second in combinations(self.hashes, 2):
            if self.hashes[first] != self.hashes[second]:
                pairs.setdefault((first, second), None)
        if not pairs:
            return {}
        counts = Counter(name for pair in pairs for name in pair)
        odd = tuple(name for name, count in counts.items() if count == max(counts.values()))
        others = tuple(name for name in counts if name not in odd)
        return dict.fromkeys(odd, DataDiverged(diverged=odd, others=others, revisions=next(iter(pairs.values()))))


def _rival_leaders(responding: Sequence[EndpointReports], now: float) -> tuple[set[str], set[str]]:
    """Return the names of leaders that serve at the same time: (for too long to be of one cluster, only briefly)."""
    split: set[str] = set()
    serving_apart: set[str] = set()
    # A node that names an old leader may be served through it, since that one forwards to its successor.
    leaders = [(member, member.poll.leader) for member in responding if member.poll and member.poll.role == "leader"]
    for (first, named_by_first), (second, named_by_second) in combinations(leaders, 2):
        if named_by_first == named_by_second:
            continue
        since = max(first.leader_reported_since, second.leader_reported_since)
        # In one cluster, no read can succeed through a leader after its successor was elected.
        if min(first.served_at, second.served_at) > since + FAILURE_GRACE_S:
            split |= {first.name, second.name}
        elif first.serves(now, since) and second.serves(now, since):
            serving_apart |= {first.name, second.name}
    return split, serving_apart


def _deposed_leader_conflicts(
    responding: Sequence[EndpointReports], leaders: set[str], membership: Membership
) -> Conflicts:
    """Return a conflict for each of these serving leaders that the majority does not follow. Only without terms: there,
    a server that has missed its own replacement stays active and serves what it has."""
    polls = {member.name: member.poll for member in responding if member.poll and member.poll.term is None}
    followed = [
        name
        for name in leaders & polls.keys()
        if membership.spare_votes(poll.node for poll in polls.values() if poll.leader == polls[name].leader) >= 0
    ]
    if len(followed) != 1 or any(poll.has_only_role for poll in polls.values()):
        return {}
    return {name: DeposedLeaderServes(deposed=name, followed=followed[0]) for name in leaders.difference(followed)}


def _split_brain_conflicts(responding: Sequence[EndpointReports], leaders: set[str]) -> Conflicts:
    """Return a conflict for each of these serving leaders, given by name, and for the members that follow them."""
    named = {member.poll.leader for member in responding if member.poll and member.name in leaders}
    members = [member for member in responding if member.poll and member.poll.leader in named]
    halves: dict[str | None, list[str]] = {}
    for member in members:
        halves.setdefault(member.poll.leader if member.poll else None, []).append(member.name)
    finding = SeparateClusters(halves=tuple(tuple(names) for names in halves.values()))
    return {member.name: finding for member in members}
