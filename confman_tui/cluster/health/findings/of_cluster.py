"""Findings on the whole cluster: outages, alarms, and members that contradict each other."""

import msgspec

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem, Severity
from confman_tui.cluster.health.findings.of_members import MemberRefusesConnections
from confman_tui.cluster.states import NO_NODE_RESPONDS, ONLY_ERRORS


class CriticalFinding(HealthFinding, frozen=True, kw_only=True):
    severity: Severity = Severity.CRITICAL


class ClusterUnreachable(CriticalFinding, frozen=True, kw_only=True):
    remedy = "It may still serve others. Check the network, tunnels and proxies from here, then the members' processes."
    problem: Problem = Problem.UNREACHABLE

    def sentence(self, names: NodeNames) -> str:
        return f"the cluster {self.is_} unreachable from here"


class NoNodeResponds(ClusterUnreachable, frozen=True):
    remedy = "Check the members' processes, and any tunnel or proxy on the way."

    def sentence(self, names: NodeNames) -> str:
        return self.tense(NO_NODE_RESPONDS, "no node responded")


class OnlyErrorResponses(ClusterUnreachable, frozen=True, kw_only=True):
    remedy = "Read the members' logs, and those of any proxy on the way."
    returns_errors: bool = True

    def sentence(self, names: NodeNames) -> str:
        return self.tense(ONLY_ERRORS, "the cluster responded only with errors")


class QuorumFinding(CriticalFinding, frozen=True, kw_only=True):
    remedy = "Bring the members back. If they are permanently lost, restore the cluster from a snapshot."
    problem: Problem = Problem.NO_QUORUM
    down: int
    total: int

    def _down_text(self, noun: str) -> str:
        state = "not responding" if self.timed_out else "down"
        if self.returns_errors:
            state = "out of service"
        return f"{self.down} of {self.total} {noun} {state}"


class TooManyVotersDown(QuorumFinding, frozen=True, kw_only=True):
    needed: int
    includes_non_voters: bool = False

    def sentence(self, names: NodeNames) -> str:
        noun = "members" if self.includes_non_voters else "voters"
        return f"no quorum ({self._down_text(noun)}, {self.needed} needed)"


class LeaderlessEndpoints(QuorumFinding, frozen=True, kw_only=True):
    """The endpoints that are ``up`` have no leader. They are a minority, or connected to no other member."""

    up: tuple[str, ...]
    are_minority: bool

    def sentence(self, names: NodeNames) -> str:
        leaderless = f"no leader at {names.listed(self.up)}"
        if self.are_minority:
            return f"no quorum ({self._down_text('endpoints')}, {leaderless})"
        return f"no quorum ({leaderless}, and no contact with other members)"


class NoWorkingLeader(CriticalFinding, frozen=True, kw_only=True):
    remedy = "If no election succeeds within seconds, check that a majority runs and can reach each other."
    problem: Problem = Problem.NO_LEADER
    has_leader: bool = False
    has_advice_on_members: bool = False

    def sentence(self, names: NodeNames) -> str:
        return f"no majority {self.tense('follows', 'followed')} the leader" if self.has_leader else "no leader"

    def fitted_remedy(self) -> str:
        return "First see to the members that are not ready." if self.has_advice_on_members else self.remedy


class ReadsFail(CriticalFinding, frozen=True, kw_only=True):
    remedy = "Check the disks, the leader's first: a leader whose disk hangs may keep sending heartbeats."
    problem: Problem = Problem.NOT_SERVING
    failing: tuple[str, ...]
    error: str

    def sentence(self, names: NodeNames) -> str:
        return f"reads {self.tense('fail', 'failed')} on {names.listed(self.failing)}{names.because(self.error)}"


class NewConnectionsFail(ReadsFail, frozen=True):
    remedy = MemberRefusesConnections.remedy

    def sentence(self, names: NodeNames) -> str:
        where = names.listed(self.failing)
        return f"new connections {self.tense('fail', 'failed')} on {where}{names.because(self.error)}"


