"""Is the cluster healthy, and is that answer final? Collects the evidence, and assesses it on demand.

The ``record_*`` methods only store polls, linearizable reads, metrics and acknowledged writes, by endpoint. From these
and a view of the cluster, `HealthTracker.assess` works out:

1. each member's health (`member_evidence`, `log_progress`), whether the members agree (`agreement`), and which links
   between them work (`peer_links`, `leader_contacts`);
2. the findings on alarms, limits and the setup (`rules`), and whether anything commits (`cluster_progress`);
3. the cluster's health and its failure tolerance (`assessment`);
4. whether that is settled, or evidence that is still to come may change it;
5. when each finding began (`first_evidence`).
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from threading import RLock
from typing import Final, NamedTuple

from msgspec import structs

from confman_tui.clients.discovery.certificates import Expiry
from confman_tui.clients.metrics.activity import HealthMetrics, NodeScrape
from confman_tui.clients.node_names import short_names
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health import rules
from confman_tui.cluster.health.agreement import Conflicts, ContradictionFinder
from confman_tui.cluster.health.assessment import assess
from confman_tui.cluster.health.behind_balancers import BalancedMembers, balancer_finding
from confman_tui.cluster.health.cluster_progress import ClusterProgress
from confman_tui.cluster.health.findings.health_finding import HealthFinding
from confman_tui.cluster.health.findings.of_cluster import ClusterUnreachable, NoNodeResponds, OnlyErrorResponses
from confman_tui.cluster.health.findings.of_unobserved import AllChecksRefused
from confman_tui.cluster.health.first_evidence import FirstEvidence
from confman_tui.cluster.health.leader_contacts import LeaderContacts
from confman_tui.cluster.health.log_progress import LeadersLog
from confman_tui.cluster.health.member_evidence import MemberAssessor
from confman_tui.cluster.health.member_names import display_names
from confman_tui.cluster.health.model import ClusterHealth, MemberHealth, Role, as_sentence
from confman_tui.cluster.health.peer_links import with_links
from confman_tui.cluster.health.reports import EndpointReports
from confman_tui.cluster.health.silent_endpoints import each_server_once
from confman_tui.cluster.health.unlisted_leader import CommandWithNode, unlisted_leader_finding
from confman_tui.cluster.health.without_login import lost_quorum_finding
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.start_advice import start_advice
from confman_tui.cluster.states import (
    FAILED_STATES,
    NO_RESPONSE_STATES,
    REFUSAL_STATES,
    ClusterView,
    NodeState,
    NodeView,
    Poll,
)
from confman_tui.cluster.unobserved import Blindness
from confman_tui.core.silence import FAILURE_GRACE_S, MAX_EVIDENCE_AGE_S
from confman_tui.systems.vitals import Alarm, HealthLimits

_STATES_WITHOUT_STATUS: Final = NO_RESPONSE_STATES | REFUSAL_STATES


class _ServiceAfterFailure(NamedTuple):
    """Whether the cluster serves although a node has failed. Both are False if none has."""

    is_possible: bool = False
    """A request has succeeded since the leader or a node's state last changed, or ``is_pending``."""
    is_pending: bool = False
    """The first linearizable read since then has not ended yet."""


