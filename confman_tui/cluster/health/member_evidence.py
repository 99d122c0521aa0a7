"""What is known about each member: its role, and whether it responds, serves and keeps up with the leader. Pure.

A member with an endpoint is assessed by its own polls and metrics. Of one without, we know only what its peers say."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from math import inf
from typing import Final, NamedTuple

import msgspec

from confman_tui.clients.metrics.activity import HealthMetrics
from confman_tui.cluster.health.behind_balancers import BalancedMembers, health_through_balancer
from confman_tui.cluster.health.log_progress import LeadersLog, Progress
from confman_tui.cluster.health.model import HEALTH_SIGNALS, MemberEvidence, MemberHealth, Role
from confman_tui.cluster.health.reports import EndpointReports
from confman_tui.cluster.states import NO_RESPONSE_STATES, REFUSAL_STATES, STATE_TEXT, ClusterView, NodeState, NodeView
from confman_tui.core.silence import MAX_EVIDENCE_AGE_S
from confman_tui.systems.interface import line
from confman_tui.systems.members import RaftMember
from confman_tui.systems.vitals import Alarm

_ROLE_BY_STATE: Final = {
    **dict.fromkeys(NO_RESPONSE_STATES, Role.DOWN),
    NodeState.UNKNOWN: Role.UNKNOWN,
    NodeState.LEADER: Role.LEADER,
    NodeState.FOLLOWER: Role.FOLLOWER,
    NodeState.LEARNER: Role.LEARNER,
    NodeState.PROXY: Role.PROXY,
    NodeState.REMOVED: Role.REMOVED,
}


class _Standing(NamedTuple):
    """A node's role, and whether it ``responds`` (None if unknown). ``error`` is empty if nothing is wrong."""

    role: Role
    responds: bool | None
    error: str = ""


