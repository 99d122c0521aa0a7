"""Computes the cluster's health, failure tolerance and findings from the evidence about each member. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cache
from itertools import combinations
from typing import Final

from confman_tui.cluster.health.findings import of_members
from confman_tui.cluster.health.findings.of_cluster import (
    NewConnectionsFail,
    NothingApplied,
    NoWorkingLeader,
    ReadsFail,
    TooManyVotersDown,
)
from confman_tui.cluster.health.findings.of_unobserved import NoVoterObserved
from confman_tui.cluster.health.model import (
    ClusterHealth,
    HealthFinding,
    MemberHealth,
    Problem,
    Role,
    Severity,
    as_sentence,
)
from confman_tui.core.quorum import quorum_of

_MAX_VOTERS_FOR_EXACT_SEARCH: Final = 9
"""In larger clusters a voter with a broken link simply counts as failed: the exact search is exponential."""


def assess(
    at: float,
    members: Sequence[MemberHealth],
    *,
    has_leader: bool,
    may_serve: bool = False,
    contradictions: Iterable[HealthFinding] = (),
    other_findings: Iterable[HealthFinding] = (),
    counted_voters: int | None = None,
    unlisted_leader: HealthFinding | None = None,
    lost_quorum: HealthFinding | None = None,
    nothing_commits: HealthFinding | None = None,
) -> ClusterHealth:
    """Return the cluster's health from the evidence about all members, including those that are not polled.
    ``may_serve``: a request has succeeded since the members' states last changed, or the first check is still pending.
    Unreachable members are then no evidence of an outage. ``counted_voters`` is the size of a list without IDs.
    ``unlisted_leader`` says that a member without an endpoint may lead; only a known lack of quorum outweighs it.
    ``lost_quorum`` says that there is no quorum, for a cluster whose voters are unknown. ``nothing_commits`` is the
    outage unless another one explains it."""
    known = ClusterHealth(at, tuple(members), tuple(other_findings), counted_voters=counted_voters)
    failures = list(contradictions)
    outage = _outage_finding(known, has_leader, may_serve)
    lacks_quorum = outage is not None and outage.kind is Problem.NO_QUORUM and not known.size_assumed
    if unlisted_leader is not None and outage is not None and not lacks_quorum:
        outage = unlisted_leader
    if lost_quorum is not None and outage is not None and known.size_unknown:
        outage = lost_quorum
    if outage is None:
        outage = nothing_commits
    if outage is not None:
        failures.append(outage)
    follows_unlisted = unlisted_leader is not None and any(member.role is Role.FOLLOWER for member in members)
    findings = [
        *failures,
        *(finding for member in members for finding in _member_findings(member, has_leader or follows_unlisted)),
        *(_broken_link_findings(members) if has_leader else ()),
        *known.findings,
    ]
    health = replace(known, findings=_worst_first(findings))
    return health if failures or not has_leader else _with_failure_tolerance(health)


def _worst_first(findings: Sequence[HealthFinding]) -> tuple[HealthFinding, ...]:
    """Sort the findings. If no member applies anything, that is said once, and not of each."""
    if any(isinstance(finding, NothingApplied) for finding in findings):
        findings = [finding for finding in findings if type(finding) is not of_members.MemberStalled]

    def rank(finding: HealthFinding) -> tuple[int, bool]:
        return list(Severity).index(finding.severity), finding.kind is not Problem.ALARM

    return tuple(sorted(findings, key=rank))


def _with_failure_tolerance(health: ClusterHealth) -> ClusterHealth:
    members = health.members
    non_voters = health.unidentified_non_voters
    catching_up = [member.name for member in members if member.evidence.catching_up]
    return replace(
        health,
        tolerates=0 if health.size_unknown else max(0, failure_tolerance(members, non_voters=non_voters)),
        tolerates_at_most=max(0, failure_tolerance(members, catching_up, optimistic=True, non_voters=non_voters)),
    )


def failure_tolerance(
    members: Sequence[MemberHealth],
    assumed_failed: Collection[str] = (),
    *,
    optimistic: bool = False,
    non_voters: int = 0,
) -> int:
    """Return how many more voters may fail and leave a working, fully connected quorum; -1 if there is none. All links
    are required because a partly connected quorum can fail to elect a leader, if its only fully connected member has
    the shortest log. ``assumed_failed`` names members to count as failed. Any ``non_voters`` of the possible voters,
    except the leader, may lack a vote: the worst choice counts. ``optimistic`` takes the best choice instead, and
    counts unknown members and links as working."""
    voters = [member for member in members if member.voter]
    quorum = quorum_of(len(voters) - non_voters)
    working = [voter for voter in voters if (voter.works is not False if optimistic else voter.works)]
    names = frozenset(member.name for member in working).difference(assumed_failed)
    doubtful = {member.name for member in voters if member.role is not Role.LEADER}
    wasted = max(0, non_voters - len(doubtful - names)) if optimistic else non_voters
    wasted = min(wasted, len(doubtful & names))
    broken = _broken_links(working, names, optimistic)
    if not broken or len(names) > _MAX_VOTERS_FOR_EXACT_SEARCH:
        return max(-1, len(names.difference(*broken)) - wasted - quorum)
    quorums = [set(group) for group in combinations(names, quorum) if not any(link <= set(group) for link in broken)]

    @cache
    def spare(left: frozenset[str]) -> int:
        intact = next((group for group in quorums if group <= left), None)
        return -1 if intact is None else 1 + min(spare(left - {name}) for name in intact)

    choices = [spare(names.difference(without_vote)) for without_vote in combinations(doubtful & names, wasted)]
    return max(choices) if optimistic else min(choices)


def _broken_links(members: Iterable[MemberHealth], among: frozenset[str], optimistic: bool) -> set[frozenset[str]]:
    """Return the pairs of names whose link is down or, unless ``optimistic``, not confirmed."""
    return {
        frozenset((member.name, peer))
        for member in members
        for peer in (*member.evidence.cut_from, *(() if optimistic else member.evidence.unconfirmed_links))
        if {member.name, peer} <= among
    }


def _outage_finding(health: ClusterHealth, has_leader: bool, may_serve: bool) -> HealthFinding | None:
    """Return the outage, if any. Voters are counted first: a leader without a quorum claims to lead for seconds."""
    members = health.members
    voters = [member for member in members if member.voter]
    if not voters:
        # An etcd learner lists no members, and keeps naming a leader that is gone.
        return NoVoterObserved()
    if may_serve or any(member.evidence.conflict for member in members):
        return None
    quorum = quorum_of(health.voter_count)
    if (no_quorum := _no_quorum_finding(health, voters, quorum)) is not None:
        return no_quorum
    spare_voters = _spare_voters(voters, quorum)
    if failing := _members_whose_failing_reads_are_an_outage(members, spare_voters, has_leader or len(voters) == 1):
        return _not_serving_finding(failing)
    if has_leader and (nothing_applied := _nothing_applied_finding(voters)) is not None:
        return nothing_applied
    if spare_voters < 0 or not (has_leader or _may_hide_leader(voters, quorum)):
        has_advice = any(member.evidence.not_ready_advice for member in members)
        return NoWorkingLeader(has_leader=has_leader, has_advice_on_members=has_advice)
    return None


def _spare_voters(voters: Sequence[MemberHealth], quorum: int) -> int:
    """Return the number of voters that may work, minus the quorum."""
    spare = sum(map(_may_replicate, voters)) - quorum
    if all(_may_replicate(voter) or _only_fails_to_apply(voter) for voter in voters):
        return max(0, spare)  # the leader has committed, so a majority stores what it does not apply
    return spare


def _nothing_applied_finding(voters: Sequence[MemberHealth]) -> HealthFinding | None:
    if any(voter.works for voter in voters):
        return None
    stalled_leaders = [voter for voter in voters if voter.role is Role.LEADER and voter.evidence.progresses is False]
    return NothingApplied(waiting_on=(stalled_leaders[0].name,)) if stalled_leaders else None


def _may_replicate(voter: MemberHealth) -> bool:
    # A voter that accepts no new connection still replicates over its old ones.
    return voter.works is not False or bool(voter.evidence.connect_error)


def _only_fails_to_apply(voter: MemberHealth) -> bool:
    evidence = voter.evidence
    is_served = evidence.serves is not False and not evidence.leader_contact_error
    return voter.role is Role.FOLLOWER and evidence.progresses is False and is_served


def _no_quorum_finding(health: ClusterHealth, voters: Sequence[MemberHealth], quorum: int) -> HealthFinding | None:
    down = sum(voter.role is Role.DOWN for voter in voters)
    if len(voters) - down >= quorum or health.size_unknown:
        return None
    return TooManyVotersDown(
        down=down,
        total=len(voters),
        needed=quorum,
        includes_non_voters=bool(health.unidentified_non_voters),
        timed_out=any(voter.timed_out for voter in voters),
        returns_errors=any(voter.returns_errors for voter in voters),
    )


def _members_whose_failing_reads_are_an_outage(
    members: Sequence[MemberHealth], spare_voters: int, has_leader: bool
) -> list[MemberHealth]:
    """Return the members that don't serve, or none if the cluster works without them."""
    failing = [member for member in members if member.evidence.serves is False]
    # An endpoint whose status hangs can't be matched to its member, so it may be the leader's or any other voter's.
    unmatched = sum(member.role is Role.UNKNOWN and not member.voter for member in failing)
    leader_or_quorum_fails = any(member.role is Role.LEADER for member in failing) or (
        unmatched and unmatched > spare_voters
    )
    none_serves = not any(member.evidence.serves for member in members)
    return failing if (leader_or_quorum_fails and none_serves) or (spare_voters < 0 and has_leader) else []