class HealthTracker:
    """Stores the evidence about the members and assesses their health. Thread-safe; only `assess` is costly."""

    def __init__(
        self,
        limits: HealthLimits,
        *,
        checks: bool = False,
        links: bool = False,
        reports_contacts: bool = False,
        advice_on: Callable[[str], str] = lambda reason: "",
        chosen_names: Mapping[str, str] | None = None,
        command_with_node: CommandWithNode | None = None,
    ) -> None:
        """``checks``: whether the `MemberCheck` of polls is a linearizable read. ``links``: whether scrapes list the
        connected peers."""
        self.cut_links: Callable[[], Iterable[tuple[str, str]]] = tuple
        """A callback that lists the endpoint pairs partitioned by an injected fault; overrides the members' reports."""
        self.agreement = ContradictionFinder()
        """Finds contradictions between the members, such as in their data or their member lists."""
        self.leader_contacts = LeaderContacts(is_offered=reports_contacts)
        self.hash_comparison_text = ""
        """The progress or result of comparing the hashes of the members' data, as shown to the user."""
        self.certificate_expiries: Sequence[Expiry] = ()
        self.advice_on = advice_on
        """Returns the system's advice for a node's reason for not being ready."""
        self.command_with_node: CommandWithNode = command_with_node or (lambda node: ("", ()))
        self.chosen_names = chosen_names or {}
        """By endpoint, the names that this program gave its own nodes. They replace any other name."""
        self.awaits_counters = False
        """Whether something seemed to stand still at the last assessment, so that the counters should be read soon."""
        self._own_names: dict[str, str] = {}
        """By endpoint, the member's name, or else the address."""
        self._limits = limits
        self._expected_voters = rules.ExpectedVoters()
        self._has_linearizable_checks = checks
        self._scrapes_list_peers = links
        self._reports: defaultdict[str, EndpointReports] = defaultdict(EndpointReports)
        self.progress = ClusterProgress(self._reports)
        self._alarms: tuple[Alarm, ...] = ()
        self._balanced_members = BalancedMembers()
        self._last_leader: str | None = None
        self._ids_seen_alive: set[str] = set()
        self._lock = RLock()

    def record_poll(self, poll: Poll) -> bool:
        """Record a poll; return whether the node's alarms or the result of its latest checks changed."""
        with self._lock:
            reports = self._reports[poll.node]
            if poll.kind.is_refusal:
                reports.record_refusal(poll)
                return False
            before = _alarms_and_check_results(reports)
            self.progress.record_poll(poll)
            reports.record_poll(poll)
            if poll.contacts is not None:
                self.leader_contacts.record(poll.contacts)
            if poll.response is not None:
                self._balanced_members.add_response(poll.response, poll.check)
            return _alarms_and_check_results(reports) != before

    def largest_db_bytes(self, endpoints: Iterable[str]) -> int:
        """Return the size of the largest database among these members at their latest polls; 0 if none told it."""
        with self._lock:
            polled = (self._reports[endpoint] for endpoint in endpoints if endpoint in self._reports)
            return max((reports.vitals.db_bytes or 0 for reports in polled), default=0)

    def record_certificates(self, expiries: Sequence[Expiry]) -> None:
        self.certificate_expiries = expiries

    def record_hashes(self, hashes: Mapping[str, int]) -> None:
        self.agreement.hashes = hashes

    def record_scrape(self, scrape: NodeScrape) -> None:
        with self._lock:
            if scrape.node in self._balanced_members.endpoints and scrape.health is not None:
                self._balanced_members.add_scrape(scrape)
                # All that holds for the address is who is alive: the member that responded, and its connected peers.
                peers = scrape.health.live_peers if scrape.member_id else None
                alive = None if peers is None else (scrape.member_id, *peers)
                scrape = replace(scrape, health=HealthMetrics(live_peers=alive))
            self._reports[scrape.node].record_scrape(scrape)
            self._ids_seen_alive.update(self._reports[scrape.node].live_peers)

    def record_acknowledged_writes(self, sent_at: Mapping[str, float]) -> None:
        """Record when each endpoint's latest acknowledged write was sent."""
        with self._lock:
            for endpoint in sent_at.keys() & self._reports.keys():
                self._reports[endpoint].served_at = max(self._reports[endpoint].served_at, sent_at[endpoint])

    def record_live_peers(self, endpoint: str, member_ids: tuple[str, ...], at: float) -> None:
        """Record the members that an endpoint is connected to: the only evidence about members without an endpoint."""
        with self._lock:
            reports = self._reports[endpoint]
            reports.live_peers = member_ids
            reports.live_peers_at = at
            self._ids_seen_alive.update(member_ids)

    def balancers(self, membership: Membership) -> tuple[str, ...]:
        """Return the endpoints that were found to be load balancers, at the start or since."""
        with self._lock:
            return tuple(sorted(self._balanced_members.endpoints.union(membership.balancers)))

    def assess(self, view: ClusterView) -> ClusterHealth:
        with self._lock:
            health = self._assess(view)
            self._last_leader = view.leader or self._last_leader
            health = replace(health, findings=FirstEvidence(health, self._reports, self._last_leader).dated_findings())
        if not self.chosen_names:
            return health
        return _with_own_names(health, {name: self._own_names.get(url, "") for url, name in self.chosen_names.items()})

    def node_names(self, view: ClusterView) -> NodeNames:
        return NodeNames({**display_names(view.membership.endpoints, self.assess(view)), **self.chosen_names})

    def _assess(self, view: ClusterView) -> ClusterHealth:
        with self._lock:
            responding = self._responding_reports(view)
            if responding:  # losing sight of the cluster does not clear its alarms
                self._alarms = tuple({alarm for reports in responding for alarm in reports.vitals.alarms or ()})
            commits_per_s = self.progress.leading_reports(view, responding).commits.rate()
            leaders_log = self.progress.leaders_log(view, responding)
            service = self._service_after_failure(view)
            members, conflicts = self._assess_members(view, responding, leaders_log, may_serve=service.is_possible)
            reachability = self.leader_contacts.reachability(view, self._reports)
            still_to_decide = [reachability.awaited.applied_to(member) for member in members]
            members = [reachability.applied_to(member) for member in members]
            movement = self.progress.movement(view, members, leaders_log)
            self.awaits_counters = movement.seems_still
            lost_quorum = lost_quorum_finding(members, self._reports, view.at)
            findings = [
                *self._findings_besides_member_states(view, members),
                *self.leader_contacts.findings(reachability),
            ]
        counted_voters = view.membership.counted.voters if view.membership.counted else None
        if not service.is_possible and _is_unreachable(view, members):
            unreachable = _unreachable_finding(view)
            return ClusterHealth(view.at, tuple(members), (unreachable, *findings), counted_voters=counted_voters)
        has_leader = view.leader is not None
        health = assess(
            view.at,
            members,
            has_leader=has_leader,
            may_serve=service.is_possible,
            contradictions=dict.fromkeys(conflicts[member.name] for member in members if member.evidence.conflict),
            other_findings=findings,
            counted_voters=counted_voters,
            unlisted_leader=self.unlisted_leader(view),
            lost_quorum=lost_quorum,
            nothing_commits=movement.nothing_commits,
        )
        return replace(
            health,
            tolerates_at_most=max(health.tolerates, health.tolerates_at_most - len(reachability.unmatched)),
            commits_per_s=commits_per_s if has_leader else None,
            settled=not service.is_pending and self._is_settled(view, replace(health, members=tuple(still_to_decide))),
            data_comparison=self.hash_comparison_text,
        )

    def unlisted_leader(self, view: ClusterView) -> HealthFinding | None:
        """Return a finding if no endpoint leads, but a member whose address was not given may."""
        with self._lock:
            polls = [self._reports[node.node].poll for node in view.present]
        return unlisted_leader_finding(view, polls, self.command_with_node)

    def _assess_members(
        self, view: ClusterView, responding: Sequence[EndpointReports], leaders_log: LeadersLog, *, may_serve: bool
    ) -> tuple[list[MemberHealth], Conflicts]:
        """Assess the polled members, and then those without an endpoint. ``may_serve`` is
        `_ServiceAfterFailure.is_possible`."""
        self._name_endpoints(view)
        assessor = MemberAssessor(
            view=view,
            reports=self._reports,
            leaders_log=leaders_log,
            alarms=self._alarms,
            balanced_members=self._balanced_members,
            has_linearizable_checks=self._has_linearizable_checks,
            advice_on=self.advice_on,
        )
        comparable = [self._reports[node.node] for node in view.nodes if node.state not in REFUSAL_STATES]
        conflicts, suspects = self.agreement.compare(comparable, view.membership, view.at)
        polled = []
        for node in view.nodes:
            member = assessor.of_endpoint(_as_follower_if_served(node, view) if may_serve else node)
            polled.append(_with_agreement(member, node, conflicts.get(member.name), member.name in suspects))
        unlisted = [assessor.without_endpoint(member, responding, polled) for member in view.membership.unlisted]
        members = each_server_once(view, polled, unlisted, self._ids_seen_alive)
        return self._with_links_between_voters(members, view.at), conflicts

    def _with_links_between_voters(self, members: Sequence[MemberHealth], now: float) -> list[MemberHealth]:
        voters = [member for member in members if member.voter and member.role is not Role.DOWN]
        cut_links = {frozenset(pair) for pair in self.cut_links()}
        return [
            with_links(member, voters, self._reports, cut_links, now, are_reported=self._scrapes_list_peers)
            if member in voters
            else member
            for member in members
        ]

    def _responding_reports(self, view: ClusterView) -> list[EndpointReports]:
        """Return the reports of the members that respond, at their own endpoint or through a load balancer."""
        own = [self._reports[node.node] for node in view.nodes if node.state not in _STATES_WITHOUT_STATUS]
        return [*own, *self._balanced_members.recent(view.membership, view.at).values()]

    def _findings_besides_member_states(
        self, view: ClusterView, members: Sequence[MemberHealth]
    ) -> Iterator[HealthFinding]:
        if view.leader is not None and self._all_checks_inconclusive(view):
            yield AllChecksRefused(system_advice=as_sentence(self._reports[view.ready[0]].check.advice))
        yield from rules.check_leader_identity(view)
        yield from rules.check_alarms(self._alarms, members, self._limits)
        for member in members:
            yield from rules.check_limits(member, self._limits)
        yield from rules.check_certificates(self.certificate_expiries, view.at)
        yield from rules.unchecked_connections(self._reports[node.node].new_connections for node in view.present)
        polls = (self._reports[node.node].poll for node in view.present)
        configured = max((poll.intended_voters or 0 for poll in polls if poll is not None), default=0)
        yield from rules.check_setup(
            members, view.membership, self._expected_voters.shortfall(view.membership, configured)
        )
        if view.leader is not None:
            yield from self._balanced_members.unnamed_member_findings(view, self.advice_on)
        yield from map(balancer_finding, self.balancers(view.membership))
        hints = {url: reports.metrics_hint for url, reports in self._reports.items() if reports.metrics_hint}
        yield from rules.unobserved_findings(members, view.membership, hints)

    def _is_settled(self, view: ClusterView, health: ClusterHealth) -> bool:
        """Return whether waiting for more evidence is pointless."""
        if self.leader_contacts.awaits_first_report(view) or self.awaits_counters:
            return False
        return not self._awaits_evidence(view, health) or self._checks_stay_inconclusive(view)

    def _all_checks_inconclusive(self, view: ClusterView) -> bool:
        return bool(view.ready) and all(self._reports[url].checks_inconclusive for url in view.ready)

    def _checks_stay_inconclusive(self, view: ClusterView) -> bool:
        """Return whether every ready node has refused its check for so long that waiting is pointless."""
        ready = (self._reports[url] for url in view.ready)
        is_lasting = all(reports.check.at > reports.leader_reported_since + FAILURE_GRACE_S for reports in ready)
        return is_lasting and self._all_checks_inconclusive(view)

    def _awaits_evidence(self, view: ClusterView, health: ClusterHealth) -> bool:
        """Return whether polls, checks or member lists that are still to come may change the health."""
        # Two leaders are an election that is about to end, or a split brain that the next checks will show.
        leaders = {node.names_leader for node in view.nodes if node.ready}
        return (
            self._balanced_members.expects_first_responses(health.members, view.at)
            or _has_undecided_member(view, health.members)
            or any(member.endpoint and member.evidence.unconfirmed_links for member in health.members)
            or (self._has_linearizable_checks and len(leaders) > 1 and not health.contradictions)
            or self.agreement.member_lists.pending
            or any(self._reports[url].new_connections.in_doubt for url in view.ready)
        )

    def _service_after_failure(self, view: ClusterView) -> _ServiceAfterFailure:
        if not any(node.state in FAILED_STATES for node in view.nodes):
            return _ServiceAfterFailure()
        all_reports = [self._reports[node.node] for node in view.nodes]
        changed_at = max(view.last_change_at, view.at - MAX_EVIDENCE_AGE_S)
        if any(reports.served_at >= max((changed_at, *reports.failed_checks)) for reports in all_reports):
            return _ServiceAfterFailure(is_possible=True)
        failed_at = max((changed_at, *(reports.failing_since for reports in all_reports)))
        if not self._has_linearizable_checks or view.at - failed_at >= FAILURE_GRACE_S:
            return _ServiceAfterFailure()
        checked = [self._reports[node.node] for node in view.nodes if node.ready or node.state is NodeState.SILENT]
        is_pending = any(reports.check.at < view.last_change_at for reports in checked)
        return _ServiceAfterFailure(is_possible=is_pending, is_pending=is_pending)

    def _name_endpoints(self, view: ClusterView) -> None:
        """Name each endpoint as its member is named. Without a member list, it keeps its name or gets its address."""
        names = view.membership.names_by_id
        for url, name in short_names([node.node for node in view.nodes]).items():
            member = view.membership.member(url)
            if member and view.membership.reported:
                self._own_names[url] = names[member.id]
            elif not self._own_names.get(url):
                self._own_names[url] = name
            self._reports[url].name = self.chosen_names.get(url) or self._own_names[url]


