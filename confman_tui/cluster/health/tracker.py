"""Collects the evidence about each member from polls, linearizable reads, metrics and acknowledged writes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from math import inf
from threading import RLock
from typing import Final

from confman_tui.clients.discovery.certificates import Expiry
from confman_tui.clients.metrics.activity import HealthMetrics, NodeScrape
from confman_tui.clients.node_names import short_names
from confman_tui.clients.poll_kind import ConnectionCheck
from confman_tui.cluster.health import rules
from confman_tui.cluster.health.agreement import ContradictionFinder
from confman_tui.cluster.health.assessment import assess
from confman_tui.cluster.health.behind_balancers import BalancedMembers, balancer_finding, health_through_balancer
from confman_tui.cluster.health.leader_contacts import LeaderContacts
from confman_tui.cluster.health.model import (
    ALL_CHECKS_REFUSED_FINDING,
    HEALTH_SIGNALS,
    UNREACHABLE_FINDING,
    ClusterHealth,
    HealthFinding,
    MemberEvidence,
    MemberHealth,
    Role,
)
from confman_tui.cluster.health.peer_links import with_links
from confman_tui.cluster.health.reports import FAILURE_GRACE_S, STALE_S, CommitCounter, EndpointReports
from confman_tui.cluster.membership import Membership, RaftMember
from confman_tui.cluster.states import (
    FAILED_STATES,
    NO_RESPONSE_STATES,
    REFUSAL_STATES,
    STATE_TEXT,
    ClusterView,
    NodeState,
    NodeView,
    Poll,
)
from confman_tui.cluster.unobserved import Blindness
from confman_tui.systems.interface import line
from confman_tui.systems.vitals import Alarm, HealthLimits

_ROLE_BY_STATE: Final = {
    **dict.fromkeys(NO_RESPONSE_STATES, Role.DOWN),
    NodeState.UNKNOWN: Role.UNKNOWN,
    NodeState.LEADER: Role.LEADER,
    NodeState.FOLLOWER: Role.FOLLOWER,
    NodeState.LEARNER: Role.LEARNER,
    NodeState.PROXY: Role.PROXY,
    NodeState.REMOVED: Role.REMOVED,
}
_STATES_WITHOUT_STATUS: Final = NO_RESPONSE_STATES | REFUSAL_STATES


class HealthTracker:
    """Stores the evidence about the members and assesses their health. Thread-safe; only `assess` is costly."""

    def __init__(self, limits: HealthLimits, *, checks: bool = False, links: bool = False) -> None:
        """``checks``: whether the `MemberCheck` of polls is a linearizable read. ``links``: whether scrapes list the
        connected peers."""
        self.cut_links: Callable[[], Iterable[tuple[str, str]]] = tuple
        """A callback that lists the endpoint pairs partitioned by an injected fault; overrides the members' reports."""
        self.agreement = ContradictionFinder()
        """Finds contradictions between the members, such as in their data or their member lists."""
        self.leader_contacts = LeaderContacts()
        self.hash_comparison_text = ""
        """The progress or result of comparing the hashes of the members' data, as shown to the user."""
        self.certificate_expiries: Sequence[Expiry] = ()
        self.advice_on: Callable[[str], str] = lambda reason: ""
        """Returns the system's advice for a node's reason for not being ready."""
        self._limits, self._voters = limits, rules.ExpectedVoters()
        self._has_checks, self._reports_links = checks, links
        self._reports: defaultdict[str, EndpointReports] = defaultdict(EndpointReports)
        self._alarms: tuple[Alarm, ...] = ()
        self._balanced_members = BalancedMembers()
        self._lock = RLock()

    def record_poll(self, poll: Poll) -> bool:
        """Record a poll; return whether the node's alarms or the result of its latest checks changed."""
        if poll.kind.is_refusal:
            return False
        with self._lock:
            reports = self._reports[poll.node]
            alarms, before = set(reports.vitals.alarms or ()), reports.check
            connections_changed = reports.new_connections != (poll.new_connections or ConnectionCheck())
            reports.record_poll(poll)
            if poll.contacts is not None:
                self.leader_contacts.record(poll.contacts)
            if poll.response is not None:
                self._balanced_members.add_response(poll.response, poll.check)
            read_changed = (before.serves, before.answers) != (reports.check.serves, reports.check.answers)
            return read_changed or connections_changed or alarms != set(reports.vitals.alarms or ())

    def record_scrape(self, scrape: NodeScrape) -> None:
        with self._lock:
            if scrape.node in self._balanced_members.endpoints and scrape.health is not None:
                self._balanced_members.add_scrape(scrape)
                # All that holds for the address is who is alive: the member that responded, and its connected peers.
                peers = scrape.health.live_peers if scrape.member_id else None
                alive = None if peers is None else (scrape.member_id, *peers)
                scrape = replace(scrape, health=HealthMetrics(live_peers=alive))
            self._reports[scrape.node].record_scrape(scrape)

    def record_acknowledged_writes(self, sent_at: Mapping[str, float]) -> None:
        """Record when each endpoint's latest acknowledged write was sent."""
        with self._lock:
            for endpoint in sent_at.keys() & self._reports.keys():
                self._reports[endpoint].served_at = max(self._reports[endpoint].served_at, sent_at[endpoint])

    def record_live_peers(self, endpoint: str, member_ids: tuple[str, ...], at: float) -> None:
        """Record the members that an endpoint is connected to: the only evidence about members without an endpoint."""
        with self._lock:
            reports = self._reports[endpoint]
            reports.live_peers, reports.live_peers_at = member_ids, at

    def balancers(self, membership: Membership) -> tuple[str, ...]:
        """Return the endpoints that were found to be load balancers, at the start or since."""
        with self._lock:
            return tuple(sorted(self._balanced_members.endpoints.union(membership.balancers)))

    def assess(self, view: ClusterView) -> ClusterHealth:
        has_leader, counted = view.leader is not None, view.membership.counted
        voters = counted.voters if counted else None
        with self._lock:
            up = self._responding_reports(view)
            if up:  # losing sight of the cluster does not clear its alarms
                self._alarms = tuple({alarm for reports in up for alarm in reports.vitals.alarms or ()})
            commits = self._leading_commits(view, up)
            served, awaited = self._served_or_pending(view)
            members = self._assess_members(view, up, commits, served or awaited)
            reachability = self.leader_contacts.reachability(view, self._reports)
            members = [reachability.applied_to(member) for member in members]
            findings = [
                *self._findings_besides_member_states(view, members),
                *self.leader_contacts.findings(reachability),
            ]
        if not (served or awaited) and _is_unreachable(view, members):
            return ClusterHealth(view.at, tuple(members), (UNREACHABLE_FINDING, *findings), counted_voters=voters)
        health = assess(
            view.at,
            members,
            has_leader=has_leader,
            may_serve=served or awaited,
            other_findings=findings,
            counted_voters=voters,
        )
        outstanding = self._awaits_evidence(view, health) and not self._checks_stay_inconclusive(view)
        outstanding = (outstanding or self.leader_contacts.awaits_first_report(view)) and not reachability.unmatched
        return replace(
            health,
            tolerates_at_most=max(health.tolerates, health.tolerates_at_most - len(reachability.unmatched)),
            commits_per_s=commits.rate() if has_leader else None,
            settled=not (outstanding or awaited),
            data_comparison=self.hash_comparison_text,
        )

    def _responding_reports(self, view: ClusterView) -> list[EndpointReports]:
        """Return the reports of the members that respond, at their own endpoint or through a load balancer."""
        own = [self._reports[node.node] for node in view.nodes if node.state not in _STATES_WITHOUT_STATUS]
        return [*own, *self._balanced_members.recent(view.membership, view.at).values()]

    def _leading_commits(self, view: ClusterView, up: Sequence[EndpointReports]) -> CommitCounter:
        """Return the leader's commit counts or, if it is not polled, those of the member that is furthest ahead."""
        if view.leader in view.ready:
            return self._reports[view.leader or ""].commits
        return max(up, key=lambda reports: reports.vitals.commit_index or 0, default=EndpointReports()).commits

    def _findings_besides_member_states(
        self, view: ClusterView, members: Sequence[MemberHealth]
    ) -> Iterator[HealthFinding]:
        if view.leader is not None and self._all_checks_inconclusive(view):
            yield ALL_CHECKS_REFUSED_FINDING
        yield from rules.check_leader_identity(view)
        yield from rules.check_alarms(self._alarms, members, self._limits)
        for member in members:
            yield from rules.check_limits(member, self._limits)
        yield from rules.check_certificates(self.certificate_expiries, view.at)
        yield from rules.unchecked_connections(self._reports[node.node].new_connections for node in view.present)
        polls = (self._reports[node.node].poll for node in view.present)
        configured = max((poll.intended_voters or 0 for poll in polls if poll is not None), default=0)
        yield from rules.check_setup(members, view.membership, self._voters.shortfall(view.membership, configured))
        if view.leader is not None:
            yield from self._balanced_members.unnamed_member_findings(view, self.advice_on)
        yield from map(balancer_finding, self.balancers(view.membership))
        hints = {url: reports.metrics_hint for url, reports in self._reports.items() if reports.metrics_hint}
        yield from rules.unobserved_findings(members, view.membership, hints)

    def _all_checks_inconclusive(self, view: ClusterView) -> bool:
        return bool(view.ready) and all(self._reports[url].checks_inconclusive for url in view.ready)

    def _checks_stay_inconclusive(self, view: ClusterView) -> bool:
        """Return whether every ready node has refused its check for so long that waiting is pointless."""
        ready = (self._reports[url] for url in view.ready)
        lasting = all(one.check.at > one.leader_reported_since + FAILURE_GRACE_S for one in ready)
        return lasting and self._all_checks_inconclusive(view)

    def _awaits_evidence(self, view: ClusterView, health: ClusterHealth) -> bool:
        """Return whether polls, checks or member lists that are still to come may change the health."""
        # Two leaders are an election that is about to end, or a split brain that the next checks will show.
        leaders = {node.names_leader for node in view.nodes if node.ready}
        return (
            self._balanced_members.expects_first_responses(health.members, view.at)
            or _has_undecided_member(view, health.members)
            or any(one.endpoint and one.evidence.unconfirmed_links for one in health.members)
            or (self._has_checks and len(leaders) > 1 and not health.contradictions)
            or self.agreement.member_lists.pending
            or any(self._reports[url].new_connections.in_doubt for url in view.ready)
        )

    def _served_or_pending(self, view: ClusterView) -> tuple[bool, bool]:
        """Return (whether a request has succeeded since the leader or a node's state last changed, whether the first
        linearizable read since then is pending). Returns (False, False) if no node has failed."""
        if not any(node.state in FAILED_STATES for node in view.nodes):
            return False, False
        reports = [self._reports[node.node] for node in view.nodes]
        since = max(view.last_change_at, view.at - STALE_S)
        served = any(one.served_at >= max((since, *one.failed_checks)) for one in reports)
        checked = [self._reports[one.node] for one in view.nodes if one.ready or one.state is NodeState.SILENT]
        recent = self._has_checks and view.at - max((since, *(one.failing_since for one in reports))) < FAILURE_GRACE_S
        return served, recent and not served and any(one.check.at < view.last_change_at for one in checked)

    def _name_endpoints(self, view: ClusterView) -> None:
        names = view.membership.names_by_id
        for url, name in short_names([node.node for node in view.nodes]).items():
            member, reports = view.membership.member(url), self._reports[url]
            reports.name = names[member.id] if member and view.membership.reported else reports.name or name

    def _assess_members(
        self, view: ClusterView, up: Sequence[EndpointReports], commits: CommitCounter, may_serve: bool
    ) -> list[MemberHealth]:
        """Assess all members. ``up`` has the responding nodes' reports. ``may_serve`` means that a request has
        succeeded since the nodes' states last changed, or that the first linearizable read since then is pending."""
        self._name_endpoints(view)
        conflicts, suspects = self.agreement.compare(
            [self._reports[node.node] for node in view.nodes if node.state not in REFUSAL_STATES],
            view.membership,
            view.at,
        )
        members = []
        for node in view.nodes:
            listed = self._assess_endpoint(_as_follower_if_served(node, view) if may_serve else node, view, commits)
            conflict = conflicts.get(listed.name)
            follows = node.state not in _STATES_WITHOUT_STATUS and listed.role is not Role.NOT_READY
            agrees = False if conflict else (follows and listed.name not in suspects) or None
            members.append(replace(listed, evidence=replace(listed.evidence, agrees=agrees, conflict=conflict)))
        members += [self._assess_without_endpoint(one, view, up, members, commits) for one in view.membership.unlisted]
        voters = [member for member in members if member.voter and member.role is not Role.DOWN]
        cut = {frozenset(pair) for pair in self.cut_links()}
        return [
            with_links(member, voters, self._reports, cut, view.at, are_reported=self._reports_links)
            if member in voters
            else member
            for member in members
        ]

    def _assess_endpoint(self, node: NodeView, view: ClusterView, commits: CommitCounter) -> MemberHealth:
        reports, member = self._reports[node.node], view.membership.member(node.node)
        role, error, responds = self._role_error_and_responds(node, view)
        voter, member_id = (member.voter, member.id) if member is not None else (False, "")
        if node.state in REFUSAL_STATES:
            unknown = MemberEvidence(responds=True, refuses_polls=True)
            return MemberHealth(
                reports.name, node.node, Role.UNKNOWN, voter, member_id, error=_error_text(node), evidence=unknown
            )
        vitals, applied = reports.vitals, reports.vitals.applied_index
        has_status = node.state not in NO_RESPONSE_STATES
        offered = {
            "serves": reports.can_check_reads(self._has_checks) and role is not Role.LEARNER,
            "progresses": applied is not None,
        }
        serves = reports.serves_clients(view.at, view.leader_since or -inf, self._has_checks) if responds else None
        evidence = MemberEvidence(
            responds,
            serves,
            reports.progresses(commits) if has_status else None,
            unobservable=tuple(sign for sign, is_offered in offered.items() if not is_offered),
            lacks_credentials=reports.check.lacks_credentials,
            reads_elsewhere=not reports.check.offered,
            read_error=reports.check.error,
            read_advice=reports.check.advice,
            connect_error=reports.new_connections.error,
            not_ready_advice=self.advice_on(node.detail) if role is Role.NOT_READY else "",
        )
        known = MemberHealth(reports.name, node.node, role, voter, member_id, error=error, evidence=evidence)
        if not has_status:
            return replace(known, alarms=self._alarms_of(member) or None)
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

    def _role_error_and_responds(self, node: NodeView, view: ClusterView) -> tuple[Role, str, bool | None]:
        """Return (the node's role, its error text or "", whether it responds or None if unknown)."""
        role = _ROLE_BY_STATE.get(node.state, Role.NOT_READY)
        if role is Role.NOT_READY:
            return role, _error_text(node), True
        if role is Role.FOLLOWER and view.leader is not None and view.unidentified_leader:
            return Role.UNKNOWN, "", True
        if role is not Role.DOWN:
            return role, "", role not in (Role.UNKNOWN, Role.REMOVED) or None
        leads, reports = node.node == view.leader, self._reports[node.node]
        responds = node.state is NodeState.SILENT and self._has_checks and reports.responds_without_status()
        if responds is False:
            return Role.LEADER if leads else role, _error_text(node), False
        return (
            Role.LEADER if leads else Role.UNKNOWN,
            ("it responds, but its status request hangs" if responds else ""),
            responds,
        )

    def _assess_without_endpoint(
        self,
        member: RaftMember,
        view: ClusterView,
        responding: Sequence[EndpointReports],
        polled: Sequence[MemberHealth],
        commits: CommitCounter,
    ) -> MemberHealth:
        """Assess a member that has no endpoint. It is down if no peer is connected to it; an open connection proves
        nothing, since the process may be frozen."""
        behind = self._balanced_members.recent(view.membership, view.at)
        contacts = [reports.live_peers for reports in responding if view.at - reports.live_peers_at < STALE_S]
        role, error, evidence = Role.UNKNOWN, "", MemberEvidence()
        # Where members are only counted, the first stands for the leader that a load balancer shows.
        stands_in = view.membership.counted and self._balanced_members.endpoints and view.leader_has_no_endpoint
        if member.label == view.leader or (stands_in and member == view.membership.unlisted[0]):
            role = Role.LEADER
            if self._has_checks:
                served = any(one.evidence.serves for one in polled) or None
                evidence = MemberEvidence(
                    serves=served, unobservable=tuple(sign for sign in HEALTH_SIGNALS if sign != "serves")
                )
        elif contacts and not any(member.id in peers for peers in contacts):
            role, error = Role.DOWN, "no contact with its peers"
        elif not member.voter:
            role = Role.LEARNER
        name, alarms = view.membership.names_by_id[member.id], self._alarms_of(member) or None
        known = MemberHealth(name, None, role, member.voter, member.id, alarms=alarms, error=error, evidence=evidence)
        return health_through_balancer(known, behind[member], view, commits) if member in behind else known

    def _alarms_of(self, member: RaftMember | None) -> tuple[str, ...]:
        return tuple(sorted(alarm.name for alarm in self._alarms if member and alarm.raft_id == member.raft_id))


