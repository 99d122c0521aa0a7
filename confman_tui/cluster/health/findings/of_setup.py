"""Findings on how the cluster is set up: its voters, versions and certificates."""

from datetime import UTC, datetime

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem, Severity
from confman_tui.core.text.numbers import plural_s
from confman_tui.findings.advice import Advice
from confman_tui.findings.statement import Quote


class SetupWarning(HealthFinding, frozen=True, kw_only=True):
    severity: Severity = Severity.WARNING


class VotersMissing(HealthFinding, frozen=True, kw_only=True):
    problem: Problem = Problem.VOTERS_MISSING
    voters: int
    expected: int
    is_configured: bool
    """Whether the nodes are configured for ``expected`` voters. Otherwise the cluster had that many."""

    def sentence(self, names: NodeNames) -> str:
        expected = f"there were {self.expected}"
        if self.is_configured:
            expected = f"{self.expected} {self.tense('are', 'were')} configured"
        return f"only {self.voters} voter{plural_s(self.voters)}, but {expected}"

    def fitted_remedy(self) -> str:
        remedy = "lower the configured size" if self.is_configured else "start this program again"
        return f"Wait until all members vote before you stop another. If the cluster was shrunk on purpose, {remedy}."


class UnidentifiedNonVoters(SetupWarning, frozen=True, kw_only=True):
    remedy = "The failure tolerance assumes the worst. Promote the members that should vote."
    problem: Problem = Problem.NON_VOTERS
    voters: int
    total: int
    listed: int | None = None
    """How many members the cluster lists; None if not recorded."""

    @property
    def has_non_members(self) -> bool:
        return self.listed is not None and self.listed < self.total

    def sentence(self, names: NodeNames) -> str:
        why = f"the member list has only {self.listed}" if self.has_non_members else "the list does not say which"
        return f"only {self.voters} of {self.total} nodes vote, and {why}"

    def fitted_remedy(self) -> str:
        if self.has_non_members:
            return "Join the other nodes to the cluster, or leave them out of --nodes."
        return self.remedy


class EvenVoters(SetupWarning, frozen=True, kw_only=True):
    remedy = "Use an odd number of voters. If a failed member was removed, replace it."
    problem: Problem = Problem.EVEN_VOTERS
    voters: int

    def sentence(self, names: NodeNames) -> str:
        return f"{self.voters} voters tolerate no more failures than {self.voters - 1}"


class MixedVersions(SetupWarning, frozen=True, kw_only=True):
    remedy = "Finish the upgrade."
    problem: Problem = Problem.MIXED_VERSIONS
    versions: tuple[str, ...]

    def sentence(self, names: NodeNames) -> str:
        return f"members run different versions: {', '.join(self.versions)}"


class CertificateRunsOut(Quote, frozen=True):
    kind = "certificate_expiry"
    usual_advice = Advice("certificate expiry", "renew the certificate")


class CertificateExpires(SetupWarning, frozen=True, kw_only=True):
    saved_as = CertificateRunsOut
    remedy = "Renew it."
    problem: Problem = Problem.CERTIFICATE_EXPIRY
    valid_until: float
    has_expired: bool
    node: str = ""
    """The base URL of the node that serves the certificate, if any does."""

    def predicate(self, names: NodeNames) -> str:
        verb = f"{self.tense('has', 'had')} expired: it was valid until" if self.has_expired else "expires on"
        return f"{verb} {datetime.fromtimestamp(self.valid_until, UTC):%Y-%m-%d %H:%M} UTC"

    def shown_subject(self, names: NodeNames) -> str:
        return f"the certificate of {names.in_quoted_text(self.node)}" if self.node else self.subject
