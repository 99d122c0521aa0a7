"""Health findings on alarms, exceeded limits, certificates, versions, the voter count, and what was not checked."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from confman_tui.clients.discovery.certificates import Expiry
from confman_tui.clients.metrics.health import MIN_FSYNCS
from confman_tui.clients.poll_kind import ConnectionCheck
from confman_tui.cluster.health.model import HealthFinding, MemberHealth, Problem, Severity
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import ClusterView
from confman_tui.core.text.numbers import plural_s
from confman_tui.settings.values import format_size
from confman_tui.systems.interface import line
from confman_tui.systems.vitals import Alarm, HealthLimits, Limit

EXPIRY_WARNING_S = 14 * 24 * 3600


def check_alarms(
    alarms: Sequence[Alarm], members: Sequence[MemberHealth], limits: HealthLimits
) -> Iterator[HealthFinding]:
    for name, blocks_writes in sorted({(alarm.name, alarm.blocks_writes) for alarm in alarms}):
        raised_by = ", ".join(member.name for member in members if name in (member.alarms or ()))
        text = (
            f"{name} alarm"
            + (f" on {raised_by}" if raised_by else "")
            + (" blocks all writes" if blocks_writes else "")
        )
        advice = limits.alarm_advice.get(name, "See the members' logs.")
        yield HealthFinding(
            Problem.ALARM, Severity.CRITICAL if blocks_writes else Severity.DEGRADED, text, advice, name
        )


def check_limits(member: MemberHealth, limits: HealthLimits) -> Iterator[HealthFinding]:
    """Yield a finding if the member's replication lag, share of the quota or WAL fsync p99 exceeds its limit."""
    name = member.name
    if (limit := limits.lag_entries) and (severity := _severity_if_exceeded(member.lag_entries, limit)):
        text = f"{name} is {member.lag_entries:,} entries behind (limit {limit.warning:,.0f})"
        yield HealthFinding(Problem.LAG, severity if member.voter else Severity.WARNING, text, limit.advice, name)
    if (limit := limits.quota_share) and (severity := _severity_if_exceeded(member.quota_share, limit)):
        text = f"{name}'s database is at {member.quota_share:.0%} of its quota"
        text += f" ({format_size(member.db_in_use_bytes)} of it in use)" if member.db_in_use_bytes else ""
        yield HealthFinding(Problem.QUOTA, severity, text, limit.advice, name)
    limit = limits.fsync_p99_ms if member.fsyncs >= MIN_FSYNCS else None
    if limit and (severity := _severity_if_exceeded(member.fsync_p99_ms, limit)):
        text = f"{name}'s WAL fsync p99 is {member.fsync_p99_ms:.1f} ms (should be under {limit.warning:g} ms)"
        yield HealthFinding(Problem.SLOW_FSYNC, severity, text, limit.advice, name)


def _severity_if_exceeded(value: float | None, limit: Limit) -> Severity | None:
    if value is None or value <= limit.warning:
        return None
    return Severity.DEGRADED if value > limit.degraded else Severity.WARNING


def check_certificates(expiries: Sequence[Expiry], now: float) -> Iterator[HealthFinding]:
    for expiry in expiries:
        if expiry.at - now < EXPIRY_WARNING_S:
            yield HealthFinding(
                Problem.CERTIFICATE_EXPIRY, Severity.WARNING, expiry.describe(now), "Renew it.", expiry.certificate
            )


def unchecked_connections(checks: Iterable[ConnectionCheck]) -> Iterator[HealthFinding]:
    if reason := next((check.not_checked for check in checks if check.not_checked), ""):
        text = f"new connections are not checked ({reason})"
        advice = "That says nothing about the cluster. Fix it on this machine."
        yield HealthFinding(Problem.NOT_CHECKED, Severity.WARNING, text, advice, "new connections")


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
        if voters >= max(self._most, configured):
            return None
        expected = f"{configured} are configured" if configured >= self._most else f"there were {self._most}"
        remedy = "lower the configured size" if configured >= self._most else "start this program again"
        advice = f"Wait until all members vote before you stop another. If the cluster was shrunk on purpose, {remedy}."
        text = f"only {voters} voter{plural_s(voters)}, but {expected}"
        return HealthFinding(Problem.VOTERS_MISSING, Severity.DEGRADED, text, advice)


