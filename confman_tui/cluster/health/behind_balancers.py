"""Tracks the responses that members give through a load balancer, by member ID. No I/O."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final

from confman_tui.clients.node_names import full_name
from confman_tui.cluster.health.model import HealthFinding, MemberHealth, Problem, Role, Severity
from confman_tui.cluster.health.reports import EndpointReports
from confman_tui.cluster.membership import Member, Membership
from confman_tui.cluster.states import Poll

RECENT_S: Final = 5.0
"""A member that the balancer has not chosen for this long is unknown again."""
FIRST_ROUND_S: Final = 2.0
"""How long it may take until a balancer has chosen each member once."""


class BalancedMembers:
    """The members behind load balancers (``endpoints``). Attributes each response to the member that gave it."""

    def __init__(self) -> None:
        self.endpoints: set[str] = set()
        self._reports: dict[str, EndpointReports] = {}
        self._first_at: float | None = None

    def add_response(self, response: Poll) -> None:
        self.endpoints.add(response.node)
        self._first_at = self._first_at or response.sent
        self._reports.setdefault(response.own_name or "", EndpointReports()).record_poll(response)

    def recent(self, membership: Membership, now: float) -> dict[Member, EndpointReports]:
        """Return the reports of each member that has responded within `RECENT_S`."""
        self._reports = {key: one for key, one in self._reports.items() if one.poll and now - one.poll.sent < RECENT_S}
        return {one: self._reports[one.raft_id] for one in membership.members if one.raft_id in self._reports}

    def expects_first_responses(self, members: Iterable[MemberHealth], now: float) -> bool:
        """Return whether some member has not responded yet, and `FIRST_ROUND_S` is not over."""
        early = self._first_at is not None and now - self._first_at < FIRST_ROUND_S
        return early and any(member.evidence.responds is None for member in members)

    def findings(self, membership: Membership) -> Iterator[HealthFinding]:
        for url in sorted(self.endpoints.union(membership.balancers)):
            text = f"{full_name(url)} is a load balancer or proxy: different members respond through it"
            advice = (
                "The load's results count for this address, not for the member that served them. "
                "Whether each member serves is checked only at its own address."
            )
            yield HealthFinding(Problem.BALANCER, Severity.INFO, text, advice, full_name(url))


def with_response(member: MemberHealth, reports: EndpointReports) -> MemberHealth:
    """Return the health of a member without its own endpoint, updated with its response through a balancer."""
    poll, vitals = reports.poll, reports.vitals
    assert poll is not None
    role = member.role if member.role in (Role.LEADER, Role.LEARNER) else Role.FOLLOWER
    return replace(
        member,
        role=role if poll.ready else Role.NOT_READY,
        error="" if poll.ready else "it knows no leader",
        version=vitals.version,
        term=poll.term,
        db_bytes=vitals.db_bytes,
        db_in_use_bytes=vitals.db_in_use_bytes,
        evidence=replace(member.evidence, responds=True),
    )
