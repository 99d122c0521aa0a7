"""Findings on one member, or on a link between two."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem, Severity
from confman_tui.core.sizes import format_size
from confman_tui.findings.advice import Advice
from confman_tui.findings.statement import Quote


class MemberDown(HealthFinding, frozen=True, kw_only=True):
    remedy = "Check its process, its log and the network. Restart or replace it before any maintenance."
    problem: Problem = Problem.MEMBER_DOWN
    error: str
    still_leads: bool = False
    possible_names: tuple[str, ...] = ()
    """See `MemberHealth.possible_names`."""

    def fitted_remedy(self) -> str:
        if not self.possible_names:
            return self.remedy
        return f"It is probably {' or '.join(self.possible_names)}. {self.remedy}"

    def predicate(self, names: NodeNames) -> str:
        if self.returns_errors:
            leads = self.tense("still leads, but ", "still led, but ") if self.still_leads else ""
            state = f"{leads}{self.tense('responds', 'responded')} with an error"
        elif self.still_leads:
            state = self.tense("still leads, but we can't reach it", "still led, but we couldn't reach it")
        else:
            state = f"{self.is_} {'unresponsive' if self.timed_out else 'down'}"
        return state + names.because(self.error)


class MemberRefusesPolls(HealthFinding, frozen=True, kw_only=True):
    remedy = "That says nothing about the cluster. Check the credentials, or the rate limit for this client."
    problem: Problem = Problem.NOT_OBSERVED
    error: str

    def predicate(self, names: NodeNames) -> str:
        return f"{self.is_} not checked: it {names.in_quoted_text(self.error)}"


class MemberNotReady(HealthFinding, frozen=True, kw_only=True):
    remedy = "Wait if it has just started. Otherwise check its load, and its connection to the other members."
    problem: Problem = Problem.MEMBER_NOT_READY
    error: str

    def predicate(self, names: NodeNames) -> str:
        return f"{self.is_} not ready{names.because(self.error)}"


class NotReadyBehindBalancer(HealthFinding, frozen=True, kw_only=True):
    """Its member is the load balancer."""

    remedy = "List the members' own addresses in --nodes to see which."
    problem: Problem = Problem.MEMBER_NOT_READY
    error: str

    def sentence(self, names: NodeNames) -> str:
        why = names.because(self.error or "it knows no leader")
        return f"a member behind {names.listed(self.members)} {self.is_} not ready{why}"


class MemberStalled(HealthFinding, frozen=True, kw_only=True):
    remedy = "Check its log, its disk, its link to the leader and, on etcd, whether it is being defragmented."
    problem: Problem = Problem.MEMBER_STALLED
    condition: str
    """The member's `MemberHealth.problem_text`."""
    read_error: str = ""
    may_be_restoring: bool = False
    is_log_stuck: bool = False
    """Whether it applies nothing. If not, only its reads or its connections fail."""

    def predicate(self, names: NodeNames) -> str:
        text = f"{self.is_} {names.in_quoted_text(self.condition)}{names.because(self.read_error)}"
        if self.may_be_restoring:
            text += f", and may {self.tense('be', 'have been')} restoring a snapshot"
        return text


class MemberRefusesConnections(MemberStalled, frozen=True):
    remedy = (
        "Only clients that are already connected are served. Check the certificates, and the limits of open files and "
        "connections."
    )


class MemberOutOfReach(MemberStalled, frozen=True):
    remedy = "Restore its address, or remove the member and add it again, before any maintenance."


class UnmatchedFollowerOutOfReach(HealthFinding, frozen=True, kw_only=True):
    """Its member is the address that the follower advertises, which is no endpoint's."""

    remedy = MemberOutOfReach.remedy
    problem: Problem = Problem.LINK_DOWN
    error: str

    def sentence(self, names: NodeNames) -> str:
        fails = self.tense("can't reach", "couldn't reach")
        return (
            f"the leader {fails} the follower that advertises {names.listed(self.members)}{names.because(self.error)}"
        )


class PeerLinkDown(HealthFinding, frozen=True, kw_only=True):
    remedy = "Check the network and the firewall between their peer addresses before any maintenance."
    problem: Problem = Problem.LINK_DOWN

    def sentence(self, names: NodeNames) -> str:
        return f"the link between {' and '.join(map(names, self.members))} {self.is_} down"


class MemberLags(HealthFinding, frozen=True, kw_only=True):
    problem: Problem = Problem.LAG
    entries: int
    limit: float

    def predicate(self, names: NodeNames) -> str:
        return f"{self.is_} {self.entries:,} entries behind (limit {self.limit:,.0f})"


class NearQuota(Quote, frozen=True):
    kind = "quota"
    usual_advice = Advice("quota", "compact and defragment the database, or raise its quota")


class QuotaNearlyUsed(HealthFinding, frozen=True, kw_only=True):
    saved_as = NearQuota
    problem: Problem = Problem.QUOTA
    share: float
    in_use_bytes: int | None

    def sentence(self, names: NodeNames) -> str:
        in_use = f" ({format_size(self.in_use_bytes)} of it in use)" if self.in_use_bytes else ""
        return f"{names.listed(self.members)}'s database {self.is_} at {self.share:.0%} of its quota{in_use}"


class SlowFsync(HealthFinding, frozen=True, kw_only=True):
    problem: Problem = Problem.SLOW_FSYNC
    p99_ms: float
    limit_ms: float
    period_s: float | None = None

    def sentence(self, names: NodeNames) -> str:
        measured = f"{self.p99_ms:.1f} ms{fsync_period_text(self.period_s)} (should be under {self.limit_ms:g} ms)"
        return f"{names.listed(self.members)}'s WAL fsync p99 {self.is_} {measured}"


class ErrorRepeats(HealthFinding, frozen=True, kw_only=True):
    remedy = "Read its log from where the error first appears."
    problem: Problem = Problem.REPEATED_ERROR
    severity: Severity = Severity.WARNING
    level: str
    count: int
    seconds: float
    pattern: int = 0
    """See `LoggedError.pattern`."""
    message: str = ""
    """Empty if the node's lines may be neither printed nor saved."""

    def predicate(self, names: NodeNames) -> str:
        return repeated_error_text(self.level, self.count, self.seconds, self.message)


def repeated_error_text(level: str, count: int, seconds: float, message: str) -> str:
    """Return what follows the node's name."""
    text = f"logged the same {level} line {count:,} times in {seconds:.0f} s"
    return f"{text}: {message}" if message else f"{text} (--logs save shows its text)"


class DataDiffers(HealthFinding, frozen=True, kw_only=True):
    remedy = "Read its log, and run a scenario that writes to check it again."
    problem: Problem = Problem.DATA_DIFFERS

    def sentence(self, names: NodeNames) -> str:
        return f"the data of {names.listed(self.members)} differed from the others' when it was last checked"


def fsync_period_text(period_s: float | None) -> str:
    """Word `HealthMetrics.fsync_period_s` after a space; empty if it is unknown."""
    if period_s is None:
        return ""
    return f" over {max(period_s, 1):.0f} s" if period_s else " since its start"
