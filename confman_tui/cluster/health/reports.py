"""Stores each endpoint's latest polls and scrapes, and derives health signals from them. Pure.

A *poll* asks a node for its status, and a *scrape* reads its metrics. A *check* is a read through the node, which shows
whether it serves. *Vitals* are the numbers in a status, such as the applied index.
"""

from math import inf

import msgspec

from confman_tui.clients.metrics.activity import HealthMetrics, NodeScrape
from confman_tui.clients.poll_kind import ConnectionCheck, PollKind
from confman_tui.cluster.health.commit_counter import CommitCounter
from confman_tui.cluster.health.log_progress import LogProgress
from confman_tui.cluster.health.waiting_writes import WaitingWrites
from confman_tui.cluster.states import ListedVoters, MemberCheck, Poll
from confman_tui.core.silence import FAILURE_GRACE_S, MAX_EVIDENCE_AGE_S
from confman_tui.systems.vitals import Vitals


def _with_failure(failed_at: tuple[float, ...], at: float) -> tuple[float, ...]:
    """Add a time to a streak of failures. Its last two decide whether a node fails, and its first dates that."""
    first = failed_at[:1] if len(failed_at) > 1 else ()
    return (*first, *failed_at[-1:], at)


class LocalReads(msgspec.Struct):
    """Whether a node answers ordinary reads, on a system where that shows nothing about the quorum."""

    answered_at: float = -inf
    failed_at: tuple[float, ...] = ()
    """When the first and the last two reads were sent that failed since."""

    def add(self, check: MemberCheck) -> None:
        if check.answers:
            self.answered_at = check.at
            self.failed_at = ()
        elif check.answers is False and check.at not in self.failed_at:
            self.failed_at = _with_failure(self.failed_at, check.at)

    def serves(self, now: float, leader_since: float) -> bool | None:
        """Return False if two reads in a row failed under this leader, and None if none was answered recently."""
        if sum(at > leader_since for at in self.failed_at) > 1:
            return False
        return self.answered_at > now - MAX_EVIDENCE_AGE_S or None


