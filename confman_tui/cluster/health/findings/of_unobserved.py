"""Findings on what could not be observed or checked."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem, Severity


class InfoFinding(HealthFinding, frozen=True, kw_only=True):
    severity: Severity = Severity.INFO


class NoVoterObserved(HealthFinding, frozen=True, kw_only=True):
    remedy = "Add a voter to --nodes."
    problem: Problem = Problem.NOT_OBSERVED

    def sentence(self, names: NodeNames) -> str:
        return f"no voter {self.is_} observed, so the quorum {self.is_} unknown"


class AllChecksRefused(HealthFinding, frozen=True, kw_only=True):
    remedy = "Check the credentials, and any --system-option."
    problem: Problem = Problem.NOT_OBSERVED

    def sentence(self, names: NodeNames) -> str:
        return "no member was seen to serve: all refused the read that checks it"


class ServingNotChecked(InfoFinding, frozen=True, kw_only=True):
    remedy = "Give credentials that may read, for example in CONFMAN_BENCH_API_KEY."
    problem: Problem = Problem.NOT_OBSERVED
    subject: str = "serves"

    def sentence(self, names: NodeNames) -> str:
        return f"serving was not checked: the nodes {self.tense('deny', 'denied')} the read"


class MembersWithoutEndpoint(InfoFinding, frozen=True, kw_only=True):
    remedy = "Add them to --nodes."
    problem: Problem = Problem.NOT_OBSERVED
    known_through_peers: tuple[str, ...]
    unknown_non_voters: tuple[str, ...]
    unknown_voters: tuple[str, ...]

    def sentence(self, names: NodeNames) -> str:
        groups = {
            "known only through other members": self.known_through_peers,
            "no endpoint, and no vote": self.unknown_non_voters,
            "not observed": self.unknown_voters,
        }
        return "; ".join(f"{label}: {names.listed(group)}" for label, group in groups.items() if group)


class MemberListUnreadable(InfoFinding, frozen=True, kw_only=True):
    remedy = "Until it can be read, the failure tolerance is unknown and no fault counts as safe."
    problem: Problem = Problem.MEMBERSHIP_UNKNOWN
    error: str

    def sentence(self, names: NodeNames) -> str:
        return f"the member list could not be read{names.because(self.error)}"


class MetricsMissing(InfoFinding, frozen=True, kw_only=True):
    problem: Problem = Problem.NO_METRICS
    without: tuple[str, ...]
    hint: str
    """How the system's metrics are turned on."""

    def sentence(self, names: NodeNames) -> str:
        return f"no metrics from {names.listed(self.without)}"

    def fitted_remedy(self) -> str:
        return f"To see fsync times, {self.hint}."


class EndpointIsBalancer(InfoFinding, frozen=True, kw_only=True):
    remedy = (
        "A response counts for the member that it names; errors name none. "
        "Links and data are checked only at the members' own addresses."
    )
    problem: Problem = Problem.BALANCER

    def predicate(self, names: NodeNames) -> str:
        return f"{self.is_} a load balancer or proxy: different members respond through it"


class ConnectionsNotChecked(HealthFinding, frozen=True, kw_only=True):
    remedy = "That says nothing about the cluster. Fix it on this machine."
    problem: Problem = Problem.NOT_CHECKED
    severity: Severity = Severity.WARNING
    subject: str = "new connections"
    error: str

    def predicate(self, names: NodeNames) -> str:
        return f"{self.tense('are', 'were')} not checked{names.because(self.error)}"


class ContactsNotChecked(InfoFinding, frozen=True, kw_only=True):
    remedy = "Until it can be, a follower that came back at another address may count as a working voter."
    problem: Problem = Problem.NOT_CHECKED
    subject: str = "whether the leader reaches its followers"
    error: str

    def predicate(self, names: NodeNames) -> str:
        return f"was not checked: {names.in_quoted_text(self.error)}"


class LeaderUnidentified(HealthFinding, frozen=True, kw_only=True):
    remedy = "List every member in --nodes. A plug-in must give the leader in the same form as a node's own ID."
    problem: Problem = Problem.LEADER_UNKNOWN
    leader: str

    def sentence(self, names: NodeNames) -> str:
        leader = f"the leader ({names.in_quoted_text(self.leader)}) {self.tense('matches', 'matched')} no endpoint"
        return f"{leader}, so no node {self.is_} known to be a follower"


class NoListedNodeLeads(HealthFinding, frozen=True, kw_only=True):
    remedy = "Add the other members to --nodes."
    problem: Problem = Problem.LEADER_NOT_LISTED
    severity: Severity = Severity.CRITICAL

    def sentence(self, names: NodeNames) -> str:
        return f"no listed node {self.tense('leads', 'led')}, and followers don't name their leader"


class LeaderAddressNotGiven(NoListedNodeLeads, frozen=True, kw_only=True):
    address: str
    omitted_secrets: tuple[str, ...] = ()
    """The flags that ``command`` leaves out."""

    def sentence(self, names: NodeNames) -> str:
        return f"the leader's address, {self.address}, was not given"

    def fitted_remedy(self) -> str:
        if self.command and self.omitted_secrets:
            return f"Add it to --nodes, and give {' and '.join(self.omitted_secrets)} again."
        return "Add it to --nodes."
