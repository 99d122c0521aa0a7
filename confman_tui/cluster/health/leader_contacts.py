"""Decides which followers the leader can reach, on a system whose leader reports that (`ContactReport`). Pure.

On a quiet cluster nothing else shows it: a follower that came back at another address names its leader, forwards
requests, and has applied the whole log."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import inf
from typing import Final

from confman_tui.cluster.health.findings.health_finding import HealthFinding
from confman_tui.cluster.health.findings.of_members import UnmatchedFollowerOutOfReach
from confman_tui.cluster.health.findings.of_unobserved import ContactsNotChecked
from confman_tui.cluster.health.model import MemberHealth, Role
from confman_tui.cluster.health.reports import EndpointReports
from confman_tui.cluster.states import ClusterView, NodeView
from confman_tui.core.silence import FAILURE_GRACE_S, MAX_EVIDENCE_AGE_S
from confman_tui.systems.members import ContactReport, LeaderContact

CONTACT_DELAY_S: Final = 0.5
"""A report counts for a follower only this long after it began to follow: before, it may be about its last process."""
FIRST_CONTACT_S: Final = 5.0
"""A follower that has come back may take this long to report to its leader."""


@dataclass(frozen=True, slots=True)
class Reachability:
    """Which followers the leader reaches. A follower that is in none of the fields is reached, or not checked."""

    unreachable: Mapping[str, str] = field(default_factory=dict)
    """The reason, by endpoint."""
    unreachable_since: Mapping[str, float] = field(default_factory=dict, kw_only=True)
    """When the reason first showed, by endpoint."""
    unconfirmed: frozenset[str] = frozenset()
    """The endpoints that a later report may confirm."""
    unmatched: tuple[LeaderContact, ...] = ()
    """Unreachable followers that may be at any of the `suspects`, or at no endpoint."""
    suspects: frozenset[str] = frozenset()
    """The endpoints that may be `unmatched` followers. A later report won't tell."""

    @property
    def awaited(self) -> Reachability:
        """The same without the doubts that no waiting removes."""
        return replace(self, suspects=frozenset())

    def applied_to(self, member: MemberHealth) -> MemberHealth:
        """Return the member with its progress corrected: the log reaches only a follower that the leader reaches."""
        evidence = member.evidence
        if reason := self.unreachable.get(member.endpoint or ""):
            since = self.unreachable_since.get(member.endpoint or "")
            evidence = replace(evidence, progresses=False, leader_contact_error=reason, out_of_reach_since=since)
        elif member.endpoint in self.unconfirmed | self.suspects and evidence.progresses is not False:
            unobservable = tuple(sign for sign in evidence.unobservable if sign != "progresses")
            evidence = replace(evidence, progresses=None, unobservable=unobservable)
        return replace(member, evidence=evidence) if member.role is Role.FOLLOWER else member


