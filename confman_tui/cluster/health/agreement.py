"""Finds members that disagree about the member list, the leader or the data. No I/O.

- Member lists: a serving member lists other voters than another member, and lag does not explain that. (A member
  "serves" if a linearizable request through it has succeeded recently.)
- Leaders: two leaders serve at the same time.
- Data: two members have different revisions at the same applied index, or different hashes at the same revision.

Members are polled at different moments, and may lag, so their polls often differ briefly. Such a difference becomes a
"conflict", with a health finding, only when it has lasted for `FAILURE_GRACE_S`. Until then its members are at most
"suspects".

`EndpointReports.serves` also takes the time since which a member has named its present leader. That time only tells
"fails" from "unknown", and this module counts both as not serving.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import combinations, permutations
from typing import NamedTuple

from msgspec import structs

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

_Pair = tuple[str, str]
"""The names of two members."""


class _ListContradiction(NamedTuple):
    finding: HealthFinding
    read_at: float
    """When the older of the two member lists was read."""


class MemberListComparison:
    """Compares the nodes' member lists. A mere difference proves nothing: lagging or cut-off members differ too."""

    def __init__(self) -> None:
        self.pending = False
        """Whether a node's member list has not arrived yet, or a contradiction is not confirmed yet."""
        self._contradicting_since: dict[_Pair, float] = {}
        self._voters: set[str] = set()
        self._departed_voters: set[str] = set()
        """The voters that were seen to leave while a quorum stayed."""

    def compare(self, members: Sequence[EndpointReports], membership: Membership, now: float) -> Conflicts:
        """Return the contradictions that both members' lists still show `FAILURE_GRACE_S` after they were first seen.
        All members that are involved in any of them get the same finding."""
        self._track_removed_voters({member.raft_id for member in membership.voters if membership.reported})
        listing = [member for member in members if member.poll and member.poll.listed]
        contradictions = self._contradictions_among(listing, now)
        self._contradicting_since = {pair: self._contradicting_since.get(pair, now) for pair in contradictions}

        lasting = []
        for pair, contradiction in contradictions.items():
            if contradiction.read_at > self._contradicting_since[pair] + FAILURE_GRACE_S:
                lasting.append(pair)
        if not lasting:
            self.pending = bool(contradictions) or any(not member.listed_voters.at for member in listing)
            return {}

        self.pending = False
        began_at = min(self._contradicting_since[pair] for pair in lasting)
        finding = structs.replace(contradictions[min(lasting)].finding, began_at=began_at)
        conflicts: Conflicts = {}
        for name, other_name in lasting:
            conflicts[name] = finding
            conflicts[other_name] = finding
        return conflicts

    def _contradictions_among(self, members: Sequence[EndpointReports], now: float) -> dict[_Pair, _ListContradiction]:
        contradictions = {}
        with_voters = [member for member in members if member.listed_voters.raft_ids]
        for member, other in permutations(with_voters, 2):
            if finding := self._contradiction(member, other, now):
                read_at = min(member.listed_voters.at, other.listed_voters.at)
                contradictions[member.name, other.name] = _ListContradiction(finding, read_at)
        return contradictions

    def _track_removed_voters(self, voters: set[str]) -> None:
        gone = self._voters - voters
        if len(gone) < quorum_of(len(self._voters)):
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
            # Lag is ruled out once each has applied the log up to where the other reported its list.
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
        self._revisions: dict[_Pair, RevisionMismatch] = {}
        """The confirmed differences in revision."""
        self._revisions_differ_since: float | None = None
        """When the first of these showed."""

    def compare(
        self, members: Sequence[EndpointReports], membership: Membership, now: float
    ) -> tuple[Conflicts, set[str]]:
        """Return the conflicts by member name, and the names of members whose disagreement may be only momentary."""
        names = {member.name for member in members}
        self._revisions = {pair: mismatch for pair, mismatch in self._revisions.items() if names.issuperset(pair)}
        responding = [member for member in members if member.poll and member.poll.leader and not member.poll.proxy]
        suspects = self._members_with_unconfirmed_revisions(responding)
        lasting_rivals, brief_rivals = _rival_leaders(responding, now)
        list_conflicts = self.member_lists.compare(members, membership, now)
        if list_conflicts:
            # Two leaders that serve under contradicting lists are no momentary difference, and one finding is enough.
            conflicts = _split_brain_conflicts(responding, lasting_rivals | brief_rivals) or list_conflicts
        else:
            suspects |= brief_rivals
            conflicts = _deposed_leader_conflicts(responding, lasting_rivals, membership)
            conflicts = conflicts or _split_brain_conflicts(responding, lasting_rivals)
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
        stable_s = min(member.vitals_at - member.applied_unchanged_since for member in (first, second))
        if first.vitals.revision == second.vitals.revision:
            if stable_s > 0:
                self._revisions.pop((first.name, second.name), None)
            return False
        if stable_s >= FAILURE_GRACE_S:
            mismatch = RevisionMismatch(first.vitals.applied_index, first.vitals.revision, second.vitals.revision)
            if not self._revisions:
                self._revisions_differ_since = max(first.applied_unchanged_since, second.applied_unchanged_since)
            self._revisions[first.name, second.name] = mismatch
        return 0 < stable_s < FAILURE_GRACE_S

    def _data_conflicts(self) -> Conflicts:
        """Return a conflict for the members whose data differs from that of the most other members. If A differs from
        B and from C, that is A. If only A and B are known to differ, it is both."""
        differing: dict[_Pair, RevisionMismatch | None] = dict(self._revisions)
        for first, second in combinations(self.hashes, 2):
            if self.hashes[first] != self.hashes[second]:
                differing.setdefault((first, second), None)
        if not differing:
            return {}

        differences_by_name = Counter[str]()
        for pair in differing:
            differences_by_name.update(pair)
        max_differences = max(differences_by_name.values())
        diverged = tuple(name for name, count in differences_by_name.items() if count == max_differences)
        others = tuple(name for name in differences_by_name if name not in diverged)
        first_mismatch = next(iter(differing.values()))
        began_at = self._revisions_differ_since if self._revisions else None
        finding = DataDiverged(diverged=diverged, others=others, revisions=first_mismatch, began_at=began_at)
        return dict.fromkeys(diverged, finding)


