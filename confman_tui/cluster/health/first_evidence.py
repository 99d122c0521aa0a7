"""Dates each health finding to its first evidence, in `HealthFinding.began_at`. No I/O.

Many findings are raised only once their evidence has lasted: a silent node after 1.9 s, a stalled one after 4 s. The
wait decides whether there is a problem, but the problem began before it. Dating takes two steps:

1. `FirstEvidence` looks up when the members' polls, checks and metrics first showed the problem. A rule that keeps such
   times itself, as for contradictions, dates its findings when it makes them.
2. `FindingPeriods` follows the findings from one assessment to the next. It keeps their dates steady, and keeps them
   out of time that is accounted for in another way.

Example: n3 hangs from 10 s to 18 s. Its finding is raised at 11.9 s, is dated to 10 s, and so lasts for 8 s.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from math import inf

from msgspec import structs

from confman_tui.cluster.health.findings import of_cluster, of_members
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem
from confman_tui.cluster.health.model import ClusterHealth, MemberHealth, Role
from confman_tui.cluster.health.reports import EndpointReports
from confman_tui.core.quorum import quorum_of


class FirstEvidence:
    """Finds the beginnings of one assessment's findings. A time is infinite if nothing showed the problem earlier."""

    def __init__(self, health: ClusterHealth, reports: Mapping[str, EndpointReports], last_leader: str | None) -> None:
        """``reports`` is by endpoint. ``last_leader`` leads now, or else did so last."""
        self._health = health
        self._reports = reports
        self._last_leader = last_leader

    def dated_findings(self) -> tuple[HealthFinding, ...]:
        return tuple(map(self._dated, self._health.findings))

    def _dated(self, finding: HealthFinding) -> HealthFinding:
        began_at = self._beginning_on_members(finding) if finding.members else self._beginning_of_outage(finding)
        return finding if began_at == inf else structs.replace(finding, began_at=began_at)

    def _beginning_on_members(self, finding: HealthFinding) -> float:
        members = self._named(finding.members)
        match finding:
            case of_members.MemberDown() | of_members.MemberStalled():
                return min(self._failing_since(members), default=inf)
            case of_members.MemberNotReady():  # of these, only a hanging status request is waited for
                return min(self._reports_of(member).unanswered_since for member in members)
            case of_members.MemberRefusesPolls():
                return min(self._reports_of(member).refusing_since for member in members)
            case of_members.PeerLinkDown():
                return self._link_down_since(*members)
            case _:
                return inf

    def _beginning_of_outage(self, finding: HealthFinding) -> float:
        """Return when the finding's condition first held. One that needs several members to fail, such as a lost
        quorum, begins with the last of them. A cluster that serves nothing did so only after its last success."""
        members = self._health.members
        match finding:
            case of_cluster.NothingApplied(waiting_on=names) | of_cluster.NewConnectionsFail(failing=names):
                return max(self._failing_since(self._named(names)), default=inf)
            case of_cluster.ClusterUnreachable():
                polled = [member for member in members if member.endpoint and member.role is not Role.REMOVED]
                began_at = max(self._failing_since(polled), default=inf)
            case of_cluster.ReadsFail(failing=names):
                began_at = min(self._failing_since(self._named(names)), default=inf)
            case of_cluster.QuorumFinding():
                began_at = self._quorum_lost_at([member for member in members if member.role is Role.DOWN])
            case of_cluster.NoWorkingLeader(has_leader=True):
                began_at = self._quorum_lost_at([member for member in members if member.works is False])
            case of_cluster.NoWorkingLeader():
                began_at = self._reports.get(self._last_leader or "", EndpointReports()).unanswered_since
            case _:
                return inf
        return max(began_at, *(self._reports_of(member).served_at for member in members))

    def _named(self, names: Sequence[str]) -> list[MemberHealth]:
        return [member for member in self._health.members if member.name in names]

    def _reports_of(self, member: MemberHealth) -> EndpointReports:
        return self._reports.get(member.endpoint or "", EndpointReports())

    def _failing_since(self, members: Iterable[MemberHealth]) -> list[float]:
        """Return for each member when the earliest of its failed signals began to fail."""
        return [min(self._failures_of(member)) for member in members]

    def _failures_of(self, member: MemberHealth) -> list[float]:
        reports = self._reports_of(member)
        evidence = member.evidence
        if evidence.responds is False:
            # While only its status request hung, it was not down yet.
            return [max(reports.unanswered_since, reports.check.responded_at)]
        times = [reports.unanswered_since]
        if evidence.connect_error:
            times.append(reports.new_connections.since or inf)
        elif evidence.serves is False:
            times.append(reports.reads_failing_since)
        if evidence.leader_contact_error:
            times.append(evidence.out_of_reach_since or inf)
        elif evidence.progresses is False:
            times.append(reports.progress.behind_since)
        return times

    def _quorum_lost_at(self, failed: Sequence[MemberHealth]) -> float:
        """Return when one voter too many had failed."""
        times = sorted(self._failing_since(member for member in failed if member.voter))
        spare = sum(member.voter for member in self._health.members) - quorum_of(self._health.voter_count)
        return times[spare] if 0 <= spare < len(times) else inf

    def _link_down_since(self, *ends: MemberHealth) -> float:
        """Return when the metrics of one end first missed the other."""
        times = [inf]
        for near, far in zip(ends, reversed(ends), strict=True):
            reports = self._reports_of(near)
            peer_failed_at = self._reports_of(far).poll_failed_at
            if reports.is_connected_to(far.id, self._health.at, peer_failed_at) is False:
                times.append(reports.metrics_at - reports.link_down_s(far.id, peer_failed_at))
        return min(times)


class FindingPeriods:
    """Gives every finding of a series of assessments its final `HealthFinding.began_at`."""

    def __init__(self) -> None:
        self._active: dict[tuple[object, ...], HealthFinding] = {}
        self._ended_at: dict[tuple[object, ...], float] = {}
        """When each problem last ended or changed its severity."""
        self._unreachable_until = -inf

    def applied_to(self, health: ClusterHealth) -> ClusterHealth:
        """Return the health with each finding dated.

        A finding that goes on keeps its date. A new one gets that of its first evidence, or else the present time. It
        begins neither before the same problem last ended, nor while the whole cluster was unreachable: a node that is
        still silent when the tunnels are back was not seen to be down until then.
        """
        present = {finding.key for finding in health.findings}
        for key, finding in self._active.items():
            if key not in present:
                self._ended_at[finding.problem, finding.about] = health.at
            if finding.problem is Problem.UNREACHABLE:
                self._unreachable_until = health.at
        findings = tuple(
            structs.replace(found, began_at=self._beginning(found, health.at)) for found in health.findings
        )
        self._active = {finding.key: finding for finding in findings}
        return replace(health, findings=findings)

    def _beginning(self, finding: HealthFinding, now: float) -> float | None:
        if (earlier := self._active.get(finding.key)) is not None:
            return earlier.began_at
        if finding.began_at is None:
            return now
        ended_at = self._ended_at.get((finding.problem, finding.about), -inf)
        return min(now, max(finding.began_at, ended_at, self._unreachable_until))
