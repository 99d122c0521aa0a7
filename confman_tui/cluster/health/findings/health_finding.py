"""`HealthFinding`, the base of the statements that health rules make."""

from enum import StrEnum
from typing import ClassVar, Self

import msgspec

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.errors import Reason
from confman_tui.findings.advice import as_clause
from confman_tui.findings.statement import Quote, SavedStatement, Statement


class Severity(StrEnum):
    """What a finding means for the cluster, the worst first."""

    CRITICAL = "critical"
    """The cluster is unavailable."""
    DEGRADED = "degraded"
    WARNING = "warning"
    """The finding deserves attention, but the cluster is healthy."""
    INFO = "info"
    """Something could not be observed."""


class Problem(StrEnum):
    ALARM = "alarm"
    """The cluster itself has raised an alarm, such as etcd's NOSPACE."""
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
    BALANCER = "balancer"
    """An endpoint is a load balancer or proxy: different members respond through it."""
    NOT_SERVING = "not_serving"
    NO_COMMITS = "no_commits"
    """Writes wait, and the leader commits nothing."""
    MEMBER_STALLED = "member_stalled"
    LINK_DOWN = "link_down"
    SPLIT_BRAIN = "split_brain"
    DATA_DIVERGED = "data_diverged"
    CERTIFICATE_EXPIRY = "certificate_expiry"
    MEMBERS_DISAGREE = "members_disagree"
    NON_VOTERS = "non_voters"
    """Some members have no vote, and the member list does not say which."""
    LEADER_UNKNOWN = "leader_unknown"
    """The leader that the nodes name matches no endpoint and no member."""
    LEADER_NOT_LISTED = "leader_not_listed"
    """No endpoint leads, but a member whose address was not given may, so the cluster's state is unknown."""
    UNREACHABLE = "unreachable"
    """No member responds, so nothing is known of any."""
    VOTERS_MISSING = "voters_missing"
    """The cluster has fewer voters than it is configured to have, or than it had before."""
    NOT_CHECKED = "not_checked"
    """The check that the finding's subject names could not be made."""
    REPEATED_ERROR = "repeated_error"
    DATA_DIFFERS = "data_differs"
    """A run's check has found other data on a member. Unlike `DATA_DIVERGED`, it lets the next run check again."""

    @property
    def label(self) -> str:
        return self.replace("_", " ")


class HealthFinding(Statement, frozen=True, kw_only=True, tag=True, rename={"problem": "kind", "subject": "topic"}):
    """A subclass sets its ``problem``, adds fields, and has a `remedy`, and a `predicate` or a whole `sentence`."""

    remedy: ClassVar[str] = ""
    """The advice, as whole sentences. Its label is the problem's."""
    saved_as: ClassVar[type[Quote]] = Quote
    """Its kind as part of a `Finding`."""

    problem: Problem
    severity: Severity = Severity.DEGRADED
    members: tuple[str, ...] = ()
    """The member that it is about, or both ends of a link, by name or else by address. Empty for the whole cluster."""
    own_members: tuple[str, ...] = ()
    """``members`` by `MemberHealth.own_name`, if this program chose their names."""
    subject: str = ""
    """The alarm, certificate or check that it is about."""
    timed_out: bool = False
    """Whether a member that counts as down only timed out."""
    returns_errors: bool = False
    """Whether a member that counts as down responds, but with an error."""
    system_advice: str = ""
    """Replaces the usual advice."""
    injected_fault: str = ""
    """The `FaultKind.noun` of this program's fault that explains it, so that there is nothing to repair."""
    command: str = ""
    """A command line that carries out the advice; empty if there is none."""
    is_past: bool = False
    """Whether it is told in the past tense, because it has ended or may have."""
    is_cleared: bool = False
    """Whether it was seen to end."""
    times: int = 1
    """How often it began in its period."""
    reason: Reason = Reason.NONE
    """Replaces the usual `word`."""

    @property
    def word(self) -> Reason:
        if self.problem is Problem.ALARM:
            return Reason(f"{self.subject} alarm")
        if self.is_serving_unchecked:
            return Reason("serving not checked")
        if self.problem is Problem.MEMBER_DOWN and self.returns_errors:
            return Reason.NODE_NOT_SERVING
        return self.reason or Reason(self.problem.label)

    def saved(self) -> SavedStatement:
        """Return the finding as a quote of its words. Only one that has not ended keeps its advice."""
        return self.saved_as(
            self.shown_text + (", since cleared" if self.is_cleared else ""),
            problem=self.problem,
            advice=as_clause(self.advice) if self.ended_at is None else "",
            times=self.times,
            nodes=self.nodes,
            began_at=self.began_at,
            ended_at=self.ended_at,
        ).saved()

    @property
    def about(self) -> tuple[tuple[str, ...], str]:
        """What tells two findings of one kind apart."""
        return self.members, self.subject

    @property
    def key(self) -> tuple[object, ...]:
        """The finding's identity over time, while its numbers change."""
        return self.problem, self.severity, self.about

    @property
    def label(self) -> str:
        """The problem in a few words, for people."""
        is_of_member = self.problem is Problem.MEMBER_DOWN
        return "responding with an error" if is_of_member and self.returns_errors else self.problem.label

    @property
    def member(self) -> str | None:
        """The name of the member, if it is about a single one."""
        return self.members[0] if len(self.members) == 1 else None

    @property
    def is_serving_unchecked(self) -> bool:
        """Whether it says that the nodes deny the read that checks them."""
        return self.problem is Problem.NOT_OBSERVED and self.severity is Severity.INFO and bool(self.subject)

    @property
    def subject_text(self) -> str:
        """The subject or the members, only for showing."""
        return self.subject or ", ".join(self.members)

    @property
    def own_subject(self) -> str:
        return ", ".join(self.own_members) or self.subject_text

    def shown_subject(self, names: NodeNames) -> str:
        return self.subject or names.listed(self.members)

    def tense(self, present: str, past: str) -> str:
        return past if self.is_past else present

    @property
    def is_(self) -> str:
        return self.tense("is", "was")

    @property
    def past(self) -> Self:
        return msgspec.structs.replace(self, is_past=True)

    def predicate(self, names: NodeNames) -> str:
        """Return what follows the subject, if the sentence begins with that; otherwise ""."""
        return ""

    def sentence(self, names: NodeNames) -> str:
        return f"{self.shown_subject(names)} {self.predicate(names)}"

    @property
    def text(self) -> str:
        """The sentence for JSON, in which every member that does not respond is down."""
        return msgspec.structs.replace(self, timed_out=False).shown_text

    @property
    def shown_text(self) -> str:
        return self.sentence(NO_NAMES)

    def fitted_remedy(self) -> str:
        """Return the advice that fits the finding's data."""
        return self.remedy

    @property
    def advice(self) -> str:
        if self.injected_fault:
            return f"Expected after the {self.injected_fault} that this program injected."
        return self.system_advice or self.fitted_remedy()

    @property
    def advice_with_command(self) -> str:
        """The advice, ending with the command, so that nothing follows what is to be pasted."""
        return f"{self.advice} Run: {self.command}" if self.command else self.advice