def _is_unreachable(view: ClusterView, members: Sequence[MemberHealth]) -> bool:
    """Return whether no member responds, not even to a read in place of its status."""
    silent = {node.node for node in view.nodes if node.state is NodeState.SILENT}
    may_respond = any(one.evidence.responds is not False for one in members if one.endpoint in silent)
    return view.blindness is Blindness.UNREACHABLE and not may_respond


def _has_undecided_member(view: ClusterView, members: Sequence[MemberHealth]) -> bool:
    """Return whether further polls or checks may show whether some member works."""
    # If every node has given its ID and none is the leader's, further polls won't make them followers.
    hopeless = view.unidentified_leader is not None and view.ready == view.membership.endpoints
    undecided = [one for one in members if one.works is None and not (hopeless and one.role is Role.UNKNOWN)]
    # Reads that fail through one member are an outage only if they fail through those without a status too.
    may_be_outage = {member.evidence.serves for member in members} == {False, None}
    return any(one.endpoint and not one.error for one in undecided) or (
        may_be_outage and any(one.role is Role.UNKNOWN and one.evidence.responds for one in undecided)
    )


def _as_follower_if_served(node: NodeView, view: ClusterView) -> NodeView:
    """Return a follower of an unreachable leader as an ordinary one, for a cluster that serves all the same. A node
    that names another leader than the present one stays stale."""
    follows_unreachable = node.state is NodeState.FOLLOWER_OF_DEAD and view.leader in (None, node.names_leader)
    return replace(node, state=NodeState.FOLLOWER) if follows_unreachable else node


def _error_text(node: NodeView) -> str:
    if node.state is NodeState.NOT_READY:
        return line(node.detail) or ("it has no vote" if node.names_leader else "it knows no leader")
    return line(node.detail or STATE_TEXT[node.state], 200)