class MemberAssessor(msgspec.Struct, frozen=True):
    """Assesses single members at the moment of one ``view``."""

    view: ClusterView
    reports: Mapping[str, EndpointReports]
    """By endpoint."""
    leaders_log: LeadersLog
    alarms: Sequence[Alarm]
    balanced_members: BalancedMembers
    has_linearizable_checks: bool
    advice_on: Callable[[str], str]

    def of_endpoint(self, node: NodeView) -> MemberHealth:
        reports = self.reports[node.node]
        member = self.view.membership.member(node.node)
        is_voter = member is not None and member.voter
        member_id = "" if member is None else member.id
        unknown = MemberHealth(reports.name, node.node, Role.UNKNOWN, is_voter, member_id)
        if node.state in REFUSAL_STATES:
            return replace(unknown, error=_error_text(node), evidence=MemberEvidence(responds=True, refuses_polls=True))
        standing = self._standing_of(node)
        health = replace(unknown, role=standing.role, error=standing.error, evidence=self._evidence_of(node, standing))
        if node.state in NO_RESPONSE_STATES:
            timed_out = node.state is NodeState.SILENT and standing.responds is False
            health = replace(health, returns_errors=node.returns_errors)
            return replace(health, timed_out=timed_out, alarms=self._alarms_of(member) or None)
        alarms = None if reports.vitals.alarms is None else self._alarms_of(member)
        return replace(self._with_status_and_metrics(health, node), alarms=alarms)

    def _standing_of(self, node: NodeView) -> _Standing:
        role = _ROLE_BY_STATE.get(node.state, Role.NOT_READY)
        if role is Role.DOWN:
            return self._standing_without_status(node)
        if role is Role.NOT_READY:
            return _Standing(role, responds=True, error=_error_text(node))
        if role is Role.FOLLOWER and self.view.leader is not None and self.view.unidentified_leader:
            return _Standing(Role.UNKNOWN, responds=True)  # it may be that leader
        if role in (Role.UNKNOWN, Role.REMOVED):
            return _Standing(role, responds=None)
        return _Standing(role, responds=True)

    def _standing_without_status(self, node: NodeView) -> _Standing:
        """Count a node whose polls fail as down, unless they only time out while it responds to reads."""
        is_leader = node.node == self.view.leader
        responds: bool | None = False
        if node.state is NodeState.SILENT and self.has_linearizable_checks:
            responds = self.reports[node.node].responds_without_status()
        if responds is False:
            return _Standing(Role.LEADER if is_leader else Role.DOWN, responds, _error_text(node))
        error = "it responds, but its status request hangs" if responds else ""
        return _Standing(Role.LEADER if is_leader else Role.UNKNOWN, responds, error)

    def _evidence_of(self, node: NodeView, standing: _Standing) -> MemberEvidence:
        reports = self.reports[node.node]
        unobservable = []
        if standing.role is Role.LEARNER or not reports.can_check_reads(self.has_linearizable_checks):
            unobservable.append("serves")
        progress = reports.progress.assess(self.leaders_log, self.view.at)
        if not progress.is_observed:
            unobservable.append("progresses")
        if node.state in NO_RESPONSE_STATES:
            progress = Progress.NOT_CHECKED
        follows = standing.role is not Role.LEADER
        may_have_returned = follows and not (reports.progress.has_moved and self.leaders_log.allows_catching_up)
        serves = None
        if standing.responds:
            serves = reports.serves_clients(self.view.at, self.view.leader_since or -inf, self.has_linearizable_checks)
        if progress is Progress.CATCHING_UP and follows and not reports.new_connections.error:
            serves = serves or None  # its reads wait for the log
        return MemberEvidence(
            responds=standing.responds,
            serves=serves,
            progresses=progress.progresses,
            catching_up=progress is Progress.CATCHING_UP,
            may_be_restoring=progress is Progress.STALLED and may_have_returned,
            unobservable=tuple(unobservable),
            lacks_credentials=reports.check.lacks_credentials,
            reads_elsewhere=not reports.check.offered,
            has_only_role=node.has_only_role,
            read_error=reports.check.error,
            read_advice=reports.check.advice,
            connect_error=reports.new_connections.error,
            not_ready_advice=self.advice_on(node.detail) if standing.role is Role.NOT_READY else "",
        )

    def _with_status_and_metrics(self, health: MemberHealth, node: NodeView) -> MemberHealth:
        reports = self.reports[node.node]
        vitals = reports.vitals
        metrics = reports.metrics if self.view.at - reports.metrics_at < MAX_EVIDENCE_AGE_S else HealthMetrics()
        applied = vitals.applied_index
        return replace(
            health,
            version=vitals.version,
            term=None if health.role is Role.PROXY else node.term,
            lag_entries=None if applied is None else self.leaders_log.commits.lag_of(applied, reports.vitals_at),
            db_bytes=vitals.db_bytes,
            db_in_use_bytes=vitals.db_in_use_bytes,
            quota_bytes=vitals.quota_bytes or reports.metrics.quota_bytes,
            fsync_p99_ms=metrics.fsync_p99_ms,
            fsyncs=metrics.fsyncs,
            fsync_period_s=metrics.fsync_period_s,
            latest_fsync_p99_ms=metrics.latest_fsync_p99_ms,
            latency_ms=None if node.latency_s is None else node.latency_s * 1000,
        )

    def without_endpoint(
        self, member: RaftMember, responding: Sequence[EndpointReports], polled: Sequence[MemberHealth]
    ) -> MemberHealth:
        """Assess a member by the reports of the ``responding`` nodes and the health of the ``polled`` members. It is
        down if no peer is connected to it; an open connection proves nothing, since the process may be frozen."""
        view = self.view
        name = view.membership.names_by_id[member.id]
        health = MemberHealth(name, None, Role.UNKNOWN, member.voter, member.id, alarms=self._alarms_of(member) or None)
        peer_lists = [
            reports.live_peers for reports in responding if view.at - reports.live_peers_at < MAX_EVIDENCE_AGE_S
        ]
        if self._is_unlisted_leader(member):
            health = replace(health, role=Role.LEADER, evidence=self._evidence_of_unlisted_leader(polled))
        elif peer_lists and not any(member.id in peers for peers in peer_lists):
            health = replace(health, role=Role.DOWN, error="no contact with its peers")
        elif not member.voter:
            health = replace(health, role=Role.LEARNER)
        behind_balancer = self.balanced_members.recent(view.membership, view.at)
        if member in behind_balancer:
            return health_through_balancer(health, behind_balancer[member], view, self.leaders_log)
        return health

    def _is_unlisted_leader(self, member: RaftMember) -> bool:
        view = self.view
        if member.label == view.leader:
            return True
        # Where members are only counted, the first stands for the leader that a load balancer shows.
        if view.membership.counted and self.balanced_members.endpoints and view.leader_has_no_endpoint:
            return member == view.membership.unlisted[0]
        return False

    def _evidence_of_unlisted_leader(self, polled: Sequence[MemberHealth]) -> MemberEvidence:
        """Return all that can be known: the leader serves if a linearizable read succeeds through any member."""
        if not self.has_linearizable_checks:
            return MemberEvidence()
        serves = True if any(member.evidence.serves for member in polled) else None
        return MemberEvidence(serves=serves, unobservable=tuple(sign for sign in HEALTH_SIGNALS if sign != "serves"))

    def _alarms_of(self, member: RaftMember | None) -> tuple[str, ...]:
        return tuple(sorted(alarm.name for alarm in self.alarms if member and alarm.raft_id == member.raft_id))


def _error_text(node: NodeView) -> str:
    if node.state is NodeState.NOT_READY:
        return line(node.detail) or ("it has no vote" if node.names_leader else "it knows no leader")
    return line(node.detail or STATE_TEXT[node.state], 200)