class NothingCommits(CriticalFinding, frozen=True, kw_only=True):
    remedy = "Check the members' disks, and whether large packets pass between the members (MTU)."
    problem: Problem = Problem.NO_COMMITS
    waiting_on: tuple[str, ...]

    def sentence(self, names: NodeNames) -> str:
        waiting = f"writes {self.tense('are', 'were')} waiting on {names.listed(self.waiting_on)}"
        return f"nothing {self.is_} committed, although {waiting}"


class NothingApplied(NothingCommits, frozen=True):
    """Vault gives the end of its log as the commit index, so this is all that it shows of entries that never commit."""

    def sentence(self, names: NodeNames) -> str:
        waiting = f"entries {self.tense('are', 'were')} waiting on {names.listed(self.waiting_on)}"
        return f"nothing {self.is_} applied, although {waiting}"


class AlarmRaised(HealthFinding, frozen=True, kw_only=True):
    """It is critical if it blocks writes."""

    remedy = "See the members' logs."
    problem: Problem = Problem.ALARM
    raised_by: tuple[str, ...] = ()

    def predicate(self, names: NodeNames) -> str:
        text = f"alarm on {names.listed(self.raised_by)}" if self.raised_by else "alarm"
        return f"{text} {self.tense('blocks', 'blocked')} all writes" if self.severity is Severity.CRITICAL else text


class SeparateClusters(CriticalFinding, frozen=True, kw_only=True):
    remedy = (
        "Stop the clients' writes, and replace one half's members with new ones. Keep their data: it may have writes "
        "that the other half lacks."
    )
    problem: Problem = Problem.SPLIT_BRAIN
    halves: tuple[tuple[str, ...], ...]

    def sentence(self, names: NodeNames) -> str:
        halves = " and ".join(f"({names.listed(half)})" for half in self.halves)
        return f"split brain: {halves} {self.tense('serve', 'served')} as separate clusters, each with its own leader"


class DeposedLeaderServes(CriticalFinding, frozen=True, kw_only=True):
    remedy = "It may serve old data: restart it. If it was forced to be a cluster of its own, replace the member."
    problem: Problem = Problem.SPLIT_BRAIN
    deposed: str
    followed: str

    def sentence(self, names: NodeNames) -> str:
        claims = self.tense("claims to lead, but can't write", "claimed to lead, but couldn't write")
        majority = f"the majority {self.tense('follows', 'followed')} {names(self.followed)}"
        return f"two leaders in one cluster: {names(self.deposed)} {claims}, because {majority}"


class MemberListsDiffer(CriticalFinding, frozen=True, kw_only=True):
    remedy = (
        "Was a new cluster forced (--force-new-cluster, peers.json)? Keep the members with the right list: stop the "
        "others, and replace them with new members."
    )
    problem: Problem = Problem.MEMBERS_DISAGREE
    serving: str
    other: str

    def sentence(self, names: NodeNames) -> str:
        both = f"{names(self.serving)} and {names(self.other)}"
        return f"the member lists disagree: {both} have applied the same log, but list different voters"


class QuorumDropped(MemberListsDiffer, frozen=True, kw_only=True):
    dropped: int
    listed: int

    def sentence(self, names: NodeNames) -> str:
        return (
            f"the member lists disagree: {names(self.serving)} serves in a cluster that "
            f"{self.tense('has', 'had')} dropped {self.dropped} of the {self.listed} voters that "
            f"{names(self.other)} lists, enough for a quorum of their own"
        )


class RevisionMismatch(msgspec.Struct, frozen=True):
    """The revisions of two members that have applied the same log."""

    applied_index: int | None
    first: int | None
    second: int | None


class DataDiverged(CriticalFinding, frozen=True, kw_only=True):
    remedy = "Replace the member whose data is wrong with a new one, and keep its data directory as evidence."
    problem: Problem = Problem.DATA_DIVERGED
    diverged: tuple[str, ...]
    others: tuple[str, ...]
    revisions: RevisionMismatch | None = None
    """None if only the hashes differ."""

    def sentence(self, names: NodeNames) -> str:
        proof = "different hashes at one revision"
        if (revisions := self.revisions) is not None:
            proof = f"revisions {revisions.first} and {revisions.second} at applied index {revisions.applied_index}"
        others = names.listed(self.others) or "each other"
        return f"the data of {names.listed(self.diverged)} {self.tense('has', 'had')} diverged from {others} ({proof})"
