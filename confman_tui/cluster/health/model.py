"""The health of a cluster at one moment. Text from servers in it is printable ASCII."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum


class Health(StrEnum):
    """Whether the cluster works."""

    HEALTHY = "healthy"
    DEGRADED = "degraded"
    """It accepts writes, but a member is down or over a limit."""
    UNAVAILABLE = "unavailable"
    """It accepts no writes."""


class Role(StrEnum):
    """What a member or endpoint is to the cluster."""

    LEADER = "leader"
    FOLLOWER = "follower"
    LEARNER = "learner"
    """A member without a vote."""
    NOT_READY = "not_ready"
    """It responds, but neither leads nor follows a working leader."""
    DOWN = "down"
    UNKNOWN = "unknown"
    """It has no endpoint, so it is not observed."""
    PROXY = "proxy"
    """An endpoint that forwards requests: a Consul client agent."""
    REMOVED = "removed"
    """An endpoint whose member has left the cluster."""


class Severity(StrEnum):
    """What a finding means for the cluster, the worst first."""

    CRITICAL = "critical"
    """The cluster is unavailable."""
    DEGRADED = "degraded"
    WARNING = "warning"
    """It deserves attention, but the cluster is healthy."""
    INFO = "info"
    """Something could not be observed."""


class Problem(StrEnum):
    """The kinds of findings."""

    ALARM = "alarm"
    NO_QUORUM = "no_quorum"
    NO_LEADER = "no_leader"
    MEMBER_DOWN = "member_down"
    MEMBER_NOT_READY = "member_not_ready"
    LAG = "replication_lag"
    QUOTA = "quota"
    SLOW_FSYNC = "slow_fsync"
    MIXED_VERSIONS = "mixed_versions"
    EVEN_VOTERS = "even_voters"
    NOT_OBSERVED = "not_observed"
    MEMBERSHIP_UNKNOWN = "membership_unknown"
    NO_METRICS = "no_metrics"


@dataclass(frozen=True, slots=True)
class HealthFinding:
    """Something that an operator should know, with what to do about it."""

    kind: Problem
    severity: Severity
    text: str
    advice: str
    subject: str = ""
    """The name of the member or alarm; empty if it is about the whole cluster."""

    @property
    def key(self) -> tuple[Problem, Severity, str]:
        """Identifies it over time, while the numbers in its text change."""
        return self.kind, self.severity, self.subject


@dataclass(frozen=True, slots=True)
class MemberHealth:
    """One member, or an endpoint that is none. None: not reported, or not known while it is down."""

    name: str
    endpoint: str | None
    role: Role
    voter: bool
    id: str = ""
    """Empty for an endpoint that is not a member."""
    version: str = ""
    term: int | None = None
    lag_entries: int | None = None
    """Entries that the leader has committed and this member has not applied."""
    db_bytes: int | None = None
    db_in_use_bytes: int | None = None
    quota_bytes: int | None = None
    fsync_p99_ms: float | None = None
    fsyncs: int = 0
    """How many that percentile covers."""
    latest_fsync_p99_ms: float | None = None
    """Between the last two scrapes."""
    latency_ms: float | None = None
    """Of its last health check."""
    alarms: tuple[str, ...] | None = None
    """Those that it raised."""
    error: str = ""
    """Why it is down or not ready."""

    @property
    def quota_share(self) -> float | None:
        """The database size as a share of the quota."""
        return self.db_bytes / self.quota_bytes if self.db_bytes is not None and self.quota_bytes else None


@dataclass(frozen=True, slots=True)
class ClusterHealth:
    """All members, and what is wrong."""

    at: float
    members: tuple[MemberHealth, ...]
    findings: tuple[HealthFinding, ...] = ()
    """The worst first."""
    tolerates: int = 0
    """How many more voters may fail, counting only those that are known to work."""
    tolerates_at_most: int = 0
    """The same if all voters that are not observed work."""
    commits_per_s: float | None = None

    @property
    def state(self) -> Health:
        """Follows from the worst finding."""
        severities = {finding.severity for finding in self.findings}
        if Severity.CRITICAL in severities:
            return Health.UNAVAILABLE
        return Health.DEGRADED if Severity.DEGRADED in severities else Health.HEALTHY

    @property
    def alarms(self) -> tuple[str, ...]:
        """Names of the active alarms."""
        return tuple(finding.subject for finding in self.findings if finding.kind is Problem.ALARM)

    def member(self, endpoint: str) -> MemberHealth | None:
        """The member at this endpoint."""
        return next((member for member in self.members if member.endpoint == endpoint), None)
