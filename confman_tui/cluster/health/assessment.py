"""Computes the cluster's health from the evidence about each member. Pure.

`assess` takes three steps:

1. It looks for an "outage": the one finding that says why the cluster as a whole does not work, such as no quorum.
2. It adds the findings about single members and the links between them.
3. If there is a leader, and no outage or contradiction, it computes how many more voters may fail.

Much of the evidence has three values: True, False, and None for unknown. So ``is False`` means "was seen to fail",
and ``is not False`` means "may work".
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cache
from itertools import combinations
from typing import Final

from confman_tui.cluster.health.findings import of_members
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem, Severity
from confman_tui.cluster.health.findings.of_cluster import (
    NewConnectionsFail,
    NothingApplied,
    NoWorkingLeader,
    ReadsFail,
    TooManyVotersDown,
)
from confman_tui.cluster.health.findings.of_unobserved import NoVoterObserved
from confman_tui.cluster.health.model import ClusterHealth, MemberHealth, Role, as_sentence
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

    ``may_serve`` says that a request has succeeded since the members' states last changed, or that the first check is
    still pending. Unreachable members are then no evidence of an outage. ``counted_voters`` is the number of voters
    in a member list that has no IDs.

    The caller may offer three findings as the outage:

    - ``nothing_commits`` is used if no other outage is found.
    - ``lost_quorum`` replaces the outage that is found, if the cluster's voters are unknown.
    - ``unlisted_leader`` (a member without an endpoint may lead) replaces any outage but a known lack of quorum.
    """
    known = ClusterHealth(at, tuple(members), tuple(other_findings), counted_voters=counted_voters)
    failures = list(contradictions)

    outage = _outage_finding(known, has_leader, may_serve)
    if outage is None:
        outage = nothing_commits
    elif lost_quorum is not None and known.size_unknown:
        outage = lost_quorum
    elif unlisted_leader is not None:
        surely_lacks_quorum = outage.problem is Problem.NO_QUORUM and not known.size_assumed
        if not surely_lacks_quorum:
            outage = unlisted_leader
    if outage is not None:
        failures.append(outage)

    findings = list(failures)
    # A leader without an endpoint can't be polled, but its followers show that it is there.
    follows_unlisted = unlisted_leader is not None and any(member.role is Role.FOLLOWER for member in members)
    for member in members:
        findings += _member_findings(member, has_leader or follows_unlisted)
    if has_leader:
        findings += _broken_link_findings(members)
    findings += known.findings

    health = replace(known, findings=_worst_first(findings))
    if failures or not has_leader:
        return health
    return _with_failure_tolerance(health)


def _worst_first(findings: Sequence[HealthFinding]) -> tuple[HealthFinding, ...]:
    """Sort the findings by severity, with alarms first among equals. If no member applies anything, drop the findings
    that say so of single members."""
    if any(isinstance(finding, NothingApplied) for finding in findings):
        findings = [finding for finding in findings if type(finding) is not of_members.MemberStalled]

    def rank(finding: HealthFinding) -> tuple[int, bool]:
        return list(Severity).index(finding.severity), finding.problem is not Problem.ALARM

    return tuple(sorted(findings, key=rank))


def _with_failure_tolerance(health: ClusterHealth) -> ClusterHealth:
    """Add how many more voters may fail: at least, and at most."""
    members = health.members
    non_voters = health.unidentified_non_voters
    at_least = 0 if health.size_unknown else failure_tolerance(members, non_voters=non_voters)
    at_most = failure_tolerance(members, health.catching_up, optimistic=True, non_voters=non_voters)
    return replace(health, tolerates=max(0, at_least), tolerates_at_most=max(0, at_most))


def failure_tolerance(
    members: Sequence[MemberHealth],
    assumed_failed: Collection[str] = (),
    *,
    optimistic: bool = False,
    non_voters: int,
) -> int:
    """Return how many more voters may fail and leave a working, fully connected quorum; -1 if there is none.

    All links within the quorum are required, because a partly connected one can fail to elect a leader: its only
    fully connected member may have the shortest log. Example: A, B and C work, but the link between A and B is down.
    The quorums are {A, C} and {B, C}. Neither survives the failure of C, so the result is 0.

    ``assumed_failed`` names members to count as failed. ``non_voters`` says how many of the possible voters have no
    vote, when it is unknown which; the leader certainly has one. The worst choice of them counts. ``optimistic``
    takes the best choice instead, and counts unknown members and links as working.
    """
    voters = [member for member in members if member.voter]
    quorum = quorum_of(len(voters) - non_voters)
    if optimistic:
        working = [voter for voter in voters if voter.works is not False]
    else:
        working = [voter for voter in voters if voter.works]
    working_names = frozenset(member.name for member in working).difference(assumed_failed)

    # At worst, the members without a vote are working ones. At best, they are the ones that have failed anyway.
    may_lack_vote = {member.name for member in voters if member.role is not Role.LEADER}
    working_non_voters = non_voters
    if optimistic:
        working_non_voters = max(0, non_voters - len(may_lack_vote - working_names))
    working_non_voters = min(working_non_voters, len(may_lack_vote & working_names))

    broken_links = _broken_links(working, working_names, optimistic)
    if not broken_links or len(working_names) > _MAX_VOTERS_FOR_EXACT_SEARCH:
        fully_connected = working_names.difference(*broken_links)
        return max(-1, len(fully_connected) - working_non_voters - quorum)

    quorums = _connected_groups(working_names, quorum, broken_links)

    @cache
    def tolerance_of(remaining: frozenset[str]) -> int:
        intact_quorum = next((group for group in quorums if group <= remaining), None)
        if intact_quorum is None:
            return -1
        # To leave no quorum, a member of this one must fail. Try each of them.
        return 1 + min(tolerance_of(remaining - {name}) for name in intact_quorum)

    choices_of_non_voters = combinations(may_lack_vote & working_names, working_non_voters)
    tolerances = [tolerance_of(working_names.difference(choice)) for choice in choices_of_non_voters]
    return max(tolerances) if optimistic else min(tolerances)


