"""Health findings on alarms, exceeded limits, certificates, versions, the voter count, and what was not checked."""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from confman_tui.clients.discovery.certificates import Expiry
from confman_tui.clients.metrics.health import MIN_FSYNCS
from confman_tui.clients.poll_kind import ConnectionCheck
from confman_tui.cluster.health.findings import of_members, of_setup, of_unobserved
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Severity
from confman_tui.cluster.health.findings.of_cluster import AlarmRaised
from confman_tui.cluster.health.model import MemberHealth, as_sentence
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import ClusterView
from confman_tui.systems.interface import line
from confman_tui.systems.vitals import Alarm, HealthLimits, Limit

EXPIRY_WARNING_S = 14 * 24 * 3600


def check_alarms(
    alarms: Sequence[Alarm], members: Sequence[MemberHealth], limits: HealthLimits
) -> Iterator[HealthFinding]:
    for name, blocks_writes in sorted({(alarm.name, alarm.blocks_writes) for alarm in alarms}):
        yield AlarmRaised(
            subject=name,
            severity=Severity.CRITICAL if blocks_writes else Severity.DEGRADED,
            raised_by=tuple(member.name for member in members if name in (member.alarms or ())),
            system_advice=limits.alarm_advice.get(name, ""),
        )


def check_limits(member: MemberHealth, limits: HealthLimits) -> Iterator[HealthFinding]:
    """Yield a finding if the member's replication lag, share of the quota or WAL fsync p99 exceeds its limit."""
    about = (member.name,)
    lag = member.lag_entries or 0
    if (limit := limits.lag_entries) and lag > limit.warning:
        severity = _severity_of(lag, limit) if member.voter else Severity.WARNING
        yield of_members.MemberLags(
            members=about, severity=severity, entries=lag, limit=limit.warning, system_advice=limit.advice
        )
    share = member.quota_share or 0.0
    if (limit := limits.quota_share) and share > limit.warning:
        severity = _severity_of(share, limit)
        yield of_members.QuotaNearlyUsed(
            members=about,
            severity=severity,
            share=share,
            in_use_bytes=member.db_in_use_bytes,
            system_advice=limit.advice,
        )
    p99_ms = member.fsync_p99_ms or 0.0
    if (limit := limits.fsync_p99_ms) and member.fsyncs >= MIN_FSYNCS and p99_ms > limit.warning:
        severity = _severity_of(p99_ms, limit)
        yield of_members.SlowFsync(
            members=about,
            severity=severity,
            p99_ms=p99_ms,
            limit_ms=limit.warning,
            period_s=member.fsync_period_s,
            system_advice=limit.advice,
        )


def _severity_of(value: float, limit: Limit) -> Severity:
    return Severity.DEGRADED if value > limit.degraded else Severity.WARNING


def check_certificates(expiries: Sequence[Expiry], now: float) -> Iterator[of_setup.CertificateExpires]:
    for expiry in expiries:
        if expiry.at - now < EXPIRY_WARNING_S:
            yield of_setup.CertificateExpires(
                subject=expiry.certificate, node=expiry.node, valid_until=expiry.at, has_expired=expiry.at <= now
            )


def unchecked_connections(checks: Iterable[ConnectionCheck]) -> Iterator[HealthFinding]:
    if prevented := next((check for check in checks if check.not_checked), None):
        yield of_unobserved.ConnectionsNotChecked(error=prevented.not_checked, began_at=prevented.not_checked_since)


class ExpectedVoters:
    """How many voters there should be: as many as the nodes are configured for, and as this cluster has had."""

    def __init__(self) -> None:
        self._most = 0
        self._cluster_identity: set[str] = set()

    def shortfall(self, membership: Membership, configured: int) -> HealthFinding | None:
        """Record the present number of voters, and return a finding if they are too few."""
        if not (membership.reported or membership.counted):
            return None
        if membership.identity and self._cluster_identity.isdisjoint(membership.identity):
            self._most = 0  # restored or recreated
        voters = membership.voter_count
        self._cluster_identity = set(membership.identity)
        self._most = max(self._most, voters)
        expected = max(self._most, configured)
        if voters >= expected:
            return None
        return of_setup.VotersMissing(voters=voters, expected=expected, is_configured=configured == expected)


def check_setup(
    members: Sequence[MemberHealth], membership: Membership, shortfall: HealthFinding | None
) -> Iterator[HealthFinding]:
    """Yield findings on mixed versions, on non-voters that can't be identified, and on the number of voters.

    ``shortfall`` is the finding of `ExpectedVoters`, and replaces the finding on an even number: if a cluster of three
    is down to two voters, the problem is the missing voter. An even number is reported only if the cluster itself has
    given it, since the user may have listed only some of the endpoints.
    """
    versions = sorted({member.version for member in members if member.version and member.id})
    if len(versions) > 1:
        yield of_setup.MixedVersions(versions=tuple(versions))
    voters = membership.voter_count
    if (counted := membership.counted) and membership.unidentified_non_voters:
        yield of_setup.UnidentifiedNonVoters(
            voters=counted.voters, total=len(membership.members), listed=counted.members
        )
    if shortfall is not None:
        yield shortfall
    elif (membership.reported or counted) and voters % 2 == 0:
        yield of_setup.EvenVoters(voters=voters)


def check_leader_identity(view: ClusterView) -> Iterator[HealthFinding]:
    if view.leader is not None and (name := view.unidentified_leader):
        yield of_unobserved.LeaderUnidentified(leader=line(name, 200))


def _without_endpoint_finding(members: Sequence[MemberHealth], membership: Membership) -> HealthFinding:
    unknown = [member for member in members if member.works is None]
    return of_unobserved.MembersWithoutEndpoint(
        system_advice=as_sentence(membership.advice_on_unlisted),
        known_through_peers=tuple(member.name for member in members if member.works is not None),
        unknown_non_voters=tuple(member.name for member in unknown if not member.voter),
        unknown_voters=tuple(member.name for member in unknown if member.voter),
    )


def unobserved_findings(
    members: Sequence[MemberHealth], membership: Membership, metrics_hints: Mapping[str, str]
) -> Iterator[HealthFinding]:
    """Yield what could not be checked. ``metrics_hints``: how to get the missing metrics, by endpoint."""
    if unlisted := [member for member in members if not (member.endpoint or member.evidence.responds)]:
        yield _without_endpoint_finding(unlisted, membership)
    if any(member.evidence.lacks_credentials for member in members):
        yield of_unobserved.ServingNotChecked()
    if membership.unreadable:
        yield of_unobserved.MemberListUnreadable(error=membership.unreadable)
    if without := [member for member in members if member.endpoint in metrics_hints]:
        hint = metrics_hints[without[0].endpoint or ""]
        yield of_unobserved.MetricsMissing(without=tuple(member.name for member in without), hint=hint)
