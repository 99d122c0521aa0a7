"""`HealthFinding`, the base of all kinds of findings, and `Phrasing`, which says how to word one."""

from __future__ import annotations

from collections.abc import Iterable
from enum import StrEnum
from typing import ClassVar, NamedTuple

import msgspec

from confman_tui.clients.shown_names import NO_NAMES, NodeNames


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
    """The check that the finding's topic names could not be made."""
    REPEATED_ERROR = "repeated_error"
    DATA_DIFFERS = "data_differs"
    """A run's check has found other data on a member. Unlike `DATA_DIVERGED`, it lets the next run check again."""

    @property
    def label(self) -> str:
        return self.replace("_", " ")


class Phrasing(NamedTuple):
    """The choices that a sentence leaves to the place where it is shown."""

    is_past: bool = False
    tells_timeouts: bool = True
    """Whether a member that only timed out is called unresponsive, and not down."""
    name_of: NodeNames = NO_NAMES

    def quote(self, text: str) -> str:
        """Return what to show for a text that we did not word, such as a server's error."""
        return self.name_of.in_quoted_text(text)

    def tense(self, present: str, past: str) -> str:
        return past if self.is_past else present

    @property
    def is_(self) -> str:
        return self.tense("is", "was")

    def names(self, members: Iterable[str]) -> str:
        return ", ".join(map(self.name_of, members))

    def because(self, reason: str) -> str:
        """Return the reason in brackets after a space, or "" if there is none."""
        return f" ({self.quote(reason)})" if reason else ""


class HealthFinding(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True, tag=True):
    """A subclass sets its ``kind``, adds fields, and has a `usual_advice`, and a `predicate` or a whole `sentence`."""

    usual_advice: ClassVar[str] = ""

    kind: Problem
    severity: Severity = Severity.DEGRADED
    members: tuple[str, ...] = ()
    """The member that it is about, or both ends of a link, by name or else by address. Empty for the whole cluster."""
    own_members: tuple[str, ...] = ()
    """``members`` by `MemberHealth.own_name`, if this program chose their names."""
    topic: str = ""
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

    @property
    def about(self) -> tuple[tuple[str, ...], str]:
        """What tells two findings of one kind apart."""
        return self.members, self.topic

    @property
    def key(self) -> tuple[object, ...]:
        """The finding's identity over time, while its numbers change."""
        return self.kind, self.severity, self.about

    @property
    def label(self) -> str:
        """The problem in a few words, for people."""
        is_of_member = self.kind is Problem.MEMBER_DOWN
        return "responding with an error" if is_of_member and self.returns_errors else self.kind.label

    @property
    def member(self) -> str | None:
        """The name of the member, if it is about a single one."""
        return self.members[0] if len(self.members) == 1 else None

    @property
    def is_serving_unchecked(self) -> bool:
        """Whether it says that the nodes deny the read that checks them."""
        return self.kind is Problem.NOT_OBSERVED and self.severity is Severity.INFO and bool(self.topic)

    @property
    def subject(self) -> str:
        """The topic or the members, only for showing."""
        return self.topic or ", ".join(self.members)

    @property
    def own_subject(self) -> str:
        return ", ".join(self.own_members) or self.subject

    def shown_subject(self, words: Phrasing) -> str:
        return self.topic or words.names(self.members)

    def predicate(self, words: Phrasing) -> str:
        """Return what follows the subject, if the sentence begins with that; otherwise ""."""
        return ""

    def sentence(self, words: Phrasing) -> str:
        return f"{self.shown_subject(words)} {self.predicate(words)}"

    @property
    def text(self) -> str:
        """The sentence for JSON, in which every member that does not respond is down."""
        return self.sentence(Phrasing(tells_timeouts=False))

    @property
    def shown_text(self) -> str:
        return self.sentence(Phrasing())

    @property
    def past_text(self) -> str:
        """`shown_text` for a finding that has ended, or may have."""
        return self.sentence(Phrasing(is_past=True))

    def own_advice(self) -> str:
        """Return the advice that fits the finding's data."""
        return self.usual_advice

    @property
    def advice(self) -> str:
        if self.injected_fault:
            return f"Expected after the {self.injected_fault} that this program injected."
        return self.system_advice or self.own_advice()

    @property
    def advice_with_command(self) -> str:
        """The advice, ending with the command, so that nothing follows what is to be pasted."""
        return f"{self.advice} Run: {self.command}" if self.command else self.advice
