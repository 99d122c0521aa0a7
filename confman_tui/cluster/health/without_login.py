"""What members tell about the quorum when, without a leader, nobody can log in to read the member list. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from confman_tui.cluster.health.findings.of_cluster import LeaderlessEndpoints
from confman_tui.cluster.health.model import HealthFinding, MemberHealth, Role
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
    are_minority = len(up) < quorum_of(len(members))
    are_cut_off = all(said.metrics.live_peers == () and now - said.metrics_at < MAX_EVIDENCE_AGE_S for said in heard)
    if not (are_minority or are_cut_off):
        return None
    return LeaderlessEndpoints(
        up=tuple(member.name for member in up),
        down=len(members) - len(up),
        total=len(members),
        are_minority=are_minority,
        timed_out=any(member.timed_out for member in members),
        returns_errors=any(member.returns_errors for member in members),
    )
