"""The data classes for a cluster's health at one moment. All server-supplied text in them is printable ASCII.

A member's health rests on five *signals* (`HEALTH_SIGNALS`), each of which is true, false or unknown. A *finding* is
one problem or limitation to tell the user about. The worst finding decides the cluster's `Health`.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Final

from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem, Severity
from confman_tui.cluster.health.findings.of_unobserved import AllChecksRefused

HEALTH_SIGNALS: Final = ("responds", "serves", "progresses", "connected", "agrees")
"""The fields of `MemberEvidence` that are true, false or unknown."""
MIN_ENDPOINTS_OF_A_CLUSTER: Final = 3
"""Without a member list, fewer endpoints than this are probably only a part of their cluster."""
CONTRADICTIONS: Final = (Problem.SPLIT_BRAIN, Problem.MEMBERS_DISAGREE, Problem.DATA_DIVERGED)


class Health(StrEnum):
    HEALTHY = "healthy"
    DEGRADED = "degraded"
    """The cluster accepts writes, but a member or a link does not work, or a limit is exceeded."""
    UNAVAILABLE = "unavailable"
    """The cluster accepts no writes, or its members contradict each other."""


class Role(StrEnum):
    """The role or state of a member or other endpoint."""

    LEADER = "leader"
    FOLLOWER = "follower"
    LEARNER = "learner"
    NOT_READY = "not_ready"
    """The member responds, but neither leads nor follows a working leader."""
    DOWN = "down"
    UNKNOWN = "unknown"
    """The member has no endpoint, or does not report its status."""
    PROXY = "proxy"
    """An endpoint that forwards requests: a Consul client agent or a load balancer."""
    REMOVED = "removed"
    """An endpoint whose member has left the cluster."""


@dataclass(frozen=True, slots=True)
class MemberEvidence:
    """What was observed of one member. None: unknown, which is neither up nor down."""

    responds: bool | None = None
    serves: bool | None = None
    """Whether a request through the member succeeded: a linearizable one, if the system has them."""
    progresses: bool | None = None
    """Whether it applies what the leader commits."""
    connected: bool | None = None
    """Whether it has a link to each other voter that is not down."""
    agrees: bool | None = None
    """Whether it agrees with the others on the members, the leader and the data."""
    reads_elsewhere: bool = field(default=False, kw_only=True)
    """Whether it is a follower of a store that serves only on the leader, so that no read checks it."""
    has_only_role: bool = field(default=False, kw_only=True)
    """Whether its status names no leader."""
    refuses_polls: bool = field(default=False, kw_only=True)
    """Whether it throttles or denies the status requests, so that nothing else is known."""
    cut_from: tuple[str, ...] = ()
    """The names of the voters to which its link is down."""
    unconfirmed_links: tuple[str, ...] = ()
    """The names of the voters whose link to it is not reported yet."""
    conflict: Problem | None = None
    """How the member contradicts other members: one of `CONTRADICTIONS`."""
    unobservable: tuple[str, ...] = HEALTH_SIGNALS
    """The `HEALTH_SIGNALS` that can't be observed on this member, whose health then follows from its role."""
    lacks_credentials: bool = False
    """Whether ``serves`` is unobservable because we may not read."""
    read_error: str = ""
    """How the latest read through the member failed, if known."""
    read_advice: str = ""
    """The system's advice for that failure."""
    not_ready_advice: str = field(default="", kw_only=True)
    """The system's advice for the reason that the member gives for not being ready."""
    connect_error: str = field(default="", kw_only=True)
    """How new connections to the member fail, while it responds over old ones. It then does not count as serving."""
    leader_contact_error: str = field(default="", kw_only=True)
    """Why the leader can't reach the member, which then does not count as progressing."""
    out_of_reach_since: float | None = field(default=None, kw_only=True)
    """When ``leader_contact_error`` first showed."""
    catching_up: bool = field(default=False, kw_only=True)
    """Whether it has just returned, and stands still while the leader commits. It is not stalled yet, but does not
    count towards the failure tolerance."""
    may_be_restoring: bool = field(default=False, kw_only=True)
    """Whether it is stalled, and may have returned unseen, so that a snapshot may explain the stall."""


