"""Findings on what could not be observed or checked."""

from __future__ import annotations

from confman_tui.cluster.health.findings.health_finding import HealthFinding, Phrasing, Problem, Severity


class InfoFinding(HealthFinding, frozen=True, kw_only=True):
    severity: Severity = Severity.INFO


class NoVoterObserved(HealthFinding, frozen=True, kw_only=True):
    usual_advice = "Add a voter to --nodes."
    kind: Problem = Problem.NOT_OBSERVED

    def sentence(self, words: Phrasing) -> str:
        return f"no voter {words.is_} observed, so the quorum {words.is_} unknown"


class AllChecksRefused(HealthFinding, frozen=True, kw_only=True):
    usual_advice = "Check the credentials, and any --system-option."
    kind: Problem = Problem.NOT_OBSERVED

    def sentence(self, words: Phrasing) -> str:
        return "no member was seen to serve: all refused the read that checks it"


class ServingNotChecked(InfoFinding, frozen=True, kw_only=True):
    usual_advice = "Give credentials that may read, for example in CONFMAN_BENCH_API_KEY."
    kind: Problem = Problem.NOT_OBSERVED
    topic: str = "serves"

    def sentence(self, words: Phrasing) -> str:
        return f"serving was not checked: the nodes {words.tense('deny', 'denied')} the read"


class MembersWithoutEndpoint(InfoFinding, frozen=True, kw_only=True):
    usual_advice = "Add them to --nodes, or use --discover."
    kind: Problem = Problem.NOT_OBSERVED
    known_through_peers: tuple[str, ...]
    unknown_non_voters: tuple[str, ...]
    unknown_voters: tuple[str, ...]

    def sentence(self, words: Phrasing) -> str:
        groups = {
            "known only through other members": self.known_through_peers,
            "no endpoint, and no vote": self.unknown_non_voters,
            "not observed": self.unknown_voters,
        }
        return "; ".join(f"{label}: {words.names(group)}" for label, group in groups.items() if group)


class MemberListUnreadable(InfoFinding, frozen=True, kw_only=True):
    usual_advice = "Until it can be read, the failure tolerance is unknown and no fault counts as safe."
    kind: Problem = Problem.MEMBERSHIP_UNKNOWN
    error: str

    def sentence(self, words: Phrasing) -> str:
        return f"the member list could not be read{words.because(self.error)}"


class MetricsMissing(InfoFinding, frozen=True, kw_only=True):
    kind: Problem = Problem.NO_METRICS
    without: tuple[str, ...]
    hint: str
    """How the system's metrics are turned on."""

    def sentence(self, words: Phrasing) -> str:
        return f"no metrics from {words.names(self.without)}"

    def own_advice(self) -> str:
        return f"To see fsync times, {self.hint}."


class EndpointIsBalancer(InfoFinding, frozen=True, kw_only=True):
    usual_advice = (
        "A response counts for the member that it names; errors name none. "
        "Links and data are checked only at the members' own addresses."
    )
    kind: Problem = Problem.BALANCER

    def predicate(self, words: Phrasing) -> str:
        return f"{words.is_} a load balancer or proxy: different members respond through it"


class ConnectionsNotChecked(HealthFinding, frozen=True, kw_only=True):
    usual_advice = "That says nothing about the cluster. Fix it on this machine."
    kind: Problem = Problem.NOT_CHECKED
    severity: Severity = Severity.WARNING
    topic: str = "new connections"
    error: str

    def predicate(self, words: Phrasing) -> str:
        return f"{words.tense('are', 'were')} not checked{words.because(self.error)}"


class ContactsNotChecked(InfoFinding, frozen=True, kw_only=True):
    usual_advice = "Until it can be, a follower that came back at another address may count as a working voter."
    kind: Problem = Problem.NOT_CHECKED
    topic: str = "whether the leader reaches its followers"
    error: str

    def predicate(self, words: Phrasing) -> str:
        return f"was not checked: {words.quote(self.error)}"


class LeaderUnidentified(HealthFinding, frozen=True, kw_only=True):
    usual_advice = "List every member in --nodes. A plug-in must give the leader in the same form as a node's own ID."
    kind: Problem = Problem.LEADER_UNKNOWN
    leader: str

    def sentence(self, words: Phrasing) -> str:
        leader = f"the leader ({words.quote(self.leader)}) {words.tense('matches', 'matched')} no endpoint"
        return f"{leader}, so no node {words.is_} known to be a follower"


class NoListedNodeLeads(HealthFinding, frozen=True, kw_only=True):
    usual_advice = "Add the other members to --nodes."
    kind: Problem = Problem.LEADER_NOT_LISTED
    severity: Severity = Severity.CRITICAL

    def sentence(self, words: Phrasing) -> str:
        return f"no listed node {words.tense('leads', 'led')}, and followers don't name their leader"


class LeaderAddressNotGiven(NoListedNodeLeads, frozen=True, kw_only=True):
    address: str
    omitted_secrets: tuple[str, ...] = ()
    """The flags that ``command`` leaves out."""

    def sentence(self, words: Phrasing) -> str:
        return f"the leader's address, {self.address}, was not given"

    def own_advice(self) -> str:
        if self.command and self.omitted_secrets:
            return f"Add it to --nodes, and give {' and '.join(self.omitted_secrets)} again."
        return "Add it to --nodes."
