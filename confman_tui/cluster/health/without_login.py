"""What members tell about the quorum when, without a leader, nobody can log in to read the member list. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from confman_tui.cluster.health.assessment import NO_QUORUM_ADVICE
from confman_tui.cluster.health.model import HealthFinding, MemberHealth, Problem, Role, Severity
from confman_tui.cluster.health.reports import EndpointReports
from confman_tui.core.quorum import quorum_of
from confman_tui.core.silence import MAX_EVIDENCE_AGE_S


def lost_quorum_finding(
    members: Sequence[MemberHealth], reports: Mapping[str, EndpointReports], now: float
) -> HealthFinding | None:
    """Return "no quorum" if all endpoints that are up have said only that they have no leader, and they are a minority
    or connected to no other member."""
    up = [member for member in members if member.role is not Role.DOWN]
    heard = [reports[member.endpoint] for member in up if member.endpoint and member.role is Role.NOT_READY]
    if not up or len(heard) < len(up) or not all(said.poll and said.poll.lacks_status for said in heard):
        return None
    leaderless = f"no leader at {', '.join(member.name for member in up)}"
    if len(up) < quorum_of(len(members)):
        text = f"no quorum ({len(members) - len(up)} of {len(members)} endpoints down, {leaderless})"
    elif all(said.metrics.live_peers == () and now - said.metrics_at < MAX_EVIDENCE_AGE_S for said in heard):
        text = f"no quorum ({leaderless}, and no contact with other members)"
    else:
        return None
    timed_out = any(member.timed_out for member in members)
    return HealthFinding(Problem.NO_QUORUM, Severity.CRITICAL, text, NO_QUORUM_ADVICE, timed_out=timed_out)