def _may_hide_leader(voters: Sequence[MemberHealth], quorum: int) -> bool:
    return sum(member.evidence.refuses_polls for member in voters) >= quorum


def _not_serving_finding(failing: Sequence[MemberHealth]) -> HealthFinding:
    names = tuple(member.name for member in failing)
    evidence = failing[0].evidence
    if all(member.evidence.connect_error for member in failing):
        return NewConnectionsFail(failing=names, error=evidence.connect_error)
    advice = as_sentence(evidence.read_advice) if evidence.read_error else ""
    return ReadsFail(failing=names, error=evidence.read_error, system_advice=advice)


def _member_findings(member: MemberHealth, has_leader: bool) -> Iterator[HealthFinding]:
    about = (member.name,)
    evidence = member.evidence
    if evidence.refuses_polls:
        yield of_members.MemberRefusesPolls(members=about, error=member.error)
    elif member.role is Role.DOWN or evidence.responds is False:
        yield of_members.MemberDown(
            members=about,
            error=member.error,
            still_leads=member.role is Role.LEADER,
            timed_out=member.timed_out,
            returns_errors=member.returns_errors,
        )
    elif evidence.conflict or not (has_leader or member.role is Role.UNKNOWN or evidence.not_ready_advice):
        return
    elif evidence.connect_error:
        yield of_members.MemberRefusesConnections(members=about, condition=member.problem_text)
    elif evidence.leader_contact_error:
        yield of_members.MemberOutOfReach(members=about, condition=member.problem_text)
    elif False in (evidence.serves, evidence.progresses) and not evidence.not_ready_advice:
        yield _stalled_finding(member)
    elif member.error:
        advice = as_sentence(evidence.not_ready_advice)
        yield of_members.MemberNotReady(members=about, error=member.error, system_advice=advice)


def _stalled_finding(member: MemberHealth) -> HealthFinding:
    error = member.evidence.read_error if member.evidence.serves is False else ""
    advice = as_sentence(member.evidence.read_advice) if error else ""
    is_learner = member.role is Role.LEARNER or (bool(member.id) and not member.voter)
    return of_members.MemberStalled(
        members=(member.name,),
        severity=Severity.WARNING if is_learner else Severity.DEGRADED,
        condition=member.problem_text,
        read_error=error,
        may_be_restoring=member.evidence.may_be_restoring,
        system_advice=advice,
    )


def _broken_link_findings(members: Sequence[MemberHealth]) -> Iterator[HealthFinding]:
    for first, second in combinations((member for member in members if member.role is not Role.DOWN), 2):
        if second.name in first.evidence.cut_from or first.name in second.evidence.cut_from:
            yield of_members.PeerLinkDown(members=(first.name, second.name))