@dataclass(frozen=True, slots=True)
class MemberHealth:
    """The health of a member or other endpoint. None: not reported, or not known while it is down."""

    name: str
    endpoint: str | None
    role: Role
    voter: bool
    """Whether the member may vote; `ClusterHealth.has_vote` says whether that is certain."""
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
    """The number of fsyncs from which ``fsync_p99_ms`` was computed."""
    fsync_period_s: float | None = field(default=None, kw_only=True)
    """See `HealthMetrics.fsync_period_s`."""
    latest_fsync_p99_ms: float | None = None
    """The fsync p99 between the last two scrapes of the member's metrics."""
    latency_ms: float | None = None
    """The duration of the last successful status poll."""
    alarms: tuple[str, ...] | None = None
    error: str = ""
    """Why it is down or not ready."""
    timed_out: bool = field(default=False, kw_only=True)
    """Whether it does not respond because its polls time out."""
    returns_errors: bool = field(default=False, kw_only=True)
    """Whether it counts as not responding because its polls get an error in place of its status."""
    evidence: MemberEvidence = MemberEvidence()
    own_name: str = ""
    """If this program chose ``name``: the name in the member list, or else the address. JSON and metrics have this."""
    possible_names: tuple[str, ...] = field(default=(), kw_only=True)
    """If this stands for one of some members, as `silent_endpoints` decides: their names."""
    is_vote_unknown: bool = field(default=False, kw_only=True)
    """Whether ``voter`` only makes the count right, and may belong to another such row."""

    @property
    def works(self) -> bool | None:
        """Whether the member counts towards a quorum, ignoring links; None if an observable signal is unknown."""
        evidence = self.evidence
        signs = {sign: getattr(evidence, sign) for sign in HEALTH_SIGNALS if sign != "connected"}
        if self.role in (Role.DOWN, Role.NOT_READY, Role.REMOVED) or False in signs.values():
            return False
        observed = all(holds or sign in evidence.unobservable for sign, holds in signs.items())
        return True if observed and self.role is not Role.UNKNOWN else None

    @property
    def role_text(self) -> str:
        if self.role is Role.DOWN and self.returns_errors:
            return "returning errors"
        return "unresponsive" if self.role is Role.DOWN and self.timed_out else self.role.replace("_", " ")

    @property
    def problem_text(self) -> str:
        """The member's problem as text, such as "down" or "not serving"; empty if `works` is true."""
        evidence = self.evidence
        labels = {"serves": "serving", "progresses": "applying the log", "agrees": "in agreement with the others"}
        if self.role in (Role.DOWN, Role.NOT_READY, Role.REMOVED) and not evidence.conflict:
            return self.role_text
        if evidence.connect_error:
            return f"not accepting new connections ({evidence.connect_error})"
        if evidence.leader_contact_error:
            return f"out of the leader's reach ({evidence.leader_contact_error})"
        if failed := [text for sign, text in labels.items() if getattr(evidence, sign) is False]:
            return f"not {' and not '.join(failed)}"
        if evidence.catching_up:
            return "catching up"
        unknown = [labels[sign] for sign in labels if not (getattr(evidence, sign) or sign in evidence.unobservable)]
        return "" if self.works else f"not observed to be {' and '.join(unknown) or 'working'}"

    @property
    def quota_share(self) -> float | None:
        return self.db_bytes / self.quota_bytes if self.db_bytes is not None and self.quota_bytes else None