class EndpointReports(msgspec.Struct):
    """One endpoint's latest poll, linearizable read (``check``), status data (``vitals``) and metrics, with the times
    of their changes. ``metrics_hint`` tells the user how to enable metrics that the node refused."""

    name: str = ""
    poll: Poll | None = None
    leader_reported_since: float = inf
    poll_failed_at: float = -inf
    failing_since: float = -inf
    """When the latest streak of failed polls began: the end of its first poll."""
    unanswered_since: float = inf
    """When the first poll of that streak was sent; infinite while the node responds."""
    refusing_since: float = inf
    """When the first of the polls was sent that the node has throttled or denied without a break."""
    check: MemberCheck = msgspec.field(default_factory=MemberCheck)
    served_at: float = -inf
    """When the latest successful linearizable request (health check or load request) was sent to the endpoint."""
    failed_checks: tuple[float, ...] = ()
    """When the first and the last two of the latest streak of failed checks were sent."""
    local_reads: LocalReads = msgspec.field(default_factory=LocalReads)
    vitals: Vitals = msgspec.field(default_factory=Vitals)
    vitals_at: float = -inf
    applied_unchanged_since: float = inf
    """When the node first reported its current applied index and revision."""
    has_advanced: bool = False
    """Whether its applied index or revision was seen to change."""
    metrics: HealthMetrics = msgspec.field(default_factory=HealthMetrics)
    metrics_at: float = -inf
    metrics_hint: str = ""
    scraped: bool = False
    """Whether a scrape of the node's metrics has ended, even if the node refused it."""
    peer_missing_since: dict[str, float] = msgspec.field(default_factory=dict)
    """For each peer's member ID, when the node first reported the connection as lost."""
    peers_first_listed_at: float = inf
    live_peers: tuple[str, ...] = ()
    live_peers_at: float = -inf
    listed_voters: ListedVoters = msgspec.field(default_factory=ListedVoters)
    voters_commit_index: int | None = None
    """The first commit index that the node reported together with its current list of voters."""
    commits: CommitCounter = msgspec.field(default_factory=CommitCounter)
    applies: CommitCounter = msgspec.field(default_factory=CommitCounter)
    """The scraped counts of applied entries."""
    progress: LogProgress = msgspec.field(default_factory=LogProgress)
    waiting_writes: WaitingWrites = msgspec.field(default_factory=WaitingWrites)

    def record_poll(self, poll: Poll) -> None:
        previous = self.poll
        self.poll = poll
        self.refusing_since = inf
        self.unanswered_since = inf if poll.kind is PollKind.ANSWER else min(self.unanswered_since, poll.sent)
        if previous is None or previous.leader != poll.leader:
            self.leader_reported_since = poll.sent
        # Checks are rarer than polls, so several polls carry the same check. It is recorded once.
        if poll.check is not None and poll.check != self.check:
            self._record_check(poll.check)
        if poll.kind is not PollKind.ANSWER:
            self._record_failure(poll, previous)
        listed = poll.listed or ListedVoters()
        if listed.raft_ids != self.listed_voters.raft_ids:
            self.voters_commit_index = None
        self.listed_voters = listed
        if poll.vitals is not None:
            self._record_vitals(poll.vitals, poll)

    def record_refusal(self, poll: Poll) -> None:
        """Record a poll that was throttled or denied, and so shows nothing else."""
        self.refusing_since = min(self.refusing_since, poll.sent)

    def _record_check(self, check: MemberCheck) -> None:
        if check.serves:
            self.served_at = max(self.served_at, check.at)
        elif check.responded_at < check.at:
            self._forget_checks()
        elif check.serves is False and check.at > self.check.at:
            self.failed_checks = _with_failure(self._checks_failed_since_serving, check.at)
        self.local_reads.add(check)
        self.check = check

    def _forget_checks(self) -> None:
        self.served_at = -inf
        self.failed_checks = ()

    def _record_failure(self, poll: Poll, previous: Poll | None) -> None:
        if previous is None or previous.kind is PollKind.ANSWER:
            self.failing_since = poll.answered
        self.poll_failed_at = poll.answered
        if poll.kind is not PollKind.TIMEOUT:
            self._forget_checks()
            self.local_reads = LocalReads()

    def _record_vitals(self, vitals: Vitals, poll: Poll) -> None:
        self.voters_commit_index = self.voters_commit_index or vitals.commit_index
        if (vitals.applied_index, vitals.revision) != (self.vitals.applied_index, self.vitals.revision):
            self.applied_unchanged_since = poll.sent
            self.has_advanced = self.vitals.applied_index is not None
        self.vitals = vitals
        self.vitals_at = poll.sent
        committed = vitals.applied_index if vitals.commit_index is None else vitals.commit_index
        if committed is not None:  # what a node has applied is committed
            self.commits.add(poll.answered, committed, poll.sent)
        if vitals.applied_index is not None:
            self.progress.record_position(poll.sent, vitals.applied_index, is_index=True)
        elif vitals.commit_index is not None:
            self.progress.record_position(poll.answered, vitals.commit_index, is_index=False)
        self.waiting_writes.record_vitals(poll.answered, vitals)

    def record_scrape(self, scrape: NodeScrape) -> None:
        self.metrics_hint = scrape.hint
        self.scraped = True
        if (metrics := scrape.health) is None:
            return
        self.metrics = metrics
        self.metrics_at = scrape.at
        asked_at = scrape.at - metrics.scrape_s
        if metrics.commits is not None:
            self.commits.add(scrape.at, metrics.commits, asked_at)
        has_index = self.vitals.applied_index is not None or self.vitals.commit_index is not None
        if metrics.applies is not None and not has_index:
            self.applies.add(scrape.at, metrics.applies, asked_at)
            self.progress.record_position(scrape.at, metrics.applies, is_index=False)
        self.waiting_writes.record_metrics(scrape.at, metrics)
        if metrics.live_peers is not None:
            self.peer_missing_since |= dict.fromkeys(set(self.live_peers).difference(metrics.live_peers), scrape.at)
            self.live_peers = metrics.live_peers
            self.live_peers_at = scrape.at
            self.peers_first_listed_at = min(self.peers_first_listed_at, scrape.at)

    @property
    def new_connections(self) -> ConnectionCheck:
        return (self.poll and self.poll.new_connections) or ConnectionCheck()

    @property
    def _checks_failed_since_serving(self) -> tuple[float, ...]:
        return tuple(at for at in self.failed_checks if at > self.served_at)

    @property
    def reads_failing_since(self) -> float:
        """When the first read was sent that has failed since one succeeded."""
        return min((*self._checks_failed_since_serving, *self.local_reads.failed_at), default=inf)

    @property
    def checks_inconclusive(self) -> bool:
        """Whether the node was checked, but no request has clearly succeeded or failed."""
        unclear = self.check.at > 0 and self.check.serves is None and not self.check.lacks_credentials
        return unclear and self.local_reads == LocalReads() and self.served_at == -inf and not self.failed_checks

    def can_check_reads(self, linearizable: bool) -> bool:
        """Return whether reads are sent to the node, and we have credentials for them as far as known."""
        is_checked = linearizable or (self.poll is not None and self.poll.check is not None)
        return is_checked and self.check.offered and not self.check.lacks_credentials

    def serves_clients(self, now: float, leader_since: float, linearizable: bool) -> bool | None:
        """Return `serves` or, on a system without ``linearizable`` reads, whether the node answers ordinary ones. What
        it serves over old connections does not count if it accepts no new one."""
        if self.new_connections.error:
            return False
        if not linearizable and (answers := self.local_reads.serves(now, leader_since)) is not None:
            return answers
        return self.serves(now, leader_since)

    def has_applied(self, index: int | None) -> bool:
        return index is not None and (self.vitals.applied_index or 0) >= index

    def responds_without_status(self) -> bool | None:
        """Return whether a node whose polls time out responds to other requests; None within `FAILURE_GRACE_S`."""
        if self.poll_failed_at - self.failing_since < FAILURE_GRACE_S:
            return None
        return self.check.responded_at >= max(self.check.at, self.failing_since)

    def serves(self, now: float, leader_since: float) -> bool | None:
        """Return whether linearizable reads work: False if two in a row failed under this leader, None if unknown."""
        if failures := sum(at > max(self.served_at, leader_since) for at in self.failed_checks):
            return False if failures > 1 else None
        return True if self.served_at > max(now - MAX_EVIDENCE_AGE_S, *self.failed_checks, -inf) else None

    def is_connected_to(self, peer_id: str, now: float, peer_failed_at: float) -> bool | None:
        """Return whether the metrics show a link to the peer; None if they predate either node's last failure."""
        up_since = max(self.poll_failed_at, peer_failed_at)
        if self.metrics.live_peers is None or self.metrics_at < max(up_since, now - MAX_EVIDENCE_AGE_S):
            return None
        return peer_id in self.metrics.live_peers

    def link_down_s(self, peer_id: str, peer_failed_at: float) -> float:
        """Return how long the metrics have shown no link to the peer while both nodes were up."""
        return self.metrics_at - max(
            self.poll_failed_at, peer_failed_at, self.peer_missing_since.get(peer_id, self.peers_first_listed_at)
        )
