"""What a node did between two scrapes of its metrics, and the sum over several scrapes.

A node's counters and histograms are cumulative since its start, so only the difference of two scrapes shows what
happened when.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from functools import reduce


@dataclass(frozen=True, slots=True)
class Durations:
    """How long a node took for something it did ``count`` times, in ms.

    Single durations are not known. The slowest one lies within the highest histogram bucket that grew; mean and sum
    narrow these bounds, and for a single duration they are exact.
    """

    count: int = 0
    total_ms: float = 0.0
    slowest_over_ms: float = 0.0
    """The slowest took at least this …"""
    slowest_at_most_ms: float = 0.0
    """… and at most this."""
    p99_ms: float | None = None
    """The highest p99 that the node reported itself, where it has no buckets to bound the slowest."""

    @property
    def peak_ms(self) -> float:
        """The p99 if there is one, and otherwise the upper bound of the slowest."""
        return self.slowest_at_most_ms if self.p99_ms is None else self.p99_ms

    @property
    def mean_ms(self) -> float | None:
        """None: it never did it."""
        return self.total_ms / self.count if self.count else None

    def with_more(self, more: Durations) -> Durations:
        """The sum of both."""
        return Durations(
            self.count + more.count,
            self.total_ms + more.total_ms,
            max(self.slowest_over_ms, more.slowest_over_ms),
            max(self.slowest_at_most_ms, more.slowest_at_most_ms),
            max(filter(None, (self.p99_ms, more.p99_ms)), default=None),
        )


NO_DURATIONS = Durations()


@dataclass(frozen=True, slots=True)
class NodeActivity:
    """What one node did from ``since`` to ``until`` (seconds on the program's clock), by its own metrics."""

    since: float
    """When the earlier scrape was asked for."""
    until: float
    """When the later one was answered."""
    to_candidate: int = 0
    """Transitions to candidate …"""
    to_leader: int = 0
    to_follower: int = 0
    pre_votes: int = 0
    """Rounds of pre-votes: it asked the others whether they would vote for it. Many end without a candidacy."""
    heartbeats: Durations = NO_DURATIONS
    """The leader's heartbeat rounds, each until a majority, itself included, had answered. Entries
    go out with them, so there are more under load."""
    appends: Durations = NO_DURATIONS
    """How long each follower took to answer the leader's AppendEntries, as the leader saw it."""
    applies: Durations = NO_DURATIONS
    """Applying committed entries to the state machine. Confman counts the wait for the next entry in: an idle node
    reports seconds."""
    flushes: Durations = NO_DURATIONS
    """Writing committed entries to the disk."""
    deleted_bytes: int = 0
    """Removed from the log. More than 0: a snapshot was taken or received, because that is when the log is cut."""
    slow_applies: int = 0
    """Entries that the node itself found slow to apply."""
    pending: int = 0
    """Most writes that waited for the cluster, as seen at the end of a span."""
    restarts: int = 0
    """How often its process was restarted. What it did between its last scrape and its end is lost."""

    def with_more(self, more: NodeActivity) -> NodeActivity:
        """The sum of both, from the earlier beginning to the later end."""
        return NodeActivity(
            since=min(self.since, more.since),
            until=max(self.until, more.until),
            to_candidate=self.to_candidate + more.to_candidate,
            to_leader=self.to_leader + more.to_leader,
            to_follower=self.to_follower + more.to_follower,
            pre_votes=self.pre_votes + more.pre_votes,
            heartbeats=self.heartbeats.with_more(more.heartbeats),
            appends=self.appends.with_more(more.appends),
            applies=self.applies.with_more(more.applies),
            flushes=self.flushes.with_more(more.flushes),
            deleted_bytes=self.deleted_bytes + more.deleted_bytes,
            slow_applies=self.slow_applies + more.slow_applies,
            pending=max(self.pending, more.pending),
            restarts=self.restarts + more.restarts,
        )


@dataclass(frozen=True, slots=True)
class HealthMetrics:
    """The health data in one scrape. None: not reported."""

    fsync_p99_ms: float | None = None
    fsyncs: int = 0
    """How many that percentile covers."""
    latest_fsync_p99_ms: float | None = None
    """Since the previous scrape."""
    quota_bytes: int | None = None
    commits: int | None = None
    live_peers: tuple[str, ...] | None = None
    """IDs of the members that the node is connected to."""


@dataclass(frozen=True, slots=True)
class NodeScrape:
    """One scrape of one node, and its result."""

    node: str
    """Base URL."""
    at: float
    """When it was answered or given up."""
    detail: str = ""
    """Why it failed, as plain text (may hold a node's text); empty if it succeeded."""
    activity: NodeActivity | None = None
    """Since the previous scrape; None if this one failed or was the first."""
    health: HealthMetrics | None = None
    hint: str = ""
    """How to get metrics, if the node refused them."""


def sum_of(activities: Iterable[NodeActivity]) -> NodeActivity | None:
    """The sum of all; None if there are none."""
    found = tuple(activities)
    return reduce(NodeActivity.with_more, found) if found else None
