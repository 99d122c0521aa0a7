"""Assesses a cluster's health from the polls and scrapes that are made anyway."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field, replace
from math import inf
from typing import Final

from confman_tui.clients.metrics.activity import HealthMetrics, NodeScrape
from confman_tui.clients.node_names import short_names
from confman_tui.cluster.health import rules
from confman_tui.cluster.health.model import ClusterHealth, MemberHealth, Role, Severity
from confman_tui.cluster.health.progress import CommitCounter
from confman_tui.cluster.membership import Member
from confman_tui.cluster.states import NO_ANSWER_STATES, STATE_WORDS, ClusterView, NodeState, NodeView, Poll
from confman_tui.systems.interface import line
from confman_tui.systems.vitals import Alarm, HealthLimits, Vitals

STALE_S: Final = 30.0
"""Metrics older than this are no longer shown."""
_ROLES: Final = {
    **dict.fromkeys(NO_ANSWER_STATES, Role.DOWN),
    NodeState.UNKNOWN: Role.UNKNOWN,
    NodeState.LEADER: Role.LEADER,
    NodeState.FOLLOWER: Role.FOLLOWER,
    NodeState.LEARNER: Role.LEARNER,
    NodeState.PROXY: Role.PROXY,
    NodeState.REMOVED: Role.REMOVED,
}


@dataclass(slots=True)
class _Reports:
    """The latest data from one endpoint."""

    name: str = ""
    """Of the member that it was last seen to be."""
    vitals: Vitals = field(default_factory=Vitals)
    vitals_at: float = -inf
    metrics: HealthMetrics = field(default_factory=HealthMetrics)
    metrics_at: float = -inf
    metrics_hint: str = ""
    live_peers: tuple[str, ...] = ()
    live_peers_at: float = -inf
    commits: CommitCounter = field(default_factory=CommitCounter)


class HealthTracker:
    """Collects what the endpoints report. Only `assess` does any real work."""

    def __init__(self, limits: HealthLimits) -> None:
        self._limits = limits
        self._reports: defaultdict[str, _Reports] = defaultdict(_Reports)
        self._alarms: tuple[Alarm, ...] = ()

    def take_poll(self, poll: Poll) -> bool:
        """Returns whether the endpoint reports other alarms than before."""
        if poll.vitals is None:
            return False
        reports = self._reports[poll.node]
        before, reports.vitals, reports.vitals_at = reports.vitals, poll.vitals, poll.sent
        if poll.vitals.commit_index is not None:
            reports.commits.add(poll.answered, poll.vitals.commit_index)
        return set(before.alarms or ()) != set(poll.vitals.alarms or ())

    def take_scrape(self, scrape: NodeScrape) -> None:
        """Take a scrape, successful or not."""
        reports = self._reports[scrape.node]
        reports.metrics_hint = scrape.hint
        if scrape.health is not None:
            reports.metrics, reports.metrics_at = scrape.health, scrape.at
            if scrape.health.commits is not None:
                reports.commits.add(scrape.at, scrape.health.commits)
            if scrape.health.live_peers is not None:
                self.take_live_peers(scrape.node, scrape.health.live_peers, scrape.at)

    def take_live_peers(self, endpoint: str, member_ids: tuple[str, ...], at: float) -> None:
        """Note which members an endpoint is in contact with: the only evidence about unlisted members."""
        reports = self._reports[endpoint]
        reports.live_peers, reports.live_peers_at = member_ids, at

    def assess(self, view: ClusterView) -> ClusterHealth:
        """The health at the time of this view."""
        membership, has_leader = view.membership, view.leader is not None
        up = [self._reports[node.node] for node in view.nodes if _role(node) not in (Role.DOWN, Role.REMOVED)]
        if up:  # losing sight of the cluster does not clear its alarms
            self._alarms = tuple({alarm for reports in up for alarm in reports.vitals.alarms or ()})
        ahead = max(up, key=lambda reports: reports.vitals.commit_index or 0, default=_Reports())
        commits = self._reports.get(view.leader or "", ahead).commits
        for url, name in short_names([node.node for node in view.nodes]).items():
            member, reports = membership.member(url), self._reports[url]
            reports.name = _name(member, view) if member is not None and membership.reported else reports.name or name
        members = [self._listed(node, view, commits) for node in view.nodes]
        members += [self._unlisted(member, view, up) for member in membership.unlisted]
        hints = {url: reports.metrics_hint for url, reports in self._reports.items() if reports.metrics_hint}
        findings = [
            *rules.check_alarms(self._alarms, members, self._limits),
            *rules.check_quorum(members, membership.quorum, has_leader=has_leader),
            *(found for one in members for found in rules.check_member(one, self._limits, has_leader=has_leader)),
            *rules.check_setup(members, membership),
            *rules.blind_spots(members, membership, hints),
        ]
        roles = [member.role for member in members if member.voter]
        spare = roles.count(Role.LEADER) + roles.count(Role.FOLLOWER) - membership.quorum
        return ClusterHealth(
            at=view.at,
            members=tuple(members),
            findings=tuple(sorted(findings, key=lambda finding: list(Severity).index(finding.severity))),
            tolerates=max(0, spare) * has_leader,
            tolerates_at_most=max(0, spare + roles.count(Role.UNKNOWN)) * has_leader,
            commits_per_s=commits.rate() if has_leader else None,
        )

    def _listed(self, node: NodeView, view: ClusterView, commits: CommitCounter) -> MemberHealth:
        reports, member, role = self._reports[node.node], view.membership.member(node.node), _role(node)
        error = _error(node) if role in (Role.DOWN, Role.NOT_READY) else ""
        voter, member_id = (member.voter, member.id) if member is not None else (False, "")
        known = MemberHealth(reports.name, node.node, role, voter, member_id, error=error)
        if role in (Role.DOWN, Role.REMOVED):
            return replace(known, alarms=self._alarms_of(member) or None)
        vitals, applied = reports.vitals, reports.vitals.applied_index
        metrics = reports.metrics if view.at - reports.metrics_at < STALE_S else HealthMetrics()
        return replace(
            known,
            version=vitals.version,
            term=None if role is Role.PROXY else node.term,
            lag_entries=None if applied is None else commits.lag_of(applied, reports.vitals_at),
            db_bytes=vitals.db_bytes,
            db_in_use_bytes=vitals.db_in_use_bytes,
            quota_bytes=vitals.quota_bytes or reports.metrics.quota_bytes,
            fsync_p99_ms=metrics.fsync_p99_ms,
            fsyncs=metrics.fsyncs,
            latest_fsync_p99_ms=metrics.latest_fsync_p99_ms,
            latency_ms=None if node.latency_s is None else node.latency_s * 1000,
            alarms=None if vitals.alarms is None else self._alarms_of(member),
        )

    def _unlisted(self, member: Member, view: ClusterView, up: list[_Reports]) -> MemberHealth:
        """A missing connection shows that it is down. An open one shows nothing: a frozen process keeps it."""
        contacts = [reports.live_peers for reports in up if view.at - reports.live_peers_at < STALE_S]
        role, error = Role.UNKNOWN, ""
        if member.label == view.leader:
            role = Role.LEADER
        elif contacts and not any(member.id in peers for peers in contacts):
            role, error = Role.DOWN, "no contact with its peers"
        elif not member.voter:
            role = Role.LEARNER
        alarms = self._alarms_of(member) or None
        return MemberHealth(_name(member, view), None, role, member.voter, member.id, alarms=alarms, error=error)

    def _alarms_of(self, member: Member | None) -> tuple[str, ...]:
        return tuple(sorted(alarm.name for alarm in self._alarms if member and alarm.raft_id == member.raft_id))


def _name(member: Member, view: ClusterView) -> str:
    """etcd does not require names to be unique."""
    shared = sum(other.name == member.name for other in view.membership.members) > 1
    return f"{member.name}-{member.id[:6]}" if shared else member.name


def _error(node: NodeView) -> str:
    if node.state is NodeState.NOT_READY:
        return "it has no vote" if node.names_leader else "it knows no leader"
    return line(node.detail or STATE_WORDS[node.state], 200)


def _role(node: NodeView) -> Role:
    return _ROLES.get(node.state, Role.NOT_READY)
