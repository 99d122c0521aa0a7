"""Tracks the responses that members give through a load balancer, by member ID. No I/O.

If an endpoint is a load balancer, each poll of it may reach another member. The responses are sorted by the ID in them,
so that a member without an endpoint of its own still gets a health, for as long as the balancer routes polls to it.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from math import inf
from typing import Final

from confman_tui.clients.metrics.activity import HealthMetrics, NodeScrape
from confman_tui.clients.node_names import full_name
from confman_tui.cluster.health.findings.health_finding import HealthFinding
from confman_tui.cluster.health.findings.of_members import NotReadyBehindBalancer
from confman_tui.cluster.health.findings.of_unobserved import EndpointIsBalancer
from confman_tui.cluster.health.log_progress import LeadersLog, Progress
from confman_tui.cluster.health.model import HEALTH_SIGNALS, MemberEvidence, MemberHealth, Role, as_sentence
from confman_tui.cluster.health.reports import EndpointReports
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import ClusterView, MemberCheck, Poll
from confman_tui.core.silence import FAILURE_GRACE_S, MAX_EVIDENCE_AGE_S
from confman_tui.systems.members import RaftMember

RECENT_S: Final = 5.0
"""A member's health becomes unknown if the load balancer has routed no request to it for this long."""
FIRST_ROUND_S: Final = 2.0
"""The time allowed at the start for a load balancer to route a request to every member."""


class BalancedMembers:
    """The members behind load balancers (``endpoints``). Attributes each response to the member that gave it."""

    def __init__(self) -> None:
        self.endpoints: set[str] = set()
        self._reports_by_raft_id: dict[str, EndpointReports] = {}
        self._served_at_by_id: dict[str, float] = {}
        self._scrapes_by_id: dict[str, NodeScrape] = {}
        self._first_at: float | None = None
        self._not_ready: dict[tuple[str, str], float] = {}
        """When a member without an ID last gave each reason for not being ready, by (balancer, reason)."""

    def add_response(self, response: Poll, check: MemberCheck | None) -> None:
        """Record a member's status, and the balancer's latest linearizable read, which any member may have served."""
        self.endpoints.add(response.node)
        self._first_at = self._first_at or response.sent
        if response.own_name is not None:
            self._reports_by_raft_id.setdefault(response.own_name, EndpointReports()).record_poll(response)
        elif not response.ready:
            self._not_ready[response.node, response.detail] = response.sent
        if check is not None and check.serves:
            self._served_at_by_id[check.member_id] = check.at

    def add_scrape(self, scrape: NodeScrape) -> None:
        self._scrapes_by_id[scrape.member_id] = scrape

    def recent(self, membership: Membership, now: float) -> dict[RaftMember, EndpointReports]:
        """Return the reports of each member that has responded within `RECENT_S`."""
        self._reports_by_raft_id = {
            key: reports
            for key, reports in self._reports_by_raft_id.items()
            if reports.poll and now - reports.poll.sent < RECENT_S
        }
        self._served_at_by_id = {key: at for key, at in self._served_at_by_id.items() if now - at < MAX_EVIDENCE_AGE_S}
        self._scrapes_by_id = {
            key: scrape for key, scrape in self._scrapes_by_id.items() if now - scrape.at < MAX_EVIDENCE_AGE_S
        }
        found = {
            member: reports
            for member in membership.members
            if (reports := self._reports_by_raft_id.get(member.raft_id))
        }
        for member, reports in found.items():
            scrape = self._scrapes_by_id.get(member.id)
            reports.served_at = self._served_at_by_id.get(member.id, -inf)
            reports.metrics = (scrape and scrape.health) or HealthMetrics()
        return found

    def unnamed_member_findings(self, view: ClusterView, advice_on: Callable[[str], str]) -> Iterator[HealthFinding]:
        """Yield a finding for each reason for not being ready that a member without an ID has recently given.

        An empty reason means that the member knows no leader. That is normal in an election, so it counts only if the
        present leader had been serving for `FAILURE_GRACE_S` by then.
        """
        self._not_ready = {key: at for key, at in self._not_ready.items() if view.at - at < RECENT_S}
        for (url, reason), at in self._not_ready.items():
            if reason or at > (view.leader_since or inf) + FAILURE_GRACE_S:
                advice = as_sentence(advice_on(reason))
                yield NotReadyBehindBalancer(members=(full_name(url),), error=reason, system_advice=advice)

    def expects_first_responses(self, members: Iterable[MemberHealth], now: float) -> bool:
        """Return whether some member's state is still unknown, within `FIRST_ROUND_S` of the first response."""
        early = self._first_at is not None and now - self._first_at < FIRST_ROUND_S
        unknown = any(member.evidence.responds is None or member.works is None for member in members)
        return early and (unknown or not self._reports_by_raft_id)


def balancer_finding(url: str) -> HealthFinding:
    return EndpointIsBalancer(members=(full_name(url),))


def health_through_balancer(
    member: MemberHealth, reports: EndpointReports, view: ClusterView, leaders_log: LeadersLog
) -> MemberHealth:
    """Return the health of a member without its own endpoint, updated with its responses through a balancer.

    Such a member is checked for fewer signals: that it responds, serves (unless it is a learner) and, if its progress
    is observed, applies the log. The other signals are marked as unobservable, so that their absence does not leave its
    health unknown.
    """
    poll = reports.poll
    vitals = reports.vitals
    applied = reports.vitals.applied_index
    assert poll is not None
    role = member.role if member.role in (Role.LEADER, Role.LEARNER) else Role.FOLLOWER
    progress = reports.progress.assess(leaders_log, view.at)
    observable = {"responds": True, "serves": role is not Role.LEARNER, "progresses": progress.is_observed}
    evidence = MemberEvidence(
        responds=True,
        serves=member.evidence.serves or reports.serves(view.at, view.leader_since or -inf),
        progresses=progress.progresses,
        catching_up=progress is Progress.CATCHING_UP,
        unobservable=tuple(sign for sign in HEALTH_SIGNALS if not observable.get(sign)),
    )
    return replace(
        member,
        role=role if poll.ready else Role.NOT_READY,
        error="" if poll.ready else "it knows no leader",
        version=vitals.version,
        term=poll.term,
        lag_entries=None if applied is None else leaders_log.commits.lag_of(applied, reports.vitals_at),
        db_bytes=vitals.db_bytes,
        db_in_use_bytes=vitals.db_in_use_bytes,
        quota_bytes=vitals.quota_bytes or reports.metrics.quota_bytes,
        fsync_p99_ms=reports.metrics.fsync_p99_ms,
        fsyncs=reports.metrics.fsyncs,
        fsync_period_s=reports.metrics.fsync_period_s,
        evidence=evidence,
    )