@dataclass(frozen=True, slots=True)
class ClusterHealth:
    at: float
    members: tuple[MemberHealth, ...]
    findings: tuple[HealthFinding, ...] = ()
    tolerates: int = 0
    """How many more voters may fail, counting only those that are known to work."""
    tolerates_at_most: int = 0
    """The failure tolerance if all unobserved voters and links work."""
    commits_per_s: float | None = None
    settled: bool = True
    """False while observing for longer may still change the result."""
    data_not_compared: str = ""
    """Why the ``status`` command did not compare the members' data; empty otherwise."""
    data_comparison: str = ""
    """The state of the latest comparison of data hashes that was requested in the TUI."""
    counted_voters: int | None = None
    """The number of voters, if the member list does not say who they are."""

    @property
    def state(self) -> Health:
        severities = {finding.severity for finding in self.findings}
        if Severity.CRITICAL in severities:
            return Health.UNAVAILABLE
        return Health.DEGRADED if Severity.DEGRADED in severities else Health.HEALTHY

    @property
    def why_unknown(self) -> HealthFinding | None:
        """The worst finding, if it means that nothing can be said of the cluster. People then don't see `state`."""
        worst = next(iter(self.findings), None)
        kinds = [Problem.LEADER_NOT_LISTED]
        if self.size_in_doubt:
            kinds.append(Problem.LEADER_UNKNOWN)
        return worst if worst is not None and worst.problem in kinds else None

    @property
    def catching_up(self) -> tuple[str, ...]:
        """The names of the members that are `MemberEvidence.catching_up`, which is no finding."""
        return tuple(member.name for member in self.members if member.evidence.catching_up)

    @property
    def alarms(self) -> tuple[str, ...]:
        return tuple(finding.subject for finding in self.findings if finding.problem is Problem.ALARM)

    @property
    def contradictions(self) -> tuple[HealthFinding, ...]:
        """The findings that members contradict each other. Nothing may be written to such a cluster."""
        return tuple(finding for finding in self.findings if finding.problem in CONTRADICTIONS)

    @property
    def not_checked(self) -> tuple[str, ...]:
        """Labels of skipped checks and unknown signals, such as "serves (node2)", or "serves" if for all voters."""
        return self.unknown_labels({})

    def unknown_labels(self, wording: Mapping[str, str]) -> tuple[str, ...]:
        """Return the labels of `not_checked`. ``wording`` maps a signal's name to the words to show instead.

        An unknown signal is listed only for voters that are observed and may work. A member that is down, or that has
        no endpoint and is not known to respond, has a finding of its own. The voters are named only if the signal is
        known for others: "serves (node2)", but just "serves" if it is unknown for all.
        """
        observed = [member for member in self.members if member.endpoint or member.evidence.responds]
        voters = [member for member in observed if member.voter and member.works is not False]
        labels = []
        for sign in HEALTH_SIGNALS:
            if who := [voter.name for voter in voters if getattr(voter.evidence, sign) is None]:
                labels.append(wording.get(sign, sign) + (f" ({', '.join(who)})" if len(who) < len(voters) else ""))
        if any(voter.evidence.has_only_role for voter in voters):
            labels.append("whom followers follow")
        labels += [finding.subject for finding in self.findings if finding.problem is Problem.NOT_CHECKED]
        return (*labels, *filter(None, ("cluster size" if self.size_assumed else "", self.data_not_compared)))

    @property
    def all_checks_refused(self) -> bool:
        return any(isinstance(finding, AllChecksRefused) for finding in self.findings)

    @property
    def serving_not_checked(self) -> bool:
        """Whether all members refused the read that checks them, or a voter counts as up without that read."""
        if self.all_checks_refused:
            return True
        return any(
            member.voter and member.works and (member.evidence.lacks_credentials or member.evidence.reads_elsewhere)
            for member in self.members
        )

    @property
    def progress_not_checked(self) -> bool:
        """Whether a follower counts towards the failure tolerance without having been seen to apply the log."""
        followers = (member for member in self.members if member.voter and member.role is not Role.LEADER)
        return any(member.works and not member.evidence.progresses for member in followers)

    @property
    def size_assumed(self) -> bool:
        """Whether there is no member list, so that only the endpoints are known."""
        return self.counted_voters is None and any(member.id == member.endpoint for member in self.members)

    @property
    def size_unknown(self) -> bool:
        """Whether the system has a member list that could not be read."""
        return any(finding.problem is Problem.MEMBERSHIP_UNKNOWN for finding in self.findings)

    @property
    def size_in_doubt(self) -> bool:
        """Whether the cluster may well have more voters than are known."""
        return self.size_unknown or (self.size_assumed and self.voter_count < MIN_ENDPOINTS_OF_A_CLUSTER)

    @property
    def voter_count(self) -> int:
        return self.counted_voters or sum(member.voter for member in self.members)

    @property
    def unidentified_non_voters(self) -> int:
        """How many of the members that may vote have no vote."""
        return sum(member.voter for member in self.members) - self.voter_count

    def certain_voters(self, members: Sequence[MemberHealth]) -> int:
        """Return how many of these members vote at least."""
        possible = [member for member in members if member.voter]
        return max(sum(member.role is Role.LEADER for member in possible), len(possible) - self.unidentified_non_voters)

    def has_vote(self, member: MemberHealth) -> bool | None:
        """Return whether the member votes; None if the member list leaves that open. A leader always votes."""
        if member.is_vote_unknown:
            return None
        if not member.voter or member.role is Role.LEADER or not (self.unidentified_non_voters or self.size_unknown):
            return member.voter
        leader_is_only_voter = self.counted_voters == 1 and any(member.role is Role.LEADER for member in self.members)
        return False if leader_is_only_voter else None

    def with_findings(self, findings: Iterable[HealthFinding]) -> ClusterHealth:
        """Return the health with these further findings, still the worst first."""
        by_severity = sorted((*self.findings, *findings), key=lambda finding: list(Severity).index(finding.severity))
        return replace(self, findings=tuple(by_severity))

    @property
    def endpoints_without_trouble(self) -> set[str]:
        """Those of the members that are known to work, and have no finding."""
        troubled = {name for finding in self.findings for name in finding.members}
        working = (member for member in self.members if member.works and member.name not in troubled)
        return {member.endpoint for member in working if member.endpoint}

    def endpoints_of(self, finding: HealthFinding) -> tuple[str, ...]:
        """Return the endpoint of the finding's member, or those at both ends of its link."""
        return tuple(member.endpoint for member in self.members if member.endpoint and member.name in finding.members)

    def member(self, endpoint: str) -> MemberHealth | None:
        return next((member for member in self.members if member.endpoint == endpoint), None)


def as_sentence(advice: str) -> str:
    """Turn a system's advice, which is a clause, into a sentence for a finding; empty if there is no advice."""
    return advice and f"{advice[0].upper()}{advice[1:]}."