def check_setup(
    members: Sequence[MemberHealth], membership: Membership, shortfall: HealthFinding | None = None
) -> Iterator[HealthFinding]:
    """Yield mixed versions, unidentified non-voters, and the ``shortfall`` or else an even number of voters."""
    versions = sorted({member.version for member in members if member.version and member.id})
    if len(versions) > 1:
        text = f"members run different versions: {', '.join(versions)}"
        yield HealthFinding(Problem.MIXED_VERSIONS, Severity.WARNING, text, "Finish the upgrade.")
    voters = membership.voter_count
    if (counted := membership.counted) and membership.unidentified_non_voters:
        text = f"only {counted.voters} of {len(membership.members)} nodes vote, and the list does not say which"
        advice = "The failure tolerance assumes the worst. Promote the members that should vote."
        yield HealthFinding(Problem.NON_VOTERS, Severity.WARNING, text, advice)
    if shortfall is not None:
        yield shortfall
    elif (membership.reported or counted) and voters % 2 == 0:
        text = f"{voters} voters tolerate no more failures than {voters - 1}"
        advice = "Use an odd number of voters. If a failed member was removed, replace it."
        yield HealthFinding(Problem.EVEN_VOTERS, Severity.WARNING, text, advice)


def check_leader_identity(view: ClusterView) -> Iterator[HealthFinding]:
    if view.leader is not None and (name := view.unidentified_leader):
        text = f"the leader ({line(name, 200)}) matches no endpoint, so no node is known to be a follower"
        advice = "List every member in --nodes. A plug-in must give the leader in the same form as a node's own ID."
        yield HealthFinding(Problem.LEADER_UNKNOWN, Severity.DEGRADED, text, advice)


def _unlisted_text(members: Sequence[MemberHealth]) -> str:
    """Name the members without an endpoint. Only a voter whose state is unknown counts as not observed."""
    unknown = [member for member in members if member.works is None]
    groups = {
        "known only through other members": [member for member in members if member.works is not None],
        "no endpoint, and no vote": [member for member in unknown if not member.voter],
        "not observed": [member for member in unknown if member.voter],
    }
    return "; ".join(f"{what}: {', '.join(member.name for member in group)}" for what, group in groups.items() if group)


def unobserved_findings(
    members: Sequence[MemberHealth], membership: Membership, metrics_hints: Mapping[str, str]
) -> Iterator[HealthFinding]:
    """Yield what could not be checked. ``metrics_hints``: how to get the missing metrics, by endpoint."""
    if unlisted := [member for member in members if not (member.endpoint or member.evidence.responds)]:
        advice = "Add them to --nodes, or use --discover."
        yield HealthFinding(Problem.NOT_OBSERVED, Severity.INFO, _unlisted_text(unlisted), advice)
    if any(member.evidence.lacks_credentials for member in members):
        text = "serving was not checked: the nodes deny the read"
        advice = "Give credentials that may read, for example in CONFMAN_BENCH_API_KEY."
        yield HealthFinding(Problem.NOT_OBSERVED, Severity.INFO, text, advice, "serves")
    if membership.unreadable:
        text = f"the member list could not be read ({membership.unreadable})"
        advice = "Until it can be read, the failure tolerance is unknown and no fault counts as safe."
        yield HealthFinding(Problem.MEMBERSHIP_UNKNOWN, Severity.INFO, text, advice)
    if without := [member for member in members if member.endpoint in metrics_hints]:
        text = f"no metrics from {', '.join(member.name for member in without)}"
        advice = f"To see fsync times, {metrics_hints[without[0].endpoint or '']}."
        yield HealthFinding(Problem.NO_METRICS, Severity.INFO, text, advice)
