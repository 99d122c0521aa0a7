"""The warnings and failures of a *watch* (``confman-tui watch``, read-only monitoring), computed from what it recorded.

A watch warns of everything that a run would warn of. There are two sources: the *health findings*, the problems that
the health checks saw at some moment, and the timeline of the nodes' roles. Both may show the same incident, which
should be reported once. An ordinary election or restart also causes problems for a while, which are not reported
separately. A finding with `EXIT_OK` is a warning.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

import msgspec

from confman_tui.checks.alarms import is_blocking_alarm
from confman_tui.checks.coming_outages import KINDS as COMING_OUTAGES
from confman_tui.checks.coming_outages import coming_outage_findings
from confman_tui.checks.end_state import NodeOutOfService
from confman_tui.checks.node_errors import repeated_errors_finding
from confman_tui.checks.observed import unobserved_finding
from confman_tui.checks.restarts import restarts_finding
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem, Severity
from confman_tui.cluster.health.model import CONTRADICTIONS
from confman_tui.cluster.health.record import SeenFinding
from confman_tui.cluster.restarts.model import MAX_STARTUP_S
from confman_tui.cluster.unobserved import Blindness
from confman_tui.core.errors import EXIT_OK, EXIT_UNHEALTHY
from confman_tui.findings.finding import Finding
from confman_tui.results.timeline.frequent_elections import frequent_elections
from confman_tui.results.timeline.long_outages import time_without_leader
from confman_tui.results.timeline.node_times import MIN_OUT_OF_SERVICE_S, REJOIN_AFTER_ELECTION_S, unexplained_absences
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.results.timeline.watch_summary import WatchSummary

LONGEST_ELECTION_S = 30.0
"""An upper bound for one election on any system: Consul takes over 20 s with its default settings."""
_PROBLEMS_OF_AN_ELECTION = (Problem.NO_LEADER, Problem.MEMBER_NOT_READY, Problem.LEADER_NOT_LISTED)
"""What any cluster may show during an election. Once such a problem has ended, its duration decides if it counts."""
_STUCK_WITH_A_LEADER = (Problem.NOT_SERVING, Problem.NO_COMMITS)


def is_left_without_leader(watched: WatchSummary, now: float, usual_election_s: float) -> bool:
    """Return whether the cluster has had no working leader for longer than an election takes, and still has none.

    That is so if no member responds, if those that do know no leader, or if one still claims to lead without a quorum.
    It is not if only the leader is out of our sight, while the others go on following it.
    """
    view = watched.view
    has_no_leader = view is not None and (view.member_lacks_leader or not view.responding)
    if has_no_leader and watched.seconds_without_sight_of_leader(now) > usual_election_s:
        return True
    return any(
        seen.finding.problem is Problem.NO_QUORUM and seen.active_s > usual_election_s for seen in watched.health.seen
    )


def watch_findings(timeline: RunTimeline, now: float, usual_election_s: float) -> list[Finding]:
    watched = timeline.watched
    findings = list(health_findings(watched, now, usual_election_s))
    findings += (Finding.of_statement(EXIT_OK, absence) for absence in _absences(timeline))
    # Only health findings tell of members behind a load balancer, and of a leader that has no majority.
    kinds = (Problem.LEADER_NOT_LISTED,) if findings else _PROBLEMS_OF_AN_ELECTION
    for seen in watched.findings_besides_restarts:
        if seen.finding.problem in kinds and not seen.active and _outlasts_elections(seen, timeline):
            findings.append(Finding.of_statement(EXIT_OK, seen.statement))
    if (frequent := frequent_elections(timeline.elections)) is not None:
        name = "".join(map(timeline.node_names, frequent.nodes))
        findings.append(Finding.of_statement(EXIT_OK, msgspec.structs.replace(frequent, subject=name)))
    return findings


def health_findings(
    watched: WatchSummary, now: float, usual_election_s: float = LONGEST_ELECTION_S
) -> Iterator[Finding]:
    """Yield failures for critical alarms, members that contradict each other and a cluster that is still stuck. Yield
    warnings for restarts, other problems, time without a leader that no ordinary election explains, and time that was
    not observed."""
    if (restarts := restarts_finding(watched.restarts)) is not None:
        yield replace(restarts, check="")
    # While the whole cluster restarts, no node is reachable. The restart's own warning covers that gap.
    unexplained = [
        gap
        for gap in watched.unobserved.of_cluster(end=now)
        if gap.cause is not Blindness.UNREACHABLE or watched.restart_covering(gap.start, gap.end or now) is None
    ]
    gaps = unobserved_finding(unexplained, now - (watched.started_at or now))
    yield from _problem_findings(
        watched.findings_besides_restarts, has_gaps=gaps is not None, usual_election_s=usual_election_s
    )
    for warning in coming_outage_findings([seen.statement for seen in watched.health.seen]):
        yield replace(warning, check="")
    if (errors := repeated_errors_finding(watched.health)) is not None:
        yield replace(errors, check="")
    if (leaderless := time_without_leader(watched, usual_election_s)) is not None:
        yield Finding.of_statement(EXIT_OK, leaderless)
    if gaps is not None:
        yield replace(gaps, check="")


def _problem_findings(problems: Iterable[SeenFinding], *, has_gaps: bool, usual_election_s: float) -> Iterator[Finding]:
    """Yield a failure or a warning for each problem that the health checks saw, even if the problem is over.

    A critical alarm, such as etcd's NOSPACE, or a contradiction, such as a split brain, fails the watch. So does a
    cluster that still serves or commits nothing, after more time than an election takes. Other serious problems are
    warnings here; `is_left_without_leader` decides about a lost quorum. These kinds are left out:

    - A problem that any election causes, such as "no leader", once it has ended. Its duration decides whether it is
      reported (`time_without_leader`, `_absences`, `_outlasts_elections`).
    - An unreachable cluster, if the watch ``has_gaps``: it warns of the time that was not observed already.
    - The quota and certificates, which `coming_outage_findings` reports once for all members.
    """
    for seen in problems:
        finding = seen.finding
        is_checked_by_time = not seen.active and finding.problem in _PROBLEMS_OF_AN_ELECTION
        is_said = (has_gaps and finding.problem is Problem.UNREACHABLE) or finding.problem in COMING_OUTAGES
        is_stuck = finding.problem in _STUCK_WITH_A_LEADER and seen.active_s > usual_election_s
        if is_blocking_alarm(finding) or finding.problem in CONTRADICTIONS or is_stuck:
            yield Finding.of_statement(EXIT_UNHEALTHY, seen.statement)
        elif finding.is_serving_unchecked or (_is_warning(finding) and not (is_checked_by_time or is_said)):
            yield Finding.of_statement(EXIT_OK, seen.statement)


def _is_warning(finding: HealthFinding) -> bool:
    is_unchecked = finding.problem is Problem.NOT_CHECKED and finding.severity is Severity.WARNING
    return is_unchecked or finding.severity in (Severity.CRITICAL, Severity.DEGRADED)


def _absences(timeline: RunTimeline) -> Iterator[NodeOutOfService]:
    """Yield the nodes that were out of service outside elections and restarts, unless a health finding says as much.

    If n3 is cut off and not ready for 12 s, and then recovers, `_problem_findings` leaves that problem out, because an
    election causes it too. So the absence is reported here. It is not reported again if a warning about n3 is still
    active, or if n3 was simply down (not ready or behind for less than 2 s) and has a warning for being down.
    """
    watched = timeline.watched
    health = watched.health.latest
    if watched.started_at is None or timeline.roles.known_until is None or health is None:
        return
    restarts = [
        (restart.stopping_at, restart.settled_at or restart.back_at + MAX_STARTUP_S) for restart in watched.restarts
    ]
    problems = [seen for seen in watched.findings_besides_restarts if _is_warning(seen.finding)]
    for absence in unexplained_absences(timeline, watched.started_at, timeline.roles.known_until, lambda _: restarts):
        member = health.member(absence.nodes[0])
        own = [seen for seen in problems if member is not None and seen.finding.member == member.name]
        was_only_down = absence.not_ready_s + absence.behind_s < MIN_OUT_OF_SERVICE_S
        is_said = any(seen.active or (was_only_down and seen.finding.problem is Problem.MEMBER_DOWN) for seen in own)
        if not is_said:
            yield absence


def _outlasts_elections(seen: SeenFinding, timeline: RunTimeline) -> bool:
    """Return whether a finding clearly outlasted the elections of its time, which are checked by themselves."""
    leaders = timeline.roles.leader.between(seen.first_at, seen.last_at + REJOIN_AFTER_ELECTION_S)
    changes = timeline.roles.leader_changes(
        seen.first_at - REJOIN_AFTER_ELECTION_S, seen.last_at + REJOIN_AFTER_ELECTION_S
    )
    explained_s = len(changes) * REJOIN_AFTER_ELECTION_S
    if seen.finding.problem is not Problem.LEADER_NOT_LISTED:
        explained_s += sum(end - start for start, end, leader in leaders if leader is None)
    return seen.seconds - explained_s >= MIN_OUT_OF_SERVICE_S
