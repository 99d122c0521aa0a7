"""What a node did between two scrapes of its cumulative metrics, and the sum over several scrapes."""

from collections.abc import Iterable
from dataclasses import dataclass
from functools import reduce
from typing import Any

import msgspec

from confman_tui.clients.metrics.node_metrics import SCRAPED_METRICS, MetricSource, NodeMetric


class Durations(msgspec.Struct, frozen=True):
    """The count, total and slowest of a node's timings of one kind of operation, in ms. The slowest lies between
    ``slowest_over_ms`` and ``slowest_at_most_ms``, which are derived from the histogram's buckets, mean and sum."""

    count: int = 0
    total_ms: float = 0.0
    slowest_over_ms: float = 0.0
    slowest_at_most_ms: float = 0.0
    p99_ms: float | None = None
    """The highest p99 that the node reported; set only for nodes that publish quantiles instead of buckets."""

    @property
    def peak_ms(self) -> float:
        """`p99_ms` if known, otherwise `slowest_at_most_ms`."""
        return self.slowest_at_most_ms if self.p99_ms is None else self.p99_ms

    @property
    def mean_ms(self) -> float | None:
        return self.total_ms / self.count if self.count else None

    def merged(self, other: Durations) -> Durations:
        return Durations(
            self.count + other.count,
            self.total_ms + other.total_ms,
            max(self.slowest_over_ms, other.slowest_over_ms),
            max(self.slowest_at_most_ms, other.slowest_at_most_ms),
            max(filter(None, (self.p99_ms, other.p99_ms)), default=None),
        )


NO_DURATIONS = Durations()


@dataclass(frozen=True, slots=True)
class NodeActivity:
    """A node's Raft activity from one scrape's request (``since``) to a later scrape's response (``until``).
    Saved runs store it. Each metric has a row in `NODE_METRICS`, and keeps its default on a system that lacks it."""

    since: float
    until: float
    to_candidate: int = 0
    """How often the node became a candidate. The next two fields count its changes to leader and to follower."""
    to_leader: int = 0
    to_follower: int = 0
    pre_votes: int = 0
    """Pre-vote rounds; many end without a candidacy."""
    heartbeats: Durations = NO_DURATIONS
    """Durations of the leader's heartbeat rounds, each until a majority responded. Heartbeats also carry log entries,
    so there are more rounds under load."""
    appends: Durations = NO_DURATIONS
    """The followers' AppendEntries response times, as the leader saw them."""
    applies: Durations = NO_DURATIONS
    """Times to apply committed entries. DotNext can count an entry twice, so the total says more than the mean."""
    flushes: Durations = NO_DURATIONS
    """WAL fsyncs of committed entries."""
    deleted_bytes: int = 0
    """Bytes removed by log compaction; above 0, a snapshot was taken or received."""
    slow_applies: int = 0
    """Entries that the node itself found slow to apply."""
    pending: int = 0
    """The highest number of pending writes at any scrape."""
    restarts: int = 0
    """Process restarts. Activity between the last scrape and a restart is lost."""

    @property
    def midpoint(self) -> float:
        return (self.since + self.until) / 2

    def merged(self, *others: NodeActivity) -> NodeActivity:
        spans = (self, *others)
        return NodeActivity(
            since=min(span.since for span in spans),
            until=max(span.until for span in spans),
            restarts=sum(span.restarts for span in spans),
            **{name: aggregate(metric, spans) for name, metric in SCRAPED_METRICS.items()},
        )


class HealthMetrics(msgspec.Struct, frozen=True):
    """The health data in one scrape. A field is None if the node does not report it."""

    fsync_p99_ms: float | None = None
    fsyncs: int = 0
    """The number of WAL fsyncs that `fsync_p99_ms` is based on."""
    latest_fsync_p99_ms: float | None = None
    """The p99 of the WAL fsyncs since the previous scrape."""
    quota_bytes: int | None = None
    commits: int | None = None
    """The node's cumulative count of commits."""
    live_peers: tuple[str, ...] | None = None
    """IDs of the members that the node is connected to."""
    fsync_period_s: float | None = None
    """The seconds that `fsync_p99_ms` covers; 0 for the whole time since the node started, and None if unknown."""
    applies: int | None = None
    """This and the next three are the values of the `HealthSeries` of the same names."""
    appends: int | None = None
    pending: int | None = None
    failed_proposals: int | None = None
    scrape_s: float = 0.0
    """How long the scrape took: the values are of some moment within that time."""

    @property
    def has_log_counters(self) -> bool:
        return self.applies is not None or self.pending is not None


@dataclass(frozen=True, slots=True)
class NodeScrape:
    node: str
    at: float
    detail: str = ""
    """The scrape's error message, which may include untrusted text from the node; empty on success."""
    activity: NodeActivity | None = None
    """The node's activity since the previous scrape; None if this scrape failed or was the first."""
    health: HealthMetrics | None = None
    hint: str = ""
    """Advice for the user on enabling metrics, if the node refused the request."""
    member_id: str = ""
    """The ID of the member that served the metrics; empty if the metrics have no ID."""
    process_started_at: float | None = None
    """When the node's process started, in epoch seconds on its own clock; None if it does not say."""


def sum_of(activities: Iterable[NodeActivity]) -> NodeActivity | None:
    found = tuple(activities)
    return NodeActivity.merged(*found) if found else None


def aggregate(metric: NodeMetric, spans: Iterable[NodeActivity]) -> Any:
    """Return a scraped metric's value over several spans; None if none of them has it."""
    values = [value for span in spans if (value := getattr(span, metric.name)) is not None]
    if not values:
        return None
    if metric.source is MetricSource.TIMING:
        return reduce(Durations.merged, values)
    return max(values) if metric.source is MetricSource.GAUGE else sum(values)