def _rival_leaders(responding: Sequence[EndpointReports], now: float) -> tuple[set[str], set[str]]:
    """Find members that each claim to lead, and serve at the same time. Return their names as (lasting, brief).

    Two rivals are lasting if both still served a request more than `FAILURE_GRACE_S` after the later one began to
    lead. Otherwise they are brief: they may be an old and a new leader that were polled at different moments.
    """
    lasting_rivals: set[str] = set()
    brief_rivals: set[str] = set()
    # Followers are left out. One that still names the old leader may serve too, because the old leader forwards its
    # requests to the new one.
    leaders = [(member, member.poll.leader) for member in responding if member.poll and member.poll.role == "leader"]
    for (first, named_by_first), (second, named_by_second) in combinations(leaders, 2):
        if named_by_first == named_by_second:
            continue
        since = max(first.leader_reported_since, second.leader_reported_since)
        # In one cluster, no read can succeed through a leader after its successor was elected.
        if min(first.served_at, second.served_at) > since + FAILURE_GRACE_S:
            lasting_rivals |= {first.name, second.name}
        elif first.serves(now, since) and second.serves(now, since):
            brief_rivals |= {first.name, second.name}
    return lasting_rivals, brief_rivals


def _deposed_leader_conflicts(
    responding: Sequence[EndpointReports], leaders: set[str], membership: Membership
) -> Conflicts:
    """Return a conflict for each of these serving leaders that the majority does not follow. This applies only to
    systems that report no terms: there, a server that has missed its own replacement stays active and serves what it
    has."""
    polls = {member.name: member.poll for member in responding if member.poll and member.poll.term is None}
    followed_by_majority = []
    for name in leaders & polls.keys():
        supporters = [poll.node for poll in polls.values() if poll.leader == polls[name].leader]
        if membership.spare_votes(supporters) >= 0:
            followed_by_majority.append(name)
    # If a status has only a role and names no leader, whom that node follows is our assumption, and proves nothing.
    is_support_assumed = any(poll.has_only_role for poll in polls.values())
    if len(followed_by_majority) != 1 or is_support_assumed:
        return {}
    deposed = leaders.difference(followed_by_majority)
    began_at = _rivalry_since(responding, leaders)
    return {
        name: DeposedLeaderServes(deposed=name, followed=followed_by_majority[0], began_at=began_at) for name in deposed
    }


def _rivalry_since(responding: Sequence[EndpointReports], leaders: set[str]) -> float | None:
    """Return when the second of these leaders began to lead; None unless there are two."""
    leading_since = sorted(member.leader_reported_since for member in responding if member.name in leaders)
    return leading_since[1] if len(leading_since) > 1 else None


def _split_brain_conflicts(responding: Sequence[EndpointReports], leaders: set[str]) -> Conflicts:
    """Return a conflict for each of these serving leaders, given by name, and for the members that follow them."""
    reported_leaders = {member.poll.leader for member in responding if member.poll and member.name in leaders}
    involved = []
    names_by_leader: dict[str | None, list[str]] = {}
    for member in responding:
        if member.poll and member.poll.leader in reported_leaders:
            involved.append(member.name)
            names_by_leader.setdefault(member.poll.leader, []).append(member.name)
    halves = tuple(tuple(names) for names in names_by_leader.values())
    return dict.fromkeys(involved, SeparateClusters(halves=halves, began_at=_rivalry_since(responding, leaders)))