def _with_own_names(health: ClusterHealth, by_chosen_name: Mapping[str, str]) -> ClusterHealth:
    def with_own_members(finding: HealthFinding) -> HealthFinding:
        return structs.replace(finding, own_members=tuple(by_chosen_name.get(name, name) for name in finding.members))

    return replace(
        health,
        members=tuple(replace(member, own_name=by_chosen_name.get(member.name, "")) for member in health.members),
        findings=tuple(map(with_own_members, health.findings)),
    )


def _alarms_and_check_results(reports: EndpointReports) -> tuple[object, ...]:
    return set(reports.vitals.alarms or ()), reports.check.serves, reports.check.answers, reports.new_connections


def _with_agreement(
    member: MemberHealth, node: NodeView, conflict: HealthFinding | None, is_suspect: bool
) -> MemberHealth:
    """Add whether the member agrees with the others. That is unknown while it has no status, or ``is_suspect``."""
    agrees: bool | None = True
    if conflict:
        agrees = False
    elif is_suspect or node.state in _STATES_WITHOUT_STATUS or member.role is Role.NOT_READY:
        agrees = None
    kind = conflict.problem if conflict else None
    return replace(member, evidence=replace(member.evidence, agrees=agrees, conflict=kind))


def _is_unreachable(view: ClusterView, members: Sequence[MemberHealth]) -> bool:
    """Return whether no member responds, not even to a read in place of its status."""
    silent = {node.node for node in view.nodes if node.state is NodeState.SILENT}
    may_respond = any(member.evidence.responds is not False for member in members if member.endpoint in silent)
    return view.blindness is Blindness.UNREACHABLE and not may_respond