class LeaderContacts:
    """The leader's latest report on its followers."""

    def __init__(self, *, is_offered: bool) -> None:
        self.is_offered = is_offered
        """Whether the system has such reports, so that a follower needs one to count as working."""
        self._report = ContactReport(-inf)
        self._first_report_at = inf
        self._problem_since: dict[str, float] = {}
        """When each problem was first reported."""
        self._failing_since: dict[str, float] = {}
        """By advertised URL, when a follower's problem first showed to the leader."""

    def record(self, report: ContactReport) -> None:
        self._report = report
        self._first_report_at = min(self._first_report_at, report.at)
        problems = (contact.problem for contact in report.contacts if contact.problem)
        self._problem_since = {problem: self._problem_since.get(problem, report.at) for problem in problems}
        self._failing_since = {
            contact.url: self._failing_since.get(contact.url, report.at - contact.problem_s)
            for contact in report.contacts
            if contact.problem
        }

    def awaits_first_report(self, view: ClusterView) -> bool:
        return self._is_expected(view) and self._report.at == -inf

    def _is_expected(self, view: ClusterView) -> bool:
        is_possible = view.leader is not None and not view.membership.unreadable
        return self.is_offered and is_possible and not self._report.not_checked

    def reachability(self, view: ClusterView, reports: Mapping[str, EndpointReports]) -> Reachability:
        if not self._is_expected(view):
            return Reachability()
        is_current = self._report.at >= max(view.leader_since or -inf, view.at - MAX_EVIDENCE_AGE_S)
        contacts = self._report.contacts if is_current else ()
        others = [node for node in view.present if node.node not in (view.leader, *view.membership.proxies)]
        returned_after = max(self._first_report_at, self._report.at - FIRST_CONTACT_S)
        if any(node.ready and (node.since or -inf) > returned_after for node in others):
            contacts = tuple(contact for contact in contacts if not contact.problem)
        # A follower that receives new entries is reached, however its address is spelled.
        problems_since = max(self._problem_since.values(), default=-inf)
        receiving = {node.node for node in others if _receives_entries(node, reports[node.node], problems_since)}
        has_unlisted = len(view.membership.unlisted) > (1 if view.leader_has_no_endpoint else 0)
        found = _match(others, contacts, receiving, has_unlisted)
        too_new = {node.node for node in others if self._report.at < (node.since or inf) + CONTACT_DELAY_S} - receiving
        unreachable = {url: reason for url, reason in found.unreachable.items() if url not in too_new}
        since = self._unreachable_since(unreachable)
        return replace(found, unreachable=unreachable, unreachable_since=since, unconfirmed=found.unconfirmed | too_new)

    def _unreachable_since(self, endpoints: Iterable[str]) -> dict[str, float]:
        """Return when each endpoint's own contact began to fail or, if it has none, the last that may be its."""
        failing = [contact for contact in self._report.contacts if contact.problem]
        since = {}
        for endpoint in endpoints:
            own = [contact for contact in failing if contact.endpoint == endpoint]
            since[endpoint] = max(
                (self._failing_since[contact.url] for contact in own or failing), default=self._report.at
            )
        return since

    def findings(self, reachability: Reachability) -> list[HealthFinding]:
        """Return the findings that belong to no member."""
        if reason := self._report.not_checked:
            return [ContactsNotChecked(error=reason)]
        return [
            UnmatchedFollowerOutOfReach(
                members=(contact.url,), error=contact.problem, began_at=self._failing_since[contact.url]
            )
            for contact in reachability.unmatched
        ]


def _receives_entries(node: NodeView, reports: EndpointReports, after: float) -> bool:
    """Return whether the node has applied an entry since ``after``, and too long after its start for a replay."""
    following_since = (node.since or inf) + FAILURE_GRACE_S
    return node.ready and reports.has_advanced and reports.applied_unchanged_since > max(after, following_since)


def _match(
    followers: Sequence[NodeView], contacts: Sequence[LeaderContact], receiving: set[str], has_unlisted: bool
) -> Reachability:
    """Assign the contacts to the followers: by endpoint, and otherwise by their numbers. The endpoints in
    ``receiving`` are known to be reached. ``has_unlisted``: whether some follower has no endpoint."""
    problem_by_endpoint = {contact.endpoint: contact.problem for contact in contacts if contact.endpoint}
    unreachable = {url: problem for url, problem in problem_by_endpoint.items() if problem and url not in receiving}
    other_followers = [node for node in followers if node.node not in problem_by_endpoint]
    other_contacts = [contact for contact in contacts if not contact.endpoint]
    counted = _match_by_count(other_followers, other_contacts, receiving, has_unlisted)
    return replace(counted, unreachable={**unreachable, **counted.unreachable})


def _match_by_count(
    followers: Sequence[NodeView], contacts: Sequence[LeaderContact], receiving: set[str], has_unlisted: bool
) -> Reachability:
    """Match contacts that name no endpoint: followers are unreachable only if there are failing contacts for all."""
    failing = tuple(contact for contact in contacts if contact.problem)
    suspects = [node.node for node in followers if node.node not in receiving]
    if len(suspects) <= len(failing) and not has_unlisted:
        reason = ", or ".join(contact.problem for contact in failing)
        return Reachability(dict.fromkeys(suspects, reason))
    ready = sum(node.ready for node in followers)
    if len(contacts) - len(failing) >= ready and len(failing) <= len(followers) - ready:
        return Reachability()  # only those fail that are known to be out of service
    if failing:
        return Reachability(unmatched=failing, suspects=frozenset(suspects))
    return Reachability(unconfirmed=frozenset(suspects))
