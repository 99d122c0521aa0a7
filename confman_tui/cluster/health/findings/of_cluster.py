"""Findings on the whole cluster: outages, alarms, and members that contradict each other."""

from __future__ import annotations

import msgspec

from confman_tui.cluster.health.findings.health_finding import HealthFinding, Phrasing, Problem, Severity
from confman_tui.cluster.health.findings.of_members import MemberRefusesConnections
from confman_tui.cluster.states import NO_NODE_RESPONDS, ONLY_ERRORS


class CriticalFinding(HealthFinding, frozen=True, kw_only=True):
    severity: Severity = Severity.CRITICAL


class ClusterUnreachable(CriticalFinding, frozen=True, kw_only=True):
    usual_advice = (
        "It may still serve others. Check the network, tunnels and proxies from here, then the members' processes."
    )
    kind: Problem = Problem.UNREACHABLE

    def sentence(self, words: Phrasing) -> str:
        return f"the cluster {words.is_} unreachable from here"


class NoNodeResponds(ClusterUnreachable, frozen=True):
    usual_advice = "Check the members' processes, and any tunnel or proxy on the way."

    def sentence(self, words: Phrasing) -> str:
        return words.tense(NO_NODE_RESPONDS, "no node responded")


class OnlyErrorResponses(ClusterUnreachable, frozen=True, kw_only=True):
    usual_advice = "Read the members' logs, and those of any proxy on the way."
    returns_errors: bool = True

    def sentence(self, words: Phrasing) -> str:
        return words.tense(ONLY_ERRORS, "the cluster responded only with errors")


class QuorumFinding(CriticalFinding, frozen=True, kw_only=True):
    usual_advice = "Bring the members back. If they are permanently lost, restore the cluster from a snapshot."
    kind: Problem = Problem.NO_QUORUM
    down: int
    total: int

    def _down_text(self, noun: str, words: Phrasing) -> str:
        state = "not responding" if self.timed_out and words.tells_timeouts else "down"
        if self.returns_errors:
            state = "out of service"
        return f"{self.down} of {self.total} {noun} {state}"


class TooManyVotersDown(QuorumFinding, frozen=True, kw_only=True):
    needed: int
    includes_non_voters: bool = False

    def sentence(self, words: Phrasing) -> str:
        noun = "members" if self.includes_non_voters else "voters"
        return f"no quorum ({self._down_text(noun, words)}, {self.needed} needed)"


class LeaderlessEndpoints(QuorumFinding, frozen=True, kw_only=True):
    """The endpoints that are ``up`` have no leader. They are a minority, or connected to no other member."""

    up: tuple[str, ...]
    are_minority: bool

    def sentence(self, words: Phrasing) -> str:
        leaderless = f"no leader at {words.names(self.up)}"
        if self.are_minority:
            return f"no quorum ({self._down_text('endpoints', words)}, {leaderless})"
        return f"no quorum ({leaderless}, and no contact with other members)"


class NoWorkingLeader(CriticalFinding, frozen=True, kw_only=True):
    usual_advice = "If no election succeeds within seconds, check that a majority runs and can reach each other."
    kind: Problem = Problem.NO_LEADER
    has_leader: bool = False
    has_advice_on_members: bool = False

    def sentence(self, words: Phrasing) -> str:
        return f"no majority {words.tense('follows', 'followed')} the leader" if self.has_leader else "no leader"

    def own_advice(self) -> str:
        return "First see to the members that are not ready." if self.has_advice_on_members else self.usual_advice


class ReadsFail(CriticalFinding, frozen=True, kw_only=True):
    usual_advice = "Check the disks, the leader's first: a leader whose disk hangs may keep sending heartbeats."
    kind: Problem = Problem.NOT_SERVING
    failing: tuple[str, ...]
    error: str

    def sentence(self, words: Phrasing) -> str:
        return f"reads {words.tense('fail', 'failed')} on {words.names(self.failing)}{words.because(self.error)}"


class NewConnectionsFail(ReadsFail, frozen=True):
    usual_advice = MemberRefusesConnections.usual_advice

    def sentence(self, words: Phrasing) -> str:
        where = words.names(self.failing)
        return f"new connections {words.tense('fail', 'failed')} on {where}{words.because(self.error)}"