def _unreachable_finding(view: ClusterView) -> HealthFinding:
    if view.has_only_errors:
        return OnlyErrorResponses()
    if view.is_away:
        return NoNodeResponds()
    how = start_advice(view)
    return ClusterUnreachable(system_advice=f"Nothing listens there: {how}." if how else "")


def _has_undecided_member(view: ClusterView, members: Sequence[MemberHealth]) -> bool:
    """Return whether further polls or checks may show whether some member works."""
    undecided = [member for member in members if member.works is None]
    if view.unidentified_leader is not None and view.ready == view.membership.endpoints:
        # Every node has given its ID and none is the leader's, so further polls won't make them followers.
        undecided = [member for member in undecided if member.role is not Role.UNKNOWN]
    if any(member.endpoint and not member.error for member in undecided):
        return True
    # Of a member that responds while its status hangs, the reads will tell whether it works.
    silent = {node.node for node in view.nodes if node.state is NodeState.SILENT}
    if any(member.endpoint in silent and member.evidence.serves is None for member in undecided):
        return True
    # Reads that fail through one member are an outage only if they fail through those without a status too.
    may_be_outage = {member.evidence.serves for member in members} == {False, None}
    return may_be_outage and any(member.role is Role.UNKNOWN and member.evidence.responds for member in undecided)


def _as_follower_if_served(node: NodeView, view: ClusterView) -> NodeView:
    """Return a follower of an unreachable leader as an ordinary one, for a cluster that serves all the same. A node
    that names another leader than the present one stays stale."""
    follows_unreachable = node.state is NodeState.FOLLOWER_OF_DEAD and view.leader in (None, node.names_leader)
    return replace(node, state=NodeState.FOLLOWER) if follows_unreachable else node