def _connected_groups(names: frozenset[str], size: int, broken_links: set[frozenset[str]]) -> list[set[str]]:
    """Return each group of ``size`` members that has no broken link within it."""
    groups = []
    for combination in combinations(names, size):
        group = set(combination)
        if not any(link <= group for link in broken_links):
            groups.append(group)
    return groups


def _broken_links(members: Iterable[MemberHealth], among: frozenset[str], optimistic: bool) -> set[frozenset[str]]:
    """Return the pairs of names whose link is down or, unless ``optimistic``, not confirmed."""
    broken = set()
    for member in members:
        peers = list(member.evidence.cut_from)
        if not optimistic:
            peers += member.evidence.unconfirmed_links
        for peer in peers:
            link = frozenset((member.name, peer))
            if link <= among:
                broken.add(link)
    return broken


def _outage_finding(health: ClusterHealth, has_leader: bool, may_serve: bool) -> HealthFinding | None:
    """Return the outage, if any. Voters are counted first: a leader without a quorum claims to lead for seconds."""
    members = health.members
    voters = [member for member in members if member.voter]
    if not voters:
        # An etcd learner lists no members, and keeps naming a leader that is gone.
        return NoVoterObserved()
    members_contradict = any(member.evidence.conflict for member in members)  # which has a finding of its own
    if may_serve or members_contradict:
        return None

    quorum = quorum_of(health.voter_count)
    no_quorum = _no_quorum_finding(health, voters, quorum)
    if no_quorum is not None:
        return no_quorum

    spare_voters = _spare_voters(voters, quorum)
    failing = _members_whose_failing_reads_are_an_outage(members, spare_voters, has_leader or len(voters) == 1)
    if failing:
        return _not_serving_finding(failing)

    if has_leader:
        nothing_applied = _nothing_applied_finding(voters)
        if nothing_applied is not None:
            return nothing_applied

    if spare_voters < 0 or not (has_leader or _may_hide_leader(voters, quorum)):
        has_advice = any(member.evidence.not_ready_advice for member in members)
        return NoWorkingLeader(has_leader=has_leader, has_advice_on_members=has_advice)
    return None


def _spare_voters(voters: Sequence[MemberHealth], quorum: int) -> int:
    """Return the number of voters that may work, minus the quorum."""
    spare = sum(map(_may_replicate, voters)) - quorum
    if all(_may_replicate(voter) or _only_fails_to_apply(voter) for voter in voters):
        # The entries that these followers fail to apply were committed, so a majority stores them: there is a quorum.
        return max(0, spare)
    return spare


def _nothing_applied_finding(voters: Sequence[MemberHealth]) -> HealthFinding | None:
    """Return a finding if the leader makes no progress, and no voter is known to work."""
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
    quorum_may_fail = unmatched > max(0, spare_voters)
    leader_fails = any(member.role is Role.LEADER for member in failing)
    none_serves = not any(member.evidence.serves for member in members)
    if none_serves and (leader_fails or quorum_may_fail):
        return failing
    if has_leader and spare_voters < 0:
        return failing
    return []


def _may_hide_leader(voters: Sequence[MemberHealth], quorum: int) -> bool:
    """Return whether the voters that refuse our polls are enough to have a leader that we can't see."""
    return sum(member.evidence.refuses_polls for member in voters) >= quorum


def _not_serving_finding(failing: Sequence[MemberHealth]) -> HealthFinding:
    names = tuple(member.name for member in failing)
    evidence = failing[0].evidence
    if all(member.evidence.connect_error for member in failing):
        return NewConnectionsFail(failing=names, error=evidence.connect_error)
    advice = as_sentence(evidence.read_advice) if evidence.read_error else ""
    return ReadsFail(failing=names, error=evidence.read_error, system_advice=advice)


def _member_findings(member: MemberHealth, has_leader: bool) -> Iterator[HealthFinding]:
    """Yield the first finding that applies to the member, if any does."""
    about = (member.name,)
    evidence = member.evidence
    # Without a leader, a sound member is not ready and serves nothing either.
    may_only_lack_leader = not (has_leader or member.role is Role.UNKNOWN or evidence.not_ready_advice)
    if evidence.refuses_polls:
        yield of_members.MemberRefusesPolls(members=about, error=member.error)
    elif member.role is Role.DOWN or evidence.responds is False:
        yield of_members.MemberDown(
            members=about,
            error=member.error,
            still_leads=member.role is Role.LEADER,
            possible_names=member.possible_names,
            timed_out=member.timed_out,
            returns_errors=member.returns_errors,
        )
    elif evidence.conflict or may_only_lack_leader:
        return  # that is a problem of the cluster, not of this member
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
        is_log_stuck=member.evidence.progresses is False,
        system_advice=advice,
    )


def _broken_link_findings(members: Sequence[MemberHealth]) -> Iterator[HealthFinding]:
    not_down = [member for member in members if member.role is not Role.DOWN]
    for first, second in combinations(not_down, 2):
        if second.name in first.evidence.cut_from or first.name in second.evidence.cut_from:
            yield of_members.PeerLinkDown(members=(first.name, second.name))