class NothingCommits(CriticalFinding, frozen=True, kw_only=True):
    usual_advice = "Check the members' disks, and whether large packets pass between the members (MTU)."
    kind: Problem = Problem.NO_COMMITS
    waiting_on: tuple[str, ...]

    def sentence(self, words: Phrasing) -> str:
        waiting = f"writes {words.tense('are', 'were')} waiting on {words.names(self.waiting_on)}"
        return f"nothing {words.is_} committed, although {waiting}"


class NothingApplied(NothingCommits, frozen=True):
    """Vault gives the end of its log as the commit index, so this is all that it shows of entries that never commit."""

    def sentence(self, words: Phrasing) -> str:
        waiting = f"entries {words.tense('are', 'were')} waiting on {words.names(self.waiting_on)}"
        return f"nothing {words.is_} applied, although {waiting}"


class AlarmRaised(HealthFinding, frozen=True, kw_only=True):
    """It is critical if it blocks writes."""

    usual_advice = "See the members' logs."
    kind: Problem = Problem.ALARM
    raised_by: tuple[str, ...] = ()

    def predicate(self, words: Phrasing) -> str:
        text = f"alarm on {words.names(self.raised_by)}" if self.raised_by else "alarm"
        return f"{text} {words.tense('blocks', 'blocked')} all writes" if self.severity is Severity.CRITICAL else text


class SeparateClusters(CriticalFinding, frozen=True, kw_only=True):
    usual_advice = "Stop the clients' writes and keep one half: wipe the other's members and add them again."
    kind: Problem = Problem.SPLIT_BRAIN
    halves: tuple[tuple[str, ...], ...]

    def sentence(self, words: Phrasing) -> str:
        halves = " and ".join(f"({words.names(half)})" for half in self.halves)
        return f"split brain: {halves} {words.tense('serve', 'served')} as separate clusters, each with its own leader"


class DeposedLeaderServes(CriticalFinding, frozen=True, kw_only=True):
    usual_advice = (
        "It may serve old data: restart it. If it was forced to be a cluster of its own, wipe it and add it again."
    )
    kind: Problem = Problem.SPLIT_BRAIN
    deposed: str
    followed: str

    def sentence(self, words: Phrasing) -> str:
        claims = words.tense("claims to lead, but can't write", "claimed to lead, but couldn't write")
        majority = f"the majority {words.tense('follows', 'followed')} {words.name_of(self.followed)}"
        return f"two leaders in one cluster: {words.name_of(self.deposed)} {claims}, because {majority}"


class MemberListsDiffer(CriticalFinding, frozen=True, kw_only=True):
    usual_advice = (
        "Was a new cluster forced (--force-new-cluster, peers.json)? Keep the members with the right list: stop the "
        "others, wipe them and add them again."
    )
    kind: Problem = Problem.MEMBERS_DISAGREE
    serving: str
    other: str

    def sentence(self, words: Phrasing) -> str:
        both = f"{words.name_of(self.serving)} and {words.name_of(self.other)}"
        return f"the member lists disagree: {both} have applied the same log, but list different voters"


class QuorumDropped(MemberListsDiffer, frozen=True, kw_only=True):
    dropped: int
    listed: int

    def sentence(self, words: Phrasing) -> str:
        return (
            f"the member lists disagree: {words.name_of(self.serving)} serves in a cluster that "
            f"{words.tense('has', 'had')} dropped {self.dropped} of the {self.listed} voters that "
            f"{words.name_of(self.other)} lists, enough for a quorum of their own"
        )


class RevisionMismatch(msgspec.Struct, frozen=True):
    """The revisions of two members that have applied the same log."""

    applied_index: int | None
    first: int | None
    second: int | None


class DataDiverged(CriticalFinding, frozen=True, kw_only=True):
    usual_advice = "Remove the member whose data is wrong, wipe its data directory, and add it again."
    kind: Problem = Problem.DATA_DIVERGED
    diverged: tuple[str, ...]
    others: tuple[str, ...]
    revisions: RevisionMismatch | None = None
    """None if only the hashes differ."""

    def sentence(self, words: Phrasing) -> str:
        proof = "different hashes at one revision"
        if (revisions := self.revisions) is not None:
            proof = f"revisions {revisions.first} and {revisions.second} at applied index {revisions.applied_index}"
        others = words.names(self.others) or "each other"
        return f"the data of {words.names(self.diverged)} {words.tense('has', 'had')} diverged from {others} ({proof})"
