"""Recognises a lost quorum on a cluster whose member list can't be read. Pure.

On a cluster with authentication, the member list and a node's status need a login, and a login needs a leader. If the
quorum is already lost when this program starts, the nodes say only that they have no leader (`Poll.lacks_status`).
"""

from collections.abc import Mapping, Sequence

from confman_tui.cluster.health.findings.health_finding import HealthFinding
from confman_tui.cluster.health.findings.of_cluster import LeaderlessEndpoints
from confman_tui.cluster.health.model import MemberHealth, Role
from confman_tui.cluster.health.reports import EndpointReports
from confman_tui.core.quorum import quorum_of
from confman_tui.core.silence import MAX_EVIDENCE_AGE_S


def lost_quorum_finding(
    members: Sequence[MemberHealth], reports: Mapping[str, EndpointReports], now: float
) -> HealthFinding | None:
    """Return the finding "no quorum" if the endpoints show that without a member list; otherwise None.

    All endpoints that are up must have said only that they have no leader. That alone may be an election, so one of two
    more signs is needed:

    - They are a minority of the endpoints, such as one of three.
    - The recent metrics of each of them list no connected peer.
    """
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
